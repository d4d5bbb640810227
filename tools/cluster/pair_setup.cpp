// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/pair_setup.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "agents/mysql/server/backup_settings.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/json.hpp"
#include "common/client/manager.hpp"
#include "common/net/local_network.hpp"
#include "common/net/tcp.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/process.hpp"
#include "services/control/commands.hpp"
#include "tools/cluster/config_command.hpp"
#include "tools/cluster/members.hpp"
#include "tools/cluster/standing_invitation.hpp"
#include "tools/mysql/fix.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr std::string_view no_address = "none";

/// The steps print to standard output. With --json, that goes to standard error instead.
class Outcome {
 public:
  Outcome(const Console& console, bool json) : console_(console), result_(json ? ::dup(STDOUT_FILENO) : -1) {
    if (json) ::dup2(STDERR_FILENO, STDOUT_FILENO);
  }

  int end(bool changed, const std::optional<JoinTokens>& tokens = {}) const {
    if (!changed) console_.out("\nNothing had to be changed.\n");
    const Json all{{"result", changed ? "changed" : "unchanged"},
                   {"join", tokens ? Json(tokens->for_node) : Json()},
                   {"join_witness", tokens ? Json(tokens->for_witness) : Json()}};
    const auto written = result_ ? write_all(result_.get(), "standard output", printed(all)) : Result<void>();
    return written ? exit_code::ok : fail(console_, written.error());
  }

 private:
  const Console& console_;
  const Fd result_;
};

std::string or_from_input(const std::string& argument) {
  std::string line = argument;
  if (argument == "-") std::getline(std::cin, line);
  return std::string(trim(line));
}

Result<std::optional<invite::Token>> chosen_secret(const OneCommandOptions& more) {
  if (more.secret.empty()) return std::optional<invite::Token>();
  const auto secret = invite::parse_token(or_from_input(more.secret));
  if (!secret) return secret.error();
  return std::optional(*secret);
}

/// Returns this machine's address in the network of the clients' one, or else its only one. Empty if it is not obvious.
std::vector<std::string> obvious_address(const std::string& clients) {
  std::vector<net::LocalAddress> all = addresses_with_networks();
  std::erase_if(all, [&](const net::LocalAddress& each) {
    return to_text(each.address.ip) == clients || !each.address.zone.empty();
  });
  if (const auto near = network_of(all, clients)) return {to_text(near->address.ip)};
  const auto is_ipv6 = [](const net::LocalAddress& each) { return to_text(each.address.ip).contains(':'); };
  if (!std::ranges::all_of(all, is_ipv6)) std::erase_if(all, is_ipv6);
  return all.size() == 1 ? std::vector{to_text(all.front().address.ip)} : std::vector<std::string>{};
}

Result<ClusterSeen> see_database() {
  Log log;
  const SetupOptions options;
  ClusterSeen seen = check_cluster(options, SetupNames{options.resource}, log);
  if (!seen.answers) return Error{Errc::not_connected, join(seen.faults, "; ")};
  return seen;
}

void print_commands(const Console& console, const JoinTokens& tokens, bool for_node, bool for_witness) {
  console.out("\nWithin an hour, in any order:\n");
  if (for_node) console.out(fmt::format("  on a database server:       systole join {}\n", tokens.for_node));
  if (for_witness)
    console.out(fmt::format("  on a small third machine:   systole join --witness {}\n", tokens.for_witness));
}

void print_summary(const Console& console, const std::string& address) {
  SocketLink daemon;
  const auto situation = control::gather_situation(daemon);
  if (!situation) return void(fail(console, situation.error()));
  const health::StatusView view = health::make_status(*situation);
  std::string text = fmt::format("\nMode {}: {}.\n", view.cluster.mode, view.cluster.guarantee);
  if (!address.empty()) text += fmt::format("Clients connect to {}.\n", address);
  for (const health::DatabaseView& each : view.databases)
    text += fmt::format("{}: {}; {}.\n", each.resource, each.summary, each.risk);
  for (const std::string& problem : view.findings.texts(health::Health::problems))
    text += fmt::format("Warning: {}\n", problem);
  const cib::Primitive* const database = cib::find_primitive(situation->configuration, ResourceId{"db"});
  const auto folder = database == nullptr ? std::nullopt : cib::value_of(database->instance, "backup_to");
  const auto page = cib::property(situation->configuration, "systole-web-listen");
  text += fmt::format(
      "\nOn a database server:\n  the state:    systole status\n  the page:     {}\n"
      "  to get mail:  systole alert add you@example.org\n"
      "  backups:      {}\n",
      page ? "it is enabled, see 'systole web enable'" : "systole web enable   (then https://NODE:7630)",
      folder ? "backup.to is " + *folder : "systole config set backup.to=/var/backups/db --yes");
  console.out(text);
}

