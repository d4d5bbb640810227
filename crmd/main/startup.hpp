// SPDX-License-Identifier: GPL-2.0-or-later
// Everything between the command line and the first event: configuration, keys, directories, lock and stored state.
// Each failure has a message and an exit code. Nothing has been sent, started or changed by then.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>
#include "cib/store/posix_disk.hpp"
#include "cib/store/store.hpp"
#include "common/base/lock_file.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/config/key_file.hpp"
#include "common/config/timing.hpp"
#include "common/log/log.hpp"
#include "crmd/attributes/attributes.hpp"
#include "crmd/controller/core.hpp"
#include "crmd/io/seal.hpp"

namespace systole {

// The command line of crmd.

struct Options {
  std::string config = "/etc/systole/cluster.conf";
  std::string node;  // "": found by host name or address
  std::string state_directory = "/var/lib/systole";
  std::string run_directory = "/run/systole";
  std::string ocf_root = "/usr/lib/ocf";
  std::string first_cib;
  std::vector<std::string> command_line;  // for the re-exec: all arguments, after the program's path
  bool witness = false;                   // this node must be a witness
  bool check = false;
  bool accept_loss = false;
};

/// Returns nullopt if the program must exit with *exit_code. Then the help, the version or the error was printed.
std::optional<Options> read_options(int argc, char** argv, int* exit_code);

struct Failure {
  int exit_code = 0;
  std::string what;
};
/// Called by Boost if a Started is unwrapped without a check, which is a bug.
[[noreturn]] void throw_exception_from_error(const Failure& failure, const boost::source_location& where);
template <class T>
using Started = boost::system::result<T, Failure>;

/// The configuration, as it applies to this node.
struct Setting {
  config::ClusterConf conf;
  std::vector<config::Key> keys;
  std::size_t self = 0;  // index into conf.nodes
  config::Timing timing;
  std::string first_document;
};
Started<Setting> read_setting(const Options& options);

/// Reads only cluster.conf and the keys, also while the daemon runs.
Started<Setting> read_again(const Options& options);

/// Returns the addresses of each other node, one for each link.
std::map<NodeId, std::vector<std::string>> peer_addresses(const Setting& setting);

/// Returns the sealer for this node's packets.
io::Sealer sealer_of(const Setting& setting);

/// Describes the configuration in a few sentences, for --check.
std::string describe(const Setting& setting);

/// Opens the configured logs. Returns true if standard error is one of them.
bool open_log(Log& log, const config::LoggingConf& logging);

/// Fails if Pacemaker is running, because it would start and stop the same resources.
Started<void> be_the_only_manager();

/// What is stored on this node's disk. The disk is on the heap, because the store has a reference to it.
struct Memory {
  std::unique_ptr<cib::PosixDisk> disk;
  std::unique_ptr<cib::Store> store;
  Stamped document;
  bool may_have_forgotten = false;
  Vote vote;
  std::vector<std::string> notes;
};
Started<Memory> open_memory(const std::string& directory);

/// For --accept-loss: makes what is left, or else `first_document`, the stored configuration. Returns a message that
/// says what was done.
Started<std::string> accept_loss(const Memory& memory, const std::string& directory, const std::string& first_document);

Started<LockFile> take_run_directory(const std::string& directory);

controller::Config core_config(const Setting& setting, const Options& options);

/// Returns how long a silent node may continue. This depends on whether this node has real-time priority.
Started<config::Timing> timing_of(const Setting& setting, bool realtime);

/// Returns the present time as in "20260102-030405", for the names of files that are kept.
std::string file_stamp();

// The re-exec: replaces this process by the installed program, which may be another version.

/// Runs the program with --check, to see whether it starts and accepts the configuration. Blocks for ten seconds at
/// most. An error has the output of the program, or the reason why it cannot be run.
Result<void> try_successor(std::vector<std::string> command_line);

/// Replaces this process; returns only on failure. The successor gets these sockets (see service_manager.hpp).
Error become_successor(const std::vector<std::string>& command_line, const std::vector<int>& sockets);

// OwnAttributes stores this node's attributes in the run directory, so that the next daemon knows as much about the
// databases as a killed one. They expire with its lease, because then everything that they describe is stopped.

class OwnAttributes {
 public:
  OwnAttributes(const std::string& run_directory, Log& log);
  /// Returns the attributes from the previous daemon; none if its lease has expired.
  attributes::OfNode left(Time now);
  void keep(const attributes::OfNode& values);

 private:
  std::optional<cib::PosixDisk> disk_;
  Log& log_;
};

}  // namespace systole
