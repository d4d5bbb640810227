// SPDX-License-Identifier: GPL-2.0-or-later
// The core of crmd: membership, the replicated configuration, attributes, the executor and the controller, combined
// into one pure state machine. The daemon's shell and the simulator feed it events and carry out its effects; neither
// makes decisions.
//
//   packet ─▶ membership ─▶ (ordered message) ─▶ controller ─▶ CibSync / executor / attributes ─▶ effects
//
// The core itself routes events, keeps this node's lease, and leaves the cluster. Leader, Forwarder, ChronicleExchange
// and Reexec are state machines inside it.
#pragma once

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include <algorithm>
#include "cib/model/status.hpp"
#include "common/wire/ipc.hpp"
#include "crmd/attributes/attributes.hpp"
#include "crmd/chronicle/chronicle.hpp"
#include "crmd/cib_sync/cib_sync.hpp"
#include "crmd/controller/decider.hpp"
#include "crmd/executor/executor.hpp"
#include "crmd/membership/membership.hpp"

namespace systole::controller {

struct Config {
  membership::Config membership;
  std::string run_directory;  // for agents: SYSTOLE_RUNDIR
  executor::AgentEnvironment agent_environment;
  Duration recheck_interval = 15min;  // cluster-recheck-interval: decide again at least this often
  Duration disk_check_interval = 3s;  // how often to check that a node without changes can still write to its disk
  // dc-version in the CIB, for Pacemaker's tools; empty: not set, nor is cluster-infrastructure.
  std::string version = {};
  // What the previous process knew about this node, if its lease is still valid; see KeepAttributes.
  attributes::OfNode attributes = {};
  // What the previous process saved of the chronicle and the marks.
  std::vector<wire::ChronicleEntry> chronicle = {};
  attributes::Marks marks = {};
  Duration was_off{};  // how long crmd had not been running; zero if that is unknown
  // true: the shell answers each Decide and each CheckChange; false: the core does.
  bool has_external_decider = false;
  bool has_cgroups = true;       // false: the guardian does not find the processes of resources
  bool watchdog_fences = false;  // a watchdog resets this machine if its lease ends while it has active resources
  bool pings = false;            // the shell pings a ping_target

