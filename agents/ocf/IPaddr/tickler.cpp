// SPDX-License-Identifier: GPL-2.0-or-later
// For sockets whose user writes the whole packet, see raw(7) and ipv6(7).
#include "agents/ocf/IPaddr/tickler.hpp"

#include <fmt/format.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <utility>

#include <condition_variable>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <vector>
#include "agents/kit/attributes.hpp"
#include "agents/kit/logging.hpp"
#include "agents/kit/manager.hpp"
#include "agents/kit/sessions.hpp"
#include "agents/ocf/IPaddr/clients.hpp"
#include "agents/ocf/IPaddr/connections.hpp"
#include "common/base/handles.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "common/net/address.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::agents::ipaddr {

namespace {

constexpr Duration period = 1s;
constexpr Duration list_timeout = 1s, tool_timeout = 3s;
constexpr Duration others_for = 10s;  // how long the names of the other nodes are considered valid
// A client answers only one wrong packet in half a second, and packets may be lost in both directions.
constexpr int rounds = 4;
// A client may be unreachable for a while, as when its switch has lost power, too.
constexpr int late_rounds = 300, late_round_every = 10;

constexpr const char* all_notified = "none";  // in place of the hosts, after a stop in order
constexpr int sweeps = 2, tickles_per_ms = 64;
// After a power failure of all nodes, the previous owner may boot later than this one.
constexpr int hosts_awaited_rounds = 600, hosts_read_every = 5;

/// Sends tickles from the address.
class TickleSocket {
 public:
  /// A socket for IPPROTO_RAW sends complete packets, including the header, and receives nothing.
  explicit TickleSocket(const Options& options)
      : options_(options),
        socket_(
            ::socket(options.ip.is_v6() ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_RAW)) {}

  /// It also fails if the socket's buffer stays full, because a host does not answer ARP requests.
  Result<void> send(const Client& client, TickleKind kind) const {
    const Packet packet = tickle(options_.ip, client, kind);
    const auto to = net::SocketAddress::of({.ip = client.ip, .zone = client.ip.is_link_local() ? options_.nic : ""});
    if (!to) return to.error();
    for (const Time end = boot_time() + 50ms;
         ::sendto(socket_.get(), packet.data(), packet.size(), 0, to->get(), to->size) < 0;)
      if (const int error = errno; (error != EAGAIN && error != ENOBUFS) || !pause_for(1ms, end))
        return errno_error("send packets to " + to_text(client.ip), error);
    return {};
  }

 private:
  const Options& options_;
  Fd socket_;
};

/// A list that the owner of the address keeps on the nodes that may take over.
class SharedList {
 public:
  /// `env` must outlive this object. `includes_self`: this node is not the owner, so it gets a copy, too.
  SharedList(const Environment& env, std::string name, bool includes_self = false)
      : env_(env), name_(std::move(name)), includes_self_(includes_self) {}

  /// Returns this node's copy, and deletes it, so that a helper that is started later does not use it again. "": there
  /// is none.
  Result<std::string> take(Time deadline) {
    const std::string self = attributes_.local_node(deadline);
    const auto list = attributes_.transient(name_, self, deadline);
    if (!list && list.error().code == Errc::not_found) return std::string{};
    if (!list || list->empty()) return list;
    static_cast<void>(attributes_.delete_transient(name_, self, deadline));
    return *list;
  }

  /// Does nothing unless a copy is due.
  Result<void> publish(const std::string& list, Time deadline) {
    if (!plan_.due(boot_time(), list)) return {};
    const auto copied = copy_to_others(list, deadline);
    copied ? plan_.copied(boot_time(), list) : plan_.failed();
    return copied;
  }

 private:
  Result<void> copy_to_others(const std::string& list, Time deadline) {
    if (others_known_at_ == never || boot_time() - others_known_at_ >= others_for) {
      const auto here = run_program({"crm_node", "-p"}, env_, deadline);
      if (!here) return here.error();
      if (here->code != 0)
        return Error{Errc::refused, fmt::format("crm_node exited with {}: {}", here->code, here->err)};
      others_ = words(here->out);
      if (!includes_self_) std::erase(others_, attributes_.local_node(deadline));
      others_known_at_ = boot_time();
    }
    Result<void> all;
    for (const std::string& node : others_) {
      auto one = list.empty() ? attributes_.delete_transient(name_, node, deadline)
                              : attributes_.set_private(name_, list, node, deadline);
      if (!one) all = std::move(one);
    }
    if (!all) others_known_at_ = never;
    return all;
  }

