// SPDX-License-Identifier: GPL-2.0-or-later
// The pid file is the state: its process removes it only after a success.
#include "agents/ocf/mysql/long_operation.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "agents/kit/resident.hpp"
#include "agents/mysql/failover/apply_estimate.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/ocf/mysql/helper.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration attempt_timeout = 30s, refusal_span = 3 * attempt_timeout;
constexpr Duration longest = 24h;  // a server can also be busy in an endless loop

std::string_view name_of(LongOperation::Kind kind) {
  return kind == LongOperation::Kind::start ? "start" : "promotion";
}

Result<void> refuse_clients(agents::Call& call, const Settings& settings, Duration span, Deadline deadline) {
  auto server = LocalServer::connect(settings, deadline);
  return server ? SessionGuard(settings, call.log(), "the promotion").refuse_all(*server, span, deadline)
                : server.error();
}

/// Clients get the address although this server lacks acknowledged writes. If they cannot be kept out, the promotion
/// must fail.
Reply keep_clients_out(agents::Call& call, const Settings& settings, Deadline deadline) {
  for (;;) {
    const auto refused = refuse_clients(call, settings, refusal_span, deadline);
    if (refused) return {};
    if (!pause_for(100ms, deadline.at()))
      return failure("clients cannot be kept out during the promotion: " + refused.error().what);
  }
}

/// The server may begin to answer at any moment, and clients must be out at once then.
Reply await_start(agents::Call& call, const Settings& settings, Time deadline) {
  const LongOperation start(call, LongOperation::Kind::start);
  for (Time renew_at{}; start.runs();) {
    if (boot_time() >= renew_at && refuse_clients(call, settings, refusal_span, Deadline::in(1s)))
      renew_at = boot_time() + 1s;
    if (!pause_for(20ms, deadline)) return failure("the start has not ended within a day");
  }
  return start.is_unfinished() ? failure("the start has failed") : Reply{};
}

/// Only its log tells how far the server's recovery is.
std::string progress_of_start(const Settings& settings) {
  const auto log = Owner(settings).read_file(settings.log, 64 << 20);
  const std::string_view text = log ? trim(*log) : "";
  const std::string_view line = text.substr(text.rfind('\n') + 1);
  return fmt::format("is starting its server, which logs: {}", trim(line.substr(line.rfind(']') + 1)));
}

std::string progress_of_drain(const Settings& settings, ApplyEstimate& estimate) {
  const Deadline deadline = Deadline::in(1s);
  auto server = LocalServer::connect(settings, deadline);
  const auto status = server ? server->replication(deadline) : server.error();
  if (!status || !*status) return "is applying the writes that it has received";
  const Backlog backlog{.applied_to = (*status)->applied_to, .bytes = (*status)->unapplied_bytes(), .transactions = 1};
  const Duration left = std::max(estimate.step(boot_time(), backlog), Duration(1s));
  return fmt::format("is applying the writes that it has received: {} are left, which needs {} s or more",
                     size_in_words(backlog.bytes), to_ms(left) / 1000);
}

}  // namespace

LongOperation::LongOperation(agents::Call& call, Kind kind)
    : call_(call), kind_(kind), pid_file_(pid_file_of(call, std::string(name_of(kind)))) {}

bool LongOperation::is_unfinished() const {
  return ::access(pid_file_.c_str(), F_OK) == 0 || errno != ENOENT;
}

bool LongOperation::runs() const {
  return agents::may_be_running(pid_file_);
}

Result<void> LongOperation::end() const {
  const bool refuses = kind_ == Kind::promote && is_unfinished();
  const auto ended = end_background(pid_file_);
  if (refuses)
    if (const auto admitted = refuse_clients(call_, settings_of(call_), 0s, Deadline::in(1s)); !admitted)
      call_.log().info("clients may be refused for some more time: {}", admitted.error().what);
  return ended;
}

Reply LongOperation::launch(LocalInstance& here, const Program& program, const Attempt& attempt) const {
  if (kind_ == Kind::promote && !LongOperation(call_, Kind::start).is_unfinished())
    if (Reply out = keep_clients_out(call_, here.settings, Deadline(call_.deadline())); !out.is_ok()) return out;
  const Request request = here.request();
  const auto child = agents::launch_resident(call_, std::string(name_of(kind_)), pid_file_, [&](agents::Call& own) {
    const Reply reply = repeat(own, here.settings, program, request, attempt);
    if (reply.is_ok()) return ::unlink(pid_file_.c_str());
    own.log().error("the {} has failed: {}", name_of(kind_), reply.reason);
    change_state(own, [&](State& state) { state.failure = reply.reason; });
    return 1;
  });
  if (!child) return failure(child.error().what);
  call_.log().notice("the server needs more time, so the {} continues in the background", name_of(kind_));
  return {};
}

Reply LongOperation::repeat(agents::Call& call, const Settings& settings, const Program& program, Request request,
                            const Attempt& attempt) const {
  change_state(call, [](State& state) { state.failure.clear(); });
  const Time begin = boot_time();
  if (kind_ == Kind::promote)
    if (Reply started = await_start(call, settings, begin + longest); !started.is_ok()) return started;
  request.continues = true;
  for (ApplyEstimate estimate; boot_time() - begin < longest;) {
    agents::end_process_after(2 * attempt_timeout, "", 1);
    LocalInstance here(call, settings, program);
    if (kind_ == Kind::promote)
      if (Reply out = keep_clients_out(call, settings, Deadline::in(attempt_timeout / 2)); !out.is_ok()) return out;
    operations::publish_progress(
        here.ports(), kind_ == Kind::start ? progress_of_start(settings) : progress_of_drain(settings, estimate));
    request.deadline = boot_time() + attempt_timeout;
    if (Reply reply = attempt(here, request); !reply.continues) return reply;
  }
  return failure("it has not ended within a day");
}

std::optional<OcfCode> LongOperation::monitor(agents::Call& call) {
  std::optional<Kind> running;
  for (const Kind kind : {Kind::start, Kind::promote}) {
    const LongOperation operation(call, kind);
    if (operation.runs()) {
      running = kind;
    } else if (operation.is_unfinished()) {
      const std::string why = state_file(call).read_or_empty().failure;
      return why.empty() ? call.fail(OcfCode::error, "the {} was interrupted", name_of(kind))
                         : call.explain(OcfCode::error, why);
    }
  }
  if (!running) return std::nullopt;
  const bool promotes = running == Kind::promote;
  if (call.is_probe()) return promotes ? OcfCode::promoted : OcfCode::ok;
  return call.fail(promotes ? OcfCode::degraded_promoted : OcfCode::degraded, "the {} is not complete yet",
                   name_of(*running));
}

}  // namespace systole::mysql
