// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/follower_sql/follower_port.hpp"

#include <fmt/format.h>
#include <signal.h>

#include "agents/mysql/backup/store.hpp"
#include "agents/mysql/follower_sql/remotes.hpp"
#include "agents/mysql/follower_sql/tables.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration follower_poll = 200ms;

class SqlFollowerPort : public FollowerPort {
 public:
  SqlFollowerPort(Dialogue& own, SourceTables& tables, const Settings& settings, const Dialect& dialect)
      : own_(own), tables_(tables), settings_(settings), dialect_(dialect) {}

  Duration time() override { return std::chrono::system_clock::now().time_since_epoch(); }

  void reset() override {
    source_.reset();
    error_ = {};
    is_in_transaction_ = false;
    prepare_for_copies(own_);
  }

  Result<std::string> copy() override {
    if (!connect()) return error_.result().error();
    tables_.remove(StepList::queue);
    drop_schemas(own_);
    const auto read = [&](Snapshot& snapshot) {
      copy_snapshot(snapshot, source_->version, own_, [&] { static_cast<void>(copy_accounts()); });
    };
    const SourcePosition position = source_->with_snapshot(read);
    tables_.remove(StepList::opening);  // so that the rights to read the views are granted, too
    return error_.result(to_string(position));
  }

  Result<bool> copy_accounts() override {
    if (!connect()) return error_.result().error();
    Dialogue& source = source_->session;
    const auto closures = [&] { return access_.is_cluster ? closures_of(source) : std::string(); };
    const auto before = closures();
    if (!before) return error_.result(false);
    AccountSteps wanted = account_steps(source, settings_);
    std::ranges::move(event_steps(source, access_.kind(), settings_.product), std::back_inserter(wanted.opening));
    if (closures() != before) return error_.result(false);
    copy_time_zones(source, own_);  // a change of any system table leads here
    const ServerVariables missing = missing_settings(variables_of(source), variables_of(own_), settings_.product);
    if (missing.contains("partial_revokes"))  // the same grants would give other rights
      error_.note({Errc::invalid, "set partial_revokes as on the source, with 'systole config set'"});
    store_accounts(std::move(wanted));
    tables_.remove(StepList::settings);
    for (const auto& [name, value] : missing) tables_.add(StepList::settings, {.text = value, .schema = name});
    for (const RefusedStep& each : run_in_any_order(own_, tables_.read(StepList::accounts)))
      error_.note({Errc::invalid, each.why.what});
    tables_.remove(StepList::accounts);
    return error_.result(true);
  }

  Result<Checksums> begin_round(const std::string& position, bool with_checksums) override {
    if (!connect()) return error_.result().error();
    Checksums sums;
    end_ = with_checksums ? source_->with_snapshot([&](Snapshot& all) { sums = checksums_of(all); })
                          : source_->committed();
    source_->seek(position);
    return error_.result(std::move(sums));
  }

  Result<ReplaySteps> receive() override { return error_.result(source_->read_log(end_)); }

  Result<bool> report(const FollowState& state) override {
    if (state.stage == FollowStage::open && settings_.source_secret.empty()) return true;
    if (!connect()) return error_.result(false);
    return error_.result(access_.is_cluster ? report_to_cluster(source_->session, access_.account.user, state)
                                            : source_->is_read_only());
  }

  Result<void> change(const ReplayStep& step) override {
    if (step.context != format_) {
      own_.ask(step.context);
      own_.ask("SET @unused = 0 /*!80000 , gtid_next = AUTOMATIC */");
      format_ = error_.is_set() ? "" : step.context;
    }
    begin_transaction();
    if (const auto done = own_.attempt(step.text); !done) refuse(done.error());
    return error_.result();
  }

  Result<void> enqueue(const ReplayStep& step) override {
    begin_transaction();
    tables_.add(StepList::queue, step);
    return error_.result();
  }

  Result<ReplaySteps> queued(std::uint64_t after) override {
    return error_.result(tables_.read(StepList::queue, after, 32));
  }

