// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/main/startup.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/close_range.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <thread>
#include "cib/store/codec.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/handles.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "common/log/log.hpp"
#include "common/net/address.hpp"
#include "common/os/clock.hpp"
#include "common/os/process.hpp"
#include "common/os/subprocess.hpp"
#include "common/wire/codec.hpp"
#include "crmd/io/privileges.hpp"
#include "crmd/io/service_manager.hpp"
#include "guardian/core/protocol.hpp"
#include "guardian/process/lease_file.hpp"

namespace systole {
namespace {

constexpr Duration lock_timeout = 1s, lock_pause = 20ms;

int code_of(const Error& error, int otherwise) {
  switch (error.code) {
    case Errc::not_found:
      return exit_code::no_input;
    case Errc::permission:
      return exit_code::permission;
    case Errc::io:
      return exit_code::io;
    case Errc::schema:
    case Errc::corrupt:
      return exit_code::data;
    case Errc::invalid:
    case Errc::exists:
    case Errc::refused:
    case Errc::old_version:
    case Errc::timeout:
    case Errc::not_connected:
    case Errc::too_big:
    case Errc::protocol:
      return otherwise;
  }
  return otherwise;
}

Failure failed(const Error& error, int otherwise) {
  return {code_of(error, otherwise), error.what};
}

/// Returns the path of the initial CIB: the one given, or that of 'systole init' and 'systole join' beside
/// cluster.conf, but only until a CIB is stored, so that a useless file cannot prevent a start. "": none.
std::string first_cib_path(const Options& options) {
  if (!options.first_cib.empty()) return options.first_cib;
  const std::string beside = std::filesystem::path(options.config).parent_path() / "first-cib.xml";
  const bool needed = !std::filesystem::exists(options.state_directory + "/cib.xml");
  return needed && std::filesystem::exists(beside) ? beside : "";
}

Started<std::string> read_first_cib(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return failed(errno_error(fmt::format("cannot read the first CIB {}", path)), exit_code::no_input);
  std::ostringstream text;
  text << file.rdbuf();
  const auto parsed = cib::parse_configuration(text.str());
  if (!parsed) return Failure{exit_code::data, fmt::format("{}: {}", path, parsed.error().what)};
  return text.str();
}

constexpr const char* kept_in = "attributes";

/// Reports whether the lease is valid, as the guardian does. The page is only read: creating it is up to the guardian.
bool goes_on(const std::string& bytes, Time now) {
  alignas(guardian::LeasePage) char memory[sizeof(guardian::LeasePage)];
  if (bytes.size() < sizeof memory) return false;
  std::memcpy(memory, bytes.data(), sizeof memory);
  const auto& page = *reinterpret_cast<const guardian::LeasePage*>(memory);
  return belongs_to(page, guardian::boot_id()) && Time(std::chrono::nanoseconds(page.until_ns.load())) > now;
}

}  // namespace

void throw_exception_from_error(const Failure& failure, const boost::source_location&) {
  throw std::logic_error(failure.what);
}

Started<Setting> read_again(const Options& options) {
  Setting setting;
  auto conf = config::read_cluster_conf(options.config);
  if (!conf) return failed(conf.error(), exit_code::configuration);
  setting.conf = std::move(*conf);
  utsname machine{};
  ::uname(&machine);
  const auto self = config::find_self(setting.conf, options.node, machine.nodename, net::local_addresses());
  if (!self) return Failure{exit_code::configuration, fmt::format("{}: {}", options.config, self.error().what)};
  setting.self = *self;
  const config::NodeConf& node = setting.conf.nodes[*self];
  if (options.witness && !node.witness)
    return Failure{exit_code::configuration,
                   fmt::format("{}: --witness is given, but node '{}' is not a witness. Add 'witness: yes' to its "
                               "entry in the nodelist on every node, or start crmd without --witness",
                               options.config, node.name)};
  auto keys = config::read_key_file(setting.conf.key_file);
  if (!keys) return failed(keys.error(), exit_code::configuration);
  setting.keys = std::move(*keys);
  return setting;
}

Started<Setting> read_setting(const Options& options) {
  auto read = read_again(options);
  if (!read) return read;
  Setting setting = std::move(*read);
  setting.first_document = cib::empty_document(setting.conf.cluster_name);
  if (const std::string path = first_cib_path(options); !path.empty()) {
    auto first = read_first_cib(path);
    if (!first) return first.error();
    setting.first_document = std::move(*first);
  }
  return setting;
}

std::map<NodeId, std::vector<std::string>> peer_addresses(const Setting& setting) {
  std::map<NodeId, std::vector<std::string>> peers;
  for (std::size_t i = 0; i < setting.conf.nodes.size(); ++i)
    if (i != setting.self) peers[setting.conf.nodes[i].id] = setting.conf.nodes[i].addresses;
  return peers;
}

io::Sealer sealer_of(const Setting& setting) {
  std::set<NodeId> witnesses;
  if (!setting.conf.nodes[setting.self].witness)
    for (const config::NodeConf& node : setting.conf.nodes)
      if (node.witness) witnesses.insert(node.id);
  return io::Sealer(setting.keys, std::move(witnesses));
}

std::string describe(const Setting& setting) {
  const config::ClusterConf& conf = setting.conf;
  const config::NodeConf& self = conf.nodes[setting.self];
  std::string text = fmt::format("cluster '{}': this is node '{}' (nodeid {}) of {}, mode {}\n", conf.cluster_name,
                                 self.name, self.id.value, conf.nodes.size(), config::mode_of(conf));
  text += fmt::format("keepalive {}, deadtime {}, initdead {}\n", to_text(conf.keepalive), to_text(conf.deadtime),
                      to_text(conf.initdead));
  for (std::size_t i = 0; i < conf.links.size(); ++i)
    text += fmt::format("link {}: {} port {}/udp{}{}\n", i, self.addresses[i], conf.links[i].port,
                        conf.links[i].interface.empty() ? "" : " on interface " + conf.links[i].interface,
                        conf.links[i].group.empty() ? "" : ", to the group " + conf.links[i].group);
  text += fmt::format("key file {}: {} key(s)\n", conf.key_file, setting.keys.size());
  text += fmt::format("{}\n{}\n", config::guarantee_of(conf), config::inequality(conf, setting.timing));
  return text;
}

bool open_log(Log& log, const config::LoggingConf& logging) {
  if (logging.debug) log.limit(Level::debug);
  if (logging.to_syslog) {
    struct stat about {};
    if (::stat(std::string(journal_socket).c_str(), &about) == 0)
      log.add(make_journal_sink("crmd"));
    else
      log.add(make_syslog_sink("crmd", logging.facility));
  }
  if (logging.to_logfile) log.add(make_file_sink("crmd", logging.logfile));
  const bool on_stderr = logging.to_stderr || !log.has_sinks() || ::isatty(2) == 1;
  if (on_stderr) log.add(make_stderr_sink("crmd"));
  return on_stderr;
}

Started<Memory> open_memory(const std::string& directory) {
  if (const auto made = io::make_directory(directory, 0750); !made) return failed(made.error(), exit_code::io);
  auto disk = cib::PosixDisk::open(directory);
  if (!disk) return failed(disk.error(), exit_code::io);
  Memory memory;
  memory.disk = std::make_unique<cib::PosixDisk>(std::move(*disk));
  memory.store = std::make_unique<cib::Store>(*memory.disk);
  auto loaded = memory.store->load(file_stamp());
  if (!loaded) return failed(loaded.error(), exit_code::data);
  memory.notes = loaded->notes;
  memory.may_have_forgotten = loaded->may_have_forgotten;
  if (loaded->newest) memory.document = std::move(*loaded->newest);
  const auto vote = memory.store->load_vote();
  if (!vote) return failed(vote.error(), exit_code::data);
  memory.vote = *vote;
  return memory;
}

Started<std::string> accept_loss(const Memory& memory, const std::string& directory,
                                 const std::string& first_document) {
  if (!memory.may_have_forgotten && !membership::is_blank_store(memory.vote, memory.document.stamp))
    return fmt::format("{} is not damaged; nothing was changed\n", directory);
  const bool is_empty = memory.document.document.empty();
  // This stamp is older than any that a leader gives.
  const Stamped left = is_empty ? Stamped{{Term{}, 1}, first_document} : memory.document;
  const Vote vote = std::max(memory.vote, Vote{left.stamp.term.number, {}});
  if (const auto saved = memory.store->save_vote(vote); !saved) return failed(saved.error(), exit_code::io);
  if (const auto saved = memory.store->save(left); !saved) return failed(saved.error(), exit_code::io);
  if (is_empty)
    return fmt::format("no configuration was left, so {}/cib.xml is now the initial one. Start crmd\n", directory);
  return fmt::format("{}/cib.xml is now the configuration of term {}, write {}. Start crmd\n", directory,
                     left.stamp.term.number, left.stamp.index);
}

Started<LockFile> take_run_directory(const std::string& directory) {
  if (const auto made = io::make_directory(directory, 0755); !made) return failed(made.error(), exit_code::io);
  for (auto left = lock_timeout;; left -= lock_pause) {
    auto lock = LockFile::take(directory + "/crmd.pid");
    if (lock) return std::move(*lock);
    // 'systole invite' and the init script lock the file for a moment to see whether a daemon runs.
    if (lock.error().code != Errc::exists || left <= Duration::zero()) return failed(lock.error(), exit_code::exists);
    std::this_thread::sleep_for(lock_pause);
  }
}

namespace {

/// Reports whether Pacemaker runs. Any user could take the name of its abstract socket, but only root counts.
bool pacemaker_runs() {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  constexpr std::string_view name = "pacemakerd";
  std::ranges::copy(name, address.sun_path + 1);  // libqb pads its names with zeros to the full length
  const Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval timeout{.tv_sec = 1, .tv_usec = 0};
  ucred owner{};
  socklen_t size = sizeof owner;
  return socket && ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
         ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
         ::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &owner, &size) == 0 && owner.uid == 0;
}

}  // namespace