/// Clouds and rented servers deliver packets only for the addresses that they have assigned to a machine.
void try_clients_address(const Console& console, const std::string& address) {
  auto at = net::parse_address(address);
  if (!at) return;
  at->port = static_cast<std::uint16_t>(check_server(SetupNames{"db"}.credentials_file()).settings.replication_port);
  if (net::connect_to(*at, Deadline::in(5s))) return;
  console.out(fmt::format(
      "\nWARNING: this machine reaches the primary, but not at {}. This network probably does not let machines move an "
      "address by ARP, so clients cannot use it either. clouds.md in the documentation has the alternatives.\n",
      address));
}

/// Returns the exit code. A member that joins meanwhile replaces this node's daemon, which can make a step fail.
int join_database(const Console& console, bool discard_data) {
  SocketLink daemon;
  Members members(daemon, console);
  const auto count = [&] {
    const auto cluster = members.cluster();
    return cluster ? cluster->nodes.size() : 0;
  };
  SetupOptions options;
  options.yes = true;
  options.discard_data = discard_data;
  const std::size_t before = count();
  static_cast<void>(control::wait_until_idle(true, 30s));  // join says what is missing
  const int code = mysql_join(options);
  if (code == exit_code::ok || count() == before || !members.await_all(30s)) return code;
  console.out("\nAnother member has joined meanwhile. Trying again.\n");
  static_cast<void>(control::wait_until_idle(true, 30s));
  return mysql_join(options);
}

/// Checks the options before the cluster is founded. See prepare_following() for the result.
Result<std::function<Result<void>()>> prepare_database(const OneCommandOptions& more) {
  for (const auto& [key, value] : more.backup) {
    if (value.empty()) continue;
    const OwnServer server = check_server(SetupNames{"db"}.credentials_file());
    const auto valid = mysql::check_backup_setting(server.settings, server.options, key, value);
    if (!valid) return valid.error();
  }
  SourceOptions source = more.source;
  source.from = or_from_input(source.from);
  return more.source.from.empty() ? std::function<Result<void>()>() : prepare_following("db", source);
}

}  // namespace

