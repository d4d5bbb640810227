// SPDX-License-Identifier: GPL-2.0-or-later
// Both servers are read at the same position without locks and without delaying the applier, because each server
// reports the exact position of its snapshot. The replica takes a snapshot as soon as it has applied everything in the
// primary's. If it has applied more by then, both servers take new ones, which costs a millisecond. Engines without
// snapshots are read between two writes to their table.
#include "agents/mysql/jobs/compare_process.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/protocol/failover_readiness.hpp"
#include "agents/mysql/server/definitions.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "agents/mysql/workers/statement_log.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

constexpr Duration connect_timeout = 15s, answer_timeout = 30s, nap = 500ms;
constexpr unsigned attempts = 30;
constexpr std::int64_t keep_every_s = 5;
constexpr std::uint64_t keep_every_bytes = 16 << 20;  // of the log, which the next process reads again
constexpr Duration between_reads = 100ms, quiet_log = 5s, reopen_after = 10s;
constexpr Duration lost_after = 1min;  // a lack of descriptors or of a key can give the errors of damage
constexpr unsigned catalog_limit_s = 25, logged_names_max = 100, damaged_max = 100;
constexpr unsigned no_file = 1017, table_denied = 1142, no_such_table = 1146, not_in_engine = 1932;
constexpr const char* unsteady = "a difference may come from a statement that still runs on the primary";

struct TablesOfBoth {
  using Engines = std::map<ComparedTable, std::string>;
  Engines here, there;

  TableSet keys() const {
    TableSet all;
    for (const auto* const side : {&here, &there})
      for (const auto& [name, engine] : *side) all.insert(name.key());
    return all;
  }
};

/// Files that were copied into the primary's datadir by hand. They have no rows that a replica could lack, and usually
/// keep the primary from being copied. Only InnoDB refuses to open them, so the rest of a copied folder counts, too.
struct Strays {
  std::set<ComparedTable> tables;
  std::set<std::string> databases;  // that have such a table, no working one of InnoDB, and none on the replica

  bool contains(const ComparedTable& table) const { return tables.contains(table) || databases.contains(table.schema); }
  bool explains(const DefinitionDifference& difference) const {
    using enum DefinedObject::Kind;
    const auto& [kind, owner, name] = difference.object;
    return kind >= table && kind <= trigger && difference.here.sum.empty() && contains({owner, name});
  }
};

class Comparer {
 public:
  Comparer(agents::Call& call, const Settings& settings, const ComparisonState& kept)
      : call_(call), settings_(settings), mark_(settings), round_(kept), evidence_(kept.evidence), kept_(kept) {
    proof_.add(evidence_.unproven);
  }

  int run(const ComparisonRole& role) {
    for (;; rest()) {
      if (boot_time() >= next_record_) inherit(role);
      if (const auto done = take_step(); !done) {
        here_.reset();
        there_.reset();
        if (done.error().what != round_.state().obstacle)
          call_.log().info("the databases cannot be compared now: {}", done.error().what);
        round_.hindered(done.error().what);
        next_round_ = boot_time() + round_.pause();
        next_definitions_ = std::max(next_definitions_, next_round_);
      }
      if (proof_.is_hindered()) proof_.remove(after_crash);
      keep();
      if (is_undone_)
        return report_difference("these definitions differ after a crash: " + evidence_.other_definitions, false);
      // After a change of roles, a copy must wait for the proof that it destroys no rows.
      if (!redefined_.empty() && round_.primary_is_right() && !is_primary_in_doubt())
        return report_difference("these definitions differ: " + redefined_, false);
      if (!lost_table_.empty()) return report_difference(lost_table_, false);
      for (const Comparison* const each : {proof_.pass(), &round_})
        if (each != nullptr && !each->difference().empty()) return report_rows(*each);
    }
  }

  int conclude() {
    const bool was_replica = !evidence_.cursor.file.empty();  // then it has examined its tables already
    const auto read = was_replica ? read_log(applied_) : Result<void>();
    if (!read) call_.log().info("the statements from before the promotion cannot be read now: {}", read.error().what);
    evidence_.damaged_on_primary.clear();
    proof_.remove(after_crash);  // clients use this version now
    keep(read.has_value());
    Time next_list = was_replica ? never : boot_time();
    for (Duration list_pause = reopen_after; read; pause_for(reopen_after, never)) {
      auto done = connect_here();
      if (done && boot_time() >= next_list) {
        done = find_damaged_tables();
        if (!done)
          call_.log().warning("the search for damaged tables has failed; retrying in {} s: {}", list_pause / 1s,
                              done.error().what);
        next_list = done ? never : boot_time() + list_pause;
        list_pause = std::min<Duration>(list_pause * 4, 24h);  // the catalog may be too large for the time limit
      } else if (done) {
        done = reopen(here_->connection());
      }
      if (!done) here_.reset();
      keep(true);
      if (next_list == never && evidence_.damaged.empty()) break;
    }
    return 0;
  }

 private:
  static std::int64_t now() { return std::time(nullptr); }

  void inherit(const ComparisonRole& role) {
    const auto record = own_.read();
    if (!record) return;
    next_record_ = boot_time() + quiet_log;
    round_.under(record->epoch);
    const std::string offer = fmt::format("{} {}", record->epoch, role.unproven);
    if (round_.primary_is_right() || std::exchange(evidence_.inherited, offer) == offer) return;
    TableSet tables = tables_in_report(role.unproven);
    tables.erase(after_crash);
    if (tables.erase(any_table) > 0)
      tables.insert(unread_log);  // only a named table justifies replacing a former primary
    if (evidence_.matched_release.empty()) tables.erase(system_tables);  // or a difference could cause copy after copy
    if (tables.contains(system_tables)) {
      has_judged_definitions_ = false;
      are_definitions_due_ = true;
    }
    proof_.add(tables);
  }

