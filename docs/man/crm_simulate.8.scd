crm_simulate(8) "Systole"

# NAME

crm_simulate - show what a cluster would do with a given CIB

# SYNOPSIS

*crm_simulate* [*--xml-file* _FILE_ | *--live-check*] [_OPTIONS_]

# DESCRIPTION

*crm_simulate* reads a CIB, applies the events that you specify, such as a failed node, and shows what the cluster would do. It never
changes the cluster.

It plans as Pacemaker 2.1.5 does, so that you can test the CIB of a Pacemaker cluster. With *--live-check*, or with a
CIB that the leader of a Systole cluster has recorded, it plans as *crmd*(8) does. On standard error, it names the parts of the CIB that
the plan does not consider, such as bundles and utilization.

*systole simulate* also plans as *crmd* does. It applies events in the order given, and its output is easier to read.

The options, output and exit codes are those of Pacemaker's program of the same name. The program is installed in _/usr/lib/systole/bin_,
separate from Pacemaker's tools. To run it by name, put that directory first in your PATH.

# OPTIONS

## Input

*-x*, *--xml-file* _FILE_
	Read the CIB from this file. It can be compressed with bzip2.

*-p*, *--xml-pipe*
	Read the CIB from standard input. This is the default.

*-L*, *--live-check*
	Read the CIB from the running cluster.

## Operations

*-R*, *--run*
	Show what the cluster would do.

*-S*, *--simulate*
	Also simulate these actions, and show the resulting status of the cluster.

*-X*, *--in-place*
	Like *--simulate*, and write the resulting CIB to the file given with *--xml-file*.

*-P*, *--profile* _DIRECTORY_
	Measure how long planning takes for each _\*.xml_ and _\*.bz2_ file in this directory.

*-N*, *--repeat* _NUMBER_
	With *--profile*: plan each file this many times.

## Output

*-s*, *--show-scores*
	Show allocation and promotion scores. As in Pacemaker 2.1, the output then has no headings and bullets.

*-U*, *--show-utilization*
	Show the capacity of each node, how much each resource uses, and what remains. Utilization does not influence where resources are placed.

*-W*, *--why*
	Show for each resource why it is placed where it is. In Pacemaker's program, *-W* is a different option.

*-A*, *--show-attrs*
	Show node attributes.

*-c*, *--show-failcounts*
	Show the fail counts of resources.

*-Q*, *--quiet*
	Show only what other options request.

## Events

Each of *--node-up*, *--node-down*, *--node-fail*, *--op-inject* and *--op-fail* can be given several times.

*-u*, *--node-up* _NODE_
	The node is online.

*-d*, *--node-down* _NODE_
	The node has been shut down.

*-f*, *--node-fail* _NODE_
	The node has failed.

*-i*, *--op-inject* _RESOURCE_OPERATION_INTERVAL@NODE=CODE_
	The operation has ended with this exit code. The interval is in milliseconds.

*-F*, *--op-fail* _RESOURCE_OPERATION_INTERVAL@NODE=CODE_
	If the simulation runs this operation, it ends with this exit code. Implies *--simulate*.

*-t*, *--set-datetime* _TIME_
	Use this date and time, in ISO 8601 format, as the current time.

*-q*, *--quorum* *1* | *0*
	Whether the cluster has quorum.

*-w*, *--watchdog* *1* | *0*
	Whether the cluster has a watchdog.

## Files to write

*-I*, *--save-input* _FILE_
	Write the CIB with the events applied.

*-O*, *--save-output* _FILE_
	Write the CIB that results from the simulation. Implies *--simulate*.

*-G*, *--save-graph* _FILE_
	Write the transition as XML.

*-D*, *--save-dotfile* _FILE_
	Write the transition in the DOT language of Graphviz.

*-a*, *--all-actions*
	With *--save-dotfile*: include actions that are not part of the transition.

## Other options

*-$*, *--version*
	Print the version and exit.

*-?*, *--help*
	Print help and exit.

# EXIT STATUS

*0*: Success.++
*64*: Unknown option, or a required option is missing.++
*65*: The XML or a value is invalid.++
*74*: A file cannot be read or written.++
*77*: Permission denied: you are not a member of the group _haclient_.++
*102*: *crmd* is not running on this node.++
*105*: The node or resource does not exist.

# FILES

_/var/lib/systole/pengine/pe-input-N.bz2_
	The CIBs on which the leader based its decisions. The leader's log names the file for each decision.

# ENVIRONMENT

*SYSTOLE_RUNDIR*
	The daemon's run directory. Default: _/run/systole_.

*CIB_file*
	With *--live-check*: read the CIB from this file instead of the running cluster.

*CIB_shadow*
	Shadow CIBs are not supported. If this variable is set, *--live-check* fails with exit status 105.

# EXAMPLES

Show why the cluster made a past decision:

```
crm_simulate --simulate --why --xml-file /var/lib/systole/pengine/pe-input-12.bz2
```

Show what the cluster would do if the monitor of the database failed on _n1_:

```
crm_simulate --live-check --simulate --op-inject db_monitor_5000@n1=7
```

# SEE ALSO

*systole*(8), *cibadmin*(8)
