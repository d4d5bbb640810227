// SPDX-License-Identifier: GPL-2.0-or-later
// The interface between the simulated world and a node's program: a pure machine that turns inputs into outputs. There
// are two implementations: the small one (membership and CibSync under a toy controller), which simulates thousands of
// clusters in seconds, and the whole core of crmd.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/wire/ipc.hpp"
#include "crmd/attributes/attributes.hpp"
#include "crmd/cib_sync/cib_sync.hpp"
#include "crmd/executor/executor.hpp"
#include "crmd/membership/membership.hpp"

namespace systole::sim {

// ---- inputs
struct DocumentStored {
  Stamp stamp;
};
struct DocumentFailed {
  Stamp stamp;
};
struct AgentDone {
  std::uint64_t call = 0;
  executor::Outcome outcome;
};
struct WatchEnded {
  std::uint64_t call = 0;
  bool offered = true;
};
struct Write {  // a client changes the configuration; the document then contains this number
  std::uint64_t id = 0;
};
struct Resign {};
struct Reexec {};  // a request to re-exec the daemon
struct Leave {};   // an orderly shutdown: the resources are stopped, then the daemon exits
struct ToolAsks {  // a request on the daemon's socket; unless `client` is 0, a ToolAnswer follows
  wire::ipc::Request request;
  std::uint64_t client = 0;
};
struct Inherited {  // what the guardian still holds when a daemon starts
  std::vector<executor::ActiveResource> active;
  Time until{};
};
struct Dropped {};  // the guardian has stopped everything that it held
struct Reload {     // cluster.conf lists these nodes now
  std::vector<membership::Member> nodes;
};
struct Edit {  // replaces the configured elements by these, in three changes
  std::string resources, constraints;
};
struct Answered {  // the process that decides has answered this question, or died while it worked on it
  std::uint64_t question = 0;
  bool died = false;
};
struct Carrier {  // the node's cable was pulled or plugged in
  bool is_there = true;
};
struct SettingsApplied {  // answers ApplySettings or ServeMachine
  NodeId asker;
  std::uint64_t client = 0;
  int exit_code = 0;
  std::string text = {};
};
using Input = std::variant<membership::Tick, membership::PacketIn, membership::VoteStored, membership::PingAnswered,
                           DocumentStored, DocumentFailed, AgentDone, WatchEnded, Write, Resign, Reexec, Leave,
                           ToolAsks, Inherited, Dropped, Reload, Edit, Answered, Carrier, SettingsApplied>;

// ---- outputs
struct StoreDocument {
  cib_sync::Stamped document;
};
struct Acknowledged {  // the client was told that its change is stored
  std::uint64_t write = 0;
};
struct ToolAnswer {
  std::uint64_t client = 0;
  wire::ipc::Reply reply;
};
struct Left {  // the orderly shutdown is complete
  std::string reason;
};
struct ProcessReplaced {};  // the daemon re-execs; this machine returns no further outputs
struct Guard {              // for the guardian
  std::vector<executor::ActiveResource> active;
};
struct RenewLease {  // for the guardian
  Time until{};
};
struct KeepAttributes {  // for the next daemon of this node
  attributes::OfNode values;
};
struct Reloaded {
  std::vector<membership::Member> nodes;
  std::optional<std::string> refused;
};
struct Obeyed {  // an order of this term was accepted
  Term term;
};
struct Asked {  // a question for the process that decides
  std::uint64_t question = 0;
};
struct Broken {  // the machine itself detected the violation of an invariant
  std::string what;
};
struct Rare {  // a rare branch was taken; the simulation counts them
  std::string what;
};
struct ApplySettings {  // for the shell, which has cluster.conf and the keys
  NodeId asker;
  std::uint64_t client = 0;
  wire::ipc::EditSettings edit;
};
struct ServeMachine {
  NodeId asker;
  std::uint64_t client = 0;
  std::string reboot;
};
using Output = std::variant<membership::Transmit, membership::StoreVote, membership::Note, StoreDocument, Acknowledged,
                            Left, ProcessReplaced, Guard, RenewLease, KeepAttributes, Reloaded, Obeyed,
                            executor::RunAgent, executor::KillAgent, executor::BeginWatch, executor::EndWatch, Asked,
                            Broken, Rare, ToolAnswer, ApplySettings, ServeMachine>;

class Machine {
 public:
  virtual ~Machine() = default;
  virtual std::vector<Output> step(Now now, const Input& input) = 0;
  virtual Time next_deadline() const = 0;
  virtual const membership::Membership& membership() const = 0;
  virtual const cib_sync::CibSync& sync() const = 0;
  /// Returns the numbers of the client writes in this document.
  virtual std::vector<std::uint64_t> writes(const std::string& document) const = 0;
  /// Returns true if there is nothing left to do, as far as this node knows.
  virtual bool settled() const = 0;
  /// Returns how this node's knowledge differs from its leader's although both are settled; "": it does not.
  virtual std::string at_odds_with(const Machine& leader) const = 0;
  /// Leader: returns the problems that it reports to the administrator, one per line.
  virtual std::string problems(Now now) const = 0;
  /// Returns true if no agent has told this daemon anything about the resource, as after a start that follows a
  /// teardown.
  virtual bool is_unaware_of(const std::string& /*resource*/) const { return false; }
  /// Leader: returns true if that node has reported which resources are active there.
  virtual bool has_joined(NodeId node) const = 0;
};

struct Disk {  // what survives a crash of the daemon
  Vote vote;
  cib_sync::Stamped document;
  attributes::OfNode attributes = {};  // in memory: lost with the power, and void when the node's lease ends
  /// The keys for the proofs of documents, of which the first one is used. A running daemon sees changes.
  std::shared_ptr<std::vector<std::string>> keys = std::make_shared<std::vector<std::string>>(1);
};

using Factory = std::function<std::unique_ptr<Machine>(membership::Config, std::uint64_t boot, const Disk&, Dice, Now)>;

/// A resource of the simulated cluster, and where it must be active in the end.
struct Expected {
  std::string instance;  // without the number of a clone's instance
  bool everywhere = false, promoted_once = false;
};

enum class Fencing {
  none,
  devices,    // there is one device for all nodes
  watchdogs,  // watchdog_fencing is the only way to fence
};
/// `configuration` is the content of that element in the first document, without crm_config and nodes.
Factory core_machine(std::string_view configuration, Fencing fencing);
/// Constraints would keep resources from being deleted.
std::string core_configuration(bool has_constraints);
/// The resources in core_configuration().
const std::vector<Expected>& core_resources();

std::unique_ptr<Machine> small_machine(membership::Config config, std::uint64_t boot, const Disk& disk, Dice dice,
                                       Now now);

}  // namespace systole::sim
