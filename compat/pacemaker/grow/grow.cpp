// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/pacemaker/grow/grow.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>

#include <sys/stat.h>
#include "agents/kit/attributes.hpp"
#include "cib/model/options.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/lock_file.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/client/tool.hpp"
#include "common/config/key_file.hpp"
#include "common/net/address.hpp"
#include "common/os/cgroup.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/launch.hpp"
#include "common/os/process.hpp"
#include "compat/pacemaker/grow/hand_over.hpp"
#include "services/control/commands.hpp"

namespace systole::tools {
namespace {

constexpr std::string_view maintenance = "maintenance-mode", ready_attribute = "systole-grow";
/// What the old manager leaves for the new one. It also shows that a move has begun on this node.
constexpr const char* kept_folder = "/var/lib/systole/grow";
constexpr const char* kept_cib = "/var/lib/systole/grow/cib.xml";
constexpr const char* kept_runs = "/var/lib/systole/grow/runs";
/// Names the new manager once all nodes have agreed on it. From then on, each of them continues by itself.
constexpr const char* agreed_file = "/run/systole-grow.agreed";

constexpr Duration tool_timeout = 20s, others_timeout = 1h, stop_timeout = 10min, start_timeout = 5min;
constexpr Duration apt_timeout = 15min;  // any of apt's tools may first have to read all package lists

struct Manager {
  const char* name;
  const char* package;                // installed: this is the machine's manager
  std::vector<std::string> packages;  // what to install
  std::vector<std::string> services;  // in the order of their start
};

const Manager& systole_manager() {
  static const Manager one{"Systole", "systole", {"systole"}, {"systole"}};
  return one;
}

const Manager& pacemaker_manager() {
  static const Manager one{
      "Pacemaker", "pacemaker", {"pacemaker", "corosync", "pacemaker-cli-utils"}, {"corosync", "pacemaker"}};
  return one;
}

/// Installs packages. Existing configuration files stay as they are.
Result<std::string> apt_get(const std::vector<std::string>& options, const std::vector<std::string>& wanted) {
  // Another apt-get may be running, such as the nightly upgrade.
  std::vector<std::string> command{"env",
                                   "DEBIAN_FRONTEND=noninteractive",
                                   "apt-get",
                                   "--quiet",
                                   "--yes",
                                   "--no-install-recommends",
                                   "--option=DPkg::Lock::Timeout=300",
                                   "--option=Dpkg::Options::=--force-confold"};
  command.insert(command.end(), options.begin(), options.end());
  command.emplace_back("install");
  command.insert(command.end(), wanted.begin(), wanted.end());
  return run_tool(command, apt_timeout);
}

/// While this object exists, packages start no services (see invoke-rc.d(8)). An administrator's own rule stays.
class NoServiceStarts {
 public:
  NoServiceStarts() {
    constexpr std::string_view ours = "#!/bin/sh\n# Written by 'systole grow' while it installs packages.\nexit 101\n";
    const auto present = read_file(path);
    if (present ? *present != ours : present.error().code != Errc::not_found) return;
    std::ofstream(path) << ours;
    made_ = ::chmod(path, 0755) == 0;
  }
  ~NoServiceStarts() {
    if (made_) ::unlink(path);
  }
  NoServiceStarts(const NoServiceStarts&) = delete;
  NoServiceStarts& operator=(const NoServiceStarts&) = delete;

