# SPDX-License-Identifier: GPL-2.0-or-later
# For Fedora and Enterprise Linux 10. `./run package rpm` builds it on Debian, too, where rpm's database knows no package:
# `--without names` leaves the BuildRequires out there, and systole_build names the folder where it is built already.
%global vendor_lib %{_prefix}/lib/systole
%global build_folder %{?systole_build}%{!?systole_build:%{_vpath_builddir}}
%bcond_without  names

Name:           systole
Version:        0.1.0
Release:        1%{?dist}
Summary:        Compact cluster resource manager for two or three servers
License:        GPL-2.0-or-later
URL:            https://systole.invalid/
Source0:        %{name}-%{version}.tar.gz
# The web page is built with Preact, which these distributions do not package.
Source1:        https://registry.npmjs.org/preact/-/preact-8.2.5.tgz

%if %{with names}
BuildRequires:  cmake >= 3.25
BuildRequires:  gcc-c++
BuildRequires:  ninja-build
BuildRequires:  scdoc
BuildRequires:  systemd-rpm-macros
BuildRequires:  boost-devel >= 1.81
BuildRequires:  bzip2-devel
BuildRequires:  cli11-devel
BuildRequires:  fmt-devel
BuildRequires:  glibc-static
BuildRequires:  libstdc++-static
BuildRequires:  json-devel
BuildRequires:  libcurl-devel
BuildRequires:  libnl3-devel
BuildRequires:  libqb-devel
BuildRequires:  libsodium-devel
BuildRequires:  re2-devel
BuildRequires:  libxml2-devel
BuildRequires:  mariadb-connector-c-devel
BuildRequires:  ncurses-devel
BuildRequires:  openssl-devel
BuildRequires:  pam-devel
BuildRequires:  prometheus-cpp-devel
BuildRequires:  /usr/bin/esbuild
BuildRequires:  systemd-devel
BuildRequires:  zlib-devel
%endif

Requires:       systole-tools%{?_isa} = %{version}-%{release}
# pcs and crmsh require Pacemaker. dnf then refuses to install them, because it never removes systole for a dependency.
Conflicts:      pacemaker
Conflicts:      pacemaker-remote
Conflicts:      corosync
Conflicts:      heartbeat
%{?systemd_requires}

%description
Keeps databases, addresses and services running when a machine fails. It has
heartbeats of its own, a configuration in Pacemaker's CIB format and OCF
resource agents, and it needs no specialist: 'systole init' on one machine,
'systole join' on the other.

With SELinux, crmd runs unconfined like Pacemaker's executor without a policy of
its own: the servers that it starts change to their own domains.

%package -n resource-agents-systole
Summary:        OCF resource agents for addresses and MariaDB or MySQL servers

%description -n resource-agents-systole
Agents for Pacemaker, for Systole's own manager and for scripts, each one
program without a shell. They need no daemon of Systole's and work as
ocf:systole:NAME.

%package tools
Summary:        Command line for clusters and their databases
Requires:       resource-agents-systole%{?_isa} = %{version}-%{release}

%description tools
The program 'systole': it sees and steers a cluster of Systole's own manager, and
under Pacemaker, too, it makes a pair out of two MariaDB servers, says which of
them has the authoritative data, and switches over.

%package doc
Summary:        Documentation of Systole
BuildArch:      noarch

%description doc
Guides, guarantees with the tests that prove them, the architecture and its
decisions, and examples of configurations.

%prep
%autosetup

%build
%if 0%{!?systole_build:1}
mkdir -p node_modules/preact
tar --extract --warning=no-unknown-keyword --file %{SOURCE1} --directory node_modules/preact --strip-components=1
# The archives that static programs are linked with are not subject to interprocedural optimization.
%global _lto_cflags %{nil}
cmake -S . -B %{build_folder} -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo -DCMAKE_INSTALL_PREFIX=%{_prefix} \
  -DCMAKE_INSTALL_SYSCONFDIR=%{_sysconfdir} -DSYSTOLE_PCH=ON -DBUILD_TESTING=%{?with_check:ON}%{!?with_check:OFF}
cmake --build %{build_folder} %{?_smp_mflags}
%endif

