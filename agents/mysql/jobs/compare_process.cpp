// SPDX-License-Identifier: GPL-2.0-or-later
// Both servers are read at the same position without locks and without delaying the applier, because each server
// reports the exact position of its snapshot. The replica takes a snapshot as soon as it has applied everything in the
// primary's. If it has applied more by then, both servers take new ones, which costs a millisecond. Engines without
// snapshots are read between two writes.
#include "agents/mysql/jobs/compare_process.hpp"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <ctime>

#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/protocol/takeover.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

constexpr Duration connect_timeout = 15s, answer_timeout = 30s, nap = 500ms;
constexpr unsigned attempts = 30;
constexpr std::int64_t keep_every_s = 5;

class Comparer {
 public:
  Comparer(agents::Call& call, const Settings& settings)
      : call_(call), settings_(settings), mark_(settings), comparison_(mark_.state()) {}

  int run() {
    ::setpriority(PRIO_PROCESS, 0, 19);
    for (;;) {
      const auto done = take_step();
      if (!done) {
        here_.reset();
        there_.reset();
        if (done.error().what != comparison_.state().obstacle)
          call_.log().info("the databases cannot be compared now: {}", done.error().what);
        comparison_.hindered(done.error().what);
      }
      keep();
      if (!comparison_.difference().empty()) return report_difference();
      rest();
    }
  }

 private:
  static std::int64_t now() { return std::time(nullptr); }