  const Environment& env_;
  agents::Attributes attributes_{env_};
  std::string name_;  // of the attribute
  bool includes_self_;
  std::vector<std::string> others_;
  Time others_known_at_ = never;
  CopyPlan plan_;
};

std::string hosts_name(const Options& options) {
  return "client-hosts-of-" + place_name(options);
}

std::string hosts_file(const Call& call, const Options& options) {
  return fmt::format("{}/{}", call.paths().state_dir, hosts_name(options));
}

/// Returns "" if this node has no list, or after a warning.
std::string stored_hosts(Call& call, const Options& options) {
  const auto list = read_file(hosts_file(call, options));
  if (!list && list.error().code != Errc::not_found) call.log().warning("{}; proceeding", list.error().what);
  return list ? *list : "";
}

bool tracks_hosts(const Call& call, const Options& options) {
  return options.tickle_all_ports && options.network_namespace.empty() && !manager_of(call.environment()).empty();
}

void publish_hosts(const Place& at, const std::string& list, bool includes_self) {
  const auto copied = SharedList(at.call.environment(), hosts_name(at.options), includes_self)
                          .publish(list, boot_time() + std::min<Duration>(500ms, at.call.left() / 2));
  if (!copied) at.call.log().info("the other nodes' lists of client hosts are outdated: {}", copied.error().what);
}

class Tickler {
 public:
  explicit Tickler(const Place& at)
      : options_(at.options), call_(Call::without_end(about, at.call.environment(), "helper")) {
    open_log(call_.log(), call_.environment(), about.name, {.stderr_is_terminal = false});
  }

  void run(const std::stop_token& stop) {
    const std::vector<Client> inherited = inherit_connections();
    for (std::int64_t round = 0; !stop.stop_requested(); ++round) {
      const Deadline next = Deadline::in(period);
      if (round < rounds) notify(inherited, round % 2 == 0 ? TickleKind::ack : TickleKind::syn_ack);
      if (round >= rounds && round < late_rounds && round % late_round_every == 0) notify(inherited, TickleKind::ack);
      find_databases();
      if (!databases_.empty() && awaits_hosts_ && round < hosts_awaited_rounds && round % hosts_read_every == 0)
        inherit_hosts();
      const auto copied = copy();
      if (!copied && !warned_)  // only once, because a permanent fault would fill the log
        call_.log().warning("{}; if this node fails, clients of {} must wait for their own timeouts",
                            copied.error().what, to_text(options_.ip));
      warned_ = !copied;
      sweep(std::max(next.at(), boot_time() + period / 2));
      std::unique_lock lock(mutex_);
      wake_.wait_for(lock, stop, next.left(), [] { return false; });
    }
  }

 private:
  static Time soon() { return boot_time() + tool_timeout; }

  std::vector<Client> inherit_connections() {
    if (!shares_connections_) return {};
    auto list = connections_.take(soon());
    for (int attempt = 1; !list && attempt < rounds && pause_for(period / rounds, never); ++attempt)
      list = connections_.take(soon());
    if (!list) call_.log().warning("{}; some clients may have to wait for their own timeouts", list.error().what);
    auto clients = parse_clients(list ? *list : "", options_.ip.family);
    if (!clients.empty())
      call_.log().info("notifying {} that {} has moved", plural(clients.size(), "client"), to_text(options_.ip));
    return clients;
  }

  void notify(const std::vector<Client>& clients, TickleKind kind) {
    std::optional<TickleSocket> socket;
    Result<void> all;
    for (const Client& client : clients) {
      if (!socket) socket.emplace(options_);
      if (auto sent = socket->send(client, kind); !sent) {
        all = std::move(sent);
        socket.reset();  // its buffer may be full
      }
    }
    if (!all) call_.log().warning("{}; some clients must wait for their own timeouts", all.error().what);
  }

  /// After an error, the last result stays valid.
  void find_databases() {
    if (!tracks_hosts(call_, options_)) return;
    if (auto found = session_sources(call_.paths())) databases_ = std::move(*found);
    if (databases_.empty()) return;
    if (auto found = net::interface_addresses()) local_ = std::move(*found);
  }

  void note(ClientHosts& hosts, std::vector<Client> clients) const {
    std::erase_if(clients, [&](const Client& each) {
      return std::ranges::count(databases_, each.service, &SessionSource::port) == 0;
    });
    hosts.note(boot_time(), clients, local_);
  }