Started<void> be_the_only_manager() {
  if (!pacemaker_runs()) return {};
  return Failure{exit_code::exists,
                 "Pacemaker is running on this node, and both cluster managers would start the same resources. Stop "
                 "one of them: 'systemctl disable --now pacemaker corosync'"};
}

Started<config::Timing> timing_of(const Setting& setting, bool realtime) {
  const auto timing = config::timing_of(setting.conf, realtime);
  if (!timing) return Failure{exit_code::configuration, timing.error().what};
  return *timing;
}

namespace {

membership::Mode mode_of(config::QuorumMode mode) {
  switch (mode) {
    case config::QuorumMode::majority:
      return membership::Mode::majority;
    case config::QuorumMode::ping:
      return membership::Mode::ping;
    case config::QuorumMode::none:
      return membership::Mode::none;
  }
  return membership::Mode::majority;
}

}  // namespace

controller::Config core_config(const Setting& setting, const Options& options) {
  const config::ClusterConf& conf = setting.conf;
  controller::Config core;
  core.membership.cluster = conf.cluster_name;
  core.membership.self = conf.nodes[setting.self].id;
  for (const config::NodeConf& node : conf.nodes)
    core.membership.nodes.push_back({node.id, node.name, node.addresses.size(), node.witness});
  core.membership.mode = mode_of(conf.mode);
  core.membership.keepalive = conf.keepalive;
  core.membership.deadtime = conf.deadtime;
  core.membership.initdead = conf.initdead;
  core.membership.wait_for_all = conf.wait_for_all;
  core.membership.takeover_delay = setting.timing.takeover_delay;
  core.membership.lease = setting.timing.lease;
  core.membership.stopped_after = setting.timing.stopped_after();
  core.membership.fences = conf.fences;
  core.watchdog_fences = conf.guardian.watchdog_fencing;
  core.pings = !conf.ping_targets.empty();
  core.run_directory = options.run_directory;
  core.version = "2.1.5 (Systole " SYSTOLE_VERSION ")";  // as cibadmin prints it
  if (conf.logging.to_syslog) core.agent_environment["HA_LOGFACILITY"] = conf.logging.facility;
  if (conf.logging.to_logfile) core.agent_environment["HA_LOGFILE"] = conf.logging.logfile;
  core.agent_environment["HA_debug"] = conf.logging.debug ? "1" : "0";
  return core;
}