  Result<void> commit(const FollowState& state, std::uint64_t dequeued) override {
    if (dequeued != 0) begin_transaction();
    if (dequeued != 0) tables_.remove(StepList::queue, dequeued);
    tables_.store_progress(state);
    end_transaction();
    return error_.result();
  }

  /// No other process has the same origin, so a failover cannot give two transactions the same GTID.
  Result<std::string> unused_gtid() override {
    if (origin_.empty())
      origin_ = own_.ask("SELECT /*M! CONCAT(@@gtid_domain_id, '-', 1 | CRC32( */ UUID() /*M! )) */").value();
    if (settings_.traits().has_gtid_sets) return error_.result(fmt::format("{}:{}", origin_, ++definitions_));
    std::uint64_t last = 0;
    for (const Gtid& each : history().list)
      if (origin_.starts_with(fmt::format("{}-", each.domain))) last = std::max(last, each.sequence);
    return error_.result(fmt::format("{}-{}", origin_, last + 1));
  }

  Result<void> define(const ReplayStep& step, const std::string& gtid) override {
    may_lack_transactions_ |= lower(step.text).contains("engine");
    const auto done = run_step(own_, step, gtid_from(gtid));
    // MariaDB also logs a DROP of tables that it has not found, and a RENAME of temporary ones.
    std::string_view text = step.text;
    const unsigned no_such_table = lower(take_sql_token(text)) == "rename" ? 1146 : 1051;
    if (!done && step.kind != ReplayStep::Kind::attempt && done.error().number != no_such_table) refuse(done.error());
    return error_.result();
  }

  Result<bool> exists(const std::string& gtid) override {
    return error_.result(!first_lost(gtid_from(gtid), history()));
  }

  Result<Checksums> checksums() override {
    Snapshot all{own_};
    return error_.result(checksums_of(all));
  }

  Result<std::string> open() override {
    constexpr std::array<unsigned, 3> object_is_gone{1146, 1305, 1054};  // a privilege outlasts its object
    std::vector<std::string> refused;
    for (const StepList list : {StepList::accounts, StepList::opening})
      for (const RefusedStep& each : run_in_any_order(own_, tables_.read(list)))
        if (std::ranges::count(object_is_gone, each.why.number) == 0) refused.push_back(each.why.what);
    end_client_sessions(own_, settings_, true);  // only new ones get the privileges
    return error_.result(join(refused, "; "));
  }

 private:
  bool connect() {
    if (source_) return true;
    if (settings_.source_secret.empty()) error_.note(restored_before_cutover());
    if (error_.is_set()) return false;
    const std::string last = access_.hosts.empty() ? "" : access_.hosts.front();
    access_ = tables_.access(settings_);
    std::stable_partition(access_.hosts.begin(), access_.hosts.end(),
                          [&](const std::string& host) { return host == last; });
    if (auto found = SourceServer::connect(access_, settings_.product, error_))
      source_.emplace(std::move(*found));
    else
      error_.note(found.error());
    // Those of a node that has lost power may still hold locks. An active one can be that of a command.
    if (source_) end_sessions_of(source_->session, access_.account.user, 2s);
    return source_.has_value();
  }

  /// The first step of the opening has a digest of all lists, because unchanged accounts must not be made again.
  void store_accounts(AccountSteps wanted) {
    Digest digest;
    for (const ReplaySteps* const list : {&wanted.creation, &wanted.opening})
      for (const ReplayStep& step : *list) digest.add(step.context).add(step.text);
    wanted.opening.insert(wanted.opening.begin(), ReplayStep{.text = fmt::format("DO '{}'", digest.finish())});
    if (const auto known = tables_.read(StepList::opening, 0, 1);
        !known.empty() && known[0].text == wanted.opening[0].text)
      return;
    begin_transaction();
    // Readers notice when their account is made again, so only those are dropped that have changed.
    ReplaySteps dropped = tables_.read(StepList::accounts), earlier = tables_.read(StepList::removal);
    std::erase_if(dropped, [](const ReplayStep& step) {
      return !step.text.starts_with("DROP ") && !step.text.starts_with("REVOKE ");
    });
    std::ranges::sort(wanted.removal, {}, &ReplayStep::text);
    std::ranges::set_symmetric_difference(earlier, wanted.removal, std::back_inserter(dropped), {}, &ReplayStep::text,
                                          &ReplayStep::text);
    tables_.remove(StepList::accounts);
    for (const ReplaySteps& steps : {dropped, wanted.creation})
      for (const ReplayStep& step : steps) tables_.add(StepList::accounts, step);
    for (const auto& [list, steps] :
         {std::pair(StepList::removal, wanted.removal), {StepList::opening, wanted.opening}}) {
      tables_.remove(list);
      for (const ReplayStep& step : steps)
        tables_.add(list, {step.kind, with_present_privileges(step.text), step.context, step.schema});
    }
    end_transaction();
  }

