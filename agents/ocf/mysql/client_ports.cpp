// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql/client_ports.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <vector>

#include "agents/kit/resident.hpp"
#include "agents/mysql/failover/takeover.hpp"
#include "agents/mysql/record/cluster_manager.hpp"
#include "agents/mysql/sql/connection.hpp"
#include "agents/ocf/mysql/cluster.hpp"
#include "agents/ocf/mysql/helper.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

constexpr Duration port_check_interval = 1s, port_timeout = 500ms, port_nodes_every = 5s;

/// By node: whether the port is open. Nodes whose port was never open are absent.
using Ports = std::map<std::string, bool>;

Ports read_ports(const agents::Call& call) {
  Ports ports;
  const auto text = read_file(helper_file(call, "client-ports"));
  for (const std::string& line : split(text ? *text : std::string{}, '\n'))
    if (const auto parts = words(line); parts.size() == 2) ports[parts[0]] = parts[1] == "open";
  return ports;
}

/// A server that answers with an error, such as "too many connections", can be reached.
bool is_unreachable(const Error& error) {
  return error.code == Errc::not_connected || error.code == Errc::timeout || error.code == Errc::io;
}

class Checker {
 public:
  Checker(agents::Call& call, const Settings& settings)
      : call_(call), settings_(settings), cluster_(call, settings_), ports_(read_ports(call)) {}

  int run() {
    while (agents::may_be_running(helper_file(call_, "pid"))) {  // while the helper runs
      const Time now = boot_time();
      if (now >= next_nodes_) learn_nodes(now);
      for (const auto& [node, host] : hosts_) check_port(node, host);
      pause_for(port_check_interval, now + port_check_interval);
    }
    return 0;
  }

 private:
  void learn_nodes(Time now) {
    next_nodes_ = now + port_nodes_every;
    refresh_accounts(settings_, call_.params());
    const ClusterManager shared(call_.environment(), call_.log(), call_.meta().resource());
    const auto notices = shared.notices(now + tool_timeout);
    if (!notices) return;
    hosts_.clear();
    for (const auto& [node, notice] : *notices)
      if (node != cluster_.self() && notice.kind != Notice::Kind::down) hosts_[node] = cluster_.address_of(node);
  }

  void check_port(const std::string& node, const std::string& host) {
    bool open = can_log_in(host, settings_.replication_port, port_timeout);
    const auto known = ports_.find(node);
    if (!open && known == ports_.end()) return;
    // If the port for replicas is silent, too, the server or the network has another problem.
    if (!open && !can_log_in(host, settings_.extra_port, port_timeout)) return;
    // The server may have been starting, or slow, at the first attempt.
    if (!open) open = can_log_in(host, settings_.replication_port, 4 * port_timeout);
    if (known != ports_.end() && known->second == open) return;
    ports_[node] = open;
    std::string text;
    for (const auto& [each, is_open] : ports_) text += fmt::format("{} {}\n", each, is_open ? "open" : "closed");
    if (const auto written = write_file(helper_file(call_, "client-ports"), text); !written)
      call_.log().info("{}", written.error().what);
  }

  bool can_log_in(const std::string& host, unsigned port, Duration timeout) {
    const auto opened = sql::Connection::open(settings_.peer(host, port), settings_.replication, Deadline::in(timeout));
    return opened || !is_unreachable(opened.error());
  }

  agents::Call& call_;
  Settings settings_;
  Cluster cluster_;
  Ports ports_;
  std::map<std::string, std::string> hosts_;  // of the other nodes with a running server
  Time next_nodes_{};
};

}  // namespace

ClientPorts::ClientPorts(agents::Call& call, const Settings& settings, std::string self)
    : call_(call), settings_(settings), self_(std::move(self)), own_mark_(helper_file(call, "port-closed")) {}

void ClientPorts::step(bool has_clients) {
  if (has_clients) note_own(false);
  closed_ = read_closed();
  const std::string pid_file = helper_file(call_, "client-ports.pid");
  if (settings_.extra_port == 0 || agents::may_be_running(pid_file)) return;
  const auto child = agents::launch_resident(call_, "client-ports", pid_file,
                                             [&](agents::Call& own) { return Checker(own, settings_).run(); });
  if (!child) call_.log().warning("the check of the ports for clients: {}", child.error().what);
}

void ClientPorts::hear(std::map<std::string, Notice> notices) {
  std::erase_if(notices, [&](const auto& reported) {
    return reported.first == self_ || reported.second.kind == Notice::Kind::down;
  });
  if (!notices.empty()) note_own(is_closed_to_clients({.notices = std::move(notices)}, self_));
}

void ClientPorts::note_own(bool closed) {
  if (closed == (::access(own_mark_.c_str(), F_OK) == 0)) return;
  if (!closed)
    ::unlink(own_mark_.c_str());
  else if (const auto noted = write_file(own_mark_, ""); !noted)
    call_.log().info("{}", noted.error().what);
}

std::string ClientPorts::read_closed() const {
  std::vector<std::string> all;
  for (const auto& [node, is_open] : read_ports(call_))
    if (!is_open) all.push_back(node);
  if (::access(own_mark_.c_str(), F_OK) == 0) all.push_back(self_);
  return join(all, ",");
}

}  // namespace systole::mysql
