// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/restore.hpp"

#include <algorithm>
#include <array>

#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

auto order_fields(auto& order) {
  return std::array{&order.from,    &order.until,    &order.skipped, &order.table,   &order.copy,   &order.state,
                    &order.rewinds, &order.identity, &order.epoch,   &order.dropped, &order.answer, &order.given_up};
}

}  // namespace

std::string to_string(const RestoreOrder& order) {
  std::string word;
  for (const std::string* const field : order_fields(order)) word += percent_encoded(*field, " ';") + ";";
  return word;
}

std::optional<RestoreOrder> parse_restore_order(std::string_view word) {
  RestoreOrder order;
  std::vector<std::string> parts = split(word, ';');
  if (parts.size() == order_fields(order).size()) parts.emplace_back();  // the last field is optional
  if (parts.size() != order_fields(order).size() + 1) return std::nullopt;
  for (auto part = parts.begin(); std::string* const field : order_fields(order)) *field = percent_decoded(*part++);
  return order;
}

std::string closing_restore(const std::map<std::string, Report>& reports, bool is_primary, std::int64_t now_s) {
  for (const auto& [node, report] : reports) {
    const auto& request = report.tasks.request;
    if (!request || request->stage != AdminRequest::Stage::closing || !is_under_way(*request, {}, now_s)) continue;
    const auto may_take_over = [&](const auto& each) {
      return each.second.kind == Report::Kind::replica && each.second.tasks.answers != request->by;
    };
    return is_primary && std::ranges::any_of(reports, may_take_over) ? "" : request->by;
  }
  return {};
}

Result<void> check_accounted_for(const ClusterView& cluster, const RestoreOrder& order) {
  if (!cluster.shared) return Error{Errc::not_connected, "the cluster's primary record cannot be read"};
  const Record& record = newer(*cluster.shared, cluster.own);
  for (const std::string& node : {record.primary, record.in_sync}) {
    const OtherNode other = what_is_known_of(node, cluster, record);
    const bool is_off = cluster.majority || other.fenced || has(words(order.given_up), node);
    if (node.empty() || (other.member ? other.agrees : is_off)) continue;
    return Error{Errc::refused, node + (other.member ? " has not confirmed the primary record"
                                                     : " is offline, and its server may still be running: switch it "
                                                       "on, or add --force if it is off and stays off")};
  }
  return {};
}

Result<Record> restored_record(const ClusterView& cluster, const AdminRequest& request, const RestoreOrder& order) {
  if (const auto known = check_accounted_for(cluster, order); !known) return known.error();
  const Record& record = newer(*cluster.shared, cluster.own);
  // No helper answers during a promotion, and its last answer has an earlier epoch.
  for (const auto& [node, report] : cluster.reports)
    if (report.kind != Report::Kind::down && has(cluster.members, node) &&
        (report.kind == Report::Kind::primary || report.tasks.answers != request.by || report.epoch != record.epoch))
      return Error{Errc::refused, node + " has not confirmed that its server is read-only"};
  return Record{.epoch = std::max<std::uint64_t>(record.epoch, parse_int<std::uint32_t>(order.epoch).value_or(0)) + 1,
                .primary = request.node,
                .primary_id = order.identity,
                .rewinds = record.rewinds + 1,
                .forced = record.forced};
}

}  // namespace systole::mysql
