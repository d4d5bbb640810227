// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/backup_server.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "agents/mysql/jobs/copy_places.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "common/base/text.hpp"
#include "common/os/interrupt.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr Duration side_start_timeout = 1h;

}  // namespace

OwnServer server_for_backups(const std::string& resource) {
  OwnServer server = server_of(resource);
  if (::geteuid() != 0) server.faults.emplace_back("this command needs root");
  if (server.faults.empty() && !server.release) server.faults.emplace_back("the server's version is unknown");
  if (const auto whole = mysql::check_self_contained(server.settings.datadir, server.options); !whole)
    server.faults.push_back(whole.error().what);
  return server;
}

std::string product_series(const OwnServer& server) {
  return fmt::format("{} {}", to_string(server.dialect.product()), series_of(server.dialect.version()));
}

Result<SideServer> SideServer::start(const OwnServer& server, const std::string& datadir, const std::string& purpose,
                                     const std::vector<std::string>& more_options) {
  std::vector<std::string> options{"--skip-log-bin",
                                   "--relay-log=relay",
                                   "--relay-log-index=relay.index",
                                   "--skip-general-log",
                                   "--skip-slow-query-log",
                                   "--innodb-buffer-pool-size=256M",
                                   "--innodb-buffer-pool-load-at-startup=OFF",
                                   "--innodb-buffer-pool-dump-at-shutdown=OFF",
                                   "--innodb-flush-log-at-trx-commit=0",
                                   "--max-allowed-packet=1G"};
  for (std::string& each : words(server.traits().side_options)) options.push_back(std::move(each));
  options.insert(options.end(), more_options.begin(), more_options.end());
  Login login = control_login(server);
  const auto answers = [&](const std::string& socket) {
    login.socket = socket;
    return MysqlClient(login).run("SELECT 1", tool_timeout);
  };
  auto started = mysql::PrivateServer::start(server.settings, {.folder = "/run/systole-mysql-" + purpose,
                                                               .datadir = datadir,
                                                               .options = options,
                                                               .answers = answers,
                                                               .interrupted = InterruptMark::is_set,
                                                               .timeout = side_start_timeout});
  if (started) return SideServer{std::move(*started), login};
  const Error& why = started.error();
  if (why.code != Errc::permission) return Error{why.code, "no server starts on the backup: " + why.what};
  return Error{why.code, fmt::format("the agent cannot log in with the accounts of the backup: {}. The section "
                                     "[systole-control] of its credentials file must name an account of that time",
                                     why.what)};
}

Result<SideServer> rebuild(const OwnServer& server, const RestorePlan& plan, const std::string& folder,
                           const std::string& purpose) {
  const mysql::Owner owner(server.settings);
  if (const auto made = mysql::create_workspace(server.settings, folder); !made) return made.error();
  std::uint64_t bytes = plan.backup.bytes();
  for (const mysql::ReplayedLog& log : plan.logs) bytes += log.end;
  if (const auto fits = mysql::check_room(bytes, folder); !fits) return fits.error();
  say(fmt::format("  - copying the backup ({}) to '{}'\n", size_in_words(plan.backup.bytes()), folder));
  const std::string datadir = mysql::database_in(folder);
  if (const auto unpacked = unpack_data(plan.backup, owner, datadir); !unpacked) return unpacked.error();
  auto side = SideServer::start(server, datadir, purpose);
  if (!side || plan.logs.empty()) return side;
  say(fmt::format("  - applying {}\n", plural(plan.transactions, "transaction")));
  if (const auto applied = mysql::replay_logs(server.settings, side->login, plan.logs); !applied)
    return Error{applied.error().code, "the archived transactions could not be applied: " + applied.error().what};
  if (!server.traits().has_gtid_sets) return side;  // without a binary log, MariaDB keeps no position
  const auto executed = MysqlClient(side->login).value("SELECT @@global.gtid_executed", tool_timeout);
  if (!executed) return executed.error();
  if (mysql::parse_history(*executed) == plan.position) return side;
  return Error{Errc::corrupt,
               fmt::format("the restored database is at GTID {} instead of {}", *executed, to_string(plan.position))};
}

}  // namespace systole::tools
