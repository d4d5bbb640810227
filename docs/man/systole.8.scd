systole(8) "Systole"

# NAME

systole - monitor and control a Systole cluster

# SYNOPSIS

*systole* _COMMAND_ [_OPTIONS_]

# DESCRIPTION

*systole* is the command-line tool for Systole clusters. If something is wrong with a cluster, see *systole*(7).

Most commands talk to the daemon *crmd*(8) on this node, which must be running. The commands *init*, *invite*, *join*, *keygen* and
*agent* work without it, and so do *simulate* and *verify* with the option *--cib*. Root, the user _hacluster_ and members of the
group _haclient_ can use *systole*; see *PERMISSIONS* below.

*systole switchover*, *backup* and *restore* are short for *systole mysql switch*, *mysql backup* and *mysql restore*.
*systole mariadb* is the same as *systole mysql*.

# OPTIONS

*-h*, *--help*
	Print help and exit. Every command has this option.

*--help-all*
	Also list the commands and options that are rarely needed.

*--version*
	Print the version and exit.

# STATUS COMMANDS

These commands change nothing.

## systole status

Shows the nodes, what runs where, and what is wrong. The last lines say whether the cluster can lose the
primary's node now. If it cannot, they say why, and what to do.

*--json*
	Print JSON.

*--verbose*
	Also show what the mode guarantees, and clones, roles and fail counts, in Pacemaker's words.

*--watch*
	Update the output every second until you press Ctrl-C.

Exit status: 0 if the cluster can lose the primary's node now. 1 if it cannot, or if a node, a link or an instance is missing. 2 if a
configured resource does not run or does not work. 3 if that is unknown: this node is cut off or still joining, or a report is missing, as for a
moment after a restart of a daemon.

## systole events

Tells what happened in the cluster: who requested what, what failed, and what that meant for clients. Each request or incident has
a headline, followed by the reasons. "Clients waited" is the pause of a request that went as announced. A connection counts as "cut" if it
was still in a transaction or statement when the drain ended.

Every node that is connected knows what happened on all of them. The cluster remembers the last 2000 events.

*--since* _TIME_
	Begin at this time: _today_, _yesterday_ (the default), a time such as _03:00_ or _'2026-12-19 03:00'_, or a duration before now, such
	as _2h_.

*--verbose*
	Also show each step that the cluster took.

*--json*
	Print every single event as JSON, with its reason.

## systole link status

Shows for each link to each node its state, packet loss, round-trip time, and how often the link failed. The exit status is 1 if a link
has problems.

*--json*
	Print JSON.

## systole why [RESOURCE]

Explains why each resource, or only _RESOURCE_, runs where it does.

*--not* _NODE_
	Explain why the resource does not run on this node.

## systole simulate

Shows step by step what the cluster would do after certain events, and why. It changes nothing in the cluster. The events happen in the
order in which you give them. Each of them can be given several times.

*--node-dies* _NODE_
	The node loses power.

*--node-leaves* _NODE_
	The node is shut down.

*--node-returns* _NODE_
	The node comes back online, with no resources running.

*--resource-fails* _RESOURCE_[@_NODE_]
	The monitor finds that the resource is not running.

*--attribute* _NODE_:_NAME_=_VALUE_
	A node attribute changes, as in _n2:master-db=100_.

*--apply* _FILE_
	The configuration is replaced by the one in this CIB file.

*--after* _TIME_
	This much time passes, as in _10min_. Failures expire according to *failure-timeout*.

*--cib* _FILE_
	Start from this CIB file instead of the running cluster's CIB. With a file of _/var/lib/systole/pengine_, this repeats a
	decision of the leader.

*--quorum* *yes* | *no*
	Whether the cluster has quorum, regardless of the events. Default: the current state.

## systole top

Shows the cluster live in a terminal: the verdict of *systole status*, nodes, resources and the latest events. Select a node or a resource
with the arrow keys, or with *j* and *k*. Each command first shows a dry run, and changes nothing until you press *y*. If *NO_COLOR* is set,
there are no colours.

*w*
	For a resource: why it runs where it does. For a node: what would happen if it failed now.

*m*
	Move the resource. For a database, switch over to the replica.

*s*
	Put the node into standby, or end its standby.

*c*
	Forget the failures of the resource.

*e*, *d*, *q*
	Show all events, show the whole status, quit.

## systole report [FILE]

Packs what is needed to understand an incident into a tar.gz archive that only you can read: the cluster's events, status and CIB, and this
node's _cluster.conf_, latest 200 decisions and logs, including the error log of its database. Run it on each node. It also works while
*crmd* is not running, and names what it could not collect. _FILE_ must not exist. Default: _systole-report-NODE-TIME.tar.gz_.