 private:
  static constexpr const char* path = "/usr/sbin/policy-rc.d";
  bool made_ = false;
};

bool is_installed(const std::string& package) {
  const auto status = run_tool({"dpkg-query", "--show", "--showformat=${db:Status-Status}", package});
  return status && trim(*status) == "installed";
}

std::string query_cib() {
  const auto cib = run_tool({"cibadmin", "--query"});
  return cib && trim(*cib).ends_with("</cib>") ? *cib : std::string{};
}

bool has_option(std::string_view cib, std::string_view name) {
  return std::ranges::any_of(cib::select(cib, fmt::format("//nvpair[@name='{}']", name), "value"),
                             [](const std::string& value) { return parse_bool(value).value_or(false); });
}

/// Returns what the manager of this node would do with the CIB if it were not in maintenance mode.
Result<Prediction> predict(const std::string& cib) {
  const std::string managed = without_option(cib, maintenance);
  auto prediction = predict_for_crmd(managed, std::time(nullptr));
  if (!prediction || crmd_answers()) return prediction;
  const std::string file = fmt::format("{}/predicted.xml", kept_folder);
  if (auto made = make_folder(kept_folder); !made) return made.error();
  if (auto written = write_file(file, managed, false, 0600); !written) return written.error();
  const auto output = run_tool({"crm_simulate", "--simulate", "--xml-file", file});
  ::unlink(file.c_str());
  if (!output) return output.error();
  prediction->changes = changes_in(*output);
  return prediction;
}

/// Moves what Pacemaker has started out of its service's cgroup. pacemaker.service is about to become another name of
/// systole.service, which would inherit that cgroup if it were not empty. systemd 257 could then not start Pacemaker
/// again while the resources run.
Result<void> leave_pacemakers_cgroup() {
  const std::string slice = own_cgroup(read_kernel_file("/proc/self/mountinfo"), "0::/system.slice\n");
  if (slice.empty()) return {};
  const std::string from = slice + "/pacemaker.service/cgroup.procs", to = slice + "/systole.service/from-pacemaker";
  constexpr int rounds = 10;  // a process may fork meanwhile
  for (int round = 0; round < rounds; ++round) {
    const std::string pids = read_kernel_file(from);
    if (pids.empty()) return {};
    std::error_code seen_below;
    std::filesystem::create_directories(to, seen_below);
    for (const std::string& pid : words(pids)) std::ofstream(to + "/cgroup.procs") << pid;
  }
  return Error{Errc::io, fmt::format("the processes in '{}' could not be moved to '{}'", from, to)};
}

void pause() {
  pause_for(500ms, boot_time() + 500ms);
}

class Growing {
 public:
  Growing(const Console& console, const GrowOptions& options)
      : console_(console),
        options_(options),
        to_(options.to == "pacemaker" ? pacemaker_manager() : systole_manager()),
        from_(options.to == "pacemaker" ? systole_manager() : pacemaker_manager()),
        wanted_(to_.packages) {
    if (!options.package.empty() && !grows()) wanted_ = {std::filesystem::absolute(options.package)};
  }

  int run() {
    check_preconditions();
    if (!faults_.empty()) {
      std::string text = fmt::format("systole grow: nothing was changed, because:\n");
      for (const std::string& fault : faults_) text += fmt::format("  - {}\n", fault);
      console_.err(text);
      return exit_code::error;
    }
    say_plan();
    if (!options_.yes) {
      console_.err("systole grow: dry run: nothing was changed; add --yes to apply\n");
      return exit_code::needs_force;
    }
    const auto lock = LockFile::take("/run/systole-grow.lock");
    if (!lock) return fail(console_, {Errc::refused, "another 'systole grow' is running on this machine"});
    const InterruptMark mark;
    const TerminalMayGo terminal;
    if (continues_) return finish(boot_time());
    const Time begun = boot_time();
    if (const auto done = prepare(); !done) {
      cancel();
      if (has_agreed())
        return fail(console_, {done.error().code,
                               fmt::format("{}. {} may have continued, so there may be no failover until you run "
                                           "the same command here again",
                                           done.error().what, others())});
      return fail(console_, {done.error().code, done.error().what + "; nothing was changed"});
    }
    return finish(begun);
  }

 private:
  bool grows() const { return &to_ == &pacemaker_manager(); }
  bool has_agreed() const {
    const auto to = read_file(agreed_file);
    return to && *to == options_.to;
  }
  void say(const std::string& step) const { console_.out(fmt::format("  - {}\n", step)); }
  std::string others() const {
    std::vector<std::string> names = nodes_;
    std::erase(names, self_);
    return fmt::format("{}", fmt::join(names, " and "));
  }

  // ---- before anything changes

  void check_preconditions() {
    if (::geteuid() != 0) faults_.emplace_back("this command needs root");
    if (!systemd_runs() || ::access("/usr/bin/apt-get", X_OK) != 0)
      faults_.emplace_back(
          "it works on Debian and its relatives with systemd. Elsewhere, follow the steps in "
          "growing-into-pacemaker.md");
    const auto conf = config::read_cluster_conf(std::string(config::default_cluster_conf));
    if (!conf) return faults_.push_back(conf.error().what);
    conf_ = *conf;
    const auto self = config::find_self(conf_, "", host_name(), net::local_addresses());
    if (!self) return faults_.push_back(self.error().what);
    self_ = conf_.nodes[*self].name;
    for (const config::NodeConf& node : conf_.nodes) (node.witness ? witnesses_ : nodes_).push_back(node.name);
    if (conf_.nodes[*self].witness)
      return faults_.push_back(
          fmt::format("this is a witness, which has nothing to move. Run it on {}", fmt::join(nodes_, " and ")));
    if (!faults_.empty()) return;
    if (is_installed(to_.package) && !read_file(kept_cib))
      return faults_.push_back(fmt::format("{} already manages this node", to_.name));
    continues_ =
        !is_installed(from_.package) || run_tool({"systemctl", "is-active", from_.services.back()}).has_error();
    if (continues_ && !read_file(kept_cib))
      return faults_.push_back(fmt::format("{} does not run here, so there is nothing to move", from_.name));
    if (!continues_) check_cluster();
    if (!is_installed(to_.package)) check_packages();
  }

