systole-guardian(8) "Systole"

# NAME

systole-guardian - stop a node's resources when its lease expires

# SYNOPSIS

*/usr/lib/systole/systole-guardian* [_OPTIONS_]

# DESCRIPTION

*crmd*(8) starts *systole-guardian* automatically. You never need to start it yourself, and the only thing to configure is the watchdog.

Each node holds a lease, which it can renew only while other nodes confirm that they hear it. *crmd* tells the guardian when the lease
expires and which resources are active on the node. If the lease expires without being renewed, the guardian removes the addresses and
kills the processes of these resources, even if *crmd* hangs or was killed. Except in mode *none*, the other nodes wait for this before
they take over.

The guardian cannot undo anything else, such as a mount. *crmd* runs the agents' stop after it, if *crmd* still works. In the modes *witness*
and *majority*, the other nodes take such a resource over only after fencing, a report of its node, or *systole confirm-lost*. That applies
to each agent that is not known to need only the guardian, unless the resource has the meta attribute *guardian-can-stop=true*. _fencing.md_
lists the known agents.

Before it removes an address, it sets _net.ipv4.conf.all.promote_secondaries_, so that the others of that subnet stay.

The kernel enforces the lease as well. While the node has cluster addresses, nftables tables named _systole_lease_ drop all packets to and
from these addresses once the lease has expired. So even a machine whose processes are all frozen does not answer for an address that
another node has taken over. The guardian renews these tables, and removes them when the node has no cluster addresses left. They do not
affect other addresses or other tables. If the kernel does not support nftables, the guardian logs a warning and does everything else as
described.

If a watchdog is configured, the guardian feeds it. If an address or a process cannot be removed, or if that cannot be checked, the guardian stops feeding the watchdog, which then
resets the machine.

The guardian exits when *crmd* has exited and no resource is active on the node. Do not kill it: *crmd* would immediately start a new one.

# OPTIONS

*--rundir* _DIRECTORY_
	The directory for the socket, the lease and the lock file. Default: _/run/systole_.

*--watchdog* _DEVICE_
	Feed this watchdog device. *crmd* passes the device configured in _cluster.conf_.

*--watchdog-timeout* _SECONDS_
	The watchdog resets the machine if it has not been fed for this long. 1 to 3600. Default: 5.

*--watchdog-fencing*
	Let the watchdog reset the machine even if all resources could be stopped. See *watchdog_fencing* in *systole-cluster.conf*(5).

*--help*
	Print help and exit.

*--version*
	Print the version and exit.

# EXIT STATUS

*0*: The guardian exited while no resource was active.++
*64*: Unknown option.++
*71*: Privileges are missing, or a system call failed.++
*74*: The run directory cannot be used.++
*108*: Another guardian is already running.

# FILES

_/run/systole/guardian.sock_, _/run/systole/guardian.pid_, _/run/systole/lease_, _/run/systole/held_
	The guardian's socket, its lock file, the current lease, and the list of active resources. If *crmd* or the guardian is killed, its
	successor reads these files.

# DIAGNOSTICS

*An address is configured but does not answer*
	Run *nft list ruleset* to see the tables _systole_lease_ and how many packets they have dropped. If neither *crmd* nor the guardian is
	running, both were killed, and another node may have taken over the address. Start _systole.service_. If the machine has left its cluster
	for good, remove the tables instead, with *nft delete table ip systole_lease* and the same command for _ip6_ and _arp_.

# ENVIRONMENT

*SYSTOLE_RUNDIR*
	The default of *--rundir*.

# SEE ALSO

*crmd*(8), *systole-cluster.conf*(5)
