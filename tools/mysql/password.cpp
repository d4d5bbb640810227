// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql password` requests a new replication password; see agents/mysql/policy/password.hpp.
#include <fmt/format.h>

#include <filesystem>

#include "agents/mysql/server/credentials.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "tools/mysql/request.hpp"
#include "tools/mysql/setup.hpp"

namespace systole::tools {

int mysql_password(const MysqlView& view, const MysqlOptions& options) {
  std::error_code none;
  const std::string& file = options.setup.password_file;
  const mysql::PasswordRound round{.number = 1,
                                   .file = file.empty() ? "" : std::filesystem::absolute(file, none).string()};
  if (!mysql::parse_password_round(to_string(round)))
    return refuse("password",
                  {fmt::format("put the file into {} on each node, with a name of letters, digits and . _ -",
                               mysql::password_folder)});
  if (view.cut_off || !is_primary(view))
    return refuse("password", {"this node knows no primary now, so the account cannot be changed"});
  if (const auto known = mysql::possible_passwords(view.resource, round, crmd_answers(), {}); !known)
    return refuse("password", {known.error().what});
  if (!options.yes) {
    say(
        fmt::format("The replication account of '{}' gets a new password{}. The old one stays valid until all running "
                    "servers use the new one. A node that is off takes it when it returns. Commits wait for a second "
                    "or two while the replica reconnects.\n",
                    view.resource, file.empty() ? "" : fmt::format(", which each node reads from '{}'", round.file)));
    return end_dry_run("password");
  }

  const mysql::AdminRequest request{.kind = mysql::AdminRequest::Kind::password, .subject = to_string(round)};
  if (const auto done = carry_out(view, request); !done) {
    complain(
        fmt::format("systole mysql password: {}\nReplication continues. If the account has the new password already, "
                    "the cluster completes the change by itself.\n",
                    done.error().what));
    return exit_code::error;
  }
  say(fmt::format("All servers of '{}' use the new replication password; the old one is no longer valid.\n",
                  view.resource));
  return exit_code::ok;
}

int renew_password(const std::string& resource) {
  Log log;
  const auto view = check_database(resource, process_environment(), log);
  MysqlOptions options;
  options.yes = true;
  return view ? mysql_password(*view, options) : refuse("password", {view.error().what});
}

Result<std::vector<std::string>> databases_with_derived_password() {
  std::vector<std::string> derived;
  const auto all = recorded_databases();
  if (!all) return all;
  for (const std::string& resource : *all) {
    const auto file = mysql::load_credentials(SetupNames{resource}.credentials_file());
    if (!file && file.error().code != Errc::not_found) return file.error();
    const auto round = file ? mysql::parse_password_round(file->replication.round.value_or("")) : std::nullopt;
    if (!round || !round->file.empty()) continue;
    for (const mysql::Product product : mysql::all_products) {
      const auto possible = mysql::possible_passwords(resource, *round, true, product);
      if (!possible) return possible.error();
      if (has(*possible, file->replication.password.value_or(""))) derived.push_back(resource);
    }
  }
  return derived;
}

}  // namespace systole::tools
