// SPDX-License-Identifier: GPL-2.0-or-later
// See shared_sampler.hpp.
#include "tools/mysql/endpoint/shared_sampler.hpp"
#include "common/clock/clock.hpp"

#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <utility>

namespace systole::endpoint {

SharedSampler::SharedSampler(boost::asio::io_context& context, Rules rules, Sample sample, Receiver told)
    : context_(context), rules_(rules), sample_(std::move(sample)), told_(std::move(told)), bound_(context) {}

void SharedSampler::ask(Receiver receiver) {
  if (seen_ && boot_time() - seen_at_ < rules_.fresh) return receiver(*seen_);
  waiting_.push_back(std::move(receiver));
  if (waiting_.size() == 1) {
    bound_.expires_after(rules_.patience);
    bound_.async_wait([this](const boost::system::error_code& ended) {
      if (!ended) give_up();
    });
  }
  if (!sampling_) begin();
}

void SharedSampler::begin() {
  sampling_ = true;
  began_ = boot_time();
  ++looks_;
  boost::asio::post(worker_, [this] {
    auto seen = std::make_shared<Seen>(sample_());
    boost::asio::post(context_, [this, seen] { end(std::move(*seen)); });
  });
}

void SharedSampler::end(Seen seen) {
  sampling_ = false;
  seen_ = std::move(seen);
  seen_at_ = began_;
  bound_.cancel();
  told_(*seen_);
  answer_all(*seen_);
}

/// Answers the waiting checks, because the query takes too long. It continues, and later checks wait for its result.
void SharedSampler::give_up() {
  if (bound_.expiry() > std::chrono::steady_clock::now()) return;  // the timer was set again for other checks
  Seen late = seen_.value_or(Seen{});
  late.silence = fmt::format("the state of the server has been unknown for {} ms", to_ms(boot_time() - began_));
  late.writable = false;
  late.stream.reset();
  answer_all(late);
}

void SharedSampler::answer_all(const Seen& seen) {
  for (const Receiver& receiver : std::exchange(waiting_, {})) receiver(seen);
}

}  // namespace systole::endpoint
