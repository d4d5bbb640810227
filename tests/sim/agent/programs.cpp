// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces the code that runs other programs. The cluster's tools send their requests to the simulated daemon.
#include <fmt/format.h>

#include "agents/mysql/copy/login_relay.hpp"
#include "common/base/text.hpp"
#include "common/client/daemon_link.hpp"
#include "common/os/child.hpp"
#include "common/os/files.hpp"
#include "tests/sim/agent/world.hpp"

namespace systole::sim_database {
namespace {

namespace ipc = wire::ipc;

class Tool {
 public:
  Tool(const std::vector<std::string>& argv, Time deadline) : argv_(argv), deadline_(deadline) {}

  Result<Ran> run() const {
    const std::string name = last_part(argv_.front());
    if (name == "attrd_updater") return attrd_updater();
    if (name == "crm_attribute") return crm_attribute();
    if (name == "cibadmin") return cibadmin();
    if (name == "crm_node") return crm_node();
    if (name == "systole") return systole();
    if (name == "mariadb-upgrade") return mariadb_upgrade();
    if (given("--print-defaults")) return printed("mariadbd would have been started with: --skip-ssl");
    if (given("--help")) return printed("");  // it accepts its options
    if (given("--version"))
      return printed(fmt::format("mariadbd Ver {}-MariaDB", to_string(current->here().installed)));
    current->world().fail("this program is not simulated: " + shown(argv_), false);
    return exited(1);
  }

 private:
  static Ran printed(std::string text) { return {0, std::move(text), ""}; }
  static Ran exited(int code) { return {code, "", ""}; }
  bool given(std::string_view option) const { return has(argv_, option); }
  std::string value(std::string_view option) const { return given(option) ? std::ranges::find(argv_, option)[1] : ""; }

  Result<Ran> send(ipc::Request request) const {
    const auto reply = current->ask(std::move(request), deadline_);
    if (!reply) return reply.error();
    Ran ran{reply->exit_code, reply->text, reply->text};
    for (const ipc::AttributeValue& each : reply->attributes)
      ran.out += fmt::format("name=\"{}\" host=\"{}\" value=\"{}\"\n", value("-n"), each.node, each.value);
    if (reply->cluster)
      for (const ipc::NodeInfo& each : reply->cluster->nodes) ran.out += each.up ? each.name + " " : "";
    return ran;
  }

  Result<Ran> attrd_updater() const {
    if (given("-Q")) return send(ipc::QueryAttribute{value("-n"), value("-N"), given("-A")});
    // Nodes keep the certificates that they have seen, so a failure matters only if it lasts from the first start on.
    if (current->world().plan_.seed % 10 == 2 && current->name() == "start" && value("-n").ends_with("-certificate"))
      return exited(1);
    const auto text = given("-D") ? std::nullopt : std::optional(value("-U"));
    return send(ipc::SetAttribute{value("-n"), value("-N"), text, {}, given("-p")});
  }

  Result<Ran> crm_attribute() const {
    if (given("-p")) {
      const auto score = given("-D") ? std::nullopt : std::optional(split(argv_.back(), '=').at(1));
      current->world().say(
          fmt::format("{}: {} sets the score {}", current->here().name, current->name(), score.value_or("none")));
      return send(ipc::SetAttribute{score_attribute, "", score, {}});
    }
    if (given("forever")) return exited(exit_code::no_such);  // a node's address is its name
    const std::string set = value("-s"), name = value("-n");
    if (given("-v")) {
      const std::string xml = fmt::format(R"(<crm_config><cluster_property_set id="{0}"><nvpair id="{0}-{1}" )"
                                          R"(name="{1}" value="{2}"/></cluster_property_set></crm_config>)",
                                          set, name, value("-v"));
      return send(ipc::ChangeCib{{.scope = "crm_config", .xml = xml, .allow_create = true}});
    }
    auto ran = send(
        ipc::QueryCib{"", fmt::format("//crm_config/cluster_property_set[@id='{}']/nvpair[@name='{}']", set, name)});
    if (ran) ran->out = between(ran->out, "value=\"", "\"").value_or("");
    return ran;
  }

