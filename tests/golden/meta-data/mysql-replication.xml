<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "/usr/share/systole/resource-agent.dtd">
<resource-agent name="mysql-replication" version="0.1">
<version>1.1</version>
<longdesc lang="en">Monitors the replication of a MariaDB server (10.5 or later) or a MySQL server (8.0.30 or later) that init, systemd or another agent starts and stops. It is best run as a clone. The agent sets a node attribute that says whether clients may read on this node and, if configured, promotion scores. It measures the lag; removes readers from a replica that is too far behind, but never the last ones because of lag alone; and excludes replicas whose data is in doubt from reading and promotion. It never starts or stops the server or its replication: start begins to monitor it, and stop ends that and removes the attributes and scores.</longdesc>
<shortdesc lang="en">Monitors the replication of a MariaDB or MySQL server</shortdesc>
<parameters>
<parameter name="state" unique="1" required="0" reloadable="0" unique-group="state">
<longdesc lang="en">Exists while the resource runs, and keeps the agent's state from one monitor to the next. Default: systole-mysql-replication-NAME.state in /run/resource-agents.</longdesc>
<shortdesc lang="en">State file</shortdesc>
<content type="string"/>
</parameter>
<parameter name="socket" unique="1" required="0" reloadable="0" unique-group="socket">
<longdesc lang="en">Default: the first that exists of /run/mysqld/mysqld.sock, /var/lib/mysql/mysql.sock and /var/run/mysql/mysql.sock.</longdesc>
<shortdesc lang="en">The server's unix socket</shortdesc>
<content type="string"/>
</parameter>
<parameter name="pid" unique="0" required="0" reloadable="0">
<longdesc lang="en">Has no effect. It is accepted so that existing configurations remain valid.</longdesc>
<shortdesc lang="en">The server's pid file</shortdesc>
<content type="string"/>
</parameter>
<parameter name="user" unique="0" required="0" reloadable="1">
<longdesc lang="en">User with which the agent connects to its own server over the unix socket. It needs SLAVE MONITOR, BINLOG MONITOR and PROCESS; with heartbeat=true also SELECT, INSERT, UPDATE, DELETE and CREATE on the table's database and BINLOG ADMIN. Do not grant READ_ONLY ADMIN: without it, the server itself prevents the heartbeat from writing to a replica.</longdesc>
<shortdesc lang="en">User of local statements</shortdesc>
<content type="string" default="root"/>
</parameter>
<parameter name="password" unique="0" required="0" reloadable="1">
<longdesc lang="en">Everyone who can read the cluster's configuration can read it. root with the plugin unix_socket needs no password, and the parameter credentials keeps it on the node.</longdesc>
<shortdesc lang="en">Password of user</shortdesc>
<content type="string"/>
</parameter>
<parameter name="credentials" unique="0" required="0" reloadable="1">
<longdesc lang="en">Option file on this node with the sections [systole-control] (replaces user and password) and [systole-replication] (replaces replication_user and replication_passwd), each with user= and password=. It must belong to root, and no other user may have access to it (chmod 600).</longdesc>
<shortdesc lang="en">File with users and passwords</shortdesc>
<content type="string"/>
</parameter>
<parameter name="client_binary" unique="0" required="0" reloadable="0">
<longdesc lang="en">Accepted so that configurations of mysql_monitor can be used unchanged.</longdesc>
<shortdesc lang="en">No effect: the agent needs no client program</shortdesc>
<content type="string"/>
</parameter>
<parameter name="sql_timeout" unique="0" required="0" reloadable="1">
<longdesc lang="en">If the server does not answer in this time, it loses its readers.</longdesc>
<shortdesc lang="en">Longest wait for the server's answers</shortdesc>
<content type="time" default="5s"/>
</parameter>
<parameter name="cluster_type" unique="0" required="0" reloadable="1">
<longdesc lang="en">replication: a writable server serves readers, a read-only one while it replicates, is not too far behind and has no error that puts its data in doubt. read-only: every server that answers serves readers. pxc: a Galera node serves readers and writers while its group counts it as synced.</longdesc>
<shortdesc lang="en">replication, read-only or pxc</shortdesc>
<content type="select" default="replication">
<option value="replication"/>
<option value="read-only"/>
<option value="pxc"/>
</content>
</parameter>
<parameter name="reader_attribute" unique="1" required="0" reloadable="0" unique-group="reader_attribute">
<longdesc lang="en">reader_failcount if they may, otherwise 0; for location rules of the addresses of readers. If ocf:systole:mysql, which sets its own attribute, runs on the same nodes, give one of the two another name.</longdesc>
<shortdesc lang="en">Node attribute that says whether clients may read on this node</shortdesc>
<content type="string" default="readable"/>
</parameter>
<parameter name="writer_attribute" unique="1" required="0" reloadable="0" unique-group="writer_attribute">
<longdesc lang="en">1 if read_only is off, otherwise 0.</longdesc>
<shortdesc lang="en">Node attribute that says whether the server is writable</shortdesc>
<content type="string" default="writable"/>
</parameter>
<parameter name="reader_failcount" unique="0" required="0" reloadable="1">
<longdesc lang="en">Each monitor that finds a problem subtracts one, down to 0: with 3, the server loses its readers at the third.</longdesc>
<shortdesc lang="en">Value of reader_attribute of a good server</shortdesc>
<content type="integer" default="1"/>
</parameter>
<parameter name="promotion_score_of" unique="0" required="0" reloadable="0">
<longdesc lang="en">The promotion score of that resource on this node becomes 1000 for a writable server, 100 for a good replica, 5 for one that is too far behind, and -INFINITY for one whose data is in doubt. Do not use it for a resource of ocf:systole:mysql, which sets its own scores. Default: no score is set.</longdesc>
<shortdesc lang="en">The promotable resource whose scores are set</shortdesc>
<content type="string"/>
</parameter>
<parameter name="fault_code" unique="0" required="0" reloadable="1">
<longdesc lang="en">degraded: 190, which the cluster manager reports and treats as running. ok: 0, like mysql_monitor; only the log and the attributes show the problem. failed: 1; the cluster manager restarts this resource, which does not repair the server, and may ban it from the node. An error of the connection to the primary never counts as a failure of the replica.</longdesc>
<shortdesc lang="en">What a monitor returns if the server is down or its data is in doubt</shortdesc>
<content type="select" default="degraded">
<option value="degraded"/>
<option value="ok"/>
<option value="failed"/>
</content>
</parameter>
<parameter name="max_slave_lag" unique="0" required="0" reloadable="1">
<longdesc lang="en">In seconds or with a unit (800ms). A replica that is further behind loses its readers, unless it is the last one that has any, because old data is better for readers than none. A value below one second requires heartbeat. While the primary cannot be reached, the time since then counts as lag.</longdesc>
<shortdesc lang="en">How far a replica with readers may be behind</shortdesc>
<content type="time" default="3600"/>
</parameter>
<parameter name="return_slave_lag" unique="0" required="0" reloadable="1">
<longdesc lang="en">Default: four fifths of max_slave_lag.</longdesc>
<shortdesc lang="en">Lag below which readers return</shortdesc>
<content type="time"/>
</parameter>
<parameter name="dwell" unique="0" required="0" reloadable="1">
<longdesc lang="en">Readers return to a server after this time at the earliest, and lag removes them again after this time at the earliest. Errors take effect at once.</longdesc>
<shortdesc lang="en">Shortest time between two changes</shortdesc>
<content type="time" default="10s"/>
</parameter>
<parameter name="heartbeat" unique="0" required="0" reloadable="1">
<longdesc lang="en">On the writable server, a resident process writes the time into heartbeat_table; a replica's lag is the age of the row that it has applied, in milliseconds, even if the server's own Seconds_Behind_Master is 0 or NULL. Each heartbeat_interval costs one transaction: a flush of the primary's disk, about 360 bytes of binary log and a GTID. If commits wait for a replica, this transaction waits, too. The value must be the same on all nodes.</longdesc>
<shortdesc lang="en">Measure the lag with a row that the primary writes</shortdesc>
<content type="boolean" default="false"/>
</parameter>
<parameter name="heartbeat_interval" unique="0" required="0" reloadable="1">
<longdesc lang="en">A lag below this cannot be measured. At least 100ms.</longdesc>
<shortdesc lang="en">How often the row is written</shortdesc>
<content type="time" default="500ms"/>
</parameter>
<parameter name="heartbeat_table" unique="0" required="0" reloadable="0">
<longdesc lang="en">Database and table; created on the primary if it is missing. It has one row for each server_id.</longdesc>
<shortdesc lang="en">Table of the heartbeat</shortdesc>
<content type="string" default="systole.heartbeat"/>
</parameter>
<parameter name="read_delayed" unique="0" required="0" reloadable="1">
<longdesc lang="en">A replica with MASTER_DELAY serves readers, too; only lag in excess of that delay counts.</longdesc>
<shortdesc lang="en">Allow readers on replicas with a configured delay</shortdesc>
<content type="boolean" default="false"/>
</parameter>
<parameter name="promote_delayed" unique="0" required="0" reloadable="1">
<longdesc lang="en">With promotion_score_of. If this is false, their score is -INFINITY.</longdesc>
<shortdesc lang="en">Allow promotion of replicas with a configured delay</shortdesc>
<content type="boolean" default="false"/>
</parameter>
<parameter name="semi_sync" unique="0" required="0" reloadable="1">
<longdesc lang="en">expected: a replica that follows its primary without acknowledging commits is reported, and its promotion score is 5. ignore: it is not reported. This agent never switches semi-synchronous replication on or off.</longdesc>
<shortdesc lang="en">Whether a replica must acknowledge commits</shortdesc>
<content type="select" default="ignore">
<option value="ignore"/>
<option value="expected"/>
</content>
</parameter>
<parameter name="replication_user" unique="0" required="0" reloadable="1">
<longdesc lang="en">User with which the agent asks the primary once a minute how far the clocks differ and whether this replica has transactions that the primary never had. It needs no privileges.</longdesc>
<shortdesc lang="en">User of statements on the primary</shortdesc>
<content type="string"/>
</parameter>
<parameter name="replication_passwd" unique="0" required="0" reloadable="1">
<longdesc lang="en">Password of replication_user</longdesc>
<shortdesc lang="en">Password of replication_user</shortdesc>
<content type="string"/>
</parameter>
<parameter name="replication_require_ssl" unique="0" required="0" reloadable="1">
<longdesc lang="en">Replication connections must be encrypted</longdesc>
<shortdesc lang="en">Replication connections must be encrypted</shortdesc>
<content type="boolean" default="false"/>
</parameter>
<parameter name="replication_master_ssl_ca" unique="0" required="0" reloadable="1">
<longdesc lang="en">File of the authority that signed the primary's certificate</longdesc>
<shortdesc lang="en">File of the authority that signed the primary's certificate</shortdesc>
<content type="string"/>
</parameter>
<parameter name="replication_master_ssl_cert" unique="0" required="0" reloadable="1">
<longdesc lang="en">File of the replica's certificate</longdesc>
<shortdesc lang="en">File of the replica's certificate</shortdesc>
<content type="string"/>
</parameter>
<parameter name="replication_master_ssl_key" unique="0" required="0" reloadable="1">
<longdesc lang="en">File of the replica's private key</longdesc>
<shortdesc lang="en">File of the replica's private key</shortdesc>
<content type="string"/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="20s"/>
<action name="stop" timeout="20s"/>
<action name="reload-agent" timeout="20s"/>
<action name="status" timeout="20s"/>
<action name="monitor" timeout="20s" interval="2s" depth="0"/>
<action name="validate-all" timeout="5s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
