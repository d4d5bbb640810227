# SPDX-License-Identifier: GPL-2.0-or-later
# A distribution with GCC 16 builds this as it is, with shared libraries. Enterprise Linux has no esbuild for the web page.
# `./run package rpm` only packs a portable build for all distributions (system/make_packages), and defines
#   systole_build    the folder of that build
#   systole_bundled  the folder with the lists of the libraries in its programs
# So the scriptlets use no macro of a distribution.
%global vendor_lib %{_prefix}/lib/systole
# Literally sbin, where crmsh and pcs look. On Fedora it is a link to bin.
%global sbin %{_prefix}/sbin
%global units %{_prefix}/lib/systemd/system
%global build_folder %{?systole_build}%{!?systole_build:%{_vpath_builddir}}
%if 0%{?rhel}
%bcond_with     web
%else
%bcond_without  web
%endif
%bcond_with     check

Name:           systole
Version:        1.0.0
Release:        1%{?dist}
Summary:        Compact cluster resource manager for two or three servers
License:        GPL-2.0-or-later
URL:            https://systole.invalid/
Source0:        %{name}-%{version}.tar.gz
# The web page is built with Preact, which these distributions do not package.
Source1:        https://registry.npmjs.org/preact/-/preact-11.3.0.tgz

%if %{undefined systole_build}
BuildRequires:  cmake >= 4.4
BuildRequires:  gcc-c++ >= 16
BuildRequires:  ninja-build
BuildRequires:  scdoc
BuildRequires:  boost-devel >= 1.81
BuildRequires:  bzip2-devel
BuildRequires:  cli11-devel
BuildRequires:  fmt-devel >= 9
BuildRequires:  json-devel
BuildRequires:  libcurl-devel
BuildRequires:  libmd-devel
BuildRequires:  libnl3-devel
BuildRequires:  libqb-devel
BuildRequires:  libsodium-devel
BuildRequires:  libxml2-devel
BuildRequires:  mariadb-connector-c-devel
BuildRequires:  ncurses-devel
BuildRequires:  openssl-devel
BuildRequires:  re2-devel
BuildRequires:  systemd-devel
%if %{with web}
BuildRequires:  pam-devel
BuildRequires:  /usr/bin/esbuild
%endif
%if %{with check}
BuildRequires:  gtest-devel
BuildRequires:  python3
%endif
%endif

%{?systole_bundled:%include %{systole_bundled}/systole/provides}
Requires:       systole-tools%{?_isa} = %{version}-%{release}
# pcs, crmsh and some agents require Pacemaker or Corosync, and dnf would refuse to install them.
Provides:       pacemaker = 3.0.0
Provides:       corosync = 3.1.7
Conflicts:      pacemaker
Conflicts:      pacemaker-remote
Conflicts:      corosync
# The version is above all of Heartbeat's, and below the one that systole-heartbeat provides.
Conflicts:      heartbeat < 1:99
Requires(pre):  /usr/sbin/groupadd
Requires(pre):  /usr/sbin/useradd
Requires:       systemd
Recommends:     (mariadb-server or mysql-server or mysql-community-server or percona-server-server)
Recommends:     (mariadb-backup or mysql-server or mysql-community-server or percona-server-server)

%description
Keeps databases, addresses and services running when a machine fails. It has
heartbeats of its own, a configuration in Pacemaker's CIB format and OCF
resource agents, and it needs no specialist: 'systole init' on one machine,
'systole join' on the other.

With SELinux, crmd runs in the domain of init scripts, and the servers that it
starts change to their own domains.

%package -n resource-agents-systole
Summary:        OCF resource agents for addresses and MariaDB or MySQL servers
Requires(pre):  /usr/sbin/useradd
Requires:       tar
%{?systole_bundled:%include %{systole_bundled}/resource-agents-systole/provides}

%description -n resource-agents-systole
Agents for Pacemaker, for Systole's own manager and for scripts, each one
program without a shell. They need no daemon of Systole's and work as
ocf:systole:NAME.

%package tools
Summary:        Command line for clusters and their databases
Requires:       resource-agents-systole%{?_isa} = %{version}-%{release}
%{?systole_bundled:%include %{systole_bundled}/systole-tools/provides}

%description tools
The program 'systole' shows and steers a cluster of Systole's own manager.
Under Pacemaker, too, it makes a pair out of two MariaDB servers, says which of
them has the authoritative data, and switches over.

%package heartbeat
Summary:        Heartbeat's commands for clusters of Systole
BuildArch:      noarch
Requires:       systole = %{version}-%{release}
Provides:       heartbeat = 1:99
Recommends:     resource-agents