  void check_cluster() {
    const std::string cib = query_cib();
    if (cib.empty()) return faults_.push_back("the configuration cannot be read");
    if (has_agreed() && has_option(cib, maintenance) && !missing_members().empty()) {
      is_left_behind_ = true;
      return;
    }
    if (grows() && !has_option(cib, cib::shutdown_keeps_resources)) check_health();  // set: an earlier run was killed
    for (const std::string& node : missing_members()) faults_.push_back(fmt::format("{} is offline", node));
    const auto classes = cib::select(cib, "//primitive", "class");
    if (!grows() && has(classes, "stonith"))
      faults_.emplace_back(
          "a node could be fenced during the move: first delete the devices, and set stonith-enabled to false");
    if (grows() && has(classes, "heartbeat"))
      faults_.emplace_back(
          "Pacemaker no longer has the class heartbeat: first replace these resources by OCF agents, init scripts or "
          "units of systemd");
    if (const auto accepted = grows() ? Result<void>() : check_for_systole(cib); !accepted)
      faults_.push_back("Systole would refuse the configuration: " + accepted.error().what);
    const auto future = predict(cib);
    if (!future) return faults_.push_back(future.error().what);
    if (!future->changes.empty())
      faults_.push_back(fmt::format("the cluster is about to change something:\n{}", future->changes));
  }

  void check_health() {
    SocketLink daemon;
    const auto view = control::gather_status(daemon);
    if (!view) return faults_.push_back(view.error().what);
    for (const health::Health severity :
         {health::Health::out_of_service, health::Health::unknown, health::Health::no_redundancy})
      for (const std::string& each : view->findings.texts(severity))
        faults_.push_back("the cluster is not well: " + each);
  }

  void check_packages() {
    const auto simulated = apt_get({"--simulate"}, wanted_);
    if (!simulated) {
      const char* const advice =
          grows() ? "Run 'apt-get update', and try again" : "If the package is a file, name it with --package";
      return faults_.push_back(
          fmt::format("{} cannot be installed. {}. {}", fmt::join(wanted_, " "), advice, simulated.error().what));
    }
    removed_ = parse_removed(*simulated);
    for (const char* const needed : {"resource-agents-systole", "systole-tools"})
      if (has(removed_, needed))
        faults_.push_back(fmt::format("apt-get would remove {}, which the resources need", needed));
  }

  std::vector<std::string> missing_members() const {
    const auto present = run_tool({"crm_node", "-p"});
    const std::vector<std::string> names = present ? words(*present) : std::vector<std::string>{};
    std::vector<std::string> missing;
    for (const std::string& node : nodes_)
      if (!has(names, node)) missing.push_back(node);
    return missing;
  }

  void say_plan() const {
    std::vector<std::string> plan;
    if (!continues_ && !is_left_behind_ && nodes_.size() > 1)
      plan.push_back(fmt::format("wait until the same command runs on {}; until then, nothing changes", others()));
    if (!continues_)
      plan.push_back(fmt::format("{} leaves all resources running. From here on, there is no failover", from_.name));
    plan.push_back(fmt::format("install {}{}", fmt::join(wanted_, ", "),
                               removed_.empty() ? "" : fmt::format("; this removes {}", fmt::join(removed_, ", "))));
    plan.push_back(fmt::format("{} takes over the resources, after a check that it would change nothing", to_.name));
    std::string text =
        fmt::format("Move this cluster from {} to {}, while its resources keep running:\n", from_.name, to_.name);
    for (std::size_t i = 0; i < plan.size(); ++i) text += fmt::format("  {}. {}\n", i + 1, plan[i]);
    console_.out(text);
  }

  // ---- the old manager

  Result<void> prepare() {
    if (!is_installed(to_.package)) {
      if (const auto done = apt_get({"--download-only"}, wanted_); !done) return done.error();
      say("packages downloaded");
    }
    if (!is_left_behind_) {
      if (auto done = meet_others(); !done) return done;
      if (auto noted = write_file(agreed_file, options_.to); !noted) return noted;
    }
    if (grows())
      if (auto done = set_option(cib::shutdown_keeps_resources, true); !done) return done;
    if (auto done = set_option(maintenance, true); !done) return done;
    if (auto done = control::wait_until_idle(grows(), 2min); !done) return done;
    return keep();
  }

