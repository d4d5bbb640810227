systole-pacemaker-ipc(8) "Systole"

# NAME

systole-pacemaker-ipc - let Pacemaker's tools control a Systole cluster

# SYNOPSIS

*/usr/lib/systole/systole-pacemaker-ipc* [_OPTIONS_]

# DESCRIPTION

Pacemaker's command-line tools, such as *crm_mon* and *crm_resource*, talk to Pacemaker's daemons on the same machine. This program takes
the place of these daemons. It passes the tools' requests on to *crmd*(8), which applies the cluster's access control lists to the user who
runs the tool.

The service _systole-pacemaker-ipc_ starts before _systole_ and stops after it, if Pacemaker's tools are installed. It runs as the user
_hacluster_. If it stops, only these tools stop working, and agents that call them.

Any local user can take the names of the sockets while they are free. systemd keeps them while this program restarts. If a name is taken
at the start, the program logs by whom, and waits until it is free. The shared memory of each connection is open to its user only, which
requires POSIX ACLs in _/dev/shm_.

*stonith_admin* uses the fencing devices and levels in the CIB. It cannot register others.

# OPTIONS

*--run-dir* _DIRECTORY_
	The directory with *crmd*'s socket. Default: _/run/systole_.

*--config* _FILE_
	The cluster's configuration file. Default: _/etc/systole/cluster.conf_.

*--show-config* _FILE_
	Keep a copy of that file here, for programs that read _corosync.conf_.

*--version*
	Print the version and exit.

*-h*, *--help*
	Print help and exit.

# EXIT STATUS

*0*: The program received SIGTERM or SIGINT.++
*64*: Unknown option.++
*108*: Another program of root or of _hacluster_ has the same sockets. Is Pacemaker running?

# ENVIRONMENT

*SYSTOLE_RUNDIR*
	The default of *--run-dir*.

# SEE ALSO

*crmd*(8), *systole*(8)
