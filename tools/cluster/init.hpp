// SPDX-License-Identifier: GPL-2.0-or-later
// `systole init` and `keygen`, and what they share with invitations. They work on files, and need no daemon.
#pragma once

#include <sys/types.h>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/time.hpp"
#include "common/client/tool.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/config/write_cluster_conf.hpp"

namespace systole::tools {

struct FoundingPaths {
  std::string config{config::default_cluster_conf};
  std::string state_directory = "/var/lib/systole";
  std::string run_directory;  // of the daemon that uses `config`; "": unknown

  /// The file from which crmd takes its first CIB.
  std::string first_cib() const;
  std::string folder() const;
};

struct InitOptions {
  FoundingPaths paths;
  config::Founding founding;
};
int init(const Console& console, InitOptions options);

struct InviteOptions {
  FoundingPaths paths;
  std::string node;        // name of the local node; "" finds it by host name or address
  std::string address;     // to listen on; "" is the local node's ring0_addr
  std::uint16_t port = 0;  // 0 is the cluster's port + 1
  std::string again;       // name of a listed node that lost its files; "" invites a new node
  bool witness = false;    // the new node only votes and runs no resources
  Duration timeout = 15min;
  Duration proof_timeout = 3s;  // for a caller to show that it has the token
};

struct JoinOptions {
  FoundingPaths paths;
  std::string token;                   // ADDRESS[:PORT]/SECRET
  bool files_only = false;             // no daemon is started
  std::string name;                    // "" is the host name
  std::vector<std::string> addresses;  // if empty, the local address of the connection to the host
};

// ---- shared by these commands

/// What the local node passes on to a guest.
struct OwnCluster {
  std::string conf_text;
  config::ClusterConf conf;
  std::size_t self = 0;
  std::string keys, first_cib;  // the keys are those for the kind of guest that the options name

  const config::NodeConf& here() const { return conf.nodes[self]; }
};
Result<OwnCluster> read_own_cluster(const InviteOptions& options);
/// Writes the files of a new cluster.
Result<void> found_cluster(const InitOptions& options);

/// Returns Errc::exists if this machine has files or the running daemon of a cluster. The error names all of them and
/// the commands that remove them.
Result<void> belongs_to_no_cluster(const FoundingPaths& paths);
/// Creates a new key, the first CIB and cluster.conf: all of them, or none.
Result<void> write_first_files(const FoundingPaths& paths, std::string_view conf, std::string_view cib);
/// Returns the process id of the daemon that holds the lock of this directory.
std::optional<pid_t> running_daemon(const std::string& run_directory);
/// Returns Errc::invalid if an address is not on this machine.
Result<void> all_local(const std::vector<std::string>& addresses);
/// Returns the TCP port for invitations, the one after the cluster's.
std::uint16_t port_above(std::uint16_t cluster_port);
/// Returns a CIB with stonith-enabled=false. By Pacemaker's default, nothing starts without a fencing device.
std::string first_cib(std::string_view cluster_name);
/// Formats a node as "n1 (192.0.2.1)".
std::string title_of(const config::NodeConf& node);

/// The steps of replacing the cluster's key. `first` creates a key file; `for_witness` prints the key file for
/// witnesses.
enum class KeyStep { first, add, use_new, drop_old, for_witness };

int keygen(ToolContext& context, const std::string& path, KeyStep step);

}  // namespace systole::tools