Keys and files with passwords are never included. Of the CIB, the decisions, _cluster.conf_ and the database's options, the archive has names,
and only those values that Systole knows to be harmless, such as times, addresses and paths. It has no comments and descriptions. All other
values are replaced by a placeholder, and are removed from the logs, too. So are unknown values of the form _NAME_=_VALUE_ or --_NAME_ _VALUE_
in logs, except numbers.

Logs are free text: they can still contain rows of your database, and secrets that the configuration does not have. Read them before you
pass the archive on.

*--since* _TIME_
	As for *systole events*. It applies to events, decisions and the journal; of log files, the last 8 MiB are included.

## systole verify

Checks _cluster.conf_, the key and the CIB, and prints what the mode guarantees. It warns about resources that need fencing to fail over
safely. The exit status is 64 if there are errors.

*--config* _FILE_
	The cluster configuration file. Default: _/etc/systole/cluster.conf_.

*--node* _NAME_
	The name of this node. Default: the host name.

*--cib* _FILE_
	Check this CIB file instead of the running cluster's CIB.

## systole wait

Waits until the cluster has finished all actions and no replica is still catching up. After a few seconds, it prints what it waits for.
In the end it prints what is wrong, if anything, and exits with the same status as *systole status*. The exit status is 124 if this takes
too long.

*--timeout* _SECONDS_
	How long to wait. Default: 120.

# CONTROL COMMANDS

## systole alert add RECIPIENT

Tells _RECIPIENT_ when something happens: a message for each incident, and for each outage also an all-clear. _RECIPIENT_
is a mail address, or the URL of a webhook. See
_alerts.md_ in the package _systole-doc_.

*--smtp* _URL_
	The mail server, as in _smtp://mail.example.org:587_. Default: this machine's *sendmail*.

*--from* _ADDRESS_
	The sender's address. Default: _systole@HOST_.

## systole alert remove RECIPIENT

No longer tells _RECIPIENT_.

## systole alert list

Lists the recipients.

## systole alert test

Sends a test message to all recipients, from this node. The exit status is 1 if one of them could not be reached.

## systole web enable

Turns the web page on, on all nodes: _https://NODE:7630_. It also answers _/metrics_ for Prometheus. See _web.md_ in the package
_systole-doc_.

*--listen* _ADDRESS_[:_PORT_]
	Only on this address. Default: all addresses, port 7630.

## systole web disable

Turns the web page off.

## systole move [RESOURCE] [NODE]

Moves a resource to _NODE_. Without _NODE_, moves it away from its current node. For a promotable clone, such as a database, this moves
the promoted instance. The command adds a location constraint to the CIB, which stays until you run *systole move* _RESOURCE_ *--clear*.

If a service would end because no other node can take over, or if the resource cannot run on _NODE_ now, the command explains why, changes
nothing, and exits with status 107.

To move a database's primary, the command first files a request, with the checks of *systole mysql switch*.

*--to* _NODE_
	The same as _NODE_.

*--for* _SECONDS_
	Remove the constraint after this time. Default: it stays until *--clear*.

*--clear*
	Remove the constraints of earlier moves of _RESOURCE_, or of all resources.

*--force*
	Move the resource even if the service ends, and without a request.

*--wait*
	Return when the move is complete. The exit status is 1 if the resource now runs somewhere else.

*--timeout* _SECONDS_
	How long to wait with *--wait*. Default: 120.

## systole reboot [NODES]

Has the cluster reboot the named machines one at a time, each when all is well again. The primary's is the last one, after a switchover.
The command shows the steps, and returns when its own machine's turn has come. The cluster continues without it.

With the setting *maintenance-window*, the cluster does by itself what installed updates call for. See
_/usr/share/doc/systole/guides/automatic-updates.md_ in the package _systole-doc_.

*--all*
	Reboot all nodes and the witness, except those that have the file _/etc/systole/no-reboot_.

*--cancel*
	Begin no further step. This also ends the work of the present maintenance window.

## systole standby [NODE]

Puts a node, by default this one, into standby: its resources move to other nodes. If a service would end because no other node can take
it over, the command explains why, changes nothing, and exits with status 107. For a database's primary, it first files a request, with
the checks of *systole mysql switch*.

*--off*
	End the standby: the node can run resources again.

*--force*
	Put the node into standby even if a service ends, and without a request.

*--wait*
	Return when all resources have moved. The exit status is 124 if a service that ran before does not run again in time.

*--timeout* _SECONDS_
	How long to wait with *--wait*. Default: 120.

## systole maintenance

Makes the cluster leave all resources as they are: it starts, stops and monitors nothing, and there is no failover. Use it when you
want to work on the resources by hand. A node that loses its lease, as when it is cut off from the leader for a second, still ends its
resources. They stay down until the maintenance ends, so do not use it for work on the network.

*--off*
	End the maintenance: the cluster checks what runs and manages it again.

## systole add address ADDRESS[/PREFIX]

Adds an IP address that the cluster keeps active on one node, and waits until it is active. If this fails, the address stays in the
configuration; the command explains the problem and exits with status 1.

