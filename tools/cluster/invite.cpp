// SPDX-License-Identifier: GPL-2.0-or-later
// `systole invite` waits for one machine that has the token, and adds it to cluster.conf.
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/cib_file.hpp"
#include "common/client/daemon_link.hpp"
#include "common/config/key_file.hpp"
#include "common/invite/conversation.hpp"
#include "common/net/address.hpp"
#include "common/os/clock.hpp"
#include "common/os/process.hpp"
#include "common/os/staged_files.hpp"
#include "tools/cluster/founding.hpp"

namespace systole::tools {
namespace {

constexpr std::size_t first_cib_bytes_max = 2 << 20;  // all files must fit into one frame

/// A node that joins again is a witness if it was one.
bool joins_as_witness(const OwnCluster& cluster, const InviteOptions& options) {
  const auto known = std::ranges::find(cluster.conf.nodes, options.again, &config::NodeConf::name);
  return known == cluster.conf.nodes.end() ? options.witness : known->witness;
}

/// Checks before the invitation whether cluster.conf can take another node of this kind.
Result<void> check_room(const OwnCluster& cluster, const InviteOptions& options) {
  if (!options.again.empty()) {
    const bool listed =
        std::ranges::find(cluster.conf.nodes, options.again, &config::NodeConf::name) != cluster.conf.nodes.end();
    if (listed && options.again != cluster.here().name) return {};
    return Error{Errc::not_found,
                 fmt::format("{} lists no other node '{}' that could join again", options.paths.config, options.again)};
  }
  config::Newcomer anybody{.name = "a-new-node", .addresses = {}, .witness = options.witness};
  for (std::size_t i = 0; i < cluster.conf.links.size(); ++i)
    anybody.addresses.push_back(fmt::format("240.0.0.{}", i + 1));  // reserved addresses, which no machine has
  const auto grown = config::with_node(cluster.conf_text, anybody, options.paths.config);
  return grown ? Result<void>() : grown.error();
}

Result<void> notify_daemon(const std::string& run_directory) {
  SocketLink daemon(run_directory);
  const auto reply = daemon.ask(wire::ipc::Reload{});
  if (!reply) return reply.error();
  if (reply->exit_code != exit_code::ok) return Error{Errc::refused, reply->text};
  return {};
}

/// Serves guests that have the token, one after the other, until one has joined.
class Invitation {
 public:
  Invitation(const Console& console, const InviteOptions& options, OwnCluster cluster)
      : console_(console), options_(options), cluster_(std::move(cluster)) {}

  /// Returns whether the guest was added.
  bool talk_to(invite::Conversation guest);
  void say_what_is_left() const;
  void note(std::string_view who, std::string_view what) const { console_.err(fmt::format("{}: {}\n", who, what)); }

 private:
  Result<std::string> judge(const invite::Request& request);
  Result<void> write();

