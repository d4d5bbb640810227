// SPDX-License-Identifier: GPL-2.0-or-later
// The program systole: command line and main(). The same executable is cibadmin and, for a CIB in a
// file, crm_attribute and crm_master.
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <array>
#include <cstdlib>
#include <map>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/cib_file.hpp"
#include "common/client/daemon_link.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/multicall/multicall.hpp"
#include "common/os/local_time.hpp"
#include "compat/pacemaker/tools/arguments.hpp"
#include "health/status.hpp"
#include "services/control/commands.hpp"
#include "services/control/what_if.hpp"
#include "tools/agent/verbs.hpp"
#include "tools/cluster/alert_and_web.hpp"
#include "tools/cluster/change_settings.hpp"
#include "tools/cluster/config_command.hpp"
#include "tools/cluster/fence.hpp"
#include "tools/cluster/init.hpp"
#include "tools/cluster/members.hpp"
#include "tools/cluster/pair_setup.hpp"
#include "tools/cluster/reboot.hpp"
#include "tools/cluster/standing_invitation.hpp"
#include "tools/help/command_line.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/report/report.hpp"
#include "tools/resources/add.hpp"
#include "tools/status/commands.hpp"

namespace {

using namespace systole;
using namespace systole::tools;

constexpr Duration watch_interval = 1s;

void pause(Duration duration) {
  ::poll(nullptr, 0, static_cast<int>(to_ms(duration)));
}

/// If SYSTOLE_RUNDIR selects another daemon, its cluster.conf is unknown.
Result<config::ClusterConf> read_own_conf() {
  if (std::getenv("SYSTOLE_RUNDIR") != nullptr) return Error{Errc::not_found, "another daemon's configuration"};
  return config::read_cluster_conf(std::string(config::default_cluster_conf));
}

void check_cluster_conf(health::StatusView& view) {
  const auto file = read_own_conf();
  if (!file && file.error().code == Errc::invalid)
    view.findings.add({health::Kind::configuration_problem, view.cluster.self, "",
                       "crmd would not start again: " + file.error().what});
  if (!file) return;
  if (std::string unread = health::unread_nodes(*file, view.cluster); !unread.empty())
    view.findings.add({health::Kind::configuration_problem, view.cluster.self, "", std::move(unread)});
}

/// Adds to the cluster's status what only this machine's files show.
Result<health::StatusView> status_here(DaemonLink& daemon) {
  const auto situation = control::gather_situation(daemon);
  if (!situation) return situation.error();
  health::StatusView view = health::make_status(*situation);
  check_cluster_conf(view);
  for (std::string& problem : missing_tools(situation->configuration, {}))
    view.findings.add({health::Kind::configuration_problem, view.cluster.self, "", std::move(problem)});
  return view;
}

int status(ToolContext& context, bool json, bool watch, bool verbose) {
  const bool terminal = ::isatty(STDOUT_FILENO) == 1;
  for (;;) {
    const auto view = status_here(*context.daemon);
    std::string text;
    int code = 0;
    if (view) {
      text = json ? health::status_json(*view) : health::status_text(*view, terminal, verbose);
      code = view->exit_code();
    } else if (!watch) {
      if (const auto file = read_own_conf(); !file && file.error().code == Errc::invalid)
        context.err += fmt::format("systole: {}\n", file.error().what);
      constexpr int unknown = 3;  // 1 would say that the cluster has a problem
      code = fail(context, "systole", view.error());
      return code == exit_code::error ? unknown : code;
    } else {
      text = fmt::format("systole: {}\n", view.error().what);
    }
    if (watch && terminal) own_console().out("\033[H\033[2J");
    own_console().out(without_controls(text, "\n\033"));  // the escapes are our colours: XML cannot contain any
    if (!watch) return code;
    pause(watch_interval);
  }
}

/// The options of all commands. Only those of the chosen one are used.
struct Command {
  bool json = false, watch = false, verbose = false, off = false;
  std::string resource, node, key_file = "/etc/systole/authkey";
  control::MoveOptions move;
  control::StandbyOptions standby;
  int move_lasts_s = 0;
  AddOptions add;
  VerifyOptions verify;
  int timeout_s = 120;
  bool add_key = false, use_new_key = false, drop_old_keys = false, witness_keys = false;
  InitOptions init;
  InviteOptions invite;
  JoinOptions join;
  OneCommandOptions setup;
  ConfigOptions config;
  RebootOptions reboot;
  bool yes = false, serve = false, rotate_key = false;
  AgentOptions agent;
  MysqlOptions mysql;
  int deadtime_ms = 1000, expires_after_s = 900;
  control::WhatIfOptions what_if;
  std::string quorum;
  EventsOptions events;
  ReportOptions report;
  AlertOptions alert;
  FenceOptions fence;
  std::string web_listens = "*";
};

/// Every option is a step; they happen in the given order.
void describe_simulate(CLI::App& app, Command& command) {
  auto* const simulate = app.add_subcommand(
      "simulate", "show step by step what the cluster would do after certain events; changes nothing");
  simulate->add_option("--cib", command.what_if.cib_file,
                       "start from this CIB file instead of the running cluster's CIB");
  simulate
      ->add_option("--quorum", command.quorum,
                   "whether the cluster has quorum, regardless of the events (default: the current state)")
      ->check(CLI::IsMember({"yes", "no"}));
  const auto step = [&](const char* name, control::Step::What what, const char* type, const char* help) {
    simulate
        ->add_option_function<std::vector<std::string>>(
            name,
            [&command, what](const std::vector<std::string>& values) {
              for (const std::string& value : values) command.what_if.steps.push_back({what, value});
            },
            help)
        ->type_name(type)
        ->trigger_on_parse()
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
        ->expected(1);
  };
  step("--node-dies", control::Step::What::node_dies, "NODE", "the node loses power");
  step("--node-leaves", control::Step::What::node_leaves, "NODE", "the node is shut down");
  step("--node-returns", control::Step::What::node_returns, "NODE",
       "the node comes back online, with no resources running");
  step("--resource-fails", control::Step::What::resource_fails, "RESOURCE[@NODE]",
       "the monitor finds that the resource is not running");
  step("--attribute", control::Step::What::attribute, "NODE:NAME=VALUE",
       "a node attribute changes, as in n2:master-db=100");
  step("--apply", control::Step::What::apply, "FILE", "the configuration is replaced by the one in this CIB file");
  step("--after", control::Step::What::time_passes, "TIME",
       "this much time passes, as in 10min; failures expire according to failure-timeout");
}

void describe_alert(CLI::App& app, AlertOptions& options) {
  auto* const alert = app.add_subcommand("alert", "send mails or webhooks when something happens");
  alert->require_subcommand(1);
  auto* const add = alert->add_subcommand("add", "add a recipient, who gets one message for each incident");
  add->add_option("recipient", options.recipient, "a mail address, or the URL of a webhook")->required();
  add->add_option("--smtp", options.smtp, "the mail server, as in smtp://mail.example.org:587 (default: sendmail)");
  add->add_option("--from", options.from, "the sender's address");
  alert->add_subcommand("remove", "remove a recipient")
      ->add_option("recipient", options.recipient, "the address or URL")
      ->required();
  alert->add_subcommand("list", "print the recipients");
  alert->add_subcommand("test", "send a test message to all of them");
}

int alert(const CLI::App& verb, const AlertOptions& options, ToolContext& context) {
  const std::string what = verb.get_subcommands().front()->get_name();
  if (what == "add") return add_recipient(context, options);
  if (what == "remove") return remove_recipient(context, options.recipient);
  return what == "test" ? test_alerts(context) : list_recipients(context);
}

void describe_fence(CLI::App& app, FenceOptions& options) {
  auto* const fence = app.add_subcommand("fence", "set up devices that switch a failed node off");
  fence->require_subcommand(1);
  fence->callback([fence, &options] { options.verb = fence->get_subcommands().front()->get_name(); });
  auto* const add = fence->add_subcommand("add", "add or replace the device of a node, and test it");
  fence->add_subcommand("test", "ask the devices whether each node has power; changes nothing");
  fence->add_subcommand("enable", "test the devices, then let the cluster use them");
  auto* const reboot = fence->add_subcommand("reboot", "switch a node off and on again");
  auto* const off = fence->add_subcommand("off", "switch a node off");
  for (auto* const verb : {add, reboot, off, fence->add_subcommand("on", "switch a node on")})
    verb->add_option("node", options.node, "the node")->required();
  for (auto* const verb : {reboot, off})
    verb->add_flag("--yes", options.yes, "do it; otherwise the command only says what it would do");
  add->add_option("agent", options.agent, "the fence agent, such as fence_ipmilan")->required();
  add->add_option("parameters", options.parameters, "NAME=VALUE, as in the agent's manual page");
}

void describe_web(CLI::App& app, std::string& listens) {
  auto* const web = app.add_subcommand("web", "turn the web page on or off");
  web->require_subcommand(1);
  web->add_subcommand("enable", "turn it on, on all nodes")
      ->add_option("--listen", listens, "only on this address, as in 192.0.2.1:7630 (default: all, port 7630)");
  web->add_subcommand("disable", "turn it off");
}

void describe_paths(CLI::App& verb, FoundingPaths& paths) {
  verb.add_option("--config", paths.config,
                  "the cluster configuration file; the key and the initial CIB are in the same directory")
      ->capture_default_str();
  verb.add_option("--state-dir", paths.state_directory,
                  "the directory in which crmd stores the CIB; it must not contain data of another cluster")
      ->capture_default_str();
}

void describe_members(CLI::App& app, CLI::App& init, CLI::App& join, Command& command) {
  OneCommandOptions& setup = command.setup;
  auto* const database =
      init.add_option("--database", setup.database,
                      "also start the cluster, hand this machine's database over to it with this address for clients "
                      "(ADDRESS/PREFIX, or 'none'), and invite the other machines");
  database->excludes("--config", "--state-dir");
  init.add_flag("--fix", setup.fix, "apply the cures of 'systole mysql check' without asking")->needs(database);
  init.add_option("--backup-to", setup.backup["to"], "the directory for backups on each node, or 'none'")
      ->needs(database);
  init.add_option("--backup-at", setup.backup["at"], "the time of the daily backup (default: 03:00)")->needs(database);
  init.add_option("--backup-keep", setup.backup["keep"], "for how many days backups are kept (default: 7)")
      ->needs(database);
  auto* const from =
      init.add_option(
              "--from", setup.source.from,
              "fill the empty database from a running server (USER@HOST[:PORT]; the password is asked for) or from a "
              "cluster (the token of 'node add --remote'), and follow that until 'systole mysql cutover'")
          ->needs(database);
  init.add_option("--from-ca", setup.source.ca,
                  "the certificate of the source or of its authority, or 'none' on a trusted network")
      ->needs(from);
  join.add_flag("--witness", setup.witness, "join as a witness, which votes but runs no resources");
  join.add_flag("--discard-data", setup.discard_data, "move a datadir that contains databases aside");
  join.add_flag("--later", setup.later)->group("");
  join.add_option("--timeout", setup.timeout_s, "seconds to wait for the inviting node")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  auto* const node = app.add_subcommand("node", "add or remove members of the running cluster");
  node->require_subcommand(1);
  auto* const add = node->add_subcommand("add", "print the commands with which a node and a witness can join");
  add->add_flag("--serve", command.serve)->group("");
  auto* const remote =
      add->add_option("--remote", setup.source.remote, "print the command for a copy at another site, with this name")
          ->expected(0, 1)
          ->default_str("remote");
  add->add_option("--address", setup.source.addresses,
                  "HOST[:PORT] at which the copy reaches the database (default: that of each node); can be repeated")
      ->needs(remote);
  for (const auto& [verb, needed] : {std::pair(&init, from), {add, remote}})
    verb->add_option("--delay", setup.source.delay, "the copy applies each write so much later, such as 6h")
        ->needs(needed);
  auto* const remove = node->add_subcommand("remove", "take a node, a witness or a remote copy out of the cluster");
  remove->add_option("node", command.node, "its name")->required();
  remove->add_flag("--yes", command.yes, "do it; otherwise the command only says what it would do");
  node->add_subcommand("secret", "print a random secret for --secret");
  for (auto* const verb : {&init, add})
    verb->add_option("--secret", setup.secret,
                     "the token is ADDRESS/SECRET ('-': read it from standard input; default: a random one)");
  for (auto* const verb : {&init, &join, add}) verb->add_flag("--json", setup.json, "print the result as JSON");
  for (const char* const option : {"--secret", "--json"}) init.get_option(option)->needs(database);
  remote->excludes("--secret", "--json");
  describe_config(app, command.config);
}

void describe_founding(CLI::App& app, Command& command) {
  config::Founding& founding = command.init.founding;
  auto* const init = app.add_subcommand("init", "create a cluster with this machine as its first node");
  founding.cluster_name = "systole";
  init->add_option("--name", founding.cluster_name, "name of the cluster")->capture_default_str();
  init->add_option("--address", founding.addresses, "the address of this machine; one for each link")
      ->delimiter(',')
      ->allow_extra_args(false);
  init->add_option("--node", founding.node_name, "name of this node (default: the host name)");
  init->add_option("--mode", founding.mode, "which nodes continue when the nodes lose contact with each other")
      ->check(CLI::IsMember({"none", "ping", "fencing", "witness", "majority"}))
      ->capture_default_str();
  init->add_option("--ping-target", founding.ping_targets,
                   "for mode ping: the router, or another machine that answers pings")
      ->delimiter(',')
      ->allow_extra_args(false);
  init->add_option("--deadtime", command.deadtime_ms, "milliseconds of silence after which a node is considered dead")
      ->transform(CLI::AsNumberWithUnit(std::map<std::string, int>{{"ms", 1}, {"s", 1000}}).description(""))
      ->check(CLI::Range(100, 600'000))
      ->capture_default_str();
  init->add_option("--port", founding.port, "the UDP port for communication between the nodes")
      ->check(CLI::Range(1, 65535))
      ->capture_default_str();
  describe_paths(*init, command.init.paths);
  auto* const invite = app.add_subcommand("invite", "let another machine join; prints the line to run there");
  invite->add_flag("--witness", command.invite.witness,
                   "invite a witness, which votes and stores the configuration, but runs no resources");
  invite->add_option("--again", command.invite.again,
                     "invite a node that is already in cluster.conf but has lost its files");
  invite->add_option("--address", command.invite.address,
                     "the address of this machine on which to wait (default: ring0_addr)");
  invite->add_option("--port", command.invite.port, "the TCP port on which to wait (default: the cluster's port + 1)")
      ->check(CLI::Range(1, 65535));
  invite->add_option("--wait", command.expires_after_s, "seconds until the invitation expires")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  invite->add_option("--node", command.invite.node, "name of this node");
  describe_paths(*invite, command.invite.paths);
  auto* const join = app.add_subcommand("join", "make this machine a node of the cluster that invited it");
  join->add_option("token", command.join.token,
                   "as the inviting node has printed it ('-': read it from standard input)")
      ->required();
  join->add_option("--name", command.join.name, "name of this node (default: the host name)");
  join->add_option(
          "--address", command.join.addresses,
          "the address of this machine; one for each link (default: the one from which it connects to the host)")
      ->delimiter(',')
      ->allow_extra_args(false);
  describe_paths(*join, command.join.paths);
  describe_members(app, *init, *join, command);
  join->add_flag("--files-only", command.join.files_only, "for 'systole invite': fetch the files, but start nothing")
      ->excludes("--json", "--discard-data", "--timeout");
  join->get_option("--config")->needs("--files-only");
}

/// Returns the command `remove`.
CLI::App* describe_add(CLI::App& app, Command& command) {
  AddOptions& add = command.add;
  auto* const verb = app.add_subcommand("add", "add a resource that the cluster keeps running");
  verb->require_subcommand(1);
  auto* const address = verb->add_subcommand("address", "an IP address that the cluster keeps active on one node");
  address->add_option("address", add.what, "ADDRESS[/PREFIX]")->required();
  auto* const service = verb->add_subcommand("service", "a systemd service or an init script");
  service->add_option("service", add.what, "its name, as in 'systemctl status NAME'")->required();
  auto* const agent = verb->add_subcommand("agent", "any OCF resource agent");
  agent->add_option("type", add.what, "ocf:PROVIDER:TYPE")->required();
  agent->add_option("parameters", add.parameters, "NAME=VALUE; 'systole agent info' lists them");
  for (auto* const each : {address, service, agent}) {
    each->add_option("--name", add.name, "the name of the resource (default: derived from the first argument)");
    each->add_option("--timeout", command.timeout_s, "seconds to wait until it runs")->capture_default_str();
  }
  auto* const with = address->add_option("--with", add.with, "run where this resource runs (a database: its primary)");
  address
      ->add_option("--readers", add.readers,
                   "for clients that only read this database: active on a replica's node if possible")
      ->excludes(with);
  address->add_option("--nic", add.nic, "the network interface (default: the one with an address in the same network)");
  for (auto* const each : {service, agent}) {
    each->add_option("--with", add.with, "run where this resource runs (a database: its primary)");
    each->add_flag("--everywhere", add.everywhere, "run it on every node");
    each->add_flag("--guardian-can-stop", add.guardian_can_stop,
                   "what outlasts its processes does no harm, so it may fail over without fencing");
  }
  auto* const remove = app.add_subcommand("remove", "stop a resource and take it out of the configuration");
  remove->add_option("resource", command.resource, "the resource")->required();
  return remove;
}

/// The commands that change nothing.
void describe_queries(CLI::App& app, Command& command) {
  auto* const status = app.add_subcommand("status", "show what runs where, and what is wrong");
  status->add_flag("--json", command.json, "print JSON");
  status->add_flag("--verbose", command.verbose, "also show the guarantee, and clones, roles and fail counts");
  status->add_flag("--watch", command.watch, "update the output every second until Ctrl-C");
  auto* const events = app.add_subcommand("events", "show what happened in the cluster, and why");
  events->add_option("--since", command.events.since, "today, yesterday, 03:00, '2026-12-19 03:00', or 2h")
      ->capture_default_str();
  events->add_flag("--verbose", command.events.verbose, "also show each step that the cluster took");
  events->add_flag("--json", command.events.json, "print every single event as JSON");
  app.add_subcommand("top", "watch the cluster live, with keys for why, move and standby");
  auto* const report = app.add_subcommand("report", "pack logs, decisions and configuration for a bug report");
  report->add_option("file", command.report.file, "the archive to create (default: systole-report-NODE-TIME.tar.gz)");
  report->add_option("--since", command.report.since, "as for 'systole events'")->capture_default_str();
  auto* const link = app.add_subcommand("link", "show the links to the other nodes");
  link->require_subcommand(1);
  auto* const link_status = link->add_subcommand(
      "status", "show each link's state, packet loss, round-trip time and failures (exit 1: a link has problems)");
  link_status->add_flag("--json", command.json, "print JSON");
  auto* const why = app.add_subcommand("why", "explain why each resource runs where it does");
  why->add_option("resource", command.resource, "explain only this resource");
  why->add_option("--not", command.node, "explain why the resource does not run on this node")->type_name("NODE");
}

void describe_keygen(CLI::App& app, Command& command) {
  auto* const keygen = app.add_subcommand("keygen", "create or change the cluster's key");
  keygen->add_option("file", command.key_file, "the key file")->capture_default_str();
  auto* const add = keygen->add_flag("--add", command.add_key, "add a new key, which the nodes accept but do not use");
  auto* const use =
      keygen->add_flag("--use-new", command.use_new_key, "use the new key, once every node has it")->excludes(add);
  auto* const drop =
      keygen->add_flag("--drop-old", command.drop_old_keys, "remove the old keys, once every node uses the new one")
          ->excludes(add)
          ->excludes(use);
  keygen->add_flag("--for-witness", command.witness_keys, "print the key file of this cluster's witness")
      ->excludes(add)
      ->excludes(use)
      ->excludes(drop);
  keygen->add_flag("--rotate", command.rotate_key, "replace the key on all members of the running cluster")
      ->excludes("--add", "--use-new", "--drop-old", "--for-witness", "file");
}

void describe(CLI::App& app, Command& command) {
  app.require_subcommand(1);
  app.set_version_flag("--version", std::string("systole ") + SYSTOLE_VERSION, "print the version");
  describe_founding(app, command);
  app.add_subcommand("import", "convert a Heartbeat configuration to Systole");
  app.add_subcommand("grow", "move the running cluster to Pacemaker, or back");
  describe_agent(app, command.agent);
  describe_mysql(app, command.mysql);
  describe_queries(app, command);
  describe_alert(app, command.alert);
  describe_fence(app, command.fence);
  describe_web(app, command.web_listens);
  describe_simulate(app, command);
  auto* const verify = app.add_subcommand("verify", "check cluster.conf, key and CIB");
  verify->add_option("--config", command.verify.config, "the cluster's configuration")->capture_default_str();
  verify->add_option("--node", command.verify.node, "name of this node");
  verify->add_option("--cib", command.verify.cib_file, "check this CIB file instead of the running cluster's CIB");
  auto* const move = app.add_subcommand("move", "move a resource to or off a node");
  move->add_option("resource", command.move.resource, "the resource");
  move->add_option("node,--to", command.move.node, "the node to move to (default: away from the current node)");
  move->add_flag("--clear", command.move.clear, "remove the constraints of earlier moves");
  move->add_option("--for", command.move_lasts_s, "remove the constraint after this many seconds (default: never)")
      ->check(CLI::Range(1, 86'400));
  move->add_flag("--wait", command.move.wait, "wait until it is complete");
  move->add_flag("--force", command.move.force, "do it even if a service ends");
  auto* const standby = app.add_subcommand("standby", "take a node out of service, or back (--off)");
  standby->add_option("node", command.standby.node, "the node (default: this one)");
  standby->add_flag("--off", command.standby.off, "end the standby");
  standby->add_flag("--wait", command.standby.wait, "wait until it is complete");
  standby->add_flag("--force", command.standby.force, "do it even if a service ends");
  describe_reboot(app, command.reboot);
  auto* const remove = describe_add(app, command);
  auto* const lost = app.add_subcommand(
      "confirm-lost", "confirm that a node is powered off, so that this one stops waiting (only if you are sure)");
  lost->add_option("node", command.node, "the node that is powered off")->required();
  auto* const daemon = app.add_subcommand("daemon", "control crmd on this node");
  daemon->require_subcommand(1);
  daemon->add_subcommand("reexec", "restart crmd from the program file on disk, while all resources keep running");
  auto* const cleanup = app.add_subcommand("cleanup", "forget failures, so that the cluster tries again");
  cleanup->add_option("resource", command.resource, "forget only failures of this resource (default: all)");
  cleanup->add_option("--node", command.node, "forget only failures on this node (default: all)");
  auto* const probe = app.add_subcommand("probe", "check again whether a resource runs on a node");
  probe->add_option("resource", command.resource, "the resource")->required();
  probe->add_option("node", command.node, "the node")->required();
  app.add_subcommand("reload", "make crmd on this node read cluster.conf and the keys again, without a restart");
  describe_keygen(app, command);
  auto* const wait = app.add_subcommand(
      "wait", "wait until the cluster is idle and its replicas are in sync (exit codes as for status)");
  app.add_subcommand("maintenance", "leave all resources as they are, or manage them again (--off)")
      ->add_flag("--off", command.off, "end the maintenance");
  for (auto* const verb : {move, standby, remove, wait})
    verb->add_option("--timeout", command.timeout_s, "seconds to wait")->capture_default_str();
}

int found(const std::string& verb, Command& command) {
  const Console console = own_console();
  command.init.founding.deadtime = std::chrono::milliseconds(command.deadtime_ms);
  command.invite.timeout = std::chrono::seconds(command.expires_after_s);
  for (FoundingPaths* const paths : {&command.init.paths, &command.invite.paths, &command.join.paths})
    if (verb == "invite" || paths->config == config::default_cluster_conf)  // a witness may run other daemons
      paths->run_directory = SocketLink::default_run_directory();
  if (verb == "invite") return tools::invite(console, command.invite);
  const OneCommandOptions& setup = command.setup;
  put_own_tools_into_path();
  if (verb == "init")
    return setup.database.empty() ? init(console, command.init) : init_with_database(console, command.init, setup);
  if (setup.later) return join_later(console, command.join);
  return join_with_token(console, command.join, setup);
}

/// The commands that change all members.
int change_members(const CLI::App& verb, const Command& command) {
  const Console console = own_console();
  SocketLink daemon;
  if (verb.get_name() == "keygen") return rotate_key(daemon, console);
  const std::string what = verb.get_subcommands().front()->get_name();
  if (verb.get_name() == "config") return config_command(daemon, console, what, command.config);
  if (const auto code = what == "remove" ? remove_remote(command.node, command.yes) : std::nullopt) return *code;
  if (what == "add" && verb.get_subcommands().front()->count("--remote") > 0) return add_remote(command.setup.source);
  if (what == "remove") return remove_member(daemon, console, command.node, command.yes);
  if (what == "secret") return print_secret(console);
  return command.serve ? serve_invitation(console) : add_member(console, command.setup);
}

KeyStep key_step(const Command& command) {
  if (command.witness_keys) return KeyStep::for_witness;
  if (command.add_key) return KeyStep::add;
  if (command.use_new_key) return KeyStep::use_new;
  return command.drop_old_keys ? KeyStep::drop_old : KeyStep::first;
}

int perform(const CLI::App& app, Command& command, ToolContext& context) {
  const std::string verb = app.get_subcommands().front()->get_name();
  const Duration timeout = std::chrono::seconds(command.timeout_s);
  command.move.lasts = std::chrono::seconds(command.move_lasts_s);
  command.move.timeout = command.standby.timeout = command.add.timeout = timeout;
  const bool founds = verb == "init" || verb == "invite" || verb == "join";
  const bool changes_members = verb == "node" || verb == "config" || command.rotate_key;
  if (const auto live = founds || changes_members || verb == "mysql" ? check_no_sandbox() : Result<void>{}; !live)
    return fail(context, "systole", live.error());
  if (founds) return found(verb, command);
  if (changes_members || verb == "mysql") put_own_tools_into_path();
  if (changes_members) return change_members(*app.get_subcommands().front(), command);
  if (verb == "reboot") return reboot_command(own_console(), command.reboot);
  if (verb == "agent") return agent(context, *app.get_subcommands().front(), command.agent);
  if (verb == "mysql") return mysql_command(context, *app.get_subcommands().front(), command.mysql);
  if (verb == "status") return status(context, command.json, command.watch, command.verbose);
  if (verb == "events") return events(context, command.events, epoch_ms());
  if (verb == "report") return report(context, command.report);
  if (verb == "top") return become_program(context, "systole top", "systole-top", {});
  if (verb == "fence") return fence_command(context, command.fence);
  if (verb == "link") return link_status(context, command.json);
  if (verb == "web")
    return app.get_subcommands().front()->got_subcommand("enable") ? enable_web(context, command.web_listens)
                                                                   : disable_web(context);
  if (verb == "alert") return alert(*app.get_subcommands().front(), command.alert, context);
  if (verb == "confirm-lost") return control::confirm_lost(context, command.node);
  if (verb == "daemon") return control::reexec(context, pause);
  if (verb == "reload") return control::reload(context);
  if (verb == "why" && !command.node.empty()) return control::why_not_on(context, "", command.resource, command.node);
  if (verb == "why") return control::why(context, command.resource);
  if (verb == "simulate") {
    if (!command.quorum.empty()) command.what_if.quorum = command.quorum == "yes";
    return control::what_if(context, command.what_if);
  }
  if (verb == "verify") return verify(context, command.verify);
  if (verb == "move") return control::move_resource(context, command.move, pause);
  if (verb == "standby") return control::standby(context, command.standby, pause);
  if (verb == "maintenance") return control::maintenance(context, command.off);
  if (verb == "add") {
    const std::string kind = app.get_subcommands().front()->get_subcommands().front()->get_name();
    return (kind == "address" ? add_address : kind == "service" ? add_service : add_agent)(context, command.add, pause);
  }
  if (verb == "remove") return remove_resource(context, command.resource, timeout, pause);
  if (verb == "cleanup") return control::cleanup(context, command.resource, command.node);
  if (verb == "probe") return control::probe_again(context, command.resource, command.node);
  if (verb == "keygen") return keygen(context, command.key_file, key_step(command));
  return control::wait_until_ready(context, timeout, pause, [](const std::string& line) { own_console().err(line); });
}

int run_systole(int argc, char** argv) {
  ::umask(022);  // a database reads some of the files that we write as its own user
  CLI::App app("Systole keeps MySQL and MariaDB available.", "systole");
  Command command;
  describe(app, command);
  const std::vector<std::string> arguments = expanded_arguments(argc, argv);
  const std::string& verb = arguments.front();
  const bool migrates = verb == "import" || verb == "grow";
  if (const auto code = migrates ? std::nullopt : parse_command_line(app, arguments)) return *code;
  SocketLink daemon;
  if (verb == "fence") daemon.set_timeout(11min);  // crmd gives up after ten
  ToolContext context;
  context.daemon = &daemon;
  const int code =
      migrates ? become_program(context, "systole", "systole-migrate", arguments) : perform(app, command, context);
  const std::string& last_verb = has({"agent", "config", "link", "mysql"}, verb) ? arguments.at(1) : verb;
  const bool is_shown = ::isatty(STDOUT_FILENO) == 1 || last_verb == "status";  // which is often read through ssh
  own_console().out(is_shown ? without_controls(context.out, "\n\t") : context.out);
  own_console().err(without_controls(context.err, "\n\t"));
  // A file would be incomplete, whereas the reader of a pipe may have closed it on purpose.
  if (code == exit_code::ok && std::ferror(stdout) != 0 && ::lseek(STDOUT_FILENO, 0, SEEK_CUR) >= 0) {
    own_console().err("systole: the output could not be written\n");
    return exit_code::error;
  }
  const bool has_own_codes = last_verb == "run" || !command.reboot.task.empty();  // an agent's, or answers for crmd
  return has_own_codes ? code : documented_exit_code(code, has({"status", "check", "wait", "diff"}, last_verb));
}

}  // namespace

int main(int argc, char** argv) {
  constexpr std::array<Applet, 4> applets{{{"systole", run_systole},
                                           {"cibadmin", run_as<cibadmin>},
                                           {"crm_attribute", run_as<on_cib_file<crm_attribute>>},
                                           {"crm_master", run_as<on_cib_file<crm_master>>}}};
  return run_applet(applets, argc, argv);
}