*--with* _RESOURCE_
	Keep the address on the node where this resource runs. For a database, this is the primary's node.

*--readers* _RESOURCE_
	Use the address for clients that only read from this database. It is active on the node of an up-to-date replica or, if there is none, on
	the primary's node.

*--nic* _INTERFACE_
	The network interface. Default: the interface with an address in the same network.

*--name* _NAME_
	The name of the new resource. Default: _ip-ADDRESS_.

*--timeout* _SECONDS_
	How long to wait. Default: 120.

## systole add service SERVICE

Adds a systemd service that the cluster keeps running. On systems without systemd, _SERVICE_ is an init script. Install the service on
each node, and disable it there, so that only the cluster starts it. After a failed start, the cluster tries again in 60 seconds.

*--with* _RESOURCE_
	Run the service on the node where this resource runs, and start it after that resource. For a database, this is the primary's node.
	A database and its address do not wait for the service to stop, so the service should connect through that address.

*--everywhere*
	Run the service on every node instead of one.

*--guardian-can-stop*
	Declare that the service consists only of its processes: it mounts nothing and starts no container, for example. Without this option and
	without fencing, only well-known services are taken over from a silent node. See *systole-guardian*(8).

*--name* _NAME_
	The name of the new resource. Default: the name of the service.

*--timeout* _SECONDS_
	How long to wait until the service runs. Default: 120.

## systole add agent TYPE [NAME=VALUE...]

Adds a resource of the OCF agent _TYPE_, such as _ocf:heartbeat:awsvip_, with these parameters. It is monitored every 10 seconds.

*--with* _RESOURCE_, *--everywhere*, *--guardian-can-stop*, *--name* _NAME_, *--timeout* _SECONDS_
	As for *systole add service*.

## systole remove RESOURCE

Stops a resource and removes it from the configuration, together with its constraints. To remove a database, use *systole mysql leave*.

*--timeout* _SECONDS_
	How long to wait until the resource has stopped, in addition to the timeout of its stop operation. Default: 120.

## systole cleanup [RESOURCE]

Forgets the failures of _RESOURCE_, or of all resources, so that the cluster tries to run them again. If a resource was deleted from the
configuration while it could not be stopped, the cluster tries to stop it again.

*--node* _NODE_
	Forget only failures on this node.

## systole probe RESOURCE NODE

Makes the cluster check again whether _RESOURCE_ runs on _NODE_, for example after it was started there by hand. The cluster monitors a
resource only where it has started it. Fail counts stay as they are.

## systole confirm-lost NODE

Confirms that _NODE_ is powered off, so that this node stops waiting for it. *Make sure that this is true.* Otherwise, both nodes may use
the same address, and writes are lost. The command is refused on a node that has lost its stored configuration; see *--accept-loss* in
*crmd*(8).

In the modes *witness* and *majority*, this cannot replace a vote. It releases the resources that wait because the guardian cannot stop
them, such as file systems.

# FENCING COMMANDS

See also _fencing.md_ in the package _systole-doc_.

## systole fence add NODE AGENT [NAME=VALUE...]

Adds the device that can switch _NODE_ off, or replaces it, and checks that it answers. _AGENT_ is a fence agent, such as *fence_ipmilan*.

## systole fence test

Asks the device of each node whether the power is on. The exit status is 1 if a device does not answer, or calls a running node off.

## systole fence enable

Sets *stonith-enabled* to *true*, if every node has a device that answers.

## systole fence reboot NODE

Switches _NODE_ off and on again, without a shutdown.

*--yes*
	Do it. Without this option, the command only says what would happen, and exits with 107.

## systole fence off NODE

Switches _NODE_ off, without a shutdown.

*--yes*
	Do it. Without this option, the command only says what would happen, and exits with 107.

## systole fence on NODE

Switches _NODE_ on.

# DATABASE COMMANDS

These commands are for databases that *ocf_systole_mysql*(7) manages. They also work under Pacemaker.

_RESOURCE_ is the name of the database in the cluster. You need it only if there are several databases. For *create*, *join*, *password*
and *leave*, the default is _db_.

*create*, *join*, *password*, *leave* and *force* are dry runs unless you add *--yes*: they change nothing, and print what they would do,
or what prevents it. The exit status is 107 if nothing prevents the command.

## systole mysql status [RESOURCE]

Shows the durability that is in force and which databases have every acknowledged write, and ends with one sentence that says what is safe
now. Like *systole status*, it lists the clients by user and host, with the address that they use. It warns of those that write through a
node's own address or have written to a replica, and of accounts that could write to one.

Exit status: 0 if every acknowledged write is on two nodes. 1 if it is on only one node, or if the replica cannot take over. 2 if no node
accepts writes. 3 if that is unknown, as on a node that is cut off from the cluster.

## systole mysql check [RESOURCE]

