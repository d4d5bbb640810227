// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/IPaddr/helper.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/netlink.h>
#include <poll.h>
#include <sched.h>
#include <unistd.h>
#include <climits>
#include <cstdio>
#include <memory>
#include <thread>
#include "agents/kit/attributes.hpp"
#include "agents/kit/manager.hpp"
#include "agents/kit/resident.hpp"
#include "agents/ocf/IPaddr/rtnl.hpp"
#include "agents/ocf/IPaddr/tickler.hpp"
#include "common/base/names.hpp"
#include "common/os/accounts.hpp"
#include "common/os/capabilities.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::agents::ipaddr {
namespace {

constexpr Duration kernel_timeout = 2s, echo_round = 2s;
constexpr std::size_t neighbours_max = 256;  // notified separately; more would flood a large network

std::string helper_file(const Place& at, std::string_view kind) {
  return fmt::format("{}/systole-IPaddr-{}.{}", at.call.paths().state, place_name(at.options), kind);
}

std::string helper_pid_file(const Place& at) {
  return helper_file(at, "pid");
}

/// crmd's socket belongs to the group haclient, if that is in the files. Pacemaker gives its shared memory to that
/// group only for a client whose real user is not root.
bool join_clients_of(std::string_view manager) {
  const auto clients = local_group_id("haclient");
  if (clients && ::setgroups(1, &*clients) != 0) return false;
  if (manager == "crmd") return true;
  const auto user = local_user_id("hacluster");
  return clients && user && ::setresuid(*user, 0, 0) == 0;
}

Result<void> drop_rights(const Call& call, const Options& options) {
  std::vector<int> kept{CAP_NET_RAW, CAP_NET_ADMIN};
  if (!options.network_namespace.empty()) kept.push_back(CAP_SYS_ADMIN);  // it leaves that to call the manager
  if (const auto manager = manager_of(call.environment()); !manager.empty() && !join_clients_of(manager))
    kept.push_back(CAP_DAC_OVERRIDE);
  return keep_capabilities(kept, true);
}

/// The loop of the helper process. Resident makes the decisions.
class Helper {
 public:
  Helper(const Place& at, std::vector<Duration> announcements, Time begin)
      : at_(at), resident_(at.options, std::move(announcements), begin), state_file_(helper_file(at, "state")) {
    if (at.options.check_reachable && !at.options.lvs && !manager_of(at.call.environment()).empty())
      next_round_ = boot_time() + echo_round;
  }

  int run() {
    auto changes = Changes::open(at_.options.ip.family);
    if (!changes) return 1;
    write_state();
    const std::jthread tickler = start_tickler(at_);
    ResidentEvent event = check_address();  // finds changes from before the socket was open
    for (;;) {
      const ResidentEffects effects = resident_.step(boot_time(), event);
      event = act(effects);
      if (effects.end || replaced_) return leave();
      if (event.announced) continue;
      wait(*changes);
      if (changes->drain()) {
        event = check_address();
      } else if (link_) {
        event.heard = link_->hear();
      }
      if (boot_time() >= next_round_) event.echoes = ping_nodes();
    }
  }

 private:
  ResidentEvent check_address() {
    ResidentEvent event;
    const auto seen = observe(at_.options, false, boot_time() + kernel_timeout);
    if (!seen) return event;  // no verdict without facts
    const auto there = served(at_.options, seen->facts);
    event.verdict = seen->verdict;
    event.there = !there.empty();
    if (there.empty()) return event;
    const Interface& nic = *seen->facts.interface(there.front().index);
    const auto own = own_macs(seen->facts);
    if (!nic.speaks_arp() || (link_ && nic.mac == nic_.mac && nic.index == nic_.index && own == own_)) return event;
    auto link = LinkSocket::open(nic, at_.options.ip, own);
    if (!link) return event;
    link_.emplace(std::move(*link));
    nic_ = nic;
    own_ = own;
    return event;
  }

