// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/config_command.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>
#include <map>

#include "agents/mysql/policy/overview.hpp"
#include "agents/mysql/server/backup_settings.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/server/variables.hpp"
#include "cib/model/options.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/cib_file.hpp"
#include "common/client/json.hpp"
#include "common/client/manager.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "health/requests.hpp"
#include "health/rollout.hpp"
#include "services/control/commands.hpp"
#include "services/control/what_if.hpp"
#include "tools/agent/verbs.hpp"
#include "tools/cluster/change_settings.hpp"
#include "tools/cluster/members.hpp"
#include "tools/mysql/variable_check.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

using cib::Pairs;

/// The last change on this node: [name, value before, value after] for each setting.
constexpr const char* last_change_file = "/var/lib/systole/last-change.json";
constexpr std::string_view hidden_value = "********";
/// The setting DATABASE.server.NAME is one variable in the parameter server_variables.
constexpr const char* variable_infix = ".server.";
constexpr const char* empty_text = "''";  // as a value of a variable, because an empty value removes a setting

struct RunningServer {
  std::string resource, node;
  int pid = 0;
};

/// Returns the database servers that may need a restart for one of these settings.
std::vector<RunningServer> servers_to_restart(const health::Situation& now, const std::vector<CibSetting>& changed) {
  std::vector<RunningServer> all;
  for (const auto& [id, facts] : now.databases) {
    const auto needs_restart = [prefix = id + ".", variables = id + variable_infix](const CibSetting& each) {
      if (each.name.starts_with(variables)) return true;
      return each.name.starts_with(prefix) &&
             std::ranges::count(mysql::launch_parameter_names, each.name.substr(prefix.size())) > 0;
    };
    if (std::ranges::none_of(changed, needs_restart)) continue;
    for (const auto& [node, report] : facts.reports)
      if (mysql::has_server(report)) all.push_back({id, node, report.pid});
    for (const std::string& node : facts.outdated) all.push_back({id, node});
  }
  return all;
}

bool has_failed_start(const health::Situation& now, const std::string& resource, const std::string& node) {
  const auto found = now.status.nodes.find(NodeName{node});
  return found != now.status.nodes.end() &&
         found->second.transient.contains(fmt::format("fail-count-{}#start_0", resource));
}

bool is_shared_word(const std::string& name) {
  return has(words(config::shared_words), name);
}

std::string value_in(const Pairs& settings, const std::string& name) {
  const auto found = settings.find(name);
  return found == settings.end() ? "" : found->second;
}

std::string for_display(const std::string& name, const std::string& value) {
  const auto is_in_name = [&](std::string_view part) {
    return lower(name).find(part, name.rfind('.') + 1) != std::string::npos;
  };
  const bool is_secret =
      !name.contains(variable_infix) && std::ranges::any_of(std::array{"passw", "secret", "token"}, is_in_name);
  return is_secret && !value.empty() ? std::string(hidden_value) : without_controls(value);
}

Result<Pairs> parse_settings(const std::vector<std::string>& lines) {
  Pairs all;
  for (const std::string& line : lines) {
    if (trim(line).empty() || trim(line).starts_with('#')) continue;
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos) return Error{Errc::invalid, fmt::format("'{}' is not NAME=VALUE", line)};
    all[std::string(trim(line.substr(0, equals)))] = trim(line.substr(equals + 1));
  }
  return all;
}