Names what will slow down a failover or cost data, and prints the statements that cure it: large tables without a primary key, tables
outside InnoDB, a replica that is much weaker than the primary, binary logs that expire too soon or lack complete rows, and unsafe accounts.
It checks the server on this node, also before *create*, and changes nothing without *--fix*. *systole status* shows the serious findings by itself.

Exit status: 0 if no finding is serious. 1 if one is. 3 if something could not be checked.

*--fix*
	On the primary: say what each cure for keys, engines, privileges and the expiry of logs costs, and ask whether to apply it. Without a
	terminal, this is a dry run. A cure that fails does not stop the others, and makes the exit status at least 1.

*--yes*
	With *--fix*: apply the cures without asking.

*--json*
	Print JSON: a list _findings_, each with _check_, _severity_ (_serious_, _note_ or _unknown_), _text_, _subjects_ and _statements_.

## systole mysql switch [RESOURCE]

Performs a planned switchover: the replica that is in sync becomes the primary. If a check fails, for
example because a transaction has been running for a long time, the command changes nothing. It returns when the new primary has a replica
in sync. Ctrl-C withdraws the request; if the command is killed, the cluster finishes it.

Without *--yes*, it refuses while a client writes through the primary's own address or socket, because that client would stay behind. The
resource's parameter *direct_clients* names clients that find the primary by themselves.

*--to* _NODE_
	The node that shall become the primary. A healthy replica that is not in sync is brought in sync first.
	Default: the node of the replica in sync.

*--yes*
	Skip the checks for long transactions, the replica's delay, a newer release series, a closed or different port, and clients that would stay behind.
	Also accept the replica's rows in tables that could not be compared.

## systole mysql force [RESOURCE]

Confirms that the other node in the primary record is gone for good, so that this node can continue without it. Writes that only the other
node has are lost. Writes that this node has received but fails to apply are given up, too, and archived if that is possible.
Without *--yes*, the command only prints what would be lost.

If the database on this node is not the one that the record refers to, for example because the disk was replaced, the command requires
*--restored*.

*--node* _NODE_
	Let this other node continue instead. Its database must be running.

*--restored*
	Confirm that the database on this node was restored from a backup, and that no other node has a better copy.

*--yes*
	Apply the confirmation.

## systole mysql archives [RESOURCE]

Lists the errant transactions that were rolled back and archived on this node, so that its database could follow the primary again. Each
archive contains the command that applies them again. Default: all databases.

## systole mysql cutover [RESOURCE]

On the primary of a database that follows a source (*systole init --from*): compares all rows, closes the source, waits for its last write,
and lets clients write here. Unless the source is a cluster of Systole, it asks for the password of its administrator.

*--force*
	Do without the source. The command says up to which moment this database has its writes.

*--until* _TIME_
	With *--force*, on a delayed copy: leave out the writes from that time on.

*--cancel*
	Open the source again after a cutover that was interrupted.

*--nodes* _HOST_,_HOST_
	All nodes of a Galera cluster. Default: those that the source names.

*--yes*
	Do it. Otherwise the command only says what it would do.

## systole mysql reseed [RESOURCE]

Replaces this node's database by a new copy of the primary's. Use it if the database cannot follow the primary and does not get a copy
automatically, for example with the agent's parameter *reseed=ask*. The command refuses if this node and the primary have different
release series of MariaDB.

If the replica's server is not running, the cluster tries to start it once more, and makes the copy if that fails. The old database is kept.

*--node* _NODE_
	Replace the replica on that node instead.

*--source*
	On the primary of a database that follows a source: drop all data, and copy it from there again. It needs *--yes*.

*--yes*
	Replace the database even if no fault is known. The primary's database is never replaced. Without this option, the command says in
	this case what it would do, and exits with code 107.

## systole mysql backup [RESOURCE]

Takes an additional backup of this node's database while clients write, and tests it by a restore. For daily backups, see _backup.to_ under
*systole config*.

*--to* _DIR_
	The directory of the backups. Only root must be able to write to it. It is created if it is missing. Default: _backup.to_.

## systole mysql restore [RESOURCE]

Brings the database on all nodes back to an earlier moment, and makes the node with the backups the primary. Each node keeps the database
that is replaced. A damaged backup is refused before clients are affected. The cluster finishes the restore even if the command is killed
or a machine restarts. Ctrl-C withdraws it, unless the database is being replaced already.

*--node* _NODE_
	Use the backups of this node. Default: the first node that has the moment, beginning with this one.

*--from* _DIR_
	The directory of the backups. To begin with a particular backup, name its folder. Default: _backup.to_.

*--until* _TIME_|_GTID_
	Leave out the first transaction at or after this time, or the one with this GTID, and all later ones. A time has the form
	_2027-01-31 14:05:00_, and is local unless it ends with _Z_. Default: apply the whole archive.

*--skip* _GTID_
	Leave out this transaction, such as one that the server refuses. Can be repeated.

