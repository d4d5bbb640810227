// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/witness_rules.hpp"

#include <fmt/format.h>
#include <algorithm>
#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/overloaded.hpp"
#include "common/base/text.hpp"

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
                        [](const wire::ipc::EditSettings&) { return true; },
                        [](const wire::ipc::AskMachine&) { return true; },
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

std::string_view without_proof(std::string_view document) {
  if (!trim(document).ends_with(proof_closing)) return document;  // a user's comment inside may look like a proof
  return document.substr(0, std::min(document.rfind(proof_opening), document.size()));
}

bool WitnessRules::admits(Now now, const membership::Deliver& delivered, NodeId leader) {
  if (!distrusts(delivered.from)) return true;
  static const std::string kept = wire::encode(Message{cib_sync::Message{cib_sync::Replicated{}}});
  const std::string& bytes = delivered.message;
  // The first byte is the type of the message, the second one that of CibSync's message.
  if (bytes.size() == kept.size() && bytes.starts_with(kept.substr(0, 2))) return true;
  const bool is_document = delivered.from == leader && bytes.starts_with(kept.front());
  if (bytes.size() > witness_message_bytes_max + (is_document ? limits::document_bytes_max : 0)) return false;
  return budgets_.try_emplace(delivered.from, witness_messages_max, witness_message_interval)
      .first->second.take(now.at);
}

bool WitnessRules::may_say(NodeId from, const Message& message) const {
  if (!distrusts(from)) return true;
  return std::visit(Overloaded{
                        [](const JoinRequest&) { return true; },
                        [](const Leaving&) { return true; },
                        [](const Forgotten&) { return true; },
                        [](const Forward&) { return true; },  // refusal_of() refuses changes with a reason
                        [](const SettingsAnswered&) { return true; },
                        [](const KnownMarks&) { return true; },  // each needs a node's proof
                        [](const Restarting&) { return true; },  // it gets an answer, but no promise
                        [](const RestartAgreed&) { return true; },
                        [](const Hears&) { return true; },  // it counts only while nothing is promoted
                        [](const cib_sync::Message&) { return true; },
                        [](const auto&) { return false; },
                    },
                    message);
}

std::optional<wire::ipc::Reply> WitnessRules::refusal_of(NodeId asking, const wire::ipc::Request& request) const {
  if (!config_.is_witness(asking) || !is_change(request)) return {};
  std::vector<std::string> names;
  for (const membership::Member& node : config_.membership.nodes)
    if (!node.witness) names.push_back(node.name);
  return wire::ipc::Reply{
      exit_code::permission,
      fmt::format(
          "this machine is a witness, which cannot change the configuration. Run this command on one of the nodes: {}",
          systole::join(names, ", "))};
}

void WitnessRules::add_proof(Stamped& stamped) const {
  if (!rules_.prove) return;
  stamped.document +=
      fmt::format("{}{}{}", proof_opening, rules_.prove(proven_text(stamped.document, stamped.stamp)), proof_closing);
}

/// Returns the newest stamp that a node has given to this document. A witness that leads adds a stamp of its own.
Stamp WitnessRules::made_at(const Stamped& stamped) const {
  if (!config_.is_witness(stamped.stamp.term.node)) return stamped.stamp;
  const auto& history = stamped.history;
  const auto last = std::find_if(history.rbegin(), history.rend(),
                                 [this](const Stamp& stamp) { return !config_.is_witness(stamp.term.node); });
  return last == history.rend() ? Stamp{} : *last;
}

bool WitnessRules::is_plausible(const Stamped& of_witness) const {
  const Stamp made = made_at(of_witness), stamp = of_witness.stamp;
  const auto& history = of_witness.history;
  return stamp.index > made.index && stamp.index - made.index <= cib_sync::history_terms_max &&
         history.size() <= cib_sync::history_terms_max && std::ranges::is_sorted(history) &&
         (history.empty() || history.back() < stamp);
}

bool WitnessRules::take_proof_off(Stamped& stamped, const Stamped& head) const {
  if (!rules_.is_proven) return true;
  const std::string_view all = trim(stamped.document), document = without_proof(all);
  if (document.size() == all.size() || !all.ends_with(proof_closing)) return false;
  const std::string_view proof = all.substr(document.size() + proof_opening.size(),
                                            all.size() - document.size() - proof_opening.size() - proof_closing.size());
  const Stamp made = made_at(stamped);
  if (made < made_at(head) || !rules_.is_proven(proven_text(document, made), std::string(proof))) return false;
  stamped.document = std::string(document);
  return true;
}

bool WitnessRules::may_hand_over(const std::string& document) const {
  return !config_.is_witness(config_.membership.self) || !rules_.is_proven ||
         without_proof(document).size() != document.size();
}

}  // namespace systole::controller
