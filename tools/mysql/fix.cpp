// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/fix.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <filesystem>
#include <iostream>

#include "agents/mysql/copy/copy_places.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/interrupt.hpp"
#include "tools/mysql/check.hpp"
#include "tools/mysql/setup.hpp"

namespace systole::tools {
namespace {

constexpr Duration cure_timeout = 24h;
constexpr int consent_timeout_ms = 300'000;

/// Returns the size of the cure's table. Errc::refused: the cure would change what the application gets from it.
Result<std::uint64_t> size_to_rebuild(const MysqlClient& client, mysql::Check check, const mysql::Cure& cure,
                                      bool asks) {
  if (cure.table.empty()) return 0U;
  constexpr std::string_view has_counters =
      "EXISTS (SELECT 1 FROM information_schema.COLUMNS WHERE EXTRA = 'auto_increment' AND TABLE_SCHEMA <> 'mysql')";
  const auto rows = client.ask(
      fmt::format(
          "SET lock_wait_timeout = 5 /*!80000 , information_schema_stats_expiry = 0 */; "
          "SELECT ENGINE, DATA_LENGTH + INDEX_LENGTH, "
          "EXISTS (SELECT 1 FROM information_schema.STATISTICS WHERE {0} AND INDEX_TYPE = 'FULLTEXT'), "
          "ENGINE = 'MyISAM' AND EXISTS (SELECT 1 FROM information_schema.TABLES WHERE ENGINE = 'MRG_MyISAM'), "
          "EXISTS (SELECT 1 FROM information_schema.COLUMNS WHERE {0} AND EXTRA LIKE '%auto_increment%' AND "
          "COLUMN_NAME NOT IN (SELECT COLUMN_NAME FROM information_schema.STATISTICS WHERE {0} AND SEQ_IN_INDEX = 1)), "
          "{1} FROM information_schema.TABLES WHERE {0}",
          fmt::format("TABLE_SCHEMA = {} AND TABLE_NAME = {}", sql_literal(cure.schema), sql_literal(cure.table)),
          cure.adds_counter && !asks ? has_counters : "0"),
      6 * tool_timeout);
  if (!rows) return rows.error();
  if (rows->size() != 1 || rows->front().size() != 6) return Error{Errc::not_found, "the table has been dropped"};
  const std::vector<std::string>& row = rows->front();
  const auto bytes = parse_int<std::uint64_t>(row[1]);
  if (!bytes) return Error{Errc::io, "the server cannot read the table"};
  if (!has({"InnoDB", "MyISAM", "Aria"}, row[0]))
    return Error{Errc::refused, fmt::format("the application may depend on how the engine {} works", row[0])};
  if (check == mysql::Check::engines && row[2] == "1")
    return Error{Errc::refused, "its FULLTEXT index would find other rows in InnoDB"};
  if (row[3] == "1") return Error{Errc::refused, "a MERGE table may contain it, and would no longer work"};
  if (row[4] == "1")
    return Error{Errc::refused, "its AUTO_INCREMENT column counts within groups, which InnoDB cannot do"};
  if (row[5] == "1")
    return Error{Errc::refused,
                 "an INSERT into it would overwrite the LAST_INSERT_ID() of other tables. To accept that, run "
                 "'systole mysql check --fix' on a terminal"};
  return *bytes;
}

/// MariaDB would let this account write to a replica, so the session itself checks the role. While it waits for a lock,
/// clients wait behind it.
Result<void> run_on_primary(const OwnServer& server, const std::string& statements) {
  using enum mysql::Phrase;
  const auto done =
      MysqlClient(control_login(server))
          .reply(fmt::format(
                     "SET lock_wait_timeout = 5, time_zone = @@global.time_zone /*!80013 , sql_require_primary_key = "
                     "0 */; {}{}{} {}",
                     server.dialect[refuse_if], mysql::read_only_flag, server.dialect[refuse_end], statements),
                 cure_timeout);
  return done ? Result<void>() : Error(done.error());
}

Result<void> apply_cure(const OwnServer& server, const mysql::Cure& cure, std::uint64_t bytes) {
  const auto read_only =
      MysqlClient(control_login(server)).value(fmt::format("SELECT {}", mysql::read_only_flag), tool_timeout);
  if (!read_only) return read_only.error();
  if (*read_only != "0") return Error{Errc::refused, "this server is read-only: run the command on the primary"};
  if (auto fits = bytes > 0 ? mysql::check_room(2 * bytes, server.settings.datadir) : Result<void>(); !fits)
    return fits;
  auto done = run_on_primary(server, join(cure.statements, ";\n"));
  // The cleanup fails if there is nothing to remove. If it fails otherwise, the next attempt uses what is left.
  if (!done && !cure.cleanup.empty()) static_cast<void>(run_on_primary(server, cure.cleanup));
  return done;
}

Result<void> set_expiry_in_cluster(const std::string& resource) {
  std::error_code unknown;  // then the program is not found
  const auto said =
      run_tool({std::filesystem::read_symlink("/proc/self/exe", unknown), "config", "set", "--yes",
                fmt::format("{}.server.binlog_expire_logs_seconds={}", resource, mysql::expiry_advised_s)},
               30min);
  return said ? Result<void>() : said.error();
}

bool can_ask(Consent consent) {
  return consent == Consent::ask && ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1;
}

/// Asks on the terminal. Without an answer, it asks no further question.
bool ask_for_consent(Consent& consent) {
  if (!can_ask(consent)) return consent == Consent::all;
  say("  Apply it now? [y/N] ");
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  if (std::string answer; ::poll(&input, 1, consent_timeout_ms) > 0 && std::getline(std::cin, answer))
    return parse_bool(trim(answer)).value_or(false);
  say("\n");
  consent = Consent::none;
  return false;
}

}  // namespace

CureCounts apply_cures(const OwnServer& server, const std::vector<mysql::Finding>& findings, const CureDialogue& user,
                       const std::string& resource) {
  CureCounts counts;
  const auto report = [&](const std::string& line) { user.say(without_controls(line) + "\n"); };
  const auto report_failure = [&](const Error& error) {
    ++counts.failed;
    report("  FAILED: " + error.what);
  };
  for (const mysql::Finding& finding : findings)
    for (const mysql::Cure& cure : finding.cures) {
      if (InterruptMark::is_set()) return counts;
      report("");
      report("Cure: " + cure.what);
      const auto bytes = size_to_rebuild(MysqlClient(control_login(server)), finding.check, cure, user.asks);
      if (!bytes && bytes.error().code == Errc::refused) {
        ++counts.manual;
        report(fmt::format("  Skipped, because {}. 'systole mysql check' prints the statements.", bytes.error().what));
      } else if (!bytes) {
        report_failure(bytes.error());
      }
      if (!bytes) continue;
      report("  " + cure.cost);
      if (!cure.table.empty())
        report(
            fmt::format("  It has about {}; each node needs twice that free. A replica rebuilds it afterwards, and a "
                        "failover waits for that.",
                        size_in_words(*bytes)));
      const bool is_variable = finding.check == mysql::Check::log_expiry, is_shared = is_variable && !resource.empty();
      if (is_variable && !is_shared)
        report("  It lasts until this server restarts: also change each node's configuration.");
      if (!user.agrees()) {
        ++counts.declined;
      } else if (const auto done = is_shared ? set_expiry_in_cluster(resource) : apply_cure(server, cure, *bytes);
                 !done) {
        report_failure(done.error());
      } else {
        ++counts.applied;
        report("  Done.");
      }
    }
  return counts;
}

CureCounts offer_cures(const OwnServer& server, const std::string& resource, Consent consent) {
  const auto lock = lock_command("fix", "'systole mysql check --fix'");
  if (!lock) {
    complain(fmt::format("systole mysql check: {}\n", lock.error().what));
    return {.failed = 1};
  }
  const std::vector<mysql::Finding> findings = check_own_server(server, mysql::Checks::all);
  const InterruptMark mark;  // a cure that has begun is completed
  const TerminalMayGo terminal;
  const bool asks = can_ask(consent);
  const CureCounts counts = apply_cures(server, findings, {say, [&] { return ask_for_consent(consent); }, asks},
                                        crmd_answers() ? resource : "");
  if (counts.declined > 0)
    say(fmt::format("\nNot applied: {}. At a quiet time, run on the primary: systole mysql check {}--fix --yes\n",
                    plural(counts.declined, "cure"), resource.empty() ? "" : resource + " "));
  return counts;
}

}  // namespace systole::tools
