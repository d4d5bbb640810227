// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/main/queries.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/wire/codec.hpp"
#include "crmd/main/deciders.hpp"

namespace systole {

namespace ipc = wire::ipc;

CibQuery query_of(const controller::ReplyCib& asked, const std::optional<cib::Caller>& restricted) {
  CibQuery query{asked.document, asked.header, asked.status, asked.query, restricted.has_value(), {}, {}};
  if (restricted) {
    query.user = restricted->user;
    query.groups = restricted->groups;
  }
  return query;
}

namespace {

bool wants_whole(const ipc::QueryCib& query) {
  return query.scope.empty() && query.xpath.empty() && !query.no_children;
}

}  // namespace

void LatestCib::keep(const CibQuery& asked, const ipc::Reply& reply) {
  if (wants_whole(asked.query) && !asked.restricted && reply.exit_code == 0) known_ = {asked, reply.text};
}

std::optional<ipc::Reply> LatestCib::answer(const CibQuery& asked) const {
  if (!known_ || asked.restricted || !asked.query.scope.empty() || !asked.query.xpath.empty()) return std::nullopt;
  const CibQuery& same = known_->first;
  if (asked.header != same.header || asked.document != same.document || asked.status != same.status)
    return std::nullopt;
  const std::string& cib = known_->second;
  return ipc::Reply{0, asked.query.no_children ? cib.substr(0, cib.find('>')) + "/>\n" : cib, {}, {}};
}

ipc::Reply answer_query(const CibQuery& asked) {
  ipc::Reply reply;
  auto whole = cib::render(asked.document, asked.header, asked.status);
  if (whole && asked.restricted) whole = cib::readable(*whole, {asked.user, asked.groups});
  const ipc::QueryCib& wanted = asked.query;
  const auto part =
      whole && !wants_whole(wanted) ? cib::query(*whole, wanted.scope, wanted.xpath, wanted.no_children) : whole;
  if (part) {
    reply.text = *part;
  } else {
    const bool denied = asked.restricted && part.error().code == Errc::permission;
    reply.exit_code = denied ? exit_code::denied_by_acl : exit_code_of(part.error());
    reply.text = part.error().what;
  }
  return reply;
}

namespace {

bool is_name(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  });
}

/// Removes a condition such as @id='db' from the front of the text. Returns false if it begins with anything else.
bool take_comparison(std::string_view& text) {
  const std::size_t equals = text.find('=');
  if (!text.starts_with('@') || equals == std::string_view::npos || !is_name(text.substr(1, equals - 1))) return false;
  text.remove_prefix(equals + 1);
  if (!text.starts_with('\'') && !text.starts_with('"')) return false;
  const std::size_t end = text.find(text.front(), 1);
  if (end == std::string_view::npos) return false;
  text.remove_prefix(end + 1);
  return true;
}

/// Returns whether the expression only selects elements by name and by attributes with a given value. The time for that
/// grows with the size of the document alone. //nvpair[@id='x' and @name='y']/@value is an example.
bool is_simple(std::string_view xpath) {
  constexpr std::string_view conjunction = " and ";
  int searches = 0;  // of the whole document below an element
  while (!xpath.empty()) {
    if (!xpath.starts_with('/')) return false;
    xpath.remove_prefix(1);
    if (xpath.starts_with('/')) {
      xpath.remove_prefix(1);
      if (++searches > 1) return false;
    }
    if (xpath.starts_with('@')) xpath.remove_prefix(1);
    const std::string_view step = xpath.substr(0, xpath.find_first_of("/["));
    if (step != "*" && !is_name(step)) return false;
    xpath.remove_prefix(step.size());
    if (!xpath.starts_with('[')) continue;
    xpath.remove_prefix(1);
    while (take_comparison(xpath) && xpath.starts_with(conjunction)) xpath.remove_prefix(conjunction.size());
    if (!xpath.starts_with(']')) return false;
    xpath.remove_prefix(1);
  }
  return true;
}

}  // namespace

bool needs_time_limit(const CibQuery& asked) {
  return !is_simple(asked.query.xpath);
}

void Queries::ask(const CibQuery& query, OnReply on_reply) {
  waiting_.push_back({question_for_confined(query), std::move(on_reply)});
  if (waiting_.size() == 1) next();
}

void Queries::end() {
  waiting_.clear();
  process_.end();
}

void Queries::next() {
  if (waiting_.empty()) return;
  const auto asked =
      process_.ask(waiting_.front().question, [this](const Result<std::string>& answer) { answered(answer); });
  if (!asked) answered(asked.error());
}

void Queries::answered(const Result<std::string>& answer) {
  const Waiting done = std::move(waiting_.front());
  waiting_.pop_front();
  const auto reply = answer ? wire::decode<ipc::Reply>(*answer) : std::nullopt;
  const std::string why = answer ? "the answer cannot be decoded" : answer.error().what;
  done.on_reply(reply ? *reply : ipc::Reply{exit_code::error, fmt::format("the query failed: {}", why), {}, {}});
  next();
}

}  // namespace systole