  /// Ends the present round, and begins the next one.
  std::optional<Echoes> ping_nodes() {
    next_round_ = boot_time() + echo_round;
    const auto echoes = round_ ? std::optional(round_->answers()) : std::nullopt;
    round_.reset();
    read_published();
    const auto configuration =
        read_file(crmd_called(at_.call.environment()) ? "/etc/systole/cluster.conf" : "/etc/corosync/corosync.conf");
    const auto seen = observe(at_.options, false, boot_time() + kernel_timeout);
    // A packet from the address could take it away from its rightful owner.
    if (!configuration || !seen || seen->verdict.code != OcfCode::ok || resident_.state().conflict) return echoes;
    std::vector<Ip> nodes = nodes_in(*configuration);
    nodes.insert(nodes.end(), published_.begin(), published_.end());
    if (const auto there = served(at_.options, seen->facts); !there.empty())
      round_.emplace(there.front(), seen->facts, nodes);
    return echoes;
  }

  /// crmd knows the nodes' addresses on all interfaces. After a failed read, the last ones remain.
  void read_published() {
    if (!crmd_called(at_.call.environment()) || boot_time() < next_read_) return;
    const auto all = Attributes(at_.call.environment()).everywhere(addresses_attribute, boot_time() + 1s);
    next_read_ = boot_time() + (all ? 30s : 10s);
    if (!all) return;
    published_.clear();
    for (const auto& [node, value] : *all)
      for (const Ip& ip : published_in(value)) published_.push_back(ip);
  }

  ResidentEvent act(const ResidentEffects& effects) {
    ResidentEvent event;
    if (effects.probe && link_) static_cast<void>(link_->probe());
    if (effects.announce) event.announced = announce();
    if (effects.write) write_state();
    if (effects.report) report();
    return event;
  }

  std::string announce() {
    // Check again immediately before: announcing an address that has left would take it away from its next owner.
    const auto seen = observe(at_.options, false, boot_time() + kernel_timeout);
    if (!link_ || !seen || served(at_.options, seen->facts).empty()) return {};
    auto route = net::Netlink::open(NETLINK_ROUTE, boot_time() + kernel_timeout);
    if (!route) return route.error().what;
    const auto sent = announce_once(*link_, *route, nic_, at_.options.ip.family);
    return sent ? std::string() : sent.error().what;
  }

  void write_state() {
    const auto written = write_file(state_file_, to_text(resident_.state()));
    if (!written) at_.call.log().warning("{}; monitor will not report address conflicts", written.error().what);
  }

  void report() {
    const Verdict verdict = judge_state(resident_.state(), at_.options);
    at_.call.log().error("{}", verdict.why);
    if (!at_.options.report_faults) return;
    at_.net.step_out();
    const auto reported = report_failure(at_.call);
    at_.net.step_in();
    if (!reported) at_.call.log().warning("{}; the next monitor will report it", reported.error().what);
    replaced_ = reported && *reported == Managed::replaced;
  }

  /// Removes the helper's files, because no stop will do it.
  int leave() const {
    const auto known = read_file(helper_pid_file(at_));
    const auto named = known ? parse_process_id(*known) : std::nullopt;
    if (!named || named->pid != ::getpid()) return 0;  // the files belong to a successor
    ::unlink(state_file_.c_str());
    ::unlink(helper_pid_file(at_).c_str());
    return 0;
  }

  void wait(const Changes& changes) {
    std::array<pollfd, 2> events{{{changes.fd(), POLLIN, 0}, {link_ ? link_->fd() : -1, POLLIN, 0}}};
    static_cast<void>(::poll(events.data(), events.size(), poll_ms(std::min(resident_.wake_at(), next_round_))));
  }

  Place at_;
  Resident resident_;
  std::string state_file_;
  std::optional<LinkSocket> link_;
  Interface nic_;
  std::vector<Mac> own_;
  std::optional<EchoRound> round_;
  std::vector<Ip> published_;
  Time next_round_ = never, next_read_{};
  bool replaced_ = false;  // another agent manages the resource now
};

}  // namespace

