// SPDX-License-Identifier: GPL-2.0-or-later
// Makes this machine's server start with the settings that a running one has (ADR 75). For `join`, that is the primary.
// For `create`, it is the same server, whose restart would lose what was set at run time or on its command line.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/server/profile.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

struct ServerOption {
  std::string name, value;
  bool is_bare = false;  // it has no value, not even an empty one
  bool operator==(const ServerOption&) const = default;
};
using Adoption = std::vector<ServerOption>;

struct AdoptionFacts {
  std::vector<std::string> given = {};   // further options with which the server will start
  std::string variables = {};            // the parameter server_variables; they stay out of the file
  std::vector<std::string> hidden = {};  // the model's hidden_options()
  std::string dependencies = {};         // as the model's node reports them
};
struct AdoptionPlan {
  Adoption options;
  std::vector<std::string> exceptions = {};  // a sentence for each setting that is not taken over
};
/// Returns the options that the configuration of `server` lacks to behave like `model`. Errc::not_found: they need
/// files or a storage engine that this machine does not have.
Result<AdoptionPlan> plan_adoption(const OwnServer& server, const MysqlClient& model, AdoptionFacts facts);

/// Returns the value of each option if `server` starts with the model's plugins, `given` and `added`. Fails if it
/// objects to `added`.
Result<mysql::Profile::Values> values_with(const OwnServer& server, const mysql::Profile& model,
                                           std::vector<std::string> given, const std::vector<std::string>& added);
/// Returns what MySQL's SET PERSIST has stored.
Result<mysql::Profile::Values> persisted_variables(const OwnServer& server, const MysqlClient& client);

// The rules, which are pure.

/// Takes name, type (if it is built in) and load option of the model's optional plugins, and returns options such as
/// server_audit=FORCE_PLUS_PERMANENT. Fails if this server lacks a storage engine.
Result<Adoption> plugin_modes(const Rows& plugins, const mysql::Profile::Values& configured,
                              const std::vector<std::string>& options);
/// Leaves out local variables, and those for which the server has no option.
Adoption missing_options(const mysql::Profile& model, const mysql::Profile::Values& configured);
/// Fails if a part of a value could pass for another option. Any privileged account can have chosen the values.
Result<void> check_stay_whole(const Adoption& options);
/// Returns lines for an option file.
std::string option_lines(const Adoption& options);
/// Returns them as a whole section. `origin` says whose settings these are.
std::string adoption_text(const Adoption& options, std::string_view origin);

}  // namespace systole::tools