*--list*
	Only show what can be restored, with the times of the DDL statements and of the largest transactions.

*--beside*
	Leave the cluster as it is, and run a read-only server with the database of that moment until Ctrl-C.

*--force*
	Do without a node that is offline. Use it only if that node is switched off and stays off.

*--table* _SCHEMA_._TABLE_
	Restore only this table, as a new table on the primary. Nothing is replaced, so *--yes* is not needed.

*--as* _SCHEMA_._TABLE_
	The name of that new table. Its schema must exist.

*--yes*
	Replace the databases. Without this option, the command checks the backup, shows its plan, and exits with code 107.

## systole mysql create [RESOURCE]

Makes the MariaDB server on this node, with its data, the primary of a new database in the cluster.

*--ip* _ADDRESS_[/_PREFIX_]
	Add an IP address for the clients, which is always active on the primary's node.

*--nic* _INTERFACE_
	The network interface for this address. Default: the interface with an address in the same network.

*--home* _NODE_
	The node to which the primary returns after a failover, as soon as the server there is in sync again. _none_ removes this. For an
	existing database, run the command on the primary's node. Default: the primary stays where it is.

*--replication-network* _PATTERN_
	The hosts from which replicas connect, in the notation of database accounts, such as _192.0.2.%_. Default: the network of this node's
	address.

*--address* _ADDRESS_
	The address at which other nodes reach this node's database. Default: its address on the cluster's first link.

*--password-file* _FILE_
	A file whose only line is the replication password. Use the same password on each node. Default: the password is derived from the
	cluster's key.

*--yes*
	Apply the changes.

## systole mysql join [RESOURCE]

Copies the primary's data to the MariaDB server on this node, and makes it a replica. Clients can write meanwhile. The data is sent
encrypted. Both nodes need *mariadb-backup*.

The command refuses to replace a database that contains data, unless you add *--discard-data*.

*--discard-data*
	Move the existing database to _DATADIR.systole-old_. Nothing deletes that directory.

*--address* _ADDRESS_, *--password-file* _FILE_
	The same as for *systole mysql create*.

*--yes*
	Apply the changes.

## systole mysql password [RESOURCE]

Changes the replication password. Commits wait while the replica reconnects. Run it once, on any node. The account accepts the old password until
all running servers use the new one. A node that is off takes the new one when it returns.

*--password-file* _FILE_
	A file whose only line is the new password. It must be in _/etc/systole/passwords_, on each node. Default: the password is derived from
	the cluster's key.

*--yes*
	Apply the changes.

## systole mysql restart [RESOURCE]

Restarts all servers of the database, for example after a change of _my.cnf_. The
cluster restarts the replica, waits until it is in sync, makes it the primary, and then restarts the former primary. Clients notice only
the switchover. The command refuses to start if an upgrade to a new release series has begun, or while the only replica is catching up
or needs a repair. It stops no server whose configuration has a known fault. Ctrl-C
withdraws the request; if the command is killed, the cluster finishes it.

*--yes*
	Skip the same checks as *systole mysql switch --yes*, but refuse a replica whose tables are damaged or cannot be compared.

## systole mysql upgrade [RESOURCE]

Puts the installed server packages to use on all nodes. The cluster restarts each server whose program was replaced, the replicas first
and the primary after a switchover, and runs *mariadb-upgrade* where it is needed. It continues if the command is killed.

For a new release series or a new system, the command also puts its own machine into standby while you replace the packages there, and
brings it back afterwards.

The command derives its steps from the state of the cluster, so you can interrupt it, repeat it, and run it on any node. The guide
_/usr/share/doc/systole/guides/upgrading.md_ in the package _systole-doc_ shows all steps.

*--begin*
	Take this node out of service, so that you can replace its packages. Only the first node of a major upgrade needs this option.

*--yes*
	Apply the changes. Without this option, the command says what it would do, and exits with code 107.

## systole mysql leave [RESOURCE]

Removes this node's database server from the cluster. The server keeps its data, and its own systemd service starts it again. The other
nodes continue without it. If no other node has a copy, the command also removes the database and its address from the cluster. A node
that is offline counts as one with a copy until it is removed from the cluster. On the primary's node, a switchover comes first.

If the command is interrupted or the machine fails, the temporary unit *systole-leave-*_RESOURCE_ completes it, or withdraws it if the
cluster had not begun to stop the server. Without systemd, run the command again.

At the end the command names the directories that it leaves behind: old databases and archived transactions.

*--yes*
	Apply the changes.

## systole mysql endpoint

Answers the health checks of load balancers over HTTP or HTTPS. See *systole-mysql-endpoint*(8).

*--listen* _ADDRESS_:_PORT_
	Listen on this address and port. Can be given several times. Default: _\*:9200_.

*--resource* _NAME_
	The database resource. Required only if there are several.

*--timeout* _MILLISECONDS_
	How long to wait for an answer of the database server. Default: 1000.