Result<void> check_option(cib::Option::Scope scope, const std::string& name, const std::string& value) {
  std::vector<std::string> known =
      scope == cib::Option::Scope::cluster ? words(config::shared_words) : std::vector<std::string>{};
  for (const cib::Option& option : cib::all_options()) {
    if (option.scope != scope) continue;
    known.emplace_back(option.name);
    if (option.name != name) continue;
    if (option.support != cib::Option::Support::yes) return Error{Errc::invalid, name + " is not supported"};
    if (name == cib::maintenance_window)
      if (const auto window = health::MaintenanceWindow::parse(value); !window) return window.error();
    const bool fits = option.type == "boolean"   ? parse_bool(value).has_value()
                      : option.type == "integer" ? parse_score(value).has_value()
                      : option.type == "time"    ? parse_duration(value).has_value()
                                                 : option.type != "select" || has(words(option.choices), value);
    if (fits) return {};
    return Error{Errc::invalid, fmt::format("{}={} is invalid; expected: {}", name, value,
                                            option.choices.empty() ? option.type : option.choices)};
  }
  if (scope == cib::Option::Scope::cluster && name.starts_with("backup."))
    return Error{Errc::not_found, fmt::format("there is no setting '{}'. A cluster with one database has backup.to, "
                                              "backup.at and backup.keep; with several, write RESOURCE.backup.to",
                                              name)};
  std::string meant = nearest(name, known);
  if (meant.empty() && name.contains('_'))
    meant = fmt::format("RESOURCE.server.{}", name.substr(name.starts_with("server.") ? 7 : 0));
  return Error{Errc::not_found,
               fmt::format("there is no setting '{}'{}", name, meant.empty() ? "" : "; did you mean " + meant + "?")};
}

/// Returns the variables that the cluster sets, by the id of each database.
std::map<std::string, mysql::VariableValues> variables_in(const cib::Configuration& configuration) {
  std::map<std::string, mysql::VariableValues> all;
  for (const cib::Primitive* const each : cib::primitives_of(configuration))
    if (each->provider == "systole" && each->type == "mysql")
      all[each->id.value] =
          mysql::parse_variables(value_in(cib::all_values(each->instance), mysql::variables_parameter));
  return all;
}

Result<AgentRequest> validation_of(const cib::Primitive& resource) {
  auto request = request_for_resource(fmt::format("ocf:{}:{}", resource.provider, resource.type), resource.id.value,
                                      "validate-all");
  if (request) request->parameters = cib::all_values(resource.instance);
  return request;
}

/// A misspelled parameter would restart the resource, and have no effect.
Result<void> check_parameter(const cib::Primitive* resource, const std::string& name, const std::string& value) {
  if (resource == nullptr || resource->standard != "ocf") return {};
  const auto request = validation_of(*resource);
  const auto meta_data = request ? ask_meta_data(request->agent) : request.error();
  if (!meta_data) return meta_data.error();
  const auto faults = unknown_parameters(*meta_data, {{name, value}});
  return faults.empty() ? Result<void>() : Error{Errc::not_found, faults.front()};
}

/// A resource with invalid parameters would stop, and not start again. Returns a warning for each resource whose
/// parameters cannot be checked, because its agent fails on this node also with the present ones.
Result<std::string> check_with_agents(const cib::Configuration& before, const std::string& document) {
  const auto after = cib::parse_configuration(document);
  if (!after) return after.error();
  std::string warnings;
  for (const cib::Primitive* const each : cib::primitives_of(*after)) {
    const cib::Primitive* const old = cib::find_primitive(before, each->id);
    if (each->standard != "ocf" || old == nullptr || cib::all_values(old->instance) == cib::all_values(each->instance))
      continue;
    auto request = validation_of(*each);
    if (!request) return request.error();
    const AgentAnswer wanted = call_agent(*request);
    if (wanted.code == 0) continue;
    request->parameters = cib::all_values(old->instance);
    const AgentAnswer present = call_agent(*request);
    const std::string& reason = wanted.outcome.exit_reason;
    const std::string why = wanted.code && !reason.empty() ? without_controls(reason) : wanted.in_words();
    constexpr int invalid_arguments = 2, not_configured = 6;
    const bool is_new_objection =
        (wanted.code == invalid_arguments || wanted.code == not_configured) && reason != present.outcome.exit_reason;
    if (present.code == 0 || is_new_objection)
      return Error{Errc::invalid, fmt::format("the agent of {} does not accept that: {}", each->id.value, why)};
    warnings += fmt::format("\nWarning: the agent of {} cannot check that on this node: {}\n", each->id.value, why);
  }
  return warnings;
}

