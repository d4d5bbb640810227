systole-cluster.conf(5) "Systole"

# NAME

systole-cluster.conf - configuration file of a Systole cluster

# SYNOPSIS

*/etc/systole/cluster.conf*

# DESCRIPTION

This file lists the nodes of the cluster and their addresses. It also defines how quickly the cluster detects a failed node, and which
nodes continue when the nodes lose contact with each other. It is the same on every node. *systole init* and *systole join* create it. The
resources that the cluster runs are not configured here, but in the CIB, see *cibadmin*(8).

The syntax is that of *corosync.conf*(5): sections in braces, with one _key: value_ per line. Lines that start with *#* are comments.

An unknown section or key is an error, and so is a value outside its valid range. The message names the line and the valid names. To check
the file, run *systole verify*.

Times without a unit are in the unit given below. You can also add *ms*, *s*, *min* or *h* to the number, as in _1500ms_ or _10s_. Instead
of *yes* and *no*, you can write *on* and *off*, *true* and *false*, or *1* and *0*.

# CHANGING THE CONFIGURATION

After you have changed the file, copy it to all nodes and run *systole reload* on each. This applies new and removed nodes, changed
addresses of other nodes, *ping_target*, the section *logging*, and the keys. For all other settings, *systole reload* changes nothing and
names the settings that require a restart of *crmd*(8).

# SECTIONS AND KEYS

## totem

*cluster_name:* _NAME_
	The name of the cluster. Required.

*version:* *2*
	The version of the file format. Optional; the only valid value is 2.

*keepalive:* _MILLISECONDS_
	The interval between two heartbeats of a node. 10 to 60000. Default: 200, or a fifth of *deadtime* if that is less.

*deadtime:* _MILLISECONDS_
	A node is considered dead if no heartbeat from it has arrived on any link for this long. 50 to 600000, and at least three times
	*keepalive*. Default: 1000.

*token:* _MILLISECONDS_
	The same as *deadtime*. corosync.conf uses this name. Set only one of the two.

*initdead:* _MILLISECONDS_
	With *mode: ping* and *mode: none*: after its start, a node waits this long for the other node before it continues alone. 100 to 3600000,
	and not less than *deadtime*. Default: 10000, or *deadtime* if that is more.

*port:* _PORT_
	The UDP port for all links that have no port of their own. Default: 5407.

*key_file:* _PATH_
	The absolute path of the cluster's key file, see *systole-authkey*(5). Default: _authkey_ in the directory of this file.

*transport:* *udpu* | *multicast* | *udp*
	With *udpu*, a node sends each packet to its receiver only. With *multicast*, it sends packets to a multicast group or to the broadcast
	address; each link then needs a section *interface* with *mcastaddr* or *broadcast*. *udp* is the name of *multicast* in corosync.conf.
	Default: *udpu*.

*lease:* _MILLISECONDS_
	How long a node keeps its resources without confirmation that the other nodes hear it. When this time is over, its guardian stops the
	resources. 0 to 600000. Default: 0, which means the longest time that the other settings allow. You normally do not need to set this.

*guard:* _MILLISECONDS_
	How late the guardian's timer can be. 0 to 10000. Default: 20 if *crmd* has real-time priority, and 100 otherwise.

*takeover_delay:* _MILLISECONDS_
	How much longer than *deadtime* the other nodes wait before they take over the resources of a dead node. 0 to 600000. Default: the time
	needed to ensure that the lease of the dead node has expired; with *mode: none*, 0. *systole verify* prints the calculation.

## interface

A section inside *totem* with settings for one link. It is needed only for links that differ from the defaults.

*linknumber:* _NUMBER_
	The number of the link: 0 for the addresses in *ring0_addr*, 1 for those in *ring1_addr*, and so on, up to 7. Required.

*interface:* _NAME_
	Use only this network interface, for example _eth1_. Default: the kernel's routing table decides.

*port:* _PORT_
	The UDP port of this link. Default: the *port* in *totem*.

*mcastport:* _PORT_
	The same as *port*. corosync.conf uses this name.

*mcastaddr:* _ADDRESS_
	The multicast address of this link. Valid only with *transport: multicast*.

*broadcast:* *yes* | *no*
	Send packets to the broadcast address of the network. Valid only with *transport: multicast*, and not with IPv6 or *mcastaddr*. Default:
	*no*.

## nodelist

This section contains one section *node* for each node, at most 32. It has no keys.

## node

A section inside *nodelist* that describes one node.

*nodeid:* _NUMBER_
	A unique number, 1 or higher. Required. Never change the number of a node.

*name:* _NAME_
	The host name of the node, as printed by *uname -n*. It can contain letters, digits, dots, hyphens and underscores. Required.

*ringN_addr:* _ADDRESS_
	The IPv4 or IPv6 address of the node on link _N_: *ring0_addr*, *ring1_addr* and so on, up to *ring7_addr*. *ring0_addr* is required, and
	all nodes must have the same number of addresses. Host names are not allowed, because the cluster must also work when name resolution
	fails. A link-local address needs the interface of that node, as in _fe80::1%eth1_.

