// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/copy/donor.hpp"

#include "agents/kit/attributes.hpp"
#include "agents/mysql/copy/copy_channel.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/sessions.hpp"
#include "agents/mysql/workers/port_filter.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

constexpr Duration joiner_timeout = 30s;
/// How long a session of the primary may hold up a copy. Writers wait behind the copy meanwhile.
constexpr Duration copy_grace = 5s;

int serve_joiner(agents::Call& own, const Settings& settings, const std::string& node, const CopyRequest& request) {
  own.log().notice("sending a copy of this database to {}", node);
  const agents::Attributes attributes(own.environment());
  const std::string name = copy_answer_name(own.meta().resource());
  const auto publish = [&](const std::string& text) {
    return attributes.set_private(name, text, {}, boot_time() + tool_timeout);
  };
  if (const auto known = announce_sources(own, {node}); !known) own.log().info("{}", known.error().what);
  const auto scratch = ScratchFolder::in(own.paths().state, "systole-copy");
  const auto sent =
      scratch ? answer_copy_request(settings, request, scratch->path(), publish, own.log()) : scratch.error();
  if (const auto withdrawn = publish(""); !withdrawn) own.log().info("{}", withdrawn.error().what);
  if (sent) {
    own.log().notice("{} has received its copy", node);
  } else {
    own.log().warning("{} did not receive its copy: {}", node, sent.error().what);
  }
  return sent ? 0 : 1;
}

}  // namespace

Result<void> answer_copy_request(const Settings& settings, const CopyRequest& request, const std::string& scratch,
                                 const std::function<Result<void>(const std::string&)>& publish, Log& log) {
  auto server = LocalServer::connect(settings, Deadline::in(settings.sql_timeout));
  if (!server) return server.error();
  const auto version = running_version(server->connection(), Deadline::in(settings.sql_timeout));
  if (!version) return version.error();
  const auto half = EphemeralKey::generate();
  if (!half) return half.error();
  const auto key = half->derive(request.half, settings.replication.password);
  if (!key) return key.error();
  if (auto published = publish(answer_text(request.half, half->shown())); !published) return published;
  auto channel = connect_for_copy(request.host, request.port, *key, Deadline::in(joiner_timeout));
  if (!channel) return channel.error();
  const auto bytes = size_of_database(settings);
  if (!bytes) return bytes.error();
  const CopyHead head{.bytes = *bytes, .series = series_of(*version)};
  const SessionId first_session = server->session_id();  // those of the tool come later
  SessionGuard guard(settings, log, "the copy for another node");
  return send_copy(*channel, settings, head, scratch, [&] {
    const Deadline deadline = Deadline::in(settings.sql_timeout);
    auto seen = server ? guard.read(*server, deadline) : server.error();
    if (!seen) {
      server = LocalServer::connect(settings, deadline);
      return;
    }
    for (Session& session : seen->all)
      session.works = session.user == server->account().user && session.id > first_session;
    guard.enforce(*server, *seen, copy_grace, deadline);
  });
}

void Donor::see(const std::string& node) {
  if (JobRunner(call_).may_be_alive(Job::donor)) return;
  const agents::Attributes attributes(call_.environment());
  const auto text = attributes.transient(copy_request_name(call_.meta().resource()), node, boot_time() + tool_timeout);
  if (!text) return;  // the helper asks again
  const auto request = parse_copy_request(*text);
  if (!request || request->donor != self_ || request->half == answered_) return;
  answered_ = request->half;
  const auto child = JobRunner(call_).start(Job::donor, settings_, [=](agents::Call& own, Settings& settings) {
    return serve_joiner(own, settings, node, *request);
  });
  if (!child) call_.log().warning("{} requests a copy, but: {}", node, child.error().what);
}

}  // namespace systole::mysql
