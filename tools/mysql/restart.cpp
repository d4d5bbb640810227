// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql restart` restarts all servers after a change of their configuration: first the replicas, then, after
// a switchover, the former primary. Before each step, it waits until a replica is in sync. Thus every acknowledged
// write is on two disks except during a restart.
#include <fmt/format.h>

#include <ctime>

#include "cib/xml/resource_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/client/manager.hpp"
#include "common/os/clock.hpp"
#include "common/os/interrupt.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/steps.hpp"
#include "tools/mysql/switch.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr Duration stop_timeout = 180s, catch_up_timeout = 600s;

/// Keeps the clone off one node while this object exists, but for at most ten minutes, in case this program is killed.
class Ban {
 public:
  Ban(const std::string& clone, const std::string& node)
      : id_(fmt::format("{}-restart-on-{}", clone, node)),
        set_(add_to_cib("configuration", "<configuration><constraints>" +
                                             location_xml({.id = id_,
                                                           .resource = clone,
                                                           .node = node,
                                                           .score = "-INFINITY",
                                                           .until_s = std::time(nullptr) + 600}) +
                                             "</constraints></configuration>")) {}
  ~Ban() { static_cast<void>(lift()); }
  Ban(const Ban&) = delete;
  Ban& operator=(const Ban&) = delete;

  const Result<void>& set() const { return set_; }
  Result<void> lift() {
    if (lifted_) return {};
    const auto gone = delete_from_cib(fmt::format("//rsc_location[@id='{}']", id_));
    if (!gone && gone.error().code != Errc::not_found)
      return Error{gone.error().code,
                   fmt::format("cannot remove the constraint '{}', which keeps the database away from the node: {}",
                               id_, gone.error().what)};
    lifted_ = true;
    return {};
  }

 private:
  std::string id_;
  Result<void> set_;
  bool lifted_ = false;
};

/// Returns whether the node is a replica again, and the primary has one in sync.
bool is_back(const MysqlView& view, const std::string& node) {
  return view.is_replicating(node) && is_primary(view) && !is_stalled(view) && !view.record.in_sync.empty();
}

Result<void> restart_replica(const SetupNames& names, const std::string& clone, const std::string& node,
                             const ViewReader& read_view) {
  const Time begin = boot_time();
  say(fmt::format("  - restarting the replica on {}\n", node));
  {
    Ban ban(clone, node);
    if (!ban.set()) return ban.set().error();
    const auto stopped = await_cluster(names, stop_timeout, read_view, [&](const MysqlView& view) {
      return view.reports(node, mysql::Notice::Kind::down);
    });
    if (const auto lifted = ban.lift(); !lifted) return lifted;
    if (!stopped) return stopped;
  }
  const auto back = await_cluster(
      names, catch_up_timeout, read_view, [&](const MysqlView& view) { return is_back(view, node); }, "start");
  if (!back && back.error().code == Errc::refused)
    return Error{Errc::refused, fmt::format("the server on {0} does not start ({1}). Correct the cause there, for "
                                            "example in my.cnf, and run 'systole cleanup {2}'",
                                            node, back.error().what, names.resource)};
  if (!back) return Error{back.error().code, fmt::format("{} does not replicate again: {}", node, back.error().what)};
  say(fmt::format("    {} is in sync again after {} s\n", node, to_ms(boot_time() - begin) / 1000));
  return {};
}

std::vector<std::string> replicas_of(const MysqlView& view) {
  std::vector<std::string> nodes;
  for (const auto& [node, notice] : view.notices)
    if (notice.kind == mysql::Notice::Kind::replica) nodes.push_back(node);
  return nodes;
}

Result<void> restart_all(ToolContext& here, const MysqlOptions& options, const std::string& clone,
                         const MysqlView& before, const ViewReader& read_view) {
  const SetupNames names{before.resource};
  for (const std::string& node : replicas_of(before))
    if (const auto done = restart_replica(names, clone, node, read_view); !done) return done;
  const auto now = read_view();
  if (!now) return now.error();
  const int switched = switch_over(here, options, *now, read_view);
  say(here.out);
  here.out.clear();
  if (switched != exit_code::ok)
    return Error{Errc::refused, fmt::format("{} is still the primary and was not restarted", before.self)};
  return restart_replica(names, clone, before.self, read_view);
}

}  // namespace

int mysql_restart(ToolContext& here, const MysqlOptions& options, const MysqlView& view, const ViewReader& read_view) {
  const auto refuse_all = [&](const std::string& why) { return refuse("restart", {why}); };
  if (const auto target = switch_target(view, ""); !target) return refuse_all(target.error().what);
  if (view.self != view.record.primary)
    return refuse_all(fmt::format("run it on {}, where the primary is", view.record.primary));
  if (const std::string why = why_versions_forbid_restart(view); !why.empty()) return refuse_all(why);
  const auto clone = clone_of(view.resource);
  if (!clone) return refuse_all(clone.error().what);
  const InterruptMark mark;
  if (const auto done = restart_all(here, options, *clone, view, read_view); !done) {
    here.err += fmt::format("systole mysql restart: {}\nThen run this command again: it restarts all servers.\n",
                            done.error().what);
    return InterruptMark::is_set() ? interrupted_exit_code : exit_code::error;
  }
  here.out += fmt::format("\nAll servers of {} were restarted.", view.resource);
  const auto after = read_view();
  here.out += after ? fmt::format(" {} is the primary now.\n", after->record.primary) : "\n";
  return exit_code::ok;
}

}  // namespace systole::tools