  std::string with_present_privileges(std::string text) const {
    constexpr std::string_view removed = "SET_USER_ID";
    if (const auto at = text.find(removed); text.starts_with("GRANT ") && at < text.find('`'))
      text.replace(at, removed.size(), dialect_[Phrase::any_definer]);
    return text;
  }

  void begin_transaction() {
    if (std::exchange(is_in_transaction_, true)) return;
    if (may_lack_transactions_) make_transactional(own_);
    may_lack_transactions_ &= error_.is_set();
    own_.ask("SET time_zone = DEFAULT");  // MySQL computes generated columns again
    own_.ask("BEGIN");
  }

  void end_transaction() {
    if (std::exchange(is_in_transaction_, false)) own_.ask("COMMIT");
    own_.ask("SET timestamp = DEFAULT, time_zone = '+00:00'");  // rows leave their time in the session
  }

  void refuse(const Error& why) { error_.note({errc::diverged, "a transaction cannot be applied: " + why.what}); }

  History gtid_from(const std::string& text) {
    const History found = parse_history(text).value_or(History());
    if (found.empty()) error_.note({Errc::corrupt, fmt::format("'{}' is not a valid GTID", text)});
    return found;
  }

  History history() { return gtid_from(own_.ask(std::string(dialect_[Phrase::log_position])).text(0, "state")); }

  Dialogue& own_;
  FirstError& error_ = own_.error;
  SourceTables& tables_;
  const Settings& settings_;
  const Dialect dialect_;
  SourceAccess access_;
  std::optional<SourceServer> source_;
  SourcePosition end_;  // of the round
  std::string format_, origin_;
  std::uint64_t definitions_ = 0;
  bool is_in_transaction_ = false, may_lack_transactions_ = true;
};

/// A changed row is larger as an event than in any statement of the source.
Result<sql::Connection> connect_for_large_rows(const Settings& settings) {
  auto session = connect_to_primary(settings);
  if (!session) return session;
  sql::Connection first = std::move(*session);
  const auto done =
      with_largest_packets(first, Deadline::in(2 * short_statement), [&] { session = connect_to_primary(settings); });
  return done ? std::move(session) : done.error();
}

}  // namespace

Error run_follower(const Settings& settings) {
  auto connection = connect_for_large_rows(settings);
  const auto dialect = connection ? dialect_of(*connection, Deadline::in(short_statement)) : connection.error();
  const auto user = dialect ? Owner(settings).user() : dialect.error();
  if (!user) return user.error();
  if (!become_user(*user)) return errno_error("cannot become the server's user");
  ::signal(SIGPIPE, SIG_IGN);
  FirstError error;
  Dialogue own{std::move(*connection), error, long_statement};
  // The session of an earlier process may still be running a statement.
  take_turn(own, own.ask(follower_lock_question).value());
  prepare_for_copies(own);
  SourceTables tables(own);
  SqlFollowerPort port(own, tables, settings, *dialect);
  for (Follower follower(tables, port, settings.reseed == CopyPolicy::automatic);; pause_for(follower_poll, never))
    if (const auto polled = follower.poll(); !polled) return polled.error();
}

}  // namespace systole::mysql
