systole-import(8) "Systole"

# NAME

systole-import - convert a Heartbeat configuration to Systole

# SYNOPSIS

*systole import* [_FOLDER_] [*--yes*] [_OPTIONS_]

# DESCRIPTION

*systole import* reads Heartbeat's files _ha.cf_ and _haresources_ in _FOLDER_ (default: _/etc/ha.d_). For each line, it shows
what the line means for Systole, or why it has no effect. With *--yes*, it creates the cluster: _/etc/systole/cluster.conf_, the key, and
the resources. It does not change Heartbeat's files, and it starts nothing. Its last lines say what to do next.

If a file has an error, the command names the line, and changes nothing. The same applies to resources that cannot work, such as scripts
that do not exist.

# OPTIONS

*--yes*
	Do it. Without this option, the command only says what it would do, and exits with status 107.

*--address* _NODE_=_ADDRESS_
	The address of a node, if neither the files nor the name service have it. With several links, separate the addresses by commas.

*--deadtime* _MILLISECONDS_
	The time after which a silent node counts as lost. Default: *deadtime* of _ha.cf_.

*--without-fencing*
	Let the cluster fail over without fencing, although the files have shared storage or a safeguard that cannot be imported.

# SAFETY

Without an option, the import does not make a cluster less safe. It keeps *deadtime*, *initdead*, *deadping* and *watchdog*, and it shows the
mode of the new cluster and what that guarantees. The cluster needs fencing if the files have:

- *stonith*, *stonith_host*, *quorum_server*, *serial* or *failfast*
- *respawn* with *dopd*, or with a program whose purpose is unknown
- storage: DRBD, *Filesystem*, LVM, RAID, iSCSI, virtual machines, or a script with a device as its argument. A script of your own that
  uses shared storage may not be recognized; then set *mode: fencing* in _cluster.conf_ before you invite the other node.

Two nodes then get *mode: fencing*, and do not fail over until you have run *systole fence add* and *systole fence enable*. With more nodes,
the command refuses. It also refuses to add or change resources in a running cluster without fencing if _haresources_ has storage.

# MOVING A RUNNING PAIR

In this example, _n1_ has the clients' address, and _n2_ does not. The address stays active all the time, and so do the databases. Run
*apt install* in the directory with Systole's packages.

*First on n2*, stop Heartbeat and install the packages. They remove Heartbeat, but keep its files:

```
service heartbeat stop
apt install ./*.deb
```

*Then on n1*, end Heartbeat without giving it time to release the address, and install the packages. If _ha.cf_ contains *watchdog*, run *service
heartbeat stop* instead of the first command, because the watchdog would reset the machine. Then restore the address with *ip address add*.

```
systemctl kill -s KILL --kill-whom=main heartbeat
apt install ./*.deb
```

*Still on n1*, create the cluster and start it:

```
systole import
systole import --yes
systemctl start systole
```

*Finally*, follow the steps that *systole import* has printed for _n2_. Leave *systole invite* running, and use a second
terminal for _n2_.

# HA.CF

*node*
	The nodes of the cluster. The names must be those of *uname -n*.

*bcast*, *mcast*, *ucast*, *udpport*
	The links between the nodes. Several lines for one network interface are one link. Systole always sends to the other node's address. It
	takes that from *ucast* or from the name service, for example from _/etc/hosts_.

*ping* with *ipfail*
	If a node reaches fewer ping targets than the other one, its resources move. With two nodes, a node that loses the other one continues
	only if it reaches a ping target. Without *ipfail*, ping targets have no effect, as in Heartbeat. A *ping_group* with
	several members is refused.

*auto_failback*
	With _on_ and _legacy_, which is the default, resources return to the node that _haresources_ names. With _off_, they stay.

*watchdog*, *logfile*, *logfacility*, *cluster*
	The same in _cluster.conf_.

*stonith*, *stonith_host*
	The devices are not imported, see *SAFETY*. Add them with *systole fence add*.

*serial*
	Not supported. Use a second network between the nodes, and a witness: *systole invite --witness*.

*crm*, *pacemaker*
	If they are enabled, _haresources_ has no effect, and the command refuses. Load the cluster's CIB instead.

All other words of Heartbeat 3 are accepted and have no effect. Unknown words are errors.

# HARESOURCES

Each line becomes a group with a preference for its node. Its resources start in their order.

*IPaddr*, *IPaddr2*, bare addresses
	_ocf:systole:IPaddr_.

*Filesystem*
	_ocf:heartbeat:Filesystem_, from the package _resource-agents_.

Scripts in _/etc/ha.d/resource.d_ and _/etc/init.d_
	They are called in the same way as by Heartbeat, with their arguments, and monitored by their action *status*. A script without this
	action cannot be monitored.

*SendArp*
	Not needed.

*mysql*, *mysqld*, *mysql.server*, *mariadb*
	After a resource such as *Filesystem* or *drbddisk*, the database is on shared storage, and the cluster starts and stops it. Otherwise, if the server has
	replicas or is one, the cluster leaves it alone. Then run *systole mysql create* and *systole mysql join*, as the last lines say. They make
	the pair safe: no acknowledged write is lost in a failover.

# AUTHKEYS

The file is not used, because its secret only signed packets, and may be old or known. The node that has the first address in _haresources_
creates the cluster with a random key, and the others get it with *systole invite* and *systole join*.

# CHANGING THE FILES LATER

You can continue to edit _haresources_. Run *systole import* again on one node: it shows the difference to the running cluster, and applies it
with *--yes*. Resources that were changed in the cluster by other commands are named, and stay as they are. Changes of _ha.cf_ are only shown;
make them in _cluster.conf_ on each node. *service heartbeat reload* does not read the files.

# EXIT STATUS

*0*: The cluster was created or changed, or there was nothing to change.++
*1*: It has failed, or there is no _ha.cf_ in the directory.++
*64*: The arguments or the files have errors, or cannot be used on this machine.++
*102*: This machine has a cluster already, but *crmd*(8) is not running.++
*107*: Something would change, but *--yes* is missing.

# HEARTBEAT'S COMMANDS

The package _systole-heartbeat_ has *cl_status*, and in _/usr/share/heartbeat_ also *hb_standby* and *hb_takeover*, with Heartbeat's output and
exit codes. *service heartbeat* is
another name of *service systole*. Messages in Heartbeat's format are written to _/var/log/ha-log_.

# FILES

_/etc/ha.d/ha.cf_, _/etc/ha.d/haresources_
	Heartbeat's files.

# SEE ALSO

*systole*(8), *systole*(7), *systole-cluster.conf*(5)
