// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/unit.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <utility>

#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "common/base/glob.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"
#include "common/os/inherited.hpp"
#include "common/os/restrictions.hpp"

namespace systole::mysql {
namespace {

// In the order of precedence. Those of administrators come first.
constexpr std::array unit_folders{"/etc/systemd/system.control",   "/etc/systemd/system",     "/run/systemd/system",
                                  "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"};
constexpr std::string_view list_directives =
    "*Environment* *Paths *Directory TemporaryFileSystem SupplementaryGroups *Capabilit* Exec* *Families";
/// The cluster decides these itself.
constexpr std::string_view supervision_directives =
    "Type User ExecStart ExecStop ExecReload PIDFile Kill* Send* Restart* Timeout* Syslog* Standard* Notify* "
    "Permissions* "
    "SuccessExitStatus OOMPolicy WorkingDirectory *DirectoryMode *DirectoryPreserve *Accounting";
// In the order of their numbers.
constexpr std::string_view limit_names =
    "CPU FSIZE DATA STACK CORE RSS NPROC NOFILE MEMLOCK AS LOCKS SIGPENDING MSGQUEUE NICE RTPRIO RTTIME";
constexpr std::string_view capability_names =
    "chown dac_override dac_read_search fowner fsetid kill setgid setuid setpcap linux_immutable net_bind_service "
    "net_broadcast net_admin net_raw ipc_lock ipc_owner sys_module sys_rawio sys_chroot sys_ptrace sys_pacct sys_admin "
    "sys_boot sys_nice sys_resource sys_time sys_tty_config mknod lease audit_write audit_control setfcap mac_override "
    "mac_admin syslog wake_alarm block_suspend audit_read perfmon bpf checkpoint_restore";
constexpr std::string_view family_names =
    "unspec unix inet ax25 ipx appletalk netrom bridge atmpvc x25 inet6 rose decnet netbeui security key netlink "
    "packet ash econet atmsvc rds sna irda pppox wanpipe llc ib mpls can tipc bluetooth iucv rxrpc isdn phonet "
    "ieee802154 caif alg nfc vsock kcm qipcrtr smc xdp mctp";
static_assert(RLIMIT_NOFILE == 7 && RLIMIT_AS == 9);

struct Assignment {
  std::string value;
  bool is_local = false;  // by an administrator, and not by the package
};
using Directives = std::map<std::string, std::vector<Assignment>>;

std::optional<int> number_of(std::string_view name, std::string_view names) {
  const std::vector<std::string> all = words(names);
  const auto found = std::ranges::find(all, name);
  return found == all.end() ? std::nullopt : std::optional(static_cast<int>(found - all.begin()));
}

/// Splits each line at its first '='. Leaves out comments, and joins lines that end with a backslash.
std::vector<std::pair<std::string, std::string>> assignments_in(std::string_view text) {
  std::vector<std::pair<std::string, std::string>> all;
  std::string line;
  for (const std::string& each : split(text, '\n')) {
    if (trim(each).starts_with('#') || trim(each).starts_with(';')) continue;
    line += trim(each);
    if (line.ends_with('\\')) {
      line.back() = ' ';
    } else if (const std::string whole = std::exchange(line, {}); whole.starts_with('[')) {
      all.emplace_back(whole, "");
    } else if (const std::size_t equals = whole.find('='); equals != std::string::npos) {
      all.emplace_back(trim(whole.substr(0, equals)), trim(whole.substr(equals + 1)));
    }
  }
  return all;
}

/// Splits at blanks outside quotes, and resolves escapes and the specifiers of folders.
std::vector<std::string> unit_words(std::string_view text) {
  static const std::map<std::string_view, std::string_view> replacements{
      {"%%", "%"},    {"%t", "/run"}, {"%S", "/var/lib"}, {"%L", "/var/log"}, {"%C", "/var/cache"}, {"%E", "/etc"},
      {"\\\\", "\\"}, {"\\\"", "\""}, {"\\'", "'"},       {"\\n", "\n"},      {"\\t", "\t"},        {"\\s", " "}};
  std::vector<std::string> all(1);
  char quote = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (replacements.contains(text.substr(i, 2)))
      all.back() += replacements.at(text.substr(i++, 2));
    else if (quote != 0 ? c == quote : c == '"' || c == '\'')
      quote = quote != 0 ? '\0' : c;
    else if (quote == 0 && (c == ' ' || c == '\t'))
      all.emplace_back();
    else
      all.back() += c;
  }
  std::erase(all, "");
  return all;
}

/// Returns the unit's own file, and then its drop-ins. These include the drop-ins of the server's other names, which
/// are aliases that vanish when the unit is disabled.
Result<std::vector<std::string>> unit_files(const std::string& unit, const std::string& root) {
  std::vector<std::string> names{unit};
  if (const auto aliases = words("mariadb.service mysql.service mysqld.service"); has(aliases, unit))
    names.insert(names.end(), aliases.begin(), aliases.end());
  if (const std::size_t at = unit.find('@'); at != std::string::npos) names.push_back(unit.substr(0, at) + "@.service");
  std::map<std::string, std::string> paths;  // by the name of the drop-in
  for (const std::string& name : names)
    for (const char* const folder : unit_folders) {
      const std::string path = fmt::format("{}{}/{}", root, folder, name), real = real_path(path);
      if (may_exist(path) && real != "/dev/null") paths.try_emplace("", real);
      const auto drop_ins = list_folder(path + ".d");
      if (!drop_ins) return drop_ins.error();
      for (const std::string& each : *drop_ins)
        if (each.ends_with(".conf") && !each.starts_with('.'))
          paths.try_emplace(each, fmt::format("{}.d/{}", path, each));
    }
  std::vector<std::string> all;
  for (const auto& [name, path] : paths)
    if (may_exist(path) && real_path(path) != "/dev/null") all.push_back(path);
  return all;
}

Result<Directives> read_directives(const std::vector<std::string>& files) {
  Directives all;
  for (const std::string& path : files) {
    const auto text = read_file(path);
    if (!text) return text.error();
    std::string section;
    for (auto [name, value] : assignments_in(*text)) {
      if (name.starts_with('[')) section = name;
      if (section != "[Service]" || name == section) continue;
      if (name.ends_with("Directories")) name = name.substr(0, name.rfind('D')) + "Paths";  // their former names
      if (value.empty() || !matches_one_of(list_directives, name)) all[name].clear();
      all[name].push_back({value, !path.contains("/lib/systemd/")});
    }
  }
  return all;
}

std::optional<rlim_t> parse_limit(std::string_view text) {
  if (text == "infinity") return RLIM_INFINITY;
  const std::size_t power = text.empty() ? 0 : std::string_view("KMGT").find(text.back()) + 1;
  const auto number = parse_int<rlim_t>(power == 0 ? text : text.substr(0, text.size() - 1));
  return number ? std::optional(*number << 10 * power) : std::nullopt;
}

mode_t parse_mode(const std::vector<Assignment>& all, mode_t mode) {
  const std::string& text = all.back().value;
  std::from_chars(text.data(), text.data() + text.size(), mode, 8);
  return mode;
}

std::uint64_t bits_in(const std::vector<Assignment>& all, std::string_view names) {
  std::optional<std::uint64_t> set;
  for (const auto& [value, is_local] : all) {
    std::uint64_t named = 0;
    for (const std::string& word : words(lower(value)))
      if (const auto number = number_of(word.substr(word.find('_') + 1), names)) named |= 1ULL << *number;
    set = value == "~"             ? UINT64_MAX
          : value.starts_with('~') ? set.value_or(UINT64_MAX) & ~named
                                   : set.value_or(0) | named;
  }
  return set.value_or(0);
}

/// This and apply_sandbox() return whether they have understood the directive.
bool apply_limit(const std::string& name, const std::vector<Assignment>& all, ExecContext& context) {
  const std::string& value = all.back().value;
  if (name.starts_with("Limit")) {
    const auto resource = number_of(name.substr(5), limit_names);
    const auto soft = parse_limit(value.substr(0, value.find(':'))),
               hard = parse_limit(value.substr(value.find(':') + 1));
    if (resource && soft && hard) context.limits[*resource] = {*soft, *hard};
    return resource && soft && hard;
  }
  if (name == "UMask")
    context.umask = parse_mode(all, 022);
  else if (name == "Nice")
    context.nice = parse_int<int>(value);
  else if (name == "OOMScoreAdjust")
    context.oom_score_adjust = value;
  else if (name == "NoNewPrivileges")
    context.no_new_privileges = parse_bool(value).value_or(false);
  else if (name == "CapabilityBoundingSet")
    context.bounding_set = bits_in(all, capability_names);
  else if (name == "AmbientCapabilities")
    context.ambient = bits_in(all, capability_names);
  else if (name == "RestrictAddressFamilies" && !value.empty())  // an empty value resets the list
    return restrict_address_families(bits_in({all.begin() + all.front().value.empty(), all.end()}, family_names),
                                     context);
  else
    return parse_bool(value).value_or(value == "native") && apply_restriction(name, context);
  return true;
}

/// Of two rules for one path, the stricter one applies.
void add_mount(ExecContext& context, const std::string& path, Mount::Kind kind, const std::string& source = "") {
  if (!path.starts_with('/')) return;
  Mount& mount = context.mounts[real_path(path)];
  mount.kind = std::max(mount.kind, kind);
  if (mount.source.empty() || !source.empty()) mount.source = source.empty() ? path : source;
}

bool apply_sandbox(const std::string& name, const std::string& value, mode_t mode, ServerUnit& unit) {
  using enum Mount::Kind;
  static const std::map<std::string, std::pair<Mount::Kind, std::string>> lists{
      {"ReadWritePaths", {bind, ""}},
      {"ReadOnlyPaths", {read_only, ""}},
      {"BindPaths", {bind, ""}},
      {"BindReadOnlyPaths", {read_only, ""}},
      {"InaccessiblePaths", {inaccessible, ""}},
      {"RuntimeDirectory", {bind, "/run/"}},
      {"StateDirectory", {bind, "/var/lib/"}},
      {"LogsDirectory", {bind, "/var/log/"}},
      {"CacheDirectory", {bind, "/var/cache/"}}};
  const auto add = [&](std::string_view paths, Mount::Kind kind) {
    for (const std::string& path : words(paths)) add_mount(unit.context, path, kind);
  };
  const bool is_on = parse_bool(value).value_or(!value.empty());
  if (const auto list = lists.find(name); list != lists.end()) {
    const auto& [kind, prefix] = list->second;
    for (std::string word : unit_words(value)) {
      const std::vector<std::string> parts = split(prefix + word.erase(0, word.find_first_not_of("-+")), ':');
      if (!prefix.empty()) unit.folders[parts[0]] = mode;
      if (parts.size() > 1) add_mount(unit.context, parts[1], kind, parts[0]);
      if (parts.size() == 1) add_mount(unit.context, parts[0], kind);
    }
  } else if (name == "ProtectSystem") {
    if (is_on) add(value == "strict" ? "/" : value == "full" ? "/usr /boot /efi /etc" : "/usr /boot /efi", read_only);
    if (value == "strict") add("/dev /proc /sys /home /root /run/user", bind);
  } else if (name == "ProtectHome") {
    if (is_on) add("/home /root /run/user", value == "read-only" ? read_only : value == "tmpfs" ? empty : inaccessible);
  } else if (name == "ProtectControlGroups" || name == "ProtectKernelTunables") {
    if (is_on) add(name == "ProtectControlGroups" ? "/sys/fs/cgroup" : "/sys /proc/sys", read_only);
  } else if (name == "ProtectKernelLogs" || name == "ProtectKernelModules") {
    if (is_on) add(name == "ProtectKernelLogs" ? "/dev/kmsg /proc/kmsg" : "/lib/modules", inaccessible);
  } else if (name == "PrivateTmp") {
    unit.has_private_tmp = is_on;
  } else if (name == "Group" || name == "SupplementaryGroups") {
    for (const std::string& word : unit_words(value)) {
      const group* const found = ::getgrnam(word.c_str());
      if (const auto number = found != nullptr ? found->gr_gid : parse_int<gid_t>(word))
        unit.groups.push_back(*number);
      else
        unit.faults.push_back(fmt::format("the group {} was not found", word));
    }
  } else {
    return false;
  }
  return true;
}

bool belongs_to_root(const std::string& path) {
  struct stat found {};
  return ::lstat(path.c_str(), &found) == 0 && found.st_uid == 0;
}

/// Every local user can read Environment= lines, so the summary has their values, unless they look like secrets.
Result<void> read_environment(Directives& all, const Settings& settings, const std::string& root, ServerUnit& unit) {
  const auto set = [&](const std::string& name, const std::string& value, bool is_local, bool is_public) {
    unit.environment[name] = value;
    if (!is_local || matches_one_of("MYSQLD_* _WSREP_*", name)) return;  // for the unit's own command line
    is_public = is_public && !value.contains('@') &&
                !matches_one_of("*key* *pass* *pwd* *secret* *token* *auth* *cred*", lower(name + value));
    unit.summary["$" + name] = is_public || matches_one_of("TZ LANG LC_* LD_PRELOAD", name) ? value : unpublished_value;
  };
  for (const auto& [line, is_local] : all["Environment"])
    for (const std::string& word : unit_words(line))
      if (const std::size_t equals = word.find('='); equals != std::string::npos)
        set(word.substr(0, equals), word.substr(equals + 1), is_local, true);
  for (const auto& [line, is_local] : all["EnvironmentFile"]) {
    if (line.empty()) continue;
    const std::string path = root + join(unit_words(line.substr(line.starts_with('-') ? 1 : 0)), " ");
    // Packages name files in the server's own folders, where its user can put a link.
    const bool is_trusted = belongs_to_root(folder_of(path)) && belongs_to_root(path);
    const auto text = is_trusted ? read_file(path) : Owner(settings).read_file(path);
    if (!text && !line.starts_with('-')) return text.error();
    for (const auto& [name, value] : assignments_in(text ? *text : "")) {
      const bool is_quoted = value.size() > 1 && value.front() == value.back() && (value[0] == '"' || value[0] == '\'');
      set(name, is_quoted ? value.substr(1, value.size() - 2) : value, is_trusted, false);
    }
  }
  all.erase("Environment");
  all.erase("EnvironmentFile");
  return {};
}

/// Returns "" if the zone has no name.
std::string zone_of_machine(const std::string& root) {
  const std::string path = root + "/etc/localtime";
  const std::string zone = between(real_path(path) + "\n", "/zoneinfo/", "\n").value_or("");
  return zone == "Etc/UTC" || !may_exist(path) ? "UTC" : zone;
}

/// The agent chooses some of the server's places, which the unit's author could not know.
void keep_writable(ExecContext& context, const std::string& folder) {
  const std::string real = real_path(folder);
  std::string above = real;
  while (above.size() > 1 && !context.mounts.contains(above)) above = folder_of(above);
  if (above != real && context.mounts.contains(above) && context.mounts.at(above).kind == Mount::Kind::read_only)
    add_mount(context, real, Mount::Kind::bind);
}

/// In a container that forbids mounts, systemd leaves the sandbox out, too. So the status shows that only if an
/// administrator has asked for one.
void conclude_faults(ServerUnit& unit) {
  bool is_shown = !unit.faults.empty();
  if ((unit.has_private_tmp || !unit.context.mounts.empty()) && are_mounts_forbidden()) {
    unit.faults.emplace_back("it has no sandbox, because this machine forbids mount namespaces");
    unit.context.mounts.clear();
    unit.has_private_tmp = false;
    for (const auto& [name, value] : unit.summary)
      if (matches_one_of("Protect* Private* *Paths", name) && parse_bool(value).value_or(!value.empty()))
        is_shown = true;
  }
  if (is_shown) unit.summary[unit_fault] = join(unit.faults, "; ");
}

}  // namespace