  /// Systole's nodes wait for each other here.
  Result<void> stop_old_manager() {
    if (!is_installed(from_.package)) return {};
    std::vector<std::string> stop{"systemctl", "stop"};
    stop.insert(stop.end(), from_.services.rbegin(), from_.services.rend());
    if (const auto stopped = run_tool(stop, stop_timeout); !stopped) return stopped.error();
    say(fmt::format("{} has left the resources as they are", from_.name));
    return {};
  }

  /// Each waiting command counts in a node attribute, so that the others notice if one was killed.
  Result<void> meet_others() {
    const std::string go = options_.to + " go";
    std::optional<std::map<std::string, std::string>> first;
    int count = 0;
    for (const Time end = boot_time() + others_timeout; boot_time() < end; pause()) {
      if (InterruptMark::is_set()) return Error{Errc::refused, "interrupted"};
      if (auto reported = notify_others(fmt::format("{} {}", options_.to, ++count)); !reported) return reported;
      const auto seen = words_of_others();
      if (!first) first = seen;
      const bool all = std::ranges::all_of(nodes_, [&](const std::string& node) {
        const auto word = seen.find(node);
        if (node == self_ || word == seen.end()) return node == self_;
        const auto before = first->find(node);
        const bool lives = word->second == go || before == first->end() || before->second != word->second;
        return lives && word->second.starts_with(options_.to);
      });
      if (all) return notify_others(go);
      if (count == 1) say(fmt::format("run the same command on {} now (Ctrl-C cancels)", others()));
    }
    return Error{Errc::timeout, fmt::format("the command did not run on {} within an hour", others())};
  }

  static Result<void> notify_others(const std::string& word) {
    const Environment env = process_environment();
    return agents::Attributes(env).set_private(std::string(ready_attribute), word, "", boot_time() + tool_timeout);
  }

  static std::map<std::string, std::string> words_of_others() {
    const Environment env = process_environment();
    const auto seen = agents::Attributes(env).everywhere(std::string(ready_attribute), boot_time() + tool_timeout);
    return seen ? *seen : std::map<std::string, std::string>{};
  }

  void cancel() const {
    const Environment env = process_environment();
    static_cast<void>(
        agents::Attributes(env).delete_transient(std::string(ready_attribute), "", boot_time() + tool_timeout));
    // Before the agreement, maintenance mode is the administrator's. After it, it keeps this manager from starting what
    // runs on a node that has continued.
    if (!has_agreed() || nodes_.size() > 1) return;
    ::unlink(agreed_file);
    static_cast<void>(set_option(maintenance, false));
    if (grows()) static_cast<void>(set_option(cib::shutdown_keeps_resources, false));
    std::error_code ignored;
    std::filesystem::remove_all(kept_folder, ignored);
  }

  static Result<void> set_option(std::string_view name, bool on) {
    const Environment env = process_environment();
    const agents::Attributes attributes(env);
    const Time end = boot_time() + tool_timeout;
    return on ? attributes.set_property(std::string(name), "true", "", end)
              : attributes.delete_property(std::string(name), "", end);
  }

  static Result<void> keep() {
    const std::string cib = query_cib();
    if (cib.empty()) return Error{Errc::io, "the configuration cannot be read"};
    const auto now = predict(cib);
    if (!now) return now.error();
    if (auto made = make_folder(kept_folder); !made) return made;
    if (auto kept = write_file(kept_runs, now->runs, true, 0600); !kept) return kept;
    const auto next = for_the_next_manager(cib);
    if (!next) return next.error();
    return write_file(kept_cib, *next, true, 0600);
  }

  // ---- the new manager

  int finish(Time begun) {
    if (const auto done = take_over(); !done) {
      console_.err(
          fmt::format("systole grow: {}\n"
                      "The resources keep running as they are, but no cluster manager monitors them. Run the same "
                      "command again, or go back:\n  systole grow --to {} --yes\n",
                      done.error().what, grows() ? "systole" : "pacemaker"));
      return exit_code_of(done.error());
    }
    std::error_code ignored;
    std::filesystem::remove_all(kept_folder, ignored);
    ::unlink(agreed_file);
    console_.out(fmt::format("\n{} manages the resources now, {} s after the command began.\n", to_.name,
                             to_ms(boot_time() - begun) / 1000));
    say_next();
    return exit_code::ok;
  }

