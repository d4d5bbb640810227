systole_library(agent_mysql KIND outer
  SOURCES actions.cpp first_copy.cpp layout.cpp monitor.cpp start_watch.cpp validate.cpp
  USES mysql_helper)

# For firewalls, AppArmor and SELinux: docs/guides/firewalls-and-selinux.md.
set(system ${PROJECT_SOURCE_DIR}/system)
install(DIRECTORY ${system}/firewalld/ DESTINATION lib/firewalld/services FILES_MATCHING PATTERN systole-mysql*)
install(FILES ${system}/ufw/systole-mysql DESTINATION ${CMAKE_INSTALL_FULL_SYSCONFDIR}/ufw/applications.d)
install(FILES ${system}/policies/apparmor DESTINATION ${CMAKE_INSTALL_FULL_SYSCONFDIR}/apparmor.d/abstractions/mysql.d RENAME systole)
install(FILES ${system}/policies/systole.cil DESTINATION share/selinux/packages)
install(PROGRAMS ${system}/policies/load-policies DESTINATION lib/systole)

install(FILES ${system}/systole-backup.sysusers DESTINATION lib/sysusers.d RENAME systole-backup.conf)
