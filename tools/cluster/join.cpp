// SPDX-License-Identifier: GPL-2.0-or-later
// `systole join` makes this machine a node of the cluster that invited it. The files are on the disk before the other
// side adds this machine, and are moved into place afterwards. A failure in between leaves this machine unchanged.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iostream>

#include "common/base/exit_codes.hpp"
#include "common/config/key_file.hpp"
#include "common/invite/conversation.hpp"
#include "common/os/clock.hpp"
#include "common/os/process.hpp"
#include "common/os/staged_files.hpp"
#include "tools/cluster/founding.hpp"

namespace systole::tools {
namespace {

class Joining {
 public:
  Joining(const Console& console, const JoinOptions& options) : console_(console), options_(options) {}
  int talk(invite::Conversation host);

 private:
  Result<void> prepare(const invite::Offer& offer);
  int not_joined(const Error& error, std::string_view advice) const;
  void say_what_is_left() const;

  const Console& console_;
  const JoinOptions& options_;
  StagedFiles files_;
  config::ClusterConf conf_;
  std::string host_name_;
};

Result<void> Joining::prepare(const invite::Offer& offer) {
  const FoundingPaths& paths = options_.paths;
  host_name_ = offer.host_name;
  auto conf = config::parse_cluster_conf(offer.cluster_conf, paths.config);
  if (!conf) return conf.error();
  const auto self = std::ranges::find(conf->nodes, options_.name, &config::NodeConf::name);
  if (self == conf->nodes.end() || self->addresses != options_.addresses)
    return Error{Errc::protocol, fmt::format("the configuration of '{}' does not list this machine", offer.host_name)};
  if (const auto keys = config::parse_keys(offer.keys, conf->key_file); !keys) return keys.error();
  conf_ = std::move(*conf);
  if (const auto done = files_.add_new(conf_.key_file, offer.keys, 0400); !done) return done;
  if (!offer.first_cib.empty())
    if (const auto done = files_.add_new(paths.first_cib(), offer.first_cib, 0644); !done) return done;
  return files_.add_new(paths.config, offer.cluster_conf, 0644);
}

/// `advice` is for a connection that broke.
int Joining::not_joined(const Error& error, std::string_view advice) const {
  return fail(console_, {error.code, fmt::format("not joined: {}. Nothing was changed here{}", error.what,
                                                 error.code == Errc::refused ? "" : advice)});
}

int Joining::talk(invite::Conversation host) {
  const auto offer = host.ask<invite::Offer>(invite::Request{SYSTOLE_VERSION, options_.name, options_.addresses});
  if (!offer)
    return not_joined(
        offer.error(),
        ". Either that node ended the invitation, or the network failed; run 'systole invite' there again");
  if (const auto prepared = prepare(*offer); !prepared) {
    static_cast<void>(
        host.send(invite::Refused{fmt::format("'{}' cannot join: {}", options_.name, prepared.error().what)}));
    return fail(console_, prepared.error());
  }
  if (const auto committed = host.ask<invite::Committed>(invite::Prepared{}); !committed)
    return not_joined(
        committed.error(),
        fmt::format(". If '{}' has added this machine to the cluster, run there: systole invite --again {}", host_name_,
                    options_.name));
  if (const auto placed = files_.put(); !placed) {
    console_.err(
        fmt::format("systole: '{}' has added this machine to the cluster, but {}\n"
                    "Fix this, then run there: systole invite --again {}\n",
                    host_name_, placed.error().what, options_.name));
    return exit_code_of(placed.error());
  }
  static_cast<void>(host.send(invite::Arrived{}));
  say_what_is_left();
  return exit_code::ok;
}

Error explain(const Error& error, const net::Address& host) {
  if (error.code == Errc::permission)
    return {Errc::refused,
            "not joined: the other node does not know this token: it belongs to an earlier invitation or to another "
            "node. Copy the line that 'systole invite' printed last"};
  if (error.code == Errc::protocol || error.code == Errc::io)
    return {Errc::refused,
            "not joined: the address or port belong to another program than 'systole invite', or to another version"};
  return {Errc::not_connected,
          fmt::format("{}. Check that 'systole invite' is running there and that its firewall allows TCP port {}",
                      error.what, host.port)};
}

void Joining::say_what_is_left() const {
  const auto self = std::ranges::find(conf_.nodes, options_.name, &config::NodeConf::name);
  std::vector<std::string> others;
  for (const config::NodeConf& node : conf_.nodes)
    if (node.id != self->id) others.push_back(title_of(node));
  console_.out(
      fmt::format("This machine is now node '{}'{} of cluster '{}'; it has received {} and {}.\n\n"
                  "Next:\n"
                  "  1. open UDP port {} to and from {}\n"
                  "  2. start systole here:  {}\n"
                  "  3. check the cluster:   systole status\n",
                  self->name, self->witness ? " (a witness: it votes, but runs no resources)" : "", conf_.cluster_name,
                  options_.paths.config, conf_.key_file, conf_.links.front().port, fmt::join(others, ", "),
                  start_command(self->witness, options_.paths.config)));
}

Result<invite::Token> read_token(const Console& console, const JoinOptions& options) {
  std::string text = options.token;
  if (text.empty()) {
    console.err("Token: ");
    std::getline(std::cin, text);
  }
  return invite::parse_token(text);
}

}  // namespace

int join_cluster(const Console& console, JoinOptions options) {
  const auto host = net::parse_endpoint(options.host, port_above(config::default_port));
  if (!host) return fail(console, host.error());
  // Check this before the other side is waiting.
  if (const auto kernel = check_kernel(); !kernel) return fail(console, kernel.error());
  if (const auto none = belongs_to_no_cluster(options.paths); !none) return fail(console, none.error());
  if (const auto here = all_local(options.addresses); !here) return fail(console, here.error());
  const auto token = read_token(console, options);
  if (!token) return fail(console, token.error());
  auto connection = net::TlsChannel::connect(*host, invite::key_of(*token), Deadline::in(30s));
  if (!connection) return fail(console, explain(connection.error(), *host));
  if (options.name.empty()) options.name = host_name();
  if (options.addresses.empty()) options.addresses.push_back(to_text(connection->own().ip));
  return Joining(console, options).talk(invite::Conversation(std::move(*connection)));
}

}  // namespace systole::tools