/// The settings as this node has them.
class Settings {
 public:
  static Result<Settings> read(DaemonLink& daemon) {
    Settings read;
    const auto reply = daemon.ask(wire::ipc::QueryCib{});
    if (!reply || reply->exit_code != exit_code::ok) return reply ? refusal(*reply) : reply.error();
    const auto document = cib::to_document(reply->text);
    const auto configuration = document ? cib::parse_configuration(*document) : document.error();
    if (!configuration) return configuration.error();
    const auto conf = read_whole(std::string(config::default_cluster_conf));
    const auto shared = conf ? config::words_in(*conf, config::default_cluster_conf) : conf.error();
    if (!shared) return shared.error();
    read.document = *document;
    read.configuration_ = *configuration;
    read.values.insert(shared->begin(), shared->end());
    for (const cib::Option& option : cib::all_options())
      if (const auto value =
              option.scope == cib::Option::Scope::cluster ? cib::property(*configuration, option.name) : std::nullopt)
        if (!has({"dc-version", "cluster-infrastructure", "last-lrm-refresh"}, option.name))
          read.values.emplace(option.name, *value);
    for (const cib::Resource& resource : configuration->resources) read.add(resource);
    const auto databases = variables_in(*configuration);
    for (const auto& [id, variables] : databases) {
      for (const std::string key : mysql::backup_keys) {
        const std::string name = (databases.size() == 1 ? "backup." : id + ".backup.") + key;
        read.backups[name] = {id, key};
        if (const auto set = read.values.extract(read.backups[name].parameter())) read.values[name] = set.mapped();
      }
      read.values.erase(id + "." + mysql::variables_parameter);
      for (const auto& [name, value] : variables)
        read.values[id + variable_infix + name] = value.empty() ? empty_text : value;
    }
    return read;
  }

  /// Returns the document with this setting of the CIB.
  Result<std::string> with(const std::string& before, const std::string& name, const std::string& value) const {
    const auto configuration = cib::parse_configuration(before);
    if (!configuration) return configuration.error();
    for (auto& [id, variables] : variables_in(*configuration)) {
      const std::string parameter = id + "." + mysql::variables_parameter, prefix = id + variable_infix;
      if (name == parameter) return Error{Errc::invalid, fmt::format("set each variable as {}NAME=VALUE", prefix)};
      if (!name.starts_with(prefix)) continue;
      const std::string variable = name.substr(prefix.size());
      variables.erase(variable);
      if (!value.empty()) {
        if (const auto settable = mysql::check_settable(variable, value); !settable) return settable.error();
        variables[variable] = value == empty_text ? "" : value;
      }
      return with_pair(before, parameter, mysql::variables_text(variables));
    }
    return with_pair(before, backups.contains(name) ? backups.at(name).parameter() : name, value);
  }

  /// Returns the name under which `values` has this setting.
  std::string usual_name(const std::string& name) const {
    for (const auto& [usual, each] : backups)
      if (name == each.parameter() || name == each.database + ".backup." + each.key) return usual;
    return name;
  }

  const cib::Configuration& configuration() const { return configuration_; }

  struct OfBackups {
    std::string database, key;
    std::string parameter() const { return database + ".backup_" + key; }
  };
  std::map<std::string, OfBackups> backups;  // by their usual names
  Pairs values;
  std::string document;

 private:
  Result<std::string> with_pair(const std::string& before, const std::string& name, const std::string& value) const {
    const Place place = place_of(name);
    const auto literal = xpath_literal(place.name);
    const std::string pairs = fmt::format("{}/nvpair[@name={}]", place.sets, literal.value_or("''"));
    cib::Change change{.kind = cib::ChangeKind::erase, .xpath = pairs, .force = true, .all_matches = true};
    if (!value.empty()) {
      if (const auto valid = check(place, value); !valid) return valid.error();
      const auto present = cib::select(before, pairs, "id");
      if (present.size() > 1) return Error{Errc::refused, name + " is set several times: change it with cibadmin"};
      const auto sets = cib::select(before, place.sets, "id");
      const std::string set = sets.empty() ? place.new_set : sets.front();
      const std::string pair = fmt::format(R"(<nvpair id="{}" name="{}" value="{}"/>)",
                                           present.empty() ? safe_id(set + "-" + place.name) : present.front(),
                                           escape_xml(place.name), escape_xml(value));
      change = {.xml = present.empty() ? fmt::format(R"({0}<{1} id="{2}">{3}</{1}>{4})", place.opening, place.set_tag,
                                                     set, pair, place.closing)
                                       : pair,
                .allow_create = true};
    }
    const auto changed = cib::apply(before, {}, {}, change, 0);
    if (!changed) return changed.error();
    return changed->document;
  }