  /// The hosts also join this node's list, because it may fail before it has notified them.
  void inherit_hosts() {
    const auto taken = shared_hosts_.take(soon());
    const std::string given = taken ? *taken : "";  // it is read again, and this node's own list serves meanwhile
    awaits_hosts_ = given.empty();
    ClientHosts inherited;
    note(inherited, parse_clients(given + " " + std::exchange(own_hosts_, ""), options_.ip.family));
    const std::vector<Client> hosts = inherited.all();
    note(hosts_, hosts);
    if (hosts.empty() || given == all_notified) return;
    call_.log().info("{} may not have been stopped in order: notifying all ports of {}", to_text(options_.ip),
                     plural(hosts.size(), "host"));
    for (int i = 0; i < sweeps; ++i) unswept_.insert(unswept_.end(), hosts.begin(), hosts.end());
  }

  void sweep(Time until) {
    while (!unswept_.empty() && boot_time() < until) {
      const TickleSocket socket(options_);
      Client& next = unswept_.front();
      // The time counts from the start, so that a busy machine makes up for late wake-ups.
      for (Time due = boot_time(); next.port != 0; ++next.port) {  // 0 follows the last port
        if (next.port % tickles_per_ms == 0 && !pause_for((due += 1ms) - boot_time(), until)) return;
        if (const auto sent = socket.send(next, TickleKind::fin_ack); !sent) {
          call_.log().info("{}; that host may be off", sent.error().what);
          break;
        }
      }
      unswept_.pop_front();
    }
  }

  Result<void> copy() {
    if (!shares_connections_ && databases_.empty()) return {};
    const auto clients = list_clients(options_.ip, boot_time() + list_timeout);
    if (!clients) return clients.error();
    const auto copied = shares_connections_ ? copy_connections(clients->open) : Result<void>();
    note(hosts_, clients->open);
    note(hosts_, clients->closed);
    const std::string hosts = to_text(hosts_.all(), limits::attribute_value_bytes_max).text;
    if (hosts.empty()) return copied;
    const auto published = shared_hosts_.publish(hosts, soon());
    const auto stored = store(hosts);
    return !copied ? copied : !published ? published : stored;
  }

  Result<void> copy_connections(const std::vector<Client>& clients) {
    const ClientList list = to_text(clients, limits::attribute_value_bytes_max);
    if (list.left_out > 0 && !std::exchange(too_many_, true))
      call_.log().notice(
          "{} of {} clients do not fit into the list for the other nodes; if this node fails, they must wait for their "
          "own timeouts",
          list.left_out, clients.size());
    return connections_.publish(list.text, soon());
  }

  Result<void> store(const std::string& hosts) {
    if (hosts == stored_) return {};
    const auto written = write_file(hosts_file(call_, options_), hosts, true, 0600);
    if (written) stored_ = hosts;
    return written;
  }

  const Options& options_;
  Call call_;  // has its own log
  const bool shares_connections_ = crmd_called(call_.environment());
  SharedList connections_{call_.environment(), "clients-of-" + place_name(options_)};
  SharedList shared_hosts_{call_.environment(), hosts_name(options_)};
  std::vector<SessionSource> databases_;
  std::vector<net::LocalAddress> local_;
  ClientHosts hosts_;
  std::string stored_ = stored_hosts(call_, options_);
  std::string own_hosts_ = stored_;  // from the last time that this node had the address
  std::deque<Client> unswept_;       // each with the next port to notify
  bool awaits_hosts_ = true, warned_ = false, too_many_ = false;
  std::mutex mutex_;
  std::condition_variable_any wake_;
};

}  // namespace

std::jthread start_tickler(const Place& at) {
  if (manager_of(at.call.environment()).empty() || at.options.lvs) return {};
  return std::jthread([tickler = std::make_shared<Tickler>(at)](const std::stop_token& stop) { tickler->run(stop); });
}

/// A stop must not write to a disk, which may hang.
void report_clients_notified(const Place& at) {
  const auto databases = session_sources(at.call.paths());
  if (tracks_hosts(at.call, at.options) && databases && !databases->empty()) publish_hosts(at, all_notified, true);
}

void hand_over_client_hosts(const Place& at) {
  if (!tracks_hosts(at.call, at.options)) return;
  if (const std::string hosts = stored_hosts(at.call, at.options); !hosts.empty()) publish_hosts(at, hosts, false);
}

}  // namespace systole::agents::ipaddr
