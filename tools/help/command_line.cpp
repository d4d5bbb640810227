// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/help/command_line.hpp"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::tools {
namespace {

struct CommandGroup {
  std::string_view parent, title, names;
  bool is_rare = false;  // only --help-all lists it
};
constexpr CommandGroup command_groups[] = {
    {"systole", "Daily", "status events top switchover backup restore"},
    {"systole", "Maintenance", "reboot standby maintenance config mysql"},
    {"systole", "Setup", "init join node alert web fence"},
    {"systole", "Resource", "add remove move"},
    {"systole", "Troubleshooting", "why cleanup confirm-lost report"},
    {"systole", "Migration", "import grow", true},
    {"systole", "Advanced", "wait link verify simulate keygen invite probe reload daemon agent", true},
    {"mysql", "Daily", "status check switch backup restore"},
    {"mysql", "Maintenance", "restart upgrade password cutover leave"},
    {"mysql", "Recovery", "reseed archives force"},
    {"mysql", "Advanced", "create join endpoint", true},
};
constexpr std::string_view rare_options =
    "--config --state-dir --files-only --port --secret --mode --ping-target --guardian-can-stop --add --use-new "
    "--drop-old --for-witness --meta --tools-dir --unchecked --replication-network --password-file --restored";

using Synonym = std::pair<std::string_view, std::string_view>;
/// Commands of `systole mysql` that need no "mysql".
constexpr Synonym short_forms[] = {{"switchover", "switch"}, {"backup", "backup"}, {"restore", "restore"}};
/// Words of other tools, and the command line that comes closest.
constexpr Synonym guesses[] = {
    {"failover promote takeover", "systole switchover"},
    {"log logs history", "systole events"},
    {"health info list ls show", "systole status"},
    {"mon monitor watch", "systole top"},
    {"dump", "systole backup"},
    {"recover rollback", "systole restore"},
    {"remote", "systole node add --remote"},
    {"rm delete", "systole remove"},
    {"setup install create bootstrap", "systole init"},
    {"online unstandby", "systole standby --off"},
    {"pause", "systole maintenance"},
    {"resume", "systole maintenance --off"},
    {"stonith", "systole fence"},
    {"update", "systole mysql upgrade"},
    {"version", "systole --version"},
    {"start", "systemctl start systole"},
    {"stop", "systemctl stop systole"},
};
/// Beginnings of command lines that other commands would allow, and the one that does what is meant.
constexpr Synonym misplaced[] = {
    {"node list", "systole status"},        {"node status", "systole status"},
    {"node replace", "systole node add"},   {"node standby", "systole standby"},
    {"node reboot", "systole reboot"},      {"node rm", "systole node remove"},
    {"node delete", "systole node remove"}, {"alert delete", "systole alert remove"},
    {"web on", "systole web enable"},       {"web off", "systole web disable"},
    {"web status", "systole status"},       {"fence list", "systole config show"},
    {"config list", "systole config show"}, {"mysql backup --list", "systole restore --list"},
};

/// The help of a command shows those that begin with it.
constexpr std::string_view command_examples = R"(status
status --watch
events --since yesterday
top
reboot --all
standby db2 --wait
standby db2 --off
maintenance
maintenance --off
config show
config get deadtime
config set maintenance-window='Sun 03:00-05:00' --yes
config edit --yes
config diff
config undo --yes
mysql status
mysql check --fix
mysql switch
mysql switch --to db2
mysql backup
mysql restore --list
mysql restore --until '2027-01-31 14:05:00' --table shop.orders --as shop.old_orders
mysql restart
mysql upgrade
mysql password --yes
mysql cutover
mysql leave
mysql reseed --node db2
mysql archives
mysql force --node db1
mysql create --ip 192.0.2.100/24
mysql join
mysql endpoint --resource db
init --database 192.0.2.100/24
init --database 192.0.2.100/24 --from admin@192.0.2.5 --from-ca /root/old-cert.pem
join TOKEN
join --witness TOKEN
node add
node add --remote far
node remove db2
node secret
alert add ann@example.org
alert remove ann@example.org
alert list
alert test
web enable
web disable
fence add db1 fence_ipmilan ip=192.0.2.201 username=admin password=SECRET
fence test
fence enable
fence reboot db2
fence off db2
fence on db2
add address 192.0.2.101/24 --readers db
add service nginx --with db
add agent ocf:heartbeat:symlink link=/etc/cron.d/shop target=/srv/shop/cron --with db
remove nginx
move nginx db2 --wait
move nginx --clear
why db --not db2
cleanup db
confirm-lost db2
report --since 2h
import /etc/ha.d
grow --to pacemaker
wait --timeout 300
link status
verify
simulate --node-dies db1
keygen --rotate
invite --witness
probe nginx db2
reload
daemon reexec
agent list systole
agent info IPaddr
agent run IPaddr monitor ip=192.0.2.100)";