  /// Where a setting is in the CIB.
  struct Place {
    std::string name, resource;
    std::string sets;  // XPath
    std::string opening, closing, set_tag, new_set;
  };

  Place place_of(const std::string& name) const {
    for (auto each = tags_.rbegin(); each != tags_.rend(); ++each) {  // "a.b" before "a"
      const auto& [id, tag] = *each;
      if (!name.starts_with(id + ".")) continue;
      const std::string rest = name.substr(id.size() + 1);
      const std::string set = rest.starts_with("meta.") ? "meta_attributes" : "instance_attributes";
      return {rest.starts_with("meta.") ? rest.substr(5) : rest,
              id,
              fmt::format("//{}[@id='{}']/{}[not(rule) and @id]", tag, id, set),
              fmt::format(R"(<{} id="{}">)", tag, id),
              fmt::format("</{}>", tag),
              set,
              id + "-" + set};
    }
    const std::string standard = "cib-bootstrap-options";
    const bool is_set = values.contains(name);
    return {name,
            "",
            is_set ? "//cluster_property_set[not(rule)]" : "//cluster_property_set[@id='" + standard + "']",
            "<crm_config>",
            "</crm_config>",
            "cluster_property_set",
            standard};
  }

  Result<void> check(const Place& place, const std::string& value) const {
    if (place.set_tag == "instance_attributes")
      return check_parameter(cib::find_primitive(configuration_, ResourceId{place.resource}), place.name, value);
    return check_option(place.resource.empty() ? cib::Option::Scope::cluster : cib::Option::Scope::resource, place.name,
                        value);
  }

  void add(const cib::Resource& any) {
    std::visit([this](const auto& each) { add(each); }, any);
  }
  void add(const cib::Primitive& primitive) { add_own(primitive, "primitive"); }
  void add(const cib::Group& group) {
    add_own(group, "group");
    for (const cib::Primitive& member : group.members) add(member);
  }
  void add(const cib::Clone& clone) {
    add_own(clone, clone.legacy_master ? "master" : "clone");
    std::visit([this](const auto& each) { add(each); }, clone.child);
  }
  void add_own(const auto& resource, const char* tag) {
    const std::string& id = resource.id.value;
    tags_[id] = tag;
    for (const auto& [name, value] : cib::all_values(resource.instance)) values[id + "." + name] = value;
    for (const auto& [name, value] : cib::all_values(resource.meta)) values[id + ".meta." + name] = value;
  }

  cib::Configuration configuration_;
  Pairs tags_;  // by the id of each resource
};

Result<void> patch_cib(DaemonLink& daemon, const std::string& before, const std::string& after,
                       const std::string& client = "systole") {
  const auto patch = cib::diff(before, after, false);
  if (!patch) return patch.error();
  return change_cib(daemon, {.kind = cib::ChangeKind::patch, .xml = *patch, .client = client});
}

class ConfigCommand {
 public:
  ConfigCommand(SocketLink& daemon, const Console& console, const ConfigOptions& options, Settings now)
      : daemon_(daemon),
        console_(console),
        options_(options),
        now_(std::move(now)),
        tell_(options.json ? console.err : console.out) {}

  int run(const std::string& verb) {
    if (verb == "show") console_.out(options_.json ? printed(Json(shown())) : listing());
    if (verb == "show") return exit_code::ok;
    if (verb == "get") return get();
    const auto wanted = verb == "set"                              ? parse(options_.settings)
                        : verb == "edit"                           ? edited()
                        : verb == "diff" && !options_.file.empty() ? changes_to(read_whole(options_.file))
                                                                   : undone();
    if (!wanted) return fail(console_, wanted.error());
    const auto code = change(verb == "set" || verb == "edit" ? with_implied(*wanted) : *wanted, verb);
    return code ? *code : fail(console_, code.error());
  }

