<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "/usr/share/systole/resource-agent.dtd">
<resource-agent name="mysql-endpoint" version="0.1">
<version>1.1</version>
<longdesc lang="en">Runs 'systole mysql endpoint', a small HTTP server that tells load balancers whether the database of ocf:systole:mysql on this node is the primary, or a replica that clients may read. Clone it, so that it runs on each node with a database. It needs no constraints: on a node without a running database it answers 503.</longdesc>
<shortdesc lang="en">Health checks of the node's database over HTTP</shortdesc>
<parameters>
<parameter name="listen" unique="0" required="0" reloadable="0">
<longdesc lang="en">One or more of ADDRESS:PORT, separated by blanks. * means all addresses.</longdesc>
<shortdesc lang="en">Addresses and ports to listen on</shortdesc>
<content type="string" default="*:9200"/>
</parameter>
<parameter name="resource" unique="0" required="0" reloadable="0">
<longdesc lang="en">Id of the resource of ocf:systole:mysql; only needed if there are several.</longdesc>
<shortdesc lang="en">The database's resource</shortdesc>
<content type="string"/>
</parameter>
<parameter name="answer_timeout" unique="0" required="0" reloadable="0">
<longdesc lang="en">Time after which a server that does not answer counts as silent</longdesc>
<shortdesc lang="en">Time after which a server that does not answer counts as silent</shortdesc>
<content type="time" default="1s"/>
</parameter>
<parameter name="certificate" unique="0" required="0" reloadable="0">
<longdesc lang="en">The file must be on each node. Without this parameter, the endpoint serves plain HTTP. A renewed certificate is used without a restart. From two weeks before it expires, monitor returns 190 (degraded).</longdesc>
<shortdesc lang="en">PEM file with a certificate, to serve HTTPS</shortdesc>
<content type="string"/>
</parameter>
<parameter name="key" unique="0" required="0" reloadable="0">
<longdesc lang="en">Not needed if the key is in the same file as the certificate.</longdesc>
<shortdesc lang="en">PEM file with the certificate's private key</shortdesc>
<content type="string"/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="20s"/>
<action name="stop" timeout="20s"/>
<action name="status" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/>
<action name="validate-all" timeout="5s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
