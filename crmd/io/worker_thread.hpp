// SPDX-License-Identifier: GPL-2.0-or-later
// WorkerThread runs jobs that may block, such as fsync, in a separate thread. Each job returns a function, which is
// then called on the io_context's thread. Jobs run in order, so that an older document never overwrites a newer one.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <thread>

namespace systole::io {

class WorkerThread {
 public:
  using AtHome = std::function<void()>;
  using Job = std::function<AtHome()>;

  explicit WorkerThread(boost::asio::io_context& home);
  /// Completes the submitted jobs. The functions that they return are called only if the io_context still runs.
  ~WorkerThread();
  WorkerThread(const WorkerThread&) = delete;
  WorkerThread& operator=(const WorkerThread&) = delete;

  void run(Job job);

 private:
  boost::asio::io_context& home_;
  boost::asio::io_context jobs_;
  // Keeps the thread running while there are no jobs.
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> running_{jobs_.get_executor()};
  std::thread thread_;
};

}  // namespace systole::io