 private:
  Result<Pairs> parse(const std::vector<std::string>& lines) const {
    const auto given = parse_settings(lines);
    if (!given) return given;
    Pairs all;
    for (const auto& [name, value] : *given) all[now_.usual_name(name)] = value;
    return all;
  }

  Pairs shown() const {
    Pairs all;
    for (const auto& [name, value] : now_.values) all[name] = for_display(name, value);
    return all;
  }

  std::string listing() const {
    std::string of_conf, of_cluster, of_resources;
    for (const auto& [name, value] : shown())
      (is_shared_word(name) ? of_conf : !name.contains('.') ? of_cluster : of_resources) += name + "=" + value + "\n";
    return fmt::format("# cluster.conf; times are in milliseconds\n{}\n# Cluster options\n{}\n# Resources\n{}", of_conf,
                       of_cluster, of_resources);
  }

  int get() const {
    const auto found = now_.values.find(now_.usual_name(options_.name));
    if (found == now_.values.end()) return fail(console_, {Errc::not_found, options_.name + " is not set"});
    console_.out(found->second + "\n");
    return exit_code::ok;
  }

  /// Returns what must change so that `show` prints this text.
  Result<Pairs> changes_to(const Result<std::string>& text) const {
    auto wanted = text ? parse(split(*text, '\n')) : text.error();
    if (!wanted) return wanted;
    for (const auto& [name, value] : shown())
      if (wanted->try_emplace(name).first->second == trim(value)) wanted->erase(name);
    return wanted;
  }

  Result<Pairs> edited() const {
    std::string path = SocketLink::default_run_directory() + "/settings-XXXXXX";
    const Fd file(::mkstemp(path.data()));
    if (!file) return errno_error("cannot create " + path);
    const auto written = write_all(file.get(), path, listing());
    // The editor needs the terminal.
    const int status = written ? std::system(fmt::format("${{VISUAL:-${{EDITOR:-vi}}}} '{}'", path).c_str()) : 0;
    const auto text = written ? read_whole(path) : written.error();
    ::unlink(path.c_str());
    if (status != 0) return Error{Errc::refused, "the editor failed; nothing was changed"};
    return changes_to(text);
  }

  Result<Pairs> undone() const {
    const auto text = read_file(last_change_file);
    if (!text && text.error().code == Errc::not_found)
      return Error{Errc::not_found, "'systole config' has changed nothing from this node yet"};
    if (!text) return text.error();
    const Json all = Json::parse(*text, nullptr, false);
    const auto is_valid = [](const Json& row) {
      return row.is_array() && row.size() == 3 && std::ranges::all_of(row, &Json::is_string);
    };
    if (!all.is_array() || !std::ranges::all_of(all, is_valid))
      return Error{Errc::invalid, std::string(last_change_file) + " is damaged"};
    Pairs wanted;
    for (const Json& row : all) {
      const std::string name = row[0], before = row[1], after = row[2], present = value_in(now_.values, name);
      if (present != before && present != after)
        return Error{Errc::refused, name + " has been changed again since; nothing was undone"};
      wanted[name] = before;
    }
    return wanted;
  }

  Result<void> preview_variables(const std::string& document, bool is_undo) const {
    const auto configuration = cib::parse_configuration(document);
    if (!configuration) return configuration.error();
    for (const auto& [id, after] : variables_in(*configuration)) {
      VariableChange change{id, variables_in(now_.configuration())[id], after, {}, is_undo};
      if (change.before == after) continue;
      auto situation = control::gather_situation(daemon_);
      if (!situation) return situation.error();
      for (const auto& [node, report] : situation->databases[id].reports)
        if (mysql::has_server(report)) change.nodes.push_back(node);
      const auto effect = check_variables(change);
      if (!effect) return effect.error();
      tell_(*effect);
    }
    return {};
  }

