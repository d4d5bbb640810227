systole-mysql-endpoint(8) "Systole"

# NAME

systole-mysql-endpoint - answer health checks for a node's database over HTTP or HTTPS

# SYNOPSIS

*systole mysql endpoint* [_OPTIONS_]

# DESCRIPTION

Load balancers such as HAProxy send HTTP requests to this program to find out whether the database server on this node is the primary or a
working replica. Run one instance on each node that has a database, either as a systemd service or with the agent
*ocf_systole_mysql-endpoint*(7). The program stays in the foreground until it receives SIGTERM. The command *systole mysql endpoint* runs
_/usr/lib/systole/systole-web_.

The response is 200 if the condition for the path is met:

```
path                             the database server on this node
/primary                         is writable, and the cluster's record names no other primary
/replica                         is a replica that receives and applies the primary's changes
/replica?lag_ms=N                is such a replica, and is known to be at most N ms behind
/read-only, /read-only?lag_ms=N  meets the condition for /primary or for /replica
/health, /                       the same; the body contains all known details
```

If the condition is not met, the response is 503, and the body contains the reason. Other responses are 404 for an unknown path and 400
for invalid parameters.

The program answers anyone who can reach the port. The responses contain node names, roles and GTIDs, but no secrets.

The process that speaks HTTP and TLS runs as the user _systole-web_, or else as user nobody, without capabilities and without access to
files. Another process queries the database as root. Both are restarted if they end, and the port stays open meanwhile. If another program
has the port at the start, this one logs that and waits until the port is free.

# OPTIONS

*--listen* _ADDRESS_:_PORT_
	Listen on this address and port, for example _192.0.2.1:9200_ or _[2001:db8::1]:9200_. _\*_ means all addresses. Can be given several
	times. Default: _\*:9200_.

*--resource* _NAME_
	The database resource in the cluster. Required only if there are several.

*--timeout* _MILLISECONDS_
	If the database server does not answer within this time, respond with 503. 50 to 60000. Default: 1000. The timeout of the load balancer
	must be longer.

*--certificate* _FILE_
	Serve HTTPS, with TLS 1.2 or 1.3, on all addresses. The file contains the certificate in PEM format, followed by the intermediate
	certificates, if any. A renewed certificate is used without a restart. Default: plain HTTP.

*--key* _FILE_
	The certificate's private key, in PEM format and without a passphrase. Default: the file of *--certificate*.

*-h*, *--help*
	Print help and exit.

# EXIT STATUS

*0*: The program was stopped by a signal.++
*64*: Unknown option.++
*69*: The program cannot listen on an address.++
*77*: The program runs as root, but lacks the capabilities to change its user.++
*78*: The certificate or the key cannot be used.

# EXAMPLES

```
systole mysql endpoint --listen 192.0.2.1:9200
curl http://192.0.2.1:9200/health
systole mysql endpoint --certificate /etc/ssl/certs/n1.pem --key /etc/ssl/private/n1.key
```

_/usr/share/doc/systole/examples_ contains a systemd service and an HAProxy configuration.

# SEE ALSO

*systole*(8), *ocf_systole_mysql-endpoint*(7), *ocf_systole_mysql*(7)