  /// Returns whether a copy could replace something intact by something damaged.
  bool is_primary_in_doubt() const {
    return doubts_definitions_ || has_own_tables_ ||
           std::ranges::any_of(evidence_.damaged_on_primary,
                               [&](const auto& each) { return !evidence_.damaged.contains(each.first); });
  }

  static bool concerns_query(const sql::Failure& error, const sql::Connection& server) {
    return error.number != 0 && !server.is_broken();
  }

  /// The manifest must stay small enough to be read.
  static bool has_room(const DamagedTables& damaged) {
    constexpr std::size_t questions_bytes_max = 64 << 10;
    std::size_t bytes = 0;
    for (const auto& [table, damage] : damaged) bytes += damage.question.size();
    return damaged.size() < damaged_max && bytes < questions_bytes_max;
  }

  DamagedTables& damaged_on(const sql::Connection& server) {
    return &server == &here_->connection() ? evidence_.damaged : evidence_.damaged_on_primary;
  }

  /// Notes whether the server can read the part of the table that is known to be damaged there, or else that of
  /// `question`, or else its first row. Returns the number of its error, or 0.
  Result<unsigned> open_table(sql::Connection& server, const ComparedTable& table, std::string question = {}) {
    DamagedTables& damaged = damaged_on(server);
    if (damaged.contains(table)) question = damaged.at(table).question;
    if (question.empty()) question = fmt::format("SELECT 1 FROM {} {} LIMIT 1", table.quoted(), never_a_view);
    const auto row = server.query(question, Deadline::in(answer_timeout));
    if (!row && !concerns_query(row.error(), server)) return row.error();
    unsigned error = row ? 0 : row.error().number;
    if (error == not_in_engine) {  // the server also says so from its cache, after the files have been removed
      const auto file = server.query(file_question(table), Deadline::in(answer_timeout));
      if (!file && !concerns_query(file.error(), server)) return file.error();
      if (file && file->rows.empty()) error = no_such_table;
    }
    if (row || match_of_error(error) == RangeEnded::Match::changed) {
      damaged.erase(table);
      if (&damaged == &evidence_.damaged) damaged_since_.erase(table);
    } else if (match_of_error(error) == RangeEnded::Match::failed && row.error().code != Errc::permission &&
               error != table_denied && has_room(damaged) && !damaged.contains(table)) {
      damaged.emplace(table, Damage{error, std::move(question)});
    }
    return error;
  }

  /// Opens the tables that only the primary lists. Those that are strays are reported as damaged tables.
  Result<Strays> find_strays(const TablesOfBoth& tables) {
    Strays strays;
    std::set<std::string> genuine;  // databases
    for (const auto& [table, engine] : tables.here) genuine.insert(table.schema);
    for (const auto& [table, engine] : tables.there) {
      if (tables.here.contains(table)) continue;
      const auto error = open_table(*there_, table);
      if (!error) return error.error();
      if (match_of_error(*error) == RangeEnded::Match::too_long)
        return Error{Errc::timeout, fmt::format("the primary has not opened {} (error {})", table.words(), *error)};
      if (*error == 0 && lower(engine) == "innodb") genuine.insert(table.schema);
      if (*error == not_in_engine || *error == no_file) strays.tables.insert(table);
    }
    for (const ComparedTable& table : strays.tables)
      if (!genuine.contains(table.schema)) strays.databases.insert(table.schema);
    return strays;
  }

  /// Returns the tables that only this server has, although no statement explains that. The primary may have lost their
  /// files, so they are the only ones left. Call this only while the definitions are steady.
  std::set<ComparedTable> find_own_tables(const TablesOfBoth& tables) {
    std::set<ComparedTable> all;
    for (const auto& [table, engine] : tables.here)
      if (!tables.there.contains(table) && !explains(proof_.unproven(), table.key())) all.insert(table);
    has_own_tables_ = !all.empty();
    return all;
  }

  Result<void> reopen(sql::Connection& server) {
    for (const auto& [table, damage] : DamagedTables(damaged_on(server)))
      if (const auto opened = open_table(server, table); !opened) return opened.error();
    return {};
  }

  /// Notes a table that only the primary can open. It may just have been repaired there, so this server is asked last.
  Result<void> find_lost_table() {
    for (const auto& [table, damage] : DamagedTables(evidence_.damaged)) {
      if (!says_damaged_files(damage.error)) continue;
      const auto there = open_table(*there_, table, damage.question);
      if (!there) return there.error();
      const Time since = damaged_since_.try_emplace(table, boot_time()).first->second;
      if (*there != 0 || boot_time() - since < lost_after) continue;
      if (const auto reached = require_caught_up(); !reached) return reached;
      const auto here = open_table(here_->connection(), table);
      const auto steady = here ? were_definitions_steady() : here.error();
      if (!steady) return steady.error();
      if (*steady && says_damaged_files(*here))
        lost_table_ = fmt::format("only the primary can read table {} (error {})", table.words(), damage.error);
    }
    return {};
  }

  Result<void> find_damaged_tables() {
    if (const auto set = here_->run(time_limit_statement(catalog_limit_s), Deadline::in(answer_timeout)); !set)
      return set;
    const auto all = here_->ask(list_question(), Deadline::in(answer_timeout));
    if (!all) return all.error();
    for (const ListedTable& each : tables_in(*all))
      if (each.engine.empty())
        if (const auto opened = open_table(here_->connection(), each.name); !opened) return opened.error();
    return {};
  }

  int report_rows(const Comparison& finder) {
    const ComparedTable table = finder.state().table.value_or(ComparedTable{});
    if (explains(proof_.unproven(), table.key()))
      return report_difference(finder.difference() + " after a statement that each server has run by itself", false);
    return report_difference(finder.difference(), !round_.primary_is_right(table));
  }