  Result<void> preview_backups(const Pairs& wanted) const {
    for (const auto& [name, each] : now_.backups) {
      const std::string before = value_in(now_.values, name), after = value_in(wanted, name);
      if (!wanted.contains(name) || before == after) continue;
      const OwnServer server = server_of(each.database);
      if (auto valid = mysql::check_backup_setting(server.settings, server.options, each.key, after); !valid)
        return valid;
      if (each.key == "keep") tell_("\nBackups beyond that age are removed, and 'undo' does not bring them back.\n");
      if (after.starts_with('/'))
        tell_(fmt::format("\nEach node keeps its backups in {}/{}-NODE, and begins at once.\n", after, each.database));
      if (before.starts_with('/'))
        tell_(fmt::format("\nThe backups in {} stay until you remove them.\n", without_controls(before)));
    }
    return {};
  }

  /// Prints what the resources would do.
  Result<void> preview(const std::string& document, bool is_undo) const {
    if (const auto valid = preview_variables(document, is_undo); !valid) return valid;
    const auto warnings = check_with_agents(now_.configuration(), document);
    if (!warnings) return warnings.error();
    tell_(*warnings);
    const auto file = SecretText::of(document);
    if (!file) return file.error();
    ToolContext context;
    context.daemon = &daemon_;
    const int code =
        control::what_if(context, {.steps = {{control::Step::What::apply, file->path()}}, .is_brief = true});
    tell_("\nWhat the cluster would do (clients cannot use a resource while it restarts):\n" + context.out);
    return context.err.empty() || code == exit_code::ok ? Result<void>() : Error{Errc::refused, context.err};
  }

  bool is_confirmed(const std::string& verb) const {
    if (options_.yes || verb != "edit" || ::isatty(STDIN_FILENO) != 1) return options_.yes;
    console_.err("Apply this? [y/N] ");
    std::string answer;
    std::getline(std::cin, answer);
    return parse_bool(trim(answer)).value_or(false);
  }

  Result<void> commit(const std::string& document, const config::Words& shared, const Json& record,
                      bool is_undo) const {
    // The variables share one parameter, so this change would take another one back.
    const auto latest = Settings::read(daemon_);
    if (!latest) return latest.error();
    if (variables_in(latest->configuration()) != variables_in(now_.configuration()))
      return Error{Errc::refused, "another command has changed the servers' variables meanwhile: run this one again"};
    if (!record.empty() && !is_undo)  // so that an undo can be repeated
      if (const auto kept = write_file(last_change_file, printed(record), true, 0600); !kept) return kept;
    std::vector<CibSetting> in_cib;
    for (const Json& row : record)
      if (!is_shared_word(row[0])) in_cib.push_back({row[0], row[1], row[2]});
    const auto before = control::gather_situation(daemon_);
    if (!before) return before.error();
    const auto was_request = shared.empty() ? false : set_words(daemon_, console_, shared, in_cib, false);
    if (!was_request) return was_request.error();
    if (document == now_.document) return {};
    std::vector<std::string> names;
    for (const CibSetting& each : in_cib) names.push_back(each.name);
    const std::string client = health::to_client({"set", join(names, ",")});
    const auto patched = *was_request ? Result<void>() : patch_cib(daemon_, now_.document, document, client);
    return patched ? await_reaction(servers_to_restart(*before, in_cib), is_undo) : patched;
  }

  /// Says why the last restart of the database has failed.
  std::string why_not_restarted(const std::string& id, const mysql::DatabaseFacts& facts) const {
    const auto last = daemon_.ask(wire::ipc::QueryAttribute{mysql::request_attribute(id), facts.record.primary});
    const auto request =
        last && !last->attributes.empty() ? mysql::parse_admin_request(last->attributes[0].value) : std::nullopt;
    if (!request || request->kind != mysql::AdminRequest::Kind::restart || request->why.empty())
      return "'systole mysql restart' says what is in the way";
    return without_controls(request->why) + ". 'systole mysql restart' tries again";
  }

