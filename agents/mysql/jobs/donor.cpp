// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/donor.hpp"

#include "agents/kit/attributes.hpp"
#include "agents/mysql/jobs/reseed.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

int send_copy(agents::Call& own, const Settings& settings, const std::string& node, const CopyRequest& request) {
  own.log().notice("sending a copy of this database to {}", node);
  const agents::Attributes attributes(own.environment());
  const std::string name = copy_answer_name(own.meta().resource());
  const auto publish = [&](const std::string& text) {
    return attributes.set_private(name, text, {}, boot_time() + tool_timeout);
  };
  const auto scratch = ScratchFolder::in(own.paths().state, "systole-copy");
  const auto given =
      scratch ? answer_copy_request(settings, request, scratch->path(), publish, own.log()) : scratch.error();
  if (const auto withdrawn = publish(""); !withdrawn) own.log().info("{}", withdrawn.error().what);
  if (given) {
    own.log().notice("{} has received its copy", node);
  } else {
    own.log().warning("{} did not receive its copy: {}", node, given.error().what);
  }
  return given ? 0 : 1;
}

}  // namespace

bool Donor::is_sending() const {
  return JobRunner(call_).may_be_alive(Job::donor);
}

void Donor::see(const std::string& node) {
  if (is_sending()) return;
  const agents::Attributes attributes(call_.environment());
  const auto text = attributes.transient(copy_request_name(call_.meta().resource()), node, boot_time() + tool_timeout);
  if (text) consider(node, *text);
}

void Donor::consider(const std::string& node, std::string_view text) {
  const auto request = parse_copy_request(text);
  if (!request || request->donor != self_ || request->half == answered_) return;
  answered_ = request->half;
  const auto child = JobRunner(call_).start(
      Job::donor, settings_, [&](agents::Call& own) { return send_copy(own, settings_, node, *request); });
  if (!child) call_.log().warning("{} requests a copy, but: {}", node, child.error().what);
}

}  // namespace systole::mysql
