// SPDX-License-Identifier: GPL-2.0-or-later
// Relative values, dampening and name patterns of node attributes.
#include "crmd/attributes/attributes.hpp"

#include <algorithm>

#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "common/pattern/pattern.hpp"

namespace systole::attributes {

namespace {

/// Turns "value++" into current + 1 and "value+=N" into current + N, in score arithmetic. Other text is unchanged.
std::string evaluate(const std::string& text, const Value* current) {
  constexpr std::string_view plus = "value+=", increment = "value++";
  std::optional<Score> step;
  if (text == increment) step = Score{1};
  if (text.starts_with(plus)) step = parse_score(std::string_view(text).substr(plus.size()));
  if (!step) return text;
  const Score base = current != nullptr ? parse_score(current->text).value_or(Score{}) : Score{};
  return to_string(base + *step);
}

std::size_t bytes_of(const OfNode& values) {
  std::size_t bytes = 0;
  for (const auto& [name, value] : values) bytes += name.size() + value.text.size();
  return bytes;
}

bool is_name(const std::string& name) {
  return !name.empty() && name.size() <= limits::node_name_bytes_max && std::ranges::none_of(name, [](char c) {
    return static_cast<unsigned char>(c) <= ' ' || c == '<' || c == '>' || c == '"' || c == '\'';
  });
}

}  // namespace

Result<std::optional<std::string>> Attributes::apply(const Change& change) {
  if (!is_name(change.name))
    return Error{Errc::invalid,
                 "'" + change.name +
                     "' is not a valid attribute name: it is empty, too long, or contains blanks, quotes, < or >"};
  if (change.value && change.value->size() > limits::attribute_value_bytes_max) {
    return Error{Errc::too_big, "the value of attribute '" + change.name + "' has " +
                                    std::to_string(change.value->size()) + " bytes; the limit is " +
                                    std::to_string(limits::attribute_value_bytes_max)};
  }
  OfNode& values = memory_[change.node];
  // A node that joins gets all attributes in one message.
  if (change.value && bytes_of(values) + change.name.size() + change.value->size() > limits::attributes_bytes_max)
    return Error{Errc::too_big, "the attributes of node '" + change.node.value + "' would have more than " +
                                    std::to_string(limits::attributes_bytes_max) + " bytes"};
  if (!change.value) {
    values.erase(change.name);
    return std::optional<std::string>{};
  }
  const std::string text = evaluate(*change.value, find(change.node, change.name));
  values[change.name] = Value{text, change.is_private};
  return std::optional<std::string>{text};
}

void Attributes::schedule_write(Now now, const Change& change) {
  Duration& dampening = dampening_[change.name];
  const bool changed = change.dampening && *change.dampening != dampening;
  if (change.dampening) dampening = *change.dampening;
  // A new dampening takes effect with an immediate write. Otherwise each other value restarts the timer.
  const Waiting next{changed ? now.at : now.at + dampening, change.value};
  const auto [known, is_first] = waiting_.try_emplace({change.node, change.name}, next);
  if (is_first) return;
  const bool repeated = known->second.value == next.value;
  known->second = {repeated ? std::min(known->second.due, next.due) : next.due, next.value};
}

std::vector<std::pair<NodeName, std::string>> Attributes::due(Now now) {
  std::vector<std::pair<NodeName, std::string>> ready;
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    if (it->second.due > now.at) {
      ++it;
      continue;
    }
    ready.push_back(it->first);
    it = waiting_.erase(it);
  }
  return ready;
}

Time Attributes::next_deadline() const {
  Time soonest = never;
  for (const auto& [which, write] : waiting_) soonest = std::min(soonest, write.due);
  return soonest;
}

const Value* Attributes::find(const NodeName& node, const std::string& name) const {
  const auto values = memory_.find(node);
  if (values == memory_.end()) return nullptr;
  const auto value = values->second.find(name);
  return value == values->second.end() ? nullptr : &value->second;
}

bool Attributes::has_private(const std::string& name) const {
  return std::ranges::any_of(memory_, [&](const auto& node) {
    const auto found = node.second.find(name);
    return found != node.second.end() && found->second.is_private;
  });
}

void Attributes::forget(const NodeName& node) {
  memory_.erase(node);
  std::erase_if(waiting_, [&](const auto& entry) { return entry.first.first == node; });
}

Result<std::vector<std::string>> Attributes::matching(const NodeName& node, const std::string& pattern) const {
  const auto expression = Pattern::parse(pattern);
  if (!expression) return expression.error();
  std::vector<std::string> names;
  if (const auto values = memory_.find(node); values != memory_.end()) {
    for (const auto& [name, value] : values->second)
      if (expression->matches(name)) names.push_back(name);
  }
  return names;
}

}  // namespace systole::attributes
