// SPDX-License-Identifier: GPL-2.0-or-later
// The last of equal options counts, so the command line has three groups in this order: defaults that the user may
// override, the user's own options, and the options that the cluster depends on.
#include "agents/mysql/server/options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "agents/mysql/server/unsafe_settings.hpp"
#include "common/base/ip.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

/// The share of the buffer pool that counts as the working set, for the replica and for the next start.
constexpr const char* dump_share = "--innodb-buffer-pool-dump-pct=75";
/// By default, any user on a node can have it blocked for good, by aborting 100 connections.
constexpr const char* blocks_no_host = "--max-connect-errors=4294967295";

std::vector<std::string> places_to_read(const ServerOptions& options) {
  return {options.binary,
          fmt::format("--defaults-file={}", options.config),  // must be the first option
          fmt::format("--user={}", options.user),
          fmt::format("--datadir={}", options.datadir),
          fmt::format("--socket={}", options.socket),
          fmt::format("--pid-file={}", options.pid),
          fmt::format("--log-error={}", options.log)};
}

void add_certificate(const ServerOptions& options, std::vector<std::string>& argv) {
  if (options.certificate.empty()) return;
  for (const std::string_view option : {"--ssl-cert=", "--ssl-key="})
    argv.push_back(std::string(option) + options.certificate);
}

void add_instruments(std::vector<std::string>& argv) {
  for (const char* const part :
       {"instrument=wait/lock/metadata/sql/mdl", "instrument=transaction", "consumer-events-transactions-current"})
    argv.push_back(fmt::format("--loose-performance-schema-{}=ON", part));
}

std::vector<std::string> command_line_of_mysql(const ServerOptions& options) {
  std::vector<std::string> argv = places_to_read(options);
  if (options.replicates)  // for the same reasons as on MariaDB
    argv.insert(argv.end(),
                {"--replica-parallel-workers=16", "--loose-binlog-transaction-dependency-tracking=WRITESET",
                 "--replica-net-timeout=10", "--replica-transaction-retries=1000000", dump_share, blocks_no_host});
  add_certificate(options, argv);
  argv.insert(argv.end(), options.additional.begin(), options.additional.end());
  for (const std::string& file : options.init_files) argv.push_back("--init-file=" + file);
  if (options.replicates && !options.relay_log.empty()) argv.push_back("--relay-log=" + options.relay_log);
  if (options.replicates) add_instruments(argv);  // see report_locks()
  for (std::string& option : fixed_options_of_mysql(options)) argv.push_back(std::move(option));
  return argv;
}

/// Makes the server report who has which metadata lock, see blockers.hpp, who is in a transaction, for the drain of
/// clients, and count by account, see client_tracker.hpp. The rest of the performance schema would take 80 MB.
void report_locks(const ServerOptions& options, std::vector<std::string>& argv) {
  if (!options.replicates) return;
  constexpr std::string_view prefix = "--loose-performance-schema";
  if (!options.instrumented) {
    argv.push_back(fmt::format("{}=ON", prefix));
    argv.push_back(fmt::format("{}-instrument=%=OFF", prefix));
    for (const char* const part : {"hosts", "users", "digests"})
      argv.push_back(fmt::format("{}-{}-size=0", prefix, part));
    for (const char* const part : {"waits", "stages", "statements", "transactions"})
      for (const char* const history : {"history", "history-long"})
        argv.push_back(fmt::format("{}-events-{}-{}-size=0", prefix, part, history));
    for (const char* const part : {"cond", "file", "memory", "mutex", "rwlock", "socket", "stage", "statement"})
      argv.push_back(fmt::format("{}-max-{}-classes=0", prefix, part));
    for (const char* const part :
         {"file-handles", "table-handles", "table-instances", "program-instances", "prepared-statements-instances"})
      argv.push_back(fmt::format("{}-max-{}=0", prefix, part));
  }
  if (!options.instrumented.value_or(true)) return;
  add_instruments(argv);
}

}  // namespace

std::vector<std::string> loading_options(std::string_view libraries) {
  std::vector<std::string> all;
  for (const std::string& each : split(libraries, ';')) all.push_back("--plugin-load-add=" + each);
  return all;
}

