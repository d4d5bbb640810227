// SPDX-License-Identifier: GPL-2.0-or-later
// The whole core of crmd as the program of a simulated node, with the real CIB code. The resources are an address that
// runs with the promoted database, a group, and a promotable clone whose agent sets its own promotion score. The
// group's first member is like a mount: the guardian cannot end it. A client's write is a property named after its
// number.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/overloaded.hpp"
#include "common/base/text.hpp"
#include "crmd/controller/core.hpp"
#include "crmd/scheduler/scheduler.hpp"
#include "tests/sim/machine.hpp"

namespace systole::sim {

namespace {

using Question = std::variant<controller::Decide, controller::CheckChange>;

constexpr const char* head_of_document = R"(<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0"
 epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="opts"><nvpair id="opts-stonith" name="stonith-enabled" value="false"/>
</cluster_property_set></crm_config>
<nodes/>
)";

constexpr const char* usual_configuration = R"(<resources>
<primitive id="vip" class="ocf" provider="sim" type="plain"><operations>
<op id="vip-mon" name="monitor" interval="1s" timeout="5s"/></operations></primitive>
<group id="grp">
<primitive id="one" class="ocf" provider="sim" type="plain"><meta_attributes id="one-meta">
<nvpair id="one-lasts" name="guardian-can-stop" value="false"/></meta_attributes><operations>
<op id="one-mon" name="monitor" interval="1s" timeout="5s"/></operations></primitive>
<primitive id="two" class="ocf" provider="sim" type="plain"><operations>
<op id="two-mon" name="monitor" interval="1s" timeout="5s"/></operations></primitive>
</group>
<clone id="db-clone"><meta_attributes id="db-clone-meta"><nvpair id="db-clone-promotable" name="promotable" value="true"/>
<nvpair id="db-clone-notify" name="notify" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="sim" type="stateful"><operations>
<op id="db-mon-p" name="monitor" interval="1s" timeout="5s" role="Promoted"/>
<op id="db-mon-u" name="monitor" interval="1100ms" timeout="5s" role="Unpromoted"/></operations></primitive></clone>
</resources>
<constraints>
<rsc_colocation id="vip-with-primary" score="INFINITY" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted"/>
<rsc_order id="promote-then-vip" kind="Mandatory" first="db-clone" first-action="promote" then="vip" then-action="start"/>
</constraints>
<rsc_defaults><meta_attributes id="defaults"><nvpair id="defaults-end" name="guardian-can-stop" value="true"/>
</meta_attributes></rsc_defaults>
)";

constexpr std::uint64_t of_a_tool = 1ULL << 62;  // in the number of a client; the others are writes

class WholeCore final : public Machine {
 public:
  WholeCore(membership::Config config, std::uint64_t boot, const Disk& disk, Dice dice, Now now, std::string first)
      : self_(config.self),
        is_witness_(of(config).witness),
        core_(make(std::move(config), boot, disk, dice, now, std::move(first))) {}

  std::vector<Output> step(Now now, const Input& input) override {
    const auto before = core_.executor().in_flight();
    std::visit(
        Overloaded{
            [&](const membership::Tick& tick) { take(core_.step(now, tick)); },
            [&](const membership::PacketIn& packet) { take(core_.step(now, packet)); },
            [&](const membership::VoteStored& vote) { take(core_.step(now, vote)); },
            [&](const membership::PingAnswered& answer) { take(core_.step(now, answer)); },
            [&](const DocumentStored& stored) { take(core_.step(now, controller::DocumentStored{stored.stamp})); },
            [&](const DocumentFailed& failed) {
              take(core_.step(now, controller::DocumentStoreFailed{failed.stamp, "the disk is full"}));
            },
            [&](const AgentDone& done) {
              take(core_.step(now, controller::AgentDone{done.call, done.outcome}));
            },
            [&](const WatchEnded& watch) {
              take(core_.step(now, controller::WatchEnded{watch.call, watch.offered}));
            },
            [&](const Write& write) { this->write(now, write.id); },
            [&](const Resign&) {},  // the core resigns on its own when its disk fails
            [&](const Reexec&) {
              take(core_.step(now, controller::ClientRequest{0, wire::ipc::Reexec{}, "root"}));
            },
            [&](const Leave&) { take(core_.step(now, controller::Shutdown{})); },
            [&](const ToolAsks& asks) { request(now, asks.client == 0 ? 0 : asks.client | of_a_tool, asks.request); },
            [&](const Inherited& inherited) {
              take(core_.step(now, controller::Inherited{inherited.active, inherited.until}));
            },
            [&](const Dropped&) { take(core_.step(now, controller::Dropped{"the guardian has dropped all"})); },
            [&](const Reload& reload) {
              reloading_ = reload.nodes;
              take(core_.step(now, controller::Reconfigure{reload.nodes}));
            },
            [&](const Edit& edit) {
              // Constraints would keep the resources that they name from being deleted.
              replace(now, "constraints", "<constraints/>");
              replace(now, "resources", edit.resources);
              replace(now, "constraints", edit.constraints);
            },
            [&](const Carrier& carrier) { take(core_.step(now, controller::CarrierChecked{carrier.is_there})); },
            [&](const Answered& answered) { answer(now, answered); },
            [&](const SettingsApplied& done) {
              take(core_.step(now, controller::SettingsApplied{done.asker, done.client, {done.exit_code, done.text}}));
            },
        },
        input);
    // The number of an order is (term << 32 | count). An order accepted in this step must not be from an older term
    // than ours.
    for (const executor::InFlight& order : core_.executor().in_flight())
      if (std::ranges::find(before, order.id, &executor::InFlight::id) == before.end())
        out_.push_back(Obeyed{Term{order.id >> 32, {}}});
    return std::exchange(out_, {});
  }

