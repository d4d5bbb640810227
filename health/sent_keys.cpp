// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/sent_keys.hpp"

#include <fmt/format.h>

#include "common/base/text.hpp"

namespace systole::health {
namespace {

constexpr std::string_view sent_key_prefix = "systole-key-sent-";

std::string sent_key_id(const KeyRecipient& guest) {
  return safe_id(
      fmt::format("{}{}-{}-{}", sent_key_prefix, guest.address, guest.is_witness ? "witness" : "node", guest.name));
}

}  // namespace

cib::Change sent_key_entry(const KeyRecipient& guest, std::int64_t due_s) {
  return {.scope = "crm_config",
          .xml = fmt::format(R"(<crm_config><cluster_property_set id="{0}"><nvpair id="{0}-to" name="{0}" )"
                             R"(value="{1} {2} {3}"/></cluster_property_set></crm_config>)",
                             sent_key_id(guest), due_s, escape_xml(guest.name), escape_xml(guest.address)),
          .allow_create = true,
          .client = "systole"};
}

cib::Change sent_keys_removal(const std::optional<KeyRecipient>& guest) {
  return {.kind = cib::ChangeKind::erase,
          .xpath = !guest ? fmt::format("//cluster_property_set[starts-with(@id, '{}')]", sent_key_prefix)
                          : fmt::format("//cluster_property_set[@id='{}']", sent_key_id(*guest)),
          .force = true,
          .all_matches = true,
          .client = "systole"};
}

void judge_sent_keys(const cib::Configuration& configuration, std::int64_t now_s, Findings& findings) {
  for (const cib::AttributeSet& set : configuration.cluster_properties) {
    if (!set.id.starts_with(sent_key_prefix) || !set.pairs.contains(set.id)) continue;
    const auto parts = words(without_controls(set.pairs.at(set.id)));
    if (parts.size() == 3 && parse_int<std::int64_t>(parts[0]).value_or(0) <= now_s)
      findings.add(
          {Kind::key_outside, "", "",
           fmt::format("{} at {} has received a key of the cluster, but has not joined. If it is yours, repeat "
                       "'systole join' there. Otherwise run 'systole keygen --rotate'",
                       parts[1], parts[2])});
  }
}

}  // namespace systole::health
