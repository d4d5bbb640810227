// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/copy_taker.hpp"

#include <fmt/format.h>
#include <sys/statvfs.h>

#include <algorithm>

#include "agents/mysql/jobs/clone.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/store/copy_request.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

constexpr Duration check_for_answer_every = 200ms;
constexpr Duration position_timeout = 10min;  // a copy that took hours is not discarded because of a short outage
constexpr std::uint64_t room_to_spare = 64ULL << 20;

/// The databases of a node share the port. Each one needs it only until its donor has connected, which can take two
/// timeouts: one for the answer, and one for the connection.
Result<CopyListener> listen_in_turn(const CopySource& from, Deadline deadline) {
  const Deadline limit = deadline.within(from.timeout * 2);
  for (bool reported = false;; reported = true) {
    auto listener = listen_for_copy(from.address, from.port);
    if (listener || listener.error().code != Errc::exists) return listener;
    if (!reported) from.notify(fmt::format("waiting for TCP port {}, which is in use", from.port));
    if (!pause_for(check_for_answer_every, limit.at()))
      return Error{Errc::timeout, fmt::format("{}. If the copy of another database does not use it, set the parameter "
                                              "copy_port to a free port",
                                              listener.error().what)};
  }
}

}  // namespace

Result<void> check_room(std::uint64_t bytes, const std::string& folder) {
  struct statvfs room {};
  if (::statvfs(folder.c_str(), &room) != 0) return errno_error(fmt::format("looking at '{}'", folder));
  const std::uint64_t free = static_cast<std::uint64_t>(room.f_bavail) * room.f_frsize;
  const std::uint64_t wanted = bytes + bytes / 10 + room_to_spare;
  if (free >= wanted) return {};
  return Error{Errc::refused, fmt::format("the copy needs {} in '{}', but only {} are free (a database that it "
                                          "replaces is kept until the copy follows the primary)",
                                          size_in_words(wanted), folder, size_in_words(free))};
}

/// Checks the version and the disk space, when the donor has announced the size.
Result<void> CopyTaker::admits(const CopyHead& head, const std::string& folder) const {
  if (head.series != series_)
    return Error{Errc::refused, fmt::format("{} runs MariaDB {}, this node {}, but a copy needs the same series: see "
                                            "'systole mysql upgrade'",
                                            from_.donor, head.series, series_)};
  return check_room(head.bytes, folder);
}

void CopyTaker::report_progress(std::uint64_t bytes, std::uint64_t all, Time begin) const {
  const double seconds = std::chrono::duration<double>(boot_time() - begin).count();
  const double rate = seconds > 0 ? static_cast<double>(bytes) / seconds : 0;
  const double left = rate > 0 && all > bytes ? static_cast<double>(all - bytes) / rate : 0;
  constexpr double slow_start = 5;  // s in which the rate says nothing about the rest
  constexpr std::uint64_t bar_width = 20;
  const std::string bar(bar_width * bytes / std::max<std::uint64_t>({all, bytes, 1}), '#');
  from_.notify(fmt::format("copying from {}: [{:.<{}}] {} of about {}, {:.0f} MB/s{}", from_.donor, bar, bar_width,
                           size_in_words(bytes), size_in_words(std::max(all, bytes)), rate / (1 << 20),
                           seconds < slow_start ? "" : fmt::format(", about {:.0f} s left", left)));
}

/// Waits until the donor has published its half of the key. The donor sends one copy at a time, so a busy one gets more
/// time.
Result<net::PresharedKey> CopyTaker::agree_with_donor(const KeyHalf& half, Deadline deadline) const {
  Deadline limit = deadline.within(from_.timeout);
  do {
    bool busy = false;
    for (const std::string& answer : from_.answers()) {
      if (const auto other = half_in_answer(answer, half.shown()))
        return half.with(*other, settings_.replication.password);
      busy = busy || !trim(answer).empty();
    }
    if (!busy) continue;
    from_.notify(fmt::format("waiting until {} has sent a copy to another node", from_.donor));
    limit = deadline.within(from_.timeout);
  } while (pause_for(check_for_answer_every, limit.at()));
  return Error{Errc::timeout, fmt::format("it did not answer the request within {} s: see its log, and install the "
                                          "same version of the agents on both nodes",
                                          to_ms(from_.timeout) / 1000)};
}