  /// Waits until each server reports that it has the new options.
  Result<void> await_restarts(std::vector<RunningServer> old) const {
    constexpr Duration report_due = 5s;    // after its reload, a helper says whether the change concerns its server
    constexpr Duration request_due = 45s;  // a helper first keeps the result of the previous request for a while
    const Time begin = boot_time();
    bool is_announced = false;
    for (Time due = begin + request_due; !old.empty();) {
      const auto situation = control::gather_situation(daemon_);
      if (!situation) return situation.error();
      for (const auto& [id, node, pid] : old)
        if (has_failed_start(*situation, id, node))
          return Error{Errc::refused, fmt::format("{} does not start on {}: 'systole status' says why", id, node)};
      std::erase_if(old, [&](const RunningServer& server) {
        const auto database = situation->databases.find(server.resource);
        if (database == situation->databases.end()) return true;  // it has been removed
        const auto& reports = database->second.reports;
        const bool has_request =
            std::ranges::any_of(reports, [](const auto& each) { return each.second.tasks.request.has_value(); });
        if (has_request) due = boot_time() + request_due;
        if (has_request && is_announced) return false;  // the next command would be refused
        const auto found = reports.find(server.node);
        if (found == reports.end() || !mysql::has_server(found->second)) return false;
        if (found->second.tasks.awaits_restart && !std::exchange(is_announced, true))
          tell_("\nThe cluster restarts the database servers in turn.\n");
        return !found->second.tasks.awaits_restart &&
               (found->second.pid != server.pid || boot_time() - begin > report_due);
      });
      if (old.empty() || pause_for(500ms, std::min(due, begin + 1h))) continue;
      const auto& [id, node, pid] = old.front();
      return Error{Errc::timeout, fmt::format("the cluster cannot restart {} on {} now: {}", id, node,
                                              why_not_restarted(id, situation->databases.at(id)))};
    }
    return {};
  }

  Result<void> await_reaction(const std::vector<RunningServer>& old, bool is_undo) const {
    Result<void> idle = control::wait_until_idle(true, 10min);
    if (idle && !old.empty()) idle = await_restarts(old);
    if (idle && !old.empty()) idle = control::wait_until_idle(true, 10min);
    const auto view = idle ? control::gather_status(daemon_) : idle.error();
    const std::string trouble =
        view ? join(view->findings.texts(health::Health::out_of_service), "; ") : view.error().what;
    if (trouble.empty()) return {};
    return Error{Errc::refused,
                 fmt::format("the change was made, but {}{}", trouble,
                             is_undo ? "" : ". To take it back, on this node: systole config undo --yes")};
  }

  /// A new deadtime lets the members compute the other two times, unless they are given with it.
  Pairs with_implied(Pairs wanted) const {
    if (!wanted.contains("deadtime")) return wanted;
    const bool is_new = wanted.at("deadtime") != value_in(now_.values, "deadtime");
    for (const char* const name : {"keepalive", "lease"})
      wanted.try_emplace(name, is_new ? "" : value_in(now_.values, name));
    return wanted;
  }

  bool is_new_address(const std::string& name, const std::string& value) const {
    const auto* const resource = cib::find_primitive(now_.configuration(), ResourceId{name.substr(0, name.rfind('.'))});
    return name.ends_with(".ip") && resource != nullptr && resource->type.starts_with("IPaddr") &&
           value != value_in(now_.values, name);
  }

  Result<int> change(const Pairs& wanted, const std::string& verb) const {
    Result<std::string> document = now_.document;
    config::Words shared;
    Json record = Json::array();
    std::string lines;
    for (const auto& [name, value] : wanted) {
      // Another member may lack a word that this node has.
      if (is_shared_word(name)) shared.emplace_back(name, value);
      const std::string before = value_in(now_.values, name);
      if (before == value) continue;
      if (!is_shared_word(name) && !(document = now_.with(*document, name, value))) return document.error();
      record.push_back(Json::array({name, before, value}));
      const bool looks_back = verb == "diff" && options_.file.empty();
      for (const auto& [sign, text] : {std::pair('-', looks_back ? value : before), {'+', looks_back ? before : value}})
        if (!text.empty()) lines += fmt::format("{}{}={}\n", sign, name, for_display(name, text));
    }
    tell_(lines);
    if (verb == "diff") return lines.empty() ? exit_code::ok : exit_code::error;
    if (const auto valid = preview_backups(wanted); !valid) return valid.error();
    const auto reply = daemon_.ask(wire::ipc::QueryCluster{});
    if (!reply || !reply->cluster) return reply ? refusal(*reply) : reply.error();
    const auto& cluster = reply->cluster;
    for (const auto& [name, value] : wanted)
      if (is_new_address(name, value))
        if (const auto free = control::check_not_of_member(*cluster, value); !free) return free.error();
    const auto concerns_members = shared.empty() ? false : set_words(daemon_, console_, shared, {}, true);
    if (!concerns_members) return concerns_members.error();
    if (*concerns_members) tell_("\nEach member changes its cluster.conf in turn. The resources keep running.\n");
    if (const auto seen = *document == now_.document ? Result<void>() : preview(*document, verb == "undo"); !seen)
      return seen.error();
    const bool changes = *concerns_members || !record.empty(), applies = changes && is_confirmed(verb);
    if (!changes && cluster->leader.empty())  // this node's copy can have a change that the cluster has never accepted
      return Error{Errc::not_connected, "this node has no leader, so it does not know the cluster's settings"};
    if (const auto done = applies ? commit(*document, shared, record, verb == "undo") : Result<void>(); !done)
      return done.error();
    tell_(!changes         ? "Nothing had to be changed.\n"
          : !applies       ? "\nNothing was changed. To do it, add --yes.\n"
          : verb == "undo" ? "\nTaken back.\n"
                           : "\nChanged. To take it back, on this node: systole config undo\n");
    if (options_.json) console_.out(printed({{"result", !changes ? "unchanged" : applies ? "changed" : "dry run"}}));
    return changes && !applies ? exit_code::needs_force : exit_code::ok;
  }

