// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/lazy_flushing.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "agents/mysql/server/process.hpp"
#include "agents/mysql/server/replication.hpp"

namespace systole::mysql {
namespace {

/// The server flushes a file when it closes it. FLUSH BINARY LOGS would need room for another one.
Result<void> flush_binary_log(LocalServer& server, const Settings& settings, Deadline deadline) {
  const auto logs = map_binary_logs(server, settings, deadline);
  const auto rights = logs ? Owner(settings).rights() : logs.error();
  if (!rights) return rights.error();
  if (logs->files.empty()) return Error{Errc::corrupt, "the index of the binary log is empty"};
  const std::string& path = logs->files.back().path;
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file || ::fsync(file.get()) != 0) return errno_error(fmt::format("flushing '{}'", path));
  return {};
}

}  // namespace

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
  if (may_be_on()) return Error{Errc::exists, "the manifest may have the mark of an earlier server"};
  const auto process = server_process();
  if (const auto marked = process ? mark_.set(to_text(*process)) : process.error(); !marked) return marked;
  return server.run("SET GLOBAL sync_binlog=1000, GLOBAL innodb_flush_log_at_trx_commit=2", deadline);
}

Result<void> LazyFlushing::end(LocalServer& server, Deadline deadline) const {
  auto done = server.run("SET GLOBAL sync_binlog=1, GLOBAL innodb_flush_log_at_trx_commit=1", deadline);
  if (done) done = server.run("FLUSH LOCAL ENGINE LOGS", deadline);
  if (done) done = flush_binary_log(server, settings_, deadline);
  const auto process = done ? server_process() : done.error();
  return process ? conclude(*process) : process.error();
}

Result<void> LazyFlushing::conclude(const std::optional<ProcessId>& flushed) const {
  const auto text = mark_.text();
  if (!text) return text.error().code == Errc::not_found ? Result<void>() : text.error();
  if (!flushed || parse_process_id(*text) != flushed)
    if (const auto set =
            IncompleteMark(settings_).set_once("its server ended while it was catching up without flushing");
        !set)
      return set;
  return mark_.remove();
}

}  // namespace systole::mysql
