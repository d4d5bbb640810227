// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql password` changes the replication password while replication continues. On the primary, the account
// gets the new password in addition to the old one. On each replica, the command then switches to the new one, and on
// the last it removes the old one. Each node derives the password from the cluster's key and the number of the round, a
// node attribute.
#include <fmt/format.h>

#include <algorithm>

#include "agents/kit/attributes.hpp"
#include "agents/kit/logging.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/server/peer_tls.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/net/local_network.hpp"
#include "common/os/clock.hpp"
#include "tools/mysql/steps.hpp"

namespace systole::tools {
namespace {

constexpr Duration resync_timeout = 60s;

struct Renewal : SetupState {
  std::string round = {};     // of the new password
  std::string password = {};  // the new one
  Login at_primary = {};      // with the new password
  bool tls = false;           // all servers support it

  const std::string& primary() const { return cluster.view.record.primary; }
  bool leads() const { return primary() == cluster.self; }
};

/// Returns "" before the first change.
Result<std::string> round_of(const SetupNames& names, const std::string& node) {
  static const Environment env = process_environment();
  const auto round = agents::Attributes(env).permanent(names.password_attribute(), node, boot_time() + tool_timeout);
  return round || round.error().code != Errc::not_found ? round : std::string{};
}

/// Returns the nodes with a copy that are not known to use this round's password.
std::vector<std::string> behind(const Renewal& it, const std::string& round) {
  std::vector<std::string> nodes;
  for (const std::string& node : it.cluster.cib.databases)
    if (const auto used = round_of(it.names, node); !used || *used != round) nodes.push_back(node);
  return nodes;
}

void choose_round(Renewal& it) {
  const auto primarys = round_of(it.names, it.primary());
  if (!primarys) return it.faults.push_back(primarys.error().what);
  const std::string& now = *primarys;
  if (!it.leads()) {
    it.round = now;
    if (now.empty() || !has(behind(it, now), it.cluster.self))
      it.faults.push_back(fmt::format("{} already uses the same password as {}: run this command on the primary first",
                                      it.cluster.self, it.primary()));
    return;
  }
  it.round = time_for_names();
  if (const auto others = behind(it, now); !others.empty())
    it.faults.push_back(fmt::format("the last change is not complete: run 'systole mysql password --yes' on {} first",
                                    join(others, ", ")));
}

void check_tls(Renewal& it) {
  auto login = login_at(it.primary(), it.names, it.server);
  const Environment env = process_environment();
  const auto offers = mysql::PeerTls(agents::paths_from(env), it.names.resource)
                          .offers(agents::Attributes(env), boot_time() + tool_timeout);
  if (!login || !offers) return it.faults.push_back(login ? offers.error().what : login.error().what);
  it.at_primary = std::move(*login);
  it.at_primary.password = it.password;
  it.tls = std::ranges::all_of(it.cluster.cib.databases, [&](const std::string& node) {
    const auto offer = offers->find(node);
    return offer != offers->end() && offer->second.kind != mysql::TlsOffer::Kind::none;
  });
}

Renewal prepare_renewal(const SetupOptions& options, Log& log) {
  Renewal it{check_setup(options, log)};
  if (!it.faults.empty()) return it;
  if (!has(it.cluster.cib.databases, it.cluster.self))
    it.faults.push_back(fmt::format("the cluster runs no '{}' on {}", options.resource, it.cluster.self));
  else if (!is_primary(it.cluster.view))
    it.faults.emplace_back("there is no primary now, so its account cannot be changed");
  if (!it.faults.empty()) return it;
  choose_round(it);
  const auto passwords = possible_passwords(options, it.cluster.crmd, it.server.settings.product, it.round);
  if (passwords)
    it.password = passwords->front();
  else
    it.faults.push_back(passwords.error().what);
  check_tls(it);
  return it;
}

/// The binary log and other logs show the statement that sets the password; therefore it contains only the hash.
Result<std::string> hash_of(const MysqlClient& client, const std::string& password) {
  const auto hash = client.value(fmt::format("SELECT PASSWORD({})", sql_literal(password)), tool_timeout);
  if (hash && hash->empty()) return Error{Errc::invalid, "the server returned no hash for the password"};
  return hash;
}

/// Returns the statements after which the account accepts both passwords. MySQL itself logs only their hashes.
Result<std::string> allowing_both(const Renewal& it, const MysqlClient& client, const std::string& account) {
  const std::string& present = it.server.settings.replication.password;
  if (it.server.is_mysql())
    return fmt::format(
        "CREATE USER IF NOT EXISTS {0} IDENTIFIED BY {1};\nALTER USER {0} IDENTIFIED BY {1};\nALTER USER {0} "
        "IDENTIFIED BY {2} RETAIN CURRENT PASSWORD",
        account, sql_literal(present), sql_literal(it.password));
  const auto before = hash_of(client, present), after = hash_of(client, it.password);
  if (!before) return before.error();
  if (!after) return after.error();
  return fmt::format(
      "CREATE USER IF NOT EXISTS {0};\nALTER USER {0} IDENTIFIED VIA mysql_native_password USING {1} OR "
      "mysql_native_password USING {2}",
      account, sql_literal(*before), sql_literal(*after));
}

Result<void> let_both_in(const Renewal& it) {
  const MysqlClient client(control_login(it.server));
  auto hosts = client.ask(fmt::format("SELECT Host FROM {} WHERE User = {}", it.server.dialect[mysql::Phrase::accounts],
                                      sql_literal(replication_user)),
                          tool_timeout);
  if (!hosts) return hosts.error();
  if (hosts->empty()) {  // the account was deleted
    const auto network = network_of(addresses_with_networks(), it.cluster.address);
    if (!network)
      return Error{Errc::not_found, fmt::format("the account '{0}' is missing, and the network of the other nodes is "
                                                "unknown: run CREATE USER '{0}'@'NETWORK', then try again",
                                                replication_user)};
    hosts->push_back({account_pattern(*network)});
  }
  std::string statements = "SET SESSION sql_mode='';\n";
  for (const auto& row : *hosts) {
    const std::string account = fmt::format("{}@{}", sql_literal(replication_user), sql_literal(row.front()));
    const auto both = allowing_both(it, client, account);
    if (!both) return both.error();
    // A replica that was set up before its primary had a certificate is rejected when it reconnects; its monitor then
    // sets it up with TLS.
    statements +=
        fmt::format("{}{};\n{}", *both, it.tls ? " REQUIRE SSL" : "", replication_rights(account, it.server.dialect));
  }
  return client.run(statements, tool_timeout);
}

/// Has the agent set replication up again, with the password that is in its file now.
Result<void> renew_receiver(const Renewal& it) {
  const mysql::OwnCopy state(agents::paths_from(process_environment()), it.names.resource);
  const auto asked =
      state.change_repairs([](mysql::Repairs& all) { all.request.is_due = all.request.wants_reconnect = true; });
  if (!asked) return asked;
  for (const Time end = boot_time() + resync_timeout; pause_for(100ms, end);) {
    const auto now = state.repairs();
    if (!now) return now.error();
    if (!now->request.wants_reconnect) return {};
  }
  const auto withdrawn = state.change_repairs([](mysql::Repairs& all) { all.request.wants_reconnect = false; });
  if (!withdrawn) return withdrawn;
  return Error{Errc::timeout, "the replica has not reconnected with the new password: see 'systole mysql status'"};
}

Result<void> note_round(const Renewal& it) {
  static const Environment env = process_environment();
  return agents::Attributes(env).set_permanent(it.names.password_attribute(), it.round, it.cluster.self,
                                               boot_time() + tool_timeout);
}

int fail_with(const Error& error) {
  complain(fmt::format("systole mysql password: {}\nBoth passwords are valid. Run the command again to continue.\n",
                       error.what));
  return exit_code_of(error);
}

/// Removes the old password when all nodes use the new one. An account may always change its own.
int finish(const Renewal& it) {
  const MysqlClient primary(it.at_primary);
  const auto hash = it.server.is_mysql() ? std::string() : hash_of(primary, it.password);
  if (!hash) return fail_with(hash.error());
  const auto only = primary.run(it.server.is_mysql() ? "ALTER USER USER() DISCARD OLD PASSWORD"
                                                     : fmt::format("SET PASSWORD = {}", sql_literal(*hash)),
                                tool_timeout);
  if (!only) return fail_with(only.error());
  say("All nodes use the new replication password; the old one is no longer valid.\n");
  return exit_code::ok;
}

Result<void> write_credentials(const Renewal& it) {
  Undo undo(complain);
  return SetupSteps(it.names, it.server, undo).write_credentials(it.password);
}

int begin_on_primary(const Renewal& it) {
  for (const auto& step : {let_both_in, write_credentials, note_round})
    if (const auto done = step(it); !done) return fail_with(done.error());
  const auto others = behind(it, it.round);
  if (others.empty()) return finish(it);
  say(fmt::format("The account '{}' now has two passwords. Next, on {}:\n  systole mysql password --yes{}{}\n",
                  replication_user, join(others, ", then on "),
                  it.names.resource == "db" ? "" : " " + it.names.resource,
                  it.options.password_file.empty() ? "" : " --password-file FILE (with the same password)"));
  return exit_code::ok;
}

int go_over_to_it(const Renewal& it, Log& log) {
  const MysqlClient primary(it.at_primary);
  if (const auto in = primary.run("SELECT 1", tool_timeout); !in) return fail_with(in.error());
  for (const auto& step : {write_credentials, renew_receiver})
    if (const auto done = step(it); !done) return fail_with(done.error());
  const auto check_again = [&] { return check_database(it.names.resource, process_environment(), log); };
  const auto follows = await_cluster(it.names, resync_timeout, check_again, [&](const MysqlView& view) {
    return view.is_replicating(view.self) && !view.record.in_sync.empty() && !is_stalled(view);
  });
  if (!follows) return fail_with(follows.error());
  if (const auto noted = note_round(it); !noted) return fail_with(noted.error());
  if (const auto others = behind(it, it.round); !others.empty()) {
    say(fmt::format("{} uses the new password. The old one is valid until {} does, too.\n", it.cluster.self,
                    join(others, ", ")));
    return exit_code::ok;
  }
  return finish(it);
}

std::string plan_of(const Renewal& it) {
  if (it.leads())
    return fmt::format("The account '{}' gets a new password beside the present one, which {} then uses.\n",
                       replication_user, it.cluster.self);
  return fmt::format("The replica on {} changes to the new password; the last replica to do so removes the old one.\n",
                     it.cluster.self);
}

}  // namespace

int mysql_password(const SetupOptions& options) {
  if (!is_database_name(options.resource))
    return refuse("password", {fmt::format("'{}' is not a valid name of a database", options.resource)});
  const auto lock = lock_setup();
  if (!lock) return refuse("password", {lock.error().what});
  Log log;
  agents::open_log(log, process_environment(), "mysql", {.stderr_is_terminal = false});
  const Renewal it = prepare_renewal(options, log);
  if (!it.faults.empty()) return refuse("password", it.faults);
  if (!options.yes) {
    say(plan_of(it));
    return end_dry_run("password");
  }
  return it.leads() ? begin_on_primary(it) : go_over_to_it(it, log);
}

}  // namespace systole::tools
