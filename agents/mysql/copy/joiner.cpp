// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/copy/joiner.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/copy/clone.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/store/copy_request.hpp"
#include "agents/mysql/workers/port_filter.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

constexpr Duration check_for_answer_every = 200ms;
constexpr Duration position_timeout = 10min;  // a copy that took hours is not discarded because of a short outage
constexpr Duration donor_timeout = 30s;       // its helper reads a request within seconds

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

CopySource source_in_cluster(const agents::Call& call, const Settings& settings, std::string donor,
                             PrimaryAddress primary, std::string address,
                             std::function<void(const std::string&)> notify) {
  const agents::Attributes attributes(call.environment());
  const std::string resource = call.meta().resource();
  const auto publish = [attributes, resource](const std::string& text) {
    return attributes.set_private(copy_request_name(resource), text, {}, boot_time() + tool_timeout);
  };
  const auto answers = [attributes, resource]() -> Result<std::vector<std::string>> {
    const auto all = attributes.everywhere(copy_answer_name(resource), boot_time() + tool_timeout);
    if (!all) return all.error();
    std::vector<std::string> texts;
    for (const auto& [node, text] : *all) texts.push_back(text);
    return texts;
  };
  return {.donor = donor,
          .timeout = donor_timeout,
          .primary = std::move(primary),
          .address = std::move(address),
          .port = settings.copy_port,
          .notify = std::move(notify),
          .publish = publish,
          .answers = answers,
          .filter = [&call, donor](const Fd& listener) { return admit_nodes(call, listener, donor); }};
}

/// Checks the version and the disk space, when the donor has announced the size.
Result<void> Joiner::admits(const CopyHead& head, const std::string& folder) const {
  if (head.series != series_)
    return Error{Errc::refused, fmt::format("{} runs MariaDB {}, this node {}, but a copy needs the same series: see "
                                            "'systole mysql upgrade'",
                                            from_.donor, head.series, series_)};
  return check_room(head.bytes, folder);
}

void Joiner::report_progress(std::uint64_t bytes, std::uint64_t all, Time begin) const {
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
Result<net::PresharedKey> Joiner::agree_with_donor(const EphemeralKey& half, Deadline deadline) const {
  Deadline limit = deadline.within(from_.timeout);
  Result<std::vector<std::string>> answers = std::vector<std::string>{};
  do {
    answers = from_.answers();
    if (!answers) continue;
    bool busy = false;
    for (const std::string& answer : *answers) {
      if (const auto other = half_in_answer(answer, half.shown()))
        return half.derive(*other, settings_.replication.password);
      busy = busy || !trim(answer).empty();
    }
    if (!busy) continue;
    from_.notify(fmt::format("waiting until {} has ended an earlier copy", from_.donor));
    limit = deadline.within(from_.timeout);
  } while (pause_for(check_for_answer_every, limit.at()));
  if (!answers) return Error{Errc::io, "its answer cannot be read: " + answers.error().what};
  return Error{Errc::timeout, fmt::format("it did not answer the request within {} s: see its log, and install the "
                                          "same version of the agents on both nodes",
                                          to_ms(from_.timeout) / 1000)};
}

Result<void> Joiner::receive(const std::string& folder, Deadline deadline) const {
  if (!find_in_path("mbstream", process_environment()))
    return Error{Errc::not_found, "this node cannot receive a copy: install the package mariadb-backup"};
  auto listener = listen_in_turn(from_, deadline);
  if (!listener) return listener.error();
  if (const auto filtered = from_.filter(listener->socket); !filtered)
    log_.warning("TCP port {} cannot be limited to the nodes: {}", listener->port, filtered.error().what);
  const auto half = EphemeralKey::generate();
  if (!half) return half.error();
  from_.notify(fmt::format("asking {} for a copy", from_.donor));
  const CopyRequest request{.donor = from_.donor, .host = from_.address, .port = listener->port, .half = half->shown()};
  if (const auto asked = from_.publish(to_text(request)); !asked) return asked.error();
  const auto key = agree_with_donor(*half, deadline);
  if (!key) return Error{key.error().code, fmt::format("{} refuses to send a copy: {}", from_.donor, key.error().what)};
  const auto admit_donor = [&] { static_cast<void>(from_.filter(listener->socket)); };  // it may announce an address
  auto channel = accept_copy(listener->socket, settings_, *key, deadline.within(from_.timeout), admit_donor);
  if (!channel)
    return Error{channel.error().code, fmt::format("{0} answered, but did not connect to {1}: {2}. See its journal, "
                                                   "and check that it reaches TCP port {3} of this node{4}",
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
  const auto bytes = receive_copy(*channel, settings_, folder, {.begin = admit, .progress = progress});
  return bytes ? Result<void>() : bytes.error();
}

Result<CopyPosition> Joiner::locate(const Coordinates& place, Deadline deadline) const {
  from_.notify("preparing the copy");
  for (;;) {
    const auto position = ask_position_at(settings_, from_.primary, place, deadline.within(settings_.sql_timeout));
    const auto donor =
        position ? ask_peer(settings_, from_.primary, deadline.within(settings_.sql_timeout)) : position.error();
    // The donor forgets what is only in its gtid_slave_pos when it becomes a replica.
    if (donor) return CopyPosition{*position, state_up_to(*position, donor->written.list)};
    // If the password has changed during the copy, only the next job has the new one. A deleted log stays deleted.
    const Errc code = donor.error().code;
    const bool is_final = code == Errc::invalid || code == Errc::permission || code == Errc::not_found;
    if (is_final || !pause_for(1s, deadline.at())) return donor.error();
    from_.notify("the copy waits for the primary: " + donor.error().what);
  }
}

Result<void> Joiner::fetch(const std::string& workspace, Deadline deadline) const {
  const Time begin = boot_time();
  const auto back_up = [&](const std::string& folder) {
    auto received = receive(folder, deadline);
    if (const auto withdrawn = from_.publish(""); !withdrawn) log_.info("{}", withdrawn.error().what);
    return received;
  };
  const CopyTransport transport{
      .clone = [&](const std::string& folder) { return clone_into(folder, settings_, from_, deadline); },
      .back_up = back_up,
      .locate = [&](const Coordinates& place) { return locate(place, deadline.within(position_timeout)); }};
  const auto copied = make_copy(settings_, workspace, transport, deadline);
  if (!copied) return copied.error();
  Settings copy = settings_;
  copy.datadir = database_in(workspace);
  if (auto marked = mark_as_copied(copy, copy.datadir, copied->state); !marked) return marked;
  if (auto marked = MustFollow(copy).set(); !marked) return marked;
  if (auto flushed = flush_file_system(workspace); !flushed) return flushed;
  const auto bytes = size_of_database(copy);
  log_.notice("a copy of {} is ready after {:.1f} s", bytes ? size_in_words(*bytes) : "unknown size",
              std::chrono::duration<double>(boot_time() - begin).count());
  return {};
}

}  // namespace systole::mysql
