// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/database_sampler.hpp"
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <unistd.h>
#include <cerrno>
#include <ctime>
#include <tuple>
#include "agents/mysql/server/server_config.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "cib/xml/reader.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/wire/codec.hpp"
#include "health/readiness.hpp"

namespace systole::endpoint {
namespace {

constexpr int silent_heartbeats_max = 3;
constexpr Duration silence_least = 3s, no_beat_pause = 10s;

std::string time_in_words() {
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(std::time(nullptr)));
}

/// For every client: without accounts, and without texts from the server or files.
std::string words_of(const Error& error, const mysql::Settings& settings, Duration timeout) {
  if (settings.credentials_fault)
    return "the state of the database is unknown: the credentials file cannot be used; see the endpoint's log";
  if (error.code == Errc::not_connected) return fmt::format("no server listens at {}", settings.socket);
  if (error.code == Errc::timeout) return fmt::format("the server did not answer within {} ms", to_ms(timeout));
  if (error.code == sql::no_free_connection) return "the server has no free connection";
  if (error.code == Errc::permission)
    return "the server rejects the account in the resource's parameters; see the endpoint's log";
  return "the server closed the connection or sent an invalid answer; see the endpoint's log";
}

void read_record(const Parameters& parameters, const agents::Paths& paths, Seen& seen) {
  seen.helper = mysql::StateFile(paths, parameters.resource).helper();
  if (const auto own = mysql::OwnCopy(paths, parameters.resource).read()) seen.record = *own;
  if (seen.helper) seen.record = mysql::newer(seen.record, seen.helper->record);
}

constexpr Duration tool_timeout = 3s;
constexpr Duration read_every = 60s;       // a parameter may change without an effect on the server
constexpr Duration read_again_after = 5s;  // after an error
constexpr std::string_view agent_type = "mysql";

bool is_database(const cib::Primitive& primitive) {
  return primitive.standard == "ocf" && primitive.provider == "systole" && primitive.type == agent_type;
}

const cib::Clone* clone_around(const cib::Configuration& configuration, const cib::Primitive& primitive) {
  const cib::Resource* const top = cib::find_top(configuration, primitive.id);
  return top == nullptr ? nullptr : std::get_if<cib::Clone>(top);
}

cib::Pairs values_for(const cib::Configuration& configuration, const cib::Primitive& primitive, std::string_view node) {
  cib::Pairs attributes;
  cib::RuleSubject subject{.uname = node, .id = {}, .attributes = &attributes};
  for (const cib::Node& each : configuration.nodes) {
    if (each.uname.value != node) continue;
    subject.id = each.id;
    attributes = cib::all_values(each.attributes);
  }
  cib::Pairs values = cib::all_values(primitive.instance, &subject);
  if (const cib::Clone* const clone = clone_around(configuration, primitive))
    values.merge(cib::all_values(clone->instance, &subject));
  return values;
}

/// Returns the parameters that matter for querying the server.
auto essence_of(const Parameters& parameters) {
  const mysql::Settings& settings = parameters.settings;
  return std::tuple(parameters.node, parameters.resource, settings.socket, settings.control.user,
                    settings.control.password, settings.replication.user, settings.replication.password,
                    settings.credentials_fault, settings.max_slave_lag_s);
}

Environment call_environment(const Chosen& chosen) {
  Environment call{{"OCF_RESOURCE_INSTANCE", chosen.resource}};
  for (const auto& [name, value] : chosen.values) call.emplace("OCF_RESKEY_" + name, value);
  return call;
}

/// Reads the settings that the CIB does not have from the server's configuration.
Result<Parameters> parameters_in(const std::string& printed, const std::string& node, const std::string& wanted,
                                 const Environment& env) {
  const auto configuration = read_printed(printed);
  if (!configuration) return configuration.error();
  Parameters parameters{.node = std::string(trim(node)), .resource = {}, .settings = {}};
  const auto chosen = choose_database(*configuration, wanted, parameters.node);
  if (!chosen) return chosen.error();
  agents::Values values(mysql::about_mysql(), call_environment(*chosen));
  if (!values.given("socket")) {
    const auto asked = mysql::configured_options(mysql::settings_from(values), env, Deadline::in(tool_timeout));
    if (!asked) return asked.error();
    values.fall_back(mysql::about_mysql(), mysql::fallbacks_from(*asked, values));
  }
  parameters.resource = chosen->resource;
  parameters.settings = mysql::settings_from(values);
  parameters.settings.promotable = chosen->promotable;
  return parameters;
}

}  // namespace

