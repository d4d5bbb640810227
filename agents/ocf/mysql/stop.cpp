// SPDX-License-Identifier: GPL-2.0-or-later
// The stop action never reports a running server as stopped, and never sends a signal to an unrelated process.
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>

#include "agents/kit/agent.hpp"
#include "agents/mysql/replication/lost_tables.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/ocf/mysql/disk_check.hpp"
#include "agents/ocf/mysql/durability.hpp"
#include "agents/ocf/mysql/helper.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "agents/ocf/mysql/rejoin_process.hpp"
#include "agents/ocf/mysql/sampler.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

using agents::Call;

namespace {

/// Limits a step before the server is told to end, so that an unresponsive manager or server leaves time to kill it.
Duration timeout_of(const Call& call, Duration usual) {
  return std::min(usual, call.left() / 4);
}

/// Waits for a clean end. While the disk is full, the server waits for room, and it looks for that only once a minute.
/// So the wait ends as soon as there is room: a server that is killed then recovers at its next start. Publishes the
/// cause, because the helper, which would do that, has ended.
bool ends_by_itself(Call& call, const Settings& settings, const ServerProcess& process, Deadline deadline) {
  bool was_full = false;
  while (!process.ended_by(deadline.within(1s))) {
    const bool full = is_full(settings.datadir);
    if (deadline.over() || (was_full && !full)) return false;
    if (full && !was_full && settings.keeps_record()) {
      const Fault fault{.kind = Fault::Kind::disk, .text = settings.datadir + ": No space left on device"};
      const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
      if (const auto reported = shared.publish(fault, deadline.within(1s).at()); !reported)
        call.log().info("{}", reported.error().what);
    }
    was_full = full;
  }
  return true;
}

/// Leaves the server three quarters of the time for a clean end, and then kills it. Its death may use a part of the
/// reserve: a server that can be killed must not make the stop fail.
Result<void> end(Call& call, const Settings& settings, const ServerProcess& process, int first) {
  const Deadline deadline(call.deadline());
  if (const auto asked = process.signal(first); !asked) return asked.error();
  [[maybe_unused]] const auto woken = process.signal(SIGCONT);  // a process stopped by SIGSTOP cannot react
  if (ends_by_itself(call, settings, process, deadline.within(deadline.left() * 3 / 4))) return {};
  call.log().warning("the server, pid {}, did not exit when asked: killed it", process.pid());
  if (const auto killed = process.signal(SIGKILL); !killed) return killed.error();
  if (process.ended_by(Deadline(call.deadline() + call.reserve() / 2))) return {};
  return Error{Errc::timeout,
               "the server did not exit even after SIGKILL, because it hangs in the kernel: check its disk"};
}

/// Returns SIGKILL if commits wait for an acknowledgement. SIGTERM would commit them on this node alone; after SIGKILL
/// they stay undecided, and are removed if another node is promoted meanwhile.
int first_signal(Call& call, const Settings& settings, Cluster& cluster) {
  const auto record = cluster.own_copy();
  if (record && (record->primary != cluster.self() || record->in_sync.empty())) return SIGTERM;
  const SeenServer seen = Sampler(settings).at(true, timeout_of(call, settings.ack_timeout));
  if (seen.answers && seen.longest_wait == Duration::zero()) return SIGTERM;
  call.log().warning("commits are waiting for the replica{}: killing the server, so that none of them is acknowledged",
                     record ? " " + record->in_sync : "");
  return SIGKILL;
}

/// Ends the helper and gives up the place in sync while the server still runs. Returns the first signal for the server.
int leave_protocol(Call& call, const Settings& settings, Cluster& cluster) {
  // When a deleted resource is stopped, the manager may leave out the parameters by which it kept a record.
  if (const auto ended = end_helper(call); !ended) call.log().warning("the resident helper: {}", ended.error().what);
  if (const auto own = cluster.own_copy(); !settings.keeps_record() && own && !own->exists()) return SIGTERM;
  if (is_absent(ServerProcess::find(settings.place()))) return SIGTERM;
  const Time deadline = Deadline(call.deadline()).within(timeout_of(call, 5s)).at();
  give_up_place_before_stop(call, settings, cluster.self(), deadline);
  return first_signal(call, settings, cluster);
}

/// The server does not flush MyISAM tables when it shuts down, and the next start takes them for intact.
void flush_unrecovered_tables(Call& call, const Settings& settings) {
  if (const auto tables = unrecovered_tables(settings); !tables || tables->empty()) return;
  const Fd folder(::open(settings.datadir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder || ::syncfs(folder.get()) != 0) call.log().warning("{}", errno_error("flushing the database").what);
}

}  // namespace

OcfCode MysqlAgent::stop(Call& call) {
  const Settings settings = settings_of(call);
  Cluster cluster(call, settings);
  if (const auto ended = end_rejoin(call); !ended) call.log().warning("the rejoin: {}", ended.error().what);
  const int first = leave_protocol(call, settings, cluster);
  // There can be more than one only if a second server was started by hand.
  for (auto process = find_server(settings); !is_absent(process); process = find_server(settings)) {
    if (!process) return without_server(call, process);
    const auto ended = end(call, settings, *process, first);
    if (!ended) return call.explain(OcfCode::error, ended.error().what);
    call.log().info("the server, pid {}, has exited", process->pid());
  }
  // The server is off, even if the cluster manager does not answer what follows.
  agents::end_process_after(call.left() + call.reserve() * 3 / 4, "", static_cast<int>(OcfCode::ok));
  for (const std::string& file : {settings.pid, settings.socket})
    if (const auto gone = Owner(settings).remove_file(file); !gone) call.log().info("{}", gone.error().what);
  cluster.withdraw();
  if (settings.keeps_record()) publish_down(call, settings, cluster.self(), call.deadline());
  if (settings.promotable) flush_unrecovered_tables(call, settings);
  return OcfCode::ok;
}

}  // namespace systole::mysql
