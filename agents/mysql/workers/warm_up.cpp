// SPDX-License-Identifier: GPL-2.0-or-later
// Source: MySQL 8.4 Reference Manual, "Saving and Restoring the Buffer Pool State". MariaDB does the same.
#include "agents/mysql/workers/warm_up.hpp"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <filesystem>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/policy/working_set.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration warm_up_timeout = 30s, warm_up_every = 10min;
constexpr Duration replica_delay = 5s;  // both helpers begin at a promotion, and the primary must be first
constexpr std::size_t page_list_bytes_max = 1 << 30;

/// One round on one server.
class BufferPool {
 public:
  BufferPool(agents::Call& call, const Settings& settings)
      : settings_(settings), attributes_(call.environment()), attribute_(call.meta().resource() + "-working-set") {}

  Result<void> exchange(bool is_primary, const std::string& primary) {
    auto server = LocalServer::connect(settings_, deadline_, false);
    if (!server) return server.error();
    const auto pool = server->ask(
        "SELECT @@global.innodb_buffer_pool_load_at_startup + 0 AS loads, @@global.innodb_buffer_pool_size DIV "
        "@@global.innodb_page_size AS pages, @@global.datadir AS data, @@global.innodb_data_home_dir AS home, "
        "@@global.innodb_buffer_pool_filename AS name",
        deadline_);
    if (!pool) return pool.error();
    if (pool->text(0, "loads") != "1") return {};
    file_ = std::filesystem::path(pool->text(0, "data")) / pool->text(0, "home") / pool->text(0, "name");
    if (const auto listed = list_tablespaces(*server); !listed) return listed;
    const std::uint64_t pages = parse_int<std::uint64_t>(pool->text(0, "pages")).value_or(0);
    return is_primary ? publish(*server) : load(*server, primary, pages * 3 / 4);  // the applier keeps the rest
  }

 private:
  Result<void> list_tablespaces(LocalServer& server) {
    const auto all = server.ask(
        fmt::format("SELECT SPACE, CRC32(NAME) AS checksum FROM {} WHERE NAME LIKE '%/%' AND NAME NOT LIKE '.%'",
                    server.dialect()[Phrase::tablespaces]),
        deadline_);
    if (!all) return all.error();
    for (std::size_t row = 0; row < all->rows.size(); ++row)
      if (const auto id = parse_int<std::uint32_t>(all->text(row, "SPACE")))
        tablespaces_[*id] = parse_int<std::uint32_t>(all->text(row, "checksum")).value_or(0);
    return {};
  }

  /// The server writes the list in the background, and then renames it.
  Result<std::string> dump(LocalServer& server) {
    std::error_code missing;
    const auto before = std::filesystem::last_write_time(file_, missing);
    if (const auto begun = server.run("SET GLOBAL innodb_buffer_pool_dump_now=ON", deadline_); !begun)
      return begun.error();
    while (std::filesystem::last_write_time(file_, missing) == before || missing)
      if (!pause_for(100ms, deadline_.at()))
        return Error{Errc::timeout, fmt::format("the server has not written '{}'", file_)};
    return Owner(settings_).read_file(file_, page_list_bytes_max);
  }

  Result<void> publish(LocalServer& server) {
    const auto pages = dump(server);
    if (!pages) return pages.error();
    const std::string working_set = working_set_of(*pages, tablespaces_);
    return working_set.empty() ? Result<void>() : attributes_.set_private(attribute_, working_set, {}, deadline_.at());
  }

  Result<void> load(LocalServer& server, const std::string& primary, std::uint64_t pages_max) {
    const auto published = attributes_.everywhere(attribute_, deadline_.at());
    if (!published && published.error().code != Errc::not_found) return published.error();
    if (!published || !published->contains(primary)) return {};
    const auto rights = Owner(settings_).rights();
    if (!rights) return rights.error();
    const auto written = write_file(file_, pages_of(published->at(primary), tablespaces_, pages_max), false, 0640);
    return written ? server.run("SET GLOBAL innodb_buffer_pool_load_now=ON", deadline_) : written;
  }

  const Settings& settings_;
  const agents::Attributes attributes_;
  const std::string attribute_;
  const Deadline deadline_ = Deadline::in(warm_up_timeout);
  std::string file_;  // with the list of pages
  Tablespaces tablespaces_;
};

}  // namespace

/// The working set changes most after a start or a change of roles, so the pauses double from then on.
void WarmUp::step(const ServerView& seen, const std::string& primary) {
  if (const auto answer = worker_.answer()) {
    const std::string failure = *answer ? **answer : answer->error().what;
    if (std::exchange(complaint_, failure) != failure && !failure.empty())
      call_.log().notice("the replica's buffer pool cannot be kept warm: {}", failure);
  }
  if (worker_.is_busy()) return;
  const Duration age = boot_time() - begin_ - (seen.writable ? 0s : replica_delay);
  if (age < next_after_ || !seen.answers || seen.disk_nearly_full || (!seen.writable && !seen.streams)) return;
  next_after_ = age + std::min(age, warm_up_every);
  worker_.run([this, is_primary = seen.writable, primary] {
    ::setpriority(PRIO_PROCESS, 0, 10);
    const auto done = BufferPool(call_, settings_).exchange(is_primary, primary);
    return done ? std::string() : done.error().what;
  });
}

}  // namespace systole::mysql
