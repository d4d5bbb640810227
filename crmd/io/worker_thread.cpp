// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/worker_thread.hpp"

#include <signal.h>

#include <boost/asio/post.hpp>
#include <utility>

namespace systole::io {

WorkerThread::WorkerThread(boost::asio::io_context& home) : home_(home) {
  // Block all signals in the new thread: the main thread handles them.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  thread_ = std::thread([this] { jobs_.run(); });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

WorkerThread::~WorkerThread() {
  running_.reset();
  thread_.join();
}

void WorkerThread::run(Job job) {
  boost::asio::post(jobs_, [this, job = std::move(job)] { boost::asio::post(home_, job()); });
}

}  // namespace systole::io
