<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "/usr/share/systole/resource-agent.dtd">
<resource-agent name="mysql" version="0.1">
<version>1.1</version>
<longdesc lang="en">Runs one MariaDB server (10.5 or later) or MySQL server (8.0.30 or later). As a promotable clone with notify=true, it runs one primary and its replicas: the agent sets up replication by GTID, a replica applies everything that it has received before it is promoted, and a former primary rejoins as a replica if its history allows it. The replication address of a node is its permanent node attribute &lt;resource&gt;_mysql_master_IP or, by default, the node's name. The agent gives its server a new server_id at each start and promotion. The parameter durability determines what an acknowledged write survives. After the loss of a replica, new commits exist on one machine only until a replica is back.</longdesc>
<shortdesc lang="en">MariaDB or MySQL server, alone or as primary and replicas</shortdesc>
<parameters>
<parameter name="binary" unique="0" required="0" reloadable="0">
<longdesc lang="en">The server program, mariadbd or mysqld, by path or name. Default: the first that exists of /usr/sbin/mariadbd, /usr/sbin/mysqld, /usr/libexec/mariadbd and /usr/libexec/mysqld. If this is mysqld_safe, the agent starts the server itself instead and logs a warning, because mysqld_safe would restart a failed server without the cluster.</longdesc>
<shortdesc lang="en">Server binary</shortdesc>
<content type="string"/>
</parameter>
<parameter name="client_binary" unique="0" required="0" reloadable="1">
<longdesc lang="en">Accepted so that configurations of ocf:heartbeat:mysql and ocf:heartbeat:mariadb can be used unchanged. It has no effect, because the agent connects to the server itself.</longdesc>
<shortdesc lang="en">No effect: the agent needs no client program</shortdesc>
<content type="string" default="mysql"/>
</parameter>
<parameter name="config" unique="0" required="0" reloadable="0">
<longdesc lang="en">The server's configuration file (--defaults-file). When the default does not exist, /etc/mysql/my.cnf is used.</longdesc>
<shortdesc lang="en">Configuration file</shortdesc>
<content type="string" default="/etc/my.cnf"/>
</parameter>
<parameter name="datadir" unique="1" required="0" reloadable="0" unique-group="datadir">
<longdesc lang="en">Directory of the databases. If this parameter, user, log, pid, socket or replication_port is not given, the agent uses the value from the configuration file (datadir, user, log-error, pid-file, socket, port), and the default shown here only if that file does not set it either.</longdesc>
<shortdesc lang="en">Directory of the databases</shortdesc>
<content type="string" default="/var/lib/mysql"/>
</parameter>
<parameter name="user" unique="0" required="0" reloadable="0">
<longdesc lang="en">User that the server runs as</longdesc>
<shortdesc lang="en">User that the server runs as</shortdesc>
<content type="string" default="mysql"/>
</parameter>
<parameter name="group" unique="0" required="0" reloadable="0">
<longdesc lang="en">Group that owns the directories made for the server</longdesc>
<shortdesc lang="en">Group that owns the directories made for the server</shortdesc>
<content type="string" default="mysql"/>
</parameter>
<parameter name="log" unique="0" required="0" reloadable="1">
<longdesc lang="en">The server's error log</longdesc>
<shortdesc lang="en">The server's error log</shortdesc>
<content type="string" default="/var/log/mysqld.log"/>
</parameter>
<parameter name="pid" unique="1" required="0" reloadable="0" unique-group="pid">
<longdesc lang="en">The server's pid file</longdesc>
<shortdesc lang="en">The server's pid file</shortdesc>
<content type="string" default="/var/run/mysql/mysqld.pid"/>
</parameter>
<parameter name="socket" unique="1" required="0" reloadable="0" unique-group="socket">
<longdesc lang="en">The server's unix socket</longdesc>
<shortdesc lang="en">The server's unix socket</shortdesc>
<content type="string" default="/var/lib/mysql/mysql.sock"/>
</parameter>
<parameter name="enable_creation" unique="0" required="0" reloadable="1">
<longdesc lang="en">start creates a database if datadir contains none, and creates datadir if it is missing. A directory that contains a part of a database is not changed. If the cluster had a primary before, the new database is not promoted until it has followed one, because an unmounted disk also looks like an empty database.</longdesc>
<shortdesc lang="en">Create a database if there is none</shortdesc>
<content type="boolean" default="false"/>
</parameter>
<parameter name="additional_parameters" unique="0" required="0" reloadable="1">
<longdesc lang="en">Words that are added to the server's command line. They cannot override the options that protect the data (read-only at start, skip-slave-start, gtid-strict-mode, log-slave-updates, sync-binlog, the semi-sync options). After a change of this parameter or of log, the servers are restarted one after the other.</longdesc>
<shortdesc lang="en">Additional options of the server</shortdesc>
<content type="string"/>
</parameter>
<parameter name="server_variables" unique="0" required="0" reloadable="1">
<longdesc lang="en">NAME=VALUE, separated by semicolons. They override the configuration file and additional_parameters. A change is made by SET GLOBAL or, if that fails, by restarting one server after the other. Variables that belong to a machine or to the agent are ignored. 'systole config set RESOURCE.server.NAME=VALUE' changes one of them, and has the server check it first.</longdesc>
<shortdesc lang="en">Variables of all servers</shortdesc>
<content type="string"/>
</parameter>
<parameter name="test_user" unique="0" required="0" reloadable="1">
<longdesc lang="en">User with which the agent connects to its own server over the unix socket. It needs the same privileges as root; with the authentication plugin unix_socket it needs no password. If the server refuses it, the agent tries replication_user.</longdesc>
<shortdesc lang="en">User of local statements</shortdesc>
<content type="string" default="root"/>
</parameter>
<parameter name="test_passwd" unique="0" required="0" reloadable="1">
<longdesc lang="en">Password of test_user. Everyone who can read the cluster's configuration can read it. test_user=root with the plugin unix_socket needs no password, and the parameter credentials keeps it on the node.</longdesc>
<shortdesc lang="en">Password of test_user</shortdesc>
<content type="string"/>
</parameter>
<parameter name="unit" unique="0" required="0" reloadable="1">
<longdesc lang="en">For example mariadb.service. The agent starts the server itself, but with the environment, the limits and the file system sandbox of this unit and its drop-ins.</longdesc>
<shortdesc lang="en">systemd unit whose settings the server gets</shortdesc>
<content type="string"/>
</parameter>
<parameter name="credentials" unique="0" required="0" reloadable="1">
<longdesc lang="en">Option file on this node with the sections [systole-control] (replaces test_user and test_passwd) and [systole-replication] (replaces replication_user and replication_passwd), each with user= and password=, so that the passwords are not in the cluster's configuration. Its values take precedence over those parameters. It must belong to root, and no other user may have access to it (chmod 600).</longdesc>
<shortdesc lang="en">File with users and passwords</shortdesc>
<content type="string"/>
</parameter>
<parameter name="test_table" unique="0" required="0" reloadable="1">
<longdesc lang="en">A monitor with OCF_CHECK_LEVEL 10 or more reads one row of this table and fails if it cannot.</longdesc>
<shortdesc lang="en">Table to read in a deep monitor</shortdesc>
<content type="string" default="mysql.user"/>
</parameter>
<parameter name="sql_timeout" unique="0" required="0" reloadable="1">
<longdesc lang="en">How long the agent waits for one answer of the server. A monitor fails if the server does not answer in this time.</longdesc>
<shortdesc lang="en">Longest wait for one answer</shortdesc>
<content type="time" default="5s"/>
</parameter>
<parameter name="replication_user" unique="0" required="0" reloadable="1">
<longdesc lang="en">User with which a replica connects to the primary. It must exist, with the same password and REPLICATION SLAVE, for connections from every node.</longdesc>
<shortdesc lang="en">Replication user</shortdesc>
<content type="string" default="root"/>
</parameter>
<parameter name="replication_passwd" unique="0" required="0" reloadable="1">
<longdesc lang="en">Password of replication_user</longdesc>
<shortdesc lang="en">Password of replication_user</shortdesc>
<content type="string"/>
</parameter>
<parameter name="replication_port" unique="0" required="0" reloadable="0">
<longdesc lang="en">TCP port of the primary</longdesc>
<shortdesc lang="en">TCP port of the primary</shortdesc>
<content type="integer" default="3306"/>
</parameter>
<parameter name="extra_port" unique="0" required="0" reloadable="0">
<longdesc lang="en">An additional port of the server, beside replication_port, on which replicas can connect even if clients use all connections, as happens when commits wait. It must be the same on all nodes and open between them. Default: extra-port of the server's own configuration; 0: none.</longdesc>
<shortdesc lang="en">A second TCP port, for replicas only</shortdesc>
<content type="integer" default="0"/>
</parameter>
<parameter name="max_slave_lag" unique="0" required="0" reloadable="1">
<longdesc lang="en">A replica that is further behind than this many seconds loses its reader attribute.</longdesc>
<shortdesc lang="en">Seconds a replica may be behind</shortdesc>
<content type="integer" default="3600"/>
</parameter>
<parameter name="evict_outdated_slaves" unique="0" required="0" reloadable="1">
<longdesc lang="en">If a replica is further behind than max_slave_lag, or its lag is unknown because replication has stopped, its monitor returns 5. The cluster then stops it and bans it from the node until its failures are cleaned up. A replica that finds no primary is not banned, because it may be needed as the next primary. Without this parameter, such a replica only loses its readers.</longdesc>
<shortdesc lang="en">Ban replicas that are too far behind</shortdesc>
<content type="boolean" default="false"/>
</parameter>
<parameter name="node_list" unique="0" required="0" reloadable="1">
<longdesc lang="en">Accepted so that configurations of ocf:heartbeat:mariadb can be used unchanged. It has no effect, because the agent gets the nodes from the cluster.</longdesc>
<shortdesc lang="en">No effect: the nodes are known from the cluster</shortdesc>
<content type="string"/>
</parameter>
<parameter name="reader_attribute" unique="1" required="0" reloadable="0" unique-group="reader_attribute">
<longdesc lang="en">1 on the primary and on replicas that follow it closely, otherwise 0; for location rules of the addresses of readers.</longdesc>
<shortdesc lang="en">Node attribute that says whether clients may read on this node</shortdesc>
<content type="string" default="readable"/>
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
<parameter name="durability" unique="0" required="0" reloadable="1">
<longdesc lang="en">lossless: an acknowledged write is never lost; if the primary loses its replica, commits wait until it is proven that the replica is out of service. crash-safe: the same for each single crash or power failure, but a silent node counts as out of service, so that a failure of all links can lose writes. auto: lossless if a majority of three or more votes stores the primary record (Systole's modes majority and witness) or if Pacemaker fences lost nodes (stonith-enabled), otherwise crash-safe.</longdesc>
<shortdesc lang="en">lossless, crash-safe or auto</shortdesc>
<content type="select" default="auto">
<option value="auto"/>
<option value="lossless"/>
<option value="crash-safe"/>
</content>
</parameter>
<parameter name="ack_timeout" unique="0" required="0" reloadable="1">
<longdesc lang="en">If a commit waits longer than this for the replica, the primary looks for proof that the replica is out of service, and continues without it if there is proof.</longdesc>
<shortdesc lang="en">How long a commit waits before the primary checks its replica</shortdesc>
<content type="time" default="1s"/>
</parameter>
<parameter name="apply_lag_max" unique="0" required="0" reloadable="1">
<longdesc lang="en">Before a replica is promoted, it applies everything that it has received, which makes a failover take longer. A replica that is further behind than this is not brought in sync. 0: no limit.</longdesc>
<shortdesc lang="en">How much a replica may still have to apply</shortdesc>
<content type="time" default="10s"/>
</parameter>
<parameter name="max_failover_time" unique="0" required="0" reloadable="1">
<longdesc lang="en">The status warns if a failover would take longer than this. If the in-sync replica falls behind under a steady load, commits are delayed, by at most a quarter of ack_timeout, so that it stays within this time. 0: no warning and no delay.</longdesc>
<shortdesc lang="en">How long a failover may take</shortdesc>
<content type="time" default="30s"/>
</parameter>
<parameter name="canary" unique="0" required="0" reloadable="1">
<longdesc lang="en">Once a second, the replica's node logs in as replication_user through the clients' address and port, and updates the row in systole.canary if it has the right to. The status and the times of outages depend on the result; a failover does not. Turn it off if the nodes must not reach that port.</longdesc>
<shortdesc lang="en">Check from the replica's node that clients can write</shortdesc>
<content type="boolean" default="true"/>
</parameter>
<parameter name="direct_clients" unique="0" required="0" reloadable="1">
<longdesc lang="en">USER@HOST of clients that find the primary by themselves, such as a load balancer, separated by blanks. * matches any text. If an address follows the primary, any other client that writes without it is a finding, and a switchover is refused.</longdesc>
<shortdesc lang="en">Clients that may write through the address of a node</shortdesc>
<content type="string"/>
</parameter>
<parameter name="watch_report" unique="0" required="0" reloadable="1">
<longdesc lang="en">fail: if the server exits by itself, the resident helper runs crm_resource --fail once, unless the resource is unmanaged or in maintenance, so that recovery starts at once instead of at the next monitor. none: it does not. Systole's own cluster manager does not need this.</longdesc>
<shortdesc lang="en">Report the server's exit to Pacemaker at once</shortdesc>
<content type="select" default="fail">
<option value="fail"/>
<option value="none"/>
</content>
</parameter>
<parameter name="sync_relay_log" unique="0" required="0" reloadable="1">
<longdesc lang="en">on: a replica flushes its relay log before it acknowledges a write, so that acknowledged writes survive even if all nodes lose power at once; each group of commits then also waits for a flush of the replica's disk. auto: only with durability lossless; otherwise they survive that only if the primary's own disk is still usable. A replica flushes only while it acknowledges, not while it is catching up.</longdesc>
<shortdesc lang="en">Replicas flush writes to disk before they acknowledge them: on or auto</shortdesc>
<content type="select" default="auto">
<option value="auto"/>
<option value="on"/>
</content>
</parameter>
<parameter name="rejoin" unique="0" required="0" reloadable="1">
<longdesc lang="en">A server that rejoins may have transactions that the primary never received. They were not acknowledged, except where the durability setting allows such losses. auto: they are archived below /var/lib/systole/rejoin, as binary log, as text and with a summary ('systole mysql archives'), and rolled back, and the server follows the primary again; in the meantime its monitor returns 190. Transactions that cannot be rolled back row by row, such as CREATE TABLE, are not touched, and the monitor reports that the node needs a new copy. never: start and monitor fail, and an administrator must decide.</longdesc>
<shortdesc lang="en">Roll back errant transactions of a former primary: auto or never</shortdesc>
<content type="select" default="auto">
<option value="auto"/>
<option value="never"/>
</content>
</parameter>
<parameter name="reseed" unique="0" required="0" reloadable="1">
<longdesc lang="en">A server with errant transactions that cannot be rolled back needs a new copy of the primary's database. auto: the agent fetches it from the primary's node while the server is running (MariaDB: mariadb-backup on both nodes, TLS, a new key for each copy; MySQL: CLONE), and the copy replaces the datadir when the server is restarted. The errant transactions of the old database are archived, and the old datadir (DATADIR.systole-old) is removed when the copy follows the primary, or kept if they could not be archived. ask: only after 'systole mysql reseed' was run on the node. never: the monitor reports it, and an administrator makes the copy.</longdesc>
<shortdesc lang="en">Make a new copy if a database cannot follow the primary: auto, ask or never</shortdesc>
<content type="select" default="auto">
<option value="auto"/>
<option value="ask"/>
<option value="never"/>
</content>
</parameter>
<parameter name="copy_port" unique="0" required="0" reloadable="1">
<longdesc lang="en">While a copy is made, the node that needs it listens on this port of its replication address, and the primary's node connects to it. A firewall between the nodes must allow it. Several databases on a node can use the same port. 0: any free port. MySQL does not use it.</longdesc>
<shortdesc lang="en">TCP port on which a node receives a copy</shortdesc>
<content type="integer" default="5409"/>
</parameter>
<parameter name="admitted_networks" unique="0" required="0" reloadable="1">
<longdesc lang="en">Only the cluster's nodes reach these ports. This adds addresses or networks, separated by blanks, such as those of a NAT gateway between the nodes. '0.0.0.0/0 ::/0' admits all.</longdesc>
<shortdesc lang="en">Who else may connect to extra_port and copy_port</shortdesc>
<content type="string"/>
</parameter>
<parameter name="backup_to" unique="0" required="0" reloadable="1">
<longdesc lang="en">Each node keeps a daily backup and an archive of all transactions there, and tests them. 'none' says that no backups are wanted.</longdesc>
<shortdesc lang="en">Directory for backups</shortdesc>
<content type="string"/>
</parameter>
<parameter name="backup_at" unique="0" required="0" reloadable="1">
<longdesc lang="en">HH:MM, in each node's local time.</longdesc>
<shortdesc lang="en">Time of the daily backup</shortdesc>
<content type="string" default="03:00"/>
</parameter>
<parameter name="backup_keep" unique="0" required="0" reloadable="1">
<longdesc lang="en">Any moment of this many days can be restored. With an invalid value, no backup expires.</longdesc>
<shortdesc lang="en">Days for which backups are kept</shortdesc>
<content type="string" default="7"/>
</parameter>
<parameter name="source" unique="0" required="0" reloadable="1">
<longdesc lang="en">'systole init --from' sets it. It stays after the cutover, because a restore can undo that.</longdesc>
<shortdesc lang="en">Name of the server or cluster that this database follows</shortdesc>
<content type="string"/>
</parameter>
<parameter name="source_access" unique="0" required="0" reloadable="1">
<longdesc lang="en">'systole init --from' sets it.</longdesc>
<shortdesc lang="en">Addresses of the source, its administrator, and how it is verified</shortdesc>
<content type="string"/>
</parameter>
<parameter name="source_secret" unique="0" required="0" reloadable="1">
<longdesc lang="en">The other half is in the database. 'systole init --from' sets both, and the cutover removes them.</longdesc>
<shortdesc lang="en">One half of the password for the source</shortdesc>
<content type="string"/>
</parameter>
<parameter name="remote_copies" unique="0" required="0" reloadable="1">
<longdesc lang="en">'systole node add --remote' and 'systole node remove' change it.</longdesc>
<shortdesc lang="en">Names of the copies at other sites</shortdesc>
<content type="string"/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="120s"/>
<action name="stop" timeout="120s"/>
<action name="status" timeout="60s"/>
<action name="monitor" timeout="30s" interval="20s"/>
<action name="monitor" timeout="30s" interval="10s" role="Promoted"/>
<action name="monitor" timeout="30s" interval="11s" role="Unpromoted"/>
<action name="promote" timeout="120s"/>
<action name="demote" timeout="120s"/>
<action name="notify" timeout="90s"/>
<action name="reload-agent" timeout="60s"/>
<action name="watch" timeout="20s"/>
<action name="copy" timeout="24h"/>
<action name="upgrade" timeout="24h"/>
<action name="validate-all" timeout="5s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
