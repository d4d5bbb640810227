// SPDX-License-Identifier: GPL-2.0-or-later
// If a tool of the cluster fails, this is usually only logged, and the next monitor tries again: the operation of a
// healthy server must not fail because an attribute could not be set.
#include "agents/ocf/mysql/cluster.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <cerrno>
#include <string>
#include "agents/kit/attributes.hpp"
#include "agents/mysql/record/own_copy.hpp"
#include "agents/mysql/record/shared_record.hpp"
#include "agents/ocf/mysql/helper.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/net/tcp.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

// A permanent node attribute holds the address at which the other nodes reach this node's database server. These
// functions help to update it when the machine gets another address.
// Connecting a datagram socket sends nothing, but makes the kernel choose the source address.

/// Applies bind(2) or connect(2) to a new datagram socket. On failure, the socket is empty and errno says why.
Fd datagram_socket(int (*call)(int, const sockaddr*, socklen_t), const std::string& host, std::uint16_t port) {
  errno = EINVAL;
  const auto address = net::parse_address(host);
  if (!address) return {};
  const auto to = net::SocketAddress::of({address->ip, address->zone, port});
  if (!to) return {};
  Fd socket(::socket(to->storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return socket && call(socket.get(), to->get(), to->size) == 0 ? std::move(socket) : Fd();
}

/// Returns whether this machine does not have the address. False for a host name.
bool is_foreign_address(const std::string& address) {
  return !datagram_socket(::bind, address, 0) && errno == EADDRNOTAVAIL;
}

/// Returns the source address that this machine uses towards `peer`; "" if there is no route or `peer` is this machine.
std::string address_towards(const std::string& peer) {
  constexpr std::uint16_t discard_port = 9;
  const Fd socket = datagram_socket(::connect, peer, discard_port);
  if (!socket) return {};
  net::Address own = net::own_address(socket.get());
  own.port = 0;
  return to_text(own) == peer ? std::string{} : to_text(own);
}

constexpr std::int64_t memo_is_old_s = 300;
constexpr Duration lock_timeout = 500ms;

/// The manager adds up the fail counts of all operations. This one belongs to none, so no other result changes it. It
/// expires with the others unless it is removed.
std::string fail_count(const agents::Call& call) {
  return fmt::format("fail-count-{}#takeover_0", call.meta().resource());
}

bool can_take_over(const DatabaseFacts& facts, const std::string& resource) {
  const auto replica = facts.notices.find(facts.record.in_sync);
  return replica != facts.notices.end() && replica->second.kind == Notice::Kind::replica &&
         replica->second.behind_s == 0 && !obstacle_to_takeover(facts, resource, facts.record.in_sync);
}

}  // namespace

std::int64_t boot_seconds() {
  return std::chrono::duration_cast<std::chrono::seconds>(boot_time().time_since_epoch()).count();
}

std::string to_text(const Memo& memo) {
  return fmt::format(
      "score={}\nreadable={}\npublished={}\ntakeover={}\nsent={}\nprimary_host={}\nprimary_port={}\nwritable={}"
      "\nevents={}\ncopies={}\ncopied={}\ncopied_epoch={}\n",
      memo.score, memo.readable, memo.published, memo.takeover, memo.sent_s, memo.primary_host, memo.primary_port,
      memo.writable, memo.events, memo.copies.count, memo.copies.last_s, memo.copies.epoch);
}

Memo parse_memo(std::string_view text) {
  Memo memo;
  for (const std::string& line : split(text, '\n')) {
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos) continue;
    const std::string key = line.substr(0, equals), value = line.substr(equals + 1);
    if (key == "score") memo.score = value;
    if (key == "readable") memo.readable = value;
    if (key == "published") memo.published = value;
    if (key == "takeover") memo.takeover = value;
    if (key == "sent") memo.sent_s = parse_int<std::int64_t>(value).value_or(0);
    if (key == "primary_host") memo.primary_host = value;
    if (key == "primary_port") memo.primary_port = parse_int<unsigned>(value).value_or(0);
    if (key == "writable") memo.writable = value;
    if (key == "events") memo.events = value;
    if (key == "copies") memo.copies.count = parse_int<unsigned>(value).value_or(0);
    if (key == "copied") memo.copies.last_s = parse_int<std::int64_t>(value).value_or(0);
    if (key == "copied_epoch") memo.copies.epoch = parse_int<std::uint64_t>(value).value_or(0);
  }
  return memo;
}

