// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql create` makes the existing server, with its data, the first instance of a promotable clone.
#include <fmt/format.h>
#include <filesystem>
#include <optional>
#include <string>
#include "agents/kit/logging.hpp"
#include "agents/mysql/jobs/copy_places.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/process_list.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/glob.hpp"
#include "common/base/result.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/net/tcp.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/os/interrupt.hpp"
#include "tools/mysql/applications.hpp"
#include "tools/mysql/check.hpp"
#include "tools/mysql/datadir.hpp"
#include "tools/mysql/steps.hpp"

namespace systole::tools {
namespace {

// An address that the cluster manages already, and that is to follow the primary from now on. Its resource is replaced
// by the one that `systole mysql create` makes.

struct ClusterAddress {
  std::string resource;  // the id
  std::string saved;     // a <configuration> with the resource and its constraints, to restore them
};

/// Returns the matches without the element that surrounds several of them; "" if there are none.
Result<std::string> elements(const std::string& xpath) {
  auto found = query_cib(xpath);
  if (!found) return found.error().code == Errc::not_found ? Result<std::string>(std::string()) : found.error();
  const auto several = between(*found, "<xpath-query>", "</xpath-query>");
  return several ? *several : *found;
}

std::string constraints_of(const std::string& resource) {
  return fmt::format("//constraints/*[@rsc='{0}' or @with-rsc='{0}' or @first='{0}' or @then='{0}']", resource);
}

/// Returns nullopt if no resource has this address. Errc::refused: it belongs to a group or clone.
Result<std::optional<ClusterAddress>> find_cluster_address(const std::string& ip) {
  const std::string has_address = fmt::format("[instance_attributes/nvpair[@name='ip' and @value='{}']]", ip);
  const auto inner = elements("//resources/*//primitive" + has_address);
  if (!inner) return inner.error();
  if (const auto id = cib::select_first(*inner, "//primitive", "id"))
    return Error{Errc::refused,
                 fmt::format("{} is the address of '{}', which belongs to a group or clone. Remove it from "
                             "there first, or use another address",
                             ip, *id)};
  const auto single = elements("//resources/primitive" + has_address);
  if (!single) return single.error();
  const auto id = cib::select_first(*single, "//primitive", "id");
  if (!id) return std::optional<ClusterAddress>();
  const auto constraints = elements(constraints_of(*id));
  if (!constraints) return constraints.error();
  return std::optional(ClusterAddress{
      *id, fmt::format("<configuration><resources>{}</resources><constraints>{}</constraints></configuration>", *single,
                       *constraints)});
}

constexpr Duration primary_timeout = 180s;
constexpr std::string_view no_home = "none";  // --home
constexpr std::string_view running_server = "this server";

struct Creation : SetupState {
  std::optional<WantedAddress> address = {};
  std::optional<ClusterAddress> replaced = {};  // what the cluster has for this address now
  std::vector<std::string> passwords = {};
  std::string pattern = {};  // host pattern of the replicas
  std::vector<std::string> warnings = {};
};

void check_home(Creation& it) {
  const std::string& home = it.options.home;
  const auto& nodes = it.cluster.cib.nodes;
  if (!home.empty() && home != no_home && !has(nodes, home))
    it.faults.push_back(fmt::format("--home {}: there is no such node, but {}", home, join(nodes, " and ")));
}

/// Only after the promotion, because the rule applies to servers with a promotion score.
Result<void> follow_connectivity(const Creation& it) {
  const std::string xml = it.replaced ? connectivity_xml(it.names, it.replaced->saved) : "";
  if (xml.empty()) return {};
  if (const auto written = add_to_cib("constraints", xml); !written) return written;
  say("  - the primary moves to the node that reaches more ping targets, as the address did\n");
  return {};
}

Result<void> set_home(const Creation& it) {
  const std::string& home = it.options.home;
  if (home.empty()) return {};
  if (home == no_home) {
    const auto removed = delete_from_cib(home_xpath(it.names));
    if (!removed && removed.error().code != Errc::not_found) return removed.error();
    say("  - the primary stays where it is, also after a failover\n");
    return {};
  }
  if (const auto written = add_to_cib("constraints", home_xml(it.names, home)); !written) return written;
  say(fmt::format("  - the primary returns to {} whenever the server there is in sync\n", home));
  return {};
}

void check_address(Creation& it) {
  if (it.options.ip.empty()) return;
  it.address = parse_wanted_address(it.options.ip);
  if (!it.address) {
    it.faults.push_back(fmt::format("--ip {}: expected an address such as 192.0.2.100/24", it.options.ip));
    return;
  }
  it.address->nic = it.options.nic;
  const auto ours = addresses_with_networks();
  const auto network = network_of(ours, it.address->ip);
  if (!network && it.options.nic.empty())
    it.faults.push_back(fmt::format(
        "no interface of this machine has an address in the network of {}: choose one with --nic", it.address->ip));
  if (it.cluster.cib.resource) return;  // the address may be active
  if (const auto managed = find_cluster_address(it.address->ip); !managed)
    it.faults.push_back(managed.error().what);
  else
    it.replaced = *managed;
  if (it.replaced) return;  // it may be active here or on another node
  for (const net::LocalAddress& each : ours)
    if (const std::string own = to_text(each.address.ip); own == it.address->ip && own == it.cluster.address)
      it.faults.push_back(
          fmt::format("{} is the address of this machine itself, on {}: choose another one", own, each.interface));
    else if (own == it.address->ip)
      it.warnings.push_back(fmt::format(
          "{} is active on {} already, and the cluster takes it over. Remove it from this machine's network "
          "configuration, or two machines will have it after the next boot",
          own, each.interface));
  if (network && to_text(network->address.ip) != it.address->ip && answers_arp(it.address->ip, network->interface))
    it.faults.push_back(fmt::format(
        "another machine already uses {}: choose an unused address (in a cloud, see clouds.md)", it.address->ip));
}

void check_network(Creation& it) {
  it.pattern = it.options.replication_network;
  if (it.pattern.empty() && !it.cluster.address.empty())
    if (const auto network = network_of(addresses_with_networks(), it.cluster.address))
      it.pattern = account_pattern(*network);
  if (it.pattern.empty())
    it.faults.emplace_back(
        "cannot determine from which network the other nodes connect: name it in the notation of database accounts, "
        "such as --replication-network '192.0.2.%'");
}

void check_cib(Creation& it) {
  const CibFacts& cib = it.cluster.cib;
  for (const std::string& id : cib.taken)
    it.faults.push_back(
        fmt::format("the cluster already has an '{}' that this command did not create: choose another name with "
                    "'systole mysql create NAME'",
                    id));
  if (cib.resource && !has(cib.databases, it.cluster.self))
    it.faults.push_back(
        fmt::format("the database '{}' was created on {}: to add this node, run 'systole mysql join {}'",
                    it.names.resource, join(cib.databases, ", "), it.names.resource));
  const mysql::Record& record = it.cluster.view.record;
  if (!cib.resource && record.exists() && record.primary != it.cluster.self)
    it.faults.push_back(fmt::format(
        "according to the record of an earlier database '{}', the authoritative data is on {}: create the database "
        "there, or choose another name",
        it.names.resource, record.primary));
  if (cib.fencing_expected && !cib.fencing)
    it.faults.emplace_back(
        "stonith-enabled is true, which is the default, but there is no fencing device, so the cluster would not start "
        "anything. Add a device, or disable fencing: crm_attribute --type crm_config --name stonith-enabled --update "
        "false");
}

/// Even root needs names if it connects to 127.0.0.1.
void check_names(Creation& it, const MysqlClient& client) {
  const auto needed = client.value(fmt::format("SELECT ({}) + (SELECT COUNT(*) FROM {} WHERE HOST LIKE 'localhost:%')",
                                               mysql::host_names_question(), mysql::process_list),
                                   tool_timeout);
  it.server.names_needed = !needed || *needed != "0" || it.options.has_source;  // its accounts come later
}

/// Returns the answer to a question on which it depends whether the setup may begin. Without one, it may not.
std::optional<std::string> required_answer(Creation& it, const MysqlClient& client, std::string_view question) {
  const auto answer = client.value(question, tool_timeout);
  if (!answer) it.faults.push_back("the server could not be checked: " + answer.error().what);
  return answer ? std::optional(*answer) : std::nullopt;
}

/// In the cluster, the configuration decides whether scheduled events run, whatever was set at run time.
void check_events(Creation& it, const MysqlClient& client) {
  const bool is_wanted = mysql::wants_events(it.server.options, it.server.settings.product);
  const std::string_view now = is_wanted ? "OFF" : "ON";
  const auto events = required_answer(
      it, client,
      fmt::format(
          "SELECT COUNT(*) FROM information_schema.EVENTS WHERE STATUS = 'ENABLED' AND @@global.event_scheduler = '{}'",
          now));
  if (!events || *events == "0") return;
  // An event that was turned off may delete data.
  (is_wanted ? it.faults : it.warnings)
      .push_back(fmt::format("{0} scheduled events will {1} run in the cluster: event_scheduler is {2} in the running "
                             "server, but not in its configuration. Add event_scheduler={2} there on each node",
                             *events, is_wanted ? "begin to" : "no longer", now));
}

void check_mysql(Creation& it, const MysqlClient& client) {
  if (const auto mode = required_answer(it, client, "SELECT @@global.enforce_gtid_consistency"); mode && *mode != "ON")
    it.warnings.emplace_back(
        "the cluster turns GTIDs on. The server then refuses a transaction that changes both InnoDB and other tables");
  if (const auto mode = required_answer(it, client, "SELECT @@global.gtid_mode"); mode && *mode != "ON")
    it.warnings.emplace_back(
        "CHECK YOUR BACKUP JOBS: with GTIDs, mysqldump needs more privileges, and so does loading its dumps. Add "
        "'set-gtid-purged=OFF' to the group [mysqldump] on each machine that makes dumps");
  it.warnings.push_back(
      fmt::format("clients that have a copy of this server's {} need a step of yours: see mysql-configuration.md, "
                  "'Encrypted connections'",
                  mysql::configures_tls(it.server.options) ? "public_key.pem" : "ca.pem or public_key.pem"));
  const auto old = required_answer(
      it, client,
      "SELECT COUNT(*) FROM information_schema.PLUGINS WHERE PLUGIN_NAME RLIKE 'rpl_semi_sync_(master|slave)'");
  if (old && *old != "0")
    it.faults.push_back(fmt::format("the server has the old semi-sync plugins: {}", mysql::old_plugins_advice));
  if (required_answer(it, client, "SELECT @@global.max_allowed_packet < 2097152") == "1")
    it.faults.emplace_back("MySQL cannot copy this database to another node: set max_allowed_packet to at least 2M");
}

void inspect_server(Creation& it) {
  const MysqlClient client(control_login(it.server));
  const auto version = client.value("SELECT VERSION()", tool_timeout);
  if (!version) {
    it.faults.push_back(fmt::format(
        "{}. The agent logs in as '{}' through the socket, which needs no password with the plugin unix_socket. To use "
        "another account or a password, write them to {} (chmod 600): [systole-control], user=…, password=…",
        version.error().what, it.server.settings.control.user, it.names.credentials_file()));
    return;
  }
  for (const mysql::Finding& finding : check_own_server(it.server, mysql::Checks::before_setup))
    it.warnings.push_back(finding_text(finding));
  check_names(it, client);
  check_events(it, client);
  if (!it.cluster.cib.resource && !it.drop_in.ours) check_adoption(it, client, running_server);
  using enum mysql::Phrase;
  const mysql::Dialect& dialect = it.server.dialect;
  const auto follows = client.ask(dialect[show_connections], tool_timeout);
  if (!follows) it.faults.push_back("the server could not be checked: " + follows.error().what);
  if (follows && !follows->empty()) {
    std::string cure = fmt::format("{}; {}", dialect[stop_all], dialect[forget_replication]);
    for (const auto& row : *follows)  // MariaDB removes only the connection that is named
      if (!it.server.traits().has_gtid_sets && !row.front().empty())
        cure += fmt::format("; RESET SLAVE {} ALL", sql_literal(without_controls(row.front())));
    it.faults.push_back(fmt::format(
        "this server is a replica of another one (see {}). To make it the primary with its current data, run: {}",
        dialect[show_connections], cure));
  }
  if (it.server.traits().has_gtid_sets) check_mysql(it, client);
}

/// With a binary log, the server would refuse the applications' triggers and functions, to protect a replication by
/// statements that the agent does not allow. MariaDB would also keep the log for ever.
void prepare_for_new_log(Creation& it) {
  if (it.server.has_log()) return;
  it.log_options = {{"log_bin_trust_function_creators", "ON"}};
  const auto is_set = [&](std::string_view name) {
    return mysql::option_value(it.server.options, name).value_or("0") != "0";
  };
  if (!is_set("expire-logs-days") && !is_set("binlog-expire-logs-seconds"))
    it.log_options.push_back({"expire_logs_days", "10"});
}

/// Returns whether a stopped server has traces of replication. A promotion would apply its relay log.
bool may_be_replica(const OwnServer& server) {
  const auto may_have = [](const std::string& folder, const std::string& patterns) {
    const auto names = list_folder(folder);
    return !names ||
           std::ranges::any_of(*names, [&](const std::string& name) { return matches_one_of(patterns, name); });
  };
  const std::filesystem::path datadir = server.settings.datadir;
  const auto log = mysql::option_value(server.options, "relay-log");
  const std::string name = log ? last_part(*log) : "";
  return may_have(datadir, "master.info master-*.info *relay*.[0-9]*") ||
         (log && may_have((datadir / *log).parent_path(), name.substr(0, name.find('.')) + "*.[0-9]*"));
}

void check_data(Creation& it) {
  const std::string& datadir = it.server.settings.datadir;
  if (const auto there = mysql::check_mounted(datadir, it.server.options); !there)
    return it.faults.push_back(there.error().what);
  for (const auto check : {mysql::check_self_contained, mysql::check_log_paths})
    if (const auto fit = check(datadir, it.server.options); !fit && !it.cluster.cib.resource)
      it.faults.push_back(fit.error().what);
  const DataDir data = check_datadir(it.server.settings);
  using State = DataDir::State;
  if (data.state == State::missing || data.state == State::strange)
    it.faults.push_back(
        fmt::format("'{}' contains no database: run this command on the server that has the data", datadir));
  if (const mysql::CopyPlaces places(it.server.settings); places.is_pending())
    it.faults.push_back(
        data.state == State::moving
            ? fmt::format("'{}' contains an incomplete copy: run this command on the server that has the data", datadir)
            : fmt::format("the copy in '{}' would replace the database at its next start: move it away",
                          places.ready()));
  if (data.state == State::fresh && !it.options.has_source)
    it.warnings.push_back(
        fmt::format("'{}' contains no user data. This is fine for a new database; if the other server has the data, "
                    "run this command there",
                    datadir));
  if (!it.cluster.cib.resource) check_started_by_service(it);
  const auto runs = [](const OwnService& each) {
    return each.active && (each.name.ends_with(".service") || each.name.find('.') == each.name.npos);
  };
  if (it.server.pid)
    inspect_server(it);
  else if (!it.cluster.cib.resource && std::ranges::any_of(it.services, runs))
    it.faults.push_back(
        fmt::format("the server's service is active, but no server uses '{}', the data directory according to '{}'. "
                    "Put the running server's datadir into that configuration",
                    datadir, it.server.settings.config));
  else if (!it.cluster.cib.resource && may_be_replica(it.server))
    it.faults.emplace_back(
        "the server is stopped, and may be a replica of another one: start it, so that this can be checked");
  else
    it.warnings.emplace_back("the server is stopped, so its accounts and tables were not checked");
  prepare_for_new_log(it);
}

/// Returns the configured port, or else the one after the normal port.
unsigned extra_port_of(const mysql::Settings& settings) {
  if (!settings.traits().has_extra_port) return 0;
  if (settings.extra_port != 0) return settings.extra_port;
  return settings.replication_port < 65535 ? settings.replication_port + 1 : 0;
}

/// The running server may have a port that is configured.
void check_extra_port(Creation& it) {
  const unsigned port = extra_port_of(it.server.settings);
  if (port == 0 || it.server.settings.extra_port != 0 || it.cluster.cib.resource) return;
  const auto address = net::parse_endpoint("[::]", static_cast<std::uint16_t>(port));
  const auto socket = address ? net::listen_on(*address) : address.error();
  if (socket) return;
  it.faults.push_back(
      fmt::format("replicas need TCP port {} ({}): set extra-port to a free one in my.cnf", port, socket.error().what));
}

Creation prepare_creation(const SetupOptions& options, Log& log) {
  Creation it{check_setup(options, log)};
  check_option_files(it);
  check_services(it);
  for (const OwnService& each : it.before)
    if (each.name.ends_with(".service") && (each.active || it.server.settings.unit.empty()))
      it.server.settings.unit = each.name;
  check_unit(it, "");
  if (!it.drop_in.fault.empty()) it.faults.push_back(it.drop_in.fault);
  if (!it.server.release) return it;
  check_data(it);
  if (!it.cluster.answers) return it;
  check_cib(it);
  check_address(it);
  check_home(it);
  check_network(it);
  check_extra_port(it);
  const std::string& kept = it.server.settings.replication.password;
  const auto passwords = kept.empty() ? mysql::possible_passwords(options.resource, {.file = options.password_file},
                                                                  it.cluster.crmd, it.server.settings.product)
                                      : std::vector{kept};
  if (passwords)
    it.passwords = *passwords;
  else
    it.faults.push_back(passwords.error().what);
  return it;
}

std::vector<std::string> plan_of(const Creation& it) {
  const std::string& home = it.options.home;
  std::vector<std::string> plan;
  if (it.cluster.cib.resource) {
    plan.push_back(
        fmt::format("'{}' is in the cluster already: wait until {} is the primary", it.names.clone(), it.cluster.self));
    if (home == no_home)
      plan.emplace_back("the primary no longer returns to a home");
    else if (!home.empty())
      plan.push_back(fmt::format("the primary returns to {} whenever the server there is in sync", home));
    return plan;
  }
  plan.push_back(fmt::format(
      "the account '{}'@'{}' is created in the database, for the replica; password policies do not apply to it",
      replication_user, it.pattern));
  plan.push_back(fmt::format("{}, which only root can read, gets its password", it.names.credentials_file()));
  plan.push_back(drop_in_plan(it));
  if (!it.adoption.empty()) plan.push_back(adoption_plan(it, running_server));
  plan.insert(plan.end(), it.not_adopted.begin(), it.not_adopted.end());
  if (!it.unit.plan.empty()) plan.push_back(it.unit.plan);
  if (const std::string names = names_of(it.services); !names.empty())
    plan.push_back(fmt::format(
        "{}: stopped and disabled; the database is then out of service for some seconds, and read-only for a moment",
        names));
  plan.push_back(fmt::format(
      "the cluster gets the database '{}' (only on {}, until other nodes join){}", it.names.clone(), it.cluster.self,
      it.address ? fmt::format(" and the address {} ('{}'), which follows the primary", it.address->ip, it.names.vip())
                 : std::string{}));
  if (it.replaced)
    plan.push_back(
        fmt::format("'{}' replaces '{}', which has this address now", it.names.vip(), it.replaced->resource));
  plan.push_back(fmt::format("the cluster starts the server and makes it the primary"));
  return plan;
}

Result<void> make_account(const Creation& it, Undo& undo) {
  const std::string account = fmt::format("{}@{}", sql_literal(replication_user), sql_literal(it.pattern));
  const auto make = [&](const MysqlClient& client) {
    return provide_account(client, it.server, {std::string(replication_user), it.passwords.front()}, it.pattern);
  };
  const auto known =
      fmt::format("SELECT COUNT(*) FROM {} WHERE User = {} AND Host = {}", it.server.dialect[mysql::Phrase::accounts],
                  sql_literal(replication_user), sql_literal(it.pattern));
  if (it.server.pid) {
    const MysqlClient client(control_login(it.server));
    const auto before = client.value(known, tool_timeout);
    const auto schema =
        client.value("SELECT COUNT(*) FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'systole'", tool_timeout);
    if (schema && *schema == "0")
      undo.add("drop the schema 'systole'",
               [client] { return client.run("DROP DATABASE IF EXISTS systole", tool_timeout); });
    if (before && *before == "0")
      undo.add(fmt::format("drop the account {}", account),
               [client, account] { return client.run("DROP USER IF EXISTS " + account, tool_timeout); });
    if (const auto done = make(client); !done) return done;
  } else {
    if (const auto done = ask_privately(it.server, make); !done)
      return Error{done.error().code,
                   fmt::format("cannot create the account '{}': {}", replication_user, done.error().what)};
  }
  say(fmt::format("  - account {}\n", account));
  return {};
}

/// Removes the address's resource with its constraints. The address is inactive until the database is promoted.
Result<void> take_address_over(const Creation& it, Undo& undo) {
  if (!it.replaced) return {};
  undo.add(fmt::format("restore '{}'", it.replaced->resource),
           [&it] { return add_to_cib("configuration", it.replaced->saved); });
  const std::string& id = it.replaced->resource;
  return delete_from_cib(fmt::format("//resources/primitive[@id='{}']|{}", id, constraints_of(id)));
}

Result<void> write_configuration(const Creation& it, Undo& undo) {
  const std::string xml =
      setup_xml(it.names, it.cluster.self, it.address, extra_port_of(it.server.settings), it.server.settings.unit);
  const mysql::ServerPlace place = it.server.settings.place();
  const auto ip = it.address ? std::optional(it.address->ip) : std::nullopt;
  const bool crmd = it.cluster.crmd;
  undo.add("remove its records", [&it] { return forget_records(it.names, it.server, it.cluster.self, true); });
  // The cluster and the service must not both start the server. The service stays off while the cluster could.
  undo.add(
      "remove it from the cluster's configuration, and stop its server",
      [names = it.names, crmd, place, ip] { return dissolve(names, crmd, place, ip); }, Undo::Weight::decides);
  if (const auto written = add_to_cib("configuration", xml); !written) return written;
  say(fmt::format("  - the cluster has '{}'{}\n", it.names.clone(),
                  it.address ? fmt::format(" and '{}'", it.names.vip()) : std::string{}));
  return {};
}

Result<void> act(const Creation& it, Undo& undo, Log& log) {
  SetupSteps steps(it.names, it.server, undo);
  if (const auto done = steps.publish(it.names.address_attribute(), it.cluster.self, it.cluster.address); !done)
    return done;
  const auto check_again = [&] { return check_database(it.names.resource, process_environment(), log); };
  const Time begin = boot_time();
  if (!it.cluster.cib.resource) {
    const unsigned id = server_id_of(it.cluster.cib, it.cluster.self);
    const std::vector<std::function<Result<void>()>> all{
        [&] { return make_account(it, undo); },
        [&] { return steps.write_credentials(it.passwords.front(), {}); },
        // In this order, a rollback restarts the server with the settings that it had.
        [&] { return steps.adopt_settings(it.drop_in, it.adoption, running_server); },
        [&] { return steps.remember_services(it.before); },
        [&] { return steps.write_drop_in(it.drop_in, id, it.before, it.log_options); },
        [&] { return steps.retire_services(it.services); },
        [&] { return take_address_over(it, undo); },
        [&] { return write_configuration(it, undo); },
    };
    if (const auto done = run_steps(all); !done) return done;
  } else {
    say(fmt::format("  - '{}' is in the cluster already\n", it.names.clone()));
  }
  say(fmt::format("  - waiting until {} is the primary\n", it.cluster.self));
  const auto reached = await_cluster(
      it.names, primary_timeout, check_again,
      [&](const MysqlView& view) { return view.record.primary == it.cluster.self && is_primary(view); },
      it.cluster.cib.resource ? "" : "start");  // clients are waiting for the rollback
  if (!reached) return reached;
  if (const auto done = follow_connectivity(it); !done) return done;
  if (const auto done = set_home(it); !done) return done;
  say(fmt::format("\n{} is the primary, {:.1f} s after the first step.\n", it.cluster.self,
                  static_cast<double>(to_ms(boot_time() - begin)) / 1000));
  return {};
}

void say_next(const Creation& it) {
  if (!it.cluster.view.record.in_sync.empty()) return;  // it was created earlier and has a replica
  std::vector<std::string> others;
  for (const std::string& node : it.cluster.cib.nodes)
    if (!has(it.cluster.cib.databases, node) && node != it.cluster.self) others.push_back(node);
  if (!it.options.is_one_step)
    say(fmt::format(
        "There is ONLY ONE COPY of the data until another node has joined. Next, on {}:\n  systole mysql join{}{}\n",
        others.empty() ? "a further node" : join(others, " or "), it.names.resource == "db" ? "" : " ",
        it.names.resource == "db" ? "" : it.names.resource));
  const mysql::Settings& settings = it.server.settings;
  say(it.server.traits().clones ? fmt::format("Open TCP port {} between the nodes.\n", settings.replication_port)
                                : fmt::format("Open TCP ports {}, {} and {} between the nodes.\n",
                                              settings.replication_port, extra_port_of(settings), settings.copy_port));
  if (it.address) say(fmt::format("Clients find the database at {}.\n", it.address->ip));
}

}  // namespace

int mysql_create(const SetupOptions& options, std::string* last_words) {
  if (!is_database_name(options.resource))
    return refuse("create",
                  {fmt::format("'{}' is not a valid database name: use a letter, then letters, digits, - _ and .",
                               options.resource)});
  const auto lock = lock_setup();
  if (!lock) return refuse("create", {lock.error().what});
  Log log;
  agents::open_log(log, process_environment(), "mysql", {.stderr_is_terminal = false});
  const Creation it = prepare_creation(options, log);
  for (const std::string& warning : it.warnings) say(fmt::format("Note: {}\n", warning));
  if (!it.faults.empty()) return refuse("create", it.faults);
  say(fmt::format("Database '{}' on {}, {} in {}:\n{}", it.names.resource, it.cluster.self, it.server.version,
                  it.server.settings.datadir, numbered(plan_of(it))));
  if (!options.yes) return end_dry_run("create");
  const auto connected = it.server.pid ? connected_clients(it.server) : Rows{};
  const InterruptMark mark;
  const TerminalMayGo terminal;
  Undo undo(complain);
  const auto done = act(it, undo, log);
  if (!done) return take_back("create", done.error(), undo);
  say_next(it);
  if (!it.address) return exit_code::ok;
  std::vector<std::string> own_users = mysql::own_users(it.server.settings);
  own_users.emplace_back(replication_user);
  // The accounts include those of the sessions, if these could not be read.
  const std::string applications =
      applications_text(it.address->ip, login_accounts(it.server), connected ? *connected : Rows{}, own_users);
  if (last_words != nullptr)
    *last_words = applications;
  else
    say(applications);
  return exit_code::ok;
}

}  // namespace systole::tools
