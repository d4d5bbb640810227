<!-- The same as database-and-address.xml, with two more addresses for clients that only read. These addresses run where the node
     attribute `readable`, which the database's agent sets, is 1. They run on different nodes if possible, otherwise both on one.
     See docs/guides/readers.md. -->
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
    <clone id="db-clone">
      <meta_attributes id="db-clone-meta">
        <nvpair id="db-promotable" name="promotable" value="true"/>
        <nvpair id="db-notify" name="notify" value="true"/>
        <nvpair id="db-promoted-max" name="promoted-max" value="1"/>
      </meta_attributes>
      <primitive id="db" class="ocf" provider="systole" type="mysql">
        <instance_attributes id="db-params">
          <nvpair id="db-config" name="config" value="/etc/mysql/my.cnf"/>
          <nvpair id="db-datadir" name="datadir" value="/var/lib/mysql"/>
          <nvpair id="db-socket" name="socket" value="/run/mysqld/mysqld.sock"/>
          <nvpair id="db-pid" name="pid" value="/run/mysqld/mysqld.pid"/>
          <nvpair id="db-log" name="log" value="/var/log/mysql.log"/>
          <nvpair id="db-extra-port" name="extra_port" value="3307"/>
          <nvpair id="db-repl-user" name="replication_user" value="replication"/>
          <nvpair id="db-repl-passwd" name="replication_passwd" value="change-me"/>
        </instance_attributes>
        <operations>
          <op id="db-start" name="start" interval="0" timeout="60s"/>
          <op id="db-stop" name="stop" interval="0" timeout="60s"/>
          <op id="db-promote" name="promote" interval="0" timeout="60s" on-fail="demote"/>
          <op id="db-demote" name="demote" interval="0" timeout="60s"/>
          <op id="db-monitor-promoted" name="monitor" interval="1s" timeout="20s" role="Promoted"/>
          <op id="db-monitor" name="monitor" interval="2s" timeout="20s" role="Unpromoted"/>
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
    <rsc_colocation id="vip-with-db" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="db-before-vip" first="db-clone" first-action="promote" then="vip" then-action="start"/>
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
