// SPDX-License-Identifier: GPL-2.0-or-later
// sim_rollout: the shipped RolloutRunner on each node of a simulated database cluster, with one fault at any step.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>

#include "cib/xml/cib_xml.hpp"
#include "services/control/commands.hpp"
#include "services/control/rollout.hpp"
#include "tests/sim/database/fiber.hpp"
#include "tests/sim/database/process.hpp"
#include "tests/sim/database/simulation.hpp"

namespace systole::sim_database {
namespace {

using health::Rollout;
using wire::ipc::AskMachine;

class RolloutWorld final : public World {
 public:
  RolloutWorld(Plan plan, Trace trace) : World(adjusted(std::move(plan)), std::move(trace)) {
    cluster_.on_machine_asked = [this](int n, const std::string& reboot) { return serve(n, reboot); };
  }

 private:
  enum class Fault { none, power_loss, runner_dies, link_breaks, late_order, never_returns, cancelled, stays_busy };
  static constexpr std::array fault_names{"no fault",     "power loss",    "the runner dies", "a link breaks",
                                          "a late order", "never returns", "cancelled",       "stays busy"};

  /// A process that talks to its node's daemon.
  class Tool final : public DaemonLink, public std::enable_shared_from_this<Tool> {
   public:
    Tool(RolloutWorld& world, int n, const std::function<void(Tool&)>& work)
        : world_(world), n_(n), fiber_([this, work] { work(*this); }) {}

    Result<wire::ipc::Reply> ask(const wire::ipc::Request& request) override {
      if (const auto* const order = std::get_if<AskMachine>(&request); order != nullptr && !order->reboot.empty())
        sleep(world_.delay_of(*order));
      const auto reply = std::make_shared<std::optional<Result<wire::ipc::Reply>>>();
      world_.cluster_.ask(n_, request, [reply](auto answer) { reply->emplace(std::move(answer)); });
      for (const Time end = world_.now_ + 60s; !*reply && world_.now_ < end;) sleep(5ms);
      return reply->value_or(Error{Errc::timeout, "no answer"});
    }
    void sleep(Duration span) {
      wake_after(span);
      fiber_.yield();
    }
    void wake_after(Duration span) {
      world_.after(span, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->fiber_.resume();
      });
    }
    bool has_ended() const { return fiber_.has_ended(); }

   private:
    RolloutWorld& world_;
    const int n_;
    Fiber fiber_;
  };

  struct Member {
    std::shared_ptr<Tool> runner;
    bool wants_reboot = false, is_busy = false;
    int reboots = 0;
  };

  static Plan adjusted(Plan plan) {
    plan.scenario = plan.mode == Mode::fencing ? Scenario::late_fencing : Scenario::upgrade;  // for their modes
    adjust_to_scenario(plan);
    plan.storm = 1s;
    return plan;
  }

