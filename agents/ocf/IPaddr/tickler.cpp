// SPDX-License-Identifier: GPL-2.0-or-later
// For sockets whose user writes the whole packet, see raw(7) and ipv6(7).
#include "agents/ocf/IPaddr/tickler.hpp"

#include <fmt/format.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>

#include <condition_variable>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <vector>
#include "agents/kit/attributes.hpp"
#include "agents/kit/logging.hpp"
#include "agents/kit/manager.hpp"
#include "agents/ocf/IPaddr/clients.hpp"
#include "agents/ocf/IPaddr/connections.hpp"
#include "common/base/handles.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "common/net/address.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

namespace systole::agents::ipaddr {

namespace {

constexpr Duration period = 1s;
constexpr Duration list_timeout = 1s, tool_timeout = 3s;
constexpr Duration others_for = 10s;  // how long the names of the other nodes are considered valid
// A client answers only one wrong packet in half a second, and packets may be lost in both directions.
constexpr int rounds = 4;

/// Sends one tickle to each client. An Error means that none could be sent.
Result<void> send_tickles(const Ip& address, const std::string& nic, const std::vector<Client>& clients) {
  // A socket for IPPROTO_RAW sends complete packets, including the header, and receives nothing.
  const Fd socket(::socket(address.is_v6() ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW));
  if (!socket) return errno_error("make a socket for packets to clients");
  bool any_sent = false;
  int error = 0;
  for (const Client& client : clients) {
    const Packet packet = tickle(address, client);
    const auto to = net::SocketAddress::of({.ip = client.ip, .zone = client.ip.is_link_local() ? nic : ""});
    if (to && ::sendto(socket.get(), packet.data(), packet.size(), 0, to->get(), to->size) >= 0)
      any_sent = true;
    else
      error = errno;
  }
  if (!any_sent && error != 0) return errno_error("send packets to clients", error);
  return {};
}

class Tickler {
 public:
  explicit Tickler(const Place& at)
      : options_(at.options),
        call_(Call::without_end(about, at.call.environment(), "helper")),
        attributes_(at.call.environment()),
        name_("clients-of-" + place_name(at.options)) {
    open_log(call_.log(), call_.environment(), about.name, {.stderr_is_terminal = false});
  }

  void run(const std::stop_token& stop) {
    self_ = attributes_.local_node(boot_time() + tool_timeout);
    const std::vector<Client> inherited = take_over();
    for (int round = 0; !stop.stop_requested(); ++round) {
      const auto next = std::chrono::steady_clock::now() + period;
      if (round < rounds && !inherited.empty())
        if (const auto sent = send_tickles(options_.ip, options_.nic, inherited); !sent) warn_once(sent.error().what);
      copy();
      std::unique_lock lock(mutex_);
      wake_.wait_until(lock, stop, next, [] { return false; });
    }
  }

 private:
  std::vector<Client> take_over() {
    const auto list = attributes_.transient(name_, self_, boot_time() + tool_timeout);
    if (!list || list->empty()) return {};
    // Delete the list, so that a helper that is started later does not use it again.
    static_cast<void>(attributes_.delete_transient(name_, self_, boot_time() + tool_timeout));
    auto clients = parse_clients(*list, options_.ip.family);
    call_.log().info("notifying {} that {} has moved", plural(clients.size(), "client"), to_text(options_.ip));
    return clients;
  }

  void copy() {
    const auto clients = list_clients(options_.ip, boot_time() + list_timeout);
    if (!clients) return warn_once(clients.error().what);
    const ClientList list = to_text(*clients, limits::attribute_value_bytes_max);
    if (list.left_out > 0 && !too_many_) {
      too_many_ = true;
      call_.log().notice(
          "{} of {} clients do not fit into the list for the other nodes; if this node fails, they must wait for their "
          "own timeouts",
          list.left_out, clients->size());
    }
    if (!plan_.due(boot_time(), list.text)) return;
    if (const auto copied = copy_to_others(list.text); !copied) {
      plan_.failed();
      return warn_once(copied.error().what);
    }
    plan_.copied(boot_time(), list.text);
    warned_ = false;
  }

  Result<void> copy_to_others(const std::string& list) {
    if (others_known_at_ == never || boot_time() - others_known_at_ >= others_for) {
      const auto here = run_program({"crm_node", "-p"}, call_.environment(), boot_time() + tool_timeout);
      if (!here) return here.error();
      if (here->code != 0)
        return Error{Errc::refused, fmt::format("crm_node exited with {}: {}", here->code, here->err)};
      others_ = words(here->out);
      std::erase(others_, self_);
      others_known_at_ = boot_time();
    }
    Result<void> all;
    for (const std::string& node : others_) {
      const Time until = boot_time() + tool_timeout;
      auto one = list.empty() ? attributes_.delete_transient(name_, node, until)
                              : attributes_.set_private(name_, list, node, until);
      if (!one) all = std::move(one);
    }
    if (!all) others_known_at_ = never;
    return all;
  }

  /// Logs a warning only once until everything works again; otherwise a permanent fault would fill the log.
  void warn_once(const std::string& why) {
    if (warned_) return;
    warned_ = true;
    call_.log().warning("{}; if this node fails, clients of {} must wait for their own timeouts", why,
                        to_text(options_.ip));
  }

  const Options& options_;
  Call call_;  // has its own log
  agents::Attributes attributes_;
  std::string name_;  // of the attribute
  std::string self_;
  std::vector<std::string> others_;
  Time others_known_at_ = never;
  CopyPlan plan_;
  bool warned_ = false, too_many_ = false;
  std::mutex mutex_;
  std::condition_variable_any wake_;
};

}  // namespace

std::jthread start_tickler(const Place& at) {
  if (!crmd_called(at.call.environment()) || at.options.lvs) return {};
  return std::jthread([tickler = std::make_shared<Tickler>(at)](const std::stop_token& stop) { tickler->run(stop); });
}

}  // namespace systole::agents::ipaddr
