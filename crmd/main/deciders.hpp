// SPDX-License-Identifier: GPL-2.0-or-later
// Deciders runs the processes that decide for this daemon: one for the configuration that is in force, one for changes
// that are not accepted yet, and one for those of users whom ACLs may restrict. Such a change must not delay the
// others, and none may delay a failover.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>

#include "common/log/log.hpp"
#include "crmd/controller/core.hpp"
#include "crmd/io/confined.hpp"
#include "crmd/main/queries.hpp"

namespace systole {

class Deciders {
 public:
  using Put = std::function<void(controller::Event)>;

  /// `rules` are for decisions within the daemon, if no process can be started.
  Deciders(boost::asio::io_context& context, controller::DocumentRules rules, Log& log, Put put);

  void ask(const controller::Decide& question);
  void ask(const controller::CheckChange& question);
  /// Starts the first two processes, so that the first question need not wait for them.
  void start();
  /// Ends all processes. A later question starts them again.
  void end();

 private:
  controller::Decider within_;
  Log& log_;
  Put put_;
  io::Confined in_force_, wanted_, wanted_by_users_;
};

/// Returns a question that run_decider() answers with the encoded ipc::Reply.
std::string question_for_confined(const CibQuery& query);

/// Runs in such a process and computes the answers.
int run_decider();

}  // namespace systole
