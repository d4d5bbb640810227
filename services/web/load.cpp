// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/load.hpp"

#include <sys/statvfs.h>

#include <chrono>
#include <cmath>
#include <ctime>
#include <thread>

#include "agents/mysql/server/server.hpp"
#include "common/client/json.hpp"
#include "common/os/clock.hpp"
#include "services/control/commands.hpp"
#include "services/web/database_sampler.hpp"
#include "services/web/frame.hpp"

namespace systole::web {
namespace {

constexpr Duration measure_every = 5s, measure_timeout = 2s, list_every = 60s;
constexpr double load_valid_s = 30;

std::string load_attribute(const std::string& resource) {
  return "systole-load-" + resource;
}

std::optional<Load> parse_load(std::string_view text, std::int64_t now_s) {
  const Json all = parse_body(text);
  const auto has_count = [&](const char* name) { return all.contains(name) && all[name].is_number_unsigned(); };
  if (!has_count("at") || std::abs(all["at"].get<double>() - static_cast<double>(now_s)) > load_valid_s) return {};
  Load load;
  if (all.contains("writes") && all["writes"].is_number() && all["writes"] >= 0)
    load.writes_per_s = all["writes"].get<double>();
  if (has_count("free") && has_count("size") && all["size"] > 0 && all["free"] <= all["size"])
    load.disk = DiskSpace{all["free"].get<std::uint64_t>(), all["size"].get<std::uint64_t>()};
  return load;
}

std::optional<DiskSpace> disk_space_of(const std::string& folder) {
  struct statvfs disk {};
  if (::statvfs(folder.c_str(), &disk) != 0) return {};
  const std::uint64_t block = disk.f_frsize;
  return DiskSpace{block * disk.f_bavail, block * (disk.f_blocks - disk.f_bfree + disk.f_bavail)};
}

class LoadSampler {
 public:
  explicit LoadSampler(const std::string& resource) : keeper_(resource, -1, [](const std::string&) {}) {}

  Load sample() {
    auto position = position_of_primary();
    return {.writes_per_s = meter_.sample(boot_time(), std::move(position)), .disk = disk_space_of(datadir_)};
  }

 private:
  /// Reads only variables, which never wait for a commit, and leaves no connection open.
  std::optional<mysql::History> position_of_primary() {
    const auto known = keeper_.known();
    if (!known) return {};
    const Deadline deadline = Deadline::in(measure_timeout);
    auto server = mysql::LocalServer::connect((*known)->settings, deadline, false);
    if (!server) return {};
    const mysql::Sample own = server->sample(
        deadline, {.columns = "@@global.datadir AS datadir", .reads_replication = [](const auto&) { return false; }});
    if (own.failure) return {};
    datadir_ = own.text("datadir");
    if (!own.is_writable() || !own.variables->log_bin) return {};
    return own.variables->position();
  }

  endpoint::ParameterKeeper keeper_;
  WriteMeter meter_;
  std::string datadir_;  // as the server has last named it
};

}  // namespace

void publish_load(DaemonLink& daemon, const std::string& resource, const Load& load, std::int64_t now_s) {
  Json all{{"at", now_s}};
  if (load.writes_per_s) all["writes"] = std::round(*load.writes_per_s * 10) / 10;
  if (load.disk) all.update({{"free", load.disk->free_bytes}, {"size", load.disk->size_bytes}});
  wire::ipc::SetAttribute set;
  set.name = load_attribute(resource);
  set.value = all.dump();
  set.is_private = true;
  static_cast<void>(daemon.ask(set));  // the next value follows soon
}

Loads read_loads(DaemonLink& daemon, const health::Situation& now) {
  Loads loads;
  if (now.cluster.leader.empty()) return loads;
  for (const auto& [resource, facts] : now.databases) {
    wire::ipc::QueryAttribute query;
    query.name = load_attribute(resource);
    query.all_nodes = true;
    const auto reply = daemon.ask(query);
    if (!reply) continue;
    for (const wire::ipc::AttributeValue& each : reply->attributes) {
      auto load = parse_load(each.value, now.now_s);
      if (!load) continue;
      if (each.node != facts.record.primary) load->writes_per_s.reset();  // it was measured before a switchover
      loads[{resource, each.node}] = *load;
    }
  }
  return loads;
}

std::optional<std::int64_t> known_lag_s(const mysql::Report& report) {
  if (report.kind != mysql::Report::Kind::replica || (!report.streams && report.metrics.lag_s == 0)) return {};
  return report.metrics.lag_s;
}

std::optional<double> WriteMeter::sample(Time now, std::optional<mysql::History> position) {
  const auto before = std::exchange(position_, std::move(position));
  const double seconds = std::chrono::duration<double>(now - std::exchange(sampled_, now)).count();
  if (!before || !position_ || seconds <= 0 || !mysql::contains(*position_, *before)) return {};
  return static_cast<double>(mysql::missing(*before, *position_)) / seconds;
}

void measure_loads() {
  SocketLink daemon;
  std::map<std::string, LoadSampler> samplers;
  for (Time next_list{};; std::this_thread::sleep_for(measure_every)) {
    // Reading the CIB costs more than a measurement.
    if (boot_time() >= next_list) {
      const auto now = control::gather_situation(daemon);
      if (!now) continue;
      std::erase_if(samplers, [&](const auto& each) { return !now->databases.contains(each.first); });
      for (const auto& [resource, facts] : now->databases) samplers.try_emplace(resource, resource);
      next_list = boot_time() + (samplers.empty() ? list_every / 4 : list_every);
    }
    for (auto& [resource, sampler] : samplers) publish_load(daemon, resource, sampler.sample(), std::time(nullptr));
  }
}

}  // namespace systole::web
