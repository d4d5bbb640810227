// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/port_filter.hpp"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/server/server_sockets.hpp"
#include "agents/mysql/sql/connection.hpp"
#include "common/base/text.hpp"
#include "common/net/source_filter.hpp"
#include "common/net/tcp.hpp"
#include "common/os/child.hpp"

namespace systole::mysql {
namespace {

constexpr Duration manager_timeout = 5s, resolver_timeout = 1s;
constexpr std::size_t sources_max = 8;  // earlier ones are kept, so that a route that flaps does not change the CIB

struct Node {
  std::string host;
  std::vector<std::string> addresses, sources;  // no addresses: the host does not resolve
};
using Nodes = std::map<std::string, Node>;

/// Removes comments, CDATA and processing instructions, in which anything can look like an element.
std::string only_elements(std::string_view xml) {
  std::string kept;
  while (!xml.empty()) {
    const std::string_view end = xml.starts_with("<!--")  ? "-->"
                                 : xml.starts_with("<![") ? "]]>"
                                 : xml.starts_with("<?")  ? "?>"
                                                          : "";
    const std::string_view part = xml.substr(0, end.empty() ? xml.find('<', 1) : xml.find(end, end.size() + 1));
    if (end.empty()) kept += part;
    xml.remove_prefix(part.size());
  }
  return kept;
}

Result<Nodes> read_nodes(const agents::Call& call) {
  const auto ran = run_program({"cibadmin", "--query", "--xpath", "/cib/configuration/nodes"}, call.environment(),
                               boot_time() + manager_timeout);
  if (!ran) return ran.error();
  if (ran->code != 0) return Error{Errc::io, fmt::format("cibadmin exited with {}: {}", ran->code, trim(ran->err))};
  Nodes nodes;
  std::string name;
  for (const std::string& element : split(only_elements(ran->out), '<')) {
    const auto field = [&](const std::string& key) { return between(element, " " + key + "=\"", "\"").value_or(""); };
    if (element.starts_with("node ")) name = field("uname");
    if (element.starts_with("node ")) nodes[name].host = name;
    if (!element.starts_with("nvpair ") || field("value").empty()) continue;
    if (field("name") == call.meta().resource() + "_mysql_master_IP") nodes[name].host = field("value");
    if (field("name") == sources_attribute(call.meta().resource())) nodes[name].sources = words(field("value"));
  }
  for (auto& [each, node] : nodes)
    if (auto found = sql::resolve(node.host, Deadline::in(resolver_timeout))) node.addresses = std::move(*found);
  return nodes;
}

/// A node that is alone changes nothing, because its configuration must not win over that of the others.
Result<void> announce(const agents::Call& call, Nodes nodes, const std::vector<std::string>& peers) {
  const agents::Attributes attributes(call.environment());
  const std::string self = attributes.local_node(boot_time() + manager_timeout);
  std::vector<std::string> sources = nodes[self].sources;
  for (const std::string& peer : peers)
    for (const std::string& address : nodes[peer].addresses)
      if (const std::string own = peer == self ? "" : net::address_towards(address);
          !own.empty() && !has(nodes[self].addresses, own) && !has(sources, own))
        sources.insert(sources.begin(), own);
  if (sources == nodes[self].sources) return {};
  if (sources.size() > sources_max) sources.resize(sources_max);
  return attributes.set_permanent(sources_attribute(call.meta().resource()), join(sources, " "), self,
                                  boot_time() + manager_timeout);
}

Result<void> admit(const agents::Call& call, Nodes nodes, const Fd& listener, const std::vector<std::string>& peers) {
  std::string all = "127.0.0.0/8 ::1 " + call.params().text("admitted_networks"), unknown;
  for (const auto& [name, node] : nodes)
    all += fmt::format(" {} {}", join(node.addresses, " "), join(node.sources, " "));
  for (const std::string& peer : peers)
    if (nodes[peer].addresses.empty()) unknown = peer;
  std::vector<net::Network> networks;
  for (const std::string& word : words(unknown.empty() ? all : "0.0.0.0/0 ::/0"))
    if (const auto network = net::parse_network(word)) networks.push_back(*network);
  const auto attached = net::admit_only(listener, networks);
  if (!attached || unknown.empty()) return attached;
  return Error{Errc::not_found,
               fmt::format("the address of {} does not resolve, so all callers are admitted", unknown)};
}

/// Returns the numbers of the sockets that listen at the port.
Result<std::string> filter_server(const agents::Call& call, pid_t server, unsigned port,
                                  const std::vector<std::string>& peers) {
  const auto nodes = read_nodes(call);
  const auto numbers = nodes ? sockets_of(server) : nodes.error();
  if (!numbers) return numbers.error();
  std::string found;
  Result<void> filtered;
  for (const int number : *numbers) {
    const Fd socket = borrow_socket(server, number);
    if (!socket && errno != EBADF) filtered = errno_error("cannot get the sockets of the server");
    int listens = 0;
    socklen_t size = sizeof listens;
    ::getsockopt(socket.get(), SOL_SOCKET, SO_ACCEPTCONN, &listens, &size);
    if (listens == 0 || net::own_address(socket.get()).port != port) continue;
    if (const auto admitted = admit(call, *nodes, socket, peers); !admitted) filtered = admitted;
    found += fmt::format(" {}", number);
  }
  if (const auto announced = announce(call, *nodes, peers); !announced) return announced.error();
  const auto wanted = words(call.params().text("admitted_networks"));
  if (!filtered && !(has(wanted, "0.0.0.0/0") && has(wanted, "::/0"))) return filtered.error();
  return found;
}

}  // namespace

Result<void> announce_sources(const agents::Call& call, const std::vector<std::string>& peers) {
  const auto nodes = read_nodes(call);
  return nodes ? announce(call, *nodes, peers) : nodes.error();
}

Result<void> admit_nodes(const agents::Call& call, const Fd& listener, const std::string& peer) {
  const auto nodes = read_nodes(call);
  return nodes ? admit(call, *nodes, listener, {peer}) : nodes.error();
}

void PortFilter::step(const std::vector<std::string>& peers, bool is_cut_off) {
  if (const auto answer = worker_.answer()) {
    const std::string text = *answer ? **answer : "!" + answer->error().what;
    failures_ = text.starts_with('!') ? failures_ + 1 : 0;
    if (failures_ == 0)
      listeners_ = words(text);
    else
      failure_ = fmt::format("TCP port {} cannot be limited to the nodes: {}", port_, text.substr(1));
  }
  const Time now = boot_time();
  if (port_ == 0 || worker_.is_busy() || now < not_before_) return;
  std::uint32_t dropped = 0;
  for (const std::string& number : listeners_)
    dropped += net::dropped_packets(borrow_socket(server_, parse_int<int>(number).value_or(-1)));
  if (dropped == dropped_ && peers == peers_ && failures_ == 0 && !is_cut_off && now < due_) return;
  not_before_ = now + (lasting_failure().empty() ? 2s : 10s);
  due_ = now + 1min;
  dropped_ = dropped;
  peers_ = peers;
  worker_.run([this] {
    const auto found = filter_server(call_, server_, port_, peers_);
    return found ? *found : "!" + found.error().what;
  });
}

}  // namespace systole::mysql