  int report_difference(std::string difference, bool undecided) {
    const char* const why = undecided ? "has changed since they were equal" : "may be damaged";
    undecided = undecided || is_primary_in_doubt();
    if (undecided) difference = fmt::format("{}, because the primary {}: {}", either_may_be_right, why, difference);
    call_.log().error("this database is not a complete copy of the primary's: {}", difference);
    // The helper reads the second mark, and the replica is no longer in sync. Without the first, it would be replaced.
    for (bool reported = false;; reported = true) {
      auto marked = undecided ? UndecidedMark(settings_).set() : Result<void>();
      if (marked)
        if (const auto set = IncompleteMark(settings_).set_once(difference); !set) marked = set.error();
      if (marked) return 0;
      if (!reported) call_.log().error("{}; retrying", marked.error().what);
      pause_for(nap, never);
    }
  }

  bool is_in_round() const { return !std::holds_alternative<Comparison::Rest>(round_.next(now())); }

  /// Waits for the next task, or for more of the log.
  void rest() {
    const Time begin = boot_time();
    Time task = proof_.pass() != nullptr ? next_pass_ : is_in_round() ? next_round_ : never;
    if (proof_.pass() == nullptr && !proof_.unproven().empty()) task = std::min(task, begin + 1s);
    if (proof_.pass() == nullptr && are_definitions_due_) task = std::min(task, next_definitions_);
    if (task > begin + quiet_log * 2) there_.reset();  // do not keep the connection open for hours
    if (!here_) pause_for(1s, never);
    if (received_.await_growth(std::min(task, begin + quiet_log))) pause_for(between_reads, task);
  }

  void keep(bool is_concluded = false) {
    evidence_.unproven = proof_.unproven();
    evidence_.why_unproven = proof_.obstacle();
    evidence_.cursor = kept_.evidence.cursor;
    evidence_.received = kept_.evidence.received;
    ComparisonState state = round_.state();
    state.evidence = evidence_;
    const LogCursor cursor = is_concluded ? LogCursor{} : applied_.cursor();
    const bool is_urgent = state.finished != kept_.finished || evidence_ != kept_.evidence ||
                           cursor.file != evidence_.cursor.file ||
                           cursor.position - evidence_.cursor.position > keep_every_bytes;
    if (!is_urgent && (state == kept_ || now() < kept_at_ + keep_every_s)) return;
    state.evidence.cursor = cursor;
    state.evidence.received = is_concluded ? LogCursor{} : received_.cursor();
    kept_at_ = now();
    const auto written = mark_.set(to_text(state));
    if (written) kept_ = state;
    if (std::exchange(is_stored_, written.has_value()) && !written) call_.log().info("{}", written.error().what);
    state.after.clear();  // it is the users' data
    for (DamagedTables* const tables : {&state.evidence.damaged, &state.evidence.damaged_on_primary})
      for (auto& [table, damage] : *tables) damage.question.clear();
    change_state(call_, [&](State& all) { all.comparison = to_text(state); });
  }

  Result<void> take_step() {
    auto done = read_log(received_);
    if (done && (are_definitions_due_ || !proof_.unproven().empty() || boot_time() >= next_applied_)) {
      done = read_log(applied_);
      next_applied_ = boot_time() + quiet_log;
    }
    if (done && boot_time() >= next_domains_) {
      done = watch_domains();
      next_domains_ = boot_time() + quiet_log;
    }
    if (done && !(evidence_.damaged.empty() && evidence_.damaged_on_primary.empty()) && boot_time() >= next_reopen_) {
      next_reopen_ = boot_time() + reopen_after;
      done = reopen(here_->connection());
      if (done) done = connect_primary();
      if (done) done = reopen(*there_);
      if (done && round_.primary_is_right() && !is_primary_in_doubt()) done = find_lost_table();
    }
    if (done) proof_.advance(boot_time().time_since_epoch() / 1s);
    for (const auto& [table, damage] : evidence_.damaged_on_primary)
      if (!evidence_.damaged.contains(table)) proof_.forget_damaged(table.key());
    Comparison* const pass = proof_.pass();
    if (done && pass != nullptr) {
      if (boot_time() < next_pass_) return {};
      keep();
      const bool awaits_definitions = !has_judged_definitions_ && proof_.unproven().contains(system_tables);
      done = awaits_definitions ? check_definitions() : advance(*pass);
      next_pass_ = boot_time() + (done ? pass->pause() : done.error().code == Errc::timeout ? 1s : quiet_log);
      if (awaits_definitions && !has_judged_definitions_) next_pass_ = std::max(next_pass_, next_definitions_);
    }
    proof_.attempted(boot_time().time_since_epoch() / 1s, done);
    if (!done || pass != nullptr) return done;

    if (boot_time() >= definitions_expire_ && (is_in_round() || !evidence_.other_definitions.empty()))
      are_definitions_due_ = true;
    if (are_definitions_due_ && boot_time() >= next_definitions_) return check_definitions();
    if (!is_in_round() || boot_time() < next_round_) return {};
    done = advance(round_);
    next_round_ = boot_time() + round_.pause();
    return done;
  }

  Result<void> advance(Comparison& comparison) {
    if (const auto connected = connect_primary(); !connected) return connected;
    const Comparison::Task task = comparison.next(now());
    const auto* const range = std::get_if<Comparison::Range>(&task);
    return range != nullptr ? compare(comparison, *range) : list(comparison);
  }

  /// A session can choose its own GTID domain. The applier may then have changed the order of its writes and others.
  Result<void> watch_domains() {
    if (here_->dialect().traits().has_gtid_sets) return {};
    const auto own = here_->variables(Deadline::in(answer_timeout));
    if (!own) return own.error();
    GtidList others = own->replicated;
    std::erase_if(others, [](const Gtid& each) { return each.domain == 0; });
    if (!contains(std::exchange(other_domains_, others).value_or(others), others)) proof_.add({unread_log});
    return {};
  }