std::string file_stamp() {
  const time_t now = ::time(nullptr);
  tm parts{};
  ::gmtime_r(&now, &parts);
  char text[32];
  const std::size_t size = ::strftime(text, sizeof text, "%Y%m%d-%H%M%S", &parts);
  return {text, size};
}

std::optional<Options> read_options(int argc, char** argv, int* exit_code) {
  Options options;
  CLI::App app(
      "crmd: the daemon of a Systole cluster. Runs in the foreground until SIGTERM, then leaves the cluster in an "
      "orderly way.",
      "crmd");
  app.set_version_flag("--version", std::string("crmd ") + SYSTOLE_VERSION);
  app.add_option("--config", options.config, "configuration file of the cluster")->capture_default_str();
  app.add_option("--node", options.node, "name of this node (default: by host name, then by address)");
  app.add_option("--state-dir", options.state_directory, "where the CIB and the vote are stored")
      ->capture_default_str();
  app.add_option("--run-dir", options.run_directory, "directory of the socket and the pid file")
      ->envname("SYSTOLE_RUNDIR")
      ->capture_default_str();
  app.add_option("--ocf-root", options.ocf_root, "directory whose subdirectory resource.d contains the OCF agents")
      ->envname("OCF_ROOT")
      ->capture_default_str();
  app.add_option("--first-cib", options.first_cib,
                 "initial CIB, used only if none is stored yet (default: first-cib.xml beside the configuration file, "
                 "if it exists)");
  app.add_flag("--witness", options.witness,
               "start only if the configuration says 'witness: yes' for this node, which then votes and stores the CIB "
               "but runs no resources");
  app.add_flag("--check", options.check, "check the configuration, print a summary, and exit");
  app.add_flag("--accept-loss", options.accept_loss,
               "after damage to the state directory, or its loss: let this node vote and lead with the newest "
               "configuration that is "
               "left, even if newer changes are lost, and exit. Use this only if no undamaged node can be started");
  app.footer(
      "Exit codes: 0 success, 64 usage, 65 invalid CIB, 66 file missing, 69 port or address unavailable,\n74 directory "
      "unusable, 77 key file or privileges, 78 cluster.conf, 108 already running.");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& problem) {
    *exit_code = app.exit(problem) == 0 ? exit_code::ok : exit_code::usage;
    return {};
  }
  std::error_code code;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", code);
  options.command_line.push_back(code ? std::string(argv[0]) : program.string());
  options.command_line.insert(options.command_line.end(), argv + 1, argv + argc);
  return options;
}

