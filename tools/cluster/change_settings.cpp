// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/change_settings.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/config/change_lock.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "health/sent_keys.hpp"
#include "services/control/requests.hpp"
#include "tools/cluster/config_command.hpp"
#include "tools/cluster/init.hpp"
#include "tools/cluster/members.hpp"
#include "tools/cluster/settings_request.hpp"
#include "tools/mysql/commands.hpp"
#include "tools/mysql/request.hpp"

namespace systole::tools {
namespace {

constexpr Duration earlier_request_timeout = 5min, database_request_timeout = 30s, sample_interval = 200ms;

Result<std::optional<SettingsRequest>> stored_request() {
  const std::string path = config::request_file_of(config::default_cluster_conf);
  const auto bytes = read_file(path);
  if (!bytes && bytes.error().code == Errc::not_found) return std::optional<SettingsRequest>();
  if (!bytes) return bytes.error();
  const auto request = wire::decode<SettingsRequest>(*bytes);
  if (request && request->stage < request->stages.size()) return request;
  return Error{Errc::corrupt, path + " is damaged: remove it, and repeat the last change"};
}

class LiveSettings final : public SettingsPort {
 public:
  LiveSettings(SocketLink& daemon, const Console& console)
      : members(daemon, console), daemon_(daemon), console_(console) {}

  /// Takes the turn for a new request. The one of an interrupted command on this node is finished first.
  Result<void> begin() {
    const Deadline deadline = Deadline::in(earlier_request_timeout);
    if (has_request()) console_.err("  - waiting for an earlier change\n");
    while (has_request() && pause_for(1s, deadline.at()))
      if (const auto all = members.await_all(30s); !all) return all.error();
    const auto turn = members.take_turn();
    const auto earlier = turn ? stored_request() : turn.error();
    if (!earlier) return earlier.error();
    return *earlier ? Error{Errc::refused, "the change of another command is still in progress"}
                    : check_no_database_request();
  }

  Result<void> run(const SettingsRequest& request, bool is_new) {
    std::vector<std::string> names;
    for (const auto& word : request.stages.back().words)
      if (std::ranges::count(request.stages.front().words, word) == 0) names.push_back(word.first);
    for (const CibSetting& each : request.in_cib) names.push_back(each.name);
    event_ = {.kind = request.stages.back().node_keys.empty() ? "set" : "rotate", .subject = join(names, ",")};
    if (is_new) report(wire::RequestEvent::Stage::running);
    const auto done = carry_out(request, *this);
    if (done) report(wire::RequestEvent::Stage::done);
    return done;
  }

  Result<void> file_and_carry_out(const SettingsRequest& request) {
    const auto filed = store(request);
    const auto done = filed ? run(request, true) : filed;
    if (done || !has_request()) return done;
    return Error{
        done.error().code,
        done.error().what + ". The cluster keeps trying; 'systole status' shows the change until it has ended"};
  }

  /// A request for a database that has begun at the same moment, or that repairs a replica, comes first.
  Result<std::vector<MemberSample>> sample(const SettingsStage& stage) override {
    const Deadline deadline = Deadline::in(database_request_timeout);
    for (auto turn = check_no_database_request(); !turn; turn = check_no_database_request())
      if (!pause_for(sample_interval, deadline.at())) return turn.error();
    return members.sample(stage);
  }

  Result<void> send(const wire::ipc::EditSettings& edit) override {
    console_.err(fmt::format("  - changing the settings of {}\n", edit.member));
    return deliver(edit);
  }

  Result<void> renew_proof() override {
    return tools::change_cib(daemon_, {.kind = cib::ChangeKind::bump, .client = "systole"});
  }

  Result<void> renew_password(const std::string& database) override {
    const auto derived = databases_with_derived_password();
    if (!derived) return derived.error();
    if (has(*derived, database) || tools::renew_password(database) == exit_code::ok) return {};
    return Error{Errc::refused, "'systole mysql password' has failed"};
  }

