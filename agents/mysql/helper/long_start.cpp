// SPDX-License-Identifier: GPL-2.0-or-later
// The job's status is the state: it becomes `none` only after a success, and a frozen job counts as failed.
#include "agents/mysql/helper/long_start.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration attempt_timeout = 30s, creation_timeout = 5min;
constexpr Duration longest = 24h;  // a server can also be busy in an endless loop

/// Only its log tells how far the server's recovery is.
std::string progress_of_start(const Settings& settings) {
  const auto log = Owner(settings).read_tail(settings.log);
  const std::string_view text = log ? trim(*log) : "";
  const std::string_view line = text.substr(text.rfind('\n') + 1);
  return fmt::format("is starting its server, which logs: {}", trim(line.substr(line.rfind(']') + 1)));
}

Reply repeat_start(agents::Call& call, const Settings& settings, const Program& program, Request request,
                   const LongStart::Attempt& attempt) {
  change_state(call, [](State& state) { state.failure.clear(); });
  request.continues = true;
  for (const Time begin = boot_time(); boot_time() - begin < longest;) {
    agents::end_process_after(2 * attempt_timeout, "", 1);
    LocalInstance local(call, settings, program);
    const bool creates = local.server.must_create_database();
    if (creates) agents::end_process_after(creation_timeout + attempt_timeout, "", 1);
    operations::publish_progress(local.ports(),
                                 creates ? "is creating an empty database" : progress_of_start(settings));
    request.deadline = boot_time() + (creates ? creation_timeout : attempt_timeout);
    if (Reply reply = attempt(local, request); !reply.continues) return reply;
  }
  return failure("it has not ended within a day");
}

}  // namespace

bool LongStart::is_unfinished() const {
  const auto status = jobs_.status(Job::start);
  return !status || status->kind != JobStatus::Kind::none;
}

bool LongStart::runs() const {
  const auto status = jobs_.status(Job::start);
  return status && status->kind == JobStatus::Kind::runs;
}

Result<void> LongStart::end() const {
  return jobs_.kill(Job::start);
}

Reply LongStart::launch(LocalInstance& local, const Attempt& attempt) const {
  const Request request = local.request();
  const Program program = local.server.program();
  const auto child = jobs_.start(Job::start, local.settings, [=](agents::Call& own, Settings& settings) {
    const Reply reply = repeat_start(own, settings, program, request, attempt);
    if (reply.is_ok()) return JobRunner(own).forget(Job::start) ? 0 : 1;
    own.log().error("the start has failed: {}", reply.reason);
    change_state(own, [&](State& state) { state.failure = reply.reason; });
    return 1;
  });
  if (!child) return failure(child.error().what);
  call_.log().notice("the server needs more time, so the start continues in the background");
  return {};
}

std::optional<OcfCode> LongStart::monitor(const Result<JobStatus>& job, bool has_server) const {
  if (!job && !has_server) return call_.explain(OcfCode::error, "a start may be under way: " + job.error().what);
  if (job && job->kind == JobStatus::Kind::runs)
    return call_.is_probe() ? OcfCode::ok : call_.fail(OcfCode::degraded, "the start is not complete yet");
  if (!job || !has_server || job->kind == JobStatus::Kind::none) return std::nullopt;
  const std::string why = state_file(call_).read_or_empty().failure;
  return call_.explain(OcfCode::error, why.empty() ? "the start was interrupted" : why);
}

}  // namespace systole::mysql
