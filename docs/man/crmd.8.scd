crmd(8) "Systole"

# NAME

crmd - cluster resource manager daemon of Systole

# SYNOPSIS

*/usr/lib/systole/crmd* [_OPTIONS_]

# DESCRIPTION

One *crmd* runs on each node of a cluster. The daemons elect a leader, which decides where resources run. Each daemon stores a copy of the
configuration, and starts, monitors and stops the resources on its own node by means of resource agents. *crmd* runs in the foreground and
is normally started by _systole.service_. To control the cluster, use *systole*(8).

Before it starts any resource, *crmd* starts *systole-guardian*(8), which stops the node's resources if the other nodes no longer hear
this node. Two unprivileged child processes, which *ps* shows as _crmd-confined_, compute the decisions.

# OPTIONS

*--config* _FILE_
	The cluster configuration file, see *systole-cluster.conf*(5). Default: _/etc/systole/cluster.conf_.

*--node* _NAME_
	The name of this node. Default: the node in the configuration whose name is the host name or, if there is none, whose address belongs to
	this machine.

*--state-dir* _DIRECTORY_
	The directory for the CIB and the node's vote. Default: _/var/lib/systole_.

*--run-dir* _DIRECTORY_
	The directory for the socket and the PID file. Default: _/run/systole_.

*--ocf-root* _DIRECTORY_
	The directory whose subdirectory _resource.d_ contains the resource agents. Default: _/usr/lib/ocf_.

*--first-cib* _FILE_
	The initial CIB, used only if none is stored yet. Default: _first-cib.xml_ in the directory of the configuration file, if it exists.

*--witness*
	Start only if the configuration contains *witness: yes* for this node.

*--check*
	Check the configuration, print what it means, and exit.

*--accept-loss*
	Let this node vote and lead again after its state directory was damaged. Normally, such a node neither votes nor leads until another node
	has sent it the current configuration. Use this option only if no intact node can be started: the node then uses the latest configuration
	that is left on its disk, and later changes may be lost. *crmd* exits immediately with this option. Start it normally afterwards.

	The same applies if the state directory is empty, or lacks _cib.xml_ or _term_. The vote of such a node counts only while all nodes are
	online, unless you use this option.

*-h*, *--help*
	Print help and exit.

*--version*
	Print the version and exit.

# SIGNALS

*SIGTERM*, *SIGINT*
	Leave the cluster and exit. The node's resources first move to other nodes, or stop if no other node can run them.

*SIGHUP*
	Read _cluster.conf_ and the keys again, like *systole reload*. The log shows the result.

# EXIT STATUS

*0*: *crmd* was stopped by a signal, or an option such as *--check* succeeded.++
*64*: Unknown option.++
*65*: The CIB is damaged.++
*66*: A file is missing.++
*69*: The port is in use, or no link has its interface and this node's address.++
*71*: A system call failed.++
*74*: A directory cannot be used.++
*77*: Permission denied: privileges are missing, or the key file has the wrong owner or mode.++
*78*: _cluster.conf_ is invalid.++
*108*: Another *crmd*, or Pacemaker, is already running.

# FILES

_/etc/systole/cluster.conf_, _/etc/systole/authkey_
	The cluster configuration and the key. Both are the same on every node, except that a witness has its own key.

_/etc/systole/cluster.conf.request_
	A change of these files that was begun on this node, and that *crmd* completes if the command is interrupted. It may contain keys.

_/var/lib/systole/cib.xml_
	This node's copy of the CIB. Do not edit it. Use *cibadmin*(8) instead.

_/var/lib/systole/chronicle_
	What happened in the cluster, for *systole events*.

_/var/lib/systole/pengine/pe-input-N.bz2_
	The CIBs on which the leader based its decisions. *systole simulate --cib* repeats such a decision and explains it.

_/run/systole/crmd.sock_, _/run/systole/crmd.pid_
	The socket for the command-line tools, and the PID file.

# ENVIRONMENT

*SYSTOLE_RUNDIR*
	The default of *--run-dir*.

*OCF_ROOT*
	The default of *--ocf-root*.

*NOTIFY_SOCKET*
	Set by systemd. *crmd* uses it to report that it is ready.

# EXAMPLES

Check whether the configuration is valid on this machine:

```
/usr/lib/systole/crmd --check
```

# SEE ALSO

*systole*(7), *systole*(8), *systole-guardian*(8), *systole-cluster.conf*(5)
