// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/lost_tables.hpp"

namespace systole::mysql {
namespace {

Result<History> as_history(Result<GtidList> list) {
  if (!list) return list.error();
  return History(std::move(*list));
}

class MariadbFlavor final : public Flavor {
 public:
  Result<void> prepare(const Preparation& what, Deadline, Log&) const override {
    return remove_unflushed_settings(what.settings);  // its own crash recovery removes unacknowledged transactions
  }

  Result<void> check_recovery(LocalServer& server, const Settings& settings, bool is_replica,
                              Deadline deadline) const override {
    return mysql::check_recovery(server, settings, is_replica, deadline);
  }

  Result<void> adopt_copy(LocalServer& server, const GtidList& state, Deadline deadline) const override {
    for (const std::string& statement :
         {std::string("RESET MASTER"), "SET GLOBAL gtid_slave_pos=" + server.quoted(to_string(position_of(state))),
          "SET GLOBAL gtid_binlog_state=" + server.quoted(to_string(state))})
      if (auto done = server.run(statement, deadline); !done) return done;
    return {};
  }

  Result<void> prepare_shutdown(const Settings&, Deadline) const override { return {}; }
  bool acknowledges_at_shutdown() const override { return false; }

  Result<History> history(LocalServer& server, const Settings& settings, Deadline deadline) const override {
    return as_history(history_here(server, settings, deadline));
  }

  Result<History> drain(LocalServer& server, const Settings& settings, Deadline deadline) const override {
    return as_history(drain_received(server, settings, deadline));
  }

  Result<void> stop_replication(LocalServer& server, Deadline deadline) const override {
    return server.run(Phrase::stop_both, deadline);
  }

  Result<History> follow(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                         const Route& route, const ReceiptPlace& receipts, const MayAcknowledge& acknowledges,
                         Deadline deadline, Log& log) const override {
    return as_history(mysql::follow(server, settings, primary, receipts, acknowledges, deadline, log, route));
  }

  Result<ErrantTransactions> errant_in(std::span<const LogFile> files, const History& primary,
                                       bool are_relay_logs) const override {
    return are_relay_logs ? scan_received(files, primary.list) : find_errant(files, primary.list);
  }

  Result<Relation> relation_to(LocalServer& server, const Settings& settings, const PrimaryAddress& primary,
                               Deadline deadline) const override {
    return mysql::relation_to(server, settings, primary, deadline);
  }

  Result<RejoinOutcome> rejoin(const Settings& settings, const PrimaryAddress& primary, Rejoin::Outputs outputs,
                               Deadline deadline, Log& log) const override {
    return Rejoin(settings, std::move(outputs), log).run(primary, deadline);
  }
};

}  // namespace

const Flavor& mariadb_flavor() {
  static const MariadbFlavor flavor;
  return flavor;
}

}  // namespace systole::mysql
