// SPDX-License-Identifier: GPL-2.0-or-later
// The format is described in agents/mysql/binlog/log_events.hpp.
#include <fmt/format.h>

#include <cstring>
#include <span>

#include "agents/mysql/binlog/log_events.hpp"
#include "tests/sim/agent/machine.hpp"

namespace systole::sim_database {
namespace {

std::string little_endian(std::uint64_t value, unsigned bytes) {
  std::string all;
  for (; bytes > 0; --bytes, value >>= 8) all += static_cast<char>(value);
  return all;
}

std::string event(mysql::LogEventType type, std::uint32_t server, const std::string& body) {
  constexpr std::size_t header_bytes = 19, checksum_bytes = 4;
  return little_endian(1, 4) + static_cast<char>(type) + little_endian(server, 4) +
         little_endian(header_bytes + body.size() + checksum_bytes, 4) + little_endian(0, 6) + body +
         little_endian(0, checksum_bytes);
}

std::string events_of(const Trx& trx) {
  using namespace mysql;
  using namespace std::string_literals;
  const bool is_statement = trx.kind == Trx::Kind::definition;
  const std::string gtid =
      event(event_gtid, trx.server, little_endian(trx.seq, 8) + little_endian(0, 4) + little_endian(is_statement, 1));
  if (is_statement)
    return gtid + event(event_query, trx.server, little_endian(0, 14) + "ALTER TABLE shop.orders FORCE");
  const std::string table_id = little_endian(1, 8);
  return gtid + event(event_table_map, trx.server, table_id + "\4shop\0\6orders\0"s) +
         event(event_write_rows, trx.server, table_id + "\1\1") +
         event(event_xid, trx.server, little_endian(trx.id, 8));
}

}  // namespace

std::string log_file_of(const std::vector<Trx>& transactions) {
  std::string bytes =
      "\376bin" + event(mysql::event_format, 0, "\1") + event(mysql::event_gtid_list, 0, little_endian(0, 4));
  for (const Trx& trx : transactions) bytes += events_of(trx);
  return bytes;
}

std::vector<Trx> binary_log_of(const Server& server, const Machine& machine) {
  std::vector<Trx> all(server.log.begin() + static_cast<std::ptrdiff_t>(server.log_begin), server.log.end());
  all.insert(all.end(), machine.data.undone.begin(), machine.data.undone.end());
  return all;
}

std::vector<Trx> relay_log_of(const Server& server) {
  return {server.relay.begin() + (server.relay_damaged && server.relay.size() > 1 ? 1 : 0), server.relay.end()};
}

std::string flashback_of(const std::string& log_file) {
  const auto statement = [](std::uint64_t id) { return fmt::format("BINLOG '\n{}\n'/*!*/;\n", id); };
  std::string text;
  const auto read = mysql::read_events({"", std::as_bytes(std::span(log_file))}, [&](const mysql::LogEvent& each) {
    if (each.type != mysql::event_xid) return true;
    std::uint64_t id = 0;
    std::memcpy(&id, each.body.data(), sizeof id);
    text.insert(0, statement(id));
    return true;
  });
  ensure(read.has_value());
  return statement(0) + text;  // the first one describes the format
}

}  // namespace systole::sim_database
