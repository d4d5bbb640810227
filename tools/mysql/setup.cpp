// SPDX-License-Identifier: GPL-2.0-or-later
// What `create` and `join` have in common: examining the cluster, the password, messages.
#include "tools/mysql/setup.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <cstdio>
#include <ctime>
#include "agents/kit/attributes.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/backup/backups.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/peer_tls.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/daemon_link.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/local_time.hpp"
#include "tools/mysql/switch.hpp"

namespace systole::tools {
namespace {

constexpr const char* corosync_conf = "/etc/corosync/corosync.conf";

Error no_manager(const Error& why) {
  return {Errc::not_connected,
          fmt::format("no cluster manager is running on this node ({}). Start one on every node: Systole with {} "
                      "(create the cluster with 'systole init' and 'systole join'), or Pacemaker. "
                      "The cluster manager's tools must be in PATH; Systole's are in /usr/lib/systole/bin",
                      why.what, start_command())};
}

/// Returns the given address, or else the node's attribute, or else the address of its first link.
Result<std::string> address_of_self(const SetupOptions& options, const SetupNames& names, const ClusterSeen& seen,
                                    const Environment& env) {
  const auto set = agents::Attributes(env).permanent(names.address_attribute(), seen.self, boot_time() + tool_timeout);
  if (!options.address.empty()) return options.address;
  if (set ? !set->empty() : set.error().code != Errc::not_found) return set;
  const std::string path = seen.crmd ? std::string(config::default_cluster_conf) : corosync_conf;
  const auto text = read_file(path);
  return text ? own_ring_address(*text, addresses_with_networks()) : std::string{};
}

}  // namespace

void say(std::string_view text) {
  print(stdout, text);
}

void complain(std::string_view text) {
  print(stderr, text);
}

ClusterSeen check_cluster(const SetupOptions& options, const SetupNames& names, Log& log) {
  const Environment env = process_environment();
  ClusterSeen seen;
  const auto cib = query_cib("/cib/configuration");
  if (!cib) {
    seen.faults.push_back(no_manager(cib.error()).what);
    return seen;
  }
  seen.answers = true;
  seen.crmd = crmd_answers();
  Result<bool> cut_off = false;
  const auto asked = run_command([&](ToolContext& context) {
    cut_off = read_cut_off(context);
    return 0;
  });
  if (!asked || !cut_off)
    seen.faults.push_back(asked ? cut_off.error().what : asked.error().what);
  else if (*cut_off)
    seen.faults.emplace_back(
        "this node is cut off from the cluster, so nothing can be changed here: 'systole status' says what to do");
  seen.cib = read_cib(*cib, names);
  auto view = check_database(options.resource, env, log, Tolerates::damaged_record);
  if (!view) {
    seen.faults.push_back("the state of the database is unknown: " + view.error().what);
    seen.answers = false;
    return seen;
  }
  seen.view = std::move(*view);
  seen.self = seen.view.self;
  const auto address = address_of_self(options, names, seen, env);
  if (address) seen.address = *address;
  if (!has(seen.cib.nodes, seen.self))
    seen.faults.push_back(
        fmt::format("the cluster's configuration lists no node '{}' (it lists: {}); wait until this "
                    "node has joined",
                    seen.self, systole::join(seen.cib.nodes, ", ")));
  if (!address)
    seen.faults.push_back("the address of this node is unknown: " + address.error().what);
  else if (address->empty())
    seen.faults.emplace_back(
        "the cluster's configuration does not show at which of this machine's addresses the other nodes reach its "
        "database: choose one with --address");
  return seen;
}

unsigned server_id_of(const CibFacts& cib, const std::string& self) {
  const auto found = std::ranges::find(cib.nodes, self);
  const auto place = static_cast<std::size_t>(found - cib.nodes.begin());
  const auto id = place < cib.ids.size() ? parse_int<unsigned>(cib.ids[place]) : std::nullopt;
  return id && *id != 0 ? *id : static_cast<unsigned>(place) + 1;
}

Result<Login> login_at(const std::string& node, const SetupNames& names, const OwnServer& server) {
  const Environment env = process_environment();
  const agents::Attributes attributes(env);
  const auto address = attributes.permanent(names.address_attribute(), node, boot_time() + tool_timeout);
  if (!address && address.error().code != Errc::not_found) return address.error();
  Login login{.host = address && !address->empty() ? *address : node,
              .port = server.settings.replication_port,
              .user = std::string(replication_user),
              .server_user = server.settings.user,
              .product = server.settings.product};
  const mysql::PeerTls peers(agents::paths_from(env), names.resource);
  // A node that was lost for a moment announces its certificate again when it has rejoined.
  const Time until = boot_time() + tool_timeout;
  auto learned = peers.learn(attributes, until);
  while (!learned && pause_for(500ms, until)) learned = peers.learn(attributes, until);
  if (!learned)
    return Error{learned.error().code, fmt::format("cannot get the certificate of {}: {}", node, learned.error().what)};
  login.tls = peers.towards(login.host);
  return login;
}

Result<Login> replication_login_at(const std::string& node, const SetupNames& names, const OwnServer& server) {
  auto login = login_at(node, names, server);
  if (!login) return login;
  login->user = server.settings.replication.user;
  login->password = server.settings.replication.password;
  if (server.settings.tls.is_used()) login->tls = server.settings.tls;
  return login;
}

Result<void> provide_account(const MysqlClient& client, const OwnServer& server, const sql::Account& login,
                             const std::string& host) {
  // The agent creates a certificate, unless the administrator has configured TLS.
  const mysql::WantedAccount account{login.user, host, {login.password}, true, !mysql::configures_tls(server.options)};
  const auto script =
      mysql::account_script(account, server.dialect, [&](const std::string& query) -> Result<std::vector<std::string>> {
        const auto rows = client.ask(query, tool_timeout);
        if (!rows) return rows.error();
        return rows->empty() ? std::vector<std::string>{} : rows->front();
      });
  return script ? client.run(*script, 6 * tool_timeout) : script.error();
}

Result<LockFile> lock_command(std::string_view name, std::string_view description) {
  auto lock = LockFile::take(mysql::lock_file_of(name));
  if (lock || lock.error().code != Errc::exists) return lock;
  return Error{Errc::refused, fmt::format("another {} is running on this machine", description)};
}

Result<LockFile> lock_setup() {
  return lock_command("setup", "'systole mysql create', 'join', 'leave' or 'upgrade'");
}

Result<mysql::Lock> lock_instance(const std::string& resource) {
  return mysql::StateFile(agents::paths_from(process_environment()), resource).lock_instance();
}

bool may_be_in_cluster() {
  return !is_in_no_cluster() || may_exist(corosync_conf);
}

std::string numbered(const std::vector<std::string>& lines) {
  std::string text;
  int number = 0;
  for (const std::string& line : lines) text += fmt::format("  {}. {}\n", ++number, line);
  return text;
}

int refuse(std::string_view verb, const std::vector<std::string>& faults) {
  complain(fmt::format("systole mysql {}: nothing was changed, because:\n", verb));
  for (const std::string& fault : faults) complain(fmt::format("  - {}\n", fault));
  return exit_code::error;
}

int end_dry_run(std::string_view verb) {
  complain(fmt::format("systole mysql {}: dry run: nothing was changed; add --yes to apply\n", verb));
  return exit_code::needs_force;
}

int take_back(std::string_view verb, const Error& why, Undo& undo, std::string_view state) {
  complain(fmt::format("systole mysql {}: {}\n", verb, why.what));
  complain(fmt::format("{}\n", undo.all() ? state : "Some steps could not be undone; see above."));
  return InterruptMark::is_set() ? interrupted_exit_code : exit_code_of(why);
}

std::string time_for_names() {
  return local_time(std::time(nullptr), "%Y%m%d-%H%M%S");
}

bool Undo::all() {
  bool whole = true;
  while (!steps_.empty()) {
    const Step step = std::move(steps_.back());
    steps_.pop_back();
    const auto done = step.act();
    whole = whole && done;
    say_(done ? fmt::format("  rollback: {}\n", step.what)
              : fmt::format("  rollback FAILED: {}: {}\n", step.what, done.error().what));
    if (done || step.weight != Weight::decides) continue;
    for (const Step& left : steps_) say_(fmt::format("  rollback skipped: {}\n", left.what));
    steps_.clear();
  }
  return whole;
}

}  // namespace systole::tools
