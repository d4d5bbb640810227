// SPDX-License-Identifier: GPL-2.0-or-later
#include "cib/xml/alerts.hpp"
#include "cib/xml/tree.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"

namespace systole::cib {
namespace {

/// Adds the values of all sets with this tag, or replaces earlier ones.
Pairs pairs_of(const xmlNode* parent, std::string_view tag, Pairs inherited) {
  for (const xmlNode* const set : xml::elements(parent, tag)) {
    if (xml::child(set, "rule") != nullptr) continue;
    for (const xmlNode* const pair : xml::elements(set, "nvpair"))
      inherited[xml::text_of(pair, "name")] = xml::text_of(pair, "value");
  }
  return inherited;
}

Recipient recipient_of(const xmlNode* element, const Pairs& instance, const Pairs& meta) {
  return {.id = xml::text_of(element, "id"),
          .value = xml::text_of(element, "value"),
          .instance = pairs_of(element, "instance_attributes", instance),
          .meta = pairs_of(element, "meta_attributes", meta)};
}

}  // namespace

Result<std::vector<Alert>> parse_alerts(std::string_view section) {
  const auto tree = xml::parse(section, limits::document_bytes_max, "the alerts section");
  if (!tree) return tree.error();
  std::vector<Alert> alerts;
  for (const xmlNode* const element : xml::elements(xml::root_of(*tree), "alert")) {
    Alert alert{.id = xml::text_of(element, "id"), .path = xml::text_of(element, "path"), .recipients = {}};
    const Pairs instance = pairs_of(element, "instance_attributes", {}),
                meta = pairs_of(element, "meta_attributes", {});
    for (const xmlNode* const recipient : xml::elements(element, "recipient"))
      alert.recipients.push_back(recipient_of(recipient, instance, meta));
    if (alert.recipients.empty())
      alert.recipients.push_back({.id = alert.id, .value = {}, .instance = instance, .meta = meta});
    if (const xmlNode* const select = xml::child(element, "select")) {
      alert.nodes = xml::child(select, "select_nodes") != nullptr;
      alert.fencing = xml::child(select, "select_fencing") != nullptr;
      alert.resources = xml::child(select, "select_resources") != nullptr;
      for (const xmlNode* const chosen : xml::elements(select, "select_attributes")) {
        alert.attributes = true;
        for (const xmlNode* const each : xml::elements(chosen, "attribute"))
          alert.attribute_names.push_back(xml::text_of(each, "name"));
      }
    }
    alerts.push_back(std::move(alert));
  }
  return alerts;
}

std::optional<std::string> webhook_host(const std::string& recipient) {
  if (!recipient.starts_with("http://") && !recipient.starts_with("https://")) return std::nullopt;
  std::string host = recipient.substr(recipient.find("//") + 2);
  host = host.substr(0, host.find_first_of("/?#"));
  host = host.substr(host.rfind('@') + 1);
  return lower(host.substr(0, host.find(':', host.rfind(']') + 1)));
}

}  // namespace systole::cib
