// SPDX-License-Identifier: GPL-2.0-or-later
// Edits and questions travel through the cores, which also say whether they are ready, and re-exec. The request's
// process is cut off at any call. Every third seed has no other faults, and then no resource may be stopped.
#include "tests/sim/settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "common/base/exit_codes.hpp"
#include "common/config/timing.hpp"
#include "tools/cluster/settings_request.hpp"

namespace systole::sim {
namespace {

namespace ipc = wire::ipc;

constexpr std::array deadtimes_ms{400, 1000, 3000};
constexpr Duration answer_timeout = 20s, request_timeout = 10min;

struct MemberFiles {
  std::string conf;
  std::vector<config::Key> keys;
  bool operator==(const MemberFiles&) const = default;

  MemberFiles with(const ipc::EditSettings& edit) const {
    return {config::with_words(conf, edit.words, "").value(),
            edit.keys.empty() ? keys : config::parse_keys(edit.keys, "").value()};
  }
};

class SettingsWorld final : private World, private tools::SettingsPort {
 public:
  SettingsWorld(const Plan& plan, Factory factory, std::function<void(const std::string&)> trace)
      : World(plan, std::move(factory), std::move(trace)) {
    std::string conf =
        fmt::format("totem {{\ncluster_name: sim\ndeadtime: {}\n}}\nquorum {{\nmode: {}\n}}\nnodelist {{\n",
                    any_deadtime(), plan_.mode == membership::Mode::none ? "none" : "majority");
    for (const Node& node : nodes_)
      conf += fmt::format("node {{\nnodeid: {0}\nname: node{0}\nring0_addr: 192.0.2.{0}\n}}\n", node.id.value);
    const config::Key key{1};
    for (const Node& node : nodes_)
      files_[node.id] = {conf + "}\n", {node.id == plan_.witness ? config::witness_key(key) : key}};
    // Faults and the checks' limits scale with these.
    plan_.deadtime = std::chrono::milliseconds(deadtimes_ms.back());
    plan_.keepalive = plan_.deadtime / 5;
    plan_.initdead = plan_.deadtime * 2;
  }

  Report change_settings() {
    const CountCovers counting(report_.rare);
    storming_ = false;
    for (Node& node : nodes_) start(node);
    wait_for_rest();
    for (std::uint8_t number = 2; number < 5 && !judge_.verdict(); ++number) see_through(draw_request(number));
    must_stay_ = false;
    settle_down();
    report_.verdict = judge_.verdict();
    report_.at = now_;
    report_.writes = next_write_ - 1;
    report_.acknowledged = judge_.acknowledged_writes();
    return report_;
  }

 private:
  struct Killed {};

  std::string any_deadtime() { return std::to_string(deadtimes_ms.at(dice_.below(deadtimes_ms.size()))); }
  ipc::NodeInfo info_of(const Node& node) const {
    return {node.id.value, fmt::format("node{}", node.id.value), true, true, node.id == plan_.witness, {}};
  }

  // ---- the administrator

  tools::SettingsRequest draw_request(std::uint8_t number) {
    do owner_ = &any_node();
    while (owner_->id == plan_.witness);
    const MemberFiles& own = files_.at(owner_->id);
    if (dice_.chance(1, 3)) return tools::request_for_key(own.keys, {number});
    return tools::request_for_words(own.conf, {{"deadtime", any_deadtime()}}).value();
  }

  /// Does what crmd does: it starts a process for as long as the request is stored.
  void see_through(const tools::SettingsRequest& request) {
    stored_ = request;
    is_withdrawn_ = false;
    must_stay_ = plan_.seed % 3 == 0;
    faults_left_ = must_stay_ ? 0 : 6;
    for (const Time end = now_ + request_timeout; stored_ && !judge_.verdict(); run_until(now_ + some(1ms, 1s))) {
      if (now_ > end) return judge_.broken("a request to change the settings does not end");
      last_step_ = now_;
      try {
        static_cast<void>(tools::carry_out(*stored_, *this));
      } catch (const Killed&) {
        count("settings: the process is cut off");
      }
    }
    count(is_withdrawn_                     ? "settings: withdrawn"
          : request.stages[0].words.empty() ? "settings: new key"
                                            : "settings: new times");
    const tools::SettingsStage& stage = is_withdrawn_ ? request.stages.front() : request.stages.back();
    for (const Node& node : nodes_)
      if (!is_in_force(node, stage.edit_for(info_of(node))))
        judge_.broken(fmt::format("the request has ended, but node {} has other settings", node.id.value));
  }

