// SPDX-License-Identifier: GPL-2.0-or-later
// What an administrator asks of a database (ADR 68). A command files the request on the node of the primary, as a
// private attribute, and that node's helper carries it out. It disappears with that node.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::mysql {

/// Names a replication password without revealing it. The one with the highest number is the newest (ADR 69).
struct PasswordRound {
  std::int64_t number = 0;  // 0: that of `systole mysql create`
  std::string file = {};    // has the password, on each node; "": it is derived from the cluster's key and the number
  auto operator<=>(const PasswordRound&) const = default;
};
/// The text is "", "NUMBER" or "NUMBER:FILE".
std::string to_string(const PasswordRound& round);
/// A round is also read from the database, whose administrators must not make root reveal any other file.
inline constexpr std::string_view password_folder = "/etc/systole/passwords/";
/// nullopt: it is not valid. The file must be in password_folder, with a name of letters, digits and "._-".
std::optional<PasswordRound> parse_password_round(std::string_view text);

struct AdminRequest {
  enum class Kind {
    switchover,  // a replica becomes the primary
    restart,     // each replica is restarted, then there is a switchover, and then the former primary is restarted
    reseed,      // a replica gets a new copy
    password,    // all nodes get a new replication password
    upgrade,     // as `restart`, but into another release series, too; and old tables are upgraded
    leave,       // a replica leaves. Its command does the work; the request keeps others from beginning
    standby,     // a switchover that the command makes, by putting the primary's node into standby
    move,        // the same, by a constraint
    force,       // `node` may continue alone. This one is filed there, because there may be no primary
    restore,     // from the backups of `node`. It is filed there, and that node's job takes all steps (ADR 81)
  };
  enum class Stage {
    filed,        // no helper has seen it yet
    waiting,      // until the cluster can bear the next step
    restarting,   // `node`, until it is in sync again
    syncing,      // until `node` is in sync instead of another replica
    checking,     // whether a switchover would disturb clients for longer than usual, or a copy would fail
    switching,    // to `node`
    following,    // until `node` replicates, and a replica is in sync
    copying,      // until `node` has accepted that it gets a new copy
    renewing,     // until only the new password is used and valid
    upgrading,    // the tables on `node`
    leaving,      // until the server on `node` has stopped
    yielding,     // until the command has changed the configuration, and `node` is promoted
    rebuilding,   // the database of a restore, beside the present one
    closing,      // until no server is writable
    replacing,    // the record names the restored database; until it serves
    withdrawing,  // the command asks the job to end the restore
    done,
    failed,
  };
  Kind kind = Kind::switchover;
  Stage stage = Stage::filed;
  std::string by = {};       // who has asked, as one word that differs for each request: "root@n1:4711"
  std::uint64_t epoch = 0;   // of the primary record when it was filed; any other promotion voids the request
  std::int64_t since_s = 0;  // when the stage began, in seconds since 1970
  bool skips_checks = false;
  std::string node = {};  // see Stage; before that, the wanted primary or the replica to replace, or "" for any
  /// The pid of the server to restart, the identity of the database to replace, a PasswordRound, what is forced, or
  /// a RestoreOrder.
  std::string subject = {};
  std::vector<std::string> restarted = {};  // the nodes that need no restart any more
  std::string why = {};                     // it has failed
  bool operator==(const AdminRequest&) const = default;

  bool is_open() const { return stage != Stage::done && stage != Stage::failed; }
  bool yields() const { return kind == Kind::standby || kind == Kind::move; }
};

/// A node has one attribute for each of these, so a command cannot overwrite a request that has begun.
enum class RequestSlot {
  inbox,    // commands file their requests here, and the helper empties it
  current,  // only the helper puts a request here
};
/// Returns the name of the attribute.
std::string request_attribute(std::string_view resource, RequestSlot slot = RequestSlot::current);
/// The text has no quotes, which the cluster's tools would not return as they are.
std::string to_string(const AdminRequest& request);
/// nullopt: the text is empty, or not a request that this version knows.
std::optional<AdminRequest> parse_admin_request(std::string_view text);
/// For the status: "restart by root@n1: restarting n2".
std::string request_words(const AdminRequest& request);
/// Errc::exists: `wanted` must not begin because of `other`.
Result<void> check_turn(const AdminRequest& wanted, const std::optional<AdminRequest>& other);

}  // namespace systole::mysql