*witness:* *yes* | *no*
	Whether the node is a witness. A witness votes and stores the configuration, but runs no resources. Default: *no*.

## quorum

*mode:* *witness* | *majority* | *fencing* | *ping* | *none*
	Which nodes continue when the nodes lose contact with each other. Required for two nodes without a witness. Otherwise, the default is
	*majority*.

	*witness*: the nodes that together are more than half of all nodes. At least one node must have *witness: yes*.

	*majority*: the nodes that together are more than half of all nodes. In a cluster of two nodes without a witness, the remaining node
	stops its resources.

	*fencing*: for two nodes. The remaining node takes over when it has fenced the other one; see *systole fence add* in *systole*(8).
	Until then, it refuses changes of the configuration. After a start, a node always waits for the other one.

	*ping*: for two nodes. The remaining node continues if it can reach a *ping_target*.

	*none*: for two nodes. The remaining node always continues. If only the network between the nodes fails, both continue, and the result is a
	split-brain.

*ping_target:* _ADDRESS_, _ADDRESS_...
	Machines that answer pings, for example the router. Required with *mode: ping*. With *mode: fencing*, a node that reaches none of them
	loses the race if both nodes try to fence each other; adding the first or removing the last one needs a restart there. Not valid in other
	modes. The addresses of the nodes are not allowed.

*wait_for_all:* *yes* | *no*
	With *mode: ping* and *mode: none*: after its start, a node waits for the other node until that node is online or you run *systole
	confirm-lost*, instead of continuing alone after *initdead*. Default: *no*. Unlike in Corosync, *two_node* does not enable this.

*two_node:* *1* | *0*
	*two_node: 1* is the same as *mode: none*. corosync.conf uses this name. Default: 0.

*expected_votes:* _NUMBER_
	Accepted for compatibility; has no effect. The value must be the number of nodes in *nodelist*.

*provider:* *corosync_votequorum*
	Accepted for compatibility; has no effect.

## guardian

*watchdog_device:* _PATH_
	The watchdog device, for example _/dev/watchdog_. The guardian feeds this watchdog. If a resource cannot be stopped, it stops feeding the
	watchdog, which then resets the machine. Default: no watchdog.

*watchdog_timeout:* _SECONDS_
	The watchdog resets the machine if it has not been fed for this long. 1 to 600. Default: 5. Valid only with *watchdog_device*. The other
	nodes wait this much longer before they take over, except with *mode: none*.

*watchdog_fencing:* *yes* | *no*
	Lets the watchdog reset the machine whenever the lease expires while resources are active, even if the guardian could stop them. Only then
	does the cluster option *stonith-watchdog-timeout* apply. If the watchdog cannot be opened, does not tell its timeout or has a longer one, crmd exits with code 78. Valid only with
	*watchdog_device*, and with *mode: witness* or *mode: majority*. Default: no.

## logging

*to_syslog:* *yes* | *no*
	Write log messages to the systemd journal or, if there is none, to syslog. Default: *yes*.

*syslog_facility:* _NAME_
	The syslog facility. Default: *daemon*.

*to_logfile:* *yes* | *no*
	Write log messages to the file *logfile*. Default: *no*.

*logfile:* _PATH_
	The absolute path of the log file. Default: _/var/log/systole.log_.

*to_stderr:* *yes* | *no*
	Write log messages to standard error. Default: *no*.

*debug:* *yes* | *no*
	Include debug messages. Default: *no*.

# FILES

_/etc/systole/cluster.conf_
	This file.

_/etc/systole/authkey_
	The cluster's key.

# EXAMPLES

Two nodes and a witness, connected by two links:

```
totem {
	cluster_name: shop
	deadtime: 1000
}
nodelist {
	node {
		nodeid: 1
		name: n1
		ring0_addr: 192.0.2.1
		ring1_addr: 198.51.100.1
	}
	node {
		nodeid: 2
		name: n2
		ring0_addr: 192.0.2.2
		ring1_addr: 198.51.100.2
	}
	node {
		nodeid: 3
		name: w
		ring0_addr: 192.0.2.3
		ring1_addr: 198.51.100.3
		witness: yes
	}
}
quorum {
	mode: witness
}
```

A hardware watchdog:

```
guardian {
	watchdog_device: /dev/watchdog
	watchdog_timeout: 10s
}
```

Two links, one with broadcast and one with multicast. With *transport: multicast*, every link needs its own section *interface*:

```
totem {
	cluster_name: shop
	transport: multicast
	interface {
		linknumber: 0
		broadcast: yes
	}
	interface {
		linknumber: 1
		interface: eth1
		mcastaddr: 239.192.7.1
	}
}
```

# SEE ALSO

*systole*(7), *systole*(8), *crmd*(8), *systole-authkey*(5)
