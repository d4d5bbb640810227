// SPDX-License-Identifier: GPL-2.0-or-later
// What a replication error means. The server's error number, and its text if a number has several meanings, give a
// class. Pure.
//
// The first question is always whether the data can be trusted. The data of a replica that cannot reach its primary is
// old but correct, and the replica may become the next primary. If its rows differ from the primary's, the data is
// wrong, and a new start would either fail at the same transaction or hide the difference.
#pragma once

#include <string_view>

namespace systole::mysql_replication {

enum class Thread { receiver, applier };  // the server calls them IO thread and SQL thread

enum class ErrorClass {
  none,
  connection,      // the primary cannot be reached, or has no free connection
  credentials,     // the primary refuses the replication account
  purged,          // the primary has deleted binary logs that are needed here
  diverged,        // this server has transactions that the primary never had
  primary_log,     // the primary cannot read its own binary log
  same_server_id,  // two servers have the same server_id
  duplicate_row,   // the row to be inserted exists already
  missing_row,     // the row to be updated or deleted does not exist
  out_of_order,    // a GTID is not higher than the last one: a client wrote here
  schema,          // a table or column differs from the primary's
  interrupted,     // lock wait, deadlock or time limit: the transaction may succeed next time
  disk_full,
  relay_log,  // the relay log cannot be read
  unknown,
};

ErrorClass classify(Thread thread, unsigned number, std::string_view text);

/// Returns whether the data is correct, though perhaps old: it may be read, and the server may be promoted.
bool data_is_right(Thread thread, ErrorClass found);

std::string_view to_string(ErrorClass found);
/// Returns a sentence that explains the error and says what helps; "" for none.
std::string_view advice(ErrorClass found);

}  // namespace systole::mysql_replication
