// SPDX-License-Identifier: GPL-2.0-or-later
// Work that the leader does not do itself, because configurations come from users and may crash it or take long:
// decisions, and changes of the configuration. The leader asks, continues with its other work, and gets an answer. The
// daemon has a separate process for each of the two. If Config::has_external_decider is not set, the core answers at
// once.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "cib/model/change.hpp"
#include "cib/model/configuration.hpp"
#include "cib/model/status.hpp"
#include "common/base/result.hpp"
#include "crmd/scheduler/scheduler.hpp"

namespace systole::controller {

/// What the core needs of libxml2 and the time zone. It is passed in, so that the core depends on neither: functions of
/// their arguments only.
struct DocumentRules {
  std::function<Result<cib::Configuration>(const std::string& document)> parse;
  std::function<Result<cib::ChangeResult>(const std::string& document, const cib::Header&, const cib::Status&,
                                          const cib::Change&, std::int64_t epoch_s)>
      apply;
  /// By how many seconds local time is ahead of UTC at a time. Empty: not at all.
  std::function<std::int64_t(std::int64_t epoch_s)> utc_offset = {};
  /// Creates and checks a proof that only nodes can make; see witness_rules.hpp. Empty: documents need no proof.
  std::function<std::string(const std::string& text)> prove = {};
  std::function<bool(const std::string& text, const std::string& proof)> is_proven = {};
};

/// The state of the cluster when a question is asked.
struct ClusterSnapshot {
  std::string document;
  cib::Status status;
  NodeName dc;
  std::int64_t epoch_s = 0, utc_offset_s = 0;
  template <class Archive>
  void fields(Archive& a) {
    a(document)(status)(dc)(epoch_s)(utc_offset_s);
  }
};

/// The result points into the arguments.
scheduler::View view_of(const cib::Configuration& configuration, const ClusterSnapshot& snapshot);

struct Decide {
  std::uint64_t number = 0;  // repeated in the answer
  ClusterSnapshot snapshot;
  template <class Archive>
  void fields(Archive& a) {
    a(number)(snapshot);
  }
};
struct Decided {
  std::uint64_t number = 0;
  std::optional<scheduler::Transition> transition;  // nullopt: no decision was possible
  std::string failure;                              // why not
  template <class Archive>
  void fields(Archive& a) {
    a(number)(transition)(failure);
  }
};

/// Applies a change to a copy and runs the scheduler on it. A configuration that cannot be scheduled must not be
/// stored.
struct CheckChange {
  std::uint64_t number = 0;
  ClusterSnapshot snapshot;
  cib::Header header;
  cib::Change request;
  template <class Archive>
  void fields(Archive& a) {
    a(number)(snapshot)(header)(request);
  }
};
struct ChangeChecked {
  std::uint64_t number = 0;
  std::optional<cib::ChangeResult> changed;  // nullopt: the change is refused
  Errc code{};                               // why
  std::string failure;
  template <class Archive>
  void fields(Archive& a) {
    a(number)(changed)(code)(failure);
  }
};

class Decider {
 public:
  explicit Decider(DocumentRules rules) : rules_(std::move(rules)) {}

  Decided answer(const Decide& question);
  ChangeChecked answer(const CheckChange& question);

 private:
  Result<scheduler::Transition> decide(const ClusterSnapshot& snapshot, const std::string& document);

  DocumentRules rules_;
  std::string document_;  // parsed last
  std::optional<cib::Configuration> configuration_;
};

}  // namespace systole::controller