*--certificate* _FILE_
	Serve HTTPS with the certificate in this PEM file.

*--key* _FILE_
	The certificate's private key. Default: the file of *--certificate*.

# COMMANDS FOR SETTING UP A CLUSTER

## systole init

Creates a cluster with this machine as its first node: writes _cluster.conf_, the key and the initial CIB. It never overwrites existing
files.

*--database* _ADDRESS_/_PREFIX_ | *none*
	Also start the cluster, hand this machine's database over to it, and print the commands for the other server and the witness. Clients
	will connect to _ADDRESS_. The command can be repeated, and does only what is missing.

*--fix*
	With *--database*: apply the cures of *systole mysql check*. Without this option, the command asks for each if it has a terminal.

*--backup-to* _DIR_, *--backup-at* _HH:MM_, *--backup-keep* _DAYS_
	With *--database*: set _backup.to_, _backup.at_ and _backup.keep_; see *systole config*. They also apply to nodes that join later.

*--from* _SOURCE_
	With *--database*: fill the empty database from a running server, and follow that until *systole mysql cutover*. _SOURCE_ is
	_USER_@_HOST_[:_PORT_], or the token of *systole node add --remote*. The password is asked for, or read from standard input.

*--from-ca* _FILE_
	The old server's own certificate, or that of the source's authority, which the server's user must be able to read on each node.
	With *none*, an old server is not verified, and the connection is encrypted only if it offers that.

*--delay* _TIME_
	With *--from*: apply each write so much later, such as _6h_.

*--secret* _SECRET_, *--json*
	With *--database*: as for *systole node add*.

*--name* _NAME_
	The name of the cluster. Default: _systole_.

*--address* _ADDRESS_
	The address of this machine. If there are several links, give one address for each, separated by commas. With *--database*, the
	default is its address in the clients' network, or else its only one.

*--node* _NAME_
	The name of this node. Default: the host name.

*--mode* *none* | *ping* | *fencing* | *witness* | *majority*
	Which nodes continue when the nodes lose contact with each other, see *systole-cluster.conf*(5). Default: *none*.

*--ping-target* _ADDRESS_
	For *--mode ping*: the router, or another machine that answers pings.

*--deadtime* _MILLISECONDS_
	A node is considered dead if nothing has been heard from it for this long. Default: 1000.

*--port* _PORT_
	The UDP port for communication between the nodes. Default: 5407.

*--config* _FILE_
	The configuration file to create. The key and the initial CIB are created in the same directory. Default: _/etc/systole/cluster.conf_.

*--state-dir* _DIRECTORY_
	The directory in which *crmd* will store the CIB. It must not contain data of another cluster. Default: _/var/lib/systole_.

## systole node add

Prints the commands with which one more node and one witness can join the running cluster within an hour. No resource moves. A machine can
also take the place of an offline member with the same name and address.

*--remote* [_NAME_]
	On the primary's node: print the command for a copy at another site instead. Default: _remote_.

*--address* _HOST_[:_PORT_]
	Where that copy reaches the database; it can be repeated. Default: at each node.

*--delay* _TIME_
	That copy applies each write so much later.

*--secret* _SECRET_
	Use a secret from *systole node secret*; *-* reads it from standard input. The token is this node's address, a slash and the secret.

*--json*
	Print the progress to standard error, and an object with _result_, _join_ and _join_witness_ to standard output.

## systole node secret

Prints a random secret for *--secret*. It needs no cluster.

## systole node remove NODE

Takes a node or a witness out of the running cluster. If it is online, it stops its resources first. If it is offline, make sure that it
stays off. _NODE_ can also be a remote copy, or the source from which this cluster has taken over.

*--yes*
	Do it. Otherwise the command only says what it would do.

## systole config show

Prints the settings of the whole cluster as lines _NAME_=_VALUE_. A name is a word of _cluster.conf_ that all members share (*mode*,
*ping_target*, *wait_for_all*, *deadtime*, *keepalive*, *lease*, *initdead*), a cluster option, _RESOURCE_._PARAMETER_, or
_RESOURCE_.meta._ATTRIBUTE_. Passwords are hidden.

*--json*
	Print one object.

## systole config get NAME

Prints one value, or exits with status 1 if it is not set.

## systole config set NAME=VALUE...

Shows what would change, and what the resources would do. An empty value removes a setting. For a word of _cluster.conf_, all members must
be online, and the cluster finishes the change if the command is interrupted.

_DATABASE_.server._VARIABLE_ is a variable of all servers of a database, and overrides their _my.cnf_. This node's server checks the value first.
A dynamic variable changes at once; for any other, the servers restart in turn. Two single quotes stand for an empty text.

_backup.to_ is the directory in which each node keeps a daily backup and an archive of all transactions, or _none_ if you want no backups.
It must be outside the datadir, and only root must be able to write to it. _backup.at_ is the local time of the daily backup (default:
03:00), and _backup.keep_ the number of days that can be restored (default: 7). With several databases, write _DATABASE_.backup.to. No
server restarts for these settings.

