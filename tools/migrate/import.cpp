// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/migrate/import.hpp"

#include <fmt/format.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>
#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/files.hpp"
#include "common/os/process.hpp"
#include "compat/heartbeat/merge.hpp"
#include "compat/heartbeat/translation.hpp"
#include "crmd/fencer/devices.hpp"
#include "tools/mysql/client.hpp"
#include "tools/mysql/setup.hpp"

namespace systole::tools {
namespace {

// Finds what the translation must know about this machine.

constexpr Duration import_timeout = 5s;
constexpr const char* server_socket = "/run/mysqld/mysqld.sock";

std::vector<std::string> programs_in(const std::string& folder) {
  std::vector<std::string> names;
  std::error_code code;
  for (const auto& entry : std::filesystem::directory_iterator(folder, code))
    if (entry.is_regular_file(code) && ::access(entry.path().c_str(), X_OK) == 0)
      names.push_back(entry.path().filename());
  return names;
}

/// A script that never mentions the action "status" has none. Programs that are not text are believed to have it.
bool has_status(const std::string& path) {
  const auto text = read_file(path);
  return !text || !text->starts_with("#!") || text->contains("status");
}

bool is_unit(const std::string& name) {
  for (const char* const folder : {"/etc/systemd/system/", "/lib/systemd/system/", "/usr/lib/systemd/system/"})
    if (!name.contains('/') && ::access((folder + name + ".service").c_str(), F_OK) == 0) return true;
  return false;
}

std::vector<std::string> addresses_of(const std::string& name) {
  std::vector<std::string> addresses;
  const auto lines = run_tool({"getent", "ahosts", name}, import_timeout);
  for (const std::string& line : split(lines ? *lines : "", '\n'))
    if (const auto fields = words(line); !fields.empty() && !has(addresses, fields.front()))
      addresses.push_back(fields.front());
  return addresses;
}

/// A primary whose replica is off has only an account for it.
HaMachine::Replication replication() {
  const MysqlClient client({.socket = server_socket});
  const auto version = client.value(mysql::version_query, import_timeout);
  if (!version) return HaMachine::Replication::unknown;
  const auto dialect = mysql::says_mariadb(*version) ? mysql::Dialect::usual() : mysql::Dialect::of(*version);
  if (!dialect) return HaMachine::Replication::unknown;
  for (const std::string& question :
       {std::string((*dialect)[mysql::Phrase::show_connections]),
        fmt::format("SELECT ID FROM {} WHERE COMMAND = 'Binlog Dump'", (*dialect)[mysql::Phrase::sessions]),
        std::string("SELECT 1 FROM mysql.user WHERE Repl_slave_priv = 'Y' AND Super_priv = 'N' AND @@log_bin")}) {
    const auto rows = client.ask(question, import_timeout);
    if (!rows) return HaMachine::Replication::unknown;
    if (!rows->empty()) return HaMachine::Replication::yes;
  }
  return HaMachine::Replication::no;
}

/// `folder` has Heartbeat's files and its resource.d. Asks the name service for the nodes, and the database server
/// for its replicas.
HaMachine check_machine(const std::string& folder, const HaCf& conf, const std::vector<HaGroup>& groups) {
  HaMachine machine;
  machine.host = host_name();
  machine.addresses = addresses_with_networks();
  for (const std::string& node : conf.nodes)
    if (lower(node) != lower(machine.host)) machine.resolved[node] = addresses_of(node);
  using Kind = HaScript::Kind;
  const std::string scripts = folder + "/resource.d";
  for (const std::string& name : programs_in(scripts))
    machine.scripts[name] = {Kind::resource_d, has_status(scripts + "/" + name)};
  for (const std::string& name : programs_in("/etc/init.d"))
    machine.scripts.insert({name, {Kind::init_script, has_status("/etc/init.d/" + name)}});
  for (const HaGroup& group : groups)
    for (const HaResource& resource : group.resources)
      if (is_unit(resource.script)) machine.scripts.insert({resource.script, {Kind::unit, true}});
  for (std::string& name : programs_in("/usr/lib/ocf/resource.d/heartbeat")) machine.ocf_agents.insert(std::move(name));
  machine.replication = replication();
  return machine;
}

using Strings = std::vector<std::string>;

constexpr std::string_view tool = "systole import";

struct Files {
  HaCf conf;
  HaResources resources;
};

Result<Files> read_files(const std::string& folder) {
  Files files;
  const auto text = read_file(folder + "/ha.cf");
  if (!text) return Error{Errc::not_found, fmt::format("cannot read Heartbeat's files: {}", text.error().what)};
  files.conf = parse_ha_cf(*text);
  if (files.conf.managed_by_pacemaker) return files;  // haresources has no effect
  if (const auto resources = read_file(folder + "/haresources"))
    files.resources = parse_haresources(*resources, files.conf.nodes);
  else
    files.conf.faults.push_back(resources.error().what);
  return files;
}

Result<HaOptions> ha_options_of(const ImportOptions& options, const Strings& nodes) {
  HaOptions ha_options{.without_fencing = options.without_fencing};
  if (options.deadtime_ms > 0) ha_options.deadtime = std::chrono::milliseconds(options.deadtime_ms);
  for (const std::string& each : options.addresses) {
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos || equals == 0)
      return Error{Errc::invalid, fmt::format("'--address {}' is invalid: write NODE=ADDRESS", each)};
    const std::string node = lower(each.substr(0, equals));
    if (std::ranges::none_of(nodes, [&](const std::string& name) { return lower(name) == node; }))
      return Error{Errc::invalid,
                   fmt::format("'--address {}': ha.cf has no such node, but {}", each, join(nodes, " and "))};
    ha_options.addresses[node] = split(each.substr(equals + 1), ',');
  }
  return ha_options;
}

std::string list(std::string_view title, const Strings& lines) {
  std::string text;
  for (const std::string& line : lines) text += fmt::format("  - {}\n", line);
  return lines.empty() ? "" : fmt::format("\n{}:\n{}", title, text);
}

/// Shows what becomes of each line of the files.
std::string table_of(const Files& files, const HaTranslation& translation, bool keeps_times) {
  const auto row = [](int line, const std::string& what, const std::string& becomes) {
    return fmt::format("{:4}  {:<40}  {}\n", line, what, becomes);
  };
  std::string text = "ha.cf\n";
  for (const HaDirective& each : files.conf.directives)
    text += row(each.line, text_of(each), meaning_of(each, files.conf, keeps_times));
  text += "haresources\n";
  for (const HaMeaning& each : translation.resources) text += row(each.line, each.word, each.becomes);
  return text + "authkeys\n      not used: the cluster gets a new, random key\n\n" + translation.mode;
}

int refuse(ToolContext& context, const Strings& faults) {
  context.err += fmt::format("{}: nothing was changed, because of:\n", tool);
  for (const std::string& fault : faults) context.err += fmt::format("  - {}\n", fault);
  return exit_code::configuration;
}

int dry_run(ToolContext& context) {
  context.err += fmt::format("{}: dry run: nothing was changed; add --yes to apply\n", tool);
  return exit_code::needs_force;
}

// ---- a new cluster

/// Where an address of haresources is now. Only IPv4 addresses in this machine's networks can be looked for.
enum class Place { here, elsewhere, nowhere, unknown };

Place place_of(const std::string& ip) {
  const auto local = addresses_with_networks();
  if (has_address(local, ip)) return Place::here;
  const auto network = network_of(local, ip);
  if (!network || network->address.ip.is_v6()) return Place::unknown;
  return answers_arp(ip, network->interface) ? Place::elsewhere : Place::nowhere;
}

Strings addresses_in(const std::vector<HaGroup>& groups) {
  Strings all;
  for (const HaGroup& group : groups)
    for (const HaResource& resource : group.resources)
      if (std::string ip = ip_of(resource); !ip.empty()) all.push_back(std::move(ip));
  return all;
}

/// Two nodes that both create a random key would not hear each other, and both would start all resources. Therefore,
/// only the node with the first address may do it. If no machine has that address, the first node may, unless its
/// database could be out of date. Returns why this one must not; "" if it may.
std::string why_not_create(const Files& files, const HaTranslation& translation) {
  const Strings ips = addresses_in(files.resources.groups);
  const Place place = ips.empty() ? Place::nowhere : place_of(ips.front());
  const std::string& first = files.conf.nodes.front();
  const bool is_by_name = place == Place::nowhere && translation.next.empty();
  if (place == Place::here || (is_by_name && lower(first) == lower(host_name()))) return "";
  const std::string creator = is_by_name ? first : fmt::format("the one that has {} now", ips.front());
  return fmt::format(
      "only one node creates the cluster and its key: {}. {}"
      "Run this command there first, then 'systole invite --again {}', and here the line that it prints",
      creator,
      is_by_name || place == Place::elsewhere
          ? ""
          : "If none has it, add it with 'ip address add' on the node that served the clients last. ",
      host_name());
}

std::string next_steps(const ImportOptions& options, const Files& files, const HaTranslation& translation) {
  const std::string start = start_command(false, options.paths.config);
  Strings elsewhere = addresses_in(files.resources.groups);
  std::erase_if(elsewhere, [](const std::string& ip) {
    const Place place = place_of(ip);
    return place == Place::here || place == Place::nowhere;
  });
  Strings steps;
  if (elsewhere.empty()) steps.push_back(fmt::format("start Systole here:  {}", start));
  for (const std::string& node : files.conf.nodes) {
    if (lower(node) == lower(host_name())) continue;
    steps.push_back(
        fmt::format("run here:  systole invite --again {0}\n     It waits. In another terminal, run on {0} the "
                    "line that it prints, and start Systole there:  {1}",
                    node, start));
  }
  if (!elsewhere.empty()) steps.push_back(fmt::format("only then start Systole here:  {}", start));
  if (translation.needs_devices)
    steps.emplace_back(
        "add a fencing device for each node:  systole fence add NODE AGENT PARAMETER=VALUE...\n"
        "     Then:  systole fence enable");
  steps.emplace_back("check the cluster:  systole status");
  steps.insert(steps.end(), translation.next.begin(), translation.next.end());
  const std::string text = elsewhere.empty()
                               ? "\nNext:\n"
                               : fmt::format(
                                     "\nAnother machine may have {} now. If Systole started here first, both "
                                     "machines could have it. Next:\n",
                                     join(elsewhere, " and "));
  return text + numbered(steps);
}

int found_cluster(ToolContext& context, const ImportOptions& options, const Files& files,
                  const HaTranslation& translation) {
  if (const std::string why = why_not_create(files, translation); !why.empty()) return refuse(context, {why});
  if (!options.yes) return dry_run(context);
  const auto merged = merge(first_cib(files.conf.cluster_name), translation.elements, host_name());
  if (!merged) return fail(context, tool, merged.error());
  if (const auto done = write_first_files(options.paths, translation.cluster_conf, merged->cib); !done)
    return fail(context, tool, done.error());
  context.out += fmt::format("\nCreated the cluster '{}': {} and the files beside it\n{}", files.conf.cluster_name,
                             options.paths.config, next_steps(options, files, translation));
  return exit_code::ok;
}

// ---- an existing cluster

/// Returns the lines of `one` that `other` does not have, without comments.
Strings missing_lines(const std::string& one, const std::string& other) {
  Strings there, missing;
  for (const std::string& line : split(other, '\n')) there.emplace_back(trim(line));
  for (const std::string& line : split(one, '\n'))
    if (const std::string plain(trim(line)); !plain.empty() && !plain.starts_with('#') && !has(there, plain))
      missing.push_back(plain);
  return missing;
}

void compare_conf(ToolContext& context, const ImportOptions& options, const HaTranslation& translation) {
  const auto current = read_file(options.paths.config);
  if (!current) return;
  Strings missing = missing_lines(translation.cluster_conf, *current);
  if (const auto conf = config::parse_cluster_conf(*current, options.paths.config); conf && conf->has_witness())
    std::erase_if(missing, [](const std::string& line) {  // a witness is better than what ha.cf can say
      return line.starts_with("mode:") || line.starts_with("ping_target:");
    });
  context.out +=
      list(fmt::format("ha.cf says what {} does not. To apply it, edit that file on each node, and run 'systole "
                       "reload'",
                       options.paths.config),
           missing);
}

/// The options of the first import need not be repeated: cluster.conf shows them.
void follow_cluster_conf(const ImportOptions& options, const HaCf& old, HaOptions& ha_options) {
  const auto conf = config::read_cluster_conf(options.paths.config);
  if (!conf) return;
  if (!ha_options.deadtime && conf->deadtime != old.deadtime) ha_options.deadtime = conf->deadtime;
  ha_options.without_fencing = !conf->fences;  // update_cluster() checks what is added
}

/// Returns the whole CIB.
Result<std::string> running_cib(ToolContext& context, const ImportOptions& options) {
  const auto reply = context.daemon->ask(wire::ipc::QueryCib{});
  if (!reply)
    return Error{Errc::not_connected, fmt::format("this machine has a cluster already, but crmd does not run. Start it "
                                                  "first: {}",
                                                  start_command(false, options.paths.config))};
  if (reply->exit_code != 0) return refusal(*reply);
  return reply->text;
}

/// Adds what others have configured since the first import. Imported addresses are known by their ids.
Result<void> check_cluster(std::string_view cib, HaMachine& machine) {
  const auto configuration = cib::parse_whole(cib);
  if (!configuration) return configuration.error();
  for (const cib::Primitive* const each : cib::primitives_of(configuration->configuration)) {
    if (each->provider == "systole" && each->type == "mysql") machine.databases.push_back(each->id.value);
    const auto ip = cib::value_of(each->instance, "ip");
    if (ip && !each->id.value.starts_with(id_of_address(*ip))) machine.addresses_of_others[*ip] = each->id.value;
  }
  if (!machine.databases.empty()) machine.replication = HaMachine::Replication::no;
  return {};
}

/// The databases write into the CIB, too, for example after a failover. What they changed in the meantime is read and
/// merged again.
Result<void> replace_cib(ToolContext& context, const ImportOptions& options, std::string cib,
                         const HaTranslation& translation) {
  constexpr int attempts_max = 20;
  for (int attempt = 1;; ++attempt) {
    const auto merged = merge(cib, translation.elements, host_name());
    if (!merged) return merged.error();
    wire::ipc::ChangeCib change;
    change.request = {.kind = cib::ChangeKind::replace, .xml = merged->cib, .client = "systole"};
    const auto done = context.daemon->ask(change);
    if (!done) return done.error();
    if (done->exit_code == exit_code::ok) return {};
    if (done->exit_code != exit_code::old_version || attempt == attempts_max) return refusal(*done);
    auto current = running_cib(context, options);
    if (!current) return current.error();
    cib = std::move(*current);
  }
}

/// An import does not change the mode of a running cluster, so it must not add storage that the mode does not protect.
Strings unprotected_storage(const ImportOptions& options, const Files& files, const std::string& cib) {
  const auto conf = config::read_cluster_conf(options.paths.config);
  const auto whole = cib::parse_whole(cib);
  const bool fences = (conf && conf->fences) || (whole && fencer::is_enabled(whole->configuration));
  Strings reasons = reasons_to_fence({}, files.resources.groups);
  if (fences || options.without_fencing || reasons.empty()) return {};
  reasons.emplace_back("this cluster has no fencing. Set it up with 'systole fence add', or add --without-fencing");
  return reasons;
}

int update_cluster(ToolContext& context, const ImportOptions& options, const Files& files, const std::string& cib,
                   const HaTranslation& translation) {
  const auto merged = merge(cib, translation.elements, host_name());
  if (!merged) return fail(context, tool, merged.error());
  compare_conf(context, options, translation);
  context.out += list("Changed in the cluster by others", merged->conflicts);
  context.out += list("New in haresources", merged->added) + list("Changed in haresources", merged->changed) +
                 list("No longer in haresources", merged->removed);
  if (merged->empty()) {
    context.out += "\nThe cluster has all resources of haresources as they are there. There is nothing to change.\n";
    return exit_code::ok;
  }
  if (!merged->added.empty() || !merged->changed.empty())
    if (const Strings faults = unprotected_storage(options, files, cib); !faults.empty())
      return refuse(context, faults);
  if (merged->last_node != host_name() && (!merged->changed.empty() || !merged->removed.empty()))
    context.out += fmt::format(
        "\nCAUTION: the last import was on {0}. If haresources is newer there, copy it to this node first.\n",
        merged->last_node);
  if (!options.yes) return dry_run(context);
  if (const auto done = replace_cib(context, options, cib, translation); !done)
    return fail(context, tool, done.error());
  context.out += "\nThe cluster has the new configuration. 'systole wait' waits until it is applied.\n";
  return exit_code::ok;
}

}  // namespace

