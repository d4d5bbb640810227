// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/filed_request.hpp"

#include <fmt/format.h>

namespace systole::mysql {

Result<FiledRequest> FiledRequest::file(std::unique_ptr<CommandPort> port, const DatabaseFacts& facts,
                                        AdminRequest request) {
  request.by = words_for_report(port->signature());
  request.epoch = facts.record.epoch;
  request.since_s = port->wall_seconds();
  for (const auto& [node, report] : facts.reports) {
    const auto other = port->read(node, RequestSlot::current);
    if (!other) return other.error();
    // Without a server, there is no helper that would end it.
    if (*other && report.kind == Report::Kind::down && !is_under_way(**other, facts.record, request.since_s)) continue;
    if (const auto turn = check_turn(request, *other); !turn) return turn.error();
  }
  using enum AdminRequest::Kind;
  std::string owner = request.kind == force || request.kind == restore ? request.node : facts.record.primary;
  if (const auto written = port->write(owner, RequestSlot::inbox, request); !written) return written.error();
  return FiledRequest(std::move(port), std::move(owner), std::move(request));
}

const AdminRequest& FiledRequest::poll() {
  constexpr Duration acceptance_timeout = 30s;  // a monitor may have to start the helper first
  constexpr Duration delivery_timeout = 5s;
  if (!request_.is_open()) return request_;
  const Duration age = port_->time() - filed_at_;
  // The inbox disappears with its node. It is read first, because the helper empties it last.
  const bool is_overdue = request_.stage == AdminRequest::Stage::filed && age > delivery_timeout;
  const auto inbox = is_overdue ? port_->read(owner_, RequestSlot::inbox) : Error{};
  const auto stored = port_->read(owner_, RequestSlot::current);
  is_up_to_date_ = stored.has_value();
  if (!stored) return request_;
  const bool is_current = *stored && (*stored)->by == request_.by;
  const bool is_late = age > acceptance_timeout || (inbox && !*inbox && !is_current);
  const auto turn = is_current ? Result<void>() : check_turn(request_, *stored);
  if (is_current)
    request_ = **stored;
  else if (request_.stage != AdminRequest::Stage::filed)  // before that, it may still be in the inbox
    fail(*stored ? "it has ended, but a later request has replaced its result: see 'systole mysql status'"
                 : fmt::format("{} has left the cluster, and the request with it", owner_));
  if (request_.stage == AdminRequest::Stage::filed && (is_late || !turn) && withdraw())
    fail(turn ? fmt::format("the database on {} has not taken the request up", owner_) : turn.error().what);
  return request_;
}

Result<void> FiledRequest::await(AdminRequest::Stage until) {
  constexpr Duration request_timeout = 3min;  // each step has a shorter limit of its own
  while (poll().is_open() && (request_.stage != until || !is_up_to_date_)) {
    const bool is_interrupted = !port_->pause(100ms);
    if (!is_interrupted && port_->time() - filed_at_ < request_timeout) continue;
    if (const auto withdrawn = withdraw(); !withdrawn) return withdrawn;
    return is_interrupted ? Error{errc::interrupted, "interrupted"}
                          : Error{Errc::timeout, "the cluster does not say what has become of the request"};
  }
  return request_.stage != AdminRequest::Stage::failed ? Result<void>() : Error{Errc::refused, request_.why};
}

Result<void> FiledRequest::withdraw() {
  // The helper may be storing the next stage at this moment, so look twice.
  for (const Duration pause : {0ms, 500ms}) {
    port_->pause(pause);
    for (const RequestSlot slot : {RequestSlot::inbox, RequestSlot::current}) {
      const auto stored = port_->read(owner_, slot);
      if (!stored) return stored.error();
      if (!*stored || (*stored)->by != request_.by || !(*stored)->is_open()) continue;
      if (const auto gone = port_->write(owner_, slot, std::nullopt); !gone) return gone;
    }
  }
  return {};
}

void FiledRequest::fail(std::string why) {
  request_.stage = AdminRequest::Stage::failed;
  request_.why = std::move(why);
}

}  // namespace systole::mysql