  /// Reads the log up to its end.
  Result<void> read_log(StatementLog& log) {
    if (const auto connected = connect_here(); !connected) return connected;
    for (;; keep()) {
      auto page = log.read(*here_, proof_.unproven(), Deadline::in(answer_timeout));
      if (!page) return page.error();
      if (round_.state().finished == 0) page->effects.tables.erase(unread_log);  // no table has been proven yet
      proof_.add(page->effects.tables);
      if (page->effects.redefines) {
        ++redefinitions_;
        are_definitions_due_ = true;
        shape_.reset();
      }
      if (page->is_last) return {};
    }
  }

  /// Returns whether no definition has changed since the log was last read. A statement that has changed one is either
  /// still running on the primary, or is in the log.
  Result<bool> were_definitions_steady() {
    const Deadline deadline = Deadline::in(answer_timeout);
    const auto running = there_->query(redefining_question(), deadline);
    if (!running) return running.error();
    const auto redefines = [](const auto& row) { return row.empty() || !row[0] || may_redefine(*row[0]); };
    const auto caught_up = std::ranges::none_of(running->rows, redefines) ? catch_up(deadline) : false;
    if (!caught_up || !*caught_up) return caught_up;
    const std::uint64_t before = redefinitions_;
    if (const auto read = read_log(applied_); !read) return read.error();
    return redefinitions_ == before;
  }

  /// Catalogs are read at most 3 % of the time while definitions change, and otherwise 1 %.
  Result<void> check_definitions() {
    if (const auto connected = connect_primary(); !connected) return connected;
    if (const auto reached = require_caught_up(); !reached) return reached;
    const Time begin = boot_time();
    auto done = run_on_both(time_limit_statement(catalog_limit_s));
    if (done) done = compare_definitions();
    if (done && !are_definitions_due_) has_judged_definitions_ = true;
    const Duration work = boot_time() - begin;
    next_definitions_ = boot_time() + std::max<Duration>(1s, definitions_.has_suspicion() && done ? work : work * 30);
    definitions_expire_ = boot_time() + std::max<Duration>(25s, work * 99);
    return done ? run_on_both(time_limit_statement()) : done;
  }

  /// Returns "" if the two servers have different releases.
  Result<std::string> common_release(Deadline deadline) {
    const auto own = running_version(here_->connection(), deadline);
    const auto other = own ? running_version(*there_, deadline) : own;
    if (!other) return other.error();
    return *own == *other ? to_string(*own) : std::string{};
  }

  Result<void> compare_definitions() {
    const auto release = common_release(Deadline::in(answer_timeout));
    if (!release) return release.error();
    if (release->empty()) {  // each release prints definitions in its own way
      evidence_.matched_release = evidence_.other_definitions = redefined_ = "";
      doubts_definitions_ = false;
      evidence_.unread_definitions = "definitions (the releases differ)";
      are_definitions_due_ = false;
      return {};
    }

    const Product product = here_->dialect().product();
    const std::string question = definitions_question(product, own_users(settings_));
    DefinitionCheck::Differences found;
    TablesOfBoth tables;
    const auto guarded = add_differences(guarded_definitions_question(product), true, found, tables);
    const auto plain = guarded ? add_differences(question, false, found, tables) : guarded;
    const auto strays = plain ? find_strays(tables) : plain.error();
    if (!strays) return strays.error();
    std::erase_if(found, [&](const DefinitionDifference& each) { return strays->explains(each); });
    evidence_.unread_definitions = !plain->empty() ? fmt::format("definitions ({})", *plain)
                                   : !guarded->empty()
                                       ? fmt::format("views, triggers, events and constraints ({})", *guarded)
                                       : "";
    const bool has_unread = plain->empty() && !proof_.obstacle().empty();
    const auto steady = found.empty() && !has_unread ? true : were_definitions_steady();
    if (!steady) return steady.error();
    if (*steady && plain->empty()) find_own_tables(tables);
    if (*steady && has_unread) proof_.forget_dropped(tables.keys());
    // After a promotion, the replica may be the only one with the right definition.
    if (needs_copy(found) && !round_.primary_is_right()) evidence_.matched_release.clear();
    if (!found.empty()) next_record_ = {};
    if (!*steady && !found.empty()) evidence_.unread_definitions = fmt::format("definitions ({})", unsteady);
    const auto certain = *steady ? definitions_.judge(found) : std::nullopt;
    if (!certain) return {};
    are_definitions_due_ = certain->size() < found.size();  // another difference has appeared during the repetitions
    if (!certain->empty() || plain->empty()) note_definitions(*certain, *release);
    return {};
  }

  static bool needs_copy(const DefinitionCheck::Differences& found) {
    return !std::ranges::all_of(found, &DefinitionDifference::is_only_safer_engine);
  }

  void note_definitions(const DefinitionCheck::Differences& certain, const std::string& release) {
    if (!needs_copy(certain) && !are_definitions_due_) evidence_.matched_release = release;
    const bool were_equal = evidence_.matched_release == release;
    std::vector<std::string> names;
    doubts_definitions_ = false;
    for (const DefinitionDifference& each : certain) {
      names.push_back(each.words());
      if (each.object.kind >= DefinedObject::Kind::event && proof_.unproven().contains(system_tables))
        is_undone_ = true;
      // A power loss can remove a database's collation, which then passes on to its new tables.
      if (each.is_unreadable_there() || (each.object.kind == DefinedObject::Kind::database && !were_equal))
        doubts_definitions_ = true;
    }
    if (named(names) != evidence_.other_definitions)
      for (const std::string& name : std::span(names).first(std::min<std::size_t>(names.size(), logged_names_max)))
        call_.log().notice("this definition differs from the primary's: {}", name);
    // A difference that has always been there may be intended, or may return with each copy.
    evidence_.other_definitions = named(names);
    // One that is found while the primary is in doubt may end with that doubt.
    redefined_ = were_equal && needs_copy(certain) && !is_primary_in_doubt() ? evidence_.other_definitions : "";
  }