*--yes*
	Make the change.

*--json*
	Print an object whose _result_ is _changed_, _unchanged_ or _dry run_.

## systole config edit

Opens the settings in *VISUAL* or *EDITOR*, shows what would change, and asks.

*--yes*
	Do not ask.

## systole config diff [FILE]

Shows what must change to get the settings in _FILE_, which has the format of *show*. Without a file, shows the last change. Exits with
status 1 if there is a difference, and 3 if it cannot compare.

## systole config undo

Takes back the last change that *systole config* has made from this node.

*--yes*
	Do it. Otherwise the command only says what it would do.

## systole invite

Lets another machine join the cluster, but changes only the files of these two; see also *systole node add*. The command prints the line to run on that machine, and waits for it. The line contains a secret
token that works only once.

*--witness*
	Invite a witness: a node that votes and stores the configuration, but runs no resources.

*--again* _NODE_
	Invite a node that is already in _cluster.conf_ but has lost its files. No other machine can use this invitation.

*--address* _ADDRESS_
	The address of this machine on which to wait. Default: its first address in _cluster.conf_.

*--port* _PORT_
	The TCP port on which to wait. Default: the cluster's port + 1.

*--wait* _SECONDS_
	How long the invitation is valid. Default: 900.

*--node* _NAME_
	The name of this node. Default: found by host name or address.

*--config* _FILE_, *--state-dir* _DIRECTORY_
	The same as for *systole init*.

## systole join TOKEN

Makes this machine a member of the cluster whose *systole init --database* or *systole node add* has printed the token, and starts it. If
the cluster has a database, a node copies it and waits until it is in sync. The command can be repeated, and does only what is missing.
It does not start a former member that was stopped, because that may have been removed.

If the token is *-*, it is read from standard input. This is safer, because other local users can see the arguments of running
programs and might use the token first.

*--witness*
	Join as a witness, which votes but runs no resources.

*--files-only*
	Only fetch the files of the cluster, and start nothing. This needs a token of *systole invite*.

*--discard-data*
	As for *systole mysql join*.

*--timeout* _SECONDS_
	How long to wait for the inviting node. Default: 300.

*--json*
	Print the progress to standard error, and an object whose _result_ is _changed_ or _unchanged_ to standard output.

*--name* _NAME_
	The name of this node. Default: the host name.

*--address* _ADDRESS_
	The address of this machine. If there are several links, give one address for each, separated by commas. Default: the address from which
	it connects to the inviting node.

*--config* _FILE_, *--state-dir* _DIRECTORY_
	The same as for *systole init*. *--config* needs *--files-only*.

## systole keygen [FILE]

Creates the cluster's key in _FILE_, by default _/etc/systole/authkey_. It never overwrites an existing key. To change the key, use
*--rotate*, or the next three options one after the other, as described in *systole-authkey*(5).

*--rotate*
	Replace the key on all members of the running cluster. All of them must be online. If the command is interrupted, the cluster finishes
	the change.

*--add*
	Add a new key, which the nodes accept but do not use yet.

*--use-new*
	Use the new key for sending.

*--drop-old*
	Remove the old keys.

*--for-witness*
	Print the key file for a witness, which is derived from _FILE_.

## systole import [FOLDER]

Converts the Heartbeat configuration in _FOLDER_ (default: _/etc/ha.d_) to Systole, or applies what has changed in it. See
*systole-import*(8).

*--yes*
	Do it. Without this option, the command only says what it would do, and exits with status 107.

*--address* _NODE_=_ADDRESS_
	The address of a node, if it is not in the files.

*--deadtime* _MILLISECONDS_
	The time after which a silent node counts as lost. Default: *deadtime* of _ha.cf_.

*--without-fencing*
	Let the cluster fail over without fencing, although the files have shared storage or a safeguard that cannot be imported.

*--config* _FILE_
	The cluster configuration file. Default: _/etc/systole/cluster.conf_.

## systole grow

Moves the running cluster to Pacemaker and Corosync, or back to *crmd*, while its resources keep running. Run it on every node except
witnesses: the nodes wait for each other, and nothing changes before the last one is ready. After that, there is no failover until the new
cluster manager has taken over, which takes about a minute. The command replaces Debian packages.

If it fails or is killed, run it again, and it continues; or run it in the other direction. Until then, the resources keep running, but
no cluster manager monitors them. To give up while the old manager still runs on every node, delete the cluster options
*maintenance-mode* and *shutdown-keeps-resources*, and on each node _/run/systole-grow.agreed_ and _/var/lib/systole/grow_.

*--to* _MANAGER_
	The cluster manager that takes over: _pacemaker_ or _systole_.

*--package* _FILE_
	With *--to systole*: the file of the package _systole_. Default: *apt-get* finds the package.

