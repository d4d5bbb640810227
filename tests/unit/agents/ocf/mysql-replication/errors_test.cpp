// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how errors of the server are classified. Unless noted, the messages are those of MariaDB 10.11.
#include "agents/ocf/mysql-replication/errors.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace systole::mysql_replication {
namespace {

struct Row {
  Thread thread;
  unsigned number;
  const char* text;
  ErrorClass found;
  bool right;
};

constexpr const char* not_there =
    "Got fatal error 1236 from master when reading data from binary log: 'Error: connecting slave requested to start "
    "from GTID 0-131-4, which is not in the master's binlog. Since the master's binlog contains GTIDs with higher "
    "sequence numbers, it probably means that the slave has diverged due to executing extra erroneous transactions'";
constexpr const char* too_old =
    "Got fatal error 1236 from master when reading data from binary log: 'Could not find GTID state requested by slave "
    "in any binlog files. Probably the slave state is too old and required binlog files have been purged.'";
constexpr const char* equal_ids =
    "Fatal error: The slave I/O thread stops because master and slave have equal MySQL server ids";

std::vector<Row> rows() {
  using enum ErrorClass;
  const Thread io = Thread::receiver, sql = Thread::applier;
  return {
      {io, 0, "", none, true},
      {io, 2003, "error connecting to master", connection, true},
      {io, 2013, "Lost connection", connection, true},
      {io, 2005, "Unknown host", connection, true},
      {io, 1040, "Too many connections", connection, true},
      {io, 1129, "Host is blocked", connection, true},
      {io, 1218, "Error connecting to master", connection, true},
      {io, 1045, "Access denied", credentials, true},
      {io, 1130, "Host is not allowed", credentials, true},
      {io, 1236, not_there, diverged, false},
      {io, 1236, too_old, purged, false},
      {io, 1236, "Could not find first log file name in binary log index file", purged, false},
      {io, 1236, "binlog truncated in the middle of event", primary_log, true},
      {io, 1236, "A slave with the same server_uuid/server_id as this slave", same_server_id, true},
      {io, 1236, "something new", unknown, true},
      // Messages of MySQL 8. They were written by hand, according to its manual and to published examples.
      {io, 13114,
       "Got fatal error 1236 from source when reading data from binary log: 'Replica has more GTIDs than the source "
       "has, using the source's SERVER_UUID.'",
       diverged, false},
      {io, 13114,
       "Got fatal error 1236 from source when reading data from binary log: 'Cannot replicate because the source "
       "purged "
       "required binary logs.'",
       purged, false},
      {io, 13117, "Fatal error: The replica I/O thread stops because source and replica have equal MySQL server UUIDs",
       same_server_id, true},
      {sql, 13121, "Relay log read failure: Could not parse relay log event entry", relay_log, true},
      {io, 1593, equal_ids, same_server_id, true},
      {io, 1593, "Fatal error: something else", unknown, true},
      {io, 1595, "Relay log write failure", relay_log, true},
      {io, 31'337, "?", unknown, true},
      {sql, 1062, "Duplicate entry", duplicate_row, false},
      {sql, 1032, "Can't find record", missing_row, false},
      {sql, 1452, "foreign key", missing_row, false},
      {sql, 1950, "out-of-order", out_of_order, false},
      {sql, 1146, "Table doesn't exist", schema, false},
      {sql, 1054, "Unknown column", schema, false},
      {sql, 1677, "cannot be converted", schema, false},
      {sql, 1205, "Lock wait timeout", interrupted, true},
      {sql, 1213, "Deadlock", interrupted, true},
      {sql, 1114, "The table is full", disk_full, true},
      {sql, 1030, "Got error 168 (Errcode: 28 \"No space left on device\")", disk_full, true},
      {sql, 1594, "Relay log read failure", relay_log, true},
      {sql, 31'337, "?", unknown, false},
      // Error numbers of the receiver have no meaning for the applier.
      {sql, 2003, "?", unknown, false},
  };
}

TEST(Errors, have_a_class_that_says_whether_the_data_is_right) {
  for (const Row& row : rows()) {
    const ErrorClass found = classify(row.thread, row.number, row.text);
    EXPECT_EQ(to_string(found), to_string(row.found)) << row.number << " " << row.text;
    EXPECT_EQ(data_is_right(row.thread, found), row.right) << row.number << " " << row.text;
    EXPECT_EQ(advice(found).empty(), row.number == 0);
  }
}

}  // namespace
}  // namespace systole::mysql_replication