  /// Returns why a server does not answer this question; "" if both do. The replica never calls the procedure itself,
  /// because a client could have replaced it to get the rights of the agent.
  Result<std::string> add_differences(const std::string& question, bool is_guarded, DefinitionCheck::Differences& found,
                                      TablesOfBoth& tables) {
    constexpr unsigned no_procedure = 1305, not_executable = 1370, no_definer = 1449;
    const std::string outdated = "systole mysql password gives access to them";
    const Deadline deadline = Deadline::in(answer_timeout);
    const auto there = is_guarded ? there_->script(fmt::format("CALL {}()", definitions_procedure), deadline)
                                  : there_->query(question, deadline);
    if (const auto reached = there ? require_caught_up() : Result<void>(); !reached) return reached.error();
    const auto here = there ? here_->ask(question, Deadline::in(answer_timeout)) : there;
    if (!here) {
      const unsigned number = here.error().number;
      if (number == 0 || there_->is_broken() || here_->connection().is_broken()) return here.error();
      if (evidence_.unread_definitions.empty())
        call_.log().info("some definitions are not compared: {}", here.error().what);
      return number == no_procedure || number == not_executable || number == no_definer
                 ? outdated
                 : fmt::format("error {}", number);
    }
    Definitions own = definitions_in(*here), other = definitions_in(*there);
    if (own[DefinedObject{}] != other[DefinedObject{}]) return outdated;
    for (const auto& [server, all] : {std::pair(&here_->connection(), &own), std::pair(&*there_, &other)})
      for (const auto& [object, definition] : *all) {
        if (object.kind != DefinedObject::Kind::table) continue;
        (all == &own ? tables.here : tables.there)[{object.owner, object.name}] = definition.engine;
        if (definition.engine.empty())
          if (const auto opened = open_table(*server, {object.owner, object.name}); !opened) return opened.error();
      }
    found.merge(DefinitionCheck::between(own, other, here_->dialect().product()));
    return std::string{};
  }

  static Definitions definitions_in(const sql::Table& answer) {
    Definitions all;
    for (std::size_t row = 0; row < answer.rows.size(); ++row) {
      const auto kind = static_cast<DefinedObject::Kind>(parse_int<int>(answer.text(row, "kind")).value_or(0));
      all[{kind, answer.text(row, "owner"), answer.text(row, "name")}] = {answer.text(row, "sum"),
                                                                          answer.text(row, "engine")};
    }
    return all;
  }

  Result<void> run_on_both(const std::string& statement) {
    if (const auto done = here_->run(statement, Deadline::in(answer_timeout)); !done) return done;
    const auto done = there_->query(statement, Deadline::in(answer_timeout));
    return done ? Result<void>{} : done.error();
  }

  Result<void> connect_here() {
    if (here_) return {};
    refresh_accounts(settings_, call_.params());  // the password may have changed since this process started
    const Deadline deadline = Deadline::in(connect_timeout);
    auto local = LocalServer::connect(settings_, deadline);
    if (!local) return local.error();
    for (const std::string& statement : session_statements())
      if (const auto done = local->run(statement, deadline); !done) return done;
    // Reading a definition opens the table, and the server logs a TRUNCATE when it first opens one with ENGINE=MEMORY.
    if (const auto done = local->run("SET SESSION sql_log_bin=0", deadline); !done) return done;
    here_.emplace(std::move(*local));
    return {};
  }

  Result<void> connect_primary() {
    if (there_) return {};
    refresh_accounts(settings_, call_.params());
    const Deadline deadline = Deadline::in(connect_timeout);
    const auto replication = here_->replication(deadline);
    if (!replication) return replication.error();
    if (!*replication || !(*replication)->sql_running || (*replication)->io != IoThread::running)
      return Error{Errc::not_connected, "replication does not run"};
    const sql::Endpoint primary = settings_.peer((*replication)->host, (*replication)->port);
    auto remote = sql::Connection::open(primary, settings_.replication, deadline);
    if (!remote) return remote.error();
    const auto may = remote->query(
        "SELECT COUNT(*), SUBSTRING_INDEX(CURRENT_USER(), '@', -1) AS host FROM information_schema.USER_PRIVILEGES "
        "WHERE PRIVILEGE_TYPE = 'SELECT'",
        deadline);
    if (!may) return may.error();
    if (may->value() == "0")
      return Error{Errc::permission,
                   fmt::format("the replication account needs GRANT SELECT ON *.* TO {}@{} on the primary",
                               sql_identifier(settings_.replication.user), sql_identifier(may->text(0, "host")))};
    for (const std::string& statement : session_statements())
      if (const auto done = remote->query(statement, deadline); !done) return done.error();
    there_.emplace(std::move(*remote));
    return {};
  }

  static std::vector<ListedTable> tables_in(const sql::Table& answer) {
    std::vector<ListedTable> all;
    for (std::size_t row = 0; row < answer.rows.size(); ++row)
      all.push_back({.name = {answer.text(row, "s"), answer.text(row, "t")}, .engine = answer.text(row, "e")});
    std::ranges::sort(all, {}, &ListedTable::name);
    return all;
  }

  /// Returns whether the replica has applied everything that is on the primary now, or does so within a second. Table
  /// definitions are not part of a snapshot. So the primary's are read first, and the replica's only after this call
  /// returned true: an ALTER TABLE can delay the replica for an hour.
  Result<bool> catch_up(Deadline deadline) {
    const auto position = there_->query(logged_question(), deadline);
    return position ? reaches(position->value(), deadline) : position.error();
  }

  Result<bool> reaches(const std::string& position, Deadline deadline) {
    const auto reached = here_->ask(
        "SELECT " + fmt::format(fmt::runtime(here_->dialect()[Phrase::has_reached]), here_->quoted(position)),
        deadline);
    if (!reached) return reached.error();
    return reached->value() == "0";
  }

  Result<void> require_caught_up() {
    const auto caught_up = catch_up(Deadline::in(answer_timeout));
    if (!caught_up) return caught_up.error();
    return *caught_up ? Result<void>() : Error{Errc::timeout, "this replica is behind its primary"};
  }