Seen NodeSampler::sample() {
  const Deadline deadline = Deadline::in(timeout_);
  Seen seen;
  const auto known = keeper_.known();
  if (!known) {
    seen.silence =
        "the state of the database is unknown: the cluster manager has not sent the resource's parameters yet";
    seen.detail = known.error().what;
    note_role(seen);
    return seen;
  }
  if (parameters_ != *known) {
    server_.reset();  // the socket or the account may have changed
    parameters_ = *known;
  }
  const Parameters& now = *parameters_;
  seen.node = now.node;
  seen.resource = now.resource;
  seen.max_slave_lag_s = now.settings.max_slave_lag_s;
  const bool kept = server_.has_value();
  auto reported = ask(now.settings, seen, deadline);
  // The server may have restarted or closed the idle connection.
  if (!reported && kept && reported.error().code == Errc::io) {
    server_.reset();
    reported = ask(now.settings, seen, deadline);
  }
  if (!reported) note_silence(seen, reported.error());
  // Read the record after the server's answer, so that a newer one is not missed.
  read_record(now, agents::paths_from(process_environment()), seen);
  note_role(seen);
  return seen;
}

Result<void> NodeSampler::ask(const mysql::Settings& settings, Seen& seen, Deadline deadline) {
  if (!server_) {
    auto opened = mysql::LocalServer::connect(settings, deadline);
    if (!opened) return opened.error();
    server_.emplace(std::move(*opened));
  }
  const auto taken = ask_status(server_->connection(), server_->dialect(), "threads_connected", deadline);
  if (!taken) return taken.error();
  const mysql::Sample own = server_->sample(deadline, {.columns = "@@global.max_connections AS places"});
  if (own.failure) return *own.failure;
  seen.writable = own.is_writable();
  seen.applied = own.variables->applied();
  if (own.replication && own.replication->name.empty()) note_stream(*own.replication, seen, deadline);
  // If the server is full, close the connection: it may be the extra one that is reserved for administrators.
  if (parse_int<unsigned>(taken->value()).value_or(0) > own.number("places").value_or(0)) server_.reset();
  return {};
}

void NodeSampler::note_stream(const mysql::Replication& status, Seen& seen, Deadline deadline) {
  Stream stream{.status = status, .applied = seen.applied};
  const std::string progress = fmt::format("{} {}", stream.status.progress(), static_cast<int>(stream.status.io));
  if (std::exchange(progress_, progress) != progress) progressed_ = boot_time();
  stream.silent = boot_time() - progressed_;
  if (const Duration period = stream.status.heartbeat_period; period > Duration::zero())
    stream.silence_max = std::max(silence_least, period * silent_heartbeats_max);
  ask_beat(stream, deadline);
  seen.stream = std::move(stream);
}

void NodeSampler::ask_beat(Stream& stream, Deadline deadline) {
  if (boot_time() < no_beat_until_) return;
  const auto answer = server_->ask("SELECT MAX(ts) FROM systole.heartbeat", deadline);
  timespec wall{};
  ::clock_gettime(CLOCK_REALTIME, &wall);
  const auto row_us = answer ? parse_int<std::int64_t>(answer->value()) : std::nullopt;
  if (!row_us) {
    no_beat_until_ = boot_time() + no_beat_pause;
    return;
  }
  stream.beat_age_ms = beat_.see(*row_us, std::int64_t{wall.tv_sec} * 1'000'000 + wall.tv_nsec / 1000, boot_time());
}

void NodeSampler::note_silence(Seen& seen, const Error& error) {
  server_.reset();
  keeper_.doubt();
  seen.silence = words_of(error, parameters_->settings, timeout_);
  seen.detail = error.what;
  seen.writable = false;
  seen.stream.reset();
}

void NodeSampler::note_role(Seen& seen) {
  const std::string role(role_of(seen));
  if (role != role_) {
    role_ = role;
    since_ = time_in_words();
  }
  seen.since = since_;
}

