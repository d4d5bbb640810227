// SPDX-License-Identifier: GPL-2.0-or-later
// See org.freedesktop.systemd1(5) and sd-bus(3).
#include "agents/systemd/bus.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdarg>
#include <cstdlib>
#include <cstring>

#include "agents/kit/agent.hpp"
#include "common/os/clock.hpp"

namespace systole::agents::systemd {
namespace {

constexpr const char* service = "org.freedesktop.systemd1";
constexpr const char* manager_path = "/org/freedesktop/systemd1";
constexpr const char* manager = "org.freedesktop.systemd1.Manager";
constexpr const char* any_unit = "org.freedesktop.systemd1.Unit";
constexpr const char* properties = "org.freedesktop.DBus.Properties";

/// systemd answers within a millisecond; only a reload takes a second, if there are thousands of units.
constexpr Duration answer_within = 10s;

std::uint64_t microseconds(Duration duration) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(0, duration / 1us));
}

/// Classifies an error: if systemd itself refuses something, it is final; all else concerns the connection.
Errc kind_of(std::string_view name) {
  if (name == "org.freedesktop.systemd1.NoSuchUnit") return Errc::not_found;
  if (name == SD_BUS_ERROR_ACCESS_DENIED || name == SD_BUS_ERROR_INTERACTIVE_AUTHORIZATION_REQUIRED)
    return Errc::permission;
  if (name == SD_BUS_ERROR_INVALID_ARGS) return Errc::invalid;
  return name.starts_with("org.freedesktop.systemd1.") ? Errc::refused : Errc::not_connected;
}

struct BusError {
  sd_bus_error error = {};  // like SD_BUS_ERROR_NULL, which is not valid C++
  BusError() = default;
  BusError(const BusError&) = delete;
  BusError& operator=(const BusError&) = delete;
  ~BusError() { sd_bus_error_free(&error); }
};

int take_list(sd_bus_message* message, std::vector<std::string>& list) {
  char** texts = nullptr;
  int got = sd_bus_message_enter_container(message, SD_BUS_TYPE_VARIANT, "as");
  if (got >= 0) got = sd_bus_message_read_strv(message, &texts);
  for (char** text = texts; text != nullptr && *text != nullptr; ++text) {
    list.emplace_back(*text);
    std::free(*text);
  }
  std::free(texts);
  return got >= 0 ? sd_bus_message_exit_container(message) : got;
}

/// Reads one property into `facts`; properties that Facts does not have are skipped.
int take_property(sd_bus_message* message, std::string_view name, Facts& facts) {
  const std::pair<std::string_view, std::string*> texts[] = {
      {"Id", &facts.id},        {"LoadState", &facts.load},           {"ActiveState", &facts.active},
      {"SubState", &facts.sub}, {"UnitFileState", &facts.file_state},
  };
  const std::pair<std::string_view, bool*> flags[] = {{"ConditionResult", &facts.condition},
                                                      {"NeedDaemonReload", &facts.stale}};
  const char *text = "", *more = "";
  for (const auto& [known, value] : texts)
    if (known == name) {
      const int got = sd_bus_message_read(message, "v", "s", &text);
      *value = text;
      return got;
    }
  for (const auto& [known, value] : flags)
    if (known == name) {
      int flag = 0;
      const int got = sd_bus_message_read(message, "v", "b", &flag);
      *value = flag != 0;
      return got;
    }
  if (name == "DropInPaths") return take_list(message, facts.drop_ins);
  if (name == "After") return take_list(message, facts.after);
  if (name == "Job") return sd_bus_message_read(message, "v", "(uo)", &facts.job, &text);
  if (name != "LoadError") return sd_bus_message_skip(message, "v");
  const int got = sd_bus_message_read(message, "v", "(ss)", &text, &more);
  facts.load_error = more;
  return got;
}

Result<Facts> read_facts(sd_bus_message* message) {
  Facts facts;
  int got = sd_bus_message_enter_container(message, SD_BUS_TYPE_ARRAY, "{sv}");
  while (got >= 0 && (got = sd_bus_message_enter_container(message, SD_BUS_TYPE_DICT_ENTRY, "sv")) > 0) {
    const char* name = "";
    got = sd_bus_message_read(message, "s", &name);
    if (got >= 0) got = take_property(message, name, facts);
    if (got >= 0) got = sd_bus_message_exit_container(message);
  }
  if (got < 0) return Error{Errc::protocol, fmt::format("cannot decode systemd's answer: {}", std::strerror(-got))};
  return facts;
}

/// Returns "org.freedesktop.systemd1.Service" for "nginx.service".
std::string interface_of(const std::string& unit) {
  std::string kind = unit.substr(unit.rfind('.') + 1);
  if (!kind.empty() && kind[0] >= 'a' && kind[0] <= 'z') kind[0] = static_cast<char>(kind[0] - 'a' + 'A');
  return fmt::format("{}.{}", service, kind);
}

}  // namespace

int Bus::on_job_removed(sd_bus_message* message, void* self, sd_bus_error*) {
  std::uint32_t id = 0;
  const char *job = "", *unit = "", *result = "";
  if (sd_bus_message_read(message, "uoss", &id, &job, &unit, &result) < 0) return 0;
  static_cast<Bus*>(self)->ends_[job] = result;
  return on_change(message, self, nullptr);
}

int Bus::on_change(sd_bus_message*, void* self, sd_bus_error*) {
  static_cast<Bus*>(self)->changed_ = true;
  return 0;
}

