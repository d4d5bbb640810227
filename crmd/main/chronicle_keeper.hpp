// SPDX-License-Identifier: GPL-2.0-or-later
// ChronicleKeeper saves the chronicle in the state directory, about a second after a change, in its own thread. If the
// machine loses power before that, the other nodes still have the entries. It saves the marks with it, which
// includes the moment after a member was lost, and otherwise once a minute.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <string>
#include <vector>

#include "common/base/time.hpp"
#include "common/log/log.hpp"
#include "common/wire/chronicle_entry.hpp"
#include "crmd/attributes/attributes.hpp"
#include "crmd/io/worker_thread.hpp"

namespace systole {

class ChronicleKeeper {
 public:
  using Entries = std::vector<wire::ChronicleEntry>;

  /// `current` and `marks` return what is to be saved.
  ChronicleKeeper(boost::asio::io_context& home, std::string directory, Log& log, std::function<Entries()> current,
                  std::function<attributes::Marks()> marks);

  /// Returns what was saved earlier; nothing if there is no file or if it is damaged.
  Entries saved();
  attributes::Marks saved_marks();
  /// Returns how long no daemon has been running here, up to a minute too long; zero if that is unknown.
  Duration was_off() const;
  /// From now on, notes every minute that the daemon runs.
  void begin();
  /// The entries have changed.
  void keep();
  /// Saves a change that is still waiting; for the end of the daemon.
  void finish();

 private:
  template <class Value>
  Value load(const char* file);
  void save();
  void save_marks();
  void complain(const std::string& why);

  const std::string directory_;
  Log& log_;
  std::function<Entries()> current_;
  std::function<attributes::Marks()> marks_;
  attributes::Marks saved_marks_;
  boost::asio::steady_timer timer_, alive_;
  bool waiting_ = false, complained_ = false;
  io::WorkerThread worker_;  // last, so that its thread ends before the members that it uses are destroyed
};

}  // namespace systole
