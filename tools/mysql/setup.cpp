// SPDX-License-Identifier: GPL-2.0-or-later
// What `create` and `join` have in common: examining the cluster, the password, messages.
#include "tools/mysql/setup.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <cstdio>
#include <ctime>
#include "agents/kit/attributes.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/peer_tls.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/config/key_file.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/local_time.hpp"
#include "tools/mysql/switch.hpp"

namespace systole::tools {
namespace {

constexpr const char* corosync_conf = "/etc/corosync/corosync.conf";
constexpr const char* corosync_key = "/etc/corosync/authkey";

void print(std::FILE* to, std::string_view text) {
  std::fwrite(text.data(), 1, text.size(), to);
  std::fflush(to);
}

Error no_manager(const Error& why) {
  return {Errc::not_connected,
          fmt::format("no cluster manager is running on this node ({}). Start one on every node: Systole with {} "
                      "(create the cluster with 'systole init' and 'systole join'), or Pacemaker. "
                      "The cluster manager's tools must be in PATH; Systole's are in /usr/lib/systole/bin",
                      why.what, start_command())};
}

/// Returns the given address, or else the node's attribute, or else the address of its first link.
std::string address_of_self(const SetupOptions& options, const SetupNames& names, const ClusterSeen& seen,
                            const Environment& env) {
  const auto set = agents::Attributes(env).permanent(names.address_attribute(), seen.self, boot_time() + tool_timeout);
  if (!options.address.empty()) return options.address;
  if (set && !set->empty()) return *set;
  const std::string path = seen.crmd ? std::string(config::default_cluster_conf) : corosync_conf;
  const auto text = read_file(path);
  return text ? own_ring_address(*text, addresses_with_networks()) : std::string{};
}

std::string purpose_of(const SetupOptions& options, const std::string& round) {
  return fmt::format("systole mysql replication {}{}{}", options.resource, round.empty() ? "" : " ", round);
}

Result<std::vector<std::string>> password_in(const std::string& path) {
  const auto text = read_file(path, 4096);
  if (!text)
    return Error{text.error().code, fmt::format("cannot read the password file '{}': {}", path, text.error().what)};
  const std::string password(trim(text->substr(0, text->find('\n'))));
  const bool printable = std::ranges::all_of(password, [](char c) { return c > ' ' && c < 0x7f; });
  if (password.size() < 8 || password.size() > 256 || !printable)
    return Error{
        Errc::invalid,
        fmt::format("the first line of '{}' is not a valid password: it must have 8 to 256 characters, without spaces",
                    path)};
  return std::vector{password};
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
  bool cut_off = false;
  const auto asked = run_command([&](ToolContext& here) {
    cut_off = is_cut_off(here);
    return 0;
  });
  if (asked && cut_off)
    seen.faults.emplace_back(
        "this node is cut off from the cluster, so nothing can be changed here: 'systole status' says what to do");
  seen.cib = read_cib(*cib, names);
  auto view = check_database(options.resource, env, log, OwnRecord::replaceable);
  if (!view) {
    seen.faults.push_back("the state of the database is unknown: " + view.error().what);
    seen.answers = false;
    return seen;
  }
  seen.view = std::move(*view);
  seen.self = seen.view.self;
  seen.address = address_of_self(options, names, seen, env);
  if (!has(seen.cib.nodes, seen.self))
    seen.faults.push_back(
        fmt::format("the cluster's configuration lists no node '{}' (it lists: {}); wait until this "
                    "node has joined",
                    seen.self, systole::join(seen.cib.nodes, ", ")));
  if (seen.address.empty())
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

namespace {

Result<std::vector<std::string>> derived_passwords(const SetupOptions& options, bool crmd, const std::string& round) {
  constexpr std::string_view otherwise =
      "; or use the same password on each node with --password-file FILE (chmod 600, one line)";
  std::vector<std::string> all;
  if (!crmd) {
    const auto key = config::read_foreign_key(corosync_key);
    if (!key)
      return Error{key.error().code, fmt::format("{}: create one with corosync-keygen{}", key.error().what, otherwise)};
    all.push_back(config::derived_secret(*key, purpose_of(options, round)));
    return all;
  }
  const auto conf = config::read_cluster_conf(std::string(config::default_cluster_conf));
  const auto keys = config::read_key_file(conf ? conf->key_file : std::string("/etc/systole/authkey"));
  if (!keys) return Error{keys.error().code, fmt::format("{}{}", keys.error().what, otherwise)};
  for (const config::Key& key : *keys)
    all.push_back(
        config::derived_secret({reinterpret_cast<const char*>(key.data()), key.size()}, purpose_of(options, round)));
  return all;
}

}  // namespace

Result<std::vector<std::string>> possible_passwords(const SetupOptions& options, bool crmd, mysql::Product product,
                                                    const std::string& round) {
  const bool is_derived = options.password_file.empty();
  auto all = is_derived ? derived_passwords(options, crmd, round) : password_in(options.password_file);
  if (!all || product != mysql::Product::mysql) return all;
  // MySQL's replication allows no longer one, and its default policy wants all kinds of characters.
  constexpr std::size_t bytes_max = 32;
  if (!is_derived && all->front().size() > bytes_max)
    return Error{
        Errc::invalid,
        fmt::format("the password in '{}' has more than {} characters, which MySQL does not allow for replication",
                    options.password_file, bytes_max)};
  if (is_derived)
    for (std::string& password : *all) password = ("Sy5-" + password).substr(0, bytes_max);
  return all;
}

Result<Login> login_at(const std::string& node, const SetupNames& names, const OwnServer& server) {
  const Environment env = process_environment();
  const agents::Attributes attributes(env);
  const auto address = attributes.permanent(names.address_attribute(), node, boot_time() + tool_timeout);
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

std::string replication_rights(std::string_view account, const mysql::Dialect& dialect) {
  // SELECT is for comparing the databases; an account that reads the binary log sees all writes anyway.
  return fmt::format(
      "GRANT SELECT, PROCESS, REPLICATION SLAVE, {1} ON *.* TO {0};\n"
      "REVOKE RELOAD, LOCK TABLES, SHOW VIEW, EVENT, TRIGGER ON *.* FROM {0};\n"
      "CREATE DATABASE IF NOT EXISTS systole;\n"
      "CREATE TABLE IF NOT EXISTS systole.canary (id INT PRIMARY KEY, written DATETIME(6)) ENGINE=InnoDB "
      "COMMENT='Systole checks with it that clients can write';\n"
      "INSERT IGNORE INTO systole.canary (id) VALUES (1);\n"
      "GRANT SELECT, UPDATE (written) ON systole.canary TO {0};\n",
      account, dialect[mysql::Phrase::replica_rights]);
}

Result<LockFile> lock_setup() {
  // Not in /run/lock, where every user can create files.
  auto lock = LockFile::take("/run/systole-mysql-setup.lock");
  if (!lock && lock.error().code == Errc::exists)
    return Error{Errc::refused,
                 "another 'systole mysql create', 'join', 'upgrade' or 'restore' is running on this machine"};
  return lock;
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

int take_back(std::string_view verb, const Error& why, Undo& undo) {
  complain(fmt::format("systole mysql {}: {}\n", verb, why.what));
  complain(undo.all() ? "Everything is as it was before.\n" : "Some steps could not be undone; see above.\n");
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
