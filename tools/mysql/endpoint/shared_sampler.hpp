// SPDX-License-Identifier: GPL-2.0-or-later
// Lets many health checks share one query of the database. A check gets the last result if that query began less than
// `fresh` ago; otherwise it waits for the next one, but at most for `patience`. Queries run one at a time on their own
// thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <optional>
#include <vector>

#include "tools/mysql/endpoint/seen.hpp"

namespace systole::endpoint {

class SharedSampler {
 public:
  using Sample = std::function<Seen()>;  // runs on the separate thread and may block
  using Receiver = std::function<void(const Seen&)>;
  struct Rules {
    Duration fresh = 100ms;
    Duration patience = 1200ms;
  };

  /// `told` receives every result. All callbacks run on the thread of `context`; ask() must be called there, too.
  SharedSampler(boost::asio::io_context& context, Rules rules, Sample sample, Receiver told);

  /// Calls the receiver immediately or later, but always within `patience`.
  void ask(Receiver receiver);
  /// Returns the number of queries so far, for tests.
  unsigned looks() const { return looks_; }

 private:
  void begin();
  void end(Seen seen);
  void give_up();
  void answer_all(const Seen& seen);

  boost::asio::io_context& context_;
  const Rules rules_;
  const Sample sample_;
  const Receiver told_;
  std::optional<Seen> seen_;
  Time began_{};  // when the current or last query began
  Time seen_at_{};
  bool sampling_ = false;
  unsigned looks_ = 0;
  std::vector<Receiver> waiting_;
  boost::asio::steady_timer bound_;
  boost::asio::thread_pool worker_{1};  // must be the last member: its thread uses the others and must end first
};

}  // namespace systole::endpoint