  Member& member(int n) { return members_.at(static_cast<std::size_t>(n)); }
  /// The simulation begins on a Sunday at midnight.
  cib::Clock clock() const { return {now_.time_since_epoch() / 1s + skipped_s_, 3 * 86'400}; }

  void replace_disk(int) override {}
  void lose_power(int n) override {
    World::lose_power(n);
    member(n).wants_reboot = false;
    if (member(n).runner) start_runner(n);
  }

  void start_runner(int n) {
    member(n).runner = std::make_shared<Tool>(*this, n, [this](Tool& tool) {
      for (control::RolloutRunner runner(tool, [this] { return clock(); });;) {
        const auto pause = runner.poll();
        tool.sleep(pause ? *pause : 2s);
      }
    });
    member(n).runner->wake_after(ms(1, 1000));
  }

  /// Runs a command on the leader until it succeeds.
  void type(const std::function<Result<void>(Tool&, const health::Situation&)>& command) {
    Result<void> done = Error{};
    const auto process = std::make_shared<Tool>(*this, std::max(cluster_.leader(), 0) % databases_, [&](Tool& tool) {
      for (; !done; tool.sleep(done ? 0s : 1s)) {
        const auto now = control::gather_situation(tool, clock().epoch_s);
        done = now ? command(tool, *now) : now.error();
      }
    });
    process->wake_after({});
    if (!run_until(90s, [&] { return process->has_ended(); })) fail("a command fails: " + done.error().what, false);
  }

  wire::ipc::Reply serve(int n, const std::string& reboot) {
    const std::string boot = std::to_string(node(n).power);
    const bool is_busy = member(n).is_busy || cluster_.is_rebooting(n);
    if (reboot != boot || is_busy)
      return {static_cast<int>(AskMachine::is_examined + AskMachine::wants_reboot * member(n).wants_reboot +
                               AskMachine::is_busy * is_busy),
              boot};
    say(node(n).name + " reboots");
    if (node(n).is_promoted) fail("the primary is rebooted", false);
    if (++member(n).reboots > 1) fail("a machine is rebooted twice", false);
    if (is_window_ && !member(n).wants_reboot) fail("a machine is rebooted without need", false);
    if (must_stop_) fail("a machine is rebooted, although the rollout had to stop", false);
    // The runner cannot know of a fault at once.
    for (int other = 0; other < voters_ && now_ > struck_at_ + 2 * plan_.deadtime; ++other)
      if (!node(other).up || cluster_.is_rebooting(other) || (other < databases_ && !node(other).server.alive))
        fail("a machine is rebooted while another one is missing", false);
    must_stop_ = fault_ == Fault::never_returns;
    cluster_.reboot(n, must_stop_ ? 100s : ms(500, 25'000));
    return {};
  }

  /// While an order is on its way, an administrator makes its node the primary.
  Duration delay_of(const AskMachine& order) {
    if (fault_ != Fault::late_order || struck_at_ != Time{} || index_of(order.member) < 0) return {};
    struck_at_ = now_;
    after({}, [this, name = order.member] { submit(primary(), {.skips_checks = true, .node = name}); });
    return 15s;
  }

  void begin() {
    std::vector<std::string> all;
    for (int n = 0; n < voters_; ++n) {
      all.push_back(node(n).name);
      member(n).wants_reboot = dice_.chance(1, 2) || (n == 0 && fault_ != Fault::none);
      if (n >= databases_) continue;
      node(n).installed.patch += dice_.chance(2, 3) ? 1U : 0U;
      start_runner(n);
    }
    const bool drills = dice_.chance(1, 3) || !member(0).wants_reboot;
    must_switch_ = !is_window_ || drills || member(primary()).wants_reboot || release_on(primary()).replaced;
    run_for(5s);
    type([&](Tool& tool, const health::Situation& now) -> Result<void> {
      const auto machines = control::ask_machines(tool, now.cluster);
      if (!machines) return machines.error();
      if (!is_window_) {
        const auto begun = control::request_reboots(tool, now, *machines, all, "root");
        return begun ? Result<void>() : begun.error();
      }
      const std::string xml = fmt::format(
          R"(<cluster_property_set id="w"><nvpair id="w1" name="maintenance-window" value="Sun 00:00-00:30"/>)"
          R"(<nvpair id="w2" name="maintenance-drill" value="{}"/></cluster_property_set>)",
          drills);
      const auto reply =
          tool.ask(wire::ipc::ChangeCib{{.kind = cib::ChangeKind::create, .scope = "crm_config", .xml = xml}});
      return reply ? Result<void>() : reply.error();
    });
  }

  void cause_fault() {
    if (fault_ == Fault::none || fault_ == Fault::late_order) return;
    const bool is_lasting = fault_ == Fault::never_returns || fault_ == Fault::stays_busy;
    if (!is_lasting) {
      const std::int64_t serial = dice_.between(1, is_window_ ? 5 : 8);
      run_until(300s, [&] { return rollout_.serial >= serial || has_ended(); });
      run_for(ms(0, dice_.chance(1, 2) ? 3000 : 20'000));
      struck_at_ = now_;
    }
    const int n = victim(voters_);
    if (fault_ == Fault::power_loss && node(n).up) cluster_.power_off(n, ms(500, 40'000));
    if (fault_ == Fault::runner_dies)
      for (int each = 0; each < databases_; ++each) start_runner(each);
    if (fault_ == Fault::link_breaks) cut_for(ms(500, 30'000), ways_of(n), false);
    if (fault_ == Fault::stays_busy) member(n).is_busy = must_stop_ = true;
    if (fault_ == Fault::cancelled) {
      type([](Tool& tool, const health::Situation& now) {
        const auto done = control::cancel_rollout(tool, now, "root");
        return done || done.error().code == Errc::not_found ? Result<void>() : done;
      });
      run_for(1s);
      must_stop_ = true;
    }
    if (!is_lasting) return;
    run_until(300s, [this] { return must_stop_; });
    run_for(60s);
    skipped_s_ = 3 * 3600;
  }

  bool has_ended() const { return rollout_.serial > 0 && !rollout_.is_open(); }

  void observe() {
    const int leader = cluster_.leader();
    if (leader < 0 || cluster_.document(leader) == document_) return;
    document_ = cluster_.document(leader);
    const Rollout seen = health::rollout_in(cib::parse_configuration(document_).value());
    if (has_ended() && !rollout_.done.empty() && seen.serial > rollout_.serial) fail("a second rollout begins", false);
    if (std::exchange(rollout_, seen) != seen)
      say(fmt::format("rollout {}: stage {}, {}. {}", seen.serial, static_cast<int>(seen.stage), in_words(seen.step),
                      seen.failure));
  }

  void check_result(std::uint64_t promotions) {
    const bool has_failed = !rollout_.failure.empty();
    count(fmt::format("rollout: {}: {}", fault_names.at(static_cast<std::size_t>(fault_)),
                      has_failed ? "stopped" : "done"));
    const bool is_harmless = fault_ == Fault::none || fault_ == Fault::runner_dies;
    if (has_failed) return is_harmless ? fail("the rollout has failed: " + rollout_.failure, false) : void();
    if (is_harmless && promotions != (must_switch_ ? 1 : 0)) fail(fmt::format("{} switchovers", promotions), false);
    for (int n = 0; n < voters_; ++n) {
      if (member(n).wants_reboot || (!is_window_ && node(n).power < 2)) fail(node(n).name + " has not rebooted", false);
      if (n < databases_ && node(n).server.alive && release_on(n).replaced)
        fail(node(n).name + " runs the old server", false);
    }
  }

  void play_scenario() override {
    if (!run_until(60s, [this] { return why_unsettled().empty(); })) return;
    const std::uint64_t epoch = cluster_.newest_stored().epoch;
    every(50ms, [this] { observe(); });
    begin();
    cause_fault();
    if (run_until(400s, [this] { return has_ended(); })) {
      check_result(cluster_.newest_stored().epoch - epoch);
      member(0).wants_reboot = must_stop_ = !rollout_.done.empty();
      run_for(30s);
    } else if (!cluster_.judge_.verdict()) {
      type([this](Tool&, const health::Situation& now) {
        fail("the rollout does not end: " + why_rollout_waits(now), false);
        return Result<void>();
      });
    }
    for (Member& each : members_) each.runner.reset();
  }

  const Fault fault_ = plan_.seed % 11 < fault_names.size() ? static_cast<Fault>(plan_.seed % 11) : Fault::power_loss;
  const bool is_window_ = dice_.chance(1, 2);
  bool must_switch_ = false, must_stop_ = false;
  Time struck_at_{};
  std::int64_t skipped_s_ = 0;  // only the runners' clocks jump, because half an hour would take long
  std::string document_;
  Rollout rollout_;
  std::array<Member, 3> members_;
};

constexpr const char* rollout_branches[] = {"no fault: done",      "power loss: done",       "the runner dies: done",
                                            "a link breaks: done", "a late order: done",     "cancelled: stopped",
                                            "stays busy: stopped", "never returns: stopped", "restart of a replica"};

}  // namespace
}  // namespace systole::sim_database

int main(int argc, char** argv) {
  using namespace systole::sim_database;
  return simulate(argc, argv, {"sim_rollout", run_in<RolloutWorld>, rollout_branches});
}