std::vector<std::string> fixed_options_of_mysql(const ServerOptions& options) {
  std::vector<std::string> all{"--sync-binlog=1", "--innodb-flush-log-at-trx-commit=1"};
  if (!options.replicates) return all;
  for (std::string& option : loading_options("semisync_source.so;semisync_replica.so;mysql_clone.so"))
    all.push_back(std::move(option));
  all.insert(all.end(), {"--read-only=ON", "--super-read-only=ON", "--skip-replica-start", "--event-scheduler=OFF",
                         "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--log-replica-updates=ON",
                         "--performance-schema=ON"});
  if (options.sync_relay_log) all.emplace_back("--sync-relay-log=1");
  // A server that cannot load a plugin must start all the same, so that the agent can say what is wrong.
  for (const std::string& option :
       {std::string("source-enabled=OFF"), std::string("source-wait-point=AFTER_SYNC"),
        std::string("source-wait-no-replica=ON"), std::string("source-wait-for-replica-count=1"),
        fmt::format("source-timeout={}", commit_wait_ms),
        fmt::format("replica-enabled={}", options.acknowledges ? "ON" : "OFF")})
    all.push_back("--loose-rpl-semi-sync-" + option);
  for (std::string& option : overruling_options(Product::mysql)) all.push_back(std::move(option));
  return all;
}

std::vector<std::string> command_line(const ServerOptions& options) {
  if (options.product == Product::mysql) return command_line_of_mysql(options);
  std::vector<std::string> argv = places_to_read(options);
  // Optimistic parallel apply shortens a failover under load, which must first apply the relay log. Commits that wait
  // for each other share their flushes, so many threads help even with few processors if the disk is slow.
  argv.emplace_back("--slave-parallel-threads=16");
  argv.emplace_back("--slave-parallel-mode=optimistic");
  // With less than 10 s, a short network failure can deadlock the primary's dump thread.
  argv.emplace_back("--slave-net-timeout=10");
  // By default, the applier stops for good after a reader has locked a row for eleven timeouts.
  argv.emplace_back("--slave-transaction-retries=1000000");
  if (options.replicates) argv.insert(argv.end(), {dump_share, blocks_no_host});
  report_locks(options, argv);
  // The server's default allows only one connection on this port.
  if (options.extra_port != 0 && !options.extra_connections_configured) argv.emplace_back("--extra-max-connections=20");
  for (const std::string& folder : options.hidden_folders) argv.push_back("--ignore-db-dirs=" + folder);
  add_certificate(options, argv);
  argv.insert(argv.end(), options.additional.begin(), options.additional.end());
  for (const std::string& file : options.init_files) argv.push_back("--init-file=" + file);
  if (!options.log_bin_configured) argv.emplace_back("--log-bin=mysql-bin");
  // The server's default name depends on the name of the host or of the pid file, and may change.
  if (!options.relay_log.empty()) argv.push_back("--relay-log=" + options.relay_log);
  if (options.sync_relay_log) argv.emplace_back("--sync-relay-log=1");
  if (options.extra_port != 0) argv.push_back(fmt::format("--extra-port={}", options.extra_port));
  const std::vector<std::string> fixed{
      options.replicates ? "--read-only=ON" : "--read-only=OFF",  // until promote makes it writable
      "--skip-slave-start",  // starting the threads may delete received transactions, so the agent decides
      "--log-slave-updates=ON",
      "--sync-binlog=1",
      "--innodb-flush-log-at-trx-commit=1",
      "--rpl-semi-sync-master-enabled=OFF",
      "--rpl-semi-sync-master-wait-point=AFTER_SYNC",
      "--rpl-semi-sync-master-wait-no-slave=ON",
      fmt::format("--rpl-semi-sync-master-timeout={}", commit_wait_ms),
      options.acknowledges ? "--rpl-semi-sync-slave-enabled=ON" : "--rpl-semi-sync-slave-enabled=OFF",
      "--rpl-semi-sync-slave-kill-conn-timeout=1",  // seconds that a stopping replica waits for a silent primary
      options.role == Role::replica ? "--init-rpl-role=SLAVE" : "--init-rpl-role=MASTER",
  };
  argv.insert(argv.end(), fixed.begin(), fixed.end());
  if (options.replicates) {
    for (std::string& option : overruling_options()) argv.push_back(std::move(option));
    argv.emplace_back("--event-scheduler=OFF");  // see events.hpp
    // The server may read more than what was checked, and no variable shows these on every release.
    argv.insert(argv.end(), {"--skip-grant-tables=OFF", "--debug-no-sync=OFF"});
  }
  argv.emplace_back("--gtid-strict-mode=ON");
  return argv;
}

