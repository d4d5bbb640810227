// SPDX-License-Identifier: GPL-2.0-or-later
// Each monitor reads the facts, judges them, and publishes what is new. It never changes replication. The resource runs
// as long as its state file exists, whatever happens to the server: restarting the agent would not repair that, and
// without the agent nothing would watch it.
#include "agents/ocf/mysql-replication/replication_agent.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>

#include "agents/ocf/mysql-replication/heartbeat.hpp"
#include "agents/ocf/mysql-replication/observe.hpp"
#include "agents/ocf/mysql-replication/publisher.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql_replication {

using agents::Call;

namespace {

void keep(Call& call, const Settings& settings, const Memory& memory) {
  if (const auto written = write_file(settings.state, to_text(memory)); !written)
    call.log().warning("{}; proceeding, but the next monitor lacks the state of this one", written.error().what);
}

/// Logs each change once. Later details are only in the state file.
void log_change(Call& call, const Memory& before, const Memory& now, bool good) {
  if (before.condition == now.condition && (before.reason.empty() == now.reason.empty())) return;
  if (good) return call.log().notice("{}{}{}", now.condition, now.reason.empty() ? "" : ": ", now.reason);
  call.log().warning("{}: {}", now.condition, now.reason);
}

void handle_heartbeat(Call& call, const Settings& settings) {
  const bool lives = heartbeat_lives(settings);
  if (lives == settings.heartbeat) return;
  const auto done = settings.heartbeat ? launch_heartbeat(call, settings) : end_heartbeat(settings);
  if (!done) call.log().warning("the heartbeat's writer: {}", done.error().what);
}

OcfCode update(Call& call, const Settings& settings, Memory memory, bool insist) {
  const Memory before = memory;
  const Facts facts = observe(settings, memory, Deadline(call.deadline()));
  Judgement judged = judge(facts, std::move(memory), settings, boot_ms());
  Publisher(call, settings, judged.memory).notify(judged.verdict, insist);
  keep(call, settings, judged.memory);
  handle_heartbeat(call, settings);
  const Verdict& verdict = judged.verdict;
  log_change(call, before, judged.memory, verdict.code == OcfCode::ok);
  if (verdict.code == OcfCode::ok) return OcfCode::ok;
  return call.explain(verdict.code, fmt::format("{}: {}", to_string(verdict.condition), verdict.reason));
}

Memory remembered(const Settings& settings) {
  const auto text = read_file(settings.state);
  return text ? parse_memory(*text, boot_ms()) : Memory{};
}

}  // namespace

OcfCode ReplicationAgent::validate(Call& call) {
  const Settings settings = settings_of(call);
  if (const auto faults = value_faults(settings); !faults.empty())
    return call.explain(OcfCode::not_configured, join(faults, "; "));
  const OcfCode code = code_of_credentials(settings.server);
  if (call.action() == "monitor" || call.action() == "status" || code == OcfCode::ok) return OcfCode::ok;
  return call.explain(code, settings.server.credentials_fault->what);
}

OcfCode ReplicationAgent::start(Call& call) {
  const Settings settings = settings_of(call);
  Result<void> ready = call.params().given("state") ? Result<void>{} : make_folder(call.paths().state);
  const auto runs = ready ? path_exists(settings.state) : ready.error();
  if (!runs || !*runs) ready = runs ? write_file(settings.state, "") : runs.error();
  if (!ready)
    return call.explain(ready.error().code == Errc::permission ? OcfCode::permission : OcfCode::error,
                        ready.error().what);
  // From now on the server is watched, whatever its condition.
  update(call, settings, remembered(settings), true);
  return OcfCode::ok;
}

OcfCode ReplicationAgent::stop(Call& call) {
  const Settings settings = settings_of(call);
  if (const auto ended = end_heartbeat(settings); !ended) return call.explain(OcfCode::error, ended.error().what);
  Memory memory = remembered(settings);
  Publisher(call, settings, memory).withdraw();
  if (const auto removed = remove_file(settings.state); !removed)
    return call.explain(OcfCode::error, removed.error().what);
  return OcfCode::ok;
}

OcfCode ReplicationAgent::monitor(Call& call) {
  const Settings settings = settings_of(call);
  if (!may_exist(settings.state)) return OcfCode::not_running;
  if (!settings.server.tls.is_used()) sql::leave_tls_alone();
  return update(call, settings, remembered(settings), call.is_probe());
}

OcfCode ReplicationAgent::reload(Call& call) {
  const Settings settings = settings_of(call);
  if (!may_exist(settings.state)) return OcfCode::ok;
  if (const auto ended = end_heartbeat(settings); !ended) return call.explain(OcfCode::error, ended.error().what);
  update(call, settings, remembered(settings), true);  // launches the heartbeat's writer with the new values
  return OcfCode::ok;
}

}  // namespace systole::mysql_replication