%description heartbeat
For people and scripts that know Heartbeat: 'systemctl start heartbeat',
cl_status, hb_standby and hb_takeover. 'systole import' turns the files in
/etc/ha.d into a cluster.

%package doc
Summary:        Documentation of Systole
BuildArch:      noarch

%description doc
Guides, guarantees with the tests that prove them, the architecture and its
decisions, and examples of configurations.

%prep
%autosetup

%build
%if %{undefined systole_build}
%if %{with web}
mkdir -p node_modules/preact
tar --extract --warning=no-unknown-keyword --file %{SOURCE1} --directory node_modules/preact --strip-components=1
%endif
cmake -S . -B %{build_folder} -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo -DCMAKE_INSTALL_PREFIX=%{_prefix} \
  -DCMAKE_INSTALL_SYSCONFDIR=%{_sysconfdir} -DSYSTOLE_PCH=ON \
  -DSYSTOLE_WEB=%{with web} -DBUILD_TESTING=%{with check}
cmake --build %{build_folder} %{?_smp_mflags}
%endif

%install
DESTDIR=%{buildroot} cmake --install %{build_folder} %{?systole_build:--strip} >/dev/null
# Systemd is everywhere here.
rm -r %{buildroot}%{_sysconfdir}/init.d
# Unlike on Debian, it comes with Pacemaker's tools.
rm %{buildroot}%{sbin}/crm_node
install -m 644 system/systole-ha-log.service %{buildroot}%{units}/
ln -s systole.service %{buildroot}%{units}/heartbeat.service
mkdir -p %{buildroot}%{_sharedstatedir}/systole
%if %{defined systole_bundled}
cp -r %{systole_bundled} bundled
%endif

%check
%if %{with check}
ctest --test-dir %{build_folder} -L unit --output-on-failure
%endif

%pre
# Before files that are the group's are unpacked.
getent group haclient >/dev/null || groupadd -r haclient || :
getent passwd hacluster >/dev/null ||
  useradd -r -g haclient -d %{_sharedstatedir}/systole -s /sbin/nologin -c "Cluster administration" hacluster || :
getent passwd systole-web >/dev/null ||
  useradd -r -U -d /run/systole -s /sbin/nologin -c "Systole web page" systole-web || :
getent passwd systole-alerts >/dev/null ||
  useradd -r -U -d / -s /sbin/nologin -c "Systole alert programs" systole-alerts || :

%post
%if %{with web}
# Red Hat and SUSE have different names for the rules that all logins share.
if [ ! -e %{_sysconfdir}/pam.d/systole ]; then
  auth=common-auth account=common-account
  [ ! -e %{_sysconfdir}/pam.d/password-auth ] || auth=password-auth account=password-auth
  (umask 022; printf 'auth substack %%s\naccount include %%s\n' $auth $account >%{_sysconfdir}/pam.d/systole)
fi
%endif
# Nothing starts without a configuration, and a node must return after a reboot.
[ "$1" != 1 ] || systemctl --quiet enable systole.service systole-pacemaker-ipc.service || :
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  systemd-tmpfiles --create systole.conf || :
fi
journalctl --update-catalog >/dev/null 2>&1 || :
# An upgrade stops nothing: crmd replaces itself with the new version.
if [ "$1" -gt 1 ]; then
  # A witness of several clusters has a manager for each.
  for socket in /run/systole/crmd.sock /run/systole/*/crmd.sock; do
    [ -S "$socket" ] || continue
    SYSTOLE_RUNDIR=${socket%/*} %{sbin}/systole daemon reexec ||
      echo "systole: the manager was not replaced; try 'systole daemon reexec'" >&2
  done
fi

%preun
if [ "$1" = 0 ]; then
  [ ! -d /run/systemd/system ] || systemctl stop systole.service systole-pacemaker-ipc.service 'systole-witness*.service' || :
  systemctl --quiet disable systole.service systole-pacemaker-ipc.service systole-witness.service || :
  %{vendor_lib}/front-end-files remove || :
fi

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%post heartbeat
[ "$1" != 1 ] || systemctl --quiet enable systole-ha-log.service || :

%preun heartbeat
if [ "$1" = 0 ]; then
  [ ! -d /run/systemd/system ] || systemctl stop systole-ha-log.service || :
  systemctl --quiet disable systole-ha-log.service || :
fi

%pre -n resource-agents-systole
getent passwd systole-backup >/dev/null ||
  useradd -r -U -d / -s /sbin/nologin -c "Systole database backups" systole-backup || :

%preun -n resource-agents-systole
if [ "$1" = 0 ]; then
  # A server that `systole mysql` gave to the cluster: its own service is disabled, and it takes no writes.
  for file in /etc/mysql/*/*systole.cnf /etc/my.cnf.d/*systole.cnf; do
    grep -qs "^# Written by 'systole mysql'" "$file" || continue
    service=$(sed -n 's/^# before: unit \([^ ]*\) .*/\1/p' "$file" | head -n 1)
    cat >&2 <<END