  Result<void> take_over() {
    if (auto done = stop_old_manager(); !done) return done;
    if (!is_installed(to_.package)) {
      if (const auto left = grows() ? Result<void>() : leave_pacemakers_cgroup(); !left)
        say("warning: " + left.error().what);
      const NoServiceStarts none;
      if (const auto done = apt_get({}, wanted_); !done) return done.error();
      say(fmt::format("{} is installed", to_.name));
    }
    // They were dependencies of a package that is gone, and apt-get autoremove would remove them.
    const auto marked = run_tool({"apt-mark", "manual", "resource-agents-systole", "systole-tools"}, apt_timeout);
    if (!marked) return marked.error();
    const bool runs = !run_tool({"systemctl", "is-active", to_.services.back()}).has_error();
    if (!runs && grows())
      if (auto written = write_pacemakers_files(); !written) return written;
    std::vector<std::string> start{"systemctl", "enable", "--now"};
    start.insert(start.end(), to_.services.begin(), to_.services.end());
    if (const auto started = run_tool(start, start_timeout); !started) return started.error();
    put_own_tools_into_path();
    say(fmt::format("{} is looking for the resources", to_.name));
    return wait_for_same_state();
  }

  Result<void> write_pacemakers_files() const {
    const auto keys = config::read_key_file(conf_.key_file);
    if (!keys) return keys.error();
    if (auto done = write_file("/etc/corosync/corosync.conf", corosync_conf(conf_), true); !done) return done;
    if (auto done = write_file("/etc/corosync/authkey", corosync_key(keys->front()), true, 0400); !done) return done;
    const auto cib = read_file(kept_cib);
    if (!cib) return cib.error();
    const auto owner = user_by_name("hacluster");
    if (!owner) return owner.error();
    const std::string file = "/var/lib/pacemaker/cib/cib.xml";
    ::unlink((file + ".sig").c_str());  // the digest of another text
    if (auto done = write_file(file, *cib, true, 0600); !done) return done;
    if (::chown(file.c_str(), owner->user, owner->group) != 0) return errno_error(fmt::format("give '{}' away", file));
    return {};
  }

  Result<void> wait_for_same_state() {
    const auto before = read_file(kept_runs);
    if (!before) return before.error();
    std::string why = "it does not answer";
    for (const Time end = boot_time() + start_timeout; boot_time() < end; pause()) {
      const std::string cib = query_cib();
      const auto missing = missing_members();
      if (cib.empty()) continue;
      if (!missing.empty()) {
        why = fmt::format("{} is missing", fmt::join(missing, " and "));
        continue;
      }
      // Systole starts with the configuration that it had when it left.
      if (!grows() && has_option(cib, cib::shutdown_keeps_resources)) {
        const auto loaded = run_tool({"cibadmin", "--replace", "--scope", "configuration", "--xml-file", kept_cib});
        why = loaded ? "it has just got the configuration" : loaded.error().what;
        continue;
      }
      if (!has_option(cib, maintenance)) return {};  // another node was faster
      const auto now = predict(cib);
      if (now && *now == Prediction{*before, ""}) return set_option(maintenance, false);
      why = !now                   ? now.error().what
            : now->changes.empty() ? fmt::format("it sees this:\n{}instead of:\n{}", now->runs, *before)
                                   : fmt::format("it would change this:\n{}", now->changes);
    }
    return Error{Errc::timeout, fmt::format("{} was not ready within {}: {}", to_.name, to_text(start_timeout), why)};
  }

  void say_next() const {
    if (!grows()) return;
    std::string text =
        "Next:\n"
        "  1. set up fencing. Without it, two nodes that do not hear each other both run the resources\n";
    if (!witnesses_.empty())
      text +=
          fmt::format("  2. on {}: systemctl disable --now systole-witness. corosync-qnetd can give it a vote again\n",
                      fmt::join(witnesses_, " and "));
    console_.out(text);
  }

  const Console& console_;
  const GrowOptions& options_;
  const Manager &to_, &from_;
  std::vector<std::string> wanted_;
  config::ClusterConf conf_;
  std::string self_;
  std::vector<std::string> nodes_, witnesses_, removed_, faults_;
  bool is_left_behind_ = false;  // the other nodes have already left the old manager
  bool continues_ = false;       // the old manager has left the resources running already
};

}  // namespace

int grow(const Console& console, const GrowOptions& options) {
  put_own_tools_into_path();
  return Growing(console, options).run();
}

}  // namespace systole::tools