  /// Different times are dangerous when the owner of the address is cut off, so half of the faults are that.
  void disturb() {
    Node* const owner = owner_of("vip", 1);
    if (owner != nullptr && dice_.chance(1, 2)) return isolate(*owner);
    misfortune();
  }

  // ---- the request's process

  Result<ipc::Reply> ask(ipc::Request request) {
    const std::uint64_t life = owner_->life;
    const auto may_die = [&] {
      if (judge_.verdict() || !owner_->machine || owner_->life != life || dice_.chance(1, 100)) throw Killed{};
    };
    may_die();
    answer_.reset();
    feed(*owner_, ToolAsks{std::move(request), ++client_});
    for (const Time end = now_ + answer_timeout; !answer_ && owner_->life == life && now_ < end && !judge_.verdict();)
      run_until(now_ + 1ms);
    may_die();
    if (!answer_ || answer_->exit_code == exit_code::not_connected) return Error{Errc::not_connected, "no answer"};
    return *answer_;
  }

  void answer_tool(ToolAnswer& answer) override {
    if (answer.client == client_) answer_ = std::move(answer.reply);
  }

  Result<std::vector<tools::MemberSample>> sample(const tools::SettingsStage& stage) override {
    std::vector<tools::MemberSample> all;
    for (const Node& node : nodes_) {
      ipc::EditSettings question = stage.edit_for(info_of(node));
      question.dry_run = true;
      const auto reply = ask(question);
      if (!reply) return reply.error();
      all.push_back({info_of(node), reply->exit_code == exit_code::ok});
    }
    std::rotate(all.begin(), all.begin() + owner_->id.value, all.end());  // the request's own node comes last
    for (tools::MemberSample& each : all) {
      const auto reply = ask(ipc::EditSettings{.member = each.member.name, .asks_if_ready = true});
      each.is_ready = reply && reply->exit_code == exit_code::ok;
    }
    return all;
  }

  Result<void> send(const ipc::EditSettings& edit) override {
    last_step_ = now_;
    client_write(next_write_++);
    if (dice_.chance(1, 3) && faults_left_-- > 0)
      at(now_ + some({}, dice_.chance(1, 2) ? 20ms : 1s), [this] {
        if (stored_) disturb();
      });
    const auto reply = ask(edit);
    if (!reply) return reply.error();
    return reply->exit_code == exit_code::configuration ? Error{Errc::refused, reply->text} : Result<void>();
  }

  Result<void> renew_proof() override {
    const auto reply = ask(ipc::ChangeCib{{.kind = cib::ChangeKind::bump}});
    return reply && reply->exit_code == exit_code::ok ? Result<void>() : Error{Errc::timeout, "no change was made"};
  }

  Result<void> store(const std::optional<tools::SettingsRequest>& request) override {
    notify(request ? fmt::format("the request enters stage {}", request->stage) : "the request ends");
    stored_ = request;
    return {};
  }

  Duration pause() override {
    run_until(now_ + 200ms);
    return now_ - last_step_;
  }

  Result<void> renew_password(const std::string&) override { return Error{Errc::not_found, "no database"}; }
  Result<void> change_cib(const std::vector<tools::CibSetting>&) override {
    return Error{Errc::not_found, "no setting"};
  }
  void warn(const std::string&) override { is_withdrawn_ = true; }

  // ---- the daemons' shells, as in crmd/main/reload.cpp

