systole-authkey(5) "Systole"

# NAME

systole-authkey - the key file of a Systole cluster

# SYNOPSIS

*/etc/systole/authkey*

# DESCRIPTION

The nodes of a cluster encrypt and authenticate all packets between them with this key. Any machine that has the key can act as a node of
the cluster, so keep it secret. The file is the same on every node. *systole init* or *systole keygen* creates it, and *systole join*
copies it to a new node.

A witness has a different key, which is derived from the nodes' key. With it, the witness can vote and store the configuration. It cannot
change the configuration, give orders, impersonate a node, or read what the nodes send to each other. *systole join* also installs this
key.

The file must be a regular file that is owned by root and has mode 0400 or 0600. *crmd*(8) refuses to start otherwise.

Each line holds one key: 64 hexadecimal digits, or 32 bytes in base64. Lines that start with *#* are comments. A node encrypts with the
first key and accepts packets that were encrypted with any of the keys. The file can hold up to 8 keys. A file of exactly 32 bytes is read
as one binary key.

*systole mysql create* and *systole mysql join* derive the replication password from this key and store it in _/etc/systole/mysql-NAME.cnf_.
*systole keygen --rotate* also renews such a password. After changing the key by hand, run *systole mysql password*.

# CHANGING THE KEY

*systole keygen --rotate* changes the key on all members while the cluster runs.

You can also do that by hand. After each of these commands, copy the file to every node and run *systole reload* on each.
Run the next command only when all nodes have reloaded the file.

```
systole keygen --add          # add a new key, which the nodes accept
systole keygen --use-new      # encrypt with the new key
systole keygen --drop-old     # remove the old key
```

A witness keeps working with its current key until the last step. Before that step, give it the new one, as described in the next section.

# THE KEY OF A WITNESS

A witness whose key file was copied by hand has the nodes' key. The nodes log a warning about this,
because anyone who controls such a witness can control the nodes.

To give the witness its own key, run on one of the nodes:

```
systole keygen --for-witness | ssh WITNESS 'umask 277; cat >/etc/systole/authkey.new; mv -f /etc/systole/authkey.new /etc/systole/authkey'
```

Then run *systole reload* on the witness. Finally, change the key of the nodes, because the witness knew it.

# FILES

_/etc/systole/authkey_
	The default path. The option *key_file* in *systole-cluster.conf*(5) changes it.

# EXAMPLES

Create a key by hand, and copy it to the other node:

```
systole keygen
scp -p /etc/systole/authkey n2:/etc/systole/
```

# SEE ALSO

*systole*(8), *systole-cluster.conf*(5)
