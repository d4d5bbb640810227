// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a copy of cluster.conf where pcs and crmsh look for corosync.conf, whose syntax it has. They read the names of
// the nodes there. It is a copy, so that `pcs` cannot change the cluster's own file.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <string>

#include "common/log/log.hpp"

namespace systole::pacemaker {

class ShownConf {
 public:
  ShownConf(boost::asio::io_context& context, std::string from, std::string to, Log& log);
  /// Copies the file now, and later whenever it has changed.
  void keep();

 private:
  boost::asio::steady_timer next_check_;
  const std::string from_, to_;
  Log& log_;
  std::string copied_;
};

}  // namespace systole::pacemaker