  Result<void> list(Comparison& comparison) {
    if (const auto set = run_on_both(time_limit_statement(catalog_limit_s)); !set) return set;
    const auto there = there_->query(list_question(), Deadline::in(answer_timeout));
    if (!there) return there.error();
    if (const auto reached = require_caught_up(); !reached) return reached;
    const auto here = here_->ask(list_question(), Deadline::in(answer_timeout));
    if (!here) return here.error();
    std::vector<ListedTable> own = tables_in(*here);
    std::vector<ListedTable> other = tables_in(*there);
    TablesOfBoth tables;
    for (const ListedTable& each : own) tables.here[each.name] = each.engine;
    for (const ListedTable& each : other) tables.there[each.name] = each.engine;
    const auto strays = find_strays(tables);
    if (!strays) return strays.error();
    std::erase_if(other, [&](const ListedTable& each) { return strays->contains(each.name); });
    const auto steady =
        std::ranges::equal(own, other, {}, &ListedTable::name, &ListedTable::name) ? true : were_definitions_steady();
    if (!steady) return steady.error();
    shape_.reset();
    // With more tables than the primary, this is still a complete copy. The comparison of definitions names them.
    if (const auto more = *steady ? find_own_tables(tables) : std::set<ComparedTable>(); round_.primary_is_right())
      std::erase_if(own, [&](const ListedTable& each) { return more.contains(each.name); });
    // While tables come and go, one that a server lacks is noticed when it is read.
    if (!*steady)
      for (const ListedTable& each : other)
        if (!each.engine.empty() && !tables.here.contains(each.name)) own.push_back(each);
    comparison.listed(now(), own, *steady ? other : own);
    return run_on_both(time_limit_statement());
  }

  static std::vector<Column> columns_in(const sql::Table& answer) {
    std::vector<Column> all;
    for (std::size_t row = 0; row < answer.rows.size(); ++row)
      all.push_back({.name = answer.text(row, "n"),
                     .type = answer.text(row, "d"),
                     .charset = answer.text(row, "c"),
                     .computed = answer.text(row, "x") == "1"});
    return all;
  }

  /// Each release has its own names for some types and character sets.
  Result<bool> are_same_columns(const std::vector<Column>& own, const std::vector<Column>& other, Deadline deadline) {
    if (own == other || !std::ranges::equal(own, other, {}, &Column::name, &Column::name)) return own == other;
    const auto release = common_release(deadline);
    return release ? Result<bool>(release->empty()) : release.error();
  }

  /// Reads the table's definition into shape_. Match::equal: it is the same on both servers.
  Result<RangeEnded> learn_shape(const ComparedTable& table, Deadline deadline) {
    using Match = RangeEnded::Match;
    if (shape_ && shape_->name == table) return RangeEnded{};
    shape_.reset();
    const auto there = there_->query(columns_question(table), deadline);
    if (!there) return meaning_of(there.error(), *there_, table);
    const auto caught_up = catch_up(deadline);
    if (!caught_up) return caught_up.error();
    if (!*caught_up) return RangeEnded{.match = Match::apart};
    const auto here = here_->ask(columns_question(table), deadline);
    const auto key = here ? here_->ask(key_question(table), deadline) : here;
    if (!key) return meaning_of(key.error(), here_->connection(), table);
    const std::vector<Column> columns = columns_in(*here);
    if (there->rows.empty()) {  // the catalog also leaves out a table that cannot be opened
      const auto error = open_table(*there_, table);
      if (!error) return error.error();
      if (*error == 0) return RangeEnded{.match = Match::changed};
      return meaning_of({Error{Errc::invalid, ""}, *error}, *there_, table);  // the next list judges a missing one
    }
    const auto same = are_same_columns(columns, columns_in(*there), deadline);
    if (!same) return same.error();
    if (!*same) {
      const auto steady = were_definitions_steady();
      if (!steady) return steady.error();
      return *steady ? RangeEnded{.match = Match::different} : RangeEnded{.match = Match::apart, .why = unsteady};
    }
    std::vector<std::string> names;
    for (std::size_t row = 0; row < key->rows.size(); ++row) {
      if (!key->text(row, "part").empty()) break;  // a prefix of a column cannot delimit ranges
      names.push_back(key->text(row, "n"));
    }
    shape_ = shape_of(table, columns, names);
    shape_->is_primary_key = key->text(0, "i") == "PRIMARY";
    return RangeEnded{};
  }

  std::string logged_question() const { return fmt::format("SELECT {}", here_->dialect()[Phrase::logged]); }

  /// Begins a snapshot, and returns its position; nullopt: a commit at the same moment has made that uncertain.
  Result<std::optional<std::string>> take_snapshot(sql::Connection& server, Deadline deadline) {
    const std::string first(here_->dialect()[Phrase::before_snapshot]);
    const auto before = first.empty() ? sql::Table{} : server.query(first, deadline);
    if (!before) return before.error();
    const auto begun = server.query("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY", deadline);
    const auto position =
        begun ? server.query(std::string(here_->dialect()[Phrase::snapshot_position]), deadline) : begun;
    if (!position) return position.error();
    if (first.empty())
      return position_at(server,
                         {position->text(0, "Value"), parse_int<std::uint64_t>(position->text(1, "Value")).value_or(0)},
                         deadline);
    return before->value() == position->value() ? std::optional(position->value()) : std::nullopt;
  }

  /// Looks at the event after the place, because state_at() reads all of the file before it. Never list more: a second
  /// one can be large, and all commits would wait while the server sends it to a replica that has just been lost.
  Result<std::optional<std::string>> position_at(sql::Connection& server, const Coordinates& place, Deadline deadline) {
    const auto logged = server.query(logged_question(), deadline);
    if (!logged) return logged.error();
    const auto later = parse_gtids(logged->value());
    if (!later || place.position == 0) return Error{Errc::invalid, "the server does not report a snapshot's position"};
    const auto next = listed_events(server, "BINLOG", place, 1, deadline);  // needs BINLOG MONITOR
    if (next)
      if (const auto position = next->empty() ? later : position_before(next->front(), *later))
        return std::optional(to_string(*position));
    const auto state = state_at(server, place, deadline);
    if (!state) return state.error();
    return std::optional(to_string(position_of(state->list)));
  }