  const Console& console_;
  const InviteOptions& options_;
  OwnCluster cluster_;
  config::Newcomer newcomer_;
  config::Grown grown_;
};

/// Checks the request and returns the new cluster.conf.
Result<std::string> Invitation::judge(const invite::Request& request) {
  if (request.program != SYSTOLE_VERSION)
    return Error{Errc::refused,
                 fmt::format("'{}' has Systole {}, and node '{}' has {}: install the same version on both",
                             request.name, request.program, cluster_.here().name, SYSTOLE_VERSION)};
  if (!options_.again.empty() && request.name != options_.again)
    return Error{Errc::refused,
                 fmt::format("this invitation is only for node '{}', not for '{}'", options_.again, request.name)};
  newcomer_ = {request.name, request.addresses, joins_as_witness(cluster_, options_)};
  auto grown = config::with_node(cluster_.conf_text, newcomer_, options_.paths.config);
  if (!grown) return grown.error();
  grown_ = std::move(*grown);
  return grown_.text;
}

Result<void> Invitation::write() {
  const auto now = read_whole(options_.paths.config);
  if (!now) return now.error();
  if (*now != cluster_.conf_text)
    return Error{Errc::refused,
                 fmt::format("{} on '{}' was changed during the invitation; run 'systole invite' there again",
                             options_.paths.config, cluster_.here().name)};
  if (grown_.was_listed) return {};
  StagedFiles files;
  if (const auto done = files.replace(options_.paths.config, grown_.text); !done) return done;
  return files.put();
}

bool Invitation::talk_to(invite::Conversation guest) {
  const std::string peer = to_text(guest.channel().peer().ip);
  const auto failed = [&](const Error& error) {
    note(peer, error.what);
    static_cast<void>(guest.send(invite::Refused{error.what}));
    return false;
  };
  const auto request = guest.receive<invite::Request>();
  const auto conf = request ? judge(*request) : request.error();
  if (!conf) return failed(conf.error());
  const auto prepared =
      guest.ask<invite::Prepared>(invite::Offer{cluster_.here().name, *conf, cluster_.keys, cluster_.first_cib});
  if (const auto written = prepared ? write() : prepared.error(); !written) return failed(written.error());
  if (!guest.ask<invite::Arrived>(invite::Committed{}))
    note(peer, fmt::format("'{0}' was added to {1}, but did not confirm that it saved its files. If 'systole join' "
                           "there did not report success, run: systole invite --again {0}",
                           newcomer_.name, options_.paths.config));
  return true;
}

/// Prints to `err`, because `out` must contain only the line for the shell of the other machine.
void Invitation::say_what_is_left() const {
  console_.err(fmt::format("'{}' ({}) is node {} of cluster '{}'{}.\n", newcomer_.name,
                           fmt::join(newcomer_.addresses, ", "), grown_.id.value, cluster_.conf.cluster_name,
                           newcomer_.witness ? ", as a witness" : ""));
  if (!grown_.mode_changed.empty())
    console_.err(
        fmt::format("{}: the mode was changed from {} to witness: only a majority of the nodes, including the witness, "
                    "continues.\n",
                    options_.paths.config, grown_.mode_changed));
  if (grown_.was_listed) {
    console_.err(
        "It has no copy of the cluster's configuration yet: start systole there only while another node runs.\n");
    return;
  }
  std::vector<std::string> others;
  for (const config::NodeConf& node : cluster_.conf.nodes)
    if (node.id != cluster_.here().id) others.push_back(title_of(node));
  const bool runs = running_daemon(options_.paths.run_directory).has_value();
  const auto reported = runs ? notify_daemon(options_.paths.run_directory) : Result<void>();
  if (!reported)
    console_.err(fmt::format("crmd on this node must be restarted first: {}.\n", reported.error().what));
  else if (runs)
    console_.err("crmd on this node knows it already.\n");
  if (!others.empty())
    console_.err(fmt::format("These nodes do not know it yet; copy {} to each of them: {}\n", options_.paths.config,
                             systole::join(others, ", ")));
  if (!reported)
    console_.err(others.empty()
                     ? "Then run 'systemctl restart systole' here.\n"
                     : "Then run 'systemctl restart systole' and 'systole wait' on one node after the other, "
                       "including this one.\n");
  else if (!others.empty())
    console_.err("Then run 'systole reload' on each of them where systole is running.\n");
}

Result<void> wait_for_guest(const InviteOptions& options, Invitation& invitation, const Fd& listener,
                            const invite::Token& token) {
  constexpr int notes_max = 20;  // a flood must not scroll the command that the administrator copies off the screen
  int notes = 0;
  const auto refused = [&](const net::Address& caller, const Error& why) {
    if (++notes > notes_max) return;
    invitation.note(to_text(caller.ip),
                    notes == notes_max             ? "further connections without a valid token will not be reported"
                    : why.code == Errc::permission ? "it uses another token"
                                                   : "the connection did not come from 'systole join'");
  };
  net::TlsAcceptor acceptor(listener, invite::key_of(token), options.proof_timeout, refused);
  for (const Deadline end = Deadline::in(options.timeout);;) {
    auto guest = acceptor.accept(end);
    if (!guest && guest.error().code != Errc::timeout) return guest.error();
    if (!guest)
      return Error{
          Errc::timeout,
          fmt::format(
              "no machine joined within {}, and the token has expired. Run 'systole invite' again for a new one",
              systole::to_text(options.timeout))};
    if (invitation.talk_to(invite::Conversation(std::move(*guest)))) return {};
  }
}

}  // namespace

Result<OwnCluster> read_own_cluster(const InviteOptions& options) {
  const std::string& path = options.paths.config;
  OwnCluster cluster;
  auto parsed = config::read_cluster_conf(path);
  if (!parsed && parsed.error().code == Errc::not_found)
    return Error{Errc::not_found, parsed.error().what + "; run 'systole init' to create a cluster"};
  if (!parsed) return parsed.error();
  auto text = read_whole(path);
  if (!text) return text.error();
  auto keys = config::read_key_text(parsed->key_file);
  if (!keys) return keys.error();
  const auto self = config::find_self(*parsed, options.node, host_name(), net::local_addresses());
  if (!self) return Error{self.error().code, fmt::format("{}: {}", path, self.error().what)};
  cluster.conf_text = std::move(*text);
  cluster.conf = std::move(*parsed);
  cluster.self = *self;
  if (joins_as_witness(cluster, options)) {
    const auto of_nodes = config::parse_keys(*keys, cluster.conf.key_file);
    if (!of_nodes) return of_nodes.error();
    *keys = config::witness_key_text(*of_nodes);
  }
  cluster.keys = std::move(*keys);
  if (::access(options.paths.first_cib().c_str(), F_OK) != 0) return cluster;
  auto first = read_whole(options.paths.first_cib());
  if (!first) return first.error();
  cluster.first_cib = std::move(*first);
  if (cluster.first_cib.size() > first_cib_bytes_max)
    return Error{Errc::too_big, fmt::format("{}: {} bytes; at most {} can be sent", options.paths.first_cib(),
                                            cluster.first_cib.size(), first_cib_bytes_max)};
  return cluster;
}

std::optional<pid_t> running_daemon(const std::string& run_directory) {
  const Fd fd(::open((run_directory + "/crmd.pid").c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || ::flock(fd.get(), LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK) return {};
  char text[32] = {};
  const ssize_t got = ::pread(fd.get(), text, sizeof text - 1, 0);
  return parse_int<pid_t>(trim(std::string_view(text, got > 0 ? static_cast<std::size_t>(got) : 0)));
}

int invite(const Console& console, const InviteOptions& options) {
  auto cluster = read_own_cluster(options);
  if (!cluster) return fail(console, cluster.error());
  if (const auto room = check_room(*cluster, options); !room) return fail(console, room.error());
  const auto at = net::parse_endpoint(options.address.empty() ? cluster->here().addresses.front() : options.address,
                                      options.port != 0 ? options.port : port_above(cluster->conf.links.front().port));
  if (!at) return fail(console, at.error());
  const auto token = invite::random_token();
  if (!token) return fail(console, token.error());
  const auto listener = net::listen_on(*at);
  if (!listener) {
    console.err(fmt::format(
        "systole: {}{}\n", listener.error().what,
        listener.error().code != Errc::exists
            ? ""
            : "; another program, or another 'systole invite', is using this port: choose one with --port"));
    return exit_code::unavailable;
  }
  console.err(fmt::format("Waiting for the new {}. Run this there within {} (it connects to TCP port {} here):\n\n",
                          options.witness ? "witness" : "node", systole::to_text(options.timeout), at->port));
  // Other users can read a program's arguments, but not those of the shell's built-in 'echo'.
  console.out(fmt::format("echo {} | systole join {}\n", invite::to_text(*token), to_text(*at)));
  console.err("\n");
  Invitation invitation(console, options, std::move(*cluster));
  if (const auto joined = wait_for_guest(options, invitation, *listener, *token); !joined)
    return fail(console, joined.error());
  invitation.say_what_is_left();
  return exit_code::ok;
}

}  // namespace systole::tools
