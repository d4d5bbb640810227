// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/main/decision_keeper.hpp"

#include <fmt/format.h>

#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"

namespace systole {

namespace {

/// The number of decisions that may wait for a slow disk.
constexpr unsigned waiting_max = 16;

std::int64_t length_of(const std::optional<std::string>& configured) {
  return configured ? parse_int<std::int64_t>(*configured).value_or(cib::Decisions::series_max_default)
                    : cib::Decisions::series_max_default;
}

}  // namespace

DecisionKeeper::DecisionKeeper(boost::asio::io_context& home, std::string directory, Log& log)
    : directory_(std::move(directory)), log_(log), worker_(home) {}

void DecisionKeeper::keep(controller::KeepDecision decision) {
  if (waiting_ == waiting_max) return failed(fmt::format("{} decisions are already waiting for the disk", waiting_));
  ++waiting_;
  worker_.run([this, decision = std::move(decision)]() -> io::WorkerThread::AtHome {
    return [this, transition = decision.transition, name = write(decision)] { done(transition, name); };
  });
}

Result<std::string> DecisionKeeper::write(const controller::KeepDecision& decision) {
  if (!disk_) {
    auto disk = cib::PosixDisk::open(directory_);
    if (!disk) return disk.error();
    disk_.emplace(std::move(*disk));
    decisions_.emplace(*disk_);
  }
  const auto text = cib::render_decision(decision.document, decision.header, decision.status);
  if (!text) return text.error();
  return decisions_->save(*text, length_of(decision.series_max));
}

void DecisionKeeper::done(std::uint64_t transition, const Result<std::string>& name) {
  --waiting_;
  if (!name) return failed(name.error().what);
  complained_ = false;
  if (name->empty()) return;
  const std::string what = transition == 0 ? "no action needed" : fmt::format("transition {}", transition);
  log_.info("{}: input saved as {}/{}", what, directory_, *name);
}

void DecisionKeeper::failed(const std::string& why) {
  if (complained_) return;
  complained_ = true;
  log_.warning("cannot save the input of a decision for later analysis; the cluster is not affected: {}", why);
}

}  // namespace systole