  Time next_deadline() const override { return core_.next_deadline(); }
  const membership::Membership& membership() const override { return core_.membership(); }
  const cib_sync::CibSync& sync() const override { return core_.sync(); }
  bool settled() const override { return core_.settled(); }

  std::string at_odds_with(const Machine& leader) const override {
    const controller::Core& leading = dynamic_cast<const WholeCore&>(leader).core_;
    const cib::Status& theirs = leading.status();
    const std::string name = name_of(self_);
    cib::Status ours = core_.status();
    // Each node knows for itself whether it has heard the farewell of one that is gone.
    for (auto& [node, state] : ours.nodes)
      if (!state.member && theirs.nodes.contains(node)) state.expected = theirs.nodes.at(node).expected;
    if (ours != theirs) return name + " knows another status than its leader";
    const auto known = theirs.nodes.find(NodeName{name});
    if (known == theirs.nodes.end() && is_witness_) return {};
    if (known == theirs.nodes.end()) return name + " is unknown to its leader";
    auto believed = known->second.history;
    for (auto& [resource, history] : believed) history.locked_s = 0;  // an executor knows no shutdown locks
    if (believed != core_.executor().history()) return name + " has another history than its leader believes";
    if (core_.chronicle().entries() != leading.chronicle().entries())
      return name + " has another chronicle than its leader";
    return {};
  }

  std::string problems(Now now) const override {
    const auto configuration = cib::parse_configuration(core_.sync().head().document);
    if (!configuration) return configuration.error().what;
    const scheduler::View view{&*configuration, &core_.status(), true, NodeName{name_of(self_)}, now.epoch_s()};
    return fmt::format("{}", fmt::join(scheduler::schedule(view).problems, "\n"));
  }

  bool is_unaware_of(const std::string& resource) const override {
    const executor::ActiveResources& active = core_.executor().active();
    return !active.contains(ResourceId{resource}) && !active.off().contains(ResourceId{resource});
  }

  bool has_joined(NodeId node) const override {
    const auto known = core_.status().nodes.find(NodeName{name_of(node)});
    return known != core_.status().nodes.end() && known->second.online;
  }

  std::vector<std::uint64_t> writes(const std::string& document) const override {
    static constexpr std::string_view mark = "id=\"write-";
    std::vector<std::uint64_t> numbers;
    for (std::size_t at = document.find(mark); at != std::string::npos; at = document.find(mark, at + 1)) {
      const std::size_t begin = at + mark.size();
      const std::string_view digits = std::string_view(document).substr(begin, document.find('"', begin) - begin);
      numbers.push_back(parse_int<std::uint64_t>(digits).value_or(0));
    }
    return numbers;
  }

 private:
  static const membership::Member& of(const membership::Config& config) {
    return *std::ranges::find(config.nodes, config.self, &membership::Member::id);
  }
  static std::string proof_of(const std::string& text) { return std::to_string(std::hash<std::string>()(text)); }
  static std::string name_of(NodeId node) { return fmt::format("node{}", node.value); }

  /// All nodes parse the same document, one after the other.
  static Result<cib::Configuration> parse_once(const std::string& document) {
    thread_local std::optional<std::pair<std::string, Result<cib::Configuration>>> last;
    if (!last || last->first != document) last.emplace(document, cib::parse_configuration(document));
    return last->second;
  }

