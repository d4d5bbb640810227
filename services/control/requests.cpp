// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/control/requests.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <ctime>
#include <vector>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/os/accounts.hpp"
#include "common/os/clock.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/subprocess.hpp"

namespace systole::control {
namespace {

Error cannot_yield(const std::string& resource, const Error& why) {
  return {why.code, fmt::format("the primary of {} cannot move now: {}", resource, why.what)};
}

}  // namespace

std::string calling_user() {
  return std::string(value_or(process_environment(), "SUDO_USER", local_user_name(::geteuid())));
}

std::string LocalCommand::signature() {
  return fmt::format("{}@{}:{}.{}", join(words(calling_user()), "_"), self_, ::getpid(),
                     to_ms(time().time_since_epoch()));
}

Time LocalCommand::time() {
  return boot_time();
}

std::int64_t LocalCommand::wall_seconds() {
  return std::time(nullptr);
}

bool LocalCommand::pause(Duration duration) {
  pause_for(duration, never);
  return !InterruptMark::is_set();
}

Result<std::optional<mysql::AdminRequest>> CommandAtCrmd::read(const std::string& node, mysql::RequestSlot slot) {
  const auto reply = daemon_.ask(wire::ipc::QueryAttribute{request_attribute(resource_, slot), node});
  if (!reply) return reply.error();
  if (reply->exit_code != exit_code::ok && reply->exit_code != exit_code::no_such) return refusal(*reply);
  return mysql::parse_admin_request(reply->attributes.empty() ? "" : without_controls(reply->attributes[0].value));
}

Result<void> CommandAtCrmd::write(const std::string& node, mysql::RequestSlot slot,
                                  const std::optional<mysql::AdminRequest>& request) {
  const auto reply = daemon_.ask(
      wire::ipc::SetAttribute{request_attribute(resource_, slot), node, request ? to_string(*request) : "", {}, true});
  if (!reply) return reply.error();
  return reply->exit_code == exit_code::ok ? Result<void>() : refusal(*reply);
}

bool report_request(DaemonLink& daemon, wire::RequestEvent event, const std::string& resource) {
  if (event.by.empty()) event.by = calling_user();
  const std::string name = std::string(wire::request_attribute_prefix) + resource;
  const auto reply = daemon.ask(wire::ipc::SetAttribute{name, "", to_string(event), {}, true});
  return reply && reply->exit_code == exit_code::ok;
}

Result<void> check_handovers(const health::Situation& situation, const Handovers& wanted) {
  for (const auto& [resource, request] : wanted) {
    const mysql::DatabaseFacts& facts = situation.databases.at(resource);
    if (const auto turn = check_turn(request, facts); !turn) return cannot_yield(resource, turn.error());
    if (const auto possible = may_begin(request, facts); !possible) return cannot_yield(resource, possible.error());
  }
  return {};
}

Result<int> hand_over(DaemonLink& daemon, const health::Situation& situation, const Handovers& wanted,
                      const std::function<int()>& change) {
  if (wanted.empty()) return change();
  const InterruptMark mark;
  std::vector<mysql::FiledRequest> filed;
  const auto await_all = [&]() -> Result<void> {
    for (const auto& [resource, request] : wanted) {
      auto one = mysql::FiledRequest::file(std::make_unique<CommandAtCrmd>(daemon, situation.cluster.self, resource),
                                           situation.databases.at(resource), request);
      // An ACL can allow the change, but no requests.
      if (!one && one.error().code == Errc::permission) return check_handovers(situation, wanted);
      if (!one) return cannot_yield(resource, one.error());
      filed.push_back(std::move(*one));
      if (const auto ready = filed.back().await(mysql::AdminRequest::Stage::yielding); !ready)
        return cannot_yield(resource, ready.error());
    }
    for (mysql::FiledRequest& each : filed)  // it may have failed while a later one was checked
      if (const auto ready = each.await(mysql::AdminRequest::Stage::yielding); !ready) return ready;
    return {};
  };
  const auto ready = await_all();
  Result<int> code = ready ? Result<int>(change()) : ready.error();
  if (code && *code == exit_code::ok) return code;
  for (mysql::FiledRequest& each : filed) {
    [[maybe_unused]] const auto withdrawn = each.withdraw();  // otherwise it expires
  }
  return code;
}

}  // namespace systole::control
