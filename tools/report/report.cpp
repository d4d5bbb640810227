// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/report/report.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <map>

#include "agents/kit/rights.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "common/client/cib_file.hpp"
#include "common/client/tool.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/local_time.hpp"
#include "common/os/process.hpp"
#include "common/os/subprocess.hpp"
#include "health/status.hpp"
#include "services/control/commands.hpp"
#include "tools/report/secrets.hpp"
#include "tools/status/commands.hpp"

namespace systole::tools {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view tool = "systole report";
constexpr std::string_view what_was_hidden =
    "The configuration has only values that are known to be harmless. The others were replaced by ****, in the logs, "
    "too.\nLogs can still contain your data, and secrets that the configuration does not have. Read them before you "
    "pass the file on.\n";
constexpr off_t log_bytes_max = 8 << 20;
constexpr std::size_t decisions_max = 200, archive_bytes_max = 256 << 20;

/// Returns the last complete lines of a log.
Result<std::string> read_log(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  struct stat facts {};
  if (!file || ::fstat(file.get(), &facts) != 0) return errno_error(fmt::format("cannot read '{}'", path));
  if (!S_ISREG(facts.st_mode)) return Error{Errc::invalid, fmt::format("'{}' is not a regular file", path)};
  const off_t skipped = std::max<off_t>(facts.st_size - log_bytes_max, 0);
  std::string text(static_cast<std::size_t>(facts.st_size - skipped), '\0');
  const ssize_t got = ::pread(file.get(), text.data(), text.size(), skipped);
  if (got < 0) return errno_error(fmt::format("cannot read '{}'", path));
  text.resize(static_cast<std::size_t>(got));
  return skipped > 0 ? text.substr(text.find('\n') + 1) : text;
}

struct Database {
  std::string id;
  mysql::Settings settings;
  Result<std::vector<std::string>> options;
};

/// Finds the server's files as its agent does: by the parameters, and otherwise by the server's configuration.
Database database_of(const cib::Primitive& resource) {
  Environment parameters;
  for (const agents::Param& each : mysql::about_mysql().params)
    if (const auto value = cib::value_of(resource.instance, each.name))
      parameters[fmt::format("OCF_RESKEY_{}", each.name)] = *value;
  agents::Values values(mysql::about_mysql(), parameters);
  auto options = mysql::configured_options(mysql::settings_from(values), process_environment(), Deadline::in(60s));
  if (options) values.fall_back(mysql::about_mysql(), mysql::fallbacks_from(*options, values));
  return {last_part(resource.id.value), mysql::settings_from(values), std::move(options)};
}

/// The server's user controls where the path leads, so the file is read with that user's rights.
Result<std::string> read_database_log(const mysql::Settings& settings) {
  const auto user = user_by_name(settings.user);
  if (!user) return user.error();
  if (user->user == 0) return Error{Errc::permission, "the server runs as root, so its log could be any file"};
  const auto rights = agents::Rights::of(*user);
  if (!rights) return rights.error();
  return read_log(settings.log);
}

Result<std::string> output_of(const std::vector<std::string>& command) {
  auto ran = run_child(command, process_environment(), boot_time() + 60s);
  if (!ran) return ran.error();
  if (ran->code != 0)
    return Error{Errc::io, fmt::format("{} exited with code {}: {}", command[0], ran->code, trim(ran->err))};
  return std::move(ran->out);
}

class Collection {
 public:
  Collection(DaemonLink& daemon, std::int64_t since_s) : daemon_(daemon), since_s_(since_s) {}

  /// Call this first: the configuration tells which secrets the other files may contain.
  void add_configuration() {
    const auto reply = daemon_.ask(wire::ipc::QueryCib{});
    const auto cib = reply && reply->exit_code == 0 ? reply->text : read_whole(state_ + "/cib.xml");
    add_databases(cib ? cib::parse_configuration(*cib) : cib.error());
    add("cib.xml", cib ? secrets_.clean_cib(*cib) : cib);
    add_decisions();
    const auto conf = read_file(std::string(config::default_cluster_conf));
    add("cluster.conf", conf ? secrets_.clean_cluster_conf(*conf) : conf);
  }

  void add_state(const std::string& since) {
    const auto view = control::gather_status(daemon_);
    if (!view) return add("status and events", view.error());
    add_text("status.txt", health::status_text(*view, false, true));
    add_text("links.txt", links_text(view->cluster));
    add_command("why.txt", [](ToolContext& context) { control::why(context, ""); });
    add_command("events.txt",
                [&](ToolContext& context) { events(context, {.since = since, .verbose = true}, epoch_ms()); });
  }

  void add_logs() {
    const auto conf = config::read_cluster_conf(std::string(config::default_cluster_conf));
    if (conf && conf->logging.to_logfile) add_text("logs/systole.log", read_log(conf->logging.logfile));
    // Newest first, because long output is cut off.
    const auto journal = [this](const char* which) {
      return output_of(
          {"journalctl", "--reverse", "--output=short-iso-precise", fmt::format("--since=@{}", since_s_), which});
    };
    add_text("logs/journal.txt", journal("--unit=systole*"));
    add_text("logs/kernel.txt", journal("_TRANSPORT=kernel"));
    for (const Database& each : databases_)
      add_text(fmt::format("logs/database-{}.log", each.id), read_database_log(each.settings));
    add_text("machine/kernel.txt", output_of({"uname", "-a"}));
    add_text("machine/disks.txt", output_of({"df", "-hl"}));
    add_text("machine/addresses.txt", output_of({"ip", "address"}));
  }

