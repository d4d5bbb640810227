// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/standing_invitation.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <functional>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/config/change_lock.hpp"
#include "common/config/key_file.hpp"
#include "common/invite/conversation.hpp"
#include "common/net/address.hpp"
#include "common/net/tcp.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/os/launch.hpp"
#include "common/os/process.hpp"
#include "common/os/staged_files.hpp"
#include "health/sent_keys.hpp"
#include "services/control/commands.hpp"
#include "tools/cluster/members.hpp"

namespace systole::tools {
namespace {

/// The first line is the secret. A further line "node NAME@IP" or "witness NAME@IP" says who has begun to use it, and
/// may try again. Once that one has joined, the name is `spent`.
/// On a witness that has come too early, the file has its token.
constexpr const char* invitation_file = "/etc/systole/invitation";
constexpr std::int64_t invitation_lasts_s = 3600, join_lasts_s = 120;
constexpr std::string_view witness_mark = "witness-", spent = "-";
constexpr Duration change_timeout = 10min, knock_timeout = 3s;

// ---- the test of the firewalls

Result<Fd> udp_socket_at(net::Address address, std::uint16_t port) {
  address.port = port;
  const auto at = net::SocketAddress::of(address);
  if (!at) return at.error();
  Fd socket(::socket(at->get()->sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket || ::bind(socket.get(), at->get(), at->size) != 0)
    return errno_error(fmt::format("cannot use UDP at {}", to_text(address)));
  return socket;
}

/// Sends datagrams that mean nothing. The receiver notices whether any arrives.
void knock(const Fd& socket, const config::NodeConf& node, std::uint16_t port) {
  net::Address address = net::parse_address(node.addresses.front()).value_or(net::Address{});
  address.port = port;
  const auto to = net::SocketAddress::of(address);
  const std::string nothing(100, '\0');
  for (int count = 0; to && count < 3; ++count)
    ::sendto(socket.get(), nothing.data(), nothing.size(), 0, to->get(), to->size);
}

Result<Fd> udp_socket_of(const config::NodeConf& node, std::uint16_t port) {
  return udp_socket_at(net::parse_address(node.addresses.front()).value_or(net::Address{}), port);
}

Error blocked(const std::string& from, const std::string& to, std::uint16_t port) {
  return {Errc::refused,
          fmt::format("datagrams from {0} do not reach {1}: open UDP port {2} in the firewall of {1}", from, to, port)};
}

// ---- the host

struct OpenInvitation {
  invite::Token secret{};
  std::vector<std::string> lines;
  bool files_only = false;  // it is that of `systole invite`, and ends with that command

  std::string guest(std::string_view kind) const {
    for (const std::string& line : lines)
      if (const auto parts = words(line); parts.size() == 2 && parts[0] == kind) return parts[1];
    return {};
  }
  void assign(std::string_view kind, std::string_view name) {
    std::erase_if(lines, [&](const std::string& line) { return line.starts_with(kind); });
    lines.push_back(fmt::format("{} {}", kind, name));
  }
  bool is_spent() const { return guest("node") == spent && guest("witness") == spent; }
  Result<void> save() const {
    return files_only ? Result<void>() : write_file(invitation_file, join(lines, "\n") + "\n", true, 0600);
  }
};

/// Errc::not_found: there is none, or it has expired.
Result<OpenInvitation> read_invitation() {
  const auto text = read_file(invitation_file);
  if (!text) return text.error();
  struct stat about {};
  if (::stat(invitation_file, &about) != 0 || std::abs(std::time(nullptr) - about.st_mtime) > invitation_lasts_s)
    return Error{Errc::not_found, "the invitation has expired"};
  const std::vector<std::string> lines = split(trim(*text), '\n');
  const auto secret = invite::parse_token(lines.empty() ? "" : lines.front());
  if (!secret) return secret.error();
  return OpenInvitation{*secret, lines};
}

Result<net::Address> invitation_address(const InviteOptions& options = {}) {
  const auto own = read_own_cluster(options);
  if (!own) return own.error();
  if (own->here().witness) return Error{Errc::permission, "this machine is a witness: run this command on a node"};
  return net::parse_endpoint(options.address.empty() ? own->here().addresses.front() : options.address,
                             options.port != 0 ? options.port : port_above(own->conf.links.front().port));
}

JoinTokens tokens_of(net::Address at, const invite::Token& secret) {
  if (at.port == port_above(config::default_port)) at.port = 0;
  return {fmt::format("{}/{}", to_text(at), invite::to_text(secret)),
          fmt::format("{}/{}{}", to_text(at), witness_mark, invite::to_text(invite::token_for_witness(secret)))};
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

/// A process that is talking to another guest accepts the connection, but does not answer.
bool is_served(const net::Address& at, const invite::Token& secret) {
  const auto connection = net::TlsChannel::connect(at, invite::key_of(secret), Deadline::in(2s));
  return connection || connection.error().code == Errc::timeout;
}

/// Runs this program with the arguments, in the background.
Result<void> start_detached(std::vector<std::string> argv) {
  std::error_code code;
  argv.insert(argv.begin(), std::filesystem::read_symlink("/proc/self/exe", code));
  if (systemd_runs()) {  // otherwise it might end with the administrator's session
    argv.insert(argv.begin(), {"systemd-run", "--quiet", "--collect", "--description=Systole invitation"});
    const auto started = run_tool(argv);
    return started ? Result<void>() : started.error();
  }
  const Fd nowhere(::open("/dev/null", O_RDWR | O_CLOEXEC));
  std::vector<std::string> variables = assignments(process_environment());
  const std::vector<char*> arguments = c_strings(argv), environment = c_strings(variables);
  const Launched child = launch_and_wait({.program = arguments.front(),
                                          .arguments = arguments.data(),
                                          .environment = environment.data(),
                                          .standard = {nowhere.get(), nowhere.get(), nowhere.get()},
                                          .group = Launch::Group::own_session});
  return child.error == 0 ? Result<void>() : errno_error("cannot run " + argv.front(), child.error);
}

class Reception {
 public:
  Reception(const Console& console, InviteOptions options, OpenInvitation& invitation, invite::Listener& guest,
            const invite::Caller& caller)
      : console_(console),
        options_(std::move(options)),
        invitation_(invitation),
        guest_(guest),
        peer_(caller.address),
        proof_(caller.proof),
        members_(daemon_, console) {}

  void serve() {
    const auto application = guest_.receive<invite::Application>();
    guest_.set_timeout(2min);
    const auto admitted = application ? admit(*application) : application.error();
    if (!admitted) static_cast<void>(guest_.send(invite::Refused{admitted.error().what}));
    if (application && !(admitted && !*admitted))
      console_.err(without_controls(fmt::format("{} at {}: {}", application->name, peer_,
                                                admitted ? "admitted" : admitted.error().what)) +
                   "\n");
  }

 private:
  /// Returns false for a witness that must apply again later.
  Result<bool> admit(const invite::Application& application) {
    wire::ipc::EditSettings edit{
        .added = application.name, .addresses = application.addresses, .is_witness = application.is_witness};
    const bool files_only = invitation_.files_only;
    if (const auto allowed = check_token(application); !allowed) return allowed.error();
    if (const auto fits = files_only ? Result<void>() : check_cluster(application); !fits) return fits.error();
    options_.witness = edit.is_witness;
    const auto own = read_own_cluster(options_);
    if (!own) return own.error();
    const auto grown =
        config::with_node(own->conf_text, {edit.added, edit.addresses, edit.is_witness}, options_.paths.config);
    if (!grown) return grown.error();
    edit.added_id = grown->id.value;
    if (const auto possible = files_only ? true : members_.is_needed(edit); !possible) return possible.error();
    // In this order, so that neither a crash nor a second attempt lets the key leave without a trace.
    const bool is_first = invitation_.guest(edit.is_witness ? "witness" : "node").empty();
    const std::int64_t grace_s = edit.is_witness && own->conf.nodes.size() == 1 ? invitation_lasts_s : join_lasts_s;
    if (const auto kept = is_first ? record_sent_key(edit, grace_s) : Result<void>(); !kept) return kept.error();
    if (const auto noted = note(edit, caller(edit.added)); !noted) return noted.error();
    const auto ready =
        guest_.ask<invite::Prepared>(invite::Offer{own->here().name, grown->text, own->keys, own->first_cib});
    const auto added = !ready       ? ready.error()
                       : files_only ? add_to_own_file(*own, edit, *grown)
                                    : add_to_cluster(*own, edit);
    if (!added) report_failed_guest(edit);
    return added;
  }

  std::string caller(const std::string& name) const { return name + "@" + peer_; }
  health::KeyRecipient recipient(const wire::ipc::EditSettings& edit) const {
    return {edit.added, peer_, edit.is_witness};
  }

  /// Has the status warn of this guest after `grace_s`. The administrator watches `systole invite`, for which no daemon
  /// has to run.
  Result<void> record_sent_key(const wire::ipc::EditSettings& edit, std::int64_t grace_s) {
    if (invitation_.files_only) return {};
    return change_cib(daemon_, health::sent_key_entry(recipient(edit), std::time(nullptr) + grace_s));
  }

  /// The members may be electing a leader after the guest was added.
  void forget_sent_key(const wire::ipc::EditSettings& edit) {
    for (const Deadline deadline = Deadline::in(1min); !invitation_.files_only;)
      if (change_cib(daemon_, health::sent_keys_removal(recipient(edit))) || !pause_for(200ms, deadline.at())) return;
  }

  void report_failed_guest(const wire::ipc::EditSettings& edit) {
    const auto own = read_own_cluster(options_);
    const auto is_guest = [&](const config::NodeConf& node) {
      return node.name == edit.added && node.witness == edit.is_witness && has(node.addresses, peer_);
    };
    if (own && std::ranges::any_of(own->conf.nodes, is_guest)) return forget_sent_key(edit);
    static_cast<void>(record_sent_key(edit, 0));  // otherwise the status warns when the grace has ended
    console_.err(fmt::format(
        "{} has received a key, but has not joined. If that machine is not yours, change the key.\n", peer_));
  }

  Result<bool> add_to_own_file(const OwnCluster& own, const wire::ipc::EditSettings& edit, const config::Grown& grown) {
    const std::string& path = options_.paths.config;
    const auto now = read_file(path);
    if (!now) return now.error();
    if (*now != own.conf_text)
      return Error{Errc::refused,
                   fmt::format("{} on '{}' was changed meanwhile; run 'systole join' again", path, own.here().name)};
    StagedFiles files;
    const auto staged = grown.was_listed ? Result<void>() : files.replace(path, grown.text);
    if (const auto written = staged ? files.put() : staged; !written) return written.error();
    if (const auto noted = note(edit, spent); !noted) return noted.error();
    if (!guest_.ask<invite::Arrived>(invite::Committed{}))
      console_.err(
          fmt::format("'{0}' was added to {1}, but did not confirm that it saved its files. If 'systole join' "
                      "there did not report success, run: systole invite --again {0}\n",
                      edit.added, path));
    say_what_is_left(own, {edit.added, edit.addresses, edit.is_witness}, grown);
    return true;
  }

  /// Prints to `err`, because `out` must contain only the line for the shell of the other machine.
  void say_what_is_left(const OwnCluster& own, const config::Newcomer& newcomer, const config::Grown& grown) const {
    console_.err(fmt::format("'{}' ({}) is node {} of cluster '{}'{}.\n", newcomer.name,
                             fmt::join(newcomer.addresses, ", "), grown.id.value, own.conf.cluster_name,
                             newcomer.witness ? ", as a witness" : ""));
    if (!grown.mode_changed.empty())
      console_.err(fmt::format(
          "{}: the mode was changed from {} to witness: only a majority of the nodes, including the witness, "
          "continues.\n",
          options_.paths.config, grown.mode_changed));
    if (grown.was_listed) {
      console_.err(
          "It has no copy of the cluster's configuration yet: start systole there only while another node runs.\n");
      return;
    }
    std::vector<std::string> others;
    for (const config::NodeConf& node : own.conf.nodes)
      if (node.id != own.here().id) others.push_back(title_of(node));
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

  Result<bool> add_to_cluster(const OwnCluster& own, const wire::ipc::EditSettings& edit) {
    const bool is_alone = own.conf.nodes.size() == 1;
    const invite::Knocked knocked{
        is_alone, is_alone && edit.is_witness,
        is_alone && !edit.is_witness && !has({"", std::string(spent)}, invitation_.guest("witness"))};
    if (const auto open = test_firewalls(own, {.id = {}, .name = edit.added, .addresses = edit.addresses}, knocked);
        !open)
      return open.error();
    if (const auto known = knocked.is_too_early ? Result<void>() : introduce(edit); !known) return known.error();
    if (const auto noted = knocked.is_too_early ? Result<void>() : note(edit, spent); !noted) return noted.error();
    if (!knocked.is_too_early) forget_sent_key(edit);
    if (const auto sent = guest_.send(invite::Committed{}); !sent) return sent.error();
    return !knocked.is_too_early;
  }

  Result<void> note(const wire::ipc::EditSettings& edit, std::string_view name) {
    const std::string_view kind = edit.is_witness ? "witness" : "node";
    if (invitation_.guest(kind) == name) return {};
    invitation_.assign(kind, name);
    return invitation_.save();
  }

  Result<void> introduce(const wire::ipc::EditSettings& edit) {
    // A node that the others do not know could start resources a second time.
    if (const auto known = edit.is_witness ? false : members_.apply(edit); !known) return known.error();
    if (const auto runs = guest_.ask<invite::Arrived>(invite::Committed{}); !runs) return runs.error();
    if (const auto known = edit.is_witness ? members_.apply(edit) : false; !known) return known.error();
    return {};
  }

  static Error refused(std::string why) { return {Errc::refused, std::move(why)}; }

  Result<void> check_token(const invite::Application& guest) const {
    if (guest.program != SYSTOLE_VERSION)
      return refused(fmt::format("'{}' has Systole {}, and the cluster has {}: install the same version", guest.name,
                                 guest.program, SYSTOLE_VERSION));
    if (!guest.is_witness && proof_ != invite::Caller::Proof::node_token)
      return refused("this token admits only a witness");
    if (guest.files_only != invitation_.files_only)
      return refused("the token of 'systole invite' needs --files-only, and no other token allows it");
    if (!options_.again.empty() && guest.name != options_.again)
      return refused(fmt::format("this invitation is only for node '{}', not for '{}'", options_.again, guest.name));
    const std::string earlier = invitation_.guest(guest.is_witness ? "witness" : "node");
    if (!earlier.empty() && earlier != caller(guest.name))
      return refused(fmt::format("this token has been used{}: run 'systole node add' or 'systole invite' for a new one",
                                 earlier == spent ? "" : " by " + earlier));
    return {};
  }

  Result<void> check_cluster(const invite::Application& guest) {
    const auto view = control::gather_status(daemon_);
    if (!view) return view.error();
    const auto is_database = [](const health::ResourceView& each) { return each.agent == "ocf:systole:mysql"; };
    if (!guest.is_witness && !guest.has_server && std::ranges::any_of(view->resources, is_database))
      return refused("this machine has no database server: install one, or use the command for the witness");
    if (std::ranges::any_of(view->cluster.nodes, [&](const auto& node) { return node.name == guest.name && node.up; }))
      return refused(fmt::format("a member '{}' is online already", guest.name));
    // The guest gets a copy of this node's files, so they must not change before the others know it.
    const auto turn = members_.take_turn(guest.name);
    return turn ? Result<void>() : turn.error();
  }

  Result<std::uint64_t> dropped_datagrams() {
    const auto cluster = members_.cluster();
    if (!cluster) return cluster.error();
    std::uint64_t sum = 0;
    for (const auto& [why, count] : cluster->dropped_packets) sum += count;
    return sum;
  }

  /// Once this node has a peer, its own port is known to be open.
  Result<void> test_firewalls(const OwnCluster& own, const config::NodeConf& newcomer, const invite::Knocked& knocked) {
    const std::uint16_t port = own.conf.links.front().port;
    const auto socket = udp_socket_of(own.here(), 0);
    const auto before = socket ? dropped_datagrams() : socket.error();
    if (!before) return before.error();
    knock(*socket, newcomer, port);
    if (const auto heard = guest_.ask<invite::Prepared>(knocked); !heard) return heard.error();
    const auto has_arrived = [&] {
      const auto now = dropped_datagrams();
      return now && *now > *before;
    };
    for (const Deadline deadline = Deadline::in(knock_timeout); knocked.knock_back && !has_arrived();)
      if (!pause_for(50ms, deadline.at())) return blocked(newcomer.name, own.here().name, port);
    return {};
  }

  const Console& console_;
  InviteOptions options_;
  OpenInvitation& invitation_;
  invite::Listener& guest_;
  const std::string peer_;
  const invite::Caller::Proof proof_;
  SocketLink daemon_;
  Members members_;
};

/// Serves guests that have a token, one after the other, until the invitation is spent, or `is_open` returns false.
Result<void> receive_guests(const Console& console, const InviteOptions& options, invite::Listener& listener,
                            OpenInvitation& invitation, const std::function<bool()>& is_open) {
  constexpr int notes_max = 20;  // a flood must not scroll the command that the administrator copies off the screen
  int notes = 0;
  using enum invite::Caller::Proof;
  while (!invitation.is_spent()) {
    const auto callers = listener.accept();
    if (!callers) return callers.error();
    if (!is_open()) break;
    for (const invite::Caller& caller : *callers) {
      if (caller.proof == node_token || caller.proof == witness_token)
        Reception(console, options, invitation, listener, caller).serve();
      else if (notes < notes_max)
        console.err(fmt::format("{}: {}\n", caller.address,
                                ++notes == notes_max ? "further connections without a valid token will not be reported"
                                : caller.proof == other_token ? "it uses another token"
                                                              : "the connection did not come from 'systole join'"));
    }
  }
  return {};
}

/// Returns "" if they cannot be read.
std::string own_keys() {
  const auto own = read_own_cluster({});
  return own ? own->keys : "";
}

// ---- the guest

bool has_server() {
  return find_in_path("mariadbd", process_environment()) || find_in_path("mysqld", process_environment());
}

struct GuestToken {
  net::Address host;
  std::string secret;
};

/// Checks all that the guest can check alone, and gives it a name.
Result<GuestToken> check_guest(JoinOptions& options, bool as_witness) {
  if (const auto kernel = check_kernel(); !kernel) return kernel.error();
  const std::size_t slash = options.token.find('/');
  if (slash == std::string::npos)
    return Error{Errc::invalid, "this is not a token: copy the line that the inviting node printed"};
  const auto host = net::parse_endpoint(options.token.substr(0, slash), port_above(config::default_port));
  if (!host) return host.error();
  const std::string secret = options.token.substr(slash + 1);
  if (secret.starts_with(witness_mark) && !as_witness)
    return Error{Errc::invalid, "this token is for a witness: add --witness"};
  if (const auto here = all_local(options.addresses); !here) return here.error();
  if (options.name.empty()) options.name = host_name();
  return GuestToken{*host, secret};
}

class Candidate {
 public:
  Candidate(const Console& console, JoinOptions options, bool as_witness)
      : console_(console), options_(std::move(options)), as_witness_(as_witness) {}

  /// Returns what the host has said.
  Result<invite::Knocked> apply(const GuestToken& token, Deadline deadline) {
    const auto& [host, secret_text] = token;
    const bool is_for_witness = secret_text.starts_with(witness_mark);
    const auto secret = invite::parse_token(secret_text.substr(is_for_witness ? witness_mark.size() : 0));
    if (!secret) return secret.error();
    auto channel = connect(host, is_for_witness ? invite::witness_key_of(*secret) : invite::key_of(*secret), deadline);
    if (!channel) return channel.error();
    if (options_.addresses.empty()) options_.addresses.push_back(to_text(channel->own().ip));
    invite::Conversation conversation(std::move(*channel));
    conversation.set_timeout(change_timeout);
    const auto done = talk(conversation);
    if (!done) static_cast<void>(conversation.send(invite::Refused{done.error().what}));
    return done;
  }

 private:
  Result<net::TlsChannel> connect(const net::Address& host, const net::PresharedKey& key, Deadline deadline) const {
    for (bool first = true;; first = false) {
      auto channel = net::TlsChannel::connect(host, key, deadline.within(5s));
      if (channel) return channel;
      if (channel.error().code == Errc::permission)
        return Error{Errc::refused,
                     fmt::format("{} does not know this token: run 'systole node add' or 'systole invite' there again",
                                 to_text(host.ip))};
      const std::string advice = fmt::format(
          "TCP port {} must be open there. If the token has expired, 'systole node add' makes a new one", host.port);
      if (!pause_for(500ms, deadline.at())) return Error{Errc::timeout, channel.error().what + ". " + advice};
      if (first) console_.err(fmt::format("Waiting for {}. {}.\n", to_text(host.ip), advice));
    }
  }

  /// Removes what an interrupted attempt has left. Its key shows that it was meant for this cluster.
  Result<void> make_room(const invite::Offer& offer, const config::ClusterConf& conf) const {
    const FoundingPaths& paths = options_.paths;
    if (const auto keys = config::read_key_text(conf.key_file); !keys || *keys != offer.keys)
      return belongs_to_no_cluster(paths);
    if (running_daemon(paths.run_directory)) {
      const auto stopped =
          run_tool(systemd_runs() ? std::vector<std::string>{"systemctl", "stop", "systole", "systole-witness"}
                                  : std::vector<std::string>{"/etc/init.d/systole", "stop"},
                   change_timeout);
      if (!stopped) return stopped.error();
    }
    for (const std::string& path : {paths.config, paths.first_cib(), conf.key_file})
      if (const auto removed = remove_file(path); !removed) return removed;
    return {};
  }

  Result<void> stage(const invite::Offer& offer, const config::ClusterConf& conf) {
    const auto self = std::ranges::find(conf.nodes, options_.name, &config::NodeConf::name);
    if (self == conf.nodes.end() || self->addresses != options_.addresses)
      return Error{Errc::protocol, "the cluster's configuration does not list this machine"};
    if (const auto keys = config::parse_keys(offer.keys, conf.key_file); !keys) return keys.error();
    if (const auto room = make_room(offer, conf); !room) return room;
    if (const auto done = files_.add_new(conf.key_file, offer.keys, 0400); !done) return done;
    if (!offer.first_cib.empty())
      if (const auto done = files_.add_new(options_.paths.first_cib(), offer.first_cib, 0644); !done) return done;
    return files_.add_new(options_.paths.config, offer.cluster_conf, 0644);
  }

  Result<invite::Knocked> answer_knock(invite::Conversation& host, const config::ClusterConf& conf,
                                       const std::string& host_name) const {
    const auto self = std::ranges::find(conf.nodes, options_.name, &config::NodeConf::name),
               other = std::ranges::find(conf.nodes, host_name, &config::NodeConf::name);
    if (other == conf.nodes.end()) return Error{Errc::protocol, "the cluster's configuration does not list the host"};
    const std::uint16_t port = conf.links.front().port;
    const auto socket = udp_socket_of(*self, port);
    const auto knocked = socket ? host.ask<invite::Knocked>(invite::Prepared{}) : socket.error();
    if (!knocked) return knocked.error();
    if (!net::wait_for(socket->get(), POLLIN, Deadline::in(knock_timeout))) return blocked(host_name, self->name, port);
    if (knocked->knock_back) knock(*socket, *other, port);
    return knocked;
  }

  Result<invite::Knocked> place_files(invite::Conversation& host, const config::ClusterConf& conf) {
    const auto committed = host.ask<invite::Committed>(invite::Prepared{});
    if (!committed && committed.error().code == Errc::refused) return committed.error();
    if (const auto placed = committed ? files_.put() : committed.error(); !placed)
      return Error{placed.error().code, fmt::format("{}. Nothing was changed here. If the inviting node has added this "
                                                    "machine, run there: systole invite --again {}",
                                                    placed.error().what, options_.name)};
    static_cast<void>(host.send(invite::Arrived{}));
    std::vector<std::string> others;
    for (const config::NodeConf& node : conf.nodes)
      if (node.name != options_.name) others.push_back(title_of(node));
    console_.out(
        fmt::format("This machine is now node '{}'{} of cluster '{}'; it has received {} and {}.\n\n"
                    "Next:\n"
                    "  1. open UDP port {} to and from {}\n"
                    "  2. start systole here:  {}\n"
                    "  3. check the cluster:   systole status\n",
                    options_.name, as_witness_ ? " (a witness: it votes, but runs no resources)" : "",
                    conf.cluster_name, options_.paths.config, conf.key_file, conf.links.front().port,
                    fmt::join(others, ", "), start_command(as_witness_, options_.paths.config)));
    return invite::Knocked{};
  }

  Result<invite::Knocked> talk(invite::Conversation& host) {
    const auto offer = host.ask<invite::Offer>(invite::Application{SYSTOLE_VERSION, options_.name, options_.addresses,
                                                                   as_witness_, has_server(), options_.files_only});
    const auto conf = offer ? config::parse_cluster_conf(offer->cluster_conf, options_.paths.config) : offer.error();
    if (!conf) return conf.error();
    if (const auto staged = stage(*offer, *conf); !staged) return staged.error();
    if (options_.files_only) return place_files(host, *conf);
    const auto heard = answer_knock(host, *conf, offer->host_name);
    if (!heard) return heard;
    if (!heard->is_too_early)
      console_.out(fmt::format("Joining cluster '{}' as {} {}.\n", conf->cluster_name, as_witness_ ? "witness" : "node",
                               options_.name));
    if (const auto committed = host.ask<invite::Committed>(invite::Prepared{}); !committed) return committed.error();
    if (heard->is_too_early) return heard;
    if (const auto placed = files_.put(); !placed) return placed.error();
    if (const auto started = start_daemon(as_witness_); !started) return started.error();
    const auto known = host.ask<invite::Committed>(invite::Arrived{});
    return known ? heard : known.error();
  }

  const Console& console_;
  JoinOptions options_;
  const bool as_witness_;
  StagedFiles files_;
};

/// Waits until this machine's daemon is in a cluster with others, or with all of them.
Result<void> await_membership(Members& members, Duration timeout, bool needs_all = false) {
  for (const Deadline deadline = Deadline::in(timeout);;) {
    const auto now = members.cluster();
    const auto is_in = [](const wire::ipc::NodeInfo& node) { return node.up && (node.joined || node.witness); };
    if (now && !now->leader.empty() && now->configuration != Stamp{} && std::ranges::count_if(now->nodes, is_in) > 1 &&
        (!needs_all || std::ranges::all_of(now->nodes, &wire::ipc::NodeInfo::up)) &&
        is_in(*std::ranges::find(now->nodes, now->self, &wire::ipc::NodeInfo::name)))
      return {};
    if (!pause_for(100ms, deadline.at()))
      return Error{Errc::timeout, "this machine has not found the others; 'systole status' says more"};
  }
}

/// If it does not come, the summary warns. The host is the last member to restart for it, and keeps its turn until
/// then.
void await_witness(SocketLink& daemon, const Console& console) {
  for (const Deadline deadline = Deadline::in(1min); pause_for(200ms, deadline.at());) {
    Members members(daemon, console);
    const auto all = members.await_all({});
    if (all && all->mode == "witness" && members.is_needed({}) && members.await_all({})) return;
  }
}

Result<Joined> try_to_join(const Console& console, JoinOptions options, bool as_witness, Duration timeout) {
  const auto token = check_guest(options, as_witness);
  if (!token) return token.error();
  if (all_local({to_text(token->host.ip)}))
    return Error{Errc::invalid, "this machine has made the token: run the command on the one that shall join"};
  const auto one_at_a_time = config::lock_file(options.paths.run_directory + "/join.lock", Deadline::in(timeout));
  if (!one_at_a_time) return one_at_a_time.error();
  SocketLink daemon;
  Members members(daemon, console);
  const auto own = read_own_cluster({.paths = {}, .node = options.name, .address = {}, .again = {}});
  const auto is_host = [&](const config::NodeConf& node) { return has(node.addresses, to_text(token->host.ip)); };
  if (own && own->here().witness == as_witness && std::ranges::any_of(own->conf.nodes, is_host)) {
    const auto or_removed = [&](const std::string& text) {
      const auto none = belongs_to_no_cluster(options.paths);
      return none ? text : fmt::format("{}. If it was removed: {}", text, none.error().what);
    };
    // A node that was removed while it was off would lead a cluster of its own.
    if (!as_witness && !running_daemon(options.paths.run_directory) &&
        may_exist(options.paths.state_directory + "/term"))
      return Error{Errc::exists, or_removed(fmt::format("if this node is still a member, run '{}'", start_command()))};
    const auto started = start_daemon(as_witness);
    // The others know a node before it has its files. They learn of a witness only afterwards, one by one.
    const auto found = started ? await_membership(members, as_witness ? 10s : timeout, as_witness) : started.error();
    if (found) return *started ? Joined::now : Joined::before;
    if (!as_witness) return Error{found.error().code, or_removed(found.error().what)};
  } else if (::access(options.paths.config.c_str(), F_OK) == 0) {
    return belongs_to_no_cluster(options.paths).error();
  }
  const auto heard = Candidate(console, options, as_witness).apply(*token, Deadline::in(timeout));
  if (!heard) return heard.error();
  if (heard->is_too_early) return Joined::later;
  if (const auto found = await_membership(members, timeout); !found) return found.error();
  if (heard->witness_follows) await_witness(daemon, console);
  return Joined::now;
}

}  // namespace

Result<JoinTokens> open_invitation(const InvitationWanted& wanted) {
  const std::optional<invite::Token>& secret = wanted.secret;
  const auto at = invitation_address();
  if (!at) return at.error();
  auto invitation = read_invitation();
  SocketLink daemon;
  if (const auto runs = Members(daemon, {}).cluster(); !runs) return runs.error();
  const auto has_room = [&](bool is_wanted, std::string_view kind) {
    return !is_wanted || (wanted.continues ? invitation->guest(kind) != spent : invitation->guest(kind).empty());
  };
  const bool serves =
      invitation && (secret ? *secret == invitation->secret
                            : has_room(wanted.for_node, "node") && has_room(wanted.for_witness, "witness"));
  if (!serves) {
    const auto fresh = secret ? *secret : invite::random_token();
    if (!fresh) return fresh.error();
    invitation = OpenInvitation{*fresh, {invite::to_text(*fresh)}};
    if (!wanted.for_node) invitation->assign("node", spent);
    if (!wanted.for_witness) invitation->assign("witness", spent);
  }
  if (const auto saved = invitation->save(); !saved) return saved.error();
  // A process with another secret ends within a second.
  for (const Deadline deadline = Deadline::in(30s); !is_served(*at, invitation->secret);) {
    if (net::listen_on(*at))
      if (const auto started = start_detached({"node", "add", "--serve"}); !started) return started.error();
    if (!pause_for(300ms, deadline.at()))
      return Error{Errc::exists, fmt::format("cannot listen on {}: another program uses this port", to_text(*at))};
  }
  return tokens_of(*at, invitation->secret);
}

int serve_invitation(const Console& console) {
  auto invitation = read_invitation();
  const auto at = invitation ? invitation_address() : invitation.error();
  auto socket = at ? net::listen_on(*at) : at.error();
  if (!socket) return fail(console, socket.error());
  invite::Listener listener(std::move(*socket), invitation->secret, InviteOptions().proof_timeout);
  const std::string keys = own_keys();
  const auto is_open = [&] {
    const auto stored = read_invitation();
    if (!stored || stored->secret != invitation->secret) return false;
    *invitation = *stored;
    return own_keys() == keys;  // a new key is meant to lock strangers out
  };
  if (const auto served = receive_guests(console, {}, listener, *invitation, is_open); !served)
    return fail(console, served.error());
  if (const auto stored = read_invitation(); !stored || stored->secret == invitation->secret) ::unlink(invitation_file);
  return exit_code::ok;
}

int invite(const Console& console, InviteOptions options) {
  const auto cluster = read_own_cluster(options);
  if (!cluster) return fail(console, cluster.error());
  if (const auto room = check_room(*cluster, options); !room) return fail(console, room.error());
  for (const config::NodeConf& node : cluster->conf.nodes)
    if (node.name == options.again) options.witness = node.witness;
  const auto at = invitation_address(options);
  if (!at) return fail(console, at.error());
  const auto token = invite::random_token();
  if (!token) return fail(console, token.error());
  auto socket = net::listen_on(*at);
  if (!socket) {
    console.err(fmt::format(
        "systole: {}{}\n", socket.error().what,
        socket.error().code != Errc::exists
            ? ""
            : "; another program, or another 'systole invite', is using this port: choose one with --port"));
    return exit_code::unavailable;
  }
  invite::Listener listener(std::move(*socket), *token, options.proof_timeout);
  console.err(fmt::format("Waiting for the new {}. Run this there within {} (it connects to TCP port {} here):\n\n",
                          options.witness ? "witness" : "node", systole::to_text(options.timeout), at->port));
  const JoinTokens tokens = tokens_of(*at, *token);
  // Other users can read a program's arguments, but not those of the shell's built-in 'echo'.
  console.out(fmt::format("echo '{}' | systole join --files-only {}-\n",
                          options.witness ? tokens.for_witness : tokens.for_node, options.witness ? "--witness " : ""));
  console.err("\n");
  OpenInvitation invitation{.secret = *token, .lines = {}, .files_only = true};
  invitation.assign(options.witness ? "node" : "witness", spent);
  const Deadline end = Deadline::in(options.timeout);
  if (const auto served = receive_guests(console, options, listener, invitation, [&] { return !end.over(); }); !served)
    return fail(console, served.error());
  if (invitation.is_spent()) return exit_code::ok;
  return fail(
      console,
      {Errc::timeout,
       fmt::format("no machine joined within {}, and the token has expired. Run 'systole invite' again for a new one",
                   systole::to_text(options.timeout))});
}

int fetch_files(const Console& console, JoinOptions options, bool as_witness) {
  const auto token = check_guest(options, as_witness);
  if (const auto none = token ? belongs_to_no_cluster(options.paths) : token.error(); !none)
    return fail(console, none.error());
  const auto done = Candidate(console, options, as_witness).apply(*token, Deadline::in(30s));
  return done ? exit_code::ok : fail(console, done.error());
}

Result<Joined> become_member(const Console& console, const JoinOptions& options, bool as_witness, Duration timeout) {
  const auto joined = try_to_join(console, options, as_witness, timeout);
  if (!joined || *joined != Joined::later) return joined;
  if (const auto kept = write_file(invitation_file, options.token, true, 0600); !kept) return kept.error();
  std::vector<std::string> arguments{"join", "--witness", "--later", "-"};
  if (!options.name.empty()) arguments.push_back("--name=" + options.name);
  if (!options.addresses.empty()) arguments.push_back("--address=" + join(options.addresses, ","));
  const auto started = start_detached(arguments);
  return started ? joined : started.error();
}

int join_later(const Console& console, JoinOptions options) {
  for (const Deadline deadline = Deadline::in(std::chrono::seconds(invitation_lasts_s));
       pause_for(1s, deadline.at());) {
    const auto token = read_file(invitation_file);
    if (!token) return exit_code::ok;  // another process has done it
    options.token = *token;
    const auto joined = try_to_join(console, options, true, 30s);
    if (joined && *joined != Joined::later) break;
    if (!joined) {
      fail(console, joined.error());
      pause_for(10s, deadline.at());
    }
  }
  ::unlink(invitation_file);
  return exit_code::ok;
}

Result<bool> start_daemon(bool witness) {
  const bool runs = running_daemon(SocketLink::default_run_directory()).has_value();
  if (!runs)
    if (const auto started = run_tool(words(start_command(witness)), 2min); !started) return started.error();
  SocketLink daemon;
  for (const Deadline deadline = Deadline::in(30s);;) {
    const auto answer = Members(daemon, {}).cluster();
    if (answer) return !runs;
    if (!pause_for(100ms, deadline.at())) return answer.error();
  }
}

}  // namespace systole::tools