systole: the database server on this machine belongs to a cluster: its own service is disabled, and it is read-only.
'systole mysql leave' gives it back, as long as the packages are installed. Afterwards do it by hand:
  rm -f $file /etc/systemd/system/*.d/zz-systole.conf
  systemctl enable --now ${service:-mariadb.service}
  mariadb -e 'STOP ALL SLAVES; RESET SLAVE ALL'    # MySQL: mysql -e 'STOP REPLICA; RESET REPLICA ALL'
END
  done
  %{vendor_lib}/load-policies remove || :
fi

# At the end of the transaction, when the programs of all packages can be labelled.
%posttrans -n resource-agents-systole
%{vendor_lib}/load-policies || :

%files
%license LICENSE %{?systole_bundled:bundled/systole/bundled-libraries}
%dir %{_sysconfdir}/systole
%if %{with web}
%ghost %attr(0644,root,root) %{_sysconfdir}/pam.d/systole
%endif
%config(noreplace) %{_sysconfdir}/ufw/applications.d/systole
%{_prefix}/lib/firewalld/services/systole.xml
%{_prefix}/lib/firewalld/services/systole-web.xml
%{vendor_lib}
%exclude %{vendor_lib}/load-policies
%exclude %{vendor_lib}/systole-agents
%exclude %{vendor_lib}/systole-database-agents
%exclude %{vendor_lib}/systole-migrate
%exclude %{vendor_lib}/systole-resource.d
%if %{with web}
%exclude %{vendor_lib}/systole-web
%endif
%{_prefix}/lib/pacemaker
%{sbin}/corosync-*
%{units}/corosync.service
%{units}/pacemaker.service
%{units}/*.service.d
%{units}/systole*.service
%exclude %{units}/systole-ha-log.service
%{_prefix}/lib/systemd/catalog/systole.catalog
%{_prefix}/lib/sysusers.d/systole.conf
%{_prefix}/lib/tmpfiles.d/systole.conf
%{_mandir}/man5/systole-*.5*
%{_mandir}/man7/systole.7*
%{_mandir}/man8/*.8*
%exclude %{_mandir}/man8/systole.8*
%exclude %{_mandir}/man8/systole-import.8*
%exclude %{_mandir}/man8/systole-mysql-endpoint.8*
%exclude %{_mandir}/man8/systole-lsb.8*
%exclude %{_mandir}/man8/systole-resource.d.8*
%attr(0750,root,haclient) %dir %{_sharedstatedir}/systole

%files -n resource-agents-systole
%license LICENSE %{?systole_bundled:bundled/resource-agents-systole/bundled-libraries}
%{_prefix}/lib/ocf/resource.d/systole
%config(noreplace) %{_sysconfdir}/apparmor.d/abstractions/mysql.d/systole
%config(noreplace) %{_sysconfdir}/ufw/applications.d/systole-mysql
%{_prefix}/lib/firewalld/services/systole-mysql*.xml
%{_prefix}/lib/sysusers.d/systole-backup.conf
%{_datadir}/selinux/packages/systole.cil
%dir %{vendor_lib}
%{vendor_lib}/load-policies
%{vendor_lib}/systole-agents
%{vendor_lib}/systole-database-agents
%{vendor_lib}/systole-resource.d
%{sbin}/systole-lsb
%dir %{_datadir}/systole
%{_datadir}/systole/resource-agent.dtd
%{_mandir}/man7/ocf_systole_*.7*
%{_mandir}/man8/systole-lsb.8*
%{_mandir}/man8/systole-resource.d.8*

%files tools
%license LICENSE %{?systole_bundled:bundled/systole-tools/bundled-libraries}
%if %{with web}
%{vendor_lib}/systole-web
%endif
%{vendor_lib}/systole-migrate
%{sbin}/systole
%{_datadir}/bash-completion/completions/systole
%{_datadir}/zsh/site-functions/_systole
%{_mandir}/man8/systole.8*
%{_mandir}/man8/systole-import.8*
%{_mandir}/man8/systole-mysql-endpoint.8*

%files heartbeat
%license LICENSE
%{_bindir}/cl_status
%{_datadir}/heartbeat
%{units}/heartbeat.service
%{units}/systole-ha-log.service

%files doc
%doc docs/*.md docs/adr docs/design docs/guides docs/reference docs/tutorials
%{_docdir}/systole/examples

%changelog
* Wed Dec 30 2026 The Systole developers <systole@example.org> - 1.0.0-1
- First packages (unreleased).
