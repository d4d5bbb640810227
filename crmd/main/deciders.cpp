// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/main/deciders.hpp"

#include <fmt/format.h>
#include <time.h>

#include <algorithm>

#include "cib/xml/access.hpp"
#include "common/base/overloaded.hpp"
#include "common/os/accounts.hpp"
#include "common/wire/codec.hpp"

namespace systole {
namespace {

/// A change, together with the groups of its user, which the confined process cannot look up.
struct TryAs {
  controller::CheckChange wanted;
  bool restricted = false;  // ACLs may restrict the user
  std::vector<std::string> groups;
  template <class Archive>
  void fields(Archive& a) {
    a(wanted)(restricted)(groups);
  }
};
using Question = std::variant<controller::Decide, TryAs, CibQuery>;

/// Checks the numbers of the actions, which the core uses as indexes: the process may have been taken over.
bool is_sound(const controller::Decided& answer) {
  if (!answer.transition) return true;
  const auto& actions = answer.transition->actions;
  const auto known = [&](int id) { return id >= 0 && static_cast<std::size_t>(id) < actions.size(); };
  int next = 0;
  return std::ranges::all_of(actions, [&](const scheduler::Action& action) {
    return action.id == next++ && std::ranges::all_of(action.after, known) &&
           std::ranges::all_of(action.after_any, known);
  });
}
bool is_sound(const controller::ChangeChecked&) {
  return true;
}

/// Returns the answer, or an event that says why there is none.
template <class Answer>
Answer read(std::uint64_t number, const Result<std::string>& bytes, Answer failed) {
  auto answer = bytes ? wire::decode<Answer>(*bytes) : std::nullopt;
  if (answer && answer->number == number && is_sound(*answer)) return std::move(*answer);
  failed.number = number;
  failed.failure = bytes ? "the answer cannot be decoded" : bytes.error().what;
  return failed;
}

controller::ChangeChecked refusal(std::uint64_t number, std::string why) {
  return {
      number,
      {},
      Errc::refused,
      "nothing was changed: the cluster could not decide what to run with the new configuration: " + std::move(why)};
}

/// The longest decision that users whom ACLs restrict may cause. Each later decision, and so each failover, would take
/// as long.
constexpr Duration decision_of_users_max = 500ms;

Duration processor_time() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

}  // namespace

Deciders::Deciders(boost::asio::io_context& context, controller::DocumentRules rules, Log& log, Put put)
    : within_(std::move(rules)),
      log_(log),
      put_(std::move(put)),
      in_force_(context, io::Urgency::failover),
      wanted_(context, io::Urgency::failover),
      wanted_by_users_(context, io::Urgency::spare) {}

void Deciders::start() {
  for (auto* const process : {&in_force_, &wanted_})
    if (const auto started = process->start(); !started)
      log_.warning("cannot start a process for decisions: {}", started.error().what);
}

void Deciders::end() {
  for (auto* const process : {&in_force_, &wanted_, &wanted_by_users_}) process->end();
}

void Deciders::ask(const controller::Decide& question) {
  const auto asked = in_force_.ask(wire::encode(Question(question)),
                                   [this, number = question.number](const Result<std::string>& answer) {
                                     put_(read<controller::Decided>(number, answer, {}));
                                   });
  if (asked) return;
  log_.warning("no process for decisions, so crmd decides itself: {}", asked.error().what);
  put_(within_.answer(question));
}

void Deciders::ask(const controller::CheckChange& question) {
  TryAs whole{question, cib::may_be_restricted(question.snapshot.document, question.request.user), {}};
  if (whole.restricted) whole.groups = local_groups_of(question.request.user);
  const auto answered = [this, number = question.number,
                         user = question.request.user](const Result<std::string>& answer) {
    if (answer) return put_(read<controller::ChangeChecked>(number, answer, {}));
    log_.warning("refused a change by {}: the cluster could not decide what to run with the new configuration: {}",
                 user, answer.error().what);
    put_(refusal(number, answer.error().what));
  };
  io::Confined& process = cib::is_privileged(question.request.user) ? wanted_ : wanted_by_users_;
  const auto asked = process.ask(wire::encode(Question(std::move(whole))), answered);
  if (!asked) put_(refusal(question.number, asked.error().what));
}

std::string question_for_confined(const CibQuery& query) {
  return wire::encode(Question(query));
}

int run_decider() {
  cib::Caller caller;
  controller::Decider decider(
      {.parse = [](const std::string& document) { return cib::parse_configuration(document); },
       .apply =
           [&caller](const std::string& document, const cib::Header& header, const cib::Status& status,
                     const cib::Change& request, std::int64_t epoch_s) {
             return cib::apply_as(caller, document, header, status, request, epoch_s);
           }});
  return io::run_confined([&](std::string_view bytes) {
    const auto question = wire::decode<Question>(bytes);
    if (!question) return std::string();
    return std::visit(Overloaded{
                          [&](const controller::Decide& decide) { return wire::encode(decider.answer(decide)); },
                          [&](const TryAs& change) {
                            caller = {change.wanted.request.user, change.groups};
                            const Duration before = processor_time();
                            auto answer = decider.answer(change.wanted);
                            const Duration took = processor_time() - before;
                            if (change.restricted && took > decision_of_users_max)
                              answer =
                                  refusal(answer.number, fmt::format("that takes {} of processor time, and changes "
                                                                     "by this user may cause at most {}",
                                                                     to_text(took), to_text(decision_of_users_max)));
                            return wire::encode(answer);
                          },
                          [](const CibQuery& query) { return wire::encode(answer_query(query)); },
                      },
                      *question);
  });
}

}  // namespace systole