Result<Chosen> choose_database(const cib::Configuration& configuration, std::string_view wanted,
                               std::string_view node) {
  std::vector<const cib::Primitive*> found;
  std::vector<std::string> names;
  for (const cib::Primitive* const each : cib::primitives_of(configuration)) {
    if (!is_database(*each)) continue;
    const cib::Clone* const clone = clone_around(configuration, *each);
    if (!wanted.empty() && each->id.value != wanted && (clone == nullptr || clone->id.value != wanted)) continue;
    found.push_back(each);
    names.push_back(each->id.value);
  }
  if (found.empty())
    return Error{Errc::not_found, wanted.empty()
                                      ? "the cluster has no resource of ocf:systole:mysql"
                                      : fmt::format("the cluster has no resource '{}' of ocf:systole:mysql", wanted)};
  if (found.size() > 1)
    return Error{Errc::invalid,
                 fmt::format("the cluster has several databases; choose one with --resource: {}", join(names, ", "))};
  const cib::Clone* const clone = clone_around(configuration, *found.front());
  return Chosen{.resource = found.front()->id.value,
                .values = values_for(configuration, *found.front(), node),
                .promotable = clone != nullptr && cib::is_promotable(*clone)};
}

Result<cib::Configuration> read_printed(std::string_view configuration) {
  // Disable schema validation: a newer cluster manager may allow more than our schema.
  const auto tree = cib::xml::parse(
      fmt::format(R"(<cib validate-with="none" admin_epoch="0" epoch="0" num_updates="0">{}<status/></cib>)",
                  configuration),
      limits::document_bytes_max, "the cluster's configuration");
  if (!tree) return tree.error();
  return cib::xml::read_configuration(*tree);
}

ParameterKeeper::ParameterKeeper(std::string wanted, int memory, std::function<void(const std::string&)> warn)
    : wanted_(std::move(wanted)),
      memory_(memory),
      warn_(std::move(warn)),
      env_(process_environment()),
      known_(Error{Errc::not_connected, "waiting for the cluster to send the resource's parameters"}) {
  const auto saved = read_file(fmt::format("/proc/self/fd/{}", memory), 2 * limits::document_bytes_max);
  if (const auto answers = wire::decode<std::vector<std::string>>(saved ? *saved : ""); answers && answers->size() == 2)
    if (auto earlier = parameters_in(answers->front(), answers->back(), wanted_, env_))
      known_ = std::make_shared<const Parameters>(std::move(*earlier));
  thread_ = std::thread([this] { run(); });
}

Result<Parameters> ParameterKeeper::ask_cluster() {
  const auto node = own_node_name();
  if (!node) return node.error();
  const auto printed = query_cib("/cib/configuration");
  if (!printed) return printed.error();
  auto parameters = parameters_in(*printed, *node, wanted_, env_);
  if (parameters && memory_ >= 0) save(wire::encode(std::vector{*printed, *node}));
  return parameters;
}

/// A successor cannot decode a part of the bytes, and then waits for the cluster.
void ParameterKeeper::save(const std::string& bytes) {
  const ssize_t written = ::ftruncate(memory_, 0) == 0 ? ::pwrite(memory_, bytes.data(), bytes.size(), 0) : -1;
  const int cause = written < 0 ? errno : ENOSPC;
  const bool failed = written != std::ssize(bytes);
  if (failed && !save_failed_)
    warn_(fmt::format("{}; {}", errno_error("cannot cache the resource's parameters", cause).what, without_cache));
  save_failed_ = failed;
}

ParameterKeeper::~ParameterKeeper() {
  {
    const std::scoped_lock lock(guard_);
    over_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

ParameterKeeper::Known ParameterKeeper::known() const {
  const std::scoped_lock lock(guard_);
  return known_;
}

void ParameterKeeper::doubt() {
  {
    const std::scoped_lock lock(guard_);
    doubted_ = true;
  }
  wake_.notify_all();
}

void ParameterKeeper::read_again() {
  auto read = ask_cluster();
  const std::scoped_lock lock(guard_);
  if (read && known_ && essence_of(*read) == essence_of(**known_)) return;  // keep open connections
  if (read)
    known_ = std::make_shared<const Parameters>(std::move(*read));
  else if (!known_)
    known_ = read.error();  // otherwise keep the last valid parameters
}

void ParameterKeeper::run() {
  for (;;) {
    read_again();
    std::unique_lock lock(guard_);
    doubted_ = doubted_ || !known_;
    if (wake_.wait_for(lock, read_again_after, [this] { return over_; })) return;
    if (wake_.wait_for(lock, doubted_ ? Duration::zero() : read_every, [this] { return over_ || doubted_; }) && over_)
      return;
    doubted_ = false;
  }
}

}  // namespace systole::endpoint
