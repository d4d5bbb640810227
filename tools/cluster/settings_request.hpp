// SPDX-License-Identifier: GPL-2.0-or-later
// A request to change the shared words of cluster.conf, or the key, on all members (ADR 65). It is a list of stages, of
// which any two neighbours are safe beside each other. All members reach one stage before any gets the next. If a
// member refuses, all return through the same stages. This file only decides; a SettingsPort does the rest.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/config/key_file.hpp"
#include "common/config/write_cluster_conf.hpp"
#include "common/wire/ipc.hpp"

namespace systole::tools {

struct SettingsStage {
  config::Words words = {};
  std::string node_keys = {}, witness_keys = {};  // texts of key files; "": the keys stay

  wire::ipc::EditSettings edit_for(const wire::ipc::NodeInfo& member) const {
    return {.member = member.name, .words = words, .keys = member.witness ? witness_keys : node_keys};
  }
  template <class Archive>
  void fields(Archive& a) {
    a(words)(node_keys)(witness_keys);
  }
};

/// A setting in the CIB, by its name in `systole config`.
struct CibSetting {
  std::string name, before, after;
  template <class Archive>
  void fields(Archive& a) {
    a(name)(before)(after);
  }
};

struct SettingsRequest {
  std::vector<SettingsStage> stages = {};   // the first has the old settings, and the last the new ones
  std::uint32_t stage = 1;                  // the one that the members are getting
  std::optional<std::string> refusal = {};  // why the request is being withdrawn
  Duration lost_after{};                    // the longest time for which a new daemon does not vote
  std::vector<std::string> databases = {};  // their replication passwords must be derived from the new key
  std::vector<CibSetting> in_cib = {};      // are changed after the last stage
  std::uint32_t failures = 0;               // of steps after which there is no way back
  template <class Archive>
  void fields(Archive& a) {
    a(stages)(stage)(refusal)(lost_after)(databases)(in_cib)(failures);
  }
};

/// `conf` is the text of this node's cluster.conf. New times take two stages, so that no lease is ever too long for a
/// member.
Result<SettingsRequest> request_for_words(const std::string& conf, config::Words words);
/// All members accept the new key, then use it, and then remove the others.
SettingsRequest request_for_key(const std::vector<config::Key>& present, const config::Key& key);

struct MemberSample {
  wire::ipc::NodeInfo member;
  bool has_stage = false;  // in its files and in its daemon
  bool is_ready = false;   // see ipc::EditSettings::asks_if_ready
};

struct SettingsStep {
  enum class Kind { wait, edit, next_stage, finish };
  Kind kind;
  wire::ipc::NodeInfo member = {};  // to wait for, or to edit
};
/// An edit may replace a daemon, so it waits until the cluster can bear a fault.
SettingsStep next_step(const SettingsRequest& request, const std::vector<MemberSample>& members);

class SettingsPort {
 public:
  virtual ~SettingsPort() = default;

  /// Asks each member. Fails if one is offline.
  virtual Result<std::vector<MemberSample>> sample(const SettingsStage& stage) = 0;
  /// The edit may come into force later. Errc::refused: the member cannot apply it. After any other error, it may have.
  virtual Result<void> send(const wire::ipc::EditSettings& edit) = 0;
  /// Makes the leader send the configuration to the witnesses again, with a proof by the key that it uses now.
  virtual Result<void> renew_proof() = 0;
  /// Does nothing if the password is derived from the present key already.
  virtual Result<void> renew_password(const std::string& database) = 0;
  /// Changes those settings that still have their old values, all at once.
  virtual Result<void> change_cib(const std::vector<CibSetting>& settings) = 0;
  /// Stores the request durably, or removes it.
  virtual Result<void> store(const std::optional<SettingsRequest>& request) = 0;
  /// Adds a warning to `systole events`.
  virtual void warn(const std::string& text) = 0;
  /// Sleeps briefly, and returns for how long the last edit or stage has been waited for.
  virtual Duration pause() = 0;
};

/// Takes the steps of a stored request, and removes it. If it is still stored after an error, call this again later.
Result<void> carry_out(SettingsRequest request, SettingsPort& port);

}  // namespace systole::tools
