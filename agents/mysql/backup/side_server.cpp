// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/backup/side_server.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/definitions.hpp"
#include "agents/mysql/server/unsafe_settings.hpp"
#include "common/base/text.hpp"
#include "common/os/interrupt.hpp"

namespace systole::mysql {
namespace {

constexpr Duration side_start_timeout = 1h, side_work_timeout = 24h;
constexpr unsigned unknown_engine = 1286;
constexpr std::array remote_engines{"federated", "connect", "spider", "s3"};

}  // namespace

Result<SideServer> SideServer::start(const Settings& settings, const std::string& datadir, const std::string& purpose,
                                     const std::vector<std::string>& more_options, RemoteEngines engines) {
  // Without symbolic links and innodb_directories, no statement can put a table outside of this datadir.
  // It must have no replication filter: with any of them, MariaDB skips ALTER SEQUENCE.
  // Today's time zone and strictness may not fit what was written earlier.
  std::vector<std::string> options = words(fmt::format(
      "--skip-log-bin --relay-log=systole-restore --relay-log-index={} --replicate-same-server-id --server-id=1 "
      "--skip-symbolic-links --skip-general-log --skip-slow-query-log --init-connect= "
      "--skip-memlock --skip-large-pages --default-time-zone=SYSTEM --innodb-strict-mode=OFF "
      "--innodb-buffer-pool-size=256M --innodb-buffer-pool-load-at-startup=OFF --max-allowed-packet=1G "
      "--innodb-buffer-pool-dump-at-shutdown=OFF --innodb-flush-log-at-trx-commit=0 --innodb-doublewrite=OFF {} {}",
      relay_index, join(overruling_options(settings.product), " "), settings.traits().side_options));
  options.insert(options.end(), more_options.begin(), more_options.end());
  if (engines == RemoteEngines::off)  // without the prefix, "connect" would pass for "connect-timeout"
    for (const char* const name : remote_engines) options.push_back(fmt::format("--loose-plugin-{}=OFF", name));
  std::optional<LocalServer> session;
  const auto answers = [&, own = settings](const std::string& socket) mutable -> Result<void> {
    own.socket = socket;
    own.replication = own.control;  // that account has too few rights to stand in
    auto connected = LocalServer::connect(own, Deadline::in(1min));
    if (!connected && connected.error().code == Errc::invalid)  // such as a locked account
      return Error{Errc::permission, connected.error().what};
    if (!connected) return connected.error();
    return session.emplace(std::move(*connected)).run("SET NAMES utf8mb4", Deadline::in(1min));
  };
  const std::string folder = "/run/systole-mysql-" + purpose;
  if (const auto gone = remove_tree(folder); !gone) return gone.error();
  auto started = PrivateServer::start(settings, {.folder = folder,
                                                 .datadir = datadir,
                                                 .options = options,
                                                 .answers = answers,
                                                 .interrupted = InterruptMark::is_set,
                                                 .timeout = side_start_timeout,
                                                 .has_keyring = false});
  if (started) {
    SideServer side{std::move(*started), std::move(*session)};
    const auto harmless = engines == RemoteEngines::off ? side.check_no_remote_engine() : Result<void>();
    return harmless ? Result<SideServer>(std::move(side)) : harmless.error();
  }
  const Error& why = started.error();
  if (why.code != Errc::permission) return Error{why.code, "no server starts on the backup: " + why.what};
  return Error{Errc::corrupt, fmt::format("the agent cannot log in to the backup: {}. [systole-control] in its "
                                          "credentials file must name an account of that time",
                                          why.what)};
}

Result<SideServer::Applied> SideServer::apply_log(const History& from, const History& to,
                                                  const std::function<Result<void>()>& meanwhile) {
  const Deadline deadline = Deadline::in(side_work_timeout);
  const Dialect& dialect = session.dialect();
  const auto begun = session.connection().script(
      fmt::format(fmt::runtime(dialect[Phrase::apply_relay_log]), relay_log, to_string(from)), deadline);
  if (!begun) return Error(begun.error());
  for (bool ignores_folders = false;; pause_for(50ms, never)) {
    if (const auto allowed = meanwhile(); !allowed) return allowed.error();
    const auto status = session.ask(std::string(dialect[Phrase::show_replication]), deadline);
    const auto text = status ? session.ask(fmt::format("SELECT {}", dialect[Phrase::replicated]), deadline) : status;
    if (!text) return Error(text.error());
    const auto position = parse_history(text->value());
    if (!position || deadline.over()) return Error{Errc::timeout, "the archive was not applied in time"};
    const bool has_stopped = status->text(0, dialect[Phrase::applier_runs]) != "Yes";
    const unsigned number = parse_int<unsigned>(status->text(0, "Last_SQL_Errno")).value_or(0);
    // MySQL has refused a DATA DIRECTORY. This mode is not the default, because new routines would store it.
    if (has_stopped && number == 3121 && !std::exchange(ignores_folders, true) &&
        session.run("SET GLOBAL sql_mode = NO_DIR_IN_CREATE", deadline) && session.run(Phrase::start_applier, deadline))
      continue;
    if (const std::string error = status->text(0, "Last_SQL_Error"); has_stopped)
      return Applied{*position, fmt::format("error {}: {}", number, utf8_prefix(applier_error_in_words(error), 300)),
                     number == 1146, is_turned_off(number)};
    if (contains(*position, to)) break;
    if (!status->text(0, "Relay_Log_File").ends_with(relay_log))
      return Applied{*position,
                     fmt::format("the replay has ended at {} instead of {}", to_string(*position), to_string(to))};
  }
  for (const Phrase each : {Phrase::stop_applier, Phrase::forget_replication})
    if (const auto done = session.run(each, deadline); !done) return done.error();
  return Applied{to, ""};
}

Result<void> SideServer::install_live_plugins(const Settings& settings) {
  const Deadline deadline = Deadline::in(1min);
  const std::string question =
      "SELECT name, dl FROM mysql.plugin WHERE name NOT LIKE 'keyring%' "
      "/*!80000 UNION SELECT component_urn, NULL FROM mysql.component */";
  auto live = LocalServer::connect(settings, deadline.within(settings.sql_timeout));
  const auto wanted = live ? live->ask(question, deadline.within(settings.sql_timeout)) : sql::Failure(live.error());
  const auto present = wanted ? session.ask(question, deadline) : wanted;
  if (!present) return present.error();
  Result<void> all;
  for (const auto& row : wanted->rows) {
    if (row.size() != 2 || !row[0] || std::ranges::count(present->rows, row) > 0) continue;
    const auto done = session.run(
        row[1] ? fmt::format("INSTALL PLUGIN {} SONAME {}", sql_identifier(*row[0]), session.quoted(*row[1]))
               : "INSTALL COMPONENT " + session.quoted(*row[0]),
        deadline);
    if (all) all = done;
  }
  return all;
}

Result<bool> SideServer::has_remote_engine(std::string_view status) {
  const auto found = session.ask(
      fmt::format(
          "SELECT 1 FROM information_schema.PLUGINS WHERE PLUGIN_STATUS = '{}' AND LOWER(PLUGIN_NAME) IN ('{}')",
          status, fmt::join(remote_engines, "', '")),
      Deadline::in(1min));
  return found ? Result<bool>(!found->rows.empty()) : Error(found.error());
}

/// Any other engine that is missing is a defect.
bool SideServer::is_turned_off(unsigned error) {
  const auto is_off = error == unknown_engine ? has_remote_engine("DISABLED") : false;
  return is_off && *is_off;
}

Result<void> SideServer::check_no_remote_engine() {
  const auto is_on = has_remote_engine("ACTIVE");
  if (!is_on || !*is_on) return is_on ? Result<void>() : is_on.error();
  return Error{Errc::refused, "the server has loaded an engine through which it could write to another server"};
}

Result<void> SideServer::check_login(Settings settings) const {
  settings.socket = process.socket();
  auto server = LocalServer::connect(settings, Deadline::in(1min));
  const auto allowed = server ? server->run(Phrase::set_writable, Deadline::in(1min)) : server.error();
  if (allowed) return {};
  return Error{Errc::refused, fmt::format("the agent's account does not work at that moment ({}): choose another one, "
                                          "or skip the change of that account",
                                          allowed.error().what)};
}

Result<std::map<std::string, std::string>> SideServer::checksums(const Settings& settings) {
  const auto ask = [&](const std::string& question) { return session.ask(question, Deadline::in(side_work_timeout)); };
  std::map<std::string, std::string> sums;
  for (const std::string& question :
       {definitions_question(settings.product, own_users(settings)), guarded_definitions_question(settings.product)}) {
    const auto all = ask(question);
    if (!all) return Error(all.error());
    for (std::size_t i = 0; i < all->rows.size(); ++i) {
      const DefinedObject object{DefinedObject::Kind{parse_int<int>(all->text(i, "kind")).value_or(0)},
                                 all->text(i, "owner"), all->text(i, "name")};
      if (object.kind != DefinedObject::Kind::account || object.owner != settings.replication.user)
        sums[DefinitionDifference{object, {}, {}}.words()] = all->text(i, "sum");
    }
  }
  const auto tables = ask(list_question());
  if (!tables) return Error(tables.error());
  for (std::size_t i = 0; i < tables->rows.size(); ++i) {
    TableShape shape{{tables->text(i, "s"), tables->text(i, "t")}, {}, {}};
    if (const std::string engine = tables->text(i, "e"); !engine.empty() && reading_of(engine) > Reading::present)
      continue;
    const auto columns = ask(columns_question(shape.name));
    for (std::size_t k = 0; columns && k < columns->rows.size(); ++k)
      shape.columns.push_back({columns->text(k, "n"), columns->text(k, "d"), "", columns->text(k, "x") == "1"});
    if (!shape.columns.empty() && std::ranges::all_of(shape.columns, &Column::computed)) continue;
    const auto sum = columns ? ask(sum_question(shape, {}, {}, session.dialect()[Phrase::hash])) : columns;
    if (!sum && session.connection().is_broken()) return Error(sum.error());
    if (!sum && is_turned_off(sum.error().number)) continue;
    sums["the rows of " + shape.name.words()] =
        sum ? sum->text(0, "n") + " " + sum->text(0, "x") : std::string(unreadable);
  }
  return sums;
}

}  // namespace systole::mysql