Result<std::string> private_folder_in(const std::string& parent, const std::string& unit) {
  const auto boot = read_file("/proc/sys/kernel/random/boot_id");
  const auto names = boot ? list_folder(parent) : boot.error();
  if (!names) return names.error();
  const std::string prefix = fmt::format("systemd-private-{}-systole-{}-", join(split(trim(*boot), '-'), ""), unit);
  const auto former = std::ranges::find_if(*names, [&](const std::string& name) {
    // Others can move a link of root to this name, or a folder that they may write, but not one with this mode.
    struct stat found {};
    return name.starts_with(prefix) && ::lstat((parent + "/" + name).c_str(), &found) == 0 && found.st_uid == 0 &&
           (found.st_mode & (S_IFMT | 0777)) == (S_IFDIR | 0700);
  });
  std::string path = parent + "/" + (former != names->end() ? *former : prefix + "XXXXXX");
  if (former == names->end() && ::mkdtemp(path.data()) == nullptr) return errno_error("making a folder in " + parent);
  path += "/tmp";
  if ((::mkdir(path.c_str(), 0) != 0 && errno != EEXIST) || ::chmod(path.c_str(), 01777) != 0)
    return errno_error(fmt::format("making '{}'", path));
  return path;
}

Result<ServerUnit> read_unit(const Settings& settings, const std::string& root) {
  ServerUnit unit;
  if (settings.unit.empty()) return unit;
  unit.summary["$TZ"] = zone_of_machine(root);
  const auto files = unit_files(settings.unit, root);
  auto directives = files ? read_directives(*files) : files.error();
  if (const auto read = directives ? read_environment(*directives, settings, root, unit) : directives.error(); !read)
    return Error{Errc::io, fmt::format("the settings of {}: {}", settings.unit, read.error().what)};
  for (const auto& [name, all] : *directives) {
    bool is_applied = apply_limit(name, all, unit.context);
    std::vector<std::string> local;
    const mode_t mode = directives->contains(name + "Mode") ? parse_mode(directives->at(name + "Mode"), 0755) : 0755;
    for (const Assignment& each : all) {
      is_applied = apply_sandbox(name, each.value, mode, unit) || is_applied;
      if (each.is_local) local.push_back(each.value);
    }
    if (is_applied && !local.empty()) unit.summary[name] = trim(join(local, " "));
    // The package's own commands prepare folders and upgrade tables, as the agent does. Its TasksMax only lifts a
    // default.
    const bool is_replaced =
        matches_one_of(supervision_directives, name) || (matches_one_of("Exec* TasksMax", name) && local.empty());
    const std::string& value = all.back().value;
    if (!is_applied && !is_replaced && !has({"", "no", "false", "off", "infinity"}, value))
      unit.ignored.push_back(name);
  }
  // systemd makes up a unit for an init script.
  if ((files->empty() || files->front().ends_with(".conf")) &&
      !may_exist(fmt::format("{}/etc/init.d/{}", root, settings.unit.substr(0, settings.unit.rfind('.')))))
    unit.faults.push_back(fmt::format("{} does not exist (parameter unit)", settings.unit));
  conclude_faults(unit);
  return unit;
}

