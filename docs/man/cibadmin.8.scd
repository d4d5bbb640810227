cibadmin(8) "Systole"

# NAME

cibadmin - read and change the configuration of a Systole cluster

# SYNOPSIS

*cibadmin* _COMMAND_ [_OPTIONS_]

# DESCRIPTION

*cibadmin* reads and changes the CIB, the XML document that holds the cluster's configuration and status: resources, constraints,
properties, nodes, and what currently runs where. The CIB uses Pacemaker's schema and is the same on all nodes. A change is acknowledged
only when enough nodes have written it to disk.

The options, output and exit codes are those of Pacemaker's program of the same name. The program is installed in _/usr/lib/systole/bin_,
separate from Pacemaker's tools. To run it by name, put that directory first in your PATH.

The leader's clock determines when rules with dates apply, for example when a temporary ban expires. A date without a time zone is in the
leader's local time.

To see what a change would do before you make it, run *systole simulate --apply* _FILE_.

# OPTIONS

## Commands

*-Q*, *--query*
	Print the CIB, or a part of it.

*-R*, *--replace*
	Replace the CIB, a section or an element.

*-C*, *--create*
	Create an element. Fails if it already exists.

*-M*, *--modify*
	Change attributes of an element, and add child elements.

*-D*, *--delete*
	Delete the first matching element.

*-d*, *--delete-all*
	Delete all elements that match *--xpath*. Requires *--force*.

*-P*, *--patch*
	Apply a patch made by *crm_diff*.

*-B*, *--bump*
	Increase the epoch of the CIB by 1.

*-u*, *--upgrade*
	Upgrade the CIB to the schema pacemaker-3.9, unless it names a newer one. Requires *--force*.

*-E*, *--erase*
	Delete the whole configuration. Requires *--force*.

*-a*, *--empty*
	Print an empty CIB.

## Selecting a part of the CIB

*-o*, *--scope* _SECTION_
	The section to work on: *configuration*, *resources*, *constraints*, *nodes*, *crm_config*, *status* and so on.

*-A*, *--xpath* _XPATH_
	The elements to work on, as an XPath expression.

## XML input

*-X*, *--xml-text* _XML_
	Read the XML from this argument.

*-x*, *--xml-file* _FILE_
	Read the XML from this file.

*-p*, *--xml-pipe*
	Read the XML from standard input.

## Other options

*-c*, *--allow-create*
	With *--modify*: create elements that do not exist.

*-n*, *--no-children*
	With *--query*: print elements without their children.

*-e*, *--node-path*
	With *--query* and *--xpath*: print the paths of the matching elements.

*-f*, *--force*
	Run a dangerous command.

*-l*, *--local*
	Accepted for compatibility; *--query* always reads this node's copy.

*-t*, *--timeout* _SECONDS_
	Accepted for compatibility; has no effect.

*-$*, *--version*
	Print the version and exit.

*-?*, *--help*
	Print help and exit.

# EXIT STATUS

*0*: Success.++
*1*: The command failed.++
*4*: The cluster's ACLs do not allow the request.++
*64*: Unknown option, or a required option is missing.++
*65*: The XML or a value is invalid.++
*66*: The file does not exist.++
*77*: Permission denied: you are not a member of the group _haclient_.++
*78*: The changed CIB would not conform to the schema.++
*102*: *crmd* is not running on this node.++
*103*: The XML is older than the current configuration.++
*105*: The element does not exist.++
*106*: There is no leader, usually because the cluster has no quorum.++
*107*: The command is dangerous and requires *--force*.++
*108*: The element already exists.++
*124*: The daemon did not answer in time. The change may still take effect.

# FILES

_/run/systole/crmd.sock_
	The daemon's socket.

# ENVIRONMENT

*SYSTOLE_RUNDIR*
	The daemon's run directory. Default: _/run/systole_.

*CIB_file*
	Read and change the CIB in this file instead of the cluster's. The file is overwritten in place. If the disk is full, it keeps its content.

*CIB_shadow*
	Shadow CIBs are not supported. If this variable is set, *cibadmin* does nothing and exits with status 105.

# EXAMPLES

Print all resources:

```
cibadmin --query --scope resources
```

Replace the whole configuration by that in a file:

```
cibadmin --replace --scope configuration --xml-file database-and-address.xml
```

Change one parameter of a resource:

```
cibadmin --modify --xml-text '<nvpair id="vip-ip" name="ip" value="192.0.2.101"/>'
```

Delete a node that has left the cluster:

```
cibadmin --delete --xpath "//nodes/node[@uname='n3']"
```

# SEE ALSO

*systole*(8), *crm_attribute*(8)