  const std::string& missing() const { return missing_; }

  /// Writes the files into a new folder.
  Result<void> write(const std::string& folder) {
    files_["README.txt"] = fmt::format(
        "Report of Systole {} on {}, made {}.\nBegin with events.txt and status.txt. To repeat a decision, run "
        "'systole simulate --cib decisions/FILE'.\n{}{}",
        SYSTOLE_VERSION, host_name(), local_time(epoch_ms() / 1000, "%F %T %z"), what_was_hidden, missing_);
    for (const auto& [name, text] : files_) {
      const std::string path = fmt::format("{}/{}", folder, name);
      if (const auto made = make_folder(folder_of(path)); !made) return made;
      if (const auto written = write_file(path, text); !written) return written;
    }
    return {};
  }

 private:
  void add(const std::string& name, Result<std::string> content) {
    if (content)
      files_[name] = std::move(*content);
    else
      missing_ += fmt::format("Not included: {}: {}\n", name, secrets_.clean_text(content.error().what));
  }
  void add_text(const std::string& name, const Result<std::string>& text) {
    add(name, text ? secrets_.clean_text(*text) : text);
  }
  void add_command(const std::string& name, const std::function<void(ToolContext&)>& command) {
    ToolContext context;
    context.daemon = &daemon_;
    command(context);
    add_text(name, context.out + context.err);
  }

  void add_databases(const Result<cib::Configuration>& configuration) {
    if (!configuration) return add("the databases' options and logs", configuration.error());
    for (const cib::Primitive* const each : cib::primitives_of(*configuration)) {
      if (each->type != "mysql") continue;
      const auto& [id, settings, options] = databases_.emplace_back(database_of(*each));
      secrets_.add(settings.control.password);
      secrets_.add(settings.replication.password);
      add(fmt::format("database-{}.options", id),
          options ? Result<std::string>(secrets_.clean_options(*options)) : options.error());
    }
  }

  void add_decisions() {
    std::multimap<std::int64_t, fs::path> found;  // by time
    std::error_code error;
    for (fs::directory_iterator each(state_ + "/pengine", error), end; each != end; each.increment(error))
      if (struct stat facts{};
          each->path().extension() == ".bz2" && ::stat(each->path().c_str(), &facts) == 0 && facts.st_mtime >= since_s_)
        found.emplace(facts.st_mtime, each->path());
    if (error && error != std::errc::no_such_file_or_directory) add("decisions", Error{Errc::io, error.message()});
    while (found.size() > decisions_max) found.erase(found.begin());
    for (const auto& [time_s, path] : found) {
      const auto cib = read_whole(path);
      add(fmt::format("decisions/{}-{}.xml", local_time(time_s, "%Y%m%d-%H%M%S"), path.stem().string()),
          cib ? secrets_.clean_cib(*cib) : cib);
    }
  }

  DaemonLink& daemon_;
  const std::int64_t since_s_;
  const std::string state_ = agents::paths_from(process_environment()).state_dir;
  std::vector<Database> databases_;
  Secrets secrets_;
  std::map<std::string, std::string> files_;
  std::string missing_;
};

/// Other users may control the folder, so the file is used only through its descriptor.
Result<void> write_new(const std::string& path, std::string_view bytes) {
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return errno_error(fmt::format("cannot create '{}'", path));
  while (!bytes.empty()) {
    const ssize_t written = ::write(file.get(), bytes.data(), bytes.size());
    if (written <= 0) return errno_error(fmt::format("'{}' is incomplete", path));
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

Result<void> pack(Collection& collection, const std::string& name, const std::string& file) {
  std::string work = "/dev/shm/systole-report-XXXXXX";  // in memory, because a full disk may be the incident
  if (::mkdtemp(work.data()) == nullptr) return errno_error("cannot create a folder in /dev/shm");
  const auto make = [&]() -> Result<void> {
    const std::string archive = work + "/archive";
    if (const auto written = collection.write(fmt::format("{}/{}", work, name)); !written) return written;
    if (const auto packed = output_of({"tar", "-czf", archive, "-C", work, name}); !packed) return packed.error();
    const auto bytes = read_file(archive, archive_bytes_max);
    return bytes ? write_new(file, *bytes) : bytes.error();
  };
  const auto made = make();
  std::error_code ignored;
  fs::remove_all(work, ignored);
  return made;
}

}  // namespace

int report(ToolContext& context, const ReportOptions& options) {
  const auto since_ms = parse_since(options.since, epoch_ms());
  if (!since_ms) return usage(context, tool, invalid_since(options.since));
  Collection collection(*context.daemon, *since_ms / 1000);
  collection.add_configuration();
  collection.add_state(options.since);
  collection.add_logs();
  const std::string name =
      fmt::format("systole-report-{}-{}", host_name(), local_time(epoch_ms() / 1000, "%Y%m%d-%H%M%S"));
  const std::string file = options.file.empty() ? name + ".tar.gz" : options.file;
  if (const auto packed = pack(collection, name, file); !packed) return fail(context, tool, packed.error());
  context.out += fmt::format(
      "{}Wrote {}. It has the logs of this node only: run the command on the other nodes, too.\n"
      "{}",
      collection.missing(), file, what_was_hidden);
  return exit_code::ok;
}

}  // namespace systole::tools