Result<std::uint64_t> CopyTaker::take(const std::string& folder, Deadline deadline) {
  if (!find_in_path("mbstream", process_environment()))
    return Error{Errc::not_found, "this node cannot receive a copy: install the package mariadb-backup"};
  auto listener = listen_in_turn(from_, deadline);
  if (!listener) return listener.error();
  const auto half = KeyHalf::draw();
  if (!half) return half.error();
  from_.notify(fmt::format("asking {} for a copy", from_.donor));
  const CopyRequest request{.donor = from_.donor, .host = from_.address, .port = listener->port, .half = half->shown()};
  if (const auto asked = from_.publish(to_text(request)); !asked) return asked.error();
  const auto key = agree_with_donor(*half, deadline);
  if (!key) return Error{key.error().code, fmt::format("{} refuses to send a copy: {}", from_.donor, key.error().what)};
  auto channel = accept_copy(*listener, *key, deadline.within(from_.timeout));
  if (!channel)
    return Error{channel.error().code,
                 fmt::format("{0} answered, but did not connect to {1}: {2}. Open TCP port {3} for {0} in the firewall "
                             "of this node{4}",
                             from_.donor, from_.address, channel.error().what, listener->port,
                             from_.port == 0 ? ", after setting copy_port to a fixed port" : "")};
  listener->socket.reset();  // the port is free for the copy of another database
  std::uint64_t all = 0;
  const Time begin = boot_time();
  const auto admit = [&](const CopyHead& head) {
    all = head.bytes;
    auto admitted = admits(head, folder);
    if (admitted) from_.begins();
    return admitted;
  };
  const auto progress = [&](std::uint64_t bytes) { report_progress(bytes, all, begin); };
  return take_copy(*channel, settings_, folder, {.begin = admit, .progress = progress});
}

/// Completes the received database, so that a server can use it. Returns the position at which the copy was made.
Result<GtidList> CopyTaker::finish(const std::string& folder, Deadline deadline) {
  from_.notify("preparing the copy");
  const auto place = place_of_backup(settings_, folder);
  if (!place) return place.error();
  // Ask before prepare_copy(), which may take long: the donor deletes old logs.
  const Deadline until = deadline.within(position_timeout);
  auto position = ask_position_at(settings_, from_.primary, *place, deadline.within(settings_.sql_timeout));
  while (!position && position.error().code != Errc::invalid && pause_for(1s, until.at()))
    position = ask_position_at(settings_, from_.primary, *place, deadline.within(settings_.sql_timeout));
  if (!position) return position.error();
  if (const auto ready = prepare_copy(settings_, folder, deadline.at()); !ready) return ready.error();
  return position;
}

Result<Copied> CopyTaker::take_into(const std::string& folder, Deadline deadline) {
  // The files inherit the folder's label.
  if (const auto labelled = copy_label(settings_.datadir, folder); !labelled) return labelled.error();
  if (settings_.traits().clones) {
    const auto cloned = clone_into(folder, settings_, from_, deadline);
    return cloned ? Result<Copied>(Copied{.bytes = *cloned}) : cloned.error();
  }
  const auto taken = take(folder, deadline);
  if (const auto withdrawn = from_.publish(""); !withdrawn) log_.info("{}", withdrawn.error().what);
  const auto position = taken ? finish(folder, deadline) : taken.error();
  if (!position) return position.error();
  if (const auto labelled = copy_label(settings_.datadir, folder); !labelled) return labelled.error();
  return Copied{.bytes = *taken, .position = *position};
}

Result<void> mark_copy(const Settings& settings, const std::string& folder, const GtidList& position,
                       const std::optional<GtidList>& known) {
  if (auto marked = mark_as_copied(settings, folder, known ? state_up_to(position, *known) : position); !marked)
    return marked;
  return MustFollow(settings, folder).set();
}

}  // namespace systole::mysql