Result<Observation> observe(const Options& options, bool probe, Time deadline) {
  auto route = net::Netlink::open(NETLINK_ROUTE, deadline);
  if (!route) return route.error();
  auto facts = gather_facts(*route, options.ip.family, Depth::addresses);
  // Routes matter only if the address is missing, because they explain why.
  if (facts && !probe && served(options, *facts).empty()) {
    facts = gather_facts(*route, options.ip.family, Depth::routes);
  }
  if (!facts) return facts.error();
  Verdict verdict = judge_monitor(options, *facts, probe);
  return Observation{std::move(*facts), std::move(verdict)};
}

std::string place_name(const Options& options) {
  const std::string& net = options.network_namespace;
  return fmt::format("{}{}{}", to_text(options.ip), net.empty() ? "" : "@", net);
}

Result<void> launch_helper(const Place& at, std::vector<Duration> announcements, Time begin) {
  if (auto made = make_folder(at.call.paths().state); !made) return made;
  if (auto ended = end_helper(at); !ended) return ended;
  at.net.step_out();
  const auto child = launch_resident(at.call, "helper", helper_pid_file(at), [&](Call& call) {
    // Enter the namespace again, because the parent's descriptors are closed here.
    const auto net = NetworkNamespace::enter(at.options.network_namespace);
    if (!net) return 1;
    if (const auto dropped = drop_rights(call, at.options); !dropped) call.log().warning("{}", dropped.error().what);
    return Helper({call, at.options, *net}, announcements, begin).run();
  });
  at.net.step_in();
  if (!child) return child.error();
  return {};
}

Result<void> end_helper(const Place& at) {
  const auto known = read_file(helper_pid_file(at));
  const auto helper = known ? parse_process_id(*known) : std::nullopt;
  if (auto ended = end_background(helper_pid_file(at)); !ended) return ended;
  const std::string state = helper_file(at, "state");
  // The helper may have been killed while it wrote the file.
  if (helper) static_cast<void>(::unlink(temporary_of(state, helper->pid).c_str()));
  static_cast<void>(::unlink(state.c_str()));
  return {};
}

bool has_helper_of_other_manager(const Place& at) {
  return has_other_manager(at.call, helper_pid_file(at));
}

std::optional<ResidentState> helper_state(const Place& at) {
  if (!find_background(helper_pid_file(at))) return std::nullopt;
  const auto state = read_file(helper_file(at, "state"));
  return state ? parse_resident_state(*state) : ResidentState{};
}

Result<void> announce_once(LinkSocket& link, net::Netlink& route, const Interface& nic, IpFamily family) {
  if (auto sent = link.announce(); !sent) return sent;
  auto neighbours = list_neighbours(route, family, nic.index);
  if (!neighbours) return neighbours.error();
  if (neighbours->size() > neighbours_max) neighbours->resize(neighbours_max);
  return link.announce_to(*neighbours);
}

// See setns(2).

Result<NetworkNamespace> NetworkNamespace::enter(const std::string& name) {
  NetworkNamespace here;
  if (name.empty()) return here;
  here.home_.reset(::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC));
  // Errc::not_found would say that the named namespace does not exist, and with it the address.
  if (!here.home_) return Error{Errc::io, errno_error("open /proc/self/ns/net").what};
  const std::string path = "/run/netns/" + name;
  here.inside_.reset(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!here.inside_) return errno_error(fmt::format("network namespace '{}' ({})", name, path));
  if (::setns(here.inside_.get(), CLONE_NEWNET) != 0)
    return errno_error(fmt::format("enter network namespace '{}'", name));
  return here;
}

void NetworkNamespace::step_out() const {
  if (home_) ensure(::setns(home_.get(), CLONE_NEWNET) == 0);
}

void NetworkNamespace::step_in() const {
  if (inside_) ensure(::setns(inside_.get(), CLONE_NEWNET) == 0);
}

}  // namespace systole::agents::ipaddr