Cluster::Cluster(agents::Call& call, const Settings& settings)
    : call_(call),
      settings_(settings),
      attributes_(call.environment()),
      resource_(call.meta().resource()),
      memo_path_(fmt::format("{}/systole-mysql-{}.memo", call.paths().state, resource_)) {
  if (const auto text = read_file(memo_path_)) memo_ = parse_memo(*text);
}

void Cluster::remember(const std::function<void(Memo&)>& change) {
  const Result<void> folder = make_folder(call_.paths().state);
  // A process that is frozen while it has the lock must not block the operations, so they continue without it.
  const Fd lock(::open(call_.paths().state.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const Time end = boot_time() + lock_timeout;
  while (lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK && pause_for(1ms, end)) continue;
  if (const auto text = read_file(memo_path_)) memo_ = parse_memo(*text);
  change(memo_);
  const Result<void> saved = folder ? write_file(memo_path_, to_text(memo_)) : folder;
  if (!saved) call_.log().warning("the memo could not be kept: {}", saved.error().what);
}

namespace {

std::string identity_of(const ServerProcess& process) {
  const auto id = identify(process.pid());
  return id ? std::string(trim(to_text(*id))) : std::string{};
}

}  // namespace

void Cluster::note_role(const ServerProcess& process, bool promoted) {
  std::string writable = promoted ? identity_of(process) : std::string{};
  if (writable == memo_.writable) return;
  remember([&](Memo& memo) { memo.writable = std::move(writable); });
}

bool Cluster::was_promoted(const ServerProcess& process) const {
  return !memo_.writable.empty() && memo_.writable == identity_of(process);
}

Time Cluster::tool_deadline() const {
  return Deadline(call_.deadline()).within(5s).at();
}

void Cluster::publish_score(std::optional<int> score, bool insist) {
  const std::string wanted = score ? std::to_string(*score) : std::string{};
  if (wanted == memo_.score && !insist) return;
  const Result<void> sent =
      score ? attributes_.set_promotion(Score{*score}, tool_deadline()) : attributes_.delete_promotion(tool_deadline());
  if (sent) {
    remember([&](Memo& memo) { memo.score = wanted; });
  } else {
    call_.log().warning("the promotion score could not be set: {}", sent.error().what);
  }
}

bool Cluster::is_time_to_repeat() const {
  return boot_seconds() - memo_.sent_s > memo_is_old_s;
}

void Cluster::publish(const Verdict& verdict, bool insist) {
  const bool again = insist || is_time_to_repeat();
  if (again) remember([](Memo& memo) { memo.sent_s = boot_seconds(); });
  if (!settings_.keeps_record()) publish_score(verdict.score, again);
  publish_readable(verdict.readable, again);
}

void Cluster::publish_readable(bool may_read, bool insist) {
  const std::string readable = may_read ? "1" : "0";
  if (readable == memo_.readable && !insist) return;
  if (const auto sent = attributes_.set_transient(settings_.reader_attribute, readable, {}, tool_deadline()); sent) {
    remember([&](Memo& memo) { memo.readable = readable; });
  } else {
    call_.log().warning("{} could not be set: {}", settings_.reader_attribute, sent.error().what);
  }
}

void Cluster::publish_primary() {
  if (!memo_.published.empty()) return;
  const std::string address = address_of(self());
  const std::string name = primary_property(resource_);
  std::string text = address;
  if (memo_.takeover.starts_with(address + "|")) text = memo_.takeover;
  // The published text may contain a takeover position that the memo no longer has. Keep it.
  if (text == address) {
    const auto there = published_text();
    if (!there) return call_.log().warning("{} could not be read: {}", name, there.error().what);
    if (there->starts_with(address + "|")) text = *there;
  }
  if (const auto sent = attributes_.set_property(name, text, std::string(replication_properties), tool_deadline());
      sent) {
    remember([&](Memo& memo) { memo.published = address; });
  } else {
    call_.log().warning("{} could not be set: {}", name, sent.error().what);
  }
}

void Cluster::publish_takeover(const Takeover& takeover) {
  remember([&](Memo& memo) {
    memo.takeover = to_text(takeover);
    memo.published.clear();
  });
  publish_primary();
}

void Cluster::withdraw() {
  if (!settings_.keeps_record()) {
    if (!memo_.score.empty()) publish_score(std::nullopt);
  } else if (const auto own = own_copy(); own && own->primary != self()) {
    // A node that the record names as the primary keeps its score. Its server resumes as the primary at the next start,
    // which commits transactions that were never acknowledged. If another node were promoted meanwhile, it would lack
    // them.
    publish_score(std::nullopt, true);
  }
  if (memo_.readable == "1") publish_readable(false);
  Memo rest{};
  rest.copies = memo_.copies;  // each copy stops the server
  if (to_text(memo_) != to_text(rest)) remember([&](Memo& memo) { memo = rest; });
}

void Cluster::set_score_of(const std::string& node, int score) {
  const std::string name = fmt::format("master-{}", resource_);
  if (const auto sent = attributes_.set_transient(name, std::to_string(score), node, tool_deadline()); !sent)
    call_.log().warning("the promotion score of {} could not be set: {}", node, sent.error().what);
}

void Cluster::prefer(const std::string& node) {
  publish_score(score_lagging);
  set_score_of(node, score_preferred);
}

Result<void> Cluster::publish_tls(const TlsOffer& offer) {
  return attributes_.set_private(settings_.peers.attribute(), to_text(offer), {}, tool_deadline());
}

Result<void> Cluster::learn_tls(const std::string& host) {
  const auto learned = settings_.peers.learn(attributes_, tool_deadline());
  if (settings_.tls.is_used() || settings_.peers.knows(host)) return {};
  return Error{Errc::not_connected, fmt::format("the server at {} has not published its certificate yet{}", host,
                                                learned ? "" : ": " + learned.error().what)};
}

void Cluster::learn_missing_tls(const std::set<std::string>& hosts) {
  for (const std::string& host : hosts) {
    if (settings_.tls.is_used() || settings_.peers.knows(host)) continue;
    if (const auto known = learn_tls(host); !known) call_.log().info("{}", known.error().what);
    return;  // the others are known now, too, or have announced nothing
  }
}

const std::string& Cluster::self() {
  if (self_.empty()) self_ = attributes_.local_node(tool_deadline());
  return self_;
}

Result<Record> Cluster::own_copy() const {
  return OwnCopy(call_.paths(), resource_).read();
}

bool Cluster::has_authoritative_data(Time deadline) {
  if (!settings_.keeps_record()) return false;
  const auto own = own_copy();
  if (!own || own->primary != self()) return !own;
  const auto shared = SharedRecord(call_.environment(), call_.log(), resource_).read(deadline);
  return !shared || !is_newer(*shared, *own);
}

std::vector<std::string> Cluster::live_others() {
  std::vector<std::string> nodes;
  const agents::Meta& meta = call_.meta();
  for (const std::string_view what : {"active", "promoted", "unpromoted"})
    for (const std::string& node : meta.notify_nodes(what))
      if (!has(nodes, node)) nodes.push_back(node);
  if (nodes.empty()) return nodes;
  const std::vector<std::string> stopping = meta.notify_nodes("stop");
  std::erase_if(nodes, [&](const std::string& node) { return node == self() || has(stopping, node); });
  return nodes;
}

std::string Cluster::primary_elsewhere() {
  const std::vector<std::string> demoted = call_.meta().notify_nodes("demote");
  for (const std::string& node : call_.meta().notify_nodes("promoted"))
    if (node != self() && !has(demoted, node)) return node;
  for (const std::string& node : call_.meta().notify_nodes("promote"))
    if (node != self()) return node;
  return {};
}

std::string Cluster::address_of(const std::string& node) {
  const auto address = attributes_.permanent(resource_ + "_mysql_master_IP", node, tool_deadline());
  if (address) addresses_[node] = *address;
  if (!address && address.error().code == Errc::not_found) addresses_[node].clear();
  const auto known = addresses_.find(node);
  return known != addresses_.end() && !known->second.empty() ? known->second : node;
}

std::string Cluster::own_address() {
  const auto known = addresses_.find(self());
  if (known == addresses_.end()) return address_of(self());
  return known->second.empty() ? self() : known->second;
}

bool Cluster::has_lost_address() {
  // Ask the cluster only if the known address is not on this machine. An administrator may have corrected the
  // attribute.
  if (const auto known = addresses_.find(self()); known != addresses_.end() && !is_foreign_address(known->second))
    return false;
  return is_foreign_address(address_of(self()));
}

void Cluster::renew_address(const std::vector<std::string>& others) {
  const std::string name = resource_ + "_mysql_master_IP", before = address_of(self());
  for (const std::string& node : others) {
    const std::string now = node == self() ? std::string{} : address_towards(address_of(node));
    if (now.empty() || now == before) continue;
    const auto set = attributes_.set_permanent(name, now, self(), tool_deadline());
    if (!set) return call_.log().warning("{} could not be set: {}", name, set.error().what);
    call_.log().notice("this machine no longer has the address {}: from now on, its database is reached at {}", before,
                       now);
    addresses_[self()] = now;
    return;
  }
}

Result<std::string> Cluster::published_primary() {
  const auto value = published_text();
  if (!value) return value;
  return value->substr(0, value->find('|'));  // followed by |file|position, also from the shell agent
}

Result<std::string> Cluster::published_text() {
  auto value = attributes_.property(primary_property(resource_), std::string(replication_properties), tool_deadline());
  if (!value && value.error().code == Errc::not_found) return std::string{};
  return value;
}

Result<ClusterFacts> Cluster::cluster_facts() {
  const auto published = published_text();
  if (!published) return published.error();
  return ClusterFacts{.self = address_of(self()), .published = *published};
}

Result<bool> Cluster::kept_events(bool configured) {
  const auto kept =
      attributes_.property(events_property(resource_), std::string(replication_properties), tool_deadline());
  if (!kept && kept.error().code != Errc::not_found) return kept.error();
  return kept && !kept->empty() ? *kept == "on" : configured;
}

Result<void> Cluster::keep_events(bool run) {
  return attributes_.set_property(events_property(resource_), run ? "on" : "off", std::string(replication_properties),
                                  tool_deadline());
}

void Cluster::publish_progress(const std::string& text) {
  // The attribute is private, so only the attribute daemon stores it. A value in the CIB would make the cluster manager
  // recompute the transition that this operation belongs to.
  const auto ran = run_program({"attrd_updater", "-p", "-n", resource_ + "-history", "-U", text}, call_.environment(),
                               tool_deadline());
  if (!ran) {
    call_.log().warning("the position of the received transactions could not be published: {}", ran.error().what);
  } else if (ran->code != 0) {
    call_.log().warning("the position of the received transactions could not be published: attrd_updater: {}",
                        trim(ran->err));
  }
}

Result<std::vector<std::pair<std::string, std::string>>> Cluster::progress_of(const std::vector<std::string>& nodes) {
  std::vector<std::pair<std::string, std::string>> found;
  if (nodes.empty()) return found;
  const auto all = attributes_.everywhere(resource_ + "-history", tool_deadline());
  if (!all && all.error().code != Errc::not_found) return all.error();
  for (const std::string& node : nodes)
    if (all && all->contains(node)) found.emplace_back(node, all->at(node));
  return found;
}

// This decides only where the database runs next. Whether that node has every acknowledged write is checked again when
// it is promoted.

void step_aside(agents::Call& call, const Settings& settings, Cluster& cluster) {
  const auto record = cluster.own_copy();
  if (!settings.keeps_record() || !record || record->primary != cluster.self() || record->in_sync.empty()) return;
  const SharedRecord shared(call.environment(), call.log(), call.meta().resource());
  const Time deadline = Deadline(call.deadline()).within(tool_timeout).at();
  const auto facts = shared.facts(*record, deadline);
  if (!facts || !can_take_over(*facts, call.meta().resource())) return;
  const auto set =
      agents::Attributes(call.environment()).set_transient(fail_count(call), "INFINITY", cluster.self(), deadline);
  if (!set) return call.log().warning("restarting the server here: {}", set.error().what);
  call.log().notice("the server has ended; {} has every acknowledged write and takes over", record->in_sync);
}

void let_return(agents::Call& call, const std::string& node) {
  const auto done =
      agents::Attributes(call.environment()).delete_transient(fail_count(call), node, boot_time() + tool_timeout);
  if (!done && done.error().code != Errc::not_found)
    call.log().warning("{} may run the database again only later: {}", node, done.error().what);
}

}  // namespace systole::mysql
