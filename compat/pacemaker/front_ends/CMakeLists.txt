# Programs that crmsh, pcs and scripts look for by Pacemaker's and Corosync's names. They answer for Systole.
systole_library(front_ends KIND outer SOURCES front_ends.cpp USES client cib_model)
systole_multicall(systole_front_ends dynamic main.cpp FILE lib/systole/systole-front-ends FOLDER lib/pacemaker
  NAMES pacemaker-based pacemaker-controld pacemaker-fenced pacemaker-schedulerd USES front_ends)
systole_installed_links(lib/systole/systole-front-ends sbin corosync-cfgtool corosync-cmapctl corosync-quorumtool)
systole_installed_links(lib/systole/bin/crm_node sbin crm_node)
