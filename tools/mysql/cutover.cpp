// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql cutover`, `reseed --source`, `node add --remote`, and `node remove` for what is outside the cluster.
#include <fmt/format.h>

#include <ctime>
#include <list>

#include "agents/mysql/backup/plan.hpp"
#include "agents/mysql/follower_sql/remotes.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/variables.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/interrupt.hpp"
#include "services/control/requests.hpp"
#include "tools/mysql/applications.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/source.hpp"
#include "tools/mysql/source_setup.hpp"

namespace systole::tools {
namespace {

using mysql::FollowStage;

constexpr Duration source_closed_max = 30s, follower_fault_max = 15s;
constexpr std::int64_t source_is_alive_s = 10;

/// A source that is not a cluster of Systole: one server, or all nodes of a Galera cluster.
class OldServers {
 public:
  OldServers(OwnPrimary& own, std::vector<std::string> nodes) : own_(own), nodes_(std::move(nodes)) {
    access_.account = {access_.administrator, ask_password(access_.administrator, join(access_.hosts, ", "))};
    if (const auto named = with_ports(nodes_)) hosts_.insert(named->begin(), named->end());
  }

  /// Logs in to all of them.
  Result<void> check() {
    error_ = {};
    servers_.clear();
    mysql::Dialogue* const first = access_.hosts.empty() ? nullptr : connect(access_.hosts[0]);
    if (first == nullptr) return error_.is_set() ? error_.result() : own_.session.error.result();
    const auto status = [](mysql::Dialogue& server, std::string_view name) {
      return server.ask(fmt::format("SHOW GLOBAL STATUS LIKE 'wsrep_{}'", name)).text(0, "Value");
    };
    const auto identity = [&](mysql::Dialogue& server) { return status(server, "gcomm_uuid"); };
    auto size = parse_int<std::size_t>(status(*first, "cluster_size")).value_or(0);
    is_galera_ = size > 0;
    std::vector<std::string> nodes = nodes_.empty() ? split(status(*first, "incoming_addresses"), ',') : nodes_;
    std::erase_if(nodes, [](const std::string& each) { return each.empty() || each == "AUTO"; });
    const auto hosts = with_ports(nodes);
    if (!hosts) return hosts.error();
    std::set<std::string> seen{identity(*first)};
    for (const std::string& host : *hosts)
      if (auto* const other = connect(host)) {
        if (!is_galera_ || status(*other, "cluster_state_uuid") != status(*first, "cluster_state_uuid"))
          error_.note({Errc::refused, host + " is not in one Galera cluster with the source"});
        if (!seen.insert(identity(*other)).second) servers_.pop_back();
      }
    if (const auto arbitrators = first->attempt("SELECT 1 FROM mysql.wsrep_cluster_members WHERE node_name = 'garb'"))
      size -= std::min(size, arbitrators->rows.size());
    if (is_galera_ && (seen.size() < size || status(*first, "cluster_status") != "Primary"))
      error_.note({Errc::refused, fmt::format("all {} nodes of the Galera cluster must be connected. If they are, name "
                                              "them: --nodes HOST,HOST,HOST",
                                              size)});
    const bool has_begun = !own_.tables.read(mysql::StepList::reopening).empty();  // then the closure has set it
    for (auto& [host, server] : servers_) {
      if (is_replicating(server))
        error_.note({Errc::refused, host + " is a replica: stop the writers of its primary, and then its replication"});
      if (!has_begun && server.ask("SHOW GLOBAL VARIABLES LIKE 'super_read_only'").text(0, "Value") == "ON")
        error_.note({Errc::refused, host + " cannot lock its accounts: run SET GLOBAL super_read_only = OFF there"});
    }
    return error_.result();
  }

  /// Scheduled events are taken over as the followed node has them. Call check() first.
  Result<void> note_events() {
    const auto running = [](mysql::Dialogue& server) {
      return server
          .ask(
              "SELECT CONCAT(EVENT_SCHEMA, '.', EVENT_NAME) FROM information_schema.EVENTS WHERE STATUS = "
              "'ENABLED' AND @@global.event_scheduler = 'ON'")
          .rows;
    };
    if (!is_galera_) return {};
    const auto followed = running(servers_.front().second);
    for (auto& [host, server] : servers_)
      for (const auto& event : running(server))
        if (std::ranges::count(followed, event) == 0)
          say(
              fmt::format("Note: the event {} runs on {}, which is not the followed node. To run it here, enable it "
                          "and event_scheduler after the cutover.\n",
                          without_controls(event.at(0).value_or("")), host));
    return error_.result();
  }