  static controller::DocumentRules rules_for(bool witness, const Disk& disk) {
    return {.parse = parse_once,
            .apply = [](const std::string& document, const cib::Header& header, const cib::Status& status,
                        const cib::Change& request,
                        std::int64_t epoch_s) { return cib::apply(document, header, status, request, epoch_s); },
            .prove = [witness, keys = disk.keys](
                         const std::string& text) { return witness ? "forged" : proof_of(keys->front() + text); },
            .is_proven =
                [keys = disk.keys](const std::string& text, const std::string& proof) {
                  return std::ranges::any_of(*keys,
                                             [&](const std::string& key) { return proof == proof_of(key + text); });
                }};
  }

  static controller::Core make(membership::Config&& config, std::uint64_t boot, const Disk& disk, Dice dice, Now now,
                               std::string first) {
    const controller::DocumentRules rules = rules_for(of(config).witness, disk);
    const Duration deadtime = config.deadtime;
    controller::Config whole{.membership = std::move(config),
                             .run_directory = "/run/sim",
                             .agent_environment = {},
                             .disk_check_interval = 2 * deadtime,  // the faults last only seconds
                             .attributes = disk.attributes,
                             .has_external_decider = true,
                             .watchdog_fences = first.find("have-watchdog") != std::string::npos};
    return {std::move(whole), boot, disk.vote, disk.document, std::move(first), rules, dice, now};
  }

  void ask(Question question) {
    questions_.emplace(++last_question_, std::move(question));
    out_.push_back(Asked{last_question_});
  }

  void answer(Now now, const Answered& answered) {
    const auto question = questions_.extract(answered.question);
    if (answered.died) out_.push_back(Rare{"the process that decides died"});
    std::visit(Overloaded{
                   [&](const controller::Decide& decide) {
                     take(core_.step(now, answered.died ? controller::Decided{decide.number, {}, "it died"}
                                                        : decider_.answer(decide)));
                   },
                   [&](const controller::CheckChange& change) {
                     take(core_.step(now, answered.died
                                              ? controller::ChangeChecked{change.number, {}, Errc::refused, "it died"}
                                              : decider_.answer(change)));
                   },
               },
               question.mapped());
  }

  void request(Now now, std::uint64_t client, wire::ipc::Request request) {
    take(core_.step(now, controller::ClientRequest{client, std::move(request), "root"}));
  }

  void replace(Now now, const char* scope, const std::string& xml) {
    cib::Change change;
    change.kind = cib::ChangeKind::replace;
    change.scope = scope;
    change.xml = xml;
    request(now, 0, wire::ipc::ChangeCib{change});
  }

  void write(Now now, std::uint64_t id) {
    cib::Change change;
    change.kind = cib::ChangeKind::modify;
    change.allow_create = true;
    change.scope = "crm_config";
    change.xml = fmt::format(
        R"(<crm_config><cluster_property_set id="writes"><nvpair id="write-{0}" name="write-{0}" value="1"/>)"
        R"(</cluster_property_set></crm_config>)",
        id);
    request(now, id, wire::ipc::ChangeCib{change});
  }

  void take(std::vector<controller::Effect> effects) {
    for (controller::Effect& effect : effects) {
      std::visit(
          Overloaded{
              [&](membership::Transmit& transmit) { out_.push_back(std::move(transmit)); },
              [&](const membership::StoreVote& vote) { out_.push_back(vote); },
              [&](membership::Note& note) { out_.push_back(std::move(note)); },
              [&](executor::RunAgent& run) { out_.push_back(std::move(run)); },
              [&](const executor::KillAgent& kill) { out_.push_back(kill); },
              [&](executor::BeginWatch& watch) { out_.push_back(std::move(watch)); },
              [&](const executor::EndWatch& end) { out_.push_back(end); },
              [&](controller::StoreDocument& store) { out_.push_back(StoreDocument{std::move(store.document)}); },
              [&](controller::Guard& guard) { out_.push_back(Guard{std::move(guard.active)}); },
              [&](const controller::RenewLease& feed) { out_.push_back(RenewLease{feed.until}); },
              [&](const controller::KeepDecision&) {},
              [&](const controller::KeepChronicle&) {},  // after a crash, the others still have it
              [&](controller::Decide& question) { ask(std::move(question)); },
              [&](controller::CheckChange& question) { ask(std::move(question)); },
              [&](controller::KeepAttributes& keep) { out_.push_back(KeepAttributes{std::move(keep.values)}); },
              [&](const controller::KeepAside&) { out_.push_back(Rare{"document kept aside"}); },
              [&](controller::Reply& reply) { replied(reply.client, std::move(reply.reply)); },
              [&](const controller::ReplyCib& asked) { replied(asked.client, query(asked)); },
              [&](const controller::ReplaceProcess&) { out_.push_back(ProcessReplaced{}); },
              [&](const controller::Reconfigured& done) {
                out_.push_back(Reloaded{reloading_, done.refused});
              },
              [&](const controller::ApplySettings& wanted) {
                out_.push_back(ApplySettings{wanted.asker, wanted.client, wanted.edit});
              },
              [&](const controller::ServeMachine& wanted) {
                out_.push_back(ServeMachine{wanted.asker, wanted.client, wanted.reboot});
              },
              [&](const controller::Ended& ended) { out_.push_back(Left{ended.reason}); },
          },
          effect);
    }
  }

