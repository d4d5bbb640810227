// SPDX-License-Identifier: GPL-2.0-or-later
// A command's side of a request (admin_request.hpp): it files the request, and watches it. If the command is killed,
// the cluster continues without it.
#pragma once

#include <string>

#include "agents/mysql/store/cluster_manager.hpp"
#include "tools/mysql/commands.hpp"

namespace systole::tools {

class FiledRequest {
 public:
  /// The request's `by`, `epoch` and `since_s` are set here.
  FiledRequest(const MysqlView& view, mysql::AdminRequest request);

  /// Errc::exists: another request is open.
  Result<void> file(const MysqlView& view);
  /// Returns the request as it was last read. One that has disappeared, or that no helper takes up, has failed.
  const mysql::AdminRequest& poll();
  /// Files the request, and waits for its end or for that stage. Ctrl-C withdraws it.
  Result<void> carry_out(const MysqlView& view, mysql::AdminRequest::Stage until = mysql::AdminRequest::Stage::done);
  /// Ends the request if it is open. A step that the cluster has begun is still completed.
  Result<void> withdraw();

 private:
  void fail(std::string why);

  const Environment env_ = process_environment();
  Log log_;
  const mysql::ClusterManager manager_;
  const std::string owner_;  // the node that has it
  mysql::AdminRequest request_;
  Time filed_at_{};
};

/// Errc::exists: a request for one of the databases is under way.
Result<void> check_no_database_request();

/// Files a restart or an upgrade, shows its steps, and waits for its end. Ctrl-C or a failed start withdraws it.
Result<void> restart_in_turn(const MysqlView& view, mysql::AdminRequest wanted, const ViewReader& read_view);

/// Errc::refused: the cluster is in maintenance.
Result<void> check_no_maintenance();

}  // namespace systole::tools
