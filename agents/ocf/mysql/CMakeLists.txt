systole_library(agent_mysql KIND outer
  SOURCES actions.cpp check_watch.cpp
          client_view.cpp cluster.cpp compare_process.cpp disk_check.cpp donor.cpp first_copy.cpp helper.cpp instance.cpp
          launch.cpp layout.cpp long_start.cpp monitor.cpp preflight.cpp prepare.cpp proxy.cpp publisher.cpp repair_job.cpp runner.cpp start_watch.cpp sampler.cpp
          server_tls.cpp session_watch.cpp sql_server.cpp upgrade.cpp validate.cpp visitor.cpp warm_up.cpp watches.cpp worker.cpp
  USES mysql_copy mysql_comparison tls)

# For firewalls, AppArmor and SELinux: docs/firewalls-and-selinux.md.
set(system ${PROJECT_SOURCE_DIR}/system)
install(DIRECTORY ${system}/firewalld/ DESTINATION lib/firewalld/services FILES_MATCHING PATTERN systole-mysql*)
install(FILES ${system}/ufw/systole-mysql DESTINATION ${CMAKE_INSTALL_FULL_SYSCONFDIR}/ufw/applications.d)
install(FILES ${system}/policies/apparmor DESTINATION ${CMAKE_INSTALL_FULL_SYSCONFDIR}/apparmor.d/abstractions/mysql.d RENAME systole)
install(FILES ${system}/policies/systole.cil DESTINATION share/selinux/packages)
install(PROGRAMS ${system}/policies/load-policies DESTINATION lib/systole)
