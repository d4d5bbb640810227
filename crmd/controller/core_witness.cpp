// SPDX-License-Identifier: GPL-2.0-or-later
// What a witness may do. It votes, stores the configuration and answers queries. It gives no orders and changes
// nothing, so that an attacker who controls it does not control the nodes. It leads only if it alone has the newest
// configuration, and only to hand that over.
//
// A node accepts a configuration from a witness only with the proof that a node has made it: a comment after the
// document, which nodes add to what they send to a witness and remove from what they receive. The proof covers the
// stamp, so that a witness cannot bring back an older configuration.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/overloaded.hpp"
#include "common/base/text.hpp"
#include "crmd/controller/core_impl.hpp"

namespace systole::controller {
namespace {

constexpr std::string_view proof_opening = "<!-- made by a node: ", proof_closing = " -->";

/// What a witness may send besides documents and acknowledgements: it only joins, leaves and asks questions.
constexpr std::size_t witness_message_bytes_max = 2 * limits::other_request_bytes_max;
constexpr std::int64_t witness_messages_max = 64;
constexpr Duration witness_message_interval = 100ms;

bool is_change(const wire::ipc::Request& request) {
  return std::visit(Overloaded{
                        [](const wire::ipc::ChangeCib&) { return true; },
                        [](const wire::ipc::SetAttribute&) { return true; },
                        [](const wire::ipc::Cleanup&) { return true; },
                        [](const wire::ipc::Fence&) { return true; },
                        [](const wire::ipc::ReportFailure&) { return true; },
                        [](const auto&) { return false; },
                    },
                    request);
}

std::string proven_text(std::string_view document, Stamp stamp) {
  return fmt::format("{}.{}.{}\n{}", stamp.term.number, stamp.term.node.value, stamp.index, document);
}

}  // namespace

bool Core::Impl::is_witness(NodeId id) const {
  const auto& nodes = config.membership.nodes;
  const auto node = std::ranges::find(nodes, id, &membership::Member::id);
  return node != nodes.end() && node->witness;
}

/// Returns the leader that decides and accepts requests. For a node, there is none while a witness leads.
NodeId Core::Impl::decider() const {
  return is_witness(members.leader()) && !is_witness(config.membership.self) ? NodeId{} : members.leader();
}

/// Limits the size and the rate of a witness's messages before they are decoded, which can take a hundred times their
/// size. Acknowledgements are as frequent as changes, and cost nothing.
bool Core::Impl::admits(Now now, const membership::Deliver& delivered) {
  if (!is_witness(delivered.from) || is_witness(config.membership.self)) return true;
  static const std::string kept = wire::encode(Message{replica::Message{replica::Kept{}}});
  const std::string& bytes = delivered.message;
  // The first byte is the type of the message, the second one that of a replica's message.
  if (bytes.size() == kept.size() && bytes.starts_with(kept.substr(0, 2))) return true;
  const bool is_document = delivered.from == members.leader() && bytes.starts_with(kept.front());
  if (bytes.size() > witness_message_bytes_max + (is_document ? limits::document_bytes_max : 0)) return false;
  return witness_messages.try_emplace(delivered.from, witness_messages_max, witness_message_interval)
      .first->second.take(now.at);
}

/// Nodes drop what a witness has no right to say. Witnesses run no resources, so they accept everything from each
/// other.
bool Core::Impl::may_say(NodeId from, const Message& message) const {
  if (!is_witness(from) || is_witness(config.membership.self)) return true;
  return std::visit(Overloaded{
                        [](const JoinRequest&) { return true; },
                        [](const Leaving&) { return true; },
                        [](const Forgotten&) { return true; },
                        [](const Forward&) { return true; },  // refusal_of() refuses changes with a reason
                        [](const RestartAgreed&) { return true; },
                        [](const replica::Message&) { return true; },
                        [](const auto&) { return false; },
                    },
                    message);
}

/// Returns why that node must not make this request; nullopt: it may.
std::optional<wire::ipc::Reply> Core::Impl::refusal_of(NodeId asking, const wire::ipc::Request& request) const {
  if (!is_witness(asking) || !is_change(request)) return {};
  std::vector<std::string> names;
  for (const membership::Member& node : config.membership.nodes)
    if (!node.witness) names.push_back(node.name);
  return wire::ipc::Reply{
      exit_code::permission,
      fmt::format(
          "this machine is a witness, which cannot change the configuration. Run this command on one of the nodes: {}",
          systole::join(names, ", ")),
      {},
      {}};
}

void Core::Impl::add_proof(Stamped& stamped) const {
  if (!rules.prove) return;
  stamped.document +=
      fmt::format("{}{}{}", proof_opening, rules.prove(proven_text(stamped.document, stamped.stamp)), proof_closing);
}

/// Returns the document as a node has made it.
std::string_view Core::Impl::without_proof(std::string_view document) {
  if (!trim(document).ends_with(proof_closing)) return document;  // a user's comment inside may look like a proof
  return document.substr(0, std::min(document.rfind(proof_opening), document.size()));
}

/// Returns the newest stamp that a node has given to this document. A witness that leads adds a stamp of its own.
Stamp Core::Impl::made_at(const Stamped& stamped) const {
  if (!is_witness(stamped.stamp.term.node)) return stamped.stamp;
  const auto& history = stamped.history;
  const auto last = std::find_if(history.rbegin(), history.rend(),
                                 [this](const Stamp& stamp) { return !is_witness(stamp.term.node); });
  return last == history.rend() ? Stamp{} : *last;
}

/// The proof covers only the stamp that a node gave. A witness adds one to the index for each term that it leads.
bool Core::Impl::is_plausible(const Stamped& of_witness) const {
  const Stamp made = made_at(of_witness), stamp = of_witness.stamp;
  const auto& history = of_witness.history;
  return stamp.index > made.index && stamp.index - made.index <= replica::history_terms_max &&
         history.size() <= replica::history_terms_max && std::ranges::is_sorted(history) &&
         (history.empty() || history.back() < stamp);
}

/// Removes the proof from a witness's document. Returns false if no node has made it, or if it is older than this
/// node's.
bool Core::Impl::take_proof_off(Stamped& stamped) const {
  if (!rules.is_proven) return true;
  const std::string_view all = trim(stamped.document), document = without_proof(all);
  if (document.size() == all.size() || !all.ends_with(proof_closing)) return false;
  const std::string_view proof = all.substr(document.size() + proof_opening.size(),
                                            all.size() - document.size() - proof_opening.size() - proof_closing.size());
  const Stamp made = made_at(stamped);
  if (made < made_at(documents.head()) || !rules.is_proven(proven_text(document, made), std::string(proof)))
    return false;
  stamped.document = std::string(document);
  return true;
}

/// Sends a replica's message. A document gets a proof on its way from a node to a witness.
void Core::Impl::send_document(NodeId to, replica::Message message) {
  if (auto* const keep = std::get_if<replica::Keep>(&message);
      keep && is_witness(to) && !is_witness(config.membership.self))
    add_proof(keep->document);
  send(to, std::move(message));
}

void Core::Impl::take_document(Now now, NodeId from, replica::Message message) {
  auto* const keep = std::get_if<replica::Keep>(&message);
  if (keep != nullptr && !from_leader(from, keep->term)) return;
  if (keep != nullptr && is_witness(from) && !is_witness(config.membership.self)) {
    const Stamp head = documents.head().stamp;
    if (is_witness(head.term.node) && head != documents.stored_stamp()) return;  // its writes must not pile up
    if (!is_plausible(keep->document) || !take_proof_off(keep->document))
      return note(
          membership::Note::Level::warning,
          fmt::format("ignoring the configuration that witness node {} sent: no node has created it", from.value));
  }
  take(now, documents.message(from, message));
  if (keep != nullptr && keep->document.stamp == documents.stored_stamp()) members.set_document(keep->document.stamp);
}

/// No node accepts the document of a witness without a proof, so such a witness gives up the lead at once.
bool Core::Impl::may_hand_over() const {
  const std::string& document = documents.head().document;
  return !is_witness(config.membership.self) || !rules.is_proven || without_proof(document).size() != document.size();
}

}  // namespace systole::controller
