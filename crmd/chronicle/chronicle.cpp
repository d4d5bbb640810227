// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/chronicle/chronicle.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

#include "common/base/text.hpp"

namespace systole::chronicle {
namespace {

auto order_of(const ChronicleEntry& entry) {
  return std::tuple(entry.at_ms, entry.life, entry.number);
}

/// A state that lasts: one kind of entry begins it, and another one ends it.
struct State {
  Happened begins, ends;
};
constexpr std::array<State, 3> states{{{Happened::out_of_service, Happened::in_service},
                                       {Happened::degraded, Happened::recovered},
                                       {Happened::problem, Happened::problem_over}}};

/// Returns whether both entries are about the same resource or problem.
bool same_subject(const ChronicleEntry& a, const ChronicleEntry& b) {
  if (a.resource != b.resource || measurement_of(a) != measurement_of(b)) return false;
  if (a.what == Happened::degraded || a.what == Happened::recovered) return a.node == b.node;
  return !a.resource.empty() || a.why == b.why;
}

/// Returns the entry that ends the state which this one begins, or the reverse.
std::optional<std::size_t> other_end(const std::vector<ChronicleEntry>& entries, std::size_t at) {
  const ChronicleEntry& entry = entries[at];
  for (const State& state : states) {
    if (entry.what != state.begins && entry.what != state.ends) continue;
    const bool begins = entry.what == state.begins;
    for (std::size_t i = at; begins ? ++i < entries.size() : i-- > 0;)
      if ((entries[i].what == state.begins || entries[i].what == state.ends) && same_subject(entries[i], entry))
        return entries[i].what == entry.what ? std::nullopt : std::optional(i);
  }
  return std::nullopt;
}

/// The texts may come from an agent or a user. They are shown in terminals and on one line.
void tidy(ChronicleEntry& entry) {
  for (std::string* const text : {&entry.by, &entry.node, &entry.resource, &entry.operation, &entry.why})
    *text = without_controls(utf8_prefix(*text, text_bytes_max));
}

}  // namespace

std::vector<ChronicleEntry> parse_measurement(std::string_view text, std::int64_t now_ms) {
  const std::vector<std::string> all = words(text);
  const auto age_ms = all.size() < 3 ? std::nullopt : parse_int<std::uint32_t>(all[2]);
  if (!age_ms) return {};
  const auto entry = [&](Happened what, std::int64_t at_ms, std::string why) {
    return ChronicleEntry{
        .at_ms = at_ms, .what = what, .operation = std::string(wire::source::measured) + all[0], .why = std::move(why)};
  };
  const std::string why = join({all.begin() + 3, all.end()}, " ");
  if (all[1] == "out") return {entry(Happened::out_of_service, now_ms - *age_ms, why)};
  if (all[1] == "in") return {entry(Happened::in_service, now_ms - *age_ms, why)};
  if (all[1] == "served") {  // this changes no state: clients were still served `lasted_ms` ago
    ChronicleEntry note = entry(Happened::noted, now_ms, why);
    note.lasted_ms = *age_ms;
    return {note};
  }
  if (all[1] != "both") return {};
  return {entry(Happened::out_of_service, now_ms - *age_ms, ""), entry(Happened::in_service, now_ms, why)};
}

Chronicle::Chronicle(std::uint64_t life, std::string by, const std::vector<ChronicleEntry>& kept)
    : life_(life), by_(std::move(by)) {
  add(kept);
  version_ = 0;
}

/// A new leader does not know what the previous one has told, except for services. It tells problems that are still
/// there again, and forgets the others.
bool Chronicle::admit(ChronicleEntry& entry) const {
  for (const State& state : states) {
    if (entry.what != state.begins && entry.what != state.ends) continue;
    const bool survives_leader = state.begins == Happened::out_of_service;
    const auto last = std::find_if(entries_.rbegin(), entries_.rend(), [&](const ChronicleEntry& each) {
      if (each.what == Happened::leads) return !survives_leader;
      return (each.what == state.begins || each.what == state.ends) && same_subject(each, entry);
    });
    const bool lasts = last != entries_.rend() && last->what == state.begins;
    // An entry may be dated back, and another node's clock may be ahead.
    if (survives_leader && last != entries_.rend() && entry.at_ms < last->at_ms) entry.at_ms = last->at_ms + 1;
    if (entry.what == Happened::in_service && !lasts && !measurement_of(entry).empty()) {
      entry.why.clear();  // it only ends an outage that a node has recorded while it was cut off
      return true;
    }
    return lasts == (entry.what == state.ends) || entry.operation == wire::source::operation;
  }
  return true;
}

void Chronicle::write(ChronicleEntry entry) {
  tidy(entry);
  if (!admit(entry)) return;
  entry.life = life_;
  entry.by = by_;
  entry.number = ++number_;
  insert({std::move(entry)});
}

void Chronicle::add(const std::vector<ChronicleEntry>& others) {
  std::vector<ChronicleEntry> news = wire::beyond(wire::numbers_of(entries_), others);
  std::erase_if(news, [this](const ChronicleEntry& entry) { return entry.life == life_; });
  std::ranges::for_each(news, tidy);
  insert(std::move(news));
}

void Chronicle::insert(std::vector<ChronicleEntry> news) {
  version_ += news.size();
  std::ranges::sort(news, {}, order_of);
  const auto before = static_cast<std::ptrdiff_t>(entries_.size());
  std::ranges::move(news, std::back_inserter(entries_));
  std::ranges::inplace_merge(entries_, entries_.begin() + before, {}, order_of);
  drop_surplus();
}

/// Drops the oldest entries, unless one kind of event makes up a tenth of all: a resource that fails every few seconds
/// must not push out what happened before. Of those, the first is kept, because it shows when the problem began.
void Chronicle::drop_surplus() {
  constexpr std::size_t many = entries_max / 10;
  const auto kind_of = [](const ChronicleEntry& entry) {
    // The start of a large cluster writes one entry for each resource.
    const bool routine = entry.what == Happened::done;
    return std::tuple(entry.what, routine ? std::string_view() : std::string_view(entry.node),
                      routine ? std::string_view() : std::string_view(entry.resource));
  };
  while (entries_.size() > entries_max) {
    const std::size_t surplus = entries_.size() - entries_max;
    std::map<decltype(kind_of(entries_.front())), std::size_t> counts;
    for (const ChronicleEntry& entry : entries_) ++counts[kind_of(entry)];
    const auto most = std::ranges::max_element(counts, {}, [](const auto& each) { return each.second; });
    if (most->second <= many) {
      entries_.erase(entries_.begin(), entries_.begin() + static_cast<std::ptrdiff_t>(surplus));
      return;
    }
    std::vector<bool> drops(entries_.size());
    std::size_t left = std::min(surplus, most->second - many), seen = 0;
    for (std::size_t i = 0; i < entries_.size() && left > 0; ++i) {
      if (kind_of(entries_[i]) != most->first || seen++ == 0) continue;
      drops[i] = true;
      --left;
      // Otherwise a state would seem to have lasted until the next one ended.
      if (const auto other = other_end(entries_, i)) drops[*other] = true;
    }
    std::size_t at = 0;
    std::erase_if(entries_, [&](const ChronicleEntry&) { return drops[at++]; });
  }
}

}  // namespace systole::chronicle