  membership::Config config_of(const Node& node) const override {
    const auto conf = config::parse_cluster_conf(files_.at(node.id).conf, "").value();
    const auto timing = config::timing_of(conf, true).value();
    membership::Config made = World::config_of(node);
    made.keepalive = conf.keepalive;
    made.deadtime = conf.deadtime;
    made.takeover_delay = timing.takeover_delay;
    made.lease = timing.lease;
    made.stopped_after = timing.stopped_after();
    return made;
  }

  void start(Node& node) override {
    if (!node.machine) load_files(node);
    World::start(node);
  }

  void load_files(Node& node) {
    running_[node.id] = files_.at(node.id);
    node.disk.keys->clear();
    for (const config::Key& key : files_.at(node.id).keys) node.disk.keys->emplace_back(key.begin(), key.end());
    const membership::Config times = config_of(node);
    notify(fmt::format("node {} has deadtime {}, keepalive {}, lease {} and {} key(s)", node.id.value,
                       to_text(times.deadtime), to_text(times.keepalive), to_text(times.lease),
                       node.disk.keys->size()));
  }

  bool is_in_force(const Node& node, const ipc::EditSettings& edit) const {
    const MemberFiles& files = files_.at(node.id);
    return files == running_.at(node.id) && files == files.with(edit);
  }

  void apply_settings(Node& node, const ApplySettings& wanted) override {
    at(now_ + 1ms, [this, &node, wanted, life = node.life] {
      if (node.life != life) return;
      daemon_of(node, [this, &node, wanted] {
        step(node, SettingsApplied{wanted.asker, wanted.client, edit_files(node, wanted.edit)});
        if (!wanted.edit.dry_run && files_.at(node.id) != running_.at(node.id)) step(node, Reexec{});
      });
    });
  }

  int edit_files(Node& node, const ipc::EditSettings& edit) {
    if (is_in_force(node, edit)) return exit_code::ok;
    if (edit.dry_run) return exit_code::needs_force;
    if (dice_.chance(1, 40)) return exit_code::configuration;
    MemberFiles& files = files_.at(node.id);
    files = files.with(edit);
    if (files.conf != running_.at(node.id).conf) return exit_code::needs_force;
    load_files(node);
    check_keys();
    return exit_code::ok;
  }

  // ---- invariants beside those of the World

  /// The simulated packets are not sealed. One that could not be opened would split the cluster.
  void check_keys() {
    const auto towards = [&](NodeId other, const config::Key& key) {
      return other == plan_.witness ? config::witness_key(key) : key;
    };
    for (const Node& from : nodes_)
      for (const Node& to : nodes_) {
        const config::Key sealed = towards(to.id, running_.at(from.id).keys.front());
        const auto opens = [&](const config::Key& key) { return towards(from.id, key) == sealed; };
        if (std::ranges::none_of(running_.at(to.id).keys, opens))
          judge_.broken(fmt::format("node {} cannot open the packets of node {}", to.id.value, from.id.value));
      }
  }

  void run_agent(Node& node, const executor::RunAgent& run) override {
    if (must_stay_ && (run.action == "start" || run.action == "stop" || run.action == "demote"))
      judge_.broken(fmt::format("new settings cause a {} on node {} without any fault", run.action, node.id.value));
    World::run_agent(node, run);
  }

  std::map<NodeId, MemberFiles> files_, running_;
  Node* owner_ = nullptr;  // has the request
  std::optional<tools::SettingsRequest> stored_;
  Time last_step_{};
  std::uint64_t client_ = 0;  // of the last question
  std::optional<ipc::Reply> answer_;
  int faults_left_ = 0;
  bool must_stay_ = false;  // the resources, where they are
  bool is_withdrawn_ = false;
};

}  // namespace

Report run_with_settings(const Plan& plan, Factory factory, std::function<void(const std::string&)> trace) {
  return SettingsWorld(plan, std::move(factory), std::move(trace)).change_settings();
}

}  // namespace systole::sim