  void replied(std::uint64_t client, wire::ipc::Reply reply) {
    if (client == 0) return;
    if ((client & of_a_tool) != 0)
      out_.push_back(ToolAnswer{client & ~of_a_tool, std::move(reply)});
    else if (reply.exit_code == 0)
      out_.push_back(Acknowledged{client});
    else
      out_.push_back(Rare{"write refused"});
  }

  /// Searches only the configuration. Tools repeat their queries, so the last answer is kept.
  wire::ipc::Reply query(const controller::ReplyCib& asked) {
    if (asked.query.xpath.empty()) return {0, cib::render(asked.document, asked.header, asked.status).value()};
    if (asked.document == queried_.document && asked.query.xpath == queried_.xpath) return queried_.reply;
    const auto found = cib::query(asked.document, "", asked.query.xpath, false);
    queried_ = {asked.document, asked.query.xpath, {found ? 0 : exit_code_of(found.error()), found ? *found : ""}};
    return queried_.reply;
  }

  NodeId self_;
  bool is_witness_;
  std::vector<membership::Member> reloading_;
  controller::Core core_;
  controller::Decider decider_{rules_for(false, {})};
  std::map<std::uint64_t, Question> questions_;
  std::uint64_t last_question_ = 0;
  struct {
    std::string document, xpath;
    wire::ipc::Reply reply;
  } queried_;
  std::vector<Output> out_;
};

std::string first_document(std::string_view configuration, Fencing fencing, Duration deadtime) {
  std::string first = fmt::format("{}{}</configuration><status/></cib>", head_of_document, configuration);
  if (fencing != Fencing::none) first.replace(first.find("false"), 5, "true");  // stonith-enabled
  if (fencing == Fencing::watchdogs)
    first.insert(first.find("</cluster_property_set>"),
                 R"(<nvpair id="opts-have" name="have-watchdog" value="true"/>)"
                 R"(<nvpair id="opts-wait" name="stonith-watchdog-timeout" value="1ms"/>)");
  if (fencing == Fencing::devices)
    first.insert(
        first.find("</resources>"),
        fmt::format(R"(<primitive id="power" class="stonith" type="fence_sim"><instance_attributes id="p">)"
                    R"(<nvpair id="p1" name="pcmk_host_check" value="none"/>)"
                    R"(<nvpair id="p2" name="pcmk_delay_base" value="node1:{0}ms"/>)"
                    R"(<nvpair id="p3" name="pcmk_reboot_timeout" value="{0}ms"/>)"
                    R"(<nvpair id="p4" name="pcmk_off_timeout" value="{0}ms"/></instance_attributes></primitive>)",
                    to_ms(deadtime)));
  return first;
}

}  // namespace

Factory core_machine(std::string_view configuration, Fencing fencing) {
  return [text = std::string(configuration), fencing](membership::Config config, std::uint64_t boot, const Disk& disk,
                                                      Dice dice, Now now) {
    if (fencing == Fencing::devices) config.fences = config.wait_for_all = config.mode == membership::Mode::none;
    std::string first = first_document(text, fencing, config.deadtime);
    return std::make_unique<WholeCore>(std::move(config), boot, disk, dice, now, std::move(first));
  };
}

std::string core_configuration(bool has_constraints) {
  std::string text = usual_configuration;
  const std::size_t begin = text.find("<constraints>"), end = text.find("</constraints>");
  return has_constraints ? text : text.replace(begin, end - begin, "<constraints>");
}

const std::vector<Expected>& core_resources() {
  static const std::vector<Expected> resources{
      {"vip", false, false}, {"one", false, false}, {"two", false, false}, {"db", true, true}};
  return resources;
}

}  // namespace systole::sim
