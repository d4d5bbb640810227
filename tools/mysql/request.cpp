// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/request.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <utility>

#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/interrupt.hpp"

namespace systole::tools {

namespace {

using RequestStage = mysql::AdminRequest::Stage;

constexpr Duration acceptance_timeout = 30s;  // a monitor may have to start the helper first

Time tool_deadline() {
  return boot_time() + tool_timeout;
}

}  // namespace

FiledRequest::FiledRequest(const MysqlView& view, mysql::AdminRequest request)
    : manager_(env_, log_, view.resource), owner_(view.record.primary), request_(std::move(request)) {
  const std::string user = join(words(value_or(env_, "SUDO_USER", "root")), "_");
  request_.by = mysql::words_for_report(fmt::format("{}@{}:{}", user, view.self, ::getpid()));
  request_.epoch = view.record.epoch;
  request_.since_s = manager_.wall_seconds();
}

Result<void> FiledRequest::file(const MysqlView& view) {
  for (const auto& [node, report] : view.reports) {
    const auto other = manager_.admin_request(node, tool_deadline());
    if (!other) return other.error();
    if (*other && (*other)->is_open())
      return Error{Errc::exists, fmt::format("another request is under way ({})", request_words(**other))};
  }
  filed_at_ = boot_time();
  return manager_.store_admin_request(owner_, request_, tool_deadline());
}

const mysql::AdminRequest& FiledRequest::poll() {
  const auto stored = request_.is_open() ? manager_.admin_request(owner_, tool_deadline()) : Error{};
  if (!stored) return request_;
  const bool is_late = boot_time() - filed_at_ > acceptance_timeout;
  if (*stored && (*stored)->by == request_.by)
    request_ = **stored;
  else if (*stored && (*stored)->is_open())
    fail(fmt::format("another request has replaced it ({})", request_words(**stored)));
  else if (request_.stage != RequestStage::filed)  // before that, it may not have arrived yet
    fail(fmt::format("{} has left the cluster, and the request with it", owner_));
  if (request_.stage == RequestStage::filed && is_late && withdraw())
    fail(fmt::format("the database on {} has not taken the request up", owner_));
  return request_;
}

Result<void> FiledRequest::carry_out(const MysqlView& view) {
  constexpr Duration request_timeout = 3min;  // each step has a shorter limit of its own
  const InterruptMark mark;
  if (const auto filed = file(view); !filed) return filed;
  for (const Time end = boot_time() + request_timeout; poll().is_open();) {
    if (!InterruptMark::is_set() && pause_for(100ms, end)) continue;
    if (const auto withdrawn = withdraw(); !withdrawn) return withdrawn;
    return InterruptMark::is_set() ? Error{mysql::errc::interrupted, "interrupted"}
                                   : Error{Errc::timeout, "the cluster does not say what has become of the request"};
  }
  return request_.stage == RequestStage::done ? Result<void>() : Error{Errc::refused, request_.why};
}

Result<void> FiledRequest::withdraw() {
  // The helper may be storing the next stage at this moment, so look twice.
  for (const Duration pause : {0ms, 500ms}) {
    pause_for(pause, never);
    const auto stored = manager_.admin_request(owner_, tool_deadline());
    if (!stored) return stored.error();
    const bool is_open = *stored && (*stored)->by == request_.by && (*stored)->is_open();
    if (const auto gone = is_open ? manager_.store_admin_request(owner_, {}, tool_deadline()) : Result<void>(); !gone)
      return gone;
  }
  return {};
}

void FiledRequest::fail(std::string why) {
  request_.stage = RequestStage::failed;
  request_.why = std::move(why);
}

}  // namespace systole::tools