  int report_difference() {
    std::string difference = comparison_.difference();
    const bool undecided = !comparison_.primary_is_right();
    if (undecided)
      difference =
          fmt::format("{}, because the primary has changed since they were equal: {}", either_may_be_right, difference);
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

  void rest() {
    const bool idle = std::holds_alternative<Comparison::Rest>(comparison_.next(now()));
    if (idle) {  // do not keep connections open for hours
      here_.reset();
      there_.reset();
    }
    pause_for(idle ? nap * 10 : comparison_.pause(), never);
  }

  void keep() {
    const ComparisonState& state = comparison_.state();
    const bool due = now() >= kept_at_ + keep_every_s || state.finished != kept_.finished;
    if (!due || state == kept_) return;
    kept_ = state;
    kept_at_ = now();
    const std::string text = to_text(state);
    if (const auto written = mark_.set(text); !written) call_.log().info("{}", written.error().what);
    change_state(call_, [&](State& all) { all.comparison = text; });
  }

  Result<void> take_step() {
    if (const auto record = own_.read()) comparison_.under(record->epoch);
    const Comparison::Task task = comparison_.next(now());
    if (std::holds_alternative<Comparison::Rest>(task)) return {};
    if (const auto connected = connect(); !connected) return connected;
    if (const auto* const range = std::get_if<Comparison::Range>(&task)) return compare(*range);
    return list();
  }

  Result<void> connect() {
    if (here_ && there_) return {};
    refresh_accounts(settings_, call_.params());  // the password may have changed since this process started
    const Deadline deadline = Deadline::in(connect_timeout);
    auto local = LocalServer::connect(settings_, deadline);
    if (!local) return local.error();
    const auto replication = local->replication(deadline);
    if (!replication) return replication.error();
    if (!*replication || !(*replication)->sql_running || (*replication)->io != IoThread::running)
      return Error{Errc::not_connected, "replication does not run"};
    const sql::Endpoint primary = settings_.peer((*replication)->host, (*replication)->port);
    auto remote = sql::Connection::open(primary, settings_.replication, deadline);
    if (!remote) return remote.error();
    const auto may = remote->query(
        "SELECT COUNT(*) FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'SELECT'", deadline);
    if (!may) return may.error();
    if (may->value() == "0")
      return Error{Errc::permission,
                   fmt::format("user '{}' cannot read tables on the primary: grant it SELECT ON *.* there",
                               settings_.replication.user)};
    for (const std::string& statement : session_statements()) {
      if (const auto done = local->run(statement, deadline); !done) return done;
      if (const auto done = remote->query(statement, deadline); !done) return done.error();
    }
    here_.emplace(std::move(*local));
    there_.emplace(std::move(*remote));
    return {};
  }

  static std::vector<ListedTable> tables_in(const sql::Table& answer) {
    std::vector<ListedTable> all;
    for (std::size_t row = 0; row < answer.rows.size(); ++row)
      all.push_back({.name = {answer.text(row, "s"), answer.text(row, "t")}, .engine = answer.text(row, "e")});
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

  Result<void> list() {
    const Deadline deadline = Deadline::in(answer_timeout);
    const auto there = there_->query(list_question(), deadline);
    if (!there) return there.error();
    const auto caught_up = catch_up(deadline);
    if (!caught_up) return caught_up.error();
    if (!*caught_up) return Error{Errc::timeout, "this replica is behind its primary"};
    const auto here = here_->ask(list_question(), deadline);
    if (!here) return here.error();
    shape_.reset();
    comparison_.listed(now(), tables_in(*here), tables_in(*there));
    return {};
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

  /// Reads the table's definition into shape_. Match::equal: it is the same on both servers.
  Result<RangeEnded::Match> learn_shape(const ComparedTable& table, Deadline deadline) {
    using Match = RangeEnded::Match;
    if (shape_ && shape_->name == table) return Match::equal;
    const auto there = there_->query(columns_question(table), deadline);
    if (!there) return there.error();
    const auto caught_up = catch_up(deadline);
    if (!caught_up) return caught_up.error();
    if (!*caught_up) return Match::apart;
    const auto here = here_->ask(columns_question(table), deadline);
    if (!here) return here.error();
    const auto key = here_->ask(key_question(table), deadline);
    if (!key) return key.error();
    const std::vector<Column> columns = columns_in(*here);
    if (columns != columns_in(*there)) return Match::different;
    std::vector<std::string> names;
    for (std::size_t row = 0; row < key->rows.size(); ++row) {
      names.push_back(key->text(row, "n"));
      if (!key->text(row, "part").empty()) names.emplace_back();  // a prefix of a column cannot delimit ranges
    }
    shape_ = shape_of(table, columns, names);
    return Match::equal;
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
    return first.empty() || before->value() == position->value() ? std::optional(position->value()) : std::nullopt;
  }

  /// Takes a snapshot on each server. True: both contain the same transactions.
  Result<bool> meet(Deadline deadline) {
    for (unsigned i = 0; i < attempts; ++i) {
      const auto position = take_snapshot(*there_, deadline);
      if (!position) return position.error();
      if (!*position) continue;
      if (const auto ended = here_->run("COMMIT", deadline); !ended) return ended.error();
      const auto reached = reaches(**position, deadline);
      if (!reached || !*reached) return reached;
      const auto own = take_snapshot(here_->connection(), deadline);
      if (!own) return own.error();
      if (!*own || !is_same_position(**position, **own)) continue;
      met_at_ = **position;
      return true;
    }
    return false;
  }

  static bool is_same_position(const std::string& one, const std::string& other) {
    const auto a = parse_history(one), b = parse_history(other);
    return a && b && contains(*a, *b) && contains(*b, *a);
  }

  /// Whether both servers are still at the position of their snapshots, so that a query of the present rows has
  /// returned the rows at that position.
  Result<bool> stood_still(Deadline deadline) {
    const std::string question = logged_question();
    const auto here = here_->ask(question, deadline);
    if (!here) return here.error();
    const auto there = there_->query(question, deadline);
    if (!there) return there.error();
    return is_same_position(here->value(), met_at_) && is_same_position(there->value(), met_at_);
  }

  Result<void> compare(const Comparison::Range& range) {
    const Time begin = boot_time();
    auto ended = inspect(range);
    // Release both snapshots immediately, even after an error.
    for (const Result<void>& left : {here_->run("COMMIT", Deadline::in(answer_timeout)), leave_primary()})
      if (!left) return left;

    if (!ended) return ended.error();
    ended->work = boot_time() - begin;
    comparison_.ended(now(), *ended);
    return {};
  }

  /// Returns the same error if it does not concern the table.
  Result<RangeEnded> meaning_of(const sql::Failure& error) {
    using Match = RangeEnded::Match;
    const bool whole = shape_ && shape_->key.empty();
    constexpr unsigned er_statement_timeout = 1969, er_query_timeout = 3024;
    constexpr std::array<unsigned, 3> redefined{1412, 1054, 1176};  // the table, a column, a key
    if (error.number == er_statement_timeout || error.number == er_query_timeout)
      return RangeEnded{.match = Match::too_long, .took = 2s, .whole = whole};
    if (!error.is_missing_table() && std::ranges::count(redefined, error.number) == 0) return error;
    shape_.reset();
    return RangeEnded{.match = Match::changed};
  }

  Result<void> leave_primary() {
    const auto left = there_->query("COMMIT", Deadline::in(answer_timeout));
    return left ? Result<void>{} : left.error();
  }

  Result<RangeEnded> inspect(const Comparison::Range& range) {
    using Match = RangeEnded::Match;
    const Deadline deadline = Deadline::in(answer_timeout);
    const auto known = learn_shape(range.table, deadline);
    if (!known) return known.error();
    if (*known != Match::equal) return RangeEnded{.match = *known};
    const auto met = meet(deadline);
    if (!met) return met.error();
    if (!*met) return RangeEnded{.match = Match::apart};
    std::vector<std::string> upto;
    if (!shape_->key.empty()) {
      const auto bound = here_->ask(bound_question(*shape_, range.after, range.rows), deadline);
      if (!bound) return meaning_of(bound.error());
      if (!bound->rows.empty()) {
        std::vector<std::string> cells;
        for (const auto& cell : bound->rows.front()) cells.push_back(cell.value_or(""));
        const auto literals = literals_of(*shape_, cells);
        if (!literals)
          return Error{Errc::invalid, fmt::format("the file with the state of the comparison has an invalid key for {}",
                                                  range.table.words())};
        upto = *literals;
      }
    }
    const std::string question = sum_question(*shape_, range.after, upto, here_->dialect()[Phrase::hash]);
    const Time begin = boot_time();
    const auto here = here_->ask(question, deadline);
    if (!here) return meaning_of(here.error());
    const Duration took = boot_time() - begin;
    const auto there = there_->query(question, deadline);
    if (!there) return meaning_of(there.error());
    if (range.reading == Reading::present) {
      const auto stood = stood_still(deadline);
      if (!stood) return stood.error();
      if (!*stood) return RangeEnded{.match = Match::apart};
    }
    const bool equal = here->text(0, "n") == there->text(0, "n") && here->text(0, "x") == there->text(0, "x");
    return RangeEnded{
        .match = equal ? Match::equal : Match::different, .upto = upto, .took = took, .whole = shape_->key.empty()};
  }

  agents::Call& call_;
  Settings settings_;
  const OwnCopy own_{call_.paths(), call_.meta().resource()};
  ComparedMark mark_;
  Comparison comparison_;
  ComparisonState kept_;
  std::int64_t kept_at_ = 0;
  std::optional<LocalServer> here_;
  std::optional<sql::Connection> there_;
  std::optional<TableShape> shape_;  // of the table being compared
  std::string met_at_;               // the position of both snapshots
};

}  // namespace

ComparisonState ComparedMark::state() const {
  const auto kept = text();
  return kept ? parse_comparison(*kept) : ComparisonState{};
}

Result<void> handle_comparison(agents::Call& call, const Settings& settings) {
  const JobRunner jobs(call);
  if (jobs.may_be_alive(Job::comparison)) return {};
  const auto child = jobs.start(Job::comparison, settings,
                                [](agents::Call& own, Settings& copy) { return Comparer(own, copy).run(); });
  return child ? Result<void>{} : child.error();
}

}  // namespace systole::mysql
