// SPDX-License-Identifier: GPL-2.0-or-later
// Daemon connects the pure core with the shell (crmd/io), through one queue of events and one alarm. Every callback of
// the shell puts an event into the queue. pump() passes the events to the core one by one, and starts the effects that
// the core returns. Nothing here waits for an effect, and nothing here decides.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "common/config/key_transport.hpp"
#include "common/log/log.hpp"
#include "crmd/controller/core.hpp"
#include "crmd/io/agents.hpp"
#include "crmd/io/clock.hpp"
#include "crmd/io/guardian_client.hpp"
#include "crmd/io/ipc_server.hpp"
#include "crmd/io/links.hpp"
#include "crmd/io/pinger.hpp"
#include "crmd/io/worker_thread.hpp"
#include "crmd/main/chronicle_keeper.hpp"
#include "crmd/main/companion.hpp"
#include "crmd/main/deciders.hpp"
#include "crmd/main/decision_keeper.hpp"
#include "crmd/main/settings_files.hpp"
#include "crmd/main/startup.hpp"

namespace systole {

class Daemon {
 public:
  Daemon(const Options& options, Setting setting, Memory memory, Log& log);

  /// Opens the links and the tools' socket. Nothing is sent before. `kept` has sockets of an earlier run.
  Started<void> open(io::KeptSockets kept);
  /// Runs until the daemon ends. Returns the exit code.
  int run();

 private:
  void put(controller::Event event);
  void pump();
  void step(Now now, const controller::Event& event);
  void wait_for_signal();
  void signalled(int number);

  void perform(const membership::Transmit& effect);
  void perform(const membership::StoreVote& effect);
  void perform(const membership::Note& effect);
  void perform(const executor::RunAgent& effect);
  void perform(const executor::KillAgent& effect);
  void perform(const executor::BeginWatch& effect) { agents_->watch(effect.run); }
  void perform(const executor::EndWatch& effect) { agents_->end_watch(effect.call); }
  void perform(const controller::StoreDocument& effect);
  void perform(const controller::KeepAside& effect);
  void perform(const controller::KeepDecision& effect) { decision_keeper_.keep(effect); }
  void perform(const controller::KeepAttributes& effect) { own_attributes_.keep(effect.values); }
  void perform(const controller::KeepChronicle&) { chronicle_keeper_.keep(); }
  void perform(const controller::Guard& effect);
  void perform(const controller::RenewLease& effect) { guardian_->feed(effect.until); }
  void perform(const controller::Reply& effect);
  void perform(const controller::ReplyCib& effect);
  void perform(const controller::ReplaceProcess& effect);
  void perform(const controller::Reconfigured& effect);
  void perform(const controller::ApplySettings& effect);
  void perform(const controller::ServeMachine& effect);
  void perform(const controller::Ended& effect);
  void perform(const controller::Decide& question) { deciders_->ask(question); }
  void perform(const controller::CheckChange& question) { deciders_->ask(question); }
  void asked(std::uint64_t client, wire::ipc::Request request, std::string user);
  void admit(std::uint64_t client, wire::ipc::Request request, std::string user);
  void store_vote(Vote vote);
  Started<void> open_links(io::KeptSockets kept);
  Started<void> open_pinger();
  void open_agents();
  void ping();
  void check_carrier(Time now);
  void watch_addresses(std::string before);
  void say_alive();
  /// A witness does not know what happens on the nodes.
  void follow_companions(const std::string& document);
  void learn_addresses(const std::string& document);
  void check_for_lost_configurations();

  // ---- the guardian
  void find_guardian();
  void leave_without_watchdog(const std::string& watchdog);
  void run_accepted();

  // ---- reload.cpp
  using Answer = std::function<void(const wire::ipc::Reply&)>;
  struct Proposal {
    Answer answer;
    Setting setting;
    std::vector<std::string> news;
  };
  void reload(Answer answer);
  void refuse_reload(const Answer& answer, const Failure& why);
  void propose(const Answer& answer, const Setting& read);
  void put_into_force(const SettingsFiles& before, const Setting& wanted, const Answer& answer);
  void store_request(const std::string& bytes, const Answer& answer);
  void follow_request(bool exists);
  void take_over(const Setting& wanted);

  Options options_;
  Setting setting_;
  const config::KeyReceiver key_receiver_;
  Memory memory_;
  Log& log_;
  boost::asio::io_context context_{1};  // run by one thread
  io::Alarm alarm_;
  boost::asio::signal_set signals_;
  boost::asio::steady_timer last_words_, vote_retry_, ping_timer_, watchdog_timer_, address_timer_;
  std::unique_ptr<io::Links> links_;
  std::unique_ptr<io::IpcServer> tools_;
  std::unique_ptr<io::Agents> agents_;
  std::unique_ptr<io::GuardianClient> guardian_;
  std::unique_ptr<io::Pinger> pinger_;  // only with a ping_target
  std::optional<Deciders> deciders_;
  std::unique_ptr<controller::Core> core_;
  std::deque<controller::Event> inbox_;
  std::map<std::uint64_t, cib::Caller> restricted_;  // by client: callers that may read only a part of the CIB
  std::set<std::uint64_t> without_resources_;        // clients whose view of the cluster must not name resources
  std::deque<Proposal> proposals_;                   // one for each Reconfigure in the inbox
  std::deque<executor::RunAgent> not_yet_guarded_;   // calls that wait until the guardian has accepted their resources
  std::vector<executor::ActiveResource> active_;
  std::vector<std::string> lost_configurations_;  // overruled configurations, kept in files for the administrator
  std::vector<std::string> service_addresses_;    // from the configuration: a node that answers there is alive
  Time last_step_{};                              // the core's time must never go back
  Time check_carrier_at_{};                       // never: a check is running
  bool pump_is_due_ = false, leaving_ = false;
  bool starting_again_ = false;    // the core receives no further events
  std::uint64_t newest_vote_ = 0;  // counts StoreVote effects
  int exit_code_ = 0;
  Queries queries_, queries_of_users_;  // apart, so that users whom ACLs restrict cannot delay the others' queries
  LatestCib latest_cib_;
  DecisionKeeper decision_keeper_;
  OwnAttributes own_attributes_;
  ChronicleKeeper chronicle_keeper_;
  WebPort web_port_;
  Companion alerts_, web_;
  Companion resumer_;  // finishes this node's request to change the settings
  Companion rollouts_;
  MachineTasks machine_;
  // Last, so that their threads end before the members that they use are destroyed. Answers must not delay what is
  // stored.
  io::WorkerThread answers_, worker_;
};

}  // namespace systole
