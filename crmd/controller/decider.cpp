// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/decider.hpp"

namespace systole::controller {

scheduler::View view_of(const cib::Configuration& configuration, const ClusterSnapshot& snapshot) {
  return {.configuration = &configuration,
          .status = &snapshot.status,
          .quorate = true,
          .dc = snapshot.dc,
          .epoch_s = snapshot.epoch_s,
          .utc_offset_s = snapshot.utc_offset_s};
}

Result<scheduler::Transition> Decider::decide(const ClusterSnapshot& snapshot, const std::string& document) {
  if (!configuration_ || document_ != document) {
    auto read = rules_.parse(document);
    if (!read) return read.error();
    configuration_ = std::move(*read);
    document_ = document;
  }
  return scheduler::schedule(view_of(*configuration_, snapshot));
}

Decided Decider::answer(const Decide& question) {
  auto transition = decide(question.snapshot, question.snapshot.document);
  if (!transition) return {question.number, {}, transition.error().what};
  return {question.number, std::move(*transition), {}};
}

ChangeChecked Decider::answer(const CheckChange& question) {
  const ClusterSnapshot& now = question.snapshot;
  auto changed = rules_.apply(now.document, question.header, now.status, question.request, now.epoch_s);
  if (!changed) return {question.number, {}, changed.error().code, changed.error().what};
  if (changed->configuration)
    if (const auto decision = decide(now, changed->document); !decision)
      return {question.number, {}, decision.error().code, decision.error().what};
  return {question.number, std::move(*changed), {}, {}};
}

}  // namespace systole::controller
