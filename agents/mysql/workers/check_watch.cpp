// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/check_watch.hpp"

#include <fmt/format.h>
#include <sched.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>

#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/lost_tables.hpp"
#include "common/base/text.hpp"
#include "common/os/cgroup.hpp"
#include "common/wire/codec.hpp"

namespace systole::mysql {
namespace {

constexpr Duration checks_every = 5s, checks_timeout = 30s, check_failure_shown_after = 1min;
constexpr int rest_per_work = 30;

TableReport::Outcome check_tables(const Settings& settings) {
  const Deadline deadline = Deadline::in(checks_timeout);
  auto server = LocalServer::connect(settings, deadline, false);
  TableReport::Outcome outcome;
  for (const Finding& finding : server ? run_checks(*server, settings, Checks::serious, deadline)
                                       : std::vector{could_not_check(Check::keys, server.error().what)}) {
    if (finding.severity == Severity::unknown)
      outcome.failure = words_for_report(finding.text);
    else
      (finding.check == Check::keys ? outcome.keyless : outcome.uncovered) = words_for_report(named(finding.subjects));
  }
  // The files show all such tables but those that are only in memory.
  if (!outcome.failure.empty() && outcome.uncovered.empty())
    if (const auto tables = unrecovered_tables(settings)) outcome.uncovered = words_for_report(named(*tables));
  if (const auto databases = lost_collations(settings))
    outcome.no_collation = words_for_report(named(*databases));
  else if (outcome.failure.empty())
    outcome.failure = words_for_report("the collations could not be checked: " + databases.error().what);
  return outcome;
}

}  // namespace

void TableReport::add(Time now, const Outcome& outcome) {
  if (outcome.failure.empty()) {
    known_ = outcome;
    return failing_since_.reset();
  }
  if (!outcome.uncovered.empty()) known_.uncovered = outcome.uncovered;
  if (!outcome.keyless.empty()) known_.keyless = outcome.keyless;
  if (!outcome.no_collation.empty()) known_.no_collation = outcome.no_collation;
  if (!failing_since_) failing_since_ = now;
  if (now - *failing_since_ >= check_failure_shown_after) known_.failure = outcome.failure;
}

std::optional<std::uint64_t> cpu_quota(std::string cgroup) {
  std::optional<std::uint64_t> lowest;
  for (; !cgroup.empty() && ::access((cgroup + "/cgroup.procs").c_str(), F_OK) == 0; cgroup.resize(cgroup.rfind('/'))) {
    const std::string text = read_kernel_file(cgroup + "/cpu.max");  // "max 100000" or "50000 100000"
    const std::vector<std::string> cells = words(trim(text));
    if (cells.size() != 2) continue;
    const auto quota = parse_int<std::uint64_t>(cells[0]), period = parse_int<std::uint64_t>(cells[1]);
    if (quota && period > 0U) lowest = std::min(lowest.value_or(UINT64_MAX), *quota * 1000 / *period);
  }
  return lowest;
}

void CheckWatch::step(const ServerProcess& process, ServerView& seen) {
  if (const auto answer = worker_.answer()) collect(*answer);
  // While commits wait, the helper must not wait with them.
  if (seen.answers && seen.longest_wait == Duration::zero() && boot_time() >= next_measure_) measure(process);
  if (seen.answers && !seen.writable && !worker_.is_busy() && boot_time() >= next_check_) {
    begun_ = boot_time();
    worker_.run([&] { return wire::encode(check_tables(settings_)); });
  }
  seen.checks.capacity = capacity_;
  if (seen.writable) return;
  seen.uncovered = tables_.known().uncovered;
  seen.checks.keyless = tables_.known().keyless;
  seen.checks.no_collation = tables_.known().no_collation;
  seen.checks.unchecked = tables_.known().failure;
}

void CheckWatch::measure(const ServerProcess& process) {
  next_measure_ = boot_time() + checks_every;
  if (cpu_set_t allowed; ::sched_getaffinity(process.pid(), sizeof allowed, &allowed) == 0) {
    const auto quota = cpu_quota(own_cgroup(read_kernel_file("/proc/self/mountinfo"),
                                            read_kernel_file(fmt::format("/proc/{}/cgroup", process.pid()))));
    capacity_.millicores = std::min(static_cast<std::uint64_t>(CPU_COUNT(&allowed)) * 1000, quota.value_or(UINT64_MAX));
  }
  if (struct statvfs disk{}; ::statvfs(settings_.datadir.c_str(), &disk) == 0)
    capacity_.disk_gib = (std::uint64_t{disk.f_blocks} * disk.f_frsize + (1U << 30) - 1) >> 30;
  const Deadline deadline = Deadline::in(settings_.ack_timeout);
  LocalServer* const server = sampler_.server(deadline);
  if (server == nullptr) return;
  const auto pool = server->ask("SELECT @@global.innodb_buffer_pool_size", deadline);
  if (pool) capacity_.buffer_pool_mib = parse_int<std::uint64_t>(pool->value()).value_or(0) >> 20;
}

void CheckWatch::collect(const Result<std::string>& answer) {
  const Time now = boot_time();
  const auto outcome = wire::decode<TableReport::Outcome>(answer ? *answer : "");
  tables_.add(now, outcome.value_or(
                       TableReport::Outcome{.failure = could_not_check(Check::keys, "its process has failed").text}));
  // A failure may have taken long only because a table was locked, and its result is needed soon.
  const Duration rest = (now - begun_) * rest_per_work;
  next_check_ = now + std::clamp<Duration>(rest, checks_every, outcome && outcome->failure.empty() ? 15min : 2min);
}

}  // namespace systole::mysql