*--yes*
	Do it. Without this option, the command only says what it would do, and exits with status 107.

# DAEMON COMMANDS

## systole reload

Makes *crmd* on this node read _cluster.conf_ and the keys again. If a changed setting requires a restart of *crmd*, the command names the
setting and changes nothing.

## systole daemon reexec

Restarts *crmd* on this node from the program file that is on disk now, while all resources keep running. Use it after you have replaced
the program; a package upgrade does this by itself.

# COMMANDS THAT WORK WITHOUT A CLUSTER

## systole agent list [PROVIDER]

Lists all OCF agents on this machine, or only those of _PROVIDER_.

## systole agent info AGENT

Shows the description, parameters and actions of an agent. _AGENT_ is a name, such as _IPaddr_, _systole:IPaddr_ or _ocf:systole:IPaddr_,
or a path.

## systole agent run AGENT ACTION [NAME=VALUE...]

Runs one action of an agent, as the cluster would. Never use this with a resource that a cluster manages.

The exit status is that of the agent. It is 64 if the agent does not have such a parameter, and 124 if the action timed out and was killed.

*--instance* _ID_
	The ID of the resource. Default: _default_.

*--meta* _NAME_=_VALUE_
	A meta attribute that the cluster manager would pass to the agent, as in _clone_max=2_.

*--tools-dir* _DIRECTORY_
	Put this directory first in the agent's PATH.

*--timeout* _TIME_
	Kill the action after this time. Default: the timeout in the agent's metadata.

*--interval* _TIME_
	For *monitor*: run it as a recurring monitor with this interval. Default: run it as a probe.

*--unchecked*
	Accept parameters that are not in the agent's metadata.

# PERMISSIONS

Anyone who can change the configuration can run any program as root on every node. Every member of the group _haclient_ is therefore as
powerful as root, unless you restrict it with Pacemaker's ACLs.

The following commands allow the user _monitor_ only to read:

```
cibadmin --create --scope acls --xml-text '<acl_role id="viewer"><acl_permission id="viewer-all" kind="read" xpath="/cib"/></acl_role>'
cibadmin --create --scope acls --xml-text '<acl_target id="monitor"><role id="viewer"/></acl_target>'
crm_attribute --name enable-acl --update true
usermod --append --groups haclient monitor
```

When _enable-acl_ is true, members of _haclient_ without ACL permissions cannot do anything. Setting an attribute requires the same
permission as writing it with *cibadmin*(8). *systole cleanup* requires write permission for _/cib/status_, and for all that it removes
there. Write permission for resources or for ACLs is equivalent to root access.

Write permission for _/cib_ is required for fencing, *systole reload*, *systole daemon reexec*, *systole confirm-lost*, *systole web*, private
attributes, and node attributes and cluster properties with a reserved name. These names are reserved:

- _enable-acl_, _shutdown_ and _terminate_
- names that begin with _systole-_, _master-_, _clients-of-_ or _late-_
- the id of a primitive resource, also if followed by a hyphen or an underscore and more text, as in _db-certificate_

# EXIT STATUS

*0*: Success.++
*1*: The command was refused or has failed, or has found a problem.++
*2*: It has found an outage.++
*3*: What it should check is unknown.++
*64*: The command line, a value or a file is invalid.++
*77*: Permission denied.++
*102*: *crmd* is not running on this node, or the cluster has no leader.++
*107*: Nothing was changed. Check the output, then add *--yes* or *--force* to continue.++
*124*: The command timed out.++
*130*: It was interrupted.

Only *agent run*, *top* and *mysql endpoint* pass on the status of another program.

# FILES

_/etc/systole/cluster.conf_
	The cluster configuration file, see *systole-cluster.conf*(5).

_/etc/systole/authkey_
	The cluster's key, see *systole-authkey*(5).

_/etc/systole/invitation_
	The secret of the open invitation. Deleting the file ends the invitation.

_/run/systole/crmd.sock_
	The daemon's socket.

# ENVIRONMENT

*SYSTOLE_RUNDIR*
	The daemon's run directory. Default: _/run/systole_. On a witness that serves several clusters, set it to _/run/systole/CLUSTER_.

*CIB_file*, *CIB_shadow*
	These variables make other tools work on a copy of the CIB. *systole* works only on the running cluster. If one of them is set, it does
	nothing and fails. To work on a file, use the option *--cib* of *simulate* and *verify*.

# EXAMPLES

Show the status of the cluster:

```
systole status
```

Move the primary of the database _db_ to node _n2_, and later remove the constraint:

```
systole move db-clone n2 --wait
systole move db-clone --clear
```

Show what would happen if node _n1_ failed and came back:

```
systole simulate --node-dies n1 --node-returns n1
```

# SEE ALSO

*systole*(7), *crmd*(8), *cibadmin*(8), *systole-cluster.conf*(5), *ocf_systole_mysql*(7), *ocf_systole_IPaddr*(7)
