// SPDX-License-Identifier: GPL-2.0-or-later
// Tickler notifies the clients of the address under Systole's own manager (clients.hpp says why). It has its own
// thread, because the manager's tools may block for seconds, while the helper must notice changes of its link.
//
// It checks the list of clients every second, and copies it to the other nodes as a private attribute of each of them:
// an attribute of this node would be lost together with it.
#pragma once

#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "agents/kit/attributes.hpp"
#include "agents/ocf/IPaddr/clients.hpp"
#include "agents/ocf/IPaddr/helper.hpp"

namespace systole::agents::ipaddr {

class Tickler {
 public:
  /// Starts immediately. If the previous owner has left a list of clients, these are notified first. The thread runs in
  /// the network namespace of its creator. `at` must outlive this object.
  explicit Tickler(const Place& at);
  /// Waits for a tool that is still running, for a few seconds at most.
  ~Tickler() = default;
  Tickler(const Tickler&) = delete;
  Tickler& operator=(const Tickler&) = delete;

  /// Reports whether clients need this: not if the address is on several nodes, or without Systole's own manager.
  static bool is_wanted(const Place& at);

 private:
  void run(const std::stop_token& stop);
  std::vector<Client> take_over();
  void notify(const std::vector<Client>& clients);
  void copy();
  Result<void> copy_to_others(const std::string& list);
  void complain(const std::string& why);

  const Options& options_;
  Call call_;  // has its own log
  agents::Attributes attributes_;
  std::string name_;  // of the attribute
  std::string self_;
  std::vector<std::string> others_;
  Time others_known_at_ = never;
  CopyPlan plan_;
  bool complained_ = false, too_many_ = false;
  std::mutex mutex_;
  std::condition_variable_any wake_;
  std::jthread thread_;  // last, because it uses all other members
};

/// Sends one tickle to each client. An Error means that none could be sent.
Result<void> send_tickles(const Ip& address, const std::string& nic, const std::vector<Client>& clients);

}  // namespace systole::agents::ipaddr
