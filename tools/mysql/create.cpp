// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql create` makes the existing server, with its data, the first instance of a promotable clone.
#include <fmt/format.h>
#include <filesystem>
#include <optional>
#include <string>
#include "agents/kit/logging.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/sql/process_list.hpp"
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

void check_home(Creation& creation) {
  const std::string& home = creation.options.home;
  const auto& nodes = creation.cluster.cib.nodes;
  if (!home.empty() && home != no_home && !has(nodes, home))
    creation.faults.push_back(fmt::format("--home {}: there is no such node, but {}", home, join(nodes, " and ")));
}

/// Only after the promotion, because the rule applies to servers with a promotion score.
Result<void> follow_connectivity(const Creation& creation) {
  const std::string xml = creation.replaced ? connectivity_xml(creation.names, creation.replaced->saved) : "";
  if (xml.empty()) return {};
  if (const auto written = add_to_cib("constraints", xml); !written) return written;
  say("  - the primary moves to the node that reaches more ping targets, as the address did\n");
  return {};
}

Result<void> set_home(const Creation& creation) {
  const std::string& home = creation.options.home;
  if (home.empty()) return {};
  if (home == no_home) {
    const auto removed = delete_from_cib(home_xpath(creation.names));
    if (!removed && removed.error().code != Errc::not_found) return removed.error();
    say("  - the primary stays where it is, also after a failover\n");
    return {};
  }
  if (const auto written = add_to_cib("constraints", home_xml(creation.names, home)); !written) return written;
  say(fmt::format("  - the primary returns to {} whenever the server there is in sync\n", home));
  return {};
}

void check_address(Creation& creation) {
  if (creation.options.ip.empty()) return;
  creation.address = parse_wanted_address(creation.options.ip);
  if (!creation.address) {
    creation.faults.push_back(fmt::format("--ip {}: expected an address such as 192.0.2.100/24", creation.options.ip));
    return;
  }
  creation.address->nic = creation.options.nic;
  const auto ours = addresses_with_networks();
  const auto network = network_of(ours, creation.address->ip);
  if (!network && creation.options.nic.empty())
    creation.faults.push_back(
        fmt::format("no interface of this machine has an address in the network of {}: choose one with --nic",
                    creation.address->ip));
  if (creation.cluster.cib.resource) return;  // the address may be active
  if (const auto managed = find_cluster_address(creation.address->ip); !managed)
    creation.faults.push_back(managed.error().what);
  else
    creation.replaced = *managed;
  if (creation.replaced) return;  // it may be active here or on another node
  for (const net::LocalAddress& each : ours)
    if (const std::string own = to_text(each.address.ip);
        own == creation.address->ip && own == creation.cluster.address)
      creation.faults.push_back(
          fmt::format("{} is the address of this machine itself, on {}: choose another one", own, each.interface));
    else if (own == creation.address->ip)
      creation.warnings.push_back(fmt::format(
          "{} is active on {} already, and the cluster takes it over. Remove it from this machine's network "
          "configuration, or two machines will have it after the next boot",
          own, each.interface));
  if (network && to_text(network->address.ip) != creation.address->ip &&
      answers_arp(creation.address->ip, network->interface))
    creation.faults.push_back(fmt::format(
        "another machine already uses {}: choose an unused address (in a cloud, see clouds.md)", creation.address->ip));
}

void check_network(Creation& creation) {
  creation.pattern = creation.options.replication_network;
  if (creation.pattern.empty() && !creation.cluster.address.empty())
    if (const auto network = network_of(addresses_with_networks(), creation.cluster.address))
      creation.pattern = account_pattern(*network);
  if (creation.pattern.empty())
    creation.faults.emplace_back(
        "cannot determine from which network the other nodes connect: name it in the notation of database accounts, "
        "such as --replication-network '192.0.2.%'");
}

/// Fails if the database exists without this node.
Result<void> check_not_elsewhere(const CibFacts& cib, const SetupNames& names, const std::string& self) {
  if (!cib.resource || has(cib.databases, self)) return {};
  return Error{Errc::exists,
               fmt::format("the database '{0}' was created on {1}: to add this node, run 'systole mysql join {0}'",
                           names.resource, join(cib.databases, ", "))};
}