%install
DESTDIR=%{buildroot} cmake --install %{build_folder} >/dev/null
# Systemd is everywhere here.
rm -r %{buildroot}%{_sysconfdir}/init.d
# The PAM rules have other names than on Debian.
printf '%s\n' 'auth substack password-auth' 'account include password-auth' >%{buildroot}%{_sysconfdir}/pam.d/systole
# No current distribution with rpm has Heartbeat.
rm -r %{buildroot}%{_bindir}/cl_status %{buildroot}%{_datadir}/heartbeat
mkdir -p %{buildroot}%{_sharedstatedir}/systole

%if 0%{?with_check:1}
%check
ctest --test-dir %{build_folder} -L unit --output-on-failure
%endif

%pre
# Before files that are the group's are unpacked.
getent group haclient >/dev/null || groupadd -r haclient || :
getent passwd hacluster >/dev/null ||
  useradd -r -g haclient -d %{_sharedstatedir}/systole -s /sbin/nologin -c "Cluster administration" hacluster || :
getent passwd systole-web >/dev/null ||
  useradd -r -d /run/systole -s /sbin/nologin -c "Systole web page" systole-web || :
getent passwd systole-alerts >/dev/null ||
  useradd -r -d / -s /sbin/nologin -c "Systole alert programs" systole-alerts || :

%post
%{?systemd_post:%systemd_post systole.service systole-witness.service}
journalctl --update-catalog >/dev/null 2>&1 || :
# An upgrade stops nothing: crmd replaces itself with the new version.
if [ "$1" -gt 1 ]; then
  # A witness of several clusters has a manager for each.
  for socket in /run/systole/crmd.sock /run/systole/*/crmd.sock; do
    [ -S "$socket" ] || continue
    SYSTOLE_RUNDIR=${socket%/*} %{_sbindir}/systole daemon reexec ||
      echo "systole: the manager continues as the old version; try 'systole daemon reexec'" >&2
  done
fi

%preun
[ "$1" != 0 ] || %{vendor_lib}/front-end-files remove || :
%{?systemd_preun:%systemd_preun systole.service systole-witness.service}

%postun
%{?systemd_postun:%systemd_postun systole.service systole-witness.service}

%preun -n resource-agents-systole
if [ "$1" = 0 ]; then
  # A server that `systole mysql` gave to the cluster: its own service is disabled, and it takes no writes.
  for file in /etc/mysql/*/*systole.cnf /etc/my.cnf.d/*systole.cnf; do
    grep -qs "^# Written by 'systole mysql'" "$file" || continue
    service=$(sed -n 's/^# before: unit \([^ ]*\) .*/\1/p' "$file" | head -n 1)
    cat >&2 <<END
systole: MariaDB on this machine belongs to a cluster: its own service is disabled, and it is read-only.
'systole mysql leave' gives it back, as long as the packages are installed. Afterwards do it by hand:
  rm $file
  systemctl enable --now ${service:-mariadb.service}
  mariadb -e 'STOP ALL SLAVES; RESET SLAVE ALL'
END
  done
fi

%files
%license LICENSE
%dir %{_sysconfdir}/systole
%config(noreplace) %{_sysconfdir}/pam.d/systole
%{vendor_lib}
%exclude %{vendor_lib}/systole-agents
%exclude %{vendor_lib}/systole-database-agents
%exclude %{vendor_lib}/systole-resource.d
%exclude %{vendor_lib}/systole-mysql-endpoint
%{_prefix}/lib/pacemaker
%{_sbindir}/corosync-*
%{_sbindir}/crm_node
%{_prefix}/lib/systemd/system/corosync.service
%{_prefix}/lib/systemd/system/pacemaker.service
%{_prefix}/lib/systemd/system/systole*.service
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
%license LICENSE
%{_prefix}/lib/ocf/resource.d/systole
%dir %{vendor_lib}
%{vendor_lib}/systole-agents
%{vendor_lib}/systole-database-agents
%{vendor_lib}/systole-resource.d
%{_sbindir}/systole-lsb
%{_mandir}/man7/ocf_systole_*.7*
%{_mandir}/man8/systole-lsb.8*
%{_mandir}/man8/systole-resource.d.8*

%files tools
%license LICENSE
%{vendor_lib}/systole-mysql-endpoint
%{_sbindir}/systole
%{_datadir}/bash-completion/completions/systole
%{_mandir}/man8/systole.8*
%{_mandir}/man8/systole-import.8*
%{_mandir}/man8/systole-mysql-endpoint.8*

%files doc
%doc docs/*.md docs/adr
%{_docdir}/systole/examples

%changelog
* Sat Dec 19 2026 The Systole developers <systole@example.org> - 0.1.0-1
- First packages.
