# Files for the operating system: services, journal catalog, users and folders.
install(FILES systole.service systole-witness.service systole-pacemaker-ipc.service DESTINATION lib/systemd/system)
# For commands and scripts that know Pacemaker: `systemctl status pacemaker` shows Systole.
systole_installed_links(lib/systemd/system/systole.service lib/systemd/system corosync.service pacemaker.service)
# Never sbd: it works with Systole, and a node on which it is skipped would count as fenced while it still runs.
foreach(unit corosync-notifyd corosync-qdevice dlm)
  install(FILES needs-corosync.conf DESTINATION lib/systemd/system/${unit}.service.d RENAME systole.conf)
endforeach()
# systole-witness@CLUSTER is the same for one of several clusters, in folders with the cluster's name.
file(READ systole-witness.service witness)
string(REPLACE "Systole witness" "Systole witness of cluster %i" witness "${witness}")
string(REPLACE "/etc/systole/cluster.conf" "/etc/systole/%i/cluster.conf" witness "${witness}")
string(REPLACE "crmd --witness" "crmd --witness --config /etc/systole/%i/cluster.conf --state-dir /var/lib/systole/%i" witness "${witness}")
string(REPLACE "Type=notify" "Type=notify\nEnvironment=SYSTOLE_RUNDIR=/run/systole/%i" witness "${witness}")
file(CONFIGURE OUTPUT systole-witness@.service CONTENT "${witness}" @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/systole-witness@.service DESTINATION lib/systemd/system)
install(PROGRAMS front-end-files DESTINATION lib/systole)
# Automatic updates leave reboots to the maintenance window.
install(PROGRAMS updates/hook DESTINATION lib/systole/updates)
systole_installed_links(lib/systole/updates/hook lib/systole/updates shutdown)
install(FILES updates/apt.conf DESTINATION lib/systemd/system/apt-daily-upgrade.service.d RENAME systole.conf)
foreach(unit dnf-automatic dnf-automatic-install dnf5-automatic)
  install(FILES updates/dnf.conf DESTINATION lib/systemd/system/${unit}.service.d RENAME systole.conf)
endforeach()
install(FILES bash-completion/systole DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES zsh/_systole DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions)
install(FILES systole.catalog DESTINATION lib/systemd/catalog)
install(FILES systole.sysusers DESTINATION lib/sysusers.d RENAME systole.conf)
install(FILES systole.tmpfiles DESTINATION lib/tmpfiles.d RENAME systole.conf)
# With the prefix /usr this is /etc.
install(PROGRAMS systole.init DESTINATION ${CMAKE_INSTALL_FULL_SYSCONFDIR}/init.d RENAME systole)
install(DIRECTORY DESTINATION ${CMAKE_INSTALL_FULL_SYSCONFDIR}/systole)
# For firewalls. Those of the database are installed with its agent.
install(FILES firewalld/systole.xml firewalld/systole-web.xml DESTINATION lib/firewalld/services)
install(FILES ufw/systole DESTINATION ${CMAKE_INSTALL_FULL_SYSCONFDIR}/ufw/applications.d)