std::string mount_point_of_unit(std::string_view text) {
  std::string point;
  for (const auto& [name, value] : assignments_in(text))
    if (name == "Where") point = join(unit_words(value), " ");
  return point;
}

std::string running_summary(const Settings& settings, const Result<std::string>& of_process) {
  auto unit = read_unit(settings);
  if (of_process) {
    UnitSummary running = parse_summary(*of_process);
    const auto adopted = lines_to_adopt({}, running);
    if (!adopted.empty() && (!unit || adopted != lines_to_adopt({}, parse_summary(summary_text(unit->summary)))))
      running[unit_outdated] = "yes";
    return summary_text(running);
  }
  if (unit && !unit->summary.empty()) unit->summary[unit_unconfirmed] = of_process.error().what;
  return summary_text(unit ? unit->summary : UnitSummary{{unit_fault, unit.error().what}});
}

Result<ServerContext> prepare_context(const Settings& settings) {
  const auto user = Owner(settings).user();
  auto unit = user ? read_unit(settings) : user.error();
  if (!unit) return unit.error();
  ServerContext context{.user = *user, .exec = unit->context, .faults = unit->faults};
  for (const gid_t group : unit->groups)
    if (std::ranges::count(context.user.groups, group) == 0) context.user.groups.push_back(group);

  for (const auto& [name, value] : inherited_by_another_user(process_environment()))
    unit->environment.try_emplace(name, value);
  // The server looks up the name of each client. If DNS does not answer, that takes 10 s by default, and replicas
  // cannot connect.
  unit->environment.try_emplace("RES_OPTIONS", "timeout:1 attempts:2");
  unit->environment[std::string(summary_variable)] = summary_text(unit->summary);
  for (const auto& [name, value] : unit->environment) context.environment.push_back(fmt::format("{}={}", name, value));

  constexpr rlim_t descriptors_wanted = 65536;
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0)
    context.exec.limits.try_emplace(RLIMIT_NOFILE, rlimit{std::max(files.rlim_cur, descriptors_wanted),
                                                          std::max(files.rlim_max, descriptors_wanted)});
  for (const auto& [folder, mode] : unit->folders)
    if (const auto made = is_folder(folder) ? Result<void>() : Owner(settings).provide_folder(folder, mode); !made)
      return made.error();
  if (unit->has_private_tmp)
    for (const char* const parent : {"/tmp", "/var/tmp"}) {
      const auto folder = private_folder_in(parent, settings.unit);
      if (!folder) return folder.error();
      add_mount(context.exec, parent, Mount::Kind::bind, *folder);
    }
  if (!context.exec.mounts.empty())
    for (const std::string& folder :
         {settings.datadir, folder_of(settings.log), folder_of(settings.pid), folder_of(settings.socket)})
      keep_writable(context.exec, folder);
  return context;
}

}  // namespace systole::mysql
