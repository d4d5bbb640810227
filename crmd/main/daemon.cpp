// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/main/daemon.hpp"
#include <fmt/format.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <boost/asio/post.hpp>
#include <csignal>
#include <filesystem>
#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/message_ids.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "common/config/key_file.hpp"
#include "common/net/address.hpp"
#include "common/os/process.hpp"
#include "crmd/controller/cluster_info.hpp"
#include "crmd/io/multicast.hpp"
#include "crmd/io/service_manager.hpp"
#include "crmd/main/acl.hpp"
#include "crmd/main/startup.hpp"

namespace systole {
namespace {

namespace asio = boost::asio;
namespace ipc = wire::ipc;

constexpr Duration vote_retry_interval = 1s, address_check_interval = 2s;
constexpr Duration time_for_reply = 5ms;
constexpr Duration time_for_last_words = 100ms;  // for replies to the tools, and for the notice that this node leaves

std::uint64_t random_number() {
  std::uint64_t number = 0;
  while (::getrandom(&number, sizeof number, 0) != static_cast<ssize_t>(sizeof number)) {
  }
  return number;
}

/// `keys` are this node's keys. They are read whenever a rule is applied, and may have changed by then.
controller::DocumentRules rules_with(const std::vector<config::Key>& keys) {
  const auto purpose = [](const std::string& text) { return "configuration " + text; };
  return {
      .parse = [](const std::string& document) { return cib::parse_configuration(document); },
      .apply =
          [](const std::string& document, const cib::Header& header, const cib::Status& status,
             const cib::Change& request, std::int64_t epoch_s) {
            const bool free = !cib::may_be_restricted(document, request.user);
            return cib::apply_as(free ? cib::Caller{request.user} : caller_named(request.user), document, header,
                                 status, request, epoch_s);
          },
      .utc_offset = utc_offset,
      .prove =
          [&keys, purpose](const std::string& text) {
            const config::Key& key = keys.front();
            return config::derived_secret({reinterpret_cast<const char*>(key.data()), key.size()}, purpose(text));
          },
      .is_proven = [&keys, purpose](
                       const std::string& text,
                       const std::string& proof) { return config::is_derived_secret(keys, purpose(text), proof); },
  };
}

/// Returns the folder of crm_attribute and similar tools: the daemon's own, its bin folder, or that of the build tree.
std::string find_tools() {
  if (const char* const said = std::getenv("SYSTOLE_TOOLS")) return said;
  return std::filesystem::path(find_beside("crm_attribute", {".", "bin", "../../lib/systole/bin"})).parent_path();
}

/// Returns the addresses of all address resources in the configuration.
std::vector<std::string> addresses_in(const std::string& document) {
  std::vector<std::string> found;
  const auto configuration = cib::parse_configuration(document);
  if (!configuration) return found;
  for (const cib::Primitive* primitive : cib::primitives_of(*configuration)) {
    if (!primitive->type.starts_with("IPaddr")) continue;
    if (const auto ip = cib::value_of(primitive->instance, "ip")) found.emplace_back(trim(*ip));
  }
  return found;
}

/// Returns the value of addresses_attribute. A machine with too many addresses has none, because a part would mislead.
std::string addresses_text(const std::vector<net::LocalAddress>& all) {
  constexpr std::size_t addresses_max = 256;
  std::vector<std::string> entries;
  for (const net::LocalAddress& each : all)
    if (!each.is_loopback && !each.address.ip.is_link_local())
      entries.push_back(
          fmt::format("{}{}/{}", each.is_up && each.has_carrier ? "" : "-", to_text(each.address.ip), each.prefix));
  return entries.size() > addresses_max ? "" : join(entries, " ");
}

Level level_of(membership::Note::Level level) {
  switch (level) {
    case membership::Note::Level::info:
      return Level::info;
    case membership::Note::Level::notice:
      return Level::notice;
    case membership::Note::Level::warning:
      return Level::warning;
  }
  return Level::info;
}

}  // namespace

Daemon::Daemon(const Options& options, Setting setting, Memory memory, Log& log)
    : options_(options),
      setting_(std::move(setting)),
      memory_(std::move(memory)),
      log_(log),
      alarm_(context_, [this] { put(membership::Tick{}); }),
      signals_(context_, SIGTERM, SIGINT, SIGHUP),
      last_words_(context_),
      vote_retry_(context_),
      ping_timer_(context_),
      watchdog_timer_(context_),
      address_timer_(context_),
      queries_(context_, io::Urgency::normal),
      queries_of_users_(context_, io::Urgency::spare),
      decision_keeper_(context_, options_.state_directory + "/pengine", log_),
      own_attributes_(options_.run_directory, log_),
      chronicle_keeper_(
          context_, options_.state_directory, log_, [this] { return core_->chronicle().entries(); },
          [this] { return core_->marks(); }),
      alerts_(context_, "systole-alerts", log_),
      web_(context_, "systole-web", log_, [this](const auto& arguments) { return web_port_.open(arguments.front()); }),
      resumer_(context_, "systole", log_),
      rollouts_(context_, "systole", log_),
      machine_(context_),
      answers_(context_),
      worker_(context_) {}

Started<void> Daemon::open(io::KeptSockets kept) {
  web_port_.take_from(kept);
  const std::string tools_path = options_.run_directory + "/crmd.sock";
  Fd listener = kept.take_listener(tools_path);
  if (const auto opened = open_links(std::move(kept)); !opened) return opened.error();
  auto tools = io::IpcServer::open(
      context_, tools_path, log_,
      [this](std::uint64_t client, ipc::Request request, std::string user) {
        asked(client, std::move(request), std::move(user));
      },
      std::move(listener));
  if (!tools) return Failure{exit_code::io, tools.error().what};
  tools_ = std::move(*tools);
  if (const auto opened = open_pinger(); !opened) return opened.error();
  open_agents();
  find_guardian();
  return {};
}

Started<void> Daemon::open_links(io::KeptSockets kept) {
  const config::ClusterConf& conf = setting_.conf;
  std::vector<io::LinkSetup> setups;
  for (std::size_t i = 0; i < conf.links.size(); ++i)
    setups.push_back(
        {conf.nodes[setting_.self].addresses[i], conf.links[i].port, conf.links[i].interface, conf.links[i].group});
  // Followers answer their leader immediately, so that an echo is known at most two keepalives after the packet.
  const bool may_defer = setting_.timing.lease >= conf.keepalive * 5 / 2;
  const io::BeatTimes times{conf.keepalive, setting_.timing.lost_after, conf.deadtime / 2, may_defer};
  auto links = io::Links::open(
      conf.nodes[setting_.self].id, setups, peer_addresses(setting_), sealer_of(setting_), times, log_,
      [this] { asio::post(context_, [this] { pump(); }); }, std::move(kept));
  if (!links)  // an interface or an address may come later, and systemd then tries again
    return Failure{links.error().code == Errc::permission ? exit_code::permission : exit_code::unavailable,
                   links.error().what};
  links_ = std::move(*links);
  return {};
}

void Daemon::open_agents() {
  const io::AgentSettings agents{.ocf_root = options_.ocf_root,
                                 .run_directory = options_.run_directory,
                                 .tools_folder = find_tools(),
                                 .unit_program = find_beside("systole-unit", {".", "../../agents/systemd"})};
  const config::NodeConf& self = setting_.conf.nodes[setting_.self];
  std::optional<io::Cgroups> cgroups;
  if (!self.witness) {  // a witness runs no agents
    if (agents.tools_folder.empty())
      log_.warning(
          "crm_attribute and the other tools for agents are missing beside crmd; agents will use those in PATH");
    if (auto opened = io::Cgroups::open(fmt::format("{}-{}", setting_.conf.cluster_name, self.name)); opened)
      cgroups = std::move(*opened);
    else
      log_.warning(
          "resources get no cgroups: {}; when the lease expires, the guardian drops their addresses, but cannot "
          "kill their processes",
          opened.error().what);
  }
  agents_ = std::make_unique<io::Agents>(
      context_, agents, std::move(cgroups), log_,
      [this](std::uint64_t call, executor::Outcome outcome) {
        put(controller::AgentDone{call, std::move(outcome)});
      },
      [this](std::uint64_t call, bool offered) {
        put(controller::WatchEnded{call, offered});
      });
}

// ---- what a node knows about its own network

Started<void> Daemon::open_pinger() {
  if (setting_.conf.ping_targets.empty()) return {};
  auto pinger =
      io::Pinger::open(context_, setting_.conf.ping_targets, random_number(), log_, [this](Time sent, bool of_peer) {
        put(membership::PingAnswered{sent, of_peer});
      });
  if (!pinger) return Failure{exit_code::permission, pinger.error().what};
  pinger_ = std::move(*pinger);
  learn_addresses(memory_.document.document);
  ping();
  return {};
}

void Daemon::ping() {
  pinger_->ask_targets();
  // Do not ping the peer's addresses while the peer is heard.
  if (core_ && core_->membership().any_peer_late(io::present().at)) {
    std::vector<std::string> elsewhere;
    for (const std::string& address : service_addresses_)
      if (std::ranges::none_of(active_, [&](const executor::ActiveResource& active) {
            return std::ranges::find(active.addresses, address) != active.addresses.end();
          }))
        elsewhere.push_back(address);
    pinger_->ask_peer_at(elsewhere);
  }
  ping_timer_.expires_after(setting_.conf.keepalive);
  ping_timer_.async_wait([this](const boost::system::error_code& stopped) {
    if (!stopped) ping();
  });
}

/// The carrier matters only in a fencing race between two nodes. A failed check leaves the last result in place.
void Daemon::check_carrier(Time now) {
  if (setting_.conf.mode == config::QuorumMode::majority || now < check_carrier_at_) return;
  if (!core_->membership().any_peer_late(now)) return;
  check_carrier_at_ = never;
  answers_.run([this, now, addresses = setting_.conf.nodes[setting_.self].addresses]() -> io::WorkerThread::AtHome {
    return [this, now, found = io::has_carrier(addresses)] {
      check_carrier_at_ = now + setting_.conf.keepalive / 2;
      if (found) put(controller::CarrierChecked{*found});
    };
  });
}

/// The links follow their interfaces. A failed check leaves the last result in place.
void Daemon::watch_addresses(std::string before) {
  answers_.run([this, before = std::move(before)]() -> io::WorkerThread::AtHome {
    const auto found = net::interface_addresses();
    return [this, before, text = found ? addresses_text(*found) : before, places = links_->attach()] {
      links_->use(places);
      if (text != before && !setting_.conf.nodes[setting_.self].witness) put(controller::AddressesChanged{text});
      address_timer_.expires_after(address_check_interval);
      address_timer_.async_wait([this, text](const boost::system::error_code& stopped) {
        if (!stopped) watch_addresses(text);
      });
    };
  });
}

void Daemon::learn_addresses(const std::string& document) {
  if (document.empty()) return;
  worker_.run([this, document]() -> io::WorkerThread::AtHome {
    return [this, addresses = addresses_in(document)] { service_addresses_ = addresses; };
  });
}

void Daemon::follow_companions(const std::string& document) {
  if (setting_.conf.nodes[setting_.self].witness) return;
  answers_.run([this, document]() -> io::WorkerThread::AtHome {
    return [this, wanted = companions_in(document)] {
      if (!wanted) return log_.warning("cannot read the settings of alerts and the web page: {}", wanted.error().what);
      alerts_.want(wanted->alerts);
      web_.want(wanted->web);
      rollouts_.want(wanted->rollouts);
      if (!wanted->web) web_port_.close();
    };
  });
}

int Daemon::run() {
  const std::uint64_t boot = random_number();
  controller::Config config = core_config(setting_, options_);
  config.membership.may_have_forgotten = memory_.may_have_forgotten;
  config.attributes = own_attributes_.left(io::present().at);
  config.attributes[controller::mode_attribute] = {controller::mode_name(config.membership), true};
  config.attributes[controller::deadtime_attribute] = {
      to_text(config.membership.deadtime + config.membership.takeover_delay), true};
  config.attributes.erase(settings_request_attribute);
  config.chronicle = chronicle_keeper_.saved();
  config.marks = chronicle_keeper_.saved_marks();
  config.was_off = chronicle_keeper_.was_off();
  chronicle_keeper_.begin();
  config.has_external_decider = true;
  config.has_cgroups = setting_.conf.nodes[setting_.self].witness || agents_->has_cgroups();
  deciders_.emplace(context_, rules_with(setting_.keys), log_,
                    [this](controller::Event event) { put(std::move(event)); });
  if (!setting_.conf.nodes[setting_.self].witness) deciders_->start();
  core_ = std::make_unique<controller::Core>(std::move(config), boot, memory_.vote, std::move(memory_.document),
                                             setting_.first_document, rules_with(setting_.keys), Dice(random_number()),
                                             io::present());
  follow_companions(core_->sync().head().document);
  if (may_have_request(options_.config)) follow_request(true);
  watch_addresses("");
  wait_for_signal();
  check_for_lost_configurations();
  put(membership::Tick{});
  io::notify_service_manager("READY=1");
  say_alive();
  context_.run();
  return exit_code_;
}

/// Notifies the service manager, from the thread that runs the core: if that thread hangs, the daemon is restarted.
void Daemon::say_alive() {
  const auto interval = io::watchdog_interval();
  if (!interval) return;
  io::notify_service_manager("WATCHDOG=1");
  watchdog_timer_.expires_after(*interval);
  watchdog_timer_.async_wait([this](const boost::system::error_code& stopped) {
    if (!stopped) say_alive();
  });
}

void Daemon::put(controller::Event event) {
  inbox_.push_back(std::move(event));
  if (pump_is_due_) return;
  pump_is_due_ = true;
  asio::post(context_, [this] { pump(); });
}

/// Passes everything to the core in order: packets that were received before an event come first.
void Daemon::pump() {
  if (!core_ || starting_again_) return;
  Now now;
  do {
    now = io::present();
    for (io::Received& received : links_->take())
      step({std::max(received.at, last_step_), now.epoch_ms},
           membership::PacketIn{received.link, std::move(received.packet)});
    if (inbox_.empty()) break;
    const controller::Event event = std::move(inbox_.front());
    inbox_.pop_front();
    step({std::max(now.at, last_step_), now.epoch_ms}, event);
  } while (!inbox_.empty() && !starting_again_);
  pump_is_due_ = false;
  links_->fed(now.at);
  check_carrier(now.at);
  alarm_.set(core_->next_deadline());
}

void Daemon::step(Now now, const controller::Event& event) {
  last_step_ = now.at;
  for (const controller::Effect& effect : core_->step(now, event))
    std::visit([this](const auto& which) { perform(which); }, effect);
}

void Daemon::wait_for_signal() {
  signals_.async_wait([this](const boost::system::error_code& error, int number) {
    if (error) return;
    signalled(number);
    wait_for_signal();
  });
}

void Daemon::signalled(int number) {
  if (number == SIGHUP) {
    log_.notice("SIGHUP: reloading {} and the keys", options_.config);
    reload([](const ipc::Reply&) {});
    return;
  }
  if (leaving_) {
    log_.warning("second signal: exiting immediately; the guardian stops this node's resources when the lease expires");
    exit_code_ = exit_code::error;
    context_.stop();
    return;
  }
  leaving_ = true;
  log_.notice("{}: leaving the cluster; send a second signal to exit immediately",
              number == SIGINT ? "SIGINT" : "SIGTERM");
  io::notify_service_manager("STOPPING=1");
  put(controller::Shutdown{});
}

// ---- effects

void Daemon::perform(const membership::Transmit& effect) {
  links_->transmit(effect.to, effect.link, effect.packet, effect.good_until);
}

void Daemon::perform(const membership::StoreVote& effect) {
  ++newest_vote_;
  store_vote(effect.vote);
}

void Daemon::store_vote(Vote vote) {
  worker_.run([this, vote, order = newest_vote_]() -> io::WorkerThread::AtHome {
    const auto saved = memory_.store->save_vote(vote);
    if (saved) return [this, vote] { put(membership::VoteStored{vote}); };
    return [this, vote, order, what = saved.error().what] {
      // A vote that was not stored was not given, so no node relies on it. But without it, no election can be won.
      log_.error("cannot store the vote in term {}: {}; retrying", vote.number, what);
      vote_retry_.expires_after(vote_retry_interval);
      vote_retry_.async_wait([this, vote, order](const boost::system::error_code& stopped) {
        if (!stopped && order == newest_vote_) store_vote(vote);
      });
    };
  });
}

void Daemon::perform(const membership::Note& effect) {
  log_.line(level_of(effect.level), effect.text, effect.message_id);
}

void Daemon::perform(const executor::RunAgent& effect) {
  if (guardian_->all_accepted())
    agents_->run(effect);
  else
    not_yet_guarded_.push_back(effect);
}

void Daemon::perform(const executor::KillAgent& effect) {
  const auto waits = std::ranges::find(not_yet_guarded_, effect.call, &executor::RunAgent::call);
  if (waits == not_yet_guarded_.end()) return agents_->kill(effect.call);
  not_yet_guarded_.erase(waits);
  const executor::Outcome never_begun{static_cast<std::int32_t>(OcfCode::error), cib::OpStatus::cancelled, ""};
  put(controller::AgentDone{effect.call, never_begun});
}

void Daemon::perform(const controller::StoreDocument& effect) {
  if (effect.document.stamp != core_->sync().stored_stamp()) {  // otherwise only the disk is checked
    if (pinger_) learn_addresses(effect.document.document);
    follow_companions(effect.document.document);
  }
  worker_.run([this, document = effect.document]() -> io::WorkerThread::AtHome {
    const auto saved = memory_.store->save(document);
    if (saved) return [this, stamp = document.stamp] { put(controller::DocumentStored{stamp}); };
    return [this, stamp = document.stamp, what = saved.error().what] {
      put(controller::DocumentStoreFailed{stamp, what});
    };
  });
}

void Daemon::perform(const controller::KeepAside& effect) {
  // The initial configuration need not be kept: it is still beside cluster.conf, or it is empty.
  if (effect.document.document == setting_.first_document) return;
  worker_.run([this, document = effect.document, reason = effect.reason,
               winner = core_->sync().head().document]() -> io::WorkerThread::AtHome {
    if (cib::has_same_settings(document.document, winner)) return [] {};
    const auto kept = memory_.store->keep_lost(document, file_stamp());
    if (kept)
      return [this, name = *kept, reason] {
        log_.line(Level::warning,
                  fmt::format(
                      "this node's own configuration was replaced by the cluster's ({}); the old one is saved in {}/{}",
                      reason, options_.state_directory, name),
                  message_id::overruled);
      };
    return [this, what = kept.error().what, reason] {
      log_.error("this node's own configuration was replaced by the cluster's ({}); the old one could not be saved: {}",
                 reason, what);
    };
  });
}

/// Runs in the worker, because the disk may hang. Until then, replies have the previous result.
void Daemon::check_for_lost_configurations() {
  worker_.run([this]() -> io::WorkerThread::AtHome {
    return [this, found = memory_.store->lost()] { lost_configurations_ = found; };
  });
}

void Daemon::perform(const controller::Reply& effect) {
  if (!effect.reply.cluster) return tools_->reply(effect.client, effect.reply);
  ipc::Reply reply = effect.reply;
  const bool hides_resources = without_resources_.erase(effect.client) > 0;
  const io::RefusedDatagrams refused = links_->refused();
  auto& dropped = reply.cluster->dropped_packets;
  dropped.insert(dropped.end(), {{"truncated", refused.truncated},
                                 {"oversized", refused.oversized},
                                 {"foreign_key", refused.foreign},
                                 {"tampered", refused.tampered},
                                 {"unreadable", refused.unreadable},
                                 {"dropped_by_kernel", refused.by_kernel}});
  for (auto& [kind, count] : dropped)
    if (kind == "replayed") count += refused.replayed;
  for (ipc::NodeInfo& node : reply.cluster->nodes) {
    const auto conf = std::ranges::find(setting_.conf.nodes, NodeId{node.id}, &config::NodeConf::id);
    for (std::size_t i = 0; conf != setting_.conf.nodes.end() && i < node.links.size(); ++i)
      node.links[i].address = conf->addresses.at(i);
  }
  for (const std::string& name : lost_configurations_)
    reply.cluster->problems.push_back(
        fmt::format("a configuration of this node was replaced by the cluster's and saved in {}/{}: apply again what "
                    "you need from it, then remove the file",
                    options_.state_directory, name));
  check_for_lost_configurations();
  reply.cluster->guarantee = config::guarantee_of(setting_.conf);
  reply.cluster->daemon_version = SYSTOLE_VERSION;
  if (hides_resources) {
    reply.cluster->under_way.clear();
    reply.cluster->problems.clear();
  }
  tools_->reply(effect.client, reply);
}

void Daemon::perform(const controller::ReplyCib& effect) {
  std::optional<cib::Caller> restricted;
  if (auto known = restricted_.extract(effect.client); !known.empty()) restricted = std::move(known.mapped());
  CibQuery query = query_of(effect, restricted);
  if (needs_time_limit(query))
    return (restricted ? queries_of_users_ : queries_)
        .ask(query, [this, client = effect.client](const ipc::Reply& reply) { tools_->reply(client, reply); });
  if (const auto known = latest_cib_.answer(query)) return tools_->reply(effect.client, *known);
  answers_.run([this, client = effect.client, query = std::move(query)]() mutable -> io::WorkerThread::AtHome {
    ipc::Reply reply = answer_query(query);
    return [this, client, query = std::move(query), reply = std::move(reply)] {
      latest_cib_.keep(query, reply);
      tools_->reply(client, reply);
    };
  });
}

// ---- requests, and the re-exec

void Daemon::asked(std::uint64_t client, ipc::Request request, std::string user) {
  const std::string& document = core_->sync().head().document;
  if (!cib::may_be_restricted(document, user)) return admit(client, std::move(request), std::move(user));
  if (auto* const set = std::get_if<ipc::SetAttribute>(&request)) {
    set->is_private = set->is_private || core_->has_private(set->name);
    if (set->node.empty()) set->node = setting_.conf.nodes[setting_.self].name;
  }
  answers_.run([this, document, status = core_->status(), client, request, user]() -> io::WorkerThread::AtHome {
    const cib::Caller caller = caller_named(user);
    if (const auto refused = refused_by_acl(document, status, caller, request))
      return [this, client, refused] { tools_->reply(client, *refused); };
    const bool hides_resources =
        std::holds_alternative<ipc::QueryCluster>(request) && !may_see_all_resources(document, caller);
    return [this, client, request, caller, hides_resources] {
      if (std::holds_alternative<ipc::QueryCib>(request)) restricted_[client] = caller;
      if (hides_resources) without_resources_.insert(client);
      admit(client, request, caller.user);
    };
  });
}

void Daemon::admit(std::uint64_t client, ipc::Request request, std::string user) {
  if (std::holds_alternative<ipc::Reload>(request))
    return reload([this, client](const ipc::Reply& reply) { tools_->reply(client, reply); });
  controller::ClientRequest asks{client, std::move(request), std::move(user)};
  if (!std::holds_alternative<ipc::Reexec>(asks.request)) return put(std::move(asks));
  // Check first that the new program can start: after a failed start, no process would be left to report the reason.
  worker_.run([this, asks]() -> io::WorkerThread::AtHome {
    const auto fit = try_successor(options_.command_line);
    if (fit) return [this, asks] { put(asks); };
    return [this, asks, what = fit.error().what] {
      log_.error("re-exec refused: {}", what);
      tools_->reply(asks.client, ipc::Reply{exit_code::configuration, "nothing was changed: " + what, {}, {}});
    };
  });
}

void Daemon::perform(const controller::ReplaceProcess& effect) {
  starting_again_ = true;
  tools_->reply(effect.client, ipc::Reply{0, "re-exec started", {}, {}});
  last_words_.expires_after(time_for_reply);
  last_words_.async_wait([this](const boost::system::error_code&) {
    log_.notice("re-exec: replacing this process by {}", options_.command_line.front());
    deciders_->end();
    queries_.end();
    queries_of_users_.end();
    chronicle_keeper_.finish();
    alerts_.end();
    web_.end();
    resumer_.end();
    rollouts_.end();
    std::vector<int> sockets = links_->sockets();
    sockets.push_back(tools_->listener());
    if (web_port_.socket()) sockets.push_back(web_port_.socket().get());
    const Error problem = become_successor(options_.command_line, sockets);
    log_.error("re-exec failed, so crmd keeps running as it is: {}", problem.what);
    starting_again_ = false;
    follow_companions(core_->sync().head().document);
    if (may_have_request(options_.config)) follow_request(true);
    put(membership::Tick{});
  });
}

void Daemon::perform(const controller::ServeMachine& effect) {
  if (!effect.reboot.empty()) log_.notice("node {} orders a reboot of this machine", effect.asker.value);
  machine_.run(effect.reboot, [this, effect](const ipc::Reply& reply) {
    put(controller::SettingsApplied{effect.asker, effect.client, reply});
  });
}

void Daemon::perform(const controller::Ended& effect) {
  log_.notice("exiting: {}", effect.reason);
  if (active_.empty()) guardian_->done();
  agents_->tidy_cgroups();
  chronicle_keeper_.finish();
  tools_->close();
  last_words_.expires_after(time_for_last_words);
  last_words_.async_wait([this](const boost::system::error_code&) { context_.stop(); });
}

// The daemon's side of the guardian: it passes on the lease and the active resources, and starts agents only when the
// guardian has accepted their resources.

void Daemon::find_guardian() {
  io::GuardianSettings settings;
  settings.run_directory = options_.run_directory;
  if (!setting_.conf.nodes[setting_.self].witness) {  // a witness runs nothing that a reset would have to end
    settings.watchdog = setting_.conf.guardian.watchdog_device;
    settings.watchdog_fences = setting_.conf.guardian.watchdog_fencing;
  }
  settings.watchdog_timeout = std::chrono::ceil<std::chrono::seconds>(config::watchdog_timeout(setting_.conf));
  io::GuardianClient::Callbacks callbacks;
  callbacks.on_state = [this, fences = settings.watchdog_fences](const guardian::State& state, bool first) {
    // The first guardian knows what an earlier crmd has started. Later ones know only what this daemon has told them.
    if (first) {
      controller::Inherited inherited;
      inherited.until = state.until.value_or(Time{});
      for (const guardian::ActiveResource& active : state.active)
        inherited.active.push_back({ResourceId{active.resource}, active.addresses, {active.agent, active.parameters}});
      put(std::move(inherited));
    }
    if (state.teardown && state.teardown->all_gone) put(controller::Dropped{state.teardown->text});
    if (fences && !state.fences) leave_without_watchdog(state.watchdog);
    run_accepted();
  };
  callbacks.on_teardown = [this](const guardian::TeardownReport& news) {
    if (news.all_gone) return put(controller::Dropped{news.text});
    log_.error("{}", news.text);
  };
  callbacks.on_accepted = [this](std::uint64_t) { run_accepted(); };
  guardian_ = std::make_unique<io::GuardianClient>(context_, settings, log_, std::move(callbacks));
}

/// The other nodes would count this one as fenced although nothing resets it, so it leaves the cluster.
void Daemon::leave_without_watchdog(const std::string& watchdog) {
  if (leaving_) return;
  log_.error(
      "watchdog_fencing is set, but the guardian has no working watchdog ({}): load its driver, stop other watchdog "
      "daemons, set a watchdog_timeout that the device supports, and start systole again",
      watchdog);
  leaving_ = true;
  exit_code_ = exit_code::configuration;
  put(controller::Shutdown{});
}

void Daemon::run_accepted() {
  if (!guardian_->all_accepted()) return;
  for (const executor::RunAgent& run : std::exchange(not_yet_guarded_, {})) agents_->run(run);
}

void Daemon::perform(const controller::Guard& effect) {
  active_ = effect.active;
  std::vector<guardian::ActiveResource> guarded;
  for (const executor::ActiveResource& active : effect.active) {
    guardian::ActiveResource one;
    one.resource = active.resource.value;
    one.addresses = active.addresses;
    one.cgroup = agents_->cgroup_of(active.resource.value);
    one.agent = active.as.agent;
    one.parameters = active.as.parameters;
    one.unit = agents_->unit_of(active.as.agent);
    guarded.push_back(std::move(one));
  }
  guardian_->guard(std::move(guarded));
}

}  // namespace systole
