// SPDX-License-Identifier: GPL-2.0-or-later
// A command's side of a request (admin_request.hpp): it files the request, and watches it. If the command is killed,
// the cluster finishes or withdraws the request.
#pragma once

#include <memory>
#include <string>

#include "agents/mysql/policy/requests.hpp"

namespace systole::mysql {

/// How a command reaches the requests of one database. Each call has a time limit.
class CommandPort {
 public:
  virtual ~CommandPort() = default;
  /// nullopt: the slot is empty.
  virtual Result<std::optional<AdminRequest>> read(const std::string& node, RequestSlot slot) = 0;
  virtual Result<void> write(const std::string& node, RequestSlot slot, const std::optional<AdminRequest>& request) = 0;
  /// Returns a new value for AdminRequest::by.
  virtual std::string signature() = 0;
  virtual Time time() = 0;
  virtual std::int64_t wall_seconds() = 0;
  /// Returns false if the user has interrupted the command.
  virtual bool pause(Duration duration) = 0;
};

class FiledRequest {
 public:
  /// Sets the request's `by`, `epoch` and `since_s`. Errc::exists: another request is under way.
  static Result<FiledRequest> file(std::unique_ptr<CommandPort> port, const DatabaseFacts& facts, AdminRequest request);

  /// Returns the request as it was last read. One that has disappeared, or that no helper takes up, has failed.
  const AdminRequest& poll();
  /// Waits until the request is done, or is seen in that stage now. An interruption withdraws it.
  Result<void> await(AdminRequest::Stage until = AdminRequest::Stage::done);
  /// Ends the request if it is open. A step that the cluster has begun is still completed.
  Result<void> withdraw();

 private:
  FiledRequest(std::unique_ptr<CommandPort> port, std::string owner, AdminRequest request)
      : port_(std::move(port)), owner_(std::move(owner)), request_(std::move(request)) {}
  void fail(std::string why);

  std::unique_ptr<CommandPort> port_;
  std::string owner_;  // the node that has it
  AdminRequest request_;
  bool is_up_to_date_ = false;  // the last read has succeeded
  Time filed_at_ = port_->time();
};

}  // namespace systole::mysql
