// SPDX-License-Identifier: GPL-2.0-or-later
// Queries the local database over one open connection, with a few statements that never wait for a commit. The primary
// record comes from files of the agent's helper process; no program is started.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/settings.hpp"
#include "cib/model/configuration.hpp"
#include "common/base/result.hpp"
#include "common/os/clock.hpp"
#include "health/readiness.hpp"

namespace systole::endpoint {

// Reads the parameters of the local database from the cluster's configuration, as the agent gets them, so that they are
// configured only once. This runs several programs, which may wait for seconds during an election. Therefore it has its
// own thread, and health checks use the last known parameters.

struct Parameters {
  std::string node, resource;
  mysql::Settings settings;
};

/// The parameters of an ocf:systole:mysql primitive. `wanted` is its id or that of its clone; "" selects the only one.
struct Chosen {
  std::string resource;
  cib::Pairs values;
  bool promotable = false;
};
Result<Chosen> choose_database(const cib::Configuration& configuration, std::string_view wanted, std::string_view node);
/// Parses the output of `cibadmin --query --scope configuration`.
Result<cib::Configuration> read_printed(std::string_view configuration);

/// Ends the warning that the parameters cannot be cached.
inline constexpr std::string_view without_cache =
    "if the worker restarts, health checks fail until the cluster manager answers";

class ParameterKeeper {
 public:
  using Known = Result<std::shared_ptr<const Parameters>>;

  /// memory: a file in which the cluster's last answer outlasts this process, because the cluster manager may be down
  /// when the next one starts. It contains passwords. -1: there is none. `warn` is called from the keeper's thread.
  ParameterKeeper(std::string wanted, int memory, std::function<void(const std::string&)> warn);
  ~ParameterKeeper();
  ParameterKeeper(const ParameterKeeper&) = delete;
  ParameterKeeper& operator=(const ParameterKeeper&) = delete;

  /// Returns the last known parameters; an error only if they were never read successfully.
  Known known() const;
  /// The parameters may be outdated; reads them again soon.
  void doubt();

 private:
  void run();
  void read_again();
  Result<Parameters> ask_cluster();
  void save(const std::string& bytes);

  const std::string wanted_;
  const int memory_;
  const std::function<void(const std::string&)> warn_;
  const Environment env_;
  bool save_failed_ = false;  // only the first failure in a row is reported
  mutable std::mutex guard_;
  std::condition_variable wake_;
  Known known_;
  bool doubted_ = false, over_ = false;
  std::thread thread_;
};

class NodeSampler {
 public:
  /// `keeper` must outlive this object. A query takes at most `timeout`.
  NodeSampler(ParameterKeeper& keeper, Duration timeout) : keeper_(keeper), timeout_(timeout) {}

  /// Must always be called from the same thread.
  Seen sample();

 private:
  Result<void> ask(const mysql::Settings& settings, Seen& seen, Deadline deadline);
  void note_stream(const mysql::Replication& status, Seen& seen, Deadline deadline);
  void ask_beat(Stream& stream, Deadline deadline);
  void note_silence(Seen& seen, const Error& error);
  void note_role(Seen& seen);

  ParameterKeeper& keeper_;
  const Duration timeout_;
  std::shared_ptr<const Parameters> parameters_;
  std::optional<mysql::LocalServer> server_;
  std::string progress_;  // of the receiver, to see whether it still receives
  Time progressed_{};
  BeatWatch beat_;
  Time no_beat_until_{};  // the heartbeat table did not exist; query it again then
  std::string role_, since_;
};

}  // namespace systole::endpoint
