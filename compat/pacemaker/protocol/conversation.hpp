// SPDX-License-Identifier: GPL-2.0-or-later
// A conversation with one client of one of Pacemaker's daemons. It translates the client's requests into those that
// `systole` sends to crmd, and crmd's replies into Pacemaker's. It is pure: what it wants to send is returned.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "cib/xml/tree.hpp"
#include "common/wire/ipc.hpp"
#include "compat/pacemaker/protocol/message.hpp"

namespace systole::pacemaker {

/// To the client: the response to a request, or an event if `request` is 0.
struct Say {
  std::int32_t request = 0;
  std::string xml;
};
/// To crmd. Its reply must be passed to replied() before the next Ask comes.
struct Ask {
  wire::ipc::Request request;
};
struct Disconnect {
  std::string why;
};
using Effect = std::variant<Say, Ask, Disconnect>;
using Effects = std::vector<Effect>;

class Conversation {
 public:
  virtual ~Conversation() = default;

  /// Requests are answered one after the other.
  Effects received(Message message);
  Effects replied(const wire::ipc::Reply& reply);
  /// Must be called when the CIB may have changed, if wants_changes().
  Effects cib_changed();
  bool wants_changes() const { return wants_changes_; }

 protected:
  using Reply = wire::ipc::Reply;

  virtual void handle(const Message& message, xmlNode* request) = 0;
  virtual void check_for_changes() {}
  void check_again() { change_pending_ = true; }

  void respond(const Message& to, std::string xml) { effects_.push_back(Say{to.id, std::move(xml)}); }
  void notify(std::string xml) { effects_.push_back(Say{0, std::move(xml)}); }
  /// Acknowledges the request, if the client waits for that. `code` is an exit code; 112 announces that an event
  /// follows.
  void acknowledge(const Message& message, int code = 0);
  void ask(wire::ipc::Request request, std::function<void(const Reply&)> then);

  bool wants_changes_ = false;

 private:
  Effects advance();

  std::deque<Message> waiting_;
  std::function<void(const Reply&)> then_;
  bool change_pending_ = false;
  Effects effects_;
};

enum class Service { cib_for_reading, cib, attributes, controller, fencer, launcher };

/// `client`: a name for this conversation that no other one has.
std::unique_ptr<Conversation> converse(Service service, std::string client);

// For the conversations' own files:
std::unique_ptr<Conversation> converse_about_cib(std::string client, bool may_write);
std::unique_ptr<Conversation> converse_with_controller();
std::unique_ptr<Conversation> converse_with_fencer(std::string client);
std::unique_ptr<Conversation> converse_with_launcher();

/// Returns ` name="value"`, escaped.
std::string attribute(std::string_view name, std::string_view value);
std::string attribute(std::string_view name, std::int64_t value);

}  // namespace systole::pacemaker