/// For a database that exists, the command runs on the primary, and changes only the home and the account.
Result<void> check_repetition(const Creation& creation) {
  const ClusterSeen& cluster = creation.cluster;
  if (!cluster.answers || !cluster.cib.resource) return {};
  if (const auto here = check_not_elsewhere(cluster.cib, creation.names, cluster.self); !here) return here;
  const auto exists = [&](const std::string& rest) {
    return Error{Errc::exists, fmt::format("the database '{}' exists already{}", creation.names.resource, rest)};
  };
  if (const mysql::Record& record = cluster.view.record; record.exists() && record.primary != cluster.self)
    return exists(": run this command on its primary, " + record.primary);
  if (!creation.options.replication_network.empty() && !creation.server.pid)
    return exists(", and --replication-network needs its server: repeat this command when that runs");
  if (const auto wanted = parse_wanted_address(creation.options.ip); wanted && wanted->ip != cluster.cib.address)
    return exists(fmt::format(": to give it this address, run 'systole add address {} --with {}'", creation.options.ip,
                              creation.names.resource));
  return {};
}

void check_cib(Creation& creation) {
  const CibFacts& cib = creation.cluster.cib;
  for (const std::string& id : cib.taken)
    creation.faults.push_back(
        fmt::format("the cluster already has an '{}' that this command did not create: choose another name with "
                    "'systole mysql create NAME'",
                    id));
  const mysql::Record& record = creation.cluster.view.record;
  if (!cib.resource && record.exists() && record.primary != creation.cluster.self)
    creation.faults.push_back(fmt::format(
        "according to the record of an earlier database '{}', the authoritative data is on {}: create the database "
        "there, or choose another name",
        creation.names.resource, record.primary));
  if (cib.fencing_expected && !cib.fencing)
    creation.faults.emplace_back(
        "stonith-enabled is true, which is the default, but there is no fencing device, so the cluster would not start "
        "anything. Add a device, or disable fencing: crm_attribute --type crm_config --name stonith-enabled --update "
        "false");
}

/// Even root needs names if it connects to 127.0.0.1.
void check_names(Creation& creation, const MysqlClient& client) {
  const auto needed = client.value(fmt::format("SELECT ({}) + (SELECT COUNT(*) FROM {} WHERE HOST LIKE 'localhost:%')",
                                               mysql::host_names_question(), mysql::process_list),
                                   tool_timeout);
  creation.server.names_needed = !needed || *needed != "0" || creation.options.has_source;  // its accounts come later
}

/// Returns the answer to a question on which it depends whether the setup may begin. Without one, it may not.
std::optional<std::string> required_answer(Creation& creation, const MysqlClient& client, std::string_view question) {
  const auto answer = client.value(question, tool_timeout);
  if (!answer) creation.faults.push_back("the server could not be checked: " + answer.error().what);
  return answer ? std::optional(*answer) : std::nullopt;
}

/// In the cluster, the configuration decides whether scheduled events run, whatever was set at run time.
void check_events(Creation& creation, const MysqlClient& client) {
  const bool is_wanted = mysql::wants_events(creation.server.options, creation.server.settings.product);
  const std::string_view now = is_wanted ? "OFF" : "ON";
  const auto events = required_answer(
      creation, client,
      fmt::format(
          "SELECT COUNT(*) FROM information_schema.EVENTS WHERE STATUS = 'ENABLED' AND @@global.event_scheduler = '{}'",
          now));
  if (!events || *events == "0") return;
  // An event that was turned off may delete data.
  (is_wanted ? creation.faults : creation.warnings)
      .push_back(fmt::format("{0} scheduled events will {1} run in the cluster: event_scheduler is {2} in the running "
                             "server, but not in its configuration. Add event_scheduler={2} there on each node",
                             *events, is_wanted ? "begin to" : "no longer", now));
}