// All descriptors except the sockets that keep a port are closed on exec; the successor opens others.

Result<void> try_successor(std::vector<std::string> command_line) {
  command_line.emplace_back("--check");
  const auto ran =
      run_child({.argv = command_line, .environment = assignments(process_environment())}, boot_time() + 10s);
  if (!ran) return ran.error();
  const std::string output = ran->err + ran->out;
  if (ran->code != 0)
    return Error{Errc::invalid, fmt::format("{} --check exited with code {}: {}", command_line.front(), ran->code,
                                            output.empty() ? "no output" : trim(output))};
  return {};
}

Error become_successor(const std::vector<std::string>& command_line, const std::vector<int>& sockets) {
  std::vector<char*> words;
  for (const std::string& word : command_line) words.push_back(const_cast<char*>(word.c_str()));
  words.push_back(nullptr);
  // Asio creates sockets without close-on-exec.
  if (::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) != 0)
    return errno_error("cannot mark the open files of this process as close-on-exec");
  io::hand_over(sockets);
  ::execv(command_line.front().c_str(), words.data());
  const int why = errno;
  io::keep_for_ourselves(sockets);
  return errno_error(fmt::format("cannot run {}", command_line.front()), why);
}

OwnAttributes::OwnAttributes(const std::string& run_directory, Log& log) : log_(log) {
  if (auto opened = cib::PosixDisk::open(run_directory)) disk_ = std::move(*opened);
}

attributes::OfNode OwnAttributes::left(Time now) {
  if (!disk_) return {};
  const auto lease = disk_->read("lease");
  const auto bytes = disk_->read(kept_in);
  if (!lease || !bytes || !goes_on(*lease, now)) return {};
  return wire::decode<attributes::OfNode>(*bytes).value_or(attributes::OfNode{});
}

void OwnAttributes::keep(const attributes::OfNode& values) {
  if (!disk_) return;
  if (const auto written = disk_->write_soon(kept_in, wire::encode(values)); !written)
    log_.warning(
        "cannot save this node's attributes: {}; if crmd is killed now, its databases may move to another node",
        written.error().what);
}

}  // namespace systole
