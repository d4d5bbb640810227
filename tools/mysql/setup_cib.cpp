// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/setup_cib.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "agents/mysql/policy/requests.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"

namespace systole::tools {
namespace {

constexpr int of_a_replica_in_sync = 100;  // its promotion score

bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

std::string database_xml(const SetupNames& names, unsigned extra_port, const std::string& unit) {
  const std::string credentials = names.credentials_file(), port = std::to_string(extra_port);
  std::vector<WantedPair> parameters{{"credentials", "credentials", credentials}};
  if (!unit.empty()) parameters.push_back({"unit", "unit", unit});
  if (extra_port != 0) parameters.push_back({"extra-port", "extra_port", port});
  return fmt::format(R"(<clone id="{}">)", names.clone()) +
         pairs_xml("meta_attributes", names.clone() + "-meta",
                   {{"promotable", "promotable", "true"},
                    {"notify", "notify", "true"},
                    {"promoted-max", "promoted-max", "1"},
                    {"clone-max", "clone-max", "1"},
                    {"stickiness", "resource-stickiness", "100"},
                    // One crash of a primary can count twice: as a failed monitor, and as a failed demotion.
                    {"migration-threshold", "migration-threshold", "5"},
                    {"failure-timeout", "failure-timeout", "60s"}}) +
         fmt::format(R"(<primitive id="{}" class="ocf" provider="systole" type="mysql">)", names.resource) +
         pairs_xml("instance_attributes", names.resource + "-params", parameters) +
         operations_xml(names.resource, {{"start", "0", "120s"},
                                         {"stop", "0", "120s"},
                                         {.name = "promote", .interval = "0", .timeout = "120s", .on_fail = "demote"},
                                         {"demote", "0", "120s"},
                                         {"notify", "0", "90s"},
                                         {"monitor", "1s", "30s", "Promoted"},
                                         {"monitor", "2s", "30s", "Unpromoted"}}) +
         "</primitive></clone>";
}

/// The attributes by which a constraint refers to a resource.
constexpr std::array<std::string_view, 4> references{"rsc", "with-rsc", "first", "then"};

std::string colocation_id(const SetupNames& names) {
  return names.vip() + "-with-" + names.resource;
}
std::string order_id(const SetupNames& names) {
  return names.resource + "-before-" + names.vip();
}
std::string location_id(const SetupNames& names) {
  return names.resource + "-databases";
}
std::string connectivity_id(const SetupNames& names) {
  return names.resource + "-ipfail";
}
std::string clone_max_id(const SetupNames& names) {
  return names.clone() + "-meta-clone-max";
}

/// Part of the rule that bans the clone from nodes without such an expression.
std::string expression_xml(const SetupNames& names, std::string_view node) {
  return fmt::format(R"(<expression id="{}" attribute="#uname" operation="ne" value="{}"/>)", names.expression(node),
                     escape_xml(node));
}

/// Returns the value of the first nvpair with this name below the elements that `path` selects.
std::string value_in(std::string_view cib, std::string_view path, std::string_view name,
                     const std::string& otherwise = "") {
  return cib::select_first(cib, fmt::format("{}//nvpair[@name='{}']", path, name), "value").value_or(otherwise);
}

}  // namespace

std::string SetupNames::expression(std::string_view node) const {
  return fmt::format("{}-databases-{}", resource, safe_id(node));
}

bool is_database_name(std::string_view text) {
  return !text.empty() && text.size() <= 40 && is_letter(text.front()) && std::ranges::all_of(text, [](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
  });
}

std::string instances_xml(const SetupNames& names, std::size_t instances) {
  return fmt::format(
      R"(<configuration><resources><clone id="{0}"><meta_attributes id="{0}-meta"><nvpair id="{1}" name="clone-max" )"
      R"(value="{2}"/></meta_attributes></clone></resources></configuration>)",
      names.clone(), clone_max_id(names), instances);
}

std::string joined_xml(const SetupNames& names, std::string_view node, std::size_t instances) {
  std::string text = instances_xml(names, instances);
  constexpr std::string_view end = "</configuration>";
  return text.insert(text.size() - end.size(),
                     fmt::format(R"(<constraints><rsc_location id="{}"><rule id="{}">{}</rule></rsc_location>)"
                                 R"(</constraints>)",
                                 location_id(names), names.rule(), expression_xml(names, node)));
}

std::string connectivity_xml(const SetupNames& names, std::string_view address_xml) {
  // Other constraints of the address have rules, too, such as a move that ends.
  const auto followed = cib::select_first(address_xml, "//rule[@score-attribute]", "score-attribute");
  if (!followed) return "";
  const std::string id = connectivity_id(names);
  const auto rule = [&](std::string_view operation, const std::string& score) {
    return fmt::format(
        R"(<rule id="{0}-{1}" role="Promoted" {2} boolean-op="and"><expression id="{0}-{1}-1" attribute="{3}" )"
        R"(operation="{1}"/><expression id="{0}-{1}-2" attribute="master-{4}" operation="gte" value="{5}" )"
        R"(type="number"/></rule>)",
        id, operation, score, escape_xml(*followed), names.resource, of_a_replica_in_sync);
  };
  std::string rules = rule("defined", fmt::format(R"(score-attribute="{}")", escape_xml(*followed)));
  for (const std::string& score :
       cib::select(address_xml, "(//rule[@score-attribute])[1]/following-sibling::rule", "score"))
    if (!score.empty()) rules += rule("not_defined", fmt::format(R"(score="{}")", escape_xml(score)));
  return fmt::format(R"(<rsc_location id="{}" rsc="{}">{}</rsc_location>)", id, names.clone(), rules);
}

std::string home_xml(const SetupNames& names, std::string_view node) {
  constexpr int beats_the_primarys_score = 2000;
  return fmt::format(
      R"(<rsc_location id="{0}" rsc="{1}"><rule id="{0}-rule" role="Promoted" score="{2}" boolean-op="and">)"
      R"(<expression id="{0}-node" attribute="#uname" operation="eq" value="{3}"/>)"
      R"(<expression id="{0}-in-sync" attribute="master-{4}" operation="gte" value="{5}" type="number"/>)"
      R"(</rule></rsc_location>)",
      mysql::home_constraint(names.resource), names.clone(), beats_the_primarys_score, escape_xml(node), names.resource,
      of_a_replica_in_sync);
}

std::string home_xpath(const SetupNames& names) {
  return fmt::format("//rsc_location[@id='{}']", mysql::home_constraint(names.resource));
}

std::string setup_xml(const SetupNames& names, std::string_view node, const std::optional<WantedAddress>& address,
                      unsigned extra_port, const std::string& unit) {
  std::string text = "<configuration><resources>" + database_xml(names, extra_port, unit);
  if (address) text += address_xml(names.vip(), *address);
  text += fmt::format(R"(</resources><constraints><rsc_location id="{}" rsc="{}" )"
                      R"(resource-discovery="never"><rule id="{}" score="-INFINITY" )"
                      R"(boolean-op="and">{}</rule></rsc_location>)",
                      location_id(names), names.clone(), names.rule(), expression_xml(names, node));
  if (address)
    text += fmt::format(R"(<rsc_colocation id="{}" rsc="{}" with-rsc="{}" with-rsc-role="Promoted" score="INFINITY"/>)"
                        R"(<rsc_order id="{}" first="{}" first-action="promote" then="{}" then-action="start"/>)",
                        colocation_id(names), names.vip(), names.clone(), order_id(names), names.clone(), names.vip());
  return text + "</constraints></configuration>";
}

std::string setup_xpath(const SetupNames& names, bool with_address) {
  std::vector<std::string> ids{location_id(names), names.clone()};
  if (with_address) ids.insert(ids.end(), {names.vip(), order_id(names), colocation_id(names)});
  for (std::string& id : ids) id = fmt::format("@id='{}'", id);
  for (const std::string_view attribute : references)
    for (const std::string& id : {names.clone(), names.resource, names.vip()})
      ids.push_back(fmt::format("@{}='{}'", attribute, id));
  return fmt::format("//*[{}]", join(ids, " or "));
}

/// Returns the ids of others' constraints for the database or its address.
std::vector<std::string> foreign_constraints(std::string_view configuration, const SetupNames& names) {
  const std::set<std::string> ours{location_id(names), order_id(names), colocation_id(names),
                                   mysql::home_constraint(names.resource), connectivity_id(names)};
  std::vector<std::string> found;
  for (const std::string_view tag : {"rsc_location", "rsc_colocation", "rsc_order"}) {
    const auto ids = cib::select(configuration, fmt::format("//{}", tag), "id");
    for (const std::string_view attribute : references) {
      const auto named = cib::select(configuration, fmt::format("//{}", tag), std::string(attribute));
      for (std::size_t i = 0; i < named.size(); ++i)
        if (has(std::vector{names.clone(), names.resource, names.vip()}, named[i]) && !ours.contains(ids[i]) &&
            !has(found, ids[i]))
          found.push_back(ids[i]);
    }
  }
  return found;
}

/// Returns others' resources that are placed relative to the database, such as an address for readers.
std::vector<std::string> companions(std::string_view configuration, const SetupNames& names) {
  const std::vector ours{names.clone(), names.resource, names.vip()};
  const auto placed = cib::select(configuration, "//rsc_colocation", "rsc");
  const auto beside = cib::select(configuration, "//rsc_colocation", "with-rsc");
  std::vector<std::string> found;
  for (std::size_t i = 0; i < placed.size(); ++i)
    if (has(ours, beside[i]) && !has(ours, placed[i]) && !has(found, placed[i])) found.push_back(placed[i]);
  return found;
}

CibFacts read_cib(std::string_view cib, const SetupNames& names) {
  CibFacts facts;
  facts.nodes = cib::select(cib, "//nodes/node", "uname");
  facts.ids = cib::select(cib, "//nodes/node", "id");
  const std::string primitive =
      fmt::format("//primitive[@id='{}'][@provider='systole'][@type='mysql']", names.resource);
  const std::string rule = fmt::format("//rule[@id='{}']", names.rule());
  facts.resource =
      !cib::select(cib, rule).empty() && value_in(cib, primitive, "credentials") == names.credentials_file();
  facts.databases = cib::select(cib, rule + "//expression", "value");
  facts.address = value_in(cib, fmt::format("//primitive[@id='{}']", names.vip()), "ip");
  const auto ids = cib::select(cib, "//*[@id][not(ancestor::status)]", "id");
  for (const std::string& id : {names.resource, names.clone(), names.vip(), location_id(names)})
    if (!facts.resource && has(ids, id)) facts.taken.push_back(id);
  facts.foreign_constraints = foreign_constraints(cib, names);
  facts.companions = companions(cib, names);
  const std::string by_old_name = value_in(cib, "//crm_config", "stonith-enabled", "true");
  facts.fencing_expected = parse_bool(value_in(cib, "//crm_config", "fencing-enabled", by_old_name)).value_or(true);
  facts.fencing = !cib::select(cib, "//primitive[@class='stonith']").empty();
  return facts;
}

std::vector<SetupFailure> failures_of(std::string_view cib, const SetupNames& names) {
  static const std::set<std::string> fatal{"2", "4", "5", "6"};  // OCF exit codes for errors that retrying does not fix
  std::vector<SetupFailure> all;
  for (const std::string& id : {names.resource, names.resource + ":0", names.vip()})
    for (cib::Pairs& result : cib::select(cib, fmt::format("//lrm_resource[@id='{}']/lrm_rsc_op", id))) {
      const std::string &code = result["rc-code"], &reason = result["exit-reason"];
      if (!reason.empty() && code != "0" && code != "7" && code != "8")
        all.push_back({result["operation"], reason, fatal.contains(code)});
    }
  return all;
}

}  // namespace systole::tools
