// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/lazy_flushing.hpp"

#include "agents/mysql/server/process.hpp"
#include "agents/mysql/server/replication.hpp"

namespace systole::mysql {
namespace {

/// The server flushes a file when it closes it. FLUSH BINARY LOGS would need room for another one.
Result<void> flush_binary_log(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto name = server.ask("SELECT @@global.log_bin_index", deadline);
  if (!name) return name.error();
  const auto logs = indexed_logs(name->value(), settings);
  if (!logs) return logs.error();
  if (logs->empty()) return Error{Errc::corrupt, "the index of the binary log is empty"};
  return Owner(settings).flush_file(logs->back());
}

}  // namespace

Result<bool> LazyFlushing::is_on() const {
  const auto text = mark_.text();
  if (text || text.error().code == Errc::not_found) return text.has_value();
  return text.error();
}

bool LazyFlushing::changes(std::string_view variable) {
  return variable == "sync_binlog" || variable == "innodb_flush_log_at_trx_commit";
}

Result<ProcessId> LazyFlushing::server_process() const {
  const auto process = ServerProcess::find(settings_.place());
  if (!process) return process.error();
  if (const auto id = identify(process->pid())) return *id;
  return Error{Errc::not_connected, "the server has ended"};
}

// Occasional flushes keep the last one short.
Result<void> LazyFlushing::begin(LocalServer& server, Deadline deadline) const {
  const auto process = server_process();
  if (const auto checked = process ? check_mark(*process) : process.error(); !checked) return checked;
  if (const auto marked = mark_.set(to_text(*process)); !marked) return marked;
  return server.run("SET GLOBAL sync_binlog=1000, GLOBAL innodb_flush_log_at_trx_commit=2", deadline);
}

Result<void> LazyFlushing::end(LocalServer& server, Deadline deadline) const {
  auto done = server.run("SET GLOBAL sync_binlog=1, GLOBAL innodb_flush_log_at_trx_commit=1", deadline);
  if (done) done = server.run("FLUSH LOCAL ENGINE LOGS", deadline);
  if (done) done = flush_binary_log(server, settings_, deadline);
  const auto process = done ? server_process() : done.error();
  return process ? conclude(*process) : process.error();
}

Result<void> LazyFlushing::check_mark(const std::optional<ProcessId>& running) const {
  const auto text = mark_.text();
  if (!text) return text.error().code == Errc::not_found ? Result<void>() : text.error();
  if (running && parse_process_id(*text) == running) return {};
  return IncompleteMark(settings_).set_once("its server ended while it was catching up without flushing");
}

Result<void> LazyFlushing::conclude(const std::optional<ProcessId>& flushed) const {
  const auto checked = check_mark(flushed);
  return checked ? mark_.remove() : checked;
}

}  // namespace systole::mysql