std::string path_of(const CLI::App& command) {
  return (command.get_parent() == nullptr ? "" : path_of(*command.get_parent()) + " ") + command.get_name();
}

const CLI::App* command_named(const CLI::App& parent, std::string_view name) {
  const auto found = parent.get_subcommands([&](const CLI::App* each) { return each->get_name() == name; });
  return found.empty() ? nullptr : found.front();
}

/// Without those that only Systole itself runs.
std::vector<const CLI::App*> public_commands(const CLI::App& parent) {
  return parent.get_subcommands([](const CLI::App* each) { return !each->get_group().empty(); });
}

/// Returns a term, and beside it a text that is wrapped for 80 columns.
std::string help_entry(const std::string& term, const std::string& text, std::size_t indent) {
  constexpr std::size_t columns = 80;
  std::string done, line = "  " + term;
  if (line.size() + 2 > indent) done = std::exchange(line, "") + "\n";
  for (const std::string& word : words(text)) {
    if (line.size() > indent && line.size() + word.size() >= columns) done += std::exchange(line, "") + "\n";
    line = fmt::format("{:{}} {}", line, indent - 1, word);
  }
  return done + line + "\n";
}

/// The shells' completion reads this output.
class HelpFormatter {
 public:
  explicit HelpFormatter(bool shows_all) : shows_all_(shows_all) {}

  std::string make_help(const CLI::App* app) const {
    const std::string path = path_of(*app), commands = commands_text(*app);
    std::string usage = path + (commands.empty() ? " [OPTIONS]" : " COMMAND"), arguments, options, examples;
    bool omits = std::ranges::count(command_groups, app->get_name(), &CommandGroup::parent) > 0;
    for (const CLI::Option* const each : app->get_options()) {
      const std::string name = each->get_name(true), flag = each->get_name();
      if (each->get_positional()) {
        const std::string word = name + (each->get_expected_max() > 1 ? "..." : "");
        usage += each->get_required() ? " " + word : " [" + word + "]";
        arguments += option_text(name, *each);
      }
      if (!each->nonpositional() || each->get_group().empty()) continue;
      if (each == app->get_help_ptr())
        options += help_entry("-h,--help", "print this help", option_indent);
      else if (shows_all_ || !has(words(rare_options), flag))
        options += option_text(flag + value_of(*each), *each);
      else
        omits = true;
    }
    if (omits) options += help_entry("--help-all", "also list what is rarely needed", option_indent);
    std::size_t shown = 0;
    for (const std::string& each : split(command_examples, '\n'))
      if (("systole " + each + " ").starts_with(path + " ") && ++shown <= 3) examples += "  $ systole " + each + "\n";
    return fmt::format(
        "{}\n\nUsage: {}\n{}{}{}{}\n{}\n", app->get_description(), usage, commands, section("Arguments", arguments),
        section("Options", options), section("Examples", examples),
        commands.empty() ? "See 'man systole'." : "See '" + path + " COMMAND --help', or 'man systole'.");
  }

 private:
  static constexpr std::size_t command_indent = 16, option_indent = 24;

  static std::string section(const std::string& title, const std::string& body) {
    return body.empty() ? "" : fmt::format("\n{}:\n{}", title, body);
  }

  static std::string value_of(const CLI::Option& option) {
    if (option.get_items_expected_max() == 0) return "";
    const std::string type = option.get_type_name();
    return " " + (type.ends_with("]") && type.contains(" in [") ? type.substr(0, type.find(':')) : type);
  }

  static std::string option_text(const std::string& term, const CLI::Option& option) {
    const std::string usual = option.get_items_expected_max() == 0 ? "" : option.get_default_str();
    return help_entry(term, option.get_description() + (usual.empty() ? "" : " (default: " + usual + ")"),
                      option_indent);
  }

  std::string commands_text(const CLI::App& app) const {
    std::vector<const CLI::App*> others = public_commands(app);
    std::string text, lines;
    for (const CommandGroup& group : command_groups) {
      for (const std::string& name : words(group.parent == app.get_name() ? group.names : "")) {
        const CLI::App* command = command_named(app, name);
        if (const CLI::App* const mysql = command_named(app, "mysql"))
          for (const auto& [word, meant] : short_forms)
            if (word == name) command = command_named(*mysql, meant);
        std::erase(others, command);
        if (command != nullptr && (shows_all_ || !group.is_rare))
          lines += help_entry(name, command->get_description(), command_indent);
      }
      text += section(fmt::format("{} commands", group.title), std::exchange(lines, ""));
    }
    for (const CLI::App* const each : others)
      lines += help_entry(each->get_name(), each->get_description(), command_indent);
    return text + section("Commands", lines);
  }