  SocketLink& daemon_;
  const Console& console_;
  const ConfigOptions& options_;
  const Settings now_;
  const std::function<void(std::string_view)> tell_;
};

}  // namespace

Result<void> set_in_cib(DaemonLink& daemon, const std::vector<CibSetting>& settings) {
  const auto now = Settings::read(daemon);
  if (!now) return now.error();
  Result<std::string> document = now->document;
  for (const auto& [name, before, after] : settings) {
    if (value_in(now->values, name) == before) document = now->with(*document, name, after);
    if (!document) return document.error();
  }
  return *document == now->document ? Result<void>() : patch_cib(daemon, now->document, *document);
}

Result<bool> set_backups(DaemonLink& daemon, const std::string& database, const Pairs& values) {
  const auto now = Settings::read(daemon);
  if (!now) return now.error();
  std::vector<CibSetting> changes;
  for (const auto& [name, each] : now->backups)
    if (const CibSetting change{name, value_in(now->values, name), value_in(values, each.key)};
        each.database == database && !change.after.empty() && change.after != change.before)
      changes.push_back(change);
  if (changes.empty()) return false;
  auto done = set_in_cib(daemon, changes);
  if (done) done = control::wait_until_idle(true, 2min);
  return done ? Result<bool>(true) : done.error();
}

void describe_config(CLI::App& app, ConfigOptions& options) {
  auto* const config = app.add_subcommand("config", "show or change the settings of the whole cluster");
  config->require_subcommand(1);
  auto* const show = config->add_subcommand("show", "print all settings as NAME=VALUE");
  config->add_subcommand("get", "print one value")->add_option("name", options.name, "the setting")->required();
  auto* const set = config->add_subcommand("set", "change settings");
  set->add_option("settings", options.settings, "NAME=VALUE; an empty value removes the setting")->required();
  auto* const edit = config->add_subcommand("edit", "change the settings in an editor");
  config->add_subcommand("diff", "compare the settings with a file (exit 1: they differ)")
      ->add_option("file", options.file, "in the format of 'show' (default: the settings before the last change)");
  auto* const undo = config->add_subcommand("undo", "take back the last change that was made from this node");
  config->add_subcommand("resume")->group("");
  for (auto* const verb : {set, edit, undo})
    verb->add_flag("--yes", options.yes, "do it; otherwise the command only says what it would do");
  for (auto* const verb : {show, set}) verb->add_flag("--json", options.json, "print JSON");
}

int config_command(SocketLink& daemon, const Console& console, const std::string& verb, const ConfigOptions& options) {
  if (verb == "resume") return resume_request(daemon, console);
  auto now = Settings::read(daemon);
  if (!now) return fail(console, now.error());
  return ConfigCommand(daemon, console, options, std::move(*now)).run(verb);
}

}  // namespace systole::tools