namespace {

struct Option {
  std::string name;  // in lower case, with "-" between the words, without the leading "--"
  std::optional<std::string> value;
};

Option option_of(std::string_view word) {
  while (word.starts_with('-')) word.remove_prefix(1);
  const std::size_t equals = word.find('=');
  Option option{.name = lower(word.substr(0, equals)), .value = std::nullopt};
  if (equals != std::string_view::npos) option.value = std::string(word.substr(equals + 1));
  std::ranges::replace(option.name, '_', '-');
  for (const std::string_view prefix : {"loose-", "enable-"})
    if (option.name.starts_with(prefix)) option.name.erase(0, prefix.size());
  return option;
}

bool says_off(const std::optional<std::string>& value) {
  if (!value) return false;
  const std::string word = lower(trim(*value));
  return word == "0" || word == "off" || word == "false";
}

/// Returns whether the last value is neither empty nor "off".
bool has_value(const std::vector<std::string>& options, std::string_view name) {
  bool found = false;
  for (const std::string& word : options)
    if (const Option option = option_of(word); option.name == name)
      found = !option.value.value_or("").empty() && !says_off(option.value);
  return found;
}

/// Returns whether the option has this value of an enumeration, which may also be abbreviated or given by its number.
bool chooses(const std::vector<std::string>& options, std::string_view name, std::string_view choice, int number) {
  const auto value = option_value(options, name);
  return value && (choice.starts_with(lower(*value)) || parse_int<int>(*value) == number);
}

bool skips_flushes(const std::vector<std::string>& options, std::string_view name) {
  return chooses(options, name, "littlesync", 2) || chooses(options, name, "nosync", 3);
}

bool forbids_timestamps(const std::vector<std::string>& options, std::string_view name) {
  return chooses(options, name, "yes", 3);
}

struct Refusal {
  std::string_view option;
  bool (*applies)(const std::vector<std::string>& options, std::string_view name);
  std::string_view why;
};

/// Without the guarded settings.
std::vector<Refusal> plain_refusals() {
  constexpr std::string_view unflushed =
      "the server would not flush, so a power failure could remove acknowledged writes";
  return {{"binlog-storage-engine", has_value,
           "with the binary log in InnoDB, clients would read writes that no replica has"},
          {"skip-grant-tables", is_switched_on, "anyone on the network could read and change all data"},
          {"wsrep-on", is_switched_on, "Galera replicates by itself"},
          {"debug-no-sync", is_switched_on, unflushed},
          {"innodb-flush-method", skips_flushes, unflushed},
          {"innodb-force-recovery", has_value, "the server would run with damaged or incomplete data"},
          {"tc-heuristic-recover", has_value, "crash recovery would commit or roll back regardless of the binary log"},
          {"secure-timestamp", forbids_timestamps,
           "with YES, unlike REPLICATION, replicas and restores would store other times than the primary"}};
}

std::vector<Refusal> refusals() {
  std::vector<Refusal> all = plain_refusals();
  for (const GuardedSetting& setting : guarded_settings())
    if (setting.at_start == AtStart::refused) all.push_back({setting.option, sets_option, setting.why});
  return all;
}

/// Returns the word with the full name of the refused option that MariaDB takes it for, or else unchanged. The server
/// accepts "NAME." and any number of prefixes before an option, and each beginning of its name that is unique. A first
/// word alone, such as "debug", is another option or is not unique.
std::string spelled_out(const std::string& word, const std::vector<Refusal>& refused) {
  constexpr std::array<std::string_view, 6> prefixes{"skip-", "disable-", "enable-", "loose-", "maximum-", "autoset-"};
  const Option option = option_of(word);
  std::string_view name = option.name;
  if (const std::size_t dot = name.rfind('.'); dot != std::string_view::npos) name.remove_prefix(dot + 1);
  for (bool is_negated = false;;) {
    for (const Refusal& each : refused)
      if (each.option.starts_with(name) && name.size() > each.option.find('-') + 1)
        return fmt::format("--{}{}{}", is_negated ? "skip-" : "", each.option, option.value ? "=" + *option.value : "");
    const auto* const prefix = std::ranges::find_if(prefixes, [&](auto each) { return name.starts_with(each); });
    if (prefix == prefixes.end()) return word;
    is_negated = *prefix == "skip-" || *prefix == "disable-";
    name.remove_prefix(prefix->size());
  }
}

}  // namespace

