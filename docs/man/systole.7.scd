systole(7) "Systole"

# NAME

systole - high availability for MariaDB on two servers: overview and troubleshooting

# DESCRIPTION

Systole keeps a MariaDB database available on two servers, or on a few more. If the machine with the primary fails, the other one takes
over the database and its IP address within seconds. A planned switchover is one command.

Systole consists of the daemon *crmd*(8), which runs on each node, the command-line tool *systole*(8), and OCF resource agents such as
*ocf_systole_mysql*(7) and *ocf_systole_IPaddr*(7). The agents also work under Pacemaker and without a cluster.

# TROUBLESHOOTING

Start with these commands. They change nothing:

```
systole status           # what runs where, and what is wrong
systole mysql status     # which databases have every acknowledged write
systole why              # why each resource runs where it does
systole link status      # whether the nodes can reach each other
systole verify           # whether the configuration is valid
journalctl -b | grep -e crmd -e systole
```

Never start a database server or add an address by hand while the cluster runs. Never delete anything in _/var/lib/mysql_ or
_/var/lib/systole_.

*The tools say that no daemon answers*
	*crmd* is not running on this node. Run *systemctl start systole*. If *crmd* exits again, the log and */usr/lib/systole/crmd --check*
	show the reason.

*A machine failed, and the other one has taken over*
	Nothing is urgent. Switch the failed machine on when it suits you. It becomes a replica by itself.

*A machine failed, and the other one waits for it*
	Make sure that the failed machine is switched off and stays off. Then run *systole confirm-lost* _NODE_ on the other one.

*A resource failed too often and is no longer started*
	Fix the cause, then run *systole cleanup* _RESOURCE_.

*Clients cannot write, or writes hang*
	*systole mysql status* says which node to start or repair. Only if that node is gone for good, run *systole mysql force* on the other one.

*A database needs a new copy*
	The node normally gets the copy automatically, and *systole mysql status* shows the progress. With *reseed=ask*, run *systole mysql
	reseed* on that node.

*A resource is on the wrong node*
	*systole why --not* _NODE_ _RESOURCE_ shows the reason. If the resource was moved earlier, *systole move* _RESOURCE_ *--clear*
	cancels that move.

The package _systole-doc_ contains a guide with more cases: *zless /usr/share/doc/systole/guides/recovery.md\**

# CONCEPTS

*Node*
	A machine that belongs to the cluster. A _witness_ is a node that votes but runs no resources.

*Resource*
	Something that the cluster runs, for example an address or a database. A _clone_ is a resource that runs on several nodes. In a
	_promotable_ clone, one instance is promoted: for a database, this is the primary.

*Agent*
	The program that starts, monitors and stops resources of one type.

*CIB*
	The cluster's configuration: the resources, and the rules for where they run. It has Pacemaker's format and is the same on all nodes.

*Leader*
	The node that decides where resources run. Any node can be the leader, even if it runs no resources itself.

*Quorum, mode*
	The mode determines which nodes continue when the nodes lose contact with each other. With only two nodes, a broken network looks like a
	failed machine, so both nodes may continue: a _split-brain_. A witness prevents this. *systole status* shows what your mode guarantees.

*Lease, guardian*
	A node that the other nodes no longer hear loses its lease, and *systole-guardian*(8) stops its resources. Except in mode _none_, the other
	nodes wait for this before they take over. A resource that the guardian cannot stop, such as a file system, needs fencing to fail over
	safely.

*Primary record*
	The cluster records which database is the primary, and which replica is _in sync_, that is, has every acknowledged write. Only these two
	are promoted automatically.

# FILES

_/etc/systole/cluster.conf_
	The nodes, their addresses, and timeouts, see *systole-cluster.conf*(5).

_/etc/systole/authkey_
	The cluster's key, see *systole-authkey*(5).

_/etc/systole/mysql-NAME.cnf_
	The replication password of the database _NAME_.

_/var/lib/systole_
	The stored configuration, the leader's decisions (_pengine_), the primary records (_records_), and archived transactions (_rejoin_).

_/run/systole_
	The daemon's socket and PID file.

_/usr/lib/ocf/resource.d/systole_
	The resource agents.

_/usr/lib/systole/bin_
	*cibadmin*(8) and other tools with the same names as Pacemaker's, separate from Pacemaker's own.

_/usr/lib/firewalld/services/systole\*.xml_, _/etc/ufw/applications.d/systole\*_
	The ports to open, as services for firewalld and ufw.

_/usr/lib/systole/load-policies_
	Loads the rules that MariaDB needs under SELinux and AppArmor. The packages run it.

_/usr/share/doc/systole_
	Guides and examples.

# EXAMPLES

Create a database on two servers, with a witness:

```
db1# systole init --database 192.0.2.100/24
db2# systole join TOKEN
mon# systole join --witness TOKEN
```

# SEE ALSO

*systole*(8), *crmd*(8), *cibadmin*(8), *systole-cluster.conf*(5), *systole-authkey*(5), *ocf_systole_mysql*(7),
*ocf_systole_IPaddr*(7), *systole-lsb*(8)