  /// Returns nullptr for an id that is not on the list of nodes.
  const membership::Member* find(NodeId id) const {
    const auto found = std::ranges::find(membership.nodes, id, &membership::Member::id);
    return found == membership.nodes.end() ? nullptr : &*found;
  }
  NodeName self_name() const { return NodeName{find(membership.self)->name}; }
  bool is_witness(NodeId id) const { return find(id) != nullptr && find(id)->witness; }
};

// ---- events, besides those of membership, Decided and ChangeChecked
struct DocumentStored {
  Stamp stamp;
};
struct DocumentStoreFailed {
  Stamp stamp;
  std::string reason;
};
struct AgentDone {
  std::uint64_t call = 0;
  executor::Outcome outcome;
};
struct ClientRequest {
  std::uint64_t client = 0;  // the shell's number for this request; each gets exactly one Reply or ReplyCib
  wire::ipc::Request request;
  std::string user;
};
/// What the previous process of the daemon was running. The guardian still guards it.
struct Inherited {
  std::vector<executor::ActiveResource> active;
  Time until{};  // when that process's lease ends; this one must have its own by then
};
/// The lease has expired, and the guardian has dropped and killed all resources.
struct Dropped {
  std::string what;
};
/// Use this list of nodes from now on. Answered by one Reconfigured in the same step.
struct Reconfigure {
  std::vector<membership::Member> nodes;
};
/// Like the request Reexec, if cluster.conf has no other member any more.
struct ReexecAlone {};
struct Shutdown {};  // orderly: resources move away or stop, then Ended follows
/// A watch has ended by itself. offered: the agent has this action.
struct WatchEnded {
  std::uint64_t call = 0;
  bool offered = true;
};
/// Two nodes, while the other one is late: whether any link of this node has a carrier.
struct CarrierChecked {
  bool has_carrier = true;
};
/// This machine has other addresses than before, or their links have changed; see addresses_attribute.
struct AddressesChanged {
  std::string text;
};
/// The answer to ApplySettings or ServeMachine.
struct SettingsApplied {
  NodeId asker;
  std::uint64_t client = 0;
  wire::ipc::Reply reply;
};
using Event = std::variant<membership::Tick, membership::PacketIn, membership::VoteStored, membership::PingAnswered,
                           DocumentStored, DocumentStoreFailed, AgentDone, WatchEnded, ClientRequest, Inherited,
                           Dropped, Reconfigure, ReexecAlone, Shutdown, Decided, ChangeChecked, CarrierChecked,
                           AddressesChanged, SettingsApplied>;

// ---- effects, besides those of membership and of the executor (except Report), Decide and CheckChange
/// Write the document durably, then report DocumentStored or DocumentStoreFailed.
struct StoreDocument {
  Stamped document;
};
/// Save the document as cib-lost-*.xml.
struct KeepAside {
  Stamped document;
  std::string reason;
};
struct Reply {
  std::uint64_t client = 0;
  wire::ipc::Reply reply;
};
/// The shell renders the CIB and runs the query.
struct ReplyCib {
  std::uint64_t client = 0;
  wire::ipc::QueryCib query;
  std::string document;
  cib::Header header;
  cib::Status status;
};
/// The input of a decision, saved for administrators. Nothing waits for it.
struct KeepDecision {
  std::string document;
  cib::Header header;
  cib::Status status;
  std::uint64_t transition = 0;           // its number; 0: no action was necessary
  std::optional<std::string> series_max;  // pe-input-series-max as configured
};
/// Save this node's attributes for the next process of the daemon. Without its promotion score, a database that kept
/// running while the daemon was killed or replaced would be demoted.
struct KeepAttributes {
  attributes::OfNode values;
};
/// Save the chronicle (Core::chronicle()) soon; it has new entries.
struct KeepChronicle {};
/// The guardian must know this whole list before any agent of this step's effects runs.
struct Guard {
  std::vector<executor::ActiveResource> active;
};
/// The guardian must not touch the resources until then.
struct RenewLease {
  Time until{};
};
/// The process may re-exec: no agent runs, and this node leads only if no other node can. This is the last effect.
struct ReplaceProcess {
  std::uint64_t client = 0;
};
struct Reconfigured {
  std::optional<std::string> refused;  // why the list was refused; nothing has changed then
};
/// Edit this machine's files and put them into force, then report SettingsApplied.
struct ApplySettings {
  NodeId asker;
  std::uint64_t client = 0;
  wire::ipc::EditSettings edit;
};
/// Examine or reboot this machine, then report SettingsApplied.
struct ServeMachine {
  NodeId asker;
  std::uint64_t client = 0;
  std::string reboot;  // see ipc::AskMachine
};
/// The orderly shutdown is complete; the process may exit.
struct Ended {
  std::string reason;
};
using Effect = std::variant<membership::Transmit, membership::StoreVote, membership::Note, executor::RunAgent,
                            executor::KillAgent, executor::BeginWatch, executor::EndWatch, StoreDocument, KeepAside,
                            KeepDecision, KeepAttributes, KeepChronicle, Guard, RenewLease, Reply, ReplyCib,
                            Reconfigured, ReplaceProcess, Ended, Decide, CheckChange, ApplySettings, ServeMachine>;

class Core {
 public:
  /// stored: the newest valid document on disk. If its text is empty, first_document becomes the first document.
  Core(Config config, std::uint64_t boot_id, Vote vote, Stamped stored, std::string first_document, DocumentRules rules,
       Dice dice, Now now);
  ~Core();
  Core(Core&&) noexcept;

  std::vector<Effect> step(Now now, const Event& event);
  Time next_deadline() const;

  // ---- for the shell, the simulator's invariants and tests
  const membership::Membership& membership() const;
  const cib_sync::CibSync& sync() const;
  const executor::Executor& executor() const;
  const cib::Status& status() const;
  const chronicle::Chronicle& chronicle() const;
  const attributes::Marks& marks() const;
  /// Returns true if a node has this attribute and it is not part of the CIB.
  bool has_private(const std::string& attribute) const;
  bool settled() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace systole::controller