Result<std::vector<std::string>> remove_persisted(std::string& persisted, const std::vector<std::string>& options,
                                                  bool replicates) {
  auto all = nlohmann::ordered_json::parse(persisted, nullptr, false);
  if (!all.is_object()) return Error{Errc::corrupt, "it is not valid JSON"};
  const auto is_set = [&](std::string name) {
    for (const auto& [before, now] :
         {std::pair<std::string_view, std::string_view>{"slave", "replica"}, {"master", "source"}})
      if (const std::size_t at = name.find(before); at != std::string::npos) name.replace(at, before.size(), now);
    return sets_option(options, name);
  };
  const auto is_unsafe = [](const std::string& name, const nlohmann::ordered_json& entry) {
    const auto value = entry.find("Value");
    return value != entry.end() && value->is_string() &&
           !unsafe_options({name + "=" + value->get<std::string>()}).empty();
  };
  std::vector<std::string> removed;
  // The variables are in sections, which the first version of the format has at two levels.
  const auto clean = [&](nlohmann::ordered_json& section) {
    for (auto each = section.begin(); section.is_object() && each != section.end();) {
      const bool is_unwanted = is_set(each.key()) || (replicates && is_unsafe(each.key(), each.value()));
      if (is_unwanted) removed.push_back(each.key());
      each = is_unwanted ? section.erase(each) : std::next(each);
    }
  };
  for (auto& section : all) {
    clean(section);
    if (section.contains("mysql_server_static_options")) clean(section["mysql_server_static_options"]);
  }
  if (!removed.empty()) persisted = all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  return removed;
}

bool wants_events(const std::vector<std::string>& options, Product product) {
  const bool by_default = product == Product::mysql && !sets_option(options, "event-scheduler") &&
                          !is_switched_off(options, "event-scheduler");
  return by_default || is_switched_on(options, "event-scheduler");
}

bool sets_option(const std::vector<std::string>& options, std::string_view name) {
  const std::string wanted = option_of(name).name;
  return std::ranges::any_of(options, [&](const std::string& word) { return option_of(word).name == wanted; });
}

std::string as_loose(const std::string& option) {
  return option.starts_with("--loose") ? option : "--loose-" + option.substr(2);
}

std::vector<std::string> printed_options(std::string_view output) {
  std::vector<std::string> options;
  for (std::string& word : words(output)) {
    if (word.starts_with("--"))
      options.push_back(std::move(word));
    else if (!options.empty())  // the output begins with a sentence
      options.back() += " " + word;
  }
  // MariaDB accepts each beginning of a name that is unique, and no server starts with one that is not.
  for (std::string& word : options)
    for (const std::string_view name : {"datadir", "socket", "pid-file", "log-error", "user", "extra-port",
                                        "bind-address", "skip-networking", "init-file", "tmpdir"})
      if (const Option option = option_of(word);
          name.starts_with(option.name) && option.name != name && option.name.size() > 2 && option.name != "log")
        word = fmt::format("--{}{}", name, option.value ? "=" + *option.value : "");
  return options;
}

std::optional<std::string> option_value(const std::vector<std::string>& options, std::string_view name) {
  std::optional<std::string> value;
  for (const std::string& word : options)
    if (Option option = option_of(word); option.name == name && option.value)
      value = option.value->empty() ? std::nullopt : std::move(option.value);
  return value;
}

