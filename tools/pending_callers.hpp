// SPDX-License-Identifier: GPL-2.0-or-later
// The callers of `systole invite` that have not yet shown that they have the token. Anyone who can reach the port can
// be one of them, so no caller waits for another: all are served at once, each for a few seconds. If there are too
// many, the address with the most connections loses its oldest one, so that a flood from one address replaces only
// itself.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string_view>

#include "common/invite/host.hpp"
#include "tools/tcp.hpp"

namespace systole::tools {

class PendingCallers {
 public:
  /// note(peer, why): a caller was disconnected.
  using Note = std::function<void(std::string_view peer, std::string_view what)>;
  PendingCallers(Listener listener, const invite::Token& token, Duration patience, Note note)
      : listener_(std::move(listener)), token_(token), patience_(patience), note_(std::move(note)) {}

  /// A caller that has the token, and its request.
  struct Guest {
    Connection connection;
    invite::Host host;
    invite::Request request;
  };
  /// nullopt: no such caller until the deadline.
  Result<std::optional<Guest>> next(Time until);

 private:
  struct Caller {
    Connection connection;
    invite::Host host;
    Time until;
    bool spoke = false, over = false;
  };
  Result<void> wait(Time until);
  Result<void> let_in();
  void make_room();
  /// Returns the request when the caller has shown that it has the token.
  std::optional<invite::Request> hear(Caller& caller);
  void disconnect(Caller& caller, std::string_view why);

  Listener listener_;
  invite::Token token_;
  Duration patience_;
  Note note_;
  int notes_ = 0;
  std::list<Caller> callers_;  // the oldest first
};

}  // namespace systole::tools