int import_heartbeat(ToolContext& context, const ImportOptions& options) {
  const auto files = read_files(options.folder);
  if (!files) return fail(context, tool, files.error());
  auto ha_options = ha_options_of(options, files->conf.nodes);
  if (!ha_options) return usage(context, tool, ha_options.error().what);
  Strings faults = files->conf.faults;
  faults.insert(faults.end(), files->resources.faults.begin(), files->resources.faults.end());
  if (!faults.empty()) return refuse(context, faults);
  std::error_code code;
  const bool exists = std::filesystem::exists(options.paths.config, code);
  HaMachine machine = check_machine(options.folder, files->conf, files->resources.groups);
  const auto cib = exists ? running_cib(context, options) : Result<std::string>(std::string());
  if (!cib) return fail(context, tool, cib.error());
  if (exists)
    if (const auto done = check_cluster(*cib, machine); !done) return fail(context, tool, done.error());
  if (exists) follow_cluster_conf(options, files->conf, *ha_options);
  const HaTranslation translation = translate(files->conf, files->resources.groups, machine, *ha_options);
  if (!translation.faults.empty()) return refuse(context, translation.faults);
  if (!exists) context.out += table_of(*files, translation, !ha_options->deadtime);
  context.out += list("Please note", translation.notes);
  return exists ? update_cluster(context, options, *files, *cib, translation)
                : found_cluster(context, options, *files, translation);
}

}  // namespace systole::tools