bool is_switched_off(const std::vector<std::string>& options, std::string_view name) {
  bool off = false;
  for (const std::string& word : options) {
    const Option option = option_of(word);
    if (option.name == name) off = says_off(option.value);
    if (option.name == fmt::format("skip-{}", name) || option.name == fmt::format("disable-{}", name))
      off = !says_off(option.value);
  }
  return off;
}

bool is_switched_on(const std::vector<std::string>& options, std::string_view name) {
  bool on = false;
  for (const std::string& word : options) {
    const Option option = option_of(word);
    const std::string value = option.value ? lower(trim(*option.value)) : "on";
    if (option.name == name) on = value == "1" || value == "on" || value == "true";
    if (option.name == fmt::format("skip-{}", name) || option.name == fmt::format("disable-{}", name))
      on = says_off(option.value);
  }
  return on;
}

bool is_loopback_host(std::string_view host) {
  const auto address = parse_ip(host);
  return address ? address->is_loopback() : host == "localhost";
}

std::string loopback_address_in(const std::vector<std::string>& options) {
  std::string addresses;
  for (const std::string& word : options)
    if (const Option option = option_of(word); option.name == "bind-address")
      addresses = option.value.value_or("");
    else if (option.name == "skip-bind-address" || option.name == "disable-bind-address")
      addresses.clear();
  return std::ranges::all_of(split(addresses, ','), is_loopback_host) ? addresses : "";
}

bool listens_at(std::string_view bind_address, const Ip& own, Product product) {
  return std::ranges::any_of(split(bind_address, ','), [&](const std::string& each) {
    const auto bound = parse_ip(trim(each));
    if (!bound || *bound == own) return true;
    return bound->is_unspecified() && (bound->family == own.family || (bound->is_v6() && product == Product::mysql));
  });
}

bool configures_tls(const std::vector<std::string>& options) {
  const auto sets = [&](std::string_view name) { return sets_option(options, name); };
  return sets("ssl-cert") || sets("ssl-key") || sets("ssl-ca") || sets("ssl-capath") || is_switched_off(options, "ssl");
}

std::vector<std::string> unsafe_options(const std::vector<std::string>& options) {
  std::vector<std::string> all;
  if (is_switched_off(options, "log-bin"))
    all.emplace_back(
        "log-bin is switched off in the server's configuration, but replicas need the binary log; remove skip-log-bin");
  if (is_switched_off(options, "innodb"))
    all.emplace_back(
        "innodb is switched off in the server's configuration, but other engines cannot roll back errant transactions; "
        "remove skip-innodb");
  if (is_switched_off(options, "server-id"))
    all.emplace_back(
        "server-id is 0 in the server's configuration, so no replica can follow it; remove it or set a number from 1 "
        "on");
  const auto refuse = [&](std::string_view name, std::string_view why) {
    all.push_back(fmt::format("{} is set in the server's configuration: {}; remove it", name, why));
  };
  // MySQL accepts no abbreviations, and "group-replication" is an option of its own.
  if (!is_switched_off(options, "group-replication-start-on-boot") &&
      has_value(options, "group-replication-group-name"))
    refuse("group-replication-group-name", "Group Replication would make a server writable by itself");
  const std::vector<Refusal> refused = refusals();
  std::vector<std::string> spelled;
  for (const std::string& word : options) spelled.push_back(spelled_out(word, refused));
  for (const Refusal& each : refused)
    if (each.applies(spelled, each.option)) refuse(each.option, each.why);
  return all;
}

std::string why_variable_is_unsafe(const std::string& name, const std::string& value) {
  static const std::vector<Refusal> refused = plain_refusals();
  const bool is_known = std::ranges::count(refused, option_of(name).name, &Refusal::option) > 0;
  return is_known ? join(unsafe_options({name + "=" + value}), "; ") : "";
}

bool is_safe_wrapper(std::string_view binary) {
  const std::size_t slash = binary.rfind('/');
  const std::string_view name = slash == std::string_view::npos ? binary : binary.substr(slash + 1);
  return name == "mysqld_safe" || name == "safe_mysqld" || name == "mariadbd-safe";
}

}  // namespace systole::mysql
