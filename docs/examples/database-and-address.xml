<!-- A database with a primary and a replica, and an address that follows the primary. The demo uses this file. Enter your address,
     interface and replication account. Then load the file with cibadmin on one node, while crmd runs on both. -->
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
  </resources>
  <constraints>
    <rsc_colocation id="vip-with-db" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="db-before-vip" first="db-clone" first-action="promote" then="vip" then-action="start"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="defaults">
      <nvpair id="default-stickiness" name="resource-stickiness" value="100"/>
      <nvpair id="default-failure-timeout" name="failure-timeout" value="60s"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
