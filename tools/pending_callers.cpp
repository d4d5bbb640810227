// SPDX-License-Identifier: GPL-2.0-or-later
// See pending_callers.hpp.
#include "tools/pending_callers.hpp"
#include "common/clock/clock.hpp"

#include <poll.h>
#include <sys/random.h>

#include <algorithm>
#include <map>
#include <vector>

namespace systole::tools {
namespace {

constexpr std::size_t callers_max = 256;
/// New connections are accepted in small batches, so that each caller is heard before newer ones can replace it.
constexpr int accepted_at_once = 16;
/// A flood must not scroll the command that the administrator copies off the screen.
constexpr int notes_max = 20;

}  // namespace

/// Waits for data, a new connection, or the first deadline.
Result<void> PendingCallers::wait(Time until) {
  std::vector<pollfd> all{{listener_.fd(), POLLIN, 0}};
  for (const Caller& caller : callers_) {
    all.push_back({caller.connection.fd(), POLLIN, 0});
    until = std::min(until, caller.until);
  }
  if (::poll(all.data(), all.size(), poll_ms(until)) < 0 && errno != EINTR)
    return errno_error("cannot wait for the network");
  auto polled = all.begin();
  for (Caller& caller : callers_) caller.spoke = (++polled)->revents != 0;
  return {};
}

void PendingCallers::disconnect(Caller& caller, std::string_view why) {
  caller.over = true;
  if (notes_ < notes_max) note_(caller.connection.peer(), why);
  if (++notes_ == notes_max)
    note_(caller.connection.peer(), "further connections without a valid token will not be reported");
}

void PendingCallers::make_room() {
  if (callers_.size() < callers_max) return;
  std::map<std::string_view, std::size_t> count;
  for (const Caller& caller : callers_) ++count[caller.connection.peer()];
  const auto calls = [&](const Caller& caller) { return count[caller.connection.peer()]; };
  // max_element returns the first maximum, which is the oldest caller of that address.
  callers_.erase(std::ranges::max_element(callers_, {}, calls));
}

Result<void> PendingCallers::let_in() {
  for (int i = 0; i < accepted_at_once; ++i) {
    auto connection = listener_.accept(boot_time());
    if (!connection) return connection.error();
    if (!*connection) return {};
    invite::Random own{};
    if (::getrandom(own.data(), own.size(), 0) != static_cast<ssize_t>(own.size()))
      return errno_error("cannot get random bytes from the kernel");
    make_room();
    callers_.push_back({std::move(**connection), invite::Host(token_, own), boot_time() + patience_});
  }
  return {};
}

std::optional<invite::Request> PendingCallers::hear(Caller& caller) {
  if (!caller.spoke) {
    if (boot_time() >= caller.until) disconnect(caller, "did not send a token in time");
    return {};
  }
  const auto bytes = caller.connection.receive(boot_time());
  if (!bytes) {
    disconnect(caller, bytes.error().what);
    return {};
  }
  const auto heard = caller.host.hear(*bytes);
  if (heard.event && heard.event->what == invite::Host::What::asked) return heard.event->request;
  // These replies are only a few bytes long. A connection that does not take them at once is not waited for.
  const auto sent = caller.connection.send(heard.reply, boot_time());
  if (heard.event)
    disconnect(caller, heard.event->why);
  else if (!sent)
    disconnect(caller, sent.error().what);
  return {};
}

Result<std::optional<PendingCallers::Guest>> PendingCallers::next(Time until) {
  for (;;) {
    if (const auto done = let_in(); !done) return done.error();
    if (const auto done = wait(until); !done) return done.error();
    for (auto caller = callers_.begin(); caller != callers_.end(); ++caller) {
      if (auto request = hear(*caller)) {
        Guest guest{std::move(caller->connection), std::move(caller->host), std::move(*request)};
        callers_.erase(caller);
        return std::optional<Guest>(std::move(guest));
      }
    }
    std::erase_if(callers_, [](const Caller& caller) { return caller.over; });
    if (boot_time() >= until) return std::optional<Guest>();
  }
}

}  // namespace systole::tools