  Result<Ran> cibadmin() const {
    using enum cib::ChangeKind;
    if (given("--query")) return send(ipc::QueryCib{"", value("--xpath")});
    if (given("--delete")) return send(ipc::ChangeCib{{.kind = erase, .xpath = value("--xpath")}});
    const std::string xml = value("--xml-text"), record = between(xml, "value=\"", "\"").value();
    current->world().say(
        fmt::format("{}: {} writes the cluster's record: {}", current->here().name, current->name(), record));
    const auto kind = given("--create") ? create : given("--replace") ? replace : modify;
    auto ran = send(ipc::ChangeCib{{.kind = kind, .scope = value("--scope"), .xpath = value("--xpath"), .xml = xml}});
    if (ran && ran->code == 0)
      current->world().cluster_.note_stored(current->node(), mysql::parse_record(record).value());
    return ran;
  }

  Result<Ran> crm_node() const { return given("-n") ? printed(current->here().name) : send(ipc::QueryCluster{}); }

  Result<Ran> systole() const {
    if (given("cleanup")) return send(ipc::Cleanup{resource, value("--node")});
    if (given("probe")) {
      const std::string history =
          fmt::format("//node_state[@uname='{}']//lrm_resource[@id='{}']", argv_.back(), resource);
      return send(ipc::ChangeCib{{.kind = cib::ChangeKind::erase, .xpath = history}});
    }
    if (current->now() < current->here().safeguards_unknown_until) return exited(1);
    return printed(fmt::format(R"({{"mode": "{}"}})", current->machine().mode));
  }

  /// It also succeeds if it could not rebuild a table.
  Result<Ran> mariadb_upgrade() const {
    current->sleep(current->world().ms(100, 2000));
    if (!current->database().alive) return exited(1);
    current->machine().upgrade_tables(given("--upgrade-system-tables") || current->world().has_bad_luck(8));
    return exited(0);
  }

  const std::vector<std::string>& argv_;
  const Time deadline_;
};

}  // namespace
}  // namespace systole::sim_database

namespace systole {

std::string shown(const std::vector<std::string>& argv) {
  return join(argv, " ");
}

std::optional<std::string> find_in_path(const std::string& name, const Environment&) {
  return name;
}

Result<Ran> run_program(const std::vector<std::string>& argv, const Environment&, Time deadline, Secrets) {
  using namespace sim_database;
  return current->call(Process::Port::manager, "a program", deadline, [&] { return Tool(argv, deadline).run(); });
}

Result<Ran> run_program(const Command& command, Time deadline, std::string_view) {
  return run_program(command.argv, {}, deadline);
}

SocketLink::SocketLink(std::string) {}

Result<wire::ipc::Reply> SocketLink::ask(const wire::ipc::Request& request) {
  using namespace sim_database;
  const Time deadline = current->now() + timeout_;
  return current->call(Process::Port::manager, "a request", deadline, [&] { return current->ask(request, deadline); });
}

Error refusal(const wire::ipc::Reply& reply) {
  return {Errc::refused, reply.text};
}

// Only mariadb-binlog runs as a Child.

Result<void> Child::begin(const Command& command, const std::array<int, 3>& standard) {
  using namespace sim_database;
  return current->call(Process::Port::host, "mariadb-binlog", never, [&] {
    const std::string log = read_file(fmt::format("/proc/self/fd/{}", standard[0])).value();
    return write_all(standard[1], "stdout", has(command.argv, "--flashback") ? flashback_of(log) : "");
  });
}

bool Child::ended_by(Time) {
  return true;
}

int Child::reap() {
  return code_;
}

Result<void> Child::signal(int) const {
  return {};
}

Child::Child(Child&&) noexcept = default;
Child::~Child() = default;

// The simulated programs need no login.

Result<SecretText> SecretText::of(std::string_view, const std::optional<ProcessUser>&) {
  return SecretText({});
}

std::string SecretText::path() const {
  return "/dev/null";
}

Result<mysql::LoginRelay> mysql::LoginRelay::for_one_session(const std::string& server, const ProcessUser&) {
  return LoginRelay(server, {}, {});
}

Result<mysql::LoginRelay> mysql::LoginRelay::open(const Settings& settings, const std::string&, Sessions) {
  return LoginRelay(settings.socket, {}, {}, settings.control);
}

}  // namespace systole