  /// Takes a snapshot on each server. True: both contain the same transactions.
  Result<bool> meet(Deadline deadline) {
    for (unsigned i = 0; i < attempts; ++i) {
      is_busy_ = i > 0;
      const auto position = take_snapshot(*there_, deadline);
      if (!position) return position.error();
      if (!*position) continue;
      if (const auto ended = here_->run("COMMIT", deadline); !ended) return ended.error();
      const auto reached = reaches(**position, deadline);
      if (!reached || !*reached) return reached;
      const auto own = take_snapshot(here_->connection(), deadline);
      if (!own) return own.error();
      if (*own && is_same_position(**position, **own)) return true;
    }
    return false;
  }

  static bool is_same_position(const std::string& one, const std::string& other) {
    const auto a = parse_history(one), b = parse_history(other);
    return a && b && contains(*a, *b) && contains(*b, *a);
  }

  /// Reads the log up to the primary's present position. Returns false if the replica is behind.
  Result<bool> read_primarys_writes(Deadline deadline) {
    const auto caught_up = catch_up(deadline);
    if (!caught_up || !*caught_up) return caught_up;
    const auto read = read_log(applied_);
    return read ? Result<bool>(true) : read.error();
  }

  /// Without snapshots, a difference counts only if the log has no write to the table around both queries.
  Result<RangeEnded> compare_between_writes(const Comparison::Range& range, const std::vector<std::string>& upto,
                                            Deadline deadline) {
    const RangeEnded apart{.match = RangeEnded::Match::apart};
    const std::uint64_t before = redefinitions_;
    auto read = read_primarys_writes(deadline);
    if (!read || !*read || redefinitions_ != before) return read ? Result<RangeEnded>(apart) : read.error();
    applied_.track(range.table);
    pause_for(between_reads, never);  // the primary shows a new row only after the replica has acknowledged it
    auto ended = compare_sums(range, upto, deadline);
    if (!ended || ended->match != RangeEnded::Match::different) return ended;
    read = read_primarys_writes(deadline);
    if (!read) return read.error();
    return *read && !applied_.may_have_changed_table() ? *ended : apart;
  }

  /// A sequence differs if the replica would hand out numbers again. The primary logs a write to it only at the end of
  /// the statement, so the replica may be behind while one runs that is older than the primary's answer.
  Result<RangeEnded> compare_sequence(const ComparedTable& sequence, Deadline deadline) {
    using Match = RangeEnded::Match;
    const auto there = there_->query(sequence_question(sequence), deadline);
    if (!there) return meaning_of(there.error(), *there_, sequence);
    const Time answered = boot_time();
    for (bool is_logged = false;; is_logged = true) {
      const auto caught_up = catch_up(deadline);
      if (!caught_up) return caught_up.error();
      if (!*caught_up) return RangeEnded{.match = Match::apart};
      const auto here = here_->ask(sequence_question(sequence, there->text(0, "x")), deadline);
      if (!here) return meaning_of(here.error(), here_->connection(), sequence);
      if (here->text(0, "n") == "1") return RangeEnded{};
      if (is_logged) return RangeEnded{.match = Match::different};
      pause_for(between_reads, never);
      // Without the privilege PROCESS, this fails, whereas the list of processes would only be empty.
      if (const auto allowed = there_->query("SELECT 1 FROM information_schema.INNODB_METRICS LIMIT 1", deadline);
          !allowed)
        return meaning_of(allowed.error(), *there_, sequence);
      const auto older = there_->query(
          fmt::format("SELECT 1 FROM {} WHERE INFO IS NOT NULL AND ID <> CONNECTION_ID() AND TIME_MS >= {}",
                      process_list, to_ms(boot_time() - answered)),
          deadline);
      if (!older) return older.error();
      if (!older->rows.empty()) return RangeEnded{.match = Match::apart};
    }
  }

  Result<RangeEnded> compare_sums(const Comparison::Range& range, const std::vector<std::string>& upto,
                                  Deadline deadline) {
    const ComparedTable& table = range.table;
    const std::string question = sum_question(*shape_, range.after, upto, here_->dialect()[Phrase::hash]);
    const Time begin = boot_time();
    const auto here = here_->ask(question, deadline);
    if (!here) return meaning_of(here.error(), here_->connection(), table, question);
    const Duration took = boot_time() - begin;
    const auto there = there_->query(question, deadline);
    // The replica has chosen the range, in which the primary can have any number of rows.
    if (const auto rows = parse_int<std::uint64_t>(here->text(0, "n"));
        rows && !there && match_of_error(there.error().number) == RangeEnded::Match::too_long)
      if (const auto more = there_->query(surplus_question(*shape_, range.after, upto, *rows), deadline);
          more && !more->rows.empty())
        return RangeEnded{.match = RangeEnded::Match::different};
    if (!there) return meaning_of(there.error(), *there_, table, question);
    const bool equal = here->text(0, "n") == there->text(0, "n") && here->text(0, "x") == there->text(0, "x");
    return RangeEnded{.match = equal ? RangeEnded::Match::equal : RangeEnded::Match::different, .took = took};
  }

  Result<void> compare(Comparison& comparison, const Comparison::Range& range) {
    const Time begin = boot_time();
    auto ended = inspect(range);
    // Release both snapshots immediately, even after an error.
    if (const auto left = run_on_both("COMMIT"); !left) return left;

    if (!ended) return ended.error();
    ended->work = boot_time() - begin;
    ended->is_busy = std::exchange(is_busy_, false);
    comparison.ended(now(), *ended);
    return {};
  }