void check_mysql(Creation& creation, const MysqlClient& client) {
  if (const auto mode = required_answer(creation, client, "SELECT @@global.enforce_gtid_consistency");
      mode && *mode != "ON")
    creation.warnings.emplace_back(
        "the cluster turns GTIDs on. The server then refuses a transaction that changes both InnoDB and other tables");
  if (const auto mode = required_answer(creation, client, "SELECT @@global.gtid_mode"); mode && *mode != "ON")
    creation.warnings.emplace_back(
        "CHECK YOUR BACKUP JOBS: with GTIDs, mysqldump needs more privileges, and so does loading its dumps. Add "
        "'set-gtid-purged=OFF' to the group [mysqldump] on each machine that makes dumps");
  creation.warnings.push_back(
      fmt::format("clients that have a copy of this server's {} need a step of yours: see mysql-configuration.md, "
                  "'Encrypted connections'",
                  mysql::configures_tls(creation.server.options) ? "public_key.pem" : "ca.pem or public_key.pem"));
  const auto old = required_answer(
      creation, client,
      "SELECT COUNT(*) FROM information_schema.PLUGINS WHERE PLUGIN_NAME RLIKE 'rpl_semi_sync_(master|slave)'");
  if (old && *old != "0")
    creation.faults.push_back(fmt::format("the server has the old semi-sync plugins: {}", mysql::old_plugins_advice));
  if (required_answer(creation, client, "SELECT @@global.max_allowed_packet < 2097152") == "1")
    creation.faults.emplace_back(
        "MySQL cannot copy this database to another node: set max_allowed_packet to at least 2M");
}

void inspect_server(Creation& creation) {
  const MysqlClient client(control_login(creation.server));
  const auto version = client.value("SELECT VERSION()", tool_timeout);
  if (!version) {
    creation.faults.push_back(fmt::format(
        "{}. The agent logs in as '{}' through the socket, which needs no password with the plugin unix_socket. To use "
        "another account or a password, write them to {} (chmod 600): [systole-control], user=…, password=…",
        version.error().what, creation.server.settings.control.user, creation.names.credentials_file()));
    return;
  }
  for (const mysql::Finding& finding : check_own_server(creation.server, mysql::Checks::before_setup))
    creation.warnings.push_back(finding_text(finding));
  check_names(creation, client);
  check_events(creation, client);
  if (!creation.cluster.cib.resource && !creation.drop_in.ours) check_adoption(creation, client, running_server);
  using enum mysql::Phrase;
  const mysql::Dialect& dialect = creation.server.dialect;
  const auto follows = client.ask(dialect[show_connections], tool_timeout);
  if (!follows) creation.faults.push_back("the server could not be checked: " + follows.error().what);
  if (follows && !follows->empty()) {
    std::string cure = fmt::format("{}; {}", dialect[stop_all], dialect[forget_replication]);
    for (const auto& row : *follows)  // MariaDB removes only the connection that is named
      if (!creation.server.traits().has_gtid_sets && !row.front().empty())
        cure += fmt::format("; RESET SLAVE {} ALL", sql_literal(without_controls(row.front())));
    creation.faults.push_back(fmt::format(
        "this server is a replica of another one (see {}). To make it the primary with its current data, run: {}",
        dialect[show_connections], cure));
  }
  if (creation.server.traits().has_gtid_sets) check_mysql(creation, client);
}