Result<void> Bus::connect() {
  if (bus_ && sd_bus_is_open(bus_.get()) > 0) return {};
  heard_path_.clear();
  sd_bus* opened = nullptr;
  const int code = sd_bus_open_system(&opened);
  bus_.reset(opened);
  if (code < 0) {
    bus_.reset();
    return Error{Errc::not_connected, fmt::format("the system bus cannot be reached: {}", std::strerror(-code))};
  }
  sd_bus_set_method_call_timeout(bus_.get(), microseconds(answer_within));
  // This must come before Subscribe, and Subscribe before any other call: then the end of a job is never missed.
  const int matched =
      sd_bus_match_signal(bus_.get(), nullptr, service, manager_path, manager, "JobRemoved", on_job_removed, this);
  if (matched < 0)
    return Error{Errc::not_connected, fmt::format("the system bus does not answer: {}", std::strerror(-matched))};
  const auto subscribed = call(manager_path, manager, "Subscribe", "");
  if (!subscribed) return subscribed.error();
  return {};
}

Result<Bus::Message> Bus::call(const char* path, const char* interface, const char* method, const char* types, ...) {
  sd_bus_message* question = nullptr;
  int code = sd_bus_message_new_method_call(bus_.get(), &question, service, path, interface, method);
  const Message owned(question);
  va_list values;
  va_start(values, types);
  if (code >= 0 && *types != '\0') code = sd_bus_message_appendv(question, types, values);
  va_end(values);
  BusError error;
  sd_bus_message* answer = nullptr;
  if (code >= 0) code = sd_bus_call(bus_.get(), question, 0, &error.error, &answer);
  if (code >= 0) return Message(answer);
  const std::string_view name = error.error.name != nullptr ? error.error.name : "";
  const Errc kind = kind_of(name);
  // Whatever the cause was, the next call opens a new connection.
  if (kind == Errc::not_connected) bus_.reset();
  const char* const words = error.error.message != nullptr ? error.error.message : std::strerror(-code);
  return Error{kind, fmt::format("systemd does not {}: {}", method, words)};
}

Result<void> Bus::listen_to(const std::string& path) {
  if (heard_path_ == path) return {};
  const int code =
      sd_bus_match_signal(bus_.get(), nullptr, service, path.c_str(), properties, "PropertiesChanged", on_change, this);
  if (code < 0)
    return Error{Errc::not_connected, fmt::format("the system bus does not answer: {}", std::strerror(-code))};
  heard_path_ = path;
  return {};
}

Result<Facts> Bus::inspect(const std::string& unit) {
  if (const auto connected = connect(); !connected) return connected.error();
  const auto loaded = call(manager_path, manager, "LoadUnit", "s", unit.c_str());
  if (!loaded) return loaded.error();
  const char* path = "";
  if (sd_bus_message_read(loaded->get(), "o", &path) < 0)
    return Error{Errc::protocol, fmt::format("systemd names no object for {}", unit)};
  const std::string object = path;
  if (const auto heard = listen_to(object); !heard) return heard.error();
  const auto answer = call(object.c_str(), properties, "GetAll", "s", any_unit);
  if (!answer) return answer.error();
  return read_facts(answer->get());
}

std::string Bus::result_of(const std::string& unit) {
  if (!bus_ || heard_path_.empty()) return "";
  return property(heard_path_, interface_of(unit).c_str(), "Result");
}

Result<std::string> Bus::queue_job(const char* method, const std::string& unit, const char* mode) {
  if (const auto connected = connect(); !connected) return connected.error();
  const auto answer = call(manager_path, manager, method, "ss", unit.c_str(), mode);
  if (!answer) return answer.error();
  const char* job = "";
  sd_bus_message_read(answer->get(), "o", &job);
  return std::string(job);
}

std::string Bus::end_of(const std::string& job) {
  take_news();  // systemd has sent the result before it reported that the job is over
  const auto known = ends_.find(job);
  return known == ends_.end() ? "" : known->second;
}

void Bus::forget_failure(const std::string& unit) {
  if (connect()) static_cast<void>(call(manager_path, manager, "ResetFailedUnit", "s", unit.c_str()));
}

void Bus::keep_loaded(const std::string& unit) {
  if (connect()) static_cast<void>(call(manager_path, manager, "RefUnit", "s", unit.c_str()));
}

Result<void> Bus::reload() {
  if (const auto connected = connect(); !connected) return connected.error();
  const auto answer = call(manager_path, manager, "Reload", "");
  if (!answer) return answer.error();
  return {};
}

std::string Bus::property(const std::string& path, const char* interface, const char* name) {
  char* text = nullptr;
  if (!connect() || sd_bus_get_property_string(bus_.get(), service, path.c_str(), interface, name, nullptr, &text) < 0)
    return {};
  const std::unique_ptr<char, Release<std::free>> owned(text);
  return text;
}

bool Bus::cluster_is_stopping() {
  // The name systole.service, as encoded by sd_bus_path_encode().
  const std::string own_unit = fmt::format("{}/unit/systole_2eservice", manager_path);
  return property(manager_path, manager, "SystemState") == "stopping" ||
         property(own_unit, any_unit, "ActiveState") == "deactivating";
}

bool Bus::take_news() {
  int code = 0;
  while (bus_ && (code = sd_bus_process(bus_.get(), nullptr)) > 0) {
  }
  if (code < 0) bus_.reset();
  return bus_ != nullptr;
}

void Bus::wait(Duration longest) {
  const Time until = boot_time() + longest;
  changed_ = false;
  while (take_news()) {
    const Duration left = until - boot_time();
    if (changed_ || left <= Duration::zero()) return;
    if (sd_bus_wait(bus_.get(), microseconds(left)) < 0) return bus_.reset();
  }
}

}  // namespace systole::agents::systemd