  /// Returns the same error if it does not concern the table. `question` has failed while it read rows.
  Result<RangeEnded> meaning_of(const sql::Failure& error, const sql::Connection& server, const ComparedTable& table,
                                const std::string& question = {}) {
    using Match = RangeEnded::Match;
    if (!concerns_query(error, server)) return error;
    const Match match = match_of_error(error.number);
    if (match == Match::too_long) return RangeEnded{.match = match, .took = 2s, .whole = shape_ && shape_->key.empty()};
    shape_.reset();
    if (match == Match::failed)
      for (sql::Connection* const each : {&here_->connection(), &*there_})
        if (const auto opened = open_table(*each, table, says_damaged_files(error.number) ? question : ""); !opened)
          return opened.error();
    return RangeEnded{
        .match = match,
        .why = fmt::format("error {} on the {}", error.number, &server == &*there_ ? "primary" : "replica")};
  }

  Result<RangeEnded> inspect(Comparison::Range range) {
    using Match = RangeEnded::Match;
    const Deadline deadline = Deadline::in(answer_timeout);
    const auto known = learn_shape(range.table, deadline);
    if (!known || known->match != Match::equal) return known;
    if (range.reading == Reading::sequence) return compare_sequence(range.table, deadline);
    if (range.after.size() != shape_->key.size()) range.after.clear();  // the table has another key now
    const auto met = range.reading == Reading::snapshot ? meet(deadline) : catch_up(deadline);
    if (!met) return met.error();
    if (!*met) return RangeEnded{.match = Match::apart};
    std::vector<std::string> upto;
    if (!shape_->key.empty()) {
      const std::string question = bound_question(*shape_, range.after, range.rows);
      const auto bound = here_->ask(question, deadline);
      if (!bound) return meaning_of(bound.error(), here_->connection(), range.table, question);
      if (!bound->rows.empty()) {
        std::vector<std::string> cells;
        for (const auto& cell : bound->rows.front()) cells.push_back(cell.value_or(""));
        const auto literals = literals_of(*shape_, cells);
        if (!literals) return RangeEnded{.match = Match::failed, .why = "its key has an invalid value"};
        upto = *literals;
      }
    }
    auto ended = compare_sums(range, upto, deadline);
    if (ended && ended->match == Match::different && range.reading == Reading::present)
      ended = compare_between_writes(range, upto, deadline);
    if (ended) ended->upto = upto;
    return ended;
  }

  agents::Call& call_;
  Settings settings_;
  const OwnCopy own_{call_.paths(), call_.meta().resource()};
  ComparedMark mark_;
  Comparison round_;
  DataEvidence evidence_;
  StatementLog applied_{settings_, StatementLog::Source::binary_log, evidence_.cursor};
  StatementLog received_{settings_, StatementLog::Source::relay_log, evidence_.received};
  TableProof proof_;
  DefinitionCheck definitions_;
  bool are_definitions_due_ = true;              // at first, because a crash does not restore all of them
  std::uint64_t redefinitions_ = 0;              // counts the pages of the log with such a statement
  std::string redefined_;                        // the definitions that were equal, and no longer are
  std::map<ComparedTable, Time> damaged_since_;  // on this server, as far as this process knows
  std::string lost_table_;                       // see find_lost_table()
  bool doubts_definitions_ = false;              // the primary's may be damaged
  bool has_own_tables_ = false;                  // see find_own_tables()
  std::optional<GtidList> other_domains_;        // see watch_domains()
  bool has_judged_definitions_ = false;
  bool is_undone_ = false;  // a crash explains why they differ
  Time next_reopen_{}, next_record_{}, next_round_{}, next_pass_{}, next_definitions_{}, definitions_expire_{},
      next_applied_{}, next_domains_{};
  ComparisonState kept_;
  bool is_stored_ = true;
  bool is_busy_ = false;  // see RangeEnded
  std::int64_t kept_at_ = 0;
  std::optional<LocalServer> here_;
  std::optional<sql::Connection> there_;
  std::optional<TableShape> shape_;  // of the table being compared
};

}  // namespace

Result<ComparisonState> ComparedMark::state() const {
  const auto kept = text();
  if (!kept && kept.error().code != Errc::not_found) return kept.error();
  return kept ? parse_comparison(*kept) : ComparisonState{};
}

Result<void> ComparedMark::add_unproven(const TableSet& tables) const {
  if (tables.empty()) return {};
  auto kept = state();
  if (!kept) return kept.error();
  add_tables(kept->evidence.unproven, tables);
  if (tables.contains(after_crash)) kept->evidence.recovered_s = boot_time().time_since_epoch() / 1s;
  return set(to_text(*kept));
}

Result<void> handle_comparison(agents::Call& call, const Settings& settings, const ComparisonRole& role,
                               bool is_new_role) {
  const JobRunner jobs(call);
  if (!is_new_role && jobs.may_be_alive(Job::comparison)) return {};
  const auto child = jobs.start(Job::comparison, settings, [role](agents::Call& own, Settings& copy) {
    const auto kept = ComparedMark(copy).state();
    if (!kept) return 1;  // the helper reports that
    Comparer comparer(own, copy, *kept);
    return role.is_primary ? comparer.conclude() : comparer.run(role);
  });
  return child ? Result<void>{} : child.error();
}

Result<History> with_log_cursor(LocalServer& server, const Settings& settings, Deadline deadline,
                                const std::function<Result<History>()>& follow) {
  const ComparedMark mark(settings);
  const auto before = mark.state();
  if (!before) return before.error();
  if (!before->evidence.cursor.file.empty()) return follow();
  const auto end = end_of_log(server, deadline);
  if (!end) return end.error().code == Errc::not_found ? follow() : end.error();
  ComparisonState state = *before;
  state.evidence.cursor = *end;
  if (const auto stored = mark.set(to_text(state)); !stored) return stored.error();
  auto followed = follow();
  // A rollback resets the log. A cursor from before that costs a needless comparison.
  if (!followed && followed.error().code == errc::diverged) static_cast<void>(mark.set(to_text(*before)));
  return followed;
}

}  // namespace systole::mysql