/// With a binary log, the server would refuse the applications' triggers and functions, to protect a replication by
/// statements that the agent does not allow. MariaDB would also keep the log for ever.
void prepare_for_new_log(Creation& creation) {
  if (creation.server.has_log()) return;
  creation.log_options = {{"log_bin_trust_function_creators", "ON"}};
  const auto is_set = [&](std::string_view name) {
    return mysql::option_value(creation.server.options, name).value_or("0") != "0";
  };
  if (!is_set("expire-logs-days") && !is_set("binlog-expire-logs-seconds"))
    creation.log_options.push_back({"expire_logs_days", "10"});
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

void check_data(Creation& creation) {
  const std::string& datadir = creation.server.settings.datadir;
  if (const auto there = mysql::check_mounted(datadir, creation.server.options); !there)
    return creation.faults.push_back(there.error().what);
  for (const auto check : {mysql::check_self_contained, mysql::check_log_paths})
    if (const auto fit = check(datadir, creation.server.options); !fit && !creation.cluster.cib.resource)
      creation.faults.push_back(fit.error().what);
  const DataDir data = check_datadir(creation.server.settings);
  using State = DataDir::State;
  if (data.state == State::missing || data.state == State::strange)
    creation.faults.push_back(
        fmt::format("'{}' contains no database: run this command on the server that has the data", datadir));
  if (const mysql::CopyPlaces places(creation.server.settings); places.is_pending())
    creation.faults.push_back(
        data.state == State::moving
            ? fmt::format("'{}' contains an incomplete copy: run this command on the server that has the data", datadir)
            : fmt::format("the copy in '{}' would replace the database at its next start: move it away",
                          places.ready()));
  if (data.state == State::fresh && !creation.options.has_source)
    creation.warnings.push_back(
        fmt::format("'{}' contains no user data. This is fine for a new database; if the other server has the data, "
                    "run this command there",
                    datadir));
  if (!creation.cluster.cib.resource) check_started_by_service(creation);
  const auto runs = [](const OwnService& each) {
    return each.active && (each.name.ends_with(".service") || !each.name.contains('.'));
  };
  if (creation.server.pid)
    inspect_server(creation);
  else if (!creation.cluster.cib.resource && std::ranges::any_of(creation.services, runs))
    creation.faults.push_back(
        fmt::format("the server's service is active, but no server uses '{}', the data directory according to '{}'. "
                    "Put the running server's datadir into that configuration",
                    datadir, creation.server.settings.config));
  else if (!creation.cluster.cib.resource && may_be_replica(creation.server))
    creation.faults.emplace_back(
        "the server is stopped, and may be a replica of another one: start it, so that this can be checked");
  else
    creation.warnings.emplace_back("the server is stopped, so its accounts and tables were not checked");
  prepare_for_new_log(creation);
}

/// Returns the configured port, or else the one after the normal port.
unsigned extra_port_of(const mysql::Settings& settings) {
  if (!settings.traits().has_extra_port) return 0;
  if (settings.extra_port != 0) return settings.extra_port;
  return settings.replication_port < 65535 ? settings.replication_port + 1 : 0;
}

/// The running server may have a port that is configured.
void check_extra_port(Creation& creation) {
  const unsigned port = extra_port_of(creation.server.settings);
  if (port == 0 || creation.server.settings.extra_port != 0 || creation.cluster.cib.resource) return;
  const auto address = net::parse_endpoint("[::]", static_cast<std::uint16_t>(port));
  const auto socket = address ? net::listen_on(*address) : address.error();
  if (socket) return;
  creation.faults.push_back(
      fmt::format("replicas need TCP port {} ({}): set extra-port to a free one in my.cnf", port, socket.error().what));
}

Creation prepare_creation(const SetupOptions& options, Log& log) {
  Creation creation{check_setup(options, log)};
  check_option_files(creation);
  check_services(creation);
  for (const OwnService& each : creation.before)
    if (each.name.ends_with(".service") && (each.active || creation.server.settings.unit.empty()))
      creation.server.settings.unit = each.name;
  check_unit(creation, "");
  if (!creation.drop_in.fault.empty()) creation.faults.push_back(creation.drop_in.fault);
  const auto repeatable = check_repetition(creation);
  if (!repeatable) creation.faults.push_back(repeatable.error().what);
  if (!creation.server.release || !repeatable) return creation;
  check_data(creation);
  if (!creation.cluster.answers) return creation;
  check_cib(creation);
  check_address(creation);
  check_home(creation);
  check_network(creation);
  check_extra_port(creation);
  const std::string& kept = creation.server.settings.replication.password;
  const auto passwords = kept.empty()
                             ? mysql::possible_passwords(options.resource, {.file = options.password_file},
                                                         creation.cluster.crmd, creation.server.settings.product)
                             : std::vector{kept};
  if (passwords)
    creation.passwords = *passwords;
  else
    creation.faults.push_back(passwords.error().what);
  return creation;
}

std::vector<std::string> plan_of(const Creation& creation) {
  const std::string& home = creation.options.home;
  std::vector<std::string> plan;
  if (const std::string& address = creation.options.address; !address.empty())
    plan.push_back(fmt::format("the other nodes replicate from {}{}", address,
                               has_address(addresses_with_networks(), address) ? "" : ", WHICH NO INTERFACE HERE HAS"));
  if (!creation.cluster.cib.resource || !creation.options.replication_network.empty())
    plan.push_back(fmt::format(
        "the account '{}'@'{}' is created in the database, for the replica; password policies do not apply to it",
        replication_user, creation.pattern));
  if (creation.cluster.cib.resource) {
    plan.push_back(fmt::format("'{}' is in the cluster already: wait until {} is the primary", creation.names.clone(),
                               creation.cluster.self));
    if (home == no_home)
      plan.emplace_back("the primary no longer returns to a home");
    else if (!home.empty())
      plan.push_back(fmt::format("the primary returns to {} whenever the server there is in sync", home));
    return plan;
  }
  plan.push_back(fmt::format("{}, which only root can read, gets its password", creation.names.credentials_file()));
  plan.push_back(drop_in_plan(creation));
  if (!creation.adoption.empty()) plan.push_back(adoption_plan(creation, running_server));
  plan.insert(plan.end(), creation.not_adopted.begin(), creation.not_adopted.end());
  if (!creation.unit.plan.empty()) plan.push_back(creation.unit.plan);
  if (const std::string names = names_of(creation.services); !names.empty())
    plan.push_back(fmt::format(
        "{}: stopped and disabled; the database is then out of service for some seconds, and read-only for a moment",
        names));
  plan.push_back(fmt::format("the cluster gets the database '{}' (only on {}, until other nodes join){}",
                             creation.names.clone(), creation.cluster.self,
                             creation.address ? fmt::format(" and the address {} ('{}'), which follows the primary",
                                                            creation.address->ip, creation.names.vip())
                                              : std::string{}));
  if (creation.replaced)
    plan.push_back(fmt::format("'{}' replaces '{}', which has this address now", creation.names.vip(),
                               creation.replaced->resource));
  plan.push_back(fmt::format("the cluster starts the server and makes it the primary"));
  return plan;
}

Result<void> make_account(const Creation& creation, Undo& undo) {
  const std::string account = fmt::format("{}@{}", sql_literal(replication_user), sql_literal(creation.pattern));
  const auto make = [&](const MysqlClient& client) {
    return provide_account(client, creation.server, {std::string(replication_user), creation.passwords.front()},
                           creation.pattern);
  };
  const auto known = fmt::format("SELECT COUNT(*) FROM {} WHERE User = {} AND Host = {}",
                                 creation.server.dialect[mysql::Phrase::accounts], sql_literal(replication_user),
                                 sql_literal(creation.pattern));
  if (creation.server.pid) {
    const MysqlClient client(control_login(creation.server));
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
    if (const auto done = ask_privately(creation.server, make); !done)
      return Error{done.error().code,
                   fmt::format("cannot create the account '{}': {}", replication_user, done.error().what)};
  }
  say(fmt::format("  - account {}\n", account));
  return {};
}

/// Removes the address's resource with its constraints. The address is inactive until the database is promoted.
Result<void> take_address_over(const Creation& creation, Undo& undo) {
  if (!creation.replaced) return {};
  undo.add(fmt::format("restore '{}'", creation.replaced->resource),
           [&creation] { return add_to_cib("configuration", creation.replaced->saved); });
  const std::string& id = creation.replaced->resource;
  return delete_from_cib(fmt::format("//resources/primitive[@id='{}']|{}", id, constraints_of(id)));
}

Result<void> write_configuration(const Creation& creation, Undo& undo) {
  const std::string xml = setup_xml(creation.names, creation.cluster.self, creation.address,
                                    extra_port_of(creation.server.settings), creation.server.settings.unit);
  const mysql::ServerPlace place = creation.server.settings.place();
  const auto ip = creation.address ? std::optional(creation.address->ip) : std::nullopt;
  const bool crmd = creation.cluster.crmd;
  // If the same command has run on another node at the same moment, the database is also that node's, and stays.
  const auto is_alone = std::make_shared<bool>(true);
  undo.add("remove its records", [&creation, is_alone] {
    return forget_records(creation.names, creation.server, creation.cluster.self, *is_alone);
  });
  // The cluster and the service must not both start the server. The service stays off while the cluster could.
  undo.add(
      "remove it from the cluster's configuration, and stop its server",
      [names = creation.names, self = creation.cluster.self, crmd, place, ip, is_alone]() -> Result<void> {
        const auto cib = read_cib_now(names);
        if (!cib) return cib.error();
        *is_alone = std::ranges::all_of(cib->databases, [&](const std::string& node) { return node == self; });
        return *is_alone ? dissolve(names, crmd, place, ip) : leave_cluster(names, self, crmd, place);
      },
      Undo::Weight::decides);
  if (const auto written = add_to_cib("configuration", xml); !written) return written;
  say(fmt::format("  - the cluster has '{}'{}\n", creation.names.clone(),
                  creation.address ? fmt::format(" and '{}'", creation.names.vip()) : std::string{}));
  return {};
}

Result<void> act(const Creation& creation, Undo& undo, Log& log) {
  SetupSteps steps(creation.names, creation.server, undo);
  if (const auto done =
          steps.publish(creation.names.address_attribute(), creation.cluster.self, creation.cluster.address);
      !done)
    return done;
  const auto check_again = [&] { return check_database(creation.names.resource, process_environment(), log); };
  const Time begin = boot_time();
  if (!creation.cluster.cib.resource) {
    const unsigned id = server_id_of(creation.cluster.cib, creation.cluster.self);
    const std::vector<std::function<Result<void>()>> all{
        [&] { return make_account(creation, undo); },
        [&] { return steps.write_credentials(creation.passwords.front(), {}); },
        // In this order, a rollback restarts the server with the settings that it had.
        [&] { return steps.adopt_settings(creation.drop_in, creation.adoption, running_server); },
        [&] { return steps.remember_services(creation.before); },
        [&] { return steps.write_drop_in(creation.drop_in, id, creation.before, creation.log_options); },
        [&] { return steps.retire_services(creation.services); },
        [&] {  // stopping the server can take minutes
          const auto cib = read_cib_now(creation.names);
          return cib ? check_not_elsewhere(*cib, creation.names, creation.cluster.self) : cib.error();
        },
        [&] { return take_address_over(creation, undo); },
        [&] { return write_configuration(creation, undo); },
    };
    if (const auto done = run_steps(all); !done) return done;
  } else {
    say(fmt::format("  - '{}' is in the cluster already\n", creation.names.clone()));
  }
  say(fmt::format("  - waiting until {} is the primary\n", creation.cluster.self));
  const auto reached = await_cluster(
      creation.names, primary_timeout, check_again,
      [&](const MysqlView& view) { return view.record.primary == creation.cluster.self && is_primary(view); },
      creation.cluster.cib.resource ? "" : "start");  // clients are waiting for the rollback
  if (!reached) return reached;
  if (creation.cluster.cib.resource && !creation.options.replication_network.empty())
    if (const auto made = make_account(creation, undo); !made) return made;
  if (const auto done = follow_connectivity(creation); !done) return done;
  if (const auto done = set_home(creation); !done) return done;
  say(fmt::format("\n{} is the primary, {:.1f} s after the first step.\n", creation.cluster.self,
                  static_cast<double>(to_ms(boot_time() - begin)) / 1000));
  return {};
}

void say_next(const Creation& creation) {
  if (!creation.cluster.view.record.in_sync.empty()) return;  // it was created earlier and has a replica
  std::vector<std::string> others;
  for (const std::string& node : creation.cluster.cib.nodes)
    if (!has(creation.cluster.cib.databases, node) && node != creation.cluster.self) others.push_back(node);
  if (!creation.options.is_one_step)
    say(fmt::format(
        "There is ONLY ONE COPY of the data until another node has joined. Next, on {}:\n  systole mysql join{}{}\n",
        others.empty() ? "a further node" : join(others, " or "), creation.names.resource == "db" ? "" : " ",
        creation.names.resource == "db" ? "" : creation.names.resource));
  const mysql::Settings& settings = creation.server.settings;
  say(creation.server.traits().clones
          ? fmt::format("Open TCP port {} between the nodes.\n", settings.replication_port)
          : fmt::format("Open TCP ports {}, {} and {} between the nodes.\n", settings.replication_port,
                        extra_port_of(settings), settings.copy_port));
  if (creation.address) say(fmt::format("Clients find the database at {}.\n", creation.address->ip));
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
  const Creation creation = prepare_creation(options, log);
  for (const std::string& warning : creation.warnings) say(fmt::format("Note: {}\n", warning));
  if (!creation.faults.empty()) return refuse("create", creation.faults);
  say(fmt::format("Database '{}' on {}, {} in {}:\n{}", creation.names.resource, creation.cluster.self,
                  creation.server.version, creation.server.settings.datadir, numbered(plan_of(creation))));
  if (!options.yes) return end_dry_run("create");
  const auto connected =
      creation.server.pid && !creation.cluster.cib.resource ? connected_clients(creation.server) : Rows{};
  const InterruptMark mark;
  const TerminalMayGo terminal;
  Undo undo(complain);
  const auto done = act(creation, undo, log);
  if (!done) return take_back("create", done.error(), undo);
  say_next(creation);
  if (!creation.address) return exit_code::ok;
  std::vector<std::string> own_users = mysql::own_users(creation.server.settings);
  own_users.emplace_back(replication_user);
  // The accounts include those of the sessions, if these could not be read.
  const std::string applications = applications_text(creation.address->ip, login_accounts(creation.server),
                                                     connected ? *connected : Rows{}, own_users);
  if (last_words != nullptr)
    *last_words = applications;
  else
    say(applications);
  return exit_code::ok;
}

}  // namespace systole::tools