  Result<void> close() {
    if (const auto checked = check(); !checked) return checked;
    std::map<std::string, mysql::Closure> plans;
    for (auto& [host, server] : servers_) plans[host] = plan_closure(server, own_.server.settings, false);
    if (error_.is_set()) return error_.result();
    for (const auto& [host, plan] : plans)
      own_.tables.add(
          mysql::StepList::reopening,
          {.text = join(plan.accounts, std::string(1, '\0')), .context = join(plan.variables, " "), .schema = host});
    if (own_.session.error.is_set()) return own_.session.error.result();
    for (auto& [host, server] : servers_) {
      server.script(plans[host].closing());
      end_client_sessions(server, own_.server.settings, false);
    }
    if (is_galera_) servers_.front().second.script("SET wsrep_sync_wait = 1; BEGIN; COMMIT");
    return error_.result();
  }

  /// The server's user can change the stored steps, so they must not choose who gets the administrator's password.
  Result<void> reopen() {
    // Those that answer are opened in any case. If that is all of Galera's members, any other step is for a node that
    // has left, and gets the accounts when it returns.
    const mysql::ReplaySteps steps = own_.tables.read(mysql::StepList::reopening);
    std::set<std::string> members;
    if (check() && is_galera_)
      for (const auto& [host, server] : servers_) members.insert(host);
    const bool has_all_members = !members.empty() && std::ranges::all_of(members, [&](const std::string& host) {
      return std::ranges::count(steps, host, &mysql::ReplayStep::schema) > 0;
    });
    mysql::FirstError first;
    for (const mysql::ReplayStep& step : steps) {
      error_ = {};
      if (has_all_members && !members.contains(step.schema))
        say(fmt::format("Note: {} is not among the connected nodes. If its server runs, restart it to end read_only.\n",
                        without_controls(step.schema)));
      else if (!hosts_.contains(step.schema))
        error_.note({Errc::refused, fmt::format("if {} is a node of the source, name it with --nodes", step.schema)});
      else if (auto* const server = connect(step.schema))
        reopen_server(*server, {split(step.text, '\0'), words(step.context)}, own_.server.settings);
      if (error_.is_set()) first.note(error_.result().error());
    }
    if (first.is_set()) return first.result();
    own_.tables.remove(mysql::StepList::reopening);
    return own_.session.error.result();
  }

 private:
  mysql::Dialogue* connect(const std::string& host) {
    hosts_.insert(host);
    auto opened = connect_to_source(access_, host, own_.server.settings.product);
    if (!opened) {
      error_.note(opened.error());
      return nullptr;
    }
    mysql::Dialogue& server = servers_.emplace_back(host, mysql::Dialogue{std::move(*opened), error_}).second;
    server.ask("SET NAMES utf8mb4, lock_wait_timeout = 3");  // a statement must not take effect after it was given up
    return &server;
  }

  OwnPrimary& own_;
  const std::vector<std::string> nodes_;
  mysql::SourceAccess access_ = own_.tables.access(own_.server.settings);
  mysql::FirstError error_;
  std::list<std::pair<std::string, mysql::Dialogue>> servers_;  // the first one is followed
  std::set<std::string> hosts_;                                 // that the administrator or the source has named
  bool is_galera_ = false;
};

/// Shows the stages of a cutover, and limits how long it may wait.
struct CutoverWatch {
  FollowStage shown = FollowStage::following;
  Time since = boot_time(), faultless = since;
  std::optional<Time> closed = {};