  Result<void> change_cib(const std::vector<CibSetting>& settings) override { return set_in_cib(daemon_, settings); }

  Result<void> store(const std::optional<SettingsRequest>& request) override {
    if (request && request->refusal)
      console_.err("Taking a step back:\n");
    else if (request && request->failures == 0)
      console_.err(fmt::format("Step {} of {}:\n", request->stage, request->stages.size() - 1));
    return deliver({.request = request ? wire::encode(*request) : ""});
  }

  void warn(const std::string& text) override { report(wire::RequestEvent::Stage::failed, text); }

  Duration pause() override {
    pause_for(sample_interval, never);
    return boot_time() - last_step_;
  }

  Members members;

 private:
  static bool has_request() {
    const auto request = stored_request();
    return request && *request;
  }

  void report(wire::RequestEvent::Stage stage, const std::string& text = {}) {
    control::report_request(daemon_, {stage, event_.kind, "", event_.subject, text});
  }

  Result<void> deliver(const wire::ipc::EditSettings& edit) {
    const auto answer = members.is_in_force(edit);
    last_step_ = boot_time();
    return answer ? Result<void>() : answer.error();
  }

  SocketLink& daemon_;
  const Console& console_;
  wire::RequestEvent event_;
  Time last_step_ = boot_time();
};

Result<SettingsRequest> request_for_rotation() {
  const auto own = read_own_cluster({});
  const auto keys = own ? config::parse_keys(own->keys, own->conf.key_file) : own.error();
  if (!keys) return keys.error();
  const auto key = config::random_key();
  if (!key) return key.error();
  const auto databases = databases_with_derived_password();
  if (!databases) return databases.error();
  SettingsRequest request = request_for_key(*keys, *key);
  request.databases = *databases;
  return request;
}

}  // namespace

Result<bool> set_words(SocketLink& daemon, const Console& console, const config::Words& words,
                       const std::vector<CibSetting>& in_cib, bool dry_run) {
  LiveSettings cluster(daemon, console);
  if (const auto begun = cluster.begin(); !begun) return begun.error();
  const auto own = read_file(std::string(config::default_cluster_conf));
  auto request = own ? request_for_words(*own, words) : own.error();
  if (!request) return request.error();
  request->in_cib = in_cib;
  const auto needed = cluster.members.is_needed({.words = request->stages.back().words});
  if (dry_run || !needed || !*needed) return needed;
  if (const auto done = cluster.file_and_carry_out(*request); !done) return done.error();
  cluster.members.await_probes();
  return true;
}

int rotate_key(SocketLink& daemon, const Console& console) {
  LiveSettings cluster(daemon, console);
  const auto begun = cluster.begin();
  const auto request = begun ? request_for_rotation() : begun.error();
  if (!request) return fail(console, request.error());
  if (const auto done = cluster.file_and_carry_out(*request); !done) return fail(console, done.error());
  console.out("All members use a new key.\n");
  if (const auto removed = change_cib(daemon, health::sent_keys_removal({})); !removed)
    console.err("The status may still warn of machines that have the old one: " + removed.error().what + "\n");
  if (request->databases.empty())
    console.out(
        "If a database's replication password was derived from the old one, run 'systole mysql password --yes'.\n");
  return exit_code::ok;
}

int resume_request(SocketLink& daemon, const Console& console) {
  const Console silent{[](std::string_view) {}, [](std::string_view) {}};
  LiveSettings cluster(daemon, silent);
  const auto turn = cluster.members.take_turn();
  // The command is still running, or the status names the member that is missing.
  if (!turn && turn.error().code == Errc::timeout) return exit_code::timeout;
  const auto request = turn ? stored_request() : turn.error();
  if (!request) return fail(console, request.error());
  const auto done = *request ? cluster.run(**request, false) : cluster.store(std::nullopt);
  return done ? exit_code::ok : fail(console, done.error());
}

}  // namespace systole::tools
