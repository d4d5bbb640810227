// SPDX-License-Identifier: GPL-2.0-or-later
// How a server of either product begins to follow a primary. That deletes its relay log, which may be the only copy of
// acknowledged transactions, so each of them is applied or archived first, or the database is marked.
#pragma once

#include <optional>
#include <string>

#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/protocol/ports.hpp"

namespace systole::mysql {

/// The statements of one call of follow_primary(), which share its deadline.
class FollowSteps {
 public:
  virtual ~FollowSteps() = default;

  virtual Result<Variables> variables() = 0;
  /// Returns all that the server has applied or received, also before its start.
  virtual Result<History> received() = 0;
  /// Errc::not_connected: that server is read-only, or does not answer.
  virtual Result<PeerHistory> ask_primary() = 0;
  /// Gives a server that follows by file and position its GTIDs, if the product can.
  virtual Result<void> convert_position() = 0;
  /// Fails if the server could not apply what this primary sends.
  virtual Result<void> check_fit(const PeerHistory& primary) = 0;

  // These keep the relay log, and succeed if replication is not set up.
  virtual Result<void> stop_receiver() = 0;
  virtual Result<void> stop_replication() = 0;
  /// See Server::drain(). It leaves time for the other steps.
  virtual Result<History> drain() = 0;
  /// Saves what the primary does not have, and returns where; nullopt: there is nothing.
  virtual Result<std::optional<std::string>> archive_received(const PeerHistory& primary) = 0;

  /// Deletes the relay log. Replication will continue after what `own` has applied or written.
  virtual Result<void> change_primary(const Variables& own) = 0;
  virtual Result<void> set_may_acknowledge(bool may) = 0;
  virtual Result<void> start_replication() = 0;

  // See Manifest.
  virtual Result<void> mark_incomplete(const std::string& why) = 0;
  virtual Result<void> require_following() = 0;
  virtual Result<void> end_following_at(const History& position) = 0;
  virtual void warn(const std::string& text) = 0;
};

/// See Server::follow(). `primary` is for messages. The server loses any delay of its replication. After an error other
/// than errc::diverged and Errc::protocol, try again.
Result<History> follow_primary(FollowSteps& steps, const std::string& primary, const MayAcknowledge& acknowledges);

}  // namespace systole::mysql