  Result<void> wait(const mysql::FollowState& state) {
    static const std::map<FollowStage, std::string_view> words{
        {FollowStage::comparing, "comparing all rows, while the source serves"},
        {FollowStage::closing, "closing the source"},
        {FollowStage::draining, "waiting for its last write"},
        {FollowStage::opening, "opening this database"}};
    const Time now = boot_time();
    if (std::exchange(shown, state.stage) != state.stage) say(fmt::format("  - {}\n", words.at(shown)));
    if (state.progress.fault.empty()) faultless = now;
    if (!closed && shown >= FollowStage::closing) closed = now;
    if (InterruptMark::is_set()) return Error{Errc::refused, "interrupted"};
    if (now - faultless > follower_fault_max) return Error{Errc::refused, state.progress.fault};
    if (closed && shown < FollowStage::opening ? now - *closed > source_closed_max : now - since > 24h)
      return Error{Errc::timeout, "that step takes too long"};
    pause_for(20ms, never);
    return {};
  }
};

Result<void> forget_source(OwnPrimary& own, const std::string& resource) {
  own.tables.drop();
  return own.session.error.is_set() ? own.session.error.result() : set_parameter(resource, "source_secret", "");
}

/// Says what a forced cutover keeps, and sets `until_s`.
Result<void> announce_loss(mysql::FollowState& state, const std::string& until) {
  const mysql::FollowProgress& progress = state.progress;
  const auto target = mysql::parse_target(until);
  if (!target || !target->gtid.empty())
    return Error{Errc::invalid, "--until needs a time such as '2027-01-31 14:05:00'"};
  if (!until.empty() && state.stage != FollowStage::opening &&
      (state.delay_s == 0 || target->time_s <= progress.applied_s))
    return Error{Errc::refused,
                 fmt::format("this database has already applied the writes up to {}",
                             mysql::time_in_words(state.delay_s == 0 ? progress.as_of_s : progress.applied_s))};
  const std::int64_t age_s = std::time(nullptr) - progress.as_of_s;
  if (until.empty() && progress.fault.empty() && std::abs(age_s) <= source_is_alive_s)
    return Error{Errc::refused,
                 fmt::format("the source has answered {} s ago. Without --force, no write is lost", age_s)};
  state.until_s = target->time_s;
  const auto position = mysql::parse_source_position(progress.position).value_or(mysql::SourcePosition());
  if (!until.empty() && state.until_s <= progress.as_of_s)
    say(fmt::format("This database will have the writes from before {}.\n", mysql::time_in_words(state.until_s)));
  else
    say(fmt::format(
        "This database has every write up to {}, which is {} ago. Its position in the source's log is {}.\n",
        mysql::time_in_words(progress.as_of_s), mysql::age_words(age_s),
        position.gtids.empty() ? fmt::format("{}:{}", position.place.file, position.place.position)
                               : to_string(position.gtids)));
  if (const std::string defect = report_of(state).defect; !defect.empty()) say(fmt::format("But {}.\n", defect));
  say(fmt::format("LATER WRITES ARE LOST. Make sure that no client uses the source any more{}.\n",
                  state.source_is_cluster ? ": it closes itself only when this machine can reach it" : ""));
  return {};
}

/// Says what the applications will miss here.
Result<void> note_differences(OwnPrimary& own, const std::string& resource) {
  const auto accounts = login_accounts(own.server);
  if (!accounts) return accounts.error();
  for (const auto& row : *accounts)
    if (has({"localhost", "127.0.0.1"}, row.at(1)) && !has(own_users(own.server.settings), row.at(0)))
      say(fmt::format("Note: the account {}@{} cannot log in from another machine.\n", without_controls(row[0]),
                      row[1]));
  mysql::ServerVariables its;
  for (const mysql::ReplayStep& each : own.tables.read(mysql::StepList::settings)) its[each.schema] = each.text;
  for (const auto& [name, value] : missing_settings(its, variables_of(own.session), own.server.settings.product)) {
    const std::string setting = name + "=" + sql_literal(without_controls(value));
    say(fmt::format("Note: to behave like the source, {}\n",
                    mysql::check_settable(name, value)
                        ? fmt::format("run: systole config set {}.server.{} --yes", resource, setting)
                        : "add this to each node's my.cnf, and run 'systole mysql restart': " + setting));
  }
  return {};
}

Result<int> conclude_cutover(OwnPrimary& own, const std::string& resource, bool was_forced) {
  auto state = own.tables.load();
  for (const Time end = boot_time() + 3s; state && state->stage != FollowStage::done && pause_for(50ms, end);)
    state = own.tables.load();
  if (!state) return state.error();
  SocketLink daemon;
  control::report_request(daemon, {wire::RequestEvent::Stage::done, "cutover", "", "", was_forced ? "by force" : ""},
                          resource);
  if (!state->source_is_cluster) say("Then stop the old server, and disable its service.\n");
  if (!state->progress.defect.empty())
    return Error{
        Errc::refused,
        "some privileges or scheduled events are missing, whose statements are in the table systole.source_steps: " +
            state->progress.defect};
  const auto forgotten = state->stage == FollowStage::done ? forget_source(own, resource) : Result<void>();
  return forgotten ? Result<int>(exit_code::ok) : forgotten.error();
}

/// While the command was away, an administrator may have opened the old server for the applications.
Result<void> confirm_closure(OwnPrimary& own, const mysql::FollowState& state) {
  mysql::FirstError error;
  mysql::SourceAccess access = own.tables.access(own.server.settings);
  auto source = mysql::SourceServer::connect(access, own.server.settings.product, error);
  const auto taken = mysql::parse_source_position(state.progress.position).value_or(mysql::SourcePosition());
  const auto is_unchanged =
      source ? error.result(source->is_read_only() && !is_before(taken.place, source->committed().place))
             : source.error();
  if (is_unchanged && *is_unchanged) return {};
  return Error{Errc::refused,
               fmt::format("THIS DATABASE MAY LACK WRITES: it takes over, but the old server {}. If no application has "
                           "written there since, stop that server, and run 'systole mysql cutover --force --yes'. If "
                           "they write only there, remove this cluster, and move in again",
                           is_unchanged ? "was opened again" : "cannot be asked (" + is_unchanged.error().what + ")")};
}

Result<int> cut_over(OwnPrimary& own, const std::string& resource, const SourceOptions& options, bool yes) {
  auto state = own.tables.load();
  if (!state) return state.error();
  if (state->stage == FollowStage::copying)
    return Error{Errc::refused, "the copy is not complete: see 'systole status'"};
  const bool is_decided =
      state->stage >= FollowStage::open || (state->stage == FollowStage::opening && options.until.empty());
  const bool has_concluded = state->stage == FollowStage::done && !state->progress.defect.empty();
  if (is_decided && !has_concluded && !state->source_is_cluster && !options.forces)
    if (const auto confirmed = confirm_closure(own, *state); !confirmed) return confirmed.error();
  const bool forces = options.forces && !is_decided;
  std::optional<OldServers> old;
  if (!state->source_is_cluster && !forces && !is_decided) old.emplace(own, options.addresses);
  CutoverWatch watch;
  mysql::Cutover cutover(own.tables, {[&] { return old.value().close(); }, [&] { return old.value().reopen(); },
                                      [&](const mysql::FollowState& now) { return watch.wait(now); }});
  const char* const reopens =
      state->source_is_cluster ? ". If the source was closed, it opens when it hears of that" : "";
  if (options.cancels) {
    if (const auto cancelled = cutover.cancel(); !cancelled) return cancelled.error();
    say(fmt::format("No cutover is under way now{}.\n", reopens));
    return exit_code::ok;
  }
  if (!forces && state->stage == FollowStage::following && !state->progress.fault.empty())
    return Error{Errc::refused,
                 fmt::format("this database does not follow its source: {}. If the source is lost, add --force",
                             state->progress.fault)};
  if (const auto ready = forces ? announce_loss(*state, options.until) : old ? old->check() : Result<void>(); !ready)
    return ready.error();
  if (!forces && !yes)
    say("The cutover:\n" +
        numbered({"all rows are compared with the source, which still serves its clients",
                  "the source's accounts are locked, and its clients are disconnected",
                  "when the last write has arrived, clients can write here, and scheduled events run"}));
  if (state->delay_s > 0 && options.until.empty())
    say("All delayed writes are applied first, even if it then fails.\n");
  if (const auto noted = note_differences(own, resource); !noted) return noted.error();
  if (const auto noted = old ? old->note_events() : Result<void>(); !noted) return noted.error();
  if (!yes) return end_dry_run("cutover");
  const InterruptMark mark;
  const TerminalMayGo terminal;
  // A reader's lock could hold the follower up.
  if (state->stage < FollowStage::open) end_client_sessions(own.session, own.server.settings, true);
  auto done = forces ? own.tables.change_stage(*state, FollowStage::opening) : Result<void>();
  if (done) done = cutover.run();
  if (!done) return Error{done.error().code, done.error().what + (forces ? "" : reopens)};
  const std::chrono::duration<double> pause = boot_time() - watch.closed.value_or(boot_time());
  say(fmt::format("\nThis database accepts writes{}. Give the applications its address.\n",
                  forces || is_decided ? "" : fmt::format(", after a pause of {:.1f} s", pause.count())));
  return conclude_cutover(own, resource, forces);
}

struct Ways {
  std::string token;                 // its part with the hosts and the fingerprints
  std::vector<std::string> servers;  // see mysql::server_known_as()
};

Result<Ways> ways_to_cluster(const OwnServer& server, const std::string& resource, std::vector<std::string> hosts) {
  Log log;
  const ClusterSeen seen = check_cluster({}, SetupNames{resource}, log);
  if (!seen.answers) return Error{Errc::not_connected, join(seen.faults, "; ")};
  const bool uses_nodes = hosts.empty();
  const mysql::PeerTls peers(agents::paths_from(process_environment()), resource);
  std::vector<std::string> fingerprints, servers;
  for (const std::string& node : seen.cib.databases) {
    const auto login = replication_login_at(node, SetupNames{resource}, server);
    if (!login) return login.error();
    if (!login->tls.encrypts()) return Error{Errc::refused, fmt::format("the server on {} offers no TLS", node)};
    const auto known = mysql::server_known_as({node, login->host}, peers);
    if (!known) return known.error();
    servers.push_back(*known);
    if (uses_nodes) hosts.push_back(login->host);
    if (login->tls.ca.empty() || login->tls.ca == server.settings.tls.ca) continue;
    const auto fingerprint = sql::fingerprint_of(login->tls.ca);
    if (!fingerprint) return fingerprint.error();
    fingerprints.push_back(*fingerprint);
  }
  const auto all = with_ports(hosts, server.settings.replication_port);
  if (!all) return all.error();
  return Ways{join(*all, ",") + "/" + (fingerprints.size() == servers.size() ? join(fingerprints, ",") : ""), servers};
}

Result<int> invite_remote(OwnPrimary& own, const std::string& resource, const SourceOptions& options) {
  const std::string& name = options.remote;
  if (name.size() > 16 || !mysql::is_host(name) || name.contains(':'))
    return Error{Errc::invalid, "the name of a remote copy has up to 16 letters, digits, - _ and ."};
  if (const auto state = own.tables.load();
      state ? state->stage < FollowStage::open : state.error().code != Errc::not_found)
    return state ? Error{Errc::refused, "this database is a copy itself, until 'systole mysql cutover'"}
                 : state.error();
  if (const auto node = query_cib(fmt::format("//nodes/node[@uname='{}']", name));
      node || node.error().code != Errc::not_found)
    return node ? Error{Errc::exists, name + " is the name of a node"} : node.error();
  const auto delay = parse_delay(options.delay);
  const auto ways = delay ? ways_to_cluster(own.server, resource, options.addresses) : delay.error();
  const auto known = ways ? parameter_of(resource, "remote_copies") : ways.error();
  const auto password = known ? mysql::new_password() : known;
  if (!password) return password.error();
  mysql::Remotes remotes(own.session, own.server.settings);
  remotes.add(name, *password, *own.server.release, ways->servers);
  const std::int64_t delay_s = options.delay.empty() ? remotes.delay_of(name) : *delay;  // a copy cannot change it
  const bool is_new = !has(words(*known), name);
  auto done = own.session.error.result();
  if (done && is_new) done = set_parameter(resource, "remote_copies", join(words(*known + " " + name), " "));
  if (!done) return done.error();
  const std::string& token = ways->token;
  say(fmt::format(
      "On {}, which must reach {}:\n\n  systole init --database none --from {}/{}{}{}\n\n"
      "It asks for this password, which works once, within {} hours. Keep it as secret as the data.\n\n  {}\n",
      is_new ? fmt::format("a machine with an empty {}", own.server.version) : name + ", whose old password is void",
      token.substr(0, token.find('/')), name, token, token.ends_with('/') ? " --from-ca FILE" : "",
      delay_s > 0 ? fmt::format(" --delay {}s", delay_s) : "", mysql::remote_invitation_lasts.count(), *password));
  return exit_code::ok;
}

Result<int> dismiss_remote(OwnPrimary& own, const std::string& resource, std::vector<std::string> all,
                           const std::string& name) {
  mysql::Remotes(own.session, own.server.settings).remove(name);
  std::erase(all, name);
  const auto done = own.session.error.is_set() ? own.session.error.result()
                                               : set_parameter(resource, "remote_copies", join(all, " "));
  if (done)
    say(
        fmt::format("{} is removed. Its machine still has the data. If you distrust it, run 'systole mysql password', "
                    "and change the passwords of the applications.\n",
                    name));
  return done ? Result<int>(exit_code::ok) : done.error();
}

}  // namespace

int mysql_cutover(const std::string& resource, const SourceOptions& options, bool yes) {
  return conclude_command(on_primary(resource, [&](OwnPrimary& own) { return cut_over(own, resource, options, yes); }));
}

int reseed_from_source(const std::string& resource, bool yes) {
  return conclude_command(on_primary(resource, [&](OwnPrimary& own) -> Result<int> {
    const auto state = own.tables.load();
    if (!state) return state.error();
    if (state->stage > FollowStage::following) return Error{Errc::refused, "a cutover has begun"};
    // From the stage `copying` on, the old data can no longer take over.
    mysql::SourceAccess access = own.tables.access(own.server.settings);
    auto source = mysql::SourceServer::connect(access, own.server.settings.product, own.session.error);
    const auto tables = source ? own.session.error.result(list_tables(source->session)) : source.error();
    if (!tables) return tables.error();
    say("ALL DATA HERE IS DROPPED, and copied from the source again. Until that is complete, it cannot take over.\n");
    if (!yes) return end_dry_run("reseed");
    const auto begun = own.tables.change_stage(*state, FollowStage::copying);
    return begun ? Result<int>(exit_code::ok) : begun.error();
  }));
}

int add_remote(const SourceOptions& options) {
  const auto all = recorded_databases();
  if (!all || all->size() != 1)
    return conclude_command(all ? Error{Errc::refused, "a remote copy needs a cluster with one database"}
                                : all.error());
  return conclude_command(
      on_primary(all->front(), [&](OwnPrimary& own) { return invite_remote(own, all->front(), options); }));
}

std::optional<int> remove_remote(const std::string& name, bool yes) {
  const auto databases = recorded_databases();
  if (!databases) return std::nullopt;  // the removal of a member says why the cluster does not answer
  for (const std::string& resource : *databases) {
    const auto remotes = parameter_of(resource, "remote_copies");
    const auto secret = remotes ? parameter_of(resource, "source_secret") : remotes;
    const auto source = secret && !secret->empty() ? parameter_of(resource, "source") : secret;
    if (!source) return conclude_command(source.error());
    if (name.empty() || (name != *source && !has(words(*remotes), name))) continue;
    return conclude_command(on_primary(resource, [&](OwnPrimary& own) -> Result<int> {
      if (name == *source)
        if (const auto state = own.tables.load();
            state ? state->stage < FollowStage::open : state.error().code != Errc::not_found)
          return state ? Error{Errc::refused, "this database follows it until 'systole mysql cutover'"} : state.error();
      say(name == *source
              ? "If the former source returns, nothing will close it any more.\n"
              : "The copy loses its account. If it has taken over, THIS DATABASE ACCEPTS WRITES AGAIN, too.\n");
      if (!yes) say("Nothing was changed. To do it, add --yes.\n");
      if (!yes) return exit_code::needs_force;
      if (name != *source) return dismiss_remote(own, resource, words(*remotes), name);
      const auto forgotten = forget_source(own, resource);
      return forgotten ? Result<int>(exit_code::ok) : forgotten.error();
    }));
  }
  return std::nullopt;
}

}  // namespace systole::tools