int init_with_database(const Console& console, InitOptions options, const OneCommandOptions& more) {
  const Outcome outcome(console, more.json);
  const auto wanted = parse_wanted_address(more.database);
  if (!wanted && more.database != no_address)
    return fail(console, {Errc::invalid, "--database needs an unused address, as in 192.0.2.100/24, or 'none'"});
  const auto secret = chosen_secret(more);
  if (!secret) return fail(console, secret.error());
  const auto follow = prepare_database(more);
  if (!follow) return fail(console, {follow.error().code, without_controls(follow.error().what, "\n")});
  config::Founding& founding = options.founding;
  const bool is_new = ::access(options.paths.config.c_str(), F_OK) != 0;
  if (founding.mode == "witness") founding.mode = "none";  // the witness sets it when it joins, after the second node
  if (founding.node_name.empty()) founding.node_name = host_name();
  if (founding.addresses.empty()) founding.addresses = obvious_address(wanted ? wanted->ip : "");
  if (const auto founded = is_new ? found_cluster(options) : Result<void>(); !founded)
    return fail(console, founded.error());
  const auto own = read_own_cluster({});
  if (!own) return fail(console, own.error());
  if (own->here().witness) return fail(console, belongs_to_no_cluster(options.paths).error());
  if (is_new)
    console.out(fmt::format("Created cluster '{}' with the node {}.\n", founding.cluster_name, title_of(own->here())));
  const auto started = start_daemon(false);
  const auto idle = started ? control::wait_until_idle(true, 2min) : started.error();
  const auto before = idle ? see_database() : idle.error();
  if (!before) return fail(console, before.error());
  if (before->cib.resource && before->cib.address != (wanted ? wanted->ip : ""))
    return fail(console, {Errc::exists, fmt::format("the database has another address already: {}",
                                                    before->cib.address.empty() ? no_address : before->cib.address)});
  const bool creates = !before->cib.resource || !before->view.record.exists();
  SetupOptions setup;
  setup.ip = wanted ? more.database : "";
  setup.yes = setup.is_one_step = true;
  setup.has_source = !more.source.from.empty();
  std::string applications;
  if (const int code = creates ? mysql_create(setup, &applications) : exit_code::ok; code != exit_code::ok) return code;
  // Before the invitation, so that the other server copies the cured tables. A failed cure does not fail the setup.
  const Consent consent = more.fix ? Consent::all : more.json ? Consent::none : Consent::ask;
  const bool has_cured =
      (creates || more.fix) && offer_cures(server_of(setup.resource), setup.resource, consent).applied > 0;
  if (const auto begun = *follow ? (*follow)() : Result<void>(); !begun) return fail(console, begun.error());
  if (!more.source.from.empty())
    applications =
        "\nThe source is copied in the background, and then followed: see 'systole status'.\n"
        "Clients can only read here, until 'systole mysql cutover'.\n";
  SocketLink daemon;
  const auto has_set = set_backups(daemon, setup.resource, more.backup);
  if (!has_set) return fail(console, has_set.error());
  const bool lacks_node = before->cib.databases.size() < 2,
             lacks_witness = own->conf.nodes.size() < 3 && !own->conf.has_witness();
  const bool invites =
      (lacks_node || lacks_witness) && (wanted || more.source.from.empty() || !more.source.has_token());
  const std::string no_secret = own->here().addresses.front() + "/";  // enough for those that have joined
  const auto tokens =
      invites ? open_invitation({*secret, lacks_node, lacks_witness, true}) : JoinTokens{no_secret, no_secret};
  if (!tokens) return fail(console, tokens.error());
  if (!lacks_node) print_summary(console, before->cib.address);
  if (lacks_node && more.source.from.empty())
    console.out("There is ONLY ONE COPY of the data until the other server has joined.\n");
  if (invites) print_commands(console, *tokens, lacks_node, lacks_witness);
  console.out(applications);
  return outcome.end(is_new || *started || creates || has_cured || *has_set || *follow, *tokens);
}

int join_with_token(const Console& console, JoinOptions options, const OneCommandOptions& more) {
  const Outcome outcome(console, more.json);
  options.token = or_from_input(options.token);
  if (options.files_only) return fetch_files(console, options, more.witness);
  const auto joined = become_member(console, options, more.witness, std::chrono::seconds(more.timeout_s));
  if (!joined) return fail(console, joined.error());
  if (*joined == Joined::later) {
    console.out("This machine becomes the witness as soon as the second server joins, if that is within an hour.\n");
    return outcome.end(true);
  }
  if (more.witness) {
    console.out("This machine is a witness: it votes, but runs no resources.\n");
    print_summary(console, "");
    return outcome.end(*joined == Joined::now);
  }
  const auto seen = see_database();
  if (!seen) return fail(console, seen.error());
  const bool is_primary_here = seen->view.record.primary == seen->self;
  const bool is_whole =
      has(seen->cib.databases, seen->self) && (is_primary_here || seen->view.is_replicating(seen->self));
  const bool copies = seen->cib.resource && !is_whole;
  if (const int code = copies ? join_database(console, more.discard_data) : exit_code::ok; code != exit_code::ok)
    return code;
  print_summary(console, seen->cib.address);
  if (copies) try_clients_address(console, seen->cib.address);
  return outcome.end(*joined == Joined::now || copies);
}

int add_member(const Console& console, const OneCommandOptions& more) {
  const Outcome outcome(console, more.json);
  const auto secret = chosen_secret(more);
  const auto tokens = secret ? open_invitation({*secret}) : secret.error();
  if (!tokens) return fail(console, tokens.error());
  print_commands(console, *tokens, true, true);
  return outcome.end(true, *tokens);
}

int print_secret(const Console& console) {
  const auto secret = invite::random_token();
  if (!secret) return fail(console, secret.error());
  console.out(invite::to_text(*secret) + "\n");
  return exit_code::ok;
}

}  // namespace systole::tools
