// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/request.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <ctime>
#include <utility>

#include "agents/mysql/policy/requests.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/interrupt.hpp"

namespace systole::tools {

namespace {

using RequestStage = mysql::AdminRequest::Stage;
using mysql::RequestSlot;

constexpr Duration acceptance_timeout = 30s;  // a monitor may have to start the helper first

Time tool_deadline() {
  return boot_time() + tool_timeout;
}

}  // namespace

FiledRequest::FiledRequest(const MysqlView& view, mysql::AdminRequest request)
    : manager_(env_, log_, view.resource), owner_(view.record.primary), request_(std::move(request)) {
  const std::string user = join(words(value_or(env_, "SUDO_USER", "root")), "_");
  request_.by = mysql::words_for_report(
      fmt::format("{}@{}:{}.{}", user, view.self, ::getpid(), to_ms(boot_time().time_since_epoch())));
  request_.epoch = view.record.epoch;
  request_.since_s = manager_.wall_seconds();
}

Result<void> check_no_maintenance() {
  const auto is_on = is_in_maintenance(process_environment(), tool_deadline());
  if (!is_on) return is_on.error();
  if (!*is_on) return {};
  return Error{Errc::refused, "the cluster is in maintenance, so it stops and starts no server: end that first"};
}

Result<void> FiledRequest::file(const MysqlView& view) {
  if (request_.kind != mysql::AdminRequest::Kind::password)
    if (const auto managed = check_no_maintenance(); !managed) return managed;
  for (const auto& [node, report] : view.reports) {
    const auto other = manager_.admin_request(node, RequestSlot::current, tool_deadline());
    if (!other) return other.error();
    // Without a server, there is no helper that would end it.
    if (*other && !has_server(report) && !is_under_way(**other, manager_.wall_seconds())) continue;
    if (const auto turn = check_turn(request_, *other); !turn) return turn;
  }
  filed_at_ = boot_time();
  return manager_.store_admin_request(owner_, RequestSlot::inbox, request_, tool_deadline());
}

const mysql::AdminRequest& FiledRequest::poll() {
  const auto stored =
      request_.is_open() ? manager_.admin_request(owner_, RequestSlot::current, tool_deadline()) : Error{};
  if (!stored) return request_;
  const bool is_late = boot_time() - filed_at_ > acceptance_timeout;
  const bool is_current = *stored && (*stored)->by == request_.by;
  const auto turn = is_current ? Result<void>() : check_turn(request_, *stored);
  if (is_current)
    request_ = **stored;
  else if (request_.stage != RequestStage::filed)  // before that, it may still be in the inbox
    fail(*stored ? "it has ended, but a later request has replaced its result: see 'systole mysql status'"
                 : fmt::format("{} has left the cluster, and the request with it", owner_));
  if (request_.stage == RequestStage::filed && (is_late || !turn) && withdraw())
    fail(turn ? fmt::format("the database on {} has not taken the request up", owner_) : turn.error().what);
  return request_;
}

Result<void> FiledRequest::carry_out(const MysqlView& view, RequestStage until) {
  constexpr Duration request_timeout = 3min;  // each step has a shorter limit of its own
  const InterruptMark mark;
  if (const auto filed = file(view); !filed) return filed;
  for (const Time end = boot_time() + request_timeout; poll().is_open() && request_.stage != until;) {
    if (!InterruptMark::is_set() && pause_for(100ms, end)) continue;
    if (const auto withdrawn = withdraw(); !withdrawn) return withdrawn;
    return InterruptMark::is_set() ? Error{mysql::errc::interrupted, "interrupted"}
                                   : Error{Errc::timeout, "the cluster does not say what has become of the request"};
  }
  return request_.stage != RequestStage::failed ? Result<void>() : Error{Errc::refused, request_.why};
}

Result<void> FiledRequest::withdraw() {
  // The helper may be storing the next stage at this moment, so look twice.
  for (const Duration pause : {0ms, 500ms}) {
    pause_for(pause, never);
    for (const RequestSlot slot : {RequestSlot::inbox, RequestSlot::current}) {
      const auto stored = manager_.admin_request(owner_, slot, tool_deadline());
      if (!stored) return stored.error();
      if (!*stored || (*stored)->by != request_.by || !(*stored)->is_open()) continue;
      if (const auto gone = manager_.store_admin_request(owner_, slot, {}, tool_deadline()); !gone) return gone;
    }
  }
  return {};
}

void FiledRequest::fail(std::string why) {
  request_.stage = RequestStage::failed;
  request_.why = std::move(why);
}

Result<void> check_no_database_request() {
  const auto databases = recorded_databases();
  if (!databases) return databases.error();
  const Environment env = process_environment();
  for (const std::string& resource : *databases)
    for (const RequestSlot slot : {RequestSlot::inbox, RequestSlot::current}) {  // the order in which a request moves
      const auto texts = agents::Attributes(env).everywhere(request_attribute(resource, slot), tool_deadline());
      if (!texts && texts.error().code == Errc::not_found) continue;
      if (!texts) return texts.error();
      for (const auto& [node, text] : *texts)
        if (const auto other = mysql::parse_admin_request(text); other && is_under_way(*other, std::time(nullptr)))
          return Error{Errc::exists,
                       fmt::format("a request for {} is under way ({})", resource, request_words(*other))};
    }
  return {};
}

}  // namespace systole::tools
