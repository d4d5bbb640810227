// SPDX-License-Identifier: GPL-2.0-or-later
// The parameter table. Its texts are the manual, so they say what a value costs.
#include "agents/ocf/mysql-replication/settings.hpp"

namespace systole::mysql_replication {

namespace {

using agents::About;
using agents::Action;
using agents::Param;
using agents::ParamType;

std::vector<Param> server_params() {
  return {
      {.name = "state",
       .unique = true,
       .brief = "State file",
       .about = "Exists while the resource runs, and keeps the agent's state from one monitor to the next. Default: "
                "systole-mysql-replication-NAME.state in /run/resource-agents."},
      {.name = "socket",
       .unique = true,
       .brief = "The server's unix socket",
       .about = "Default: the first that exists of /run/mysqld/mysqld.sock, /var/lib/mysql/mysql.sock and "
                "/var/run/mysql/mysql.sock."},
      {.name = "pid",
       .brief = "The server's pid file",
       .about = "Has no effect. It is accepted so that existing configurations remain valid."},
      {.name = "user",
       .fallback = "root",
       .reloadable = true,
       .brief = "User of local statements",
       .about = "User with which the agent connects to its own server over the unix socket. It needs SLAVE MONITOR, "
                "BINLOG MONITOR and PROCESS; with heartbeat=true also SELECT, INSERT, UPDATE, DELETE and CREATE on the "
                "table's database and BINLOG ADMIN. Do not grant READ_ONLY ADMIN: without it, the server itself "
                "prevents the heartbeat from writing to a replica."},
      {.name = "password",
       .reloadable = true,
       .brief = "Password of user",
       .about = "Everyone who can read the cluster's configuration can read it. root with the plugin unix_socket needs "
                "no password, and the parameter credentials keeps it on the node."},
      {.name = "credentials",
       .reloadable = true,
       .brief = "File with users and passwords",
       .about = "Option file on this node with the sections [systole-control] (replaces user and password) and "
                "[systole-replication] (replaces replication_user and replication_passwd), each with user= and "
                "password=. It must belong to root, and no other user may have access to it (chmod 600).",
       .example = "/etc/mysql/systole.cnf"},
      {.name = "client_binary",
       .brief = "No effect: the agent needs no client program",
       .about = "Accepted so that configurations of mysql_monitor can be used unchanged."},
      {.name = "sql_timeout",
       .type = ParamType::time,
       .fallback = "5s",
       .reloadable = true,
       .brief = "Longest wait for the server's answers",
       .about = "If the server does not answer in this time, it loses its readers."},
  };
}

std::vector<Param> attribute_params() {
  return {
      {.name = "cluster_type",
       .fallback = "replication",
       .reloadable = true,
       .brief = "replication, read-only or pxc",
       .about =
           "replication: a writable server serves readers, a read-only one while it replicates, is not too far behind "
           "and has no error that puts its data in doubt. read-only: every server that answers serves readers. pxc: a "
           "Galera node serves readers and writers while its group counts it as synced.",
       .choices = {"replication", "read-only", "pxc"}},
      {.name = "reader_attribute",
       .fallback = "readable",
       .unique = true,
       .brief = "Node attribute that says whether clients may read on this node",
       .about = "reader_failcount if they may, otherwise 0; for location rules of the addresses of readers. If "
                "ocf:systole:mysql, which sets its own attribute, runs on the same nodes, give one of the two another "
                "name."},
      {.name = "writer_attribute",
       .fallback = "writable",
       .unique = true,
       .brief = "Node attribute that says whether the server is writable",
       .about = "1 if read_only is off, otherwise 0."},
      {.name = "reader_failcount",
       .type = ParamType::integer,
       .fallback = "1",
       .reloadable = true,
       .brief = "Value of reader_attribute of a good server",
       .about = "Each monitor that finds a problem subtracts one, down to 0: with 3, the server loses its readers at "
                "the third.",
       .least = 1,
       .greatest = 1000},
      {.name = "promotion_score_of",
       .brief = "The promotable resource whose scores are set",
       .about = "The promotion score of that resource on this node becomes 1000 for a writable server, 100 for a good "
                "replica, 5 for one that is too far behind, and -INFINITY for one whose data is in doubt. Do not use "
                "it for a resource of ocf:systole:mysql, which sets its own scores. Default: no score is set."},
      {.name = "fault_code",
       .fallback = "degraded",
       .reloadable = true,
       .brief = "What a monitor returns if the server is down or its data is in doubt",
       .about = "degraded: 190, which the cluster manager reports and treats as running. ok: 0, like mysql_monitor; "
                "only the log and the attributes show the problem. failed: 1; the cluster manager restarts this "
                "resource, which does not repair the server, and may ban it from the node. An error of the connection "
                "to the primary never counts as a failure of the replica.",
       .choices = {"degraded", "ok", "failed"}},
  };
}

std::vector<Param> lag_params() {
  return {
      {.name = "max_slave_lag",
       .type = ParamType::time,
       .fallback = "3600",
       .reloadable = true,
       .brief = "How far a replica with readers may be behind",
       .about = "In seconds or with a unit (800ms). A replica that is further behind loses its readers, unless it is "
                "the last one that has any, because old data is better for readers than none. A value below one second "
                "requires heartbeat. While the primary cannot be reached, the time since then counts as lag.",
       .example = "30s"},
      {.name = "return_slave_lag",
       .type = ParamType::time,
       .reloadable = true,
       .brief = "Lag below which readers return",
       .about = "Default: four fifths of max_slave_lag."},
      {.name = "dwell",
       .type = ParamType::time,
       .fallback = "10s",
       .reloadable = true,
       .brief = "Shortest time between two changes",
       .about = "Readers return to a server after this time at the earliest, and lag removes them again after this "
                "time at the earliest. Errors take effect at once."},
      {.name = "heartbeat",
       .type = ParamType::boolean,
       .fallback = "false",
       .reloadable = true,
       .brief = "Measure the lag with a row that the primary writes",
       .about = "On the writable server, a resident process writes the time into heartbeat_table; a replica's lag is "
                "the age of the row that it has applied, in milliseconds, even if the server's own "
                "Seconds_Behind_Master is 0 or NULL. Each heartbeat_interval costs one transaction: a flush of the "
                "primary's disk, about 360 bytes of binary log and a GTID. If commits wait for a replica, this "
                "transaction waits, too. The value must be the same on all nodes."},
      {.name = "heartbeat_interval",
       .type = ParamType::time,
       .fallback = "500ms",
       .reloadable = true,
       .brief = "How often the row is written",
       .about = "A lag below this cannot be measured. At least 100ms."},
      {.name = "heartbeat_table",
       .fallback = "systole.heartbeat",
       .brief = "Table of the heartbeat",
       .about = "Database and table; created on the primary if it is missing. It has one row for each server_id."},
      {.name = "read_delayed",
       .type = ParamType::boolean,
       .fallback = "false",
       .reloadable = true,
       .brief = "Allow readers on replicas with a configured delay",
       .about = "A replica with MASTER_DELAY serves readers, too; only lag in excess of that delay counts."},
      {.name = "promote_delayed",
       .type = ParamType::boolean,
       .fallback = "false",
       .reloadable = true,
       .brief = "Allow promotion of replicas with a configured delay",
       .about = "With promotion_score_of. If this is false, their score is -INFINITY."},
      {.name = "semi_sync",
       .fallback = "ignore",
       .reloadable = true,
       .brief = "Whether a replica must acknowledge commits",
       .about =
           "expected: a replica that follows its primary without acknowledging commits is reported, and its promotion "
           "score is 5. ignore: it is not reported. This agent never switches semi-synchronous replication on or off.",
       .choices = {"ignore", "expected"}},
  };
}

std::vector<Param> primary_params() {
  return {
      {.name = "replication_user",
       .reloadable = true,
       .brief = "User of statements on the primary",
       .about = "User with which the agent asks the primary once a minute how far the clocks differ and whether this "
                "replica has transactions that the primary never had. It needs no privileges."},
      {.name = "replication_passwd", .reloadable = true, .brief = "Password of replication_user"},
  };
}

About make_about() {
  About about{
      .name = "mysql-replication",
      .version = "0.1",
      .brief = "Monitors the replication of a MariaDB or MySQL server",
      .about =
          "Monitors the replication of a MariaDB server (10.5 or later) or a MySQL server (8.0.30 or later) that "
          "init, systemd or another agent starts and stops. It is best run as a clone. The agent sets a node "
          "attribute that says whether clients may read on this node and, if configured, promotion scores. It "
          "measures the lag; removes readers from a replica that is too far behind, but never the last ones "
          "because of lag alone; and excludes replicas whose data is in doubt from reading and promotion. It never "
          "starts or stops the server or its replication: start begins to monitor it, and stop ends that and "
          "removes the attributes and scores.",
      .params = server_params(),
      .actions = {{.name = "start", .timeout = "20s"},
                  {.name = "stop", .timeout = "20s"},
                  {.name = "reload-agent", .timeout = "20s"},
                  {.name = "status", .timeout = "20s"},
                  {.name = "monitor", .timeout = "20s", .interval = "2s", .depth = "0"},
                  {.name = "validate-all", .timeout = "5s"},
                  {.name = "meta-data", .timeout = "5s"}}};
  for (auto* const more : {attribute_params, lag_params, primary_params, mysql::tls_params})
    for (Param& param : more()) about.params.push_back(std::move(param));
  return about;
}

}  // namespace

const About& about_replication() {
  static const About about = make_about();
  return about;
}

}  // namespace systole::mysql_replication
