// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces the connection for a copy, and the tools at its ends. Donor and joiner meet in the joiner's Machine.
#include <fmt/format.h>

#include "agents/mysql/copy/copy_channel.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/workers/port_filter.hpp"
#include "tests/sim/agent/world.hpp"

namespace systole::net {

TlsChannel::TlsChannel(ssl_ctx_st*, Fd, Address peer, std::vector<PresharedKey>) : peer_(std::move(peer)) {}
void TlsChannel::Free::operator()(ssl_st*) const noexcept {}

Result<TlsChannel> TlsChannel::connect(const Address& to, const PresharedKey&, Deadline) {
  return TlsChannel(nullptr, {}, to, {});
}

}  // namespace systole::net

namespace systole::mysql {

using sim_database::current;
using sim_database::Machine;

void EphemeralKey::Free::operator()(evp_pkey_st*) const noexcept {}

Result<EphemeralKey> EphemeralKey::generate() {
  EphemeralKey half;
  half.shown_ = std::to_string(current->world().dice_.below(1'000'000'000));
  return half;
}

Result<net::PresharedKey> EphemeralKey::derive(std::string_view other, std::string_view secret) const {
  const std::string theirs(other);
  return net::PresharedKey{fmt::format("{} {} {}", std::min(shown_, theirs), std::max(shown_, theirs), secret)};
}

Result<CopyListener> listen_for_copy(const std::string&, unsigned port) {
  current->machine().transfer = {};
  return CopyListener{{}, port};
}

// The simulated network has no strangers.

Result<void> announce_sources(const agents::Call&, const std::vector<std::string>&) {
  return {};
}

Result<void> admit_nodes(const agents::Call&, const Fd&, const std::string&) {
  return {};
}

void PortFilter::step(const std::vector<std::string>&, bool) {}

Result<IncomingCopy> accept_copy(const Fd&, const Settings&, const net::PresharedKey& key, Deadline deadline,
                                 const std::function<void()>&) {
  Machine::Transfer& transfer = current->machine().transfer;
  for (transfer.key = key.identity; transfer.donor == 0;)
    if (!pause_for(50ms, deadline.at())) return Error{Errc::timeout, "no caller has shown the key"};
  return IncomingCopy{};
}

/// The port of the channel's peer is the joiner's node.
Result<net::TlsChannel> connect_for_copy(const std::string& host, unsigned, const net::PresharedKey& key,
                                         Deadline deadline) {
  sim_database::AgentWorld& world = current->world();
  const int joiner = world.index_of(host);
  Machine::Transfer& transfer = world.machine(joiner).transfer;
  const auto is_linked = [&] { return world.replicates(current->node(), joiner); };
  const auto listens = [&] { return world.runs(joiner, "repair") || world.runs(joiner, "replacement"); };
  while (!is_linked() || (listens() && transfer.key.empty()))
    if (!pause_for(50ms, deadline.at())) return Error{Errc::timeout, "no answer"};
  if (!listens() || transfer.key != key.identity) return Error{Errc::not_connected, "refused"};
  transfer.donor = current->pid();
  net::Address address;
  address.port = static_cast<std::uint16_t>(joiner);
  return net::TlsChannel::connect(address, key, deadline);
}

Result<void> send_copy(net::TlsChannel& channel, const Settings&, const CopyHead& head, const std::string&,
                       const std::function<void()>& while_silent) {
  Machine::Transfer& transfer = current->world().machine(channel.peer().port).transfer;
  const sim_database::Server& server = current->database();
  transfer.head = head;
  current->sleep(current->world().ms(100, 6000));
  for (; server.alive && server.is_locked; current->sleep(500ms)) while_silent();
  if (transfer.donor != current->pid()) return Error{Errc::io, "the joiner has closed the connection"};
  return current->perform(sim_database::Process::Port::server, "mariadb-backup", never, [&] {
    const auto end = server.log.begin() + static_cast<std::ptrdiff_t>(server.committed);
    transfer.copy = {{{server.log.begin(), end}, server.log_begin}, server.tables};
  });
}

Result<std::uint64_t> receive_copy(IncomingCopy&, const Settings&, const std::string& folder, const CopyWatch& watch) {
  Machine& machine = current->machine();
  const Machine::Transfer& transfer = machine.transfer;
  const auto is_connected = [&] { return current->world().find(transfer.donor) != nullptr; };
  while (!transfer.head && is_connected()) current->sleep(50ms);
  if (const auto admitted = transfer.head ? watch.begin(*transfer.head) : Result<void>(); !admitted)
    return admitted.error();
  for (; !transfer.copy && is_connected(); current->sleep(1s)) watch.progress(0);
  if (!transfer.copy) return Error{Errc::io, "the donor has closed the connection"};
  const int number = static_cast<int>(machine.copies.size()) + 1;
  machine.copies[number] = *transfer.copy;
  machine.write_database(folder, number, transfer.copy->tables);
  return transfer.head->bytes;
}

/// A position in a binary log is an index of Server::log.
Result<Coordinates> place_of_backup(const Settings&, const std::string&) {
  return Coordinates{"mysql-bin.000001", current->machine().copies.rbegin()->second.log.size()};
}

Result<void> copy_locally(const Settings&, const std::string&, const std::string&, Time) {
  return Error{Errc::invalid, "backups are not simulated"};
}

Result<void> prepare_copy(const Settings&, const std::string&, Time deadline) {
  return current->perform(sim_database::Process::Port::host, "mariadb-backup --prepare", deadline, [] {});
}

Result<std::string> obstacle_to_copy(const Settings&) {
  return std::string();
}

Result<std::uint64_t> size_of_database(const Settings&) {
  return std::uint64_t{1} << 20;
}

}  // namespace systole::mysql