  const bool shows_all_;
};

/// Returns the command line that an unknown word after `parent` probably means, or "".
std::string suggestion(const CLI::App& root, const CLI::App& parent, const std::string& word) {
  std::vector<std::string> names, lines;
  const auto add = [&](const std::string& name, const std::string& line) {
    names.push_back(name);
    lines.push_back(line);
  };
  const auto add_below = [&](const CLI::App& app) {
    for (const CLI::App* const each : public_commands(app)) add(each->get_name(), path_of(*each));
  };
  add_below(parent);
  if (&parent == &root || parent.get_name() == "mysql") {
    for (const auto& [name, meant] : short_forms) add(std::string(name), fmt::format("systole {}", name));
    for (const auto& [guessed, line] : guesses)
      if (has(words(guessed), word)) return std::string(line);
    add_below(root);
    for (const CLI::App* const each : public_commands(root)) add_below(*each);
  }
  const auto found = std::ranges::find(names, nearest(word, names));
  return found == names.end() ? "" : lines[static_cast<std::size_t>(found - names.begin())];
}

/// Returns what a command line with this unknown word or option means if it is a known mistake, or else `otherwise`.
std::string meant_by(const CLI::App& command, const std::string& word, std::string otherwise) {
  for (const auto& [begin, line] : misplaced)
    if (fmt::format("systole {}", begin) == path_of(command) + " " + word) return std::string(line);
  return otherwise;
}

int refuse_usage(const CLI::App& command, const std::string& problem, const std::string& meant) {
  own_console().err(fmt::format("systole: {}{}\nSee '{} --help'.\n", without_controls(problem),
                                meant.empty() ? "" : "; did you mean '" + meant + "'?", path_of(command)));
  return exit_code::usage;
}

}  // namespace

std::vector<std::string> expanded_arguments(int argc, char** argv) {
  std::vector<std::string> all(argv + std::min(argc, 1), argv + argc);
  if (all.empty() || all[0] == "help") all.emplace_back("--help");
  if (all[0] == "help") all.erase(all.begin());
  if (all[0] == "mariadb") all[0] = "mysql";
  for (const auto& [word, meant] : short_forms) {
    if (all[0] == word) all.insert(all.begin(), "mysql");
    if (all[0] == "mysql" && all.size() > 1 && all[1] == word) all[1] = meant;
  }
  return all;
}

std::optional<int> parse_command_line(CLI::App& app, std::vector<std::string> arguments) {
  const CLI::App* command = &app;
  auto word = arguments.begin();
  for (; word != arguments.end() && !word->starts_with('-') && !public_commands(*command).empty(); ++word) {
    const CLI::App* const next = command_named(*command, *word);
    if (next == nullptr)
      return refuse_usage(*command, fmt::format("there is no command '{}'", *word),
                          meant_by(*command, *word, suggestion(app, *command, *word)));
    command = next;
  }
  const bool wants_all = has(arguments, "--help-all");
  const auto help = [&] { return HelpFormatter(wants_all).make_help(command); };
  if (wants_all || has(arguments, "--help") || has(arguments, "-h")) return own_console().out(help()), exit_code::ok;
  if (word == arguments.end() && !public_commands(*command).empty()) return own_console().err(help()), exit_code::usage;
  try {
    app.parse(std::vector(arguments.rbegin(), arguments.rend()));
    return std::nullopt;
  } catch (const CLI::ParseError& problem) {
    if (problem.get_exit_code() == 0) return app.exit(problem);
    std::vector<std::string> known;
    for (const CLI::Option* const each : command->get_options()) known.push_back(each->get_name());
    for (const std::string& each : app.remaining(true))
      if (const std::string name = each.substr(0, each.find('=')); name.starts_with('-') && name != "--")
        return refuse_usage(*command, fmt::format("there is no option '{}'", name),
                            meant_by(*command, name, nearest(name, known)));
    return refuse_usage(*command, problem.what(), "");
  }
}

int documented_exit_code(int code, bool judges) {
  constexpr int unknown = 3, after_signal = 128;  // plus its number, as in a shell
  if (code > after_signal) return code;
  switch (code) {
    case exit_code::usage:
    case exit_code::data:
    case exit_code::configuration:
      return exit_code::usage;
    case exit_code::permission:
    case exit_code::denied_by_acl:
      return exit_code::permission;
    case exit_code::not_connected:
    case exit_code::no_quorum:
      return exit_code::not_connected;
    case exit_code::needs_force:
    case exit_code::timeout:
      return code;
    default:
      return code >= 0 && code <= unknown ? code : judges ? unknown : exit_code::error;
  }
}

Console own_console() {
  const auto to = [](std::FILE* file) { return [file](std::string_view text) { print(file, text); }; };
  return {to(stdout), to(stderr)};
}

}  // namespace systole::tools
