// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/main/chronicle_keeper.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

#include "cib/store/posix_disk.hpp"
#include "common/wire/codec.hpp"

namespace systole {
namespace {

constexpr const char* chronicle_file = "chronicle";
constexpr const char* marks_file = "marks";
/// A failover writes many entries within a second.
constexpr auto save_after = std::chrono::seconds(1);
/// The file's time tells the next daemon when this one was still running.
constexpr auto alive_every = std::chrono::minutes(1);

}  // namespace

ChronicleKeeper::ChronicleKeeper(boost::asio::io_context& home, std::string directory, Log& log,
                                 std::function<Entries()> current, std::function<attributes::Marks()> marks)
    : directory_(std::move(directory)),
      log_(log),
      current_(std::move(current)),
      marks_(std::move(marks)),
      timer_(home),
      alive_(home),
      worker_(home) {}

template <class Value>
Value ChronicleKeeper::load(const char* file) {
  auto disk = cib::PosixDisk::open(directory_);
  const auto bytes = disk ? disk->read(file) : Result<std::string>(disk.error());
  if (!bytes && bytes.error().code != Errc::not_found) log_.warning("{}", bytes.error().what);
  if (!bytes) return {};
  auto value = wire::decode<Value>(*bytes);
  if (!value)
    log_.warning("{}/{} is damaged: what happened earlier is known only to the other nodes", directory_, file);
  return std::move(value).value_or(Value{});
}

ChronicleKeeper::Entries ChronicleKeeper::saved() {
  return load<Entries>(chronicle_file);
}

attributes::Marks ChronicleKeeper::saved_marks() {
  return saved_marks_ = load<attributes::Marks>(marks_file);
}

Duration ChronicleKeeper::was_off() const {
  std::error_code code;
  const auto alive = std::filesystem::last_write_time(directory_ + "/" + chronicle_file, code);
  return code ? Duration{} : std::max<Duration>(std::filesystem::file_time_type::clock::now() - alive, Duration{});
}

void ChronicleKeeper::begin() {
  alive_.expires_after(alive_every);
  alive_.async_wait([this](const boost::system::error_code& stopped) {
    if (stopped) return;
    worker_.run([path = directory_ + "/" + chronicle_file]() -> io::WorkerThread::AtHome {
      ::utimensat(AT_FDCWD, path.c_str(), nullptr, 0);
      return [] {};
    });
    save_marks();
    begin();
  });
}

void ChronicleKeeper::keep() {
  if (std::exchange(waiting_, true)) return;
  timer_.expires_after(save_after);
  timer_.async_wait([this](const boost::system::error_code& stopped) {
    if (!stopped) save();
  });
}

void ChronicleKeeper::finish() {
  save_marks();
  if (!waiting_) return;
  timer_.cancel();
  alive_.cancel();
  save();
}

void ChronicleKeeper::save_marks() {
  if (marks_() == saved_marks_) return;
  worker_.run([this, marks = marks_()]() -> io::WorkerThread::AtHome {
    auto disk = cib::PosixDisk::open(directory_);
    if (!disk || !disk->write_atomically(marks_file, wire::encode(marks))) return [] {};  // the next call retries
    return [this, marks] { saved_marks_ = marks; };
  });
}

void ChronicleKeeper::save() {
  save_marks();
  worker_.run([this, bytes = wire::encode(current_())]() -> io::WorkerThread::AtHome {
    auto disk = cib::PosixDisk::open(directory_);
    const Result<void> written = disk ? disk->write_atomically(chronicle_file, bytes) : Result<void>(disk.error());
    return [this, why = written ? "" : written.error().what] { complain(why); };
  });
  waiting_ = false;
}

void ChronicleKeeper::complain(const std::string& why) {
  if (!why.empty() && !complained_)
    log_.warning("cannot save what happened in the cluster: {}; 'systole events' may forget it at the next restart",
                 why);
  complained_ = !why.empty();
}

}  // namespace systole
