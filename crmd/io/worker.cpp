// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/worker.hpp"

#include <signal.h>

#include <boost/asio/post.hpp>
#include <utility>

namespace systole::io {

Worker::Worker(boost::asio::io_context& home) : home_(home) {
  // Block all signals in the new thread: the main thread handles them.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  thread_ = std::thread([this] { jobs_.run(); });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

Worker::~Worker() {
  running_.reset();
  thread_.join();
}

void Worker::run(Job job) {
  boost::asio::post(jobs_, [this, job = std::move(job)] { boost::asio::post(home_, job()); });
}

}  // namespace systole::io
