// SPDX-License-Identifier: GPL-2.0-or-later
// This file has all command lines of the attribute tools.
#include "agents/kit/attributes.hpp"

#include <fmt/format.h>

#include "agents/kit/values.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"

namespace systole::agents {

namespace {

using Argv = std::vector<std::string>;

constexpr int no_such_object = 105;  // the exit code for "No such device or address"
constexpr int never_set = 78;        // attrd_updater of Pacemaker 2.1.5, and ours, if no node has the attribute

void add_node(Argv& argv, const std::string& node) {
  if (!node.empty()) argv.insert(argv.end(), {"-N", node});
}

/// Runs a tool that reads a value. A tool that is missing has not said that there is no such value.
Result<Ran> read_with(const Argv& argv, const Environment& env, Time deadline) {
  auto ran = run_program(argv, env, deadline);
  if (!ran && ran.error().code == Errc::not_found) return Error{Errc::not_connected, ran.error().what};
  return ran;
}

Result<std::string> output_of(const Result<Ran>& ran, const Argv& argv) {
  if (!ran) return ran.error();
  if (ran->code == no_such_object) return Error{Errc::not_found, fmt::format("'{}' returned nothing", shown(argv))};
  if (ran->code != 0) {
    return Error{Errc::io, fmt::format("'{}' exited with {}: {}", shown(argv), ran->code, trim(ran->err))};
  }
  return ran->out;
}

/// Deleting a missing value succeeds.
Result<void> unless_missing(const Result<void>& deleted) {
  return !deleted && deleted.error().code == Errc::not_found ? Result<void>{} : deleted;
}

/// Returns the value in a reply of attrd_updater: name="x" host="n1" value="v"
Result<std::string> value_in(std::string_view line, const std::string& name) {
  constexpr std::string_view mark = " value=\"";
  const auto at = line.rfind(mark);
  const auto end = line.find_last_of('"');
  if (at == std::string_view::npos || end < at + mark.size()) {
    return Error{Errc::not_found, fmt::format("attribute '{}' has no value", name)};
  }
  return std::string(line.substr(at + mark.size(), end - at - mark.size()));
}

/// Returns the values by node in a reply of attrd_updater about all nodes.
std::map<std::string, std::string> values_by_host(std::string_view answer) {
  std::map<std::string, std::string> found;
  for (const std::string& line : split(answer, '\n')) {  // attrd_updater escapes nothing
    const auto host = between(line, " host=\"", "\""), value = between(line, " value=\"", "\"");
    if (host && value) found[*host] = *value;
  }
  return found;
}

bool has_promotion_option(const Environment& env) {
  return version_at_least(Meta(env).feature_set(), "3.10.0");
}

Argv promotion_command(const Environment& env) {
  return has_promotion_option(env) ? Argv{"crm_attribute", "-p"} : Argv{"crm_master", "-l", "reboot"};
}

Error query_error(const std::string& name, int code, std::string_view message) {
  const bool is_unset = code == exit_code::no_such || code == never_set;
  return {is_unset ? Errc::not_found : Errc::io, fmt::format("attribute '{}': {}", name, trim(message))};
}

}  // namespace

bool version_at_least(std::string_view version, std::string_view wanted) {
  const auto have = split(version, '.'), want = split(wanted, '.');
  for (std::size_t i = 0; i < std::max(have.size(), want.size()); ++i) {
    const int a = i < have.size() ? parse_int<int>(have[i]).value_or(0) : 0;
    const int b = i < want.size() ? parse_int<int>(want[i]).value_or(0) : 0;
    if (a != b) return a > b;
  }
  return true;
}

Result<void> Attributes::run(const Argv& argv, Time deadline) const {
  const auto out = output_of(run_program(argv, env_, deadline), argv);
  return out ? Result<void>{} : out.error();
}

Result<std::string> Attributes::query(Argv argv, Time deadline) const {
  argv.insert(argv.end(), {"-G", "-q"});
  const auto out = output_of(read_with(argv, env_, deadline), argv);
  if (!out) return out.error();
  return std::string(trim(*out));
}

Result<void> Attributes::set_promotion(Score score, Time deadline) const {
  auto argv = promotion_command(env_);
  // One argument: Pacemaker's crm_attribute takes a separate -INFINITY for options. The script crm_master needs two.
  if (has_promotion_option(env_)) {
    argv.push_back("--update=" + to_string(score));
  } else {
    argv.insert(argv.end(), {"-v", to_string(score)});
  }
  return run(argv, deadline);
}

Result<void> Attributes::delete_promotion(Time deadline) const {
  auto argv = promotion_command(env_);
  argv.emplace_back("-D");
  return unless_missing(run(argv, deadline));
}

Result<void> Attributes::set_transient(const std::string& name, const std::string& value, const std::string& node,
                                       Time deadline) const {
  Argv argv{"attrd_updater", "-n", name, "-U", value};
  add_node(argv, node);
  return run(argv, deadline);
}

Result<void> Attributes::set_private(const std::string& name, const std::string& value, const std::string& node,
                                     Time deadline) const {
  Argv argv{"attrd_updater", "-n", name, "-U", value, "-p"};
  add_node(argv, node);
  return run(argv, deadline);
}

Result<void> Attributes::delete_transient(const std::string& name, const std::string& node, Time deadline) const {
  Argv argv{"attrd_updater", "-n", name, "-D"};
  add_node(argv, node);
  return run(argv, deadline);
}

Result<std::string> Attributes::transient(const std::string& name, const std::string& node, Time deadline) const {
  Argv argv{"attrd_updater", "-n", name, "-Q"};
  add_node(argv, node);
  const auto ran = read_with(argv, env_, deadline);
  if (!ran) return ran.error();
  if (ran->code != 0) return query_error(name, ran->code, ran->err);
  return value_in(trim(ran->out), name);
}

Result<std::map<std::string, std::string>> Attributes::everywhere(const std::string& name, Time deadline) const {
  // If the environment names a node, Pacemaker's tool reports only that one, whatever its options are.
  Environment env = env_;
  env.erase("OCF_RESKEY_CRM_meta_on_node");
  const auto ran = read_with({"attrd_updater", "-Q", "-A", "-n", name}, env, deadline);
  if (!ran) return ran.error();
  if (ran->code != 0) return query_error(name, ran->code, ran->err);
  return values_by_host(ran->out);
}

Result<void> Attributes::set_dampened(const std::string& name, const std::string& value, const std::string& delay,
                                      Time deadline) const {
  return run({"attrd_updater", "-n", name, "-B", value, "-d", delay}, deadline);
}

Result<void> Attributes::delete_dampened(const std::string& name, const std::string& delay, Time deadline) const {
  return run({"attrd_updater", "-n", name, "-D", "-d", delay}, deadline);
}

Result<void> Attributes::set_permanent(const std::string& name, const std::string& value, const std::string& node,
                                       Time deadline) const {
  Argv argv{
      "crm_attribute", "-n", name, "-v", value, "-l", "forever", "-N", node.empty() ? local_node(deadline) : node};
  return run(argv, deadline);
}

Result<void> Attributes::delete_permanent(const std::string& name, const std::string& node, Time deadline) const {
  Argv argv{"crm_attribute", "-n", name, "-D", "-l", "forever", "-N", node.empty() ? local_node(deadline) : node};
  return unless_missing(run(argv, deadline));
}

Result<std::string> Attributes::permanent(const std::string& name, const std::string& node, Time deadline) const {
  return query({"crm_attribute", "-n", name, "-l", "forever", "-N", node.empty() ? local_node(deadline) : node},
               deadline);
}

Result<void> Attributes::set_property(const std::string& name, const std::string& value, const std::string& set,
                                      Time deadline) const {
  Argv argv{"crm_attribute", "-t", "crm_config", "-n", name, "-v", value};
  if (!set.empty()) argv.insert(argv.end(), {"-s", set});
  return run(argv, deadline);
}

Result<void> Attributes::delete_property(const std::string& name, const std::string& set, Time deadline) const {
  Argv argv{"crm_attribute", "-t", "crm_config", "-n", name, "-D"};
  if (!set.empty()) argv.insert(argv.end(), {"-s", set});
  return unless_missing(run(argv, deadline));
}

Result<std::string> Attributes::property(const std::string& name, const std::string& set, Time deadline) const {
  Argv argv{"crm_attribute", "-t", "crm_config", "-n", name};
  if (!set.empty()) argv.insert(argv.end(), {"-s", set});
  return query(std::move(argv), deadline);
}

std::string Attributes::local_node(Time deadline) const {
  if (const auto reported = Meta(env_).on_node(); !reported.empty()) return reported;
  if (const auto ran = run_program({"crm_node", "-n"}, env_, deadline);
      ran && ran->code == 0 && !trim(ran->out).empty()) {
    return std::string(trim(ran->out));
  }
  return host_name();
}

}  // namespace systole::agents
