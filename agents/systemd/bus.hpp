// SPDX-License-Identifier: GPL-2.0-or-later
// Bus talks to systemd's manager over the system bus, with the sd-bus of libsystemd. Each call has a time limit. If the
// connection is broken, the next call opens a new one, so that a restart of the bus does not affect a unit.
#pragma once

#include <systemd/sd-bus.h>

#include <map>
#include <string>

#include <memory>
#include "agents/systemd/facts.hpp"
#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents::systemd {

class Bus {
 public:
  Bus() = default;
  Bus(const Bus&) = delete;  // libsystemd has its address
  Bus& operator=(const Bus&) = delete;

  /// Returns what systemd says about a unit. Errc::not_connected, also below: no answer now, but perhaps later.
  Result<Facts> inspect(const std::string& unit);
  /// Returns the unit's property Result; "" if there is none.
  std::string result_of(const std::string& unit);

  /// `method` is StartUnit or StopUnit. Returns the path of the job.
  Result<std::string> queue_job(const char* method, const std::string& unit, const char* mode);
  /// Returns how that job ended; "" if no result was received.
  std::string end_of(const std::string& job);
  /// Makes systemd forget that the unit has failed, and how often it was started.
  void forget_failure(const std::string& unit);
  /// Makes systemd keep the unit in memory, and everything that happens to it, until this connection is closed.
  void keep_loaded(const std::string& unit);
  /// Makes systemd read all unit files again.
  Result<void> reload();
  /// Reports whether the machine is shutting down or systole.service is being stopped.
  bool cluster_is_stopping();

  /// Waits until something about the last unit that was looked at has changed, but not longer than this.
  void wait(Duration longest);

 private:
  /// Returns "" if the property cannot be read.
  std::string property(const std::string& path, const char* interface, const char* name);
  using Message = std::unique_ptr<sd_bus_message, Release<sd_bus_message_unref>>;

  Result<void> connect();
  Result<Message> call(const char* path, const char* interface, const char* method, const char* types, ...);
  Result<void> listen_to(const std::string& path);
  bool take_news();  // false: the connection is broken
  static int on_job_removed(sd_bus_message* message, void* self, sd_bus_error*);
  static int on_change(sd_bus_message*, void* self, sd_bus_error*);

  std::unique_ptr<sd_bus, Release<sd_bus_flush_close_unref>> bus_;
  std::string heard_path_;                   // the unit whose changes are reported
  std::map<std::string, std::string> ends_;  // results by job
  bool changed_ = false;
};

}  // namespace systole::agents::systemd
