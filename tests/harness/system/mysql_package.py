# SPDX-License-Identifier: GPL-2.0-or-later
"""Installs MySQL on a machine of a shop, laid out as by Ubuntu's package."""
from harness import mysql

PACKAGE = f"""set -e
mkdir -p /tmp/p/DEBIAN /etc/mysql/{{conf.d,mysql.conf.d}}
printf 'Package: mysql-server\\nVersion: 8.0\\nArchitecture: all\\nMaintainer: -\\nDescription: -\\n' \\
  >/tmp/p/DEBIAN/control
dpkg-deb --build /tmp/p && dpkg -i /tmp/p.deb
useradd --system mysql
install -d -o mysql -g mysql -m 700 /var/lib/mysql /var/log/mysql
ln -s "$1" /opt/mysql
ln -s /opt/mysql/bin/mysqld /usr/sbin/
ln -s /opt/mysql/bin/mysql /opt/mysql/bin/mysqlbinlog /usr/bin/
printf '#!/bin/sh\\nMYSQL_TEST_LOGIN_FILE=/dev/null exec mysql "$@"\\n' >/usr/bin/mariadb  # for the shop's own commands
chmod +x /usr/bin/mariadb
/opt/mysql/bin/mysql_config_editor set --socket /nowhere  # MySQL's client prefers this to all option files
printf '!includedir /etc/mysql/conf.d/\\n!includedir /etc/mysql/mysql.conf.d/\\n' >/etc/mysql/my.cnf
cp /etc/mysql/my.cnf /etc/mysql/mysql.cnf
update-alternatives --force --install /etc/mysql/my.cnf my.cnf /etc/mysql/mysql.cnf 200
cat >/etc/mysql/mysql.conf.d/mysqld.cnf <<END
[client]
socket = /run/mysqld/mysqld.sock
[mysqld]
user = mysql
basedir = /opt/mysql
datadir = /var/lib/mysql
socket = /run/mysqld/mysqld.sock
pid-file = /run/mysqld/mysqld.pid
bind-address = 127.0.0.1
log_error = /var/log/mysql/error.log
{mysql.SMALL}
END
cat >/lib/systemd/system/mysql.service <<END
[Service]
User=mysql
ExecStart=/usr/sbin/mysqld
ExecStartPost=sh -c 'until [ -S /run/mysqld/mysqld.sock ]; do sleep 0.1; done'
RuntimeDirectory=mysqld
Restart=on-failure
[Install]
WantedBy=multi-user.target
END
cat >/tmp/first.sql <<END
{mysql.ROOT_SQL}
END
mysqld --initialize-insecure --init-file=/tmp/first.sql
systemctl enable --now mysql
sync
"""


def install_mysql(machine, prefix):
    """The machine must see the prefix, which is the folder with bin/mysqld."""
    machine.run("bash", "-c", PACKAGE, "install", str(prefix), timeout=600)
