<!-- Two database servers that the cluster neither starts, stops nor promotes: init or systemd starts them, and you make one of them
     writable. One replicates from the other, and both have read_only in their option files. ocf:systole:mysql-replication watches the
     replication and sets node attributes, which the addresses follow. See docs/guides/readers.md. -->
<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="opt-stonith" name="stonith-enabled" value="false"/>
      <nvpair id="opt-quorum" name="no-quorum-policy" value="ignore"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
  </nodes>
  <resources>
    <clone id="watch-clone">
      <primitive id="watch" class="ocf" provider="systole" type="mysql-replication">
        <instance_attributes id="watch-params">
          <nvpair id="watch-socket" name="socket" value="/run/mysqld/mysqld.sock"/>
          <nvpair id="watch-heartbeat" name="heartbeat" value="true"/>
          <nvpair id="watch-lag" name="max_slave_lag" value="5s"/>
          <nvpair id="watch-repl-user" name="replication_user" value="replication"/>
          <nvpair id="watch-repl-passwd" name="replication_passwd" value="change-me"/>
        </instance_attributes>
        <operations>
          <op id="watch-start" name="start" interval="0" timeout="20s"/>
          <op id="watch-stop" name="stop" interval="0" timeout="20s"/>
          <op id="watch-monitor" name="monitor" interval="2s" timeout="20s"/>
        </operations>
      </primitive>
    </clone>
    <primitive id="vip" class="ocf" provider="systole" type="IPaddr">
      <instance_attributes id="vip-params">
        <nvpair id="vip-ip" name="ip" value="192.0.2.100"/>
        <nvpair id="vip-mask" name="cidr_netmask" value="24"/>
        <nvpair id="vip-nic" name="nic" value="eth0"/>
      </instance_attributes>
      <operations>
        <op id="vip-start" name="start" interval="0" timeout="20s"/>
        <op id="vip-stop" name="stop" interval="0" timeout="20s"/>
        <op id="vip-monitor" name="monitor" interval="2s" timeout="20s"/>
      </operations>
    </primitive>
    <primitive id="reader-1" class="ocf" provider="systole" type="IPaddr">
      <instance_attributes id="reader-1-params">
        <nvpair id="reader-1-ip" name="ip" value="192.0.2.101"/>
        <nvpair id="reader-1-mask" name="cidr_netmask" value="24"/>
        <nvpair id="reader-1-nic" name="nic" value="eth0"/>
      </instance_attributes>
      <operations>
        <op id="reader-1-start" name="start" interval="0" timeout="20s"/>
        <op id="reader-1-stop" name="stop" interval="0" timeout="20s"/>
        <op id="reader-1-monitor" name="monitor" interval="2s" timeout="20s"/>
      </operations>
    </primitive>
    <primitive id="reader-2" class="ocf" provider="systole" type="IPaddr">
      <instance_attributes id="reader-2-params">
        <nvpair id="reader-2-ip" name="ip" value="192.0.2.102"/>
        <nvpair id="reader-2-mask" name="cidr_netmask" value="24"/>
        <nvpair id="reader-2-nic" name="nic" value="eth0"/>
      </instance_attributes>
      <operations>
        <op id="reader-2-start" name="start" interval="0" timeout="20s"/>
        <op id="reader-2-stop" name="stop" interval="0" timeout="20s"/>
        <op id="reader-2-monitor" name="monitor" interval="2s" timeout="20s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="vip-writable" rsc="vip">
      <rule id="vip-not-writable" score="-INFINITY" boolean-op="or">
        <expression id="vip-unknown" attribute="writable" operation="not_defined"/>
        <expression id="vip-zero" attribute="writable" operation="ne" value="1"/>
      </rule>
    </rsc_location>
    <rsc_location id="reader-1-readable" rsc="reader-1">
      <rule id="reader-1-not-readable" score="-INFINITY" boolean-op="or">
        <expression id="reader-1-unknown" attribute="readable" operation="not_defined"/>
        <expression id="reader-1-zero" attribute="readable" operation="eq" value="0" type="number"/>
      </rule>
    </rsc_location>
    <rsc_location id="reader-2-readable" rsc="reader-2">
      <rule id="reader-2-not-readable" score="-INFINITY" boolean-op="or">
        <expression id="reader-2-unknown" attribute="readable" operation="not_defined"/>
        <expression id="reader-2-zero" attribute="readable" operation="eq" value="0" type="number"/>
      </rule>
    </rsc_location>
    <!-- Weaker than the rules, so that one node can have both addresses. Stronger than the stickiness, so that they separate again. -->
    <rsc_colocation id="readers-apart" rsc="reader-2" with-rsc="reader-1" score="-200"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="defaults">
      <nvpair id="default-stickiness" name="resource-stickiness" value="100"/>
      <nvpair id="default-failure-timeout" name="failure-timeout" value="60s"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
