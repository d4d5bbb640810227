// SPDX-License-Identifier: GPL-2.0-or-later
// `systole init`, and the functions that the commands of init.hpp share.
#include "tools/cluster/init.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/file.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/cib_file.hpp"
#include "common/client/tool.hpp"
#include "common/config/change_lock.hpp"
#include "common/config/key_file.hpp"
#include "common/net/address.hpp"
#include "common/os/files.hpp"
#include "common/os/process.hpp"
#include "common/os/staged_files.hpp"

namespace systole::tools {
namespace {

std::string what_mode_means(const std::string& mode) {
  if (mode == "none")
    return "Mode none: if one of two nodes fails, the other continues. If only the network between them fails, both\n"
           "continue, and the writes of one of them are lost. A witness on a third machine prevents this:\n"
           "  systole invite --witness\n";
  if (mode == "fencing")
    return "Mode fencing: if one of two nodes fails, the other switches it off and then continues. When both run, add "
           "a\n"
           "device for each with 'systole fence add', then run 'systole fence enable'.\n";
  if (mode == "ping")
    return "Mode ping: if one of two nodes fails, the other continues if it reaches a ping_target. If both reach it,\n"
           "but not each other, both continue. A witness on a third machine prevents this:\n"
           "  systole invite --witness\n";
  if (mode == "witness")
    return "Mode witness: first let the witness join, a third machine that votes but runs no resources:\n"
           "  systole invite --witness\n";
  return "Mode majority: only a group of more than half of the nodes continues. With two nodes, the survivor\n"
         "therefore stops. Add a third node or a witness: systole invite --witness\n";
}

std::string next_steps(const InitOptions& options) {
  return fmt::format(
      "\n"
      "Next:\n"
      "  1. for each further node, run here:  systole invite\n"
      "     and on that machine the line that it prints\n"
      "  2. open UDP port {} between the nodes in each firewall\n"
      "  3. start systole on each node:       {}\n"
      "  4. check the cluster:                systole status\n\n"
      "{}",
      options.founding.port, start_command(), what_mode_means(options.founding.mode));
}

/// The first CIB is written first, and cluster.conf last. No daemon has used what an interruption between them leaves.
void remove_unfinished_cluster(const FoundingPaths& paths, const std::string& first) {
  const auto is_missing = [](const std::string& path) { return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT; };
  const auto found = read_file(paths.first_cib());
  if (!found || *found != first || !is_missing(paths.config) || !is_missing(paths.state_directory + "/term")) return;
  for (const std::string& path : {config::key_file_beside(paths.config), paths.first_cib()}) ::unlink(path.c_str());
}

Result<std::string> next_text(KeyStep step, const std::string& content, const std::string& path) {
  switch (step) {
    case KeyStep::add: {
      const auto key = config::random_key();
      if (!key) return key.error();
      return config::with_added_key(content, *key, path);
    }
    case KeyStep::use_new:
      return config::with_last_key_first(content, path);
    case KeyStep::drop_old:
      return config::with_first_key_only(content, path);
    case KeyStep::first:
    case KeyStep::for_witness:
      break;
  }
  return Error{Errc::invalid, "invalid step of a key change"};
}

Result<void> change_keys(KeyStep step, const std::string& path) {
  const auto content = config::read_key_text(path);
  if (!content) return content.error();
  const auto text = next_text(step, *content, path);
  if (!text) return text.error();
  StagedFiles files;
  if (const auto done = files.replace(path, *text); !done) return done;
  return files.put();
}

std::string_view words_of(KeyStep step) {
  switch (step) {
    case KeyStep::add:
      return "Added a new key to {0}. It is accepted, but not used for sending yet.\n"
             "Copy {0} to every node (mode 0400, owner root) and run 'systole reload' on each. Then: systole keygen "
             "--use-new\n";
    case KeyStep::use_new:
      return "The new key is now used for sending. The old one is still accepted.\n"
             "Copy {0} to every node and run 'systole reload' on each. Then: systole keygen --drop-old\n";
    case KeyStep::drop_old:
      return "Removed the old keys.\n"
             "Copy {0} to every node and run 'systole reload' on each. After that, the old keys are no longer "
             "accepted.\n";
    case KeyStep::first:
      return "Created a key in {0}. Copy the file to every node of the cluster (mode 0400, owner root).\n"
             "A witness must get the output of 'systole keygen --for-witness' instead.\n";
    case KeyStep::for_witness:
      return "";
  }
  return "";
}

}  // namespace

Result<void> found_cluster(const InitOptions& options) {
  const config::Founding& founding = options.founding;
  const FoundingPaths& paths = options.paths;
  if (const auto kernel = check_kernel(); !kernel) return kernel;
  if (founding.addresses.empty())
    return Error{
        Errc::invalid,
        fmt::format("choose the address of this machine that the cluster shall use with --address; available: {}",
                    fmt::join(net::local_addresses(), ", "))};
  if (const auto local = all_local(founding.addresses); !local) return local;
  const std::string first = first_cib(founding.cluster_name);
  remove_unfinished_cluster(paths, first);
  if (const auto none = belongs_to_no_cluster(paths); !none) return none;
  if (const auto sound = cib::parse_configuration(first); !sound) return sound.error();
  const auto conf = config::first_cluster_conf(founding, paths.config);
  if (!conf) return conf.error();
  return write_first_files(paths, *conf, first);
}

int init(const Console& console, InitOptions options) {
  config::Founding& founding = options.founding;
  const FoundingPaths& paths = options.paths;
  if (founding.node_name.empty()) founding.node_name = host_name();
  if (const auto done = found_cluster(options); !done) return fail(console, done.error());
  console.out(
      fmt::format("Created cluster '{}' with this machine as node '{}':\n  {}\n  {}  (secret; mode 0400)\n  {}\n",
                  founding.cluster_name, founding.node_name, paths.config, config::key_file_beside(paths.config),
                  paths.first_cib()));
  console.out(next_steps(options));
  return exit_code::ok;
}

// ---- shared by the commands

std::string FoundingPaths::folder() const {
  return std::filesystem::absolute(config).parent_path();
}

std::string FoundingPaths::first_cib() const {
  return folder() + "/first-cib.xml";
}

Result<OwnCluster> read_own_cluster(const InviteOptions& options) {
  constexpr std::size_t first_cib_bytes_max = 2 << 20;  // all files must fit into one frame
  const std::string& path = options.paths.config;
  OwnCluster cluster;
  auto parsed = config::read_cluster_conf(path);
  if (!parsed && parsed.error().code == Errc::not_found)
    return Error{Errc::not_found, parsed.error().what + "; run 'systole init' to create a cluster"};
  if (!parsed) return parsed.error();
  auto text = read_whole(path);
  if (!text) return text.error();
  auto keys = config::read_key_text(parsed->key_file);
  if (!keys) return keys.error();
  const auto self = config::find_self(*parsed, options.node, host_name(), net::local_addresses());
  if (!self) return Error{self.error().code, fmt::format("{}: {}", path, self.error().what)};
  cluster.conf_text = std::move(*text);
  cluster.conf = std::move(*parsed);
  cluster.self = *self;
  if (options.witness) {
    const auto of_nodes = config::parse_keys(*keys, cluster.conf.key_file);
    if (!of_nodes) return of_nodes.error();
    *keys = config::witness_key_text(*of_nodes);
  }
  cluster.keys = std::move(*keys);
  if (::access(options.paths.first_cib().c_str(), F_OK) != 0) return cluster;
  auto first = read_whole(options.paths.first_cib());
  if (!first) return first.error();
  cluster.first_cib = std::move(*first);
  if (cluster.first_cib.size() > first_cib_bytes_max)
    return Error{Errc::too_big, fmt::format("{}: {} bytes; at most {} can be sent", options.paths.first_cib(),
                                            cluster.first_cib.size(), first_cib_bytes_max)};
  return cluster;
}

std::optional<pid_t> running_daemon(const std::string& run_directory) {
  const Fd fd(::open((run_directory + "/crmd.pid").c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || ::flock(fd.get(), LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK) return {};
  char text[32] = {};
  const ssize_t got = ::pread(fd.get(), text, sizeof text - 1, 0);
  return parse_int<pid_t>(trim(std::string_view(text, got > 0 ? static_cast<std::size_t>(got) : 0)));
}

Result<void> belongs_to_no_cluster(const FoundingPaths& paths) {
  std::error_code code;
  const std::string& state = paths.state_directory;
  std::vector<std::string> left;
  const auto check_for = [&](const std::string& path) {
    if (std::filesystem::exists(std::filesystem::symlink_status(path, code))) left.push_back(path);
  };
  for (const std::string& file : {paths.config, paths.folder() + "/authkey", paths.first_cib(),
                                  config::request_file_of(paths.config), state + "/term"})
    check_for(file);
  // Without cib.xml, crmd would take an earlier one.
  for (const auto& entry : std::filesystem::directory_iterator(state, code))
    if (entry.path().filename().string().starts_with("cib") && (left.empty() || left.back() != state + "/cib*"))
      left.push_back(state + "/cib*");
  const auto daemon = running_daemon(paths.run_directory);
  if (left.empty() && !daemon) return {};
  for (const char* const folder : {"/records", "/pengine"}) check_for(state + folder);
  const bool systemd = systemd_runs();
  std::string todo = systemd ? "  systemctl disable --now systole systole-witness\n" : "  /etc/init.d/systole stop\n";
  if (!left.empty())
    todo +=
        fmt::format("  mkdir -p -m 700 {0}.old\n  mv --backup=numbered -t {0}.old {1}\n", state, fmt::join(left, " "));
  if (daemon) left.push_back(fmt::format("a running crmd (process {})", *daemon));
  return Error{Errc::exists,
               fmt::format("this machine belongs to a cluster already. It has {}. To leave that cluster, run the "
                           "following commands, then this one again:\n{}",
                           fmt::join(left, ", "), todo)};
}

Result<void> write_first_files(const FoundingPaths& paths, std::string_view conf, std::string_view cib) {
  const auto key = config::random_key();
  if (!key) return key.error();
  StagedFiles files;
  if (const auto done = files.add_new(paths.first_cib(), cib, 0644); !done) return done;
  if (const auto done = files.add_new(config::key_file_beside(paths.config), config::first_key_text(*key), 0400); !done)
    return done;
  if (const auto done = files.add_new(paths.config, conf, 0644); !done) return done;
  return files.put();
}

Result<void> all_local(const std::vector<std::string>& addresses) {
  const auto local = net::local_addresses();
  for (const std::string& address : addresses)
    if (std::ranges::find(local, address) == local.end())
      return Error{Errc::invalid, fmt::format("no interface of this machine has the address '{}'; available: {}",
                                              address, fmt::join(local, ", "))};
  return {};
}

std::uint16_t port_above(std::uint16_t cluster_port) {
  return cluster_port == UINT16_MAX ? cluster_port : static_cast<std::uint16_t>(cluster_port + 1);
}

std::string first_cib(std::string_view cluster_name) {
  std::string text = cib::empty_document(cluster_name);
  constexpr std::string_view end_of_properties = "</cluster_property_set>";
  const std::size_t end = text.find(end_of_properties);
  if (end == std::string::npos) return text;  // the template has no properties if the cluster has no name
  text.insert(text.rfind('\n', text.find("</configuration>")) + 1,
              R"(    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-migration-threshold" name="migration-threshold" value="3"/>
        <nvpair id="rsc-options-failure-timeout" name="failure-timeout" value="10min"/>
      </meta_attributes>
    </rsc_defaults>
)");
  return text.insert(
      text.rfind('\n', end) + 1,
      "        <!-- Without a fencing device nothing starts unless this is false; the default is true. -->\n"
      "        <nvpair id=\"cib-bootstrap-options-stonith-enabled\" name=\"stonith-enabled\" value=\"false\"/>\n"
      "        <!-- A start is tried again on the same node, as often as migration-threshold says. -->\n"
      "        <nvpair id=\"cib-bootstrap-options-start-failure-is-fatal\" name=\"start-failure-is-fatal\" "
      "value=\"false\"/>\n"
      "        <!-- The status warns of a pair without witness or fencing. -->\n"
      "        <nvpair id=\"cib-bootstrap-options-accept-split-brain\" name=\"accept-split-brain\" "
      "value=\"false\"/>\n");
}

std::string title_of(const config::NodeConf& node) {
  return fmt::format("{} ({})", node.name, fmt::join(node.addresses, ", "));
}

int keygen(ToolContext& context, const std::string& path, KeyStep step) {
  if (step == KeyStep::for_witness) {
    const auto keys = config::read_key_file(path);
    if (!keys) return fail(context, "systole", keys.error());
    context.out += config::witness_key_text(*keys);
    return 0;
  }
  if (step != KeyStep::first) {
    if (const auto changed = change_keys(step, path); !changed) return fail(context, "systole", changed.error());
  } else if (const auto done = config::generate_key_file(path); !done) {
    context.err += fmt::format("{}: {}\n", "systole", done.error().what);
    return done.error().code == Errc::exists ? exit_code::exists : exit_code::error;
  }
  context.out += fmt::format(fmt::runtime(words_of(step)), path);
  return 0;
}

}  // namespace systole::tools
