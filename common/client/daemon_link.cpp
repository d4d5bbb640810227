// SPDX-License-Identifier: GPL-2.0-or-later
// The calls block, with poll(2) for deadlines, because a tool does only one thing.
#include "common/client/daemon_link.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include "common/base/exit_codes.hpp"
#include "common/base/handles.hpp"
#include "common/os/accounts.hpp"
#include "common/os/clock.hpp"
#include "common/wire/ipc.hpp"

namespace systole {
namespace {

namespace ipc = wire::ipc;

constexpr std::size_t piece_bytes = 256 << 10;

std::string explain_refusal(const std::string& path) {
  if (::access(path.c_str(), F_OK) != 0)
    return fmt::format(
        "cannot connect to crmd at {}: this user has no access to the directory. Use sudo, or let root change its mode "
        "to 0755",
        path);
  const std::string user = local_user_name(::geteuid());
  const bool has_group = local_group_id("haclient").has_value();
  return fmt::format(
      "user '{0}' is not allowed to control the cluster: only root and members of the group haclient are. Use sudo, or "
      "let root run: {1}usermod --append --groups haclient {0}{2}, and log in again. Members of this group can run any "
      "program as root through the cluster",
      user, has_group ? "" : "groupadd --system haclient; ", has_group ? "" : "; systole daemon reexec");
}

bool is_closed(const Fd& socket) {
  pollfd state{socket.get(), 0, 0};
  return ::poll(&state, 1, 0) > 0;
}

template <class... Kinds>
bool is_any_of(const ipc::Request& request) {
  return (std::holds_alternative<Kinds>(request) || ...);
}

bool is_query(const ipc::Request& request) {
  return is_any_of<ipc::QueryCib, ipc::QueryAttribute, ipc::QueryCluster, ipc::QueryChronicle, ipc::QueryRights,
                   ipc::Why>(request);
}

std::string value_of(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

bool is_in_no_cluster() {
  return std::getenv("SYSTOLE_RUNDIR") == nullptr && ::access("/etc/systole/cluster.conf", F_OK) != 0;
}

std::string SocketLink::default_run_directory() {
  const char* const said = std::getenv("SYSTOLE_RUNDIR");
  return said != nullptr && said[0] != '\0' ? said : "/run/systole";
}

SocketLink::SocketLink(std::string run_directory) : path_(std::move(run_directory) + "/crmd.sock") {}

Result<void> SocketLink::connect() {
  if (const auto address = socket_address(path_); !address) return address.error();
  Fd fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!fd) return errno_error("cannot make a socket");
  // connect() blocks while the backlog of a daemon that hangs is full.
  const auto limit_ms = to_ms(std::max<Duration>(timeout_, 1ms));  // 0 would mean no limit
  const timeval limit{.tv_sec = limit_ms / 1000, .tv_usec = limit_ms % 1000 * 1000};
  ::setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  if (const int why = connect_socket(fd, path_); why != 0) {
    const bool has_no_cluster = (why == ENOENT || why == ECONNREFUSED) && is_in_no_cluster();
    if (has_no_cluster && ::access("/usr/sbin/pacemakerd", F_OK) == 0 &&
        ::access("/var/lib/pacemaker/cib/cib.xml", F_OK) == 0)
      return Error{
          Errc::not_connected,
          "this command needs crmd, but this machine belongs to a cluster of Pacemaker: use its tools, such as "
          "crm_mon, crm_resource --why, crm_resource --cleanup and crm_standby"};
    if (has_no_cluster)
      return Error{Errc::not_connected,
                   "this machine does not belong to a cluster yet: run 'systole init' to create one, or 'systole join' "
                   "to join one"};
    if (why == ENOENT || why == ECONNREFUSED)
      return Error{Errc::not_connected,
                   fmt::format("cannot connect to crmd at {}: it is not running on this node (systemctl start systole; "
                               "on a witness: systole-witness), or it uses another run directory (SYSTOLE_RUNDIR)",
                               path_)};
    if (why == EACCES) return Error{Errc::permission, explain_refusal(path_)};
    Error error = errno_error(fmt::format("cannot connect to crmd at {}", path_), why);
    error.code = Errc::not_connected;
    return error;
  }
  socket_ = std::move(fd);
  return {};
}

Result<void> SocketLink::wait(short events, Time until) {
  for (;;) {
    pollfd poll{socket_.get(), events, 0};
    const int ready = ::poll(&poll, 1, poll_ms(until));
    if (ready > 0) return {};
    if (ready < 0 && errno != EINTR) return errno_error("cannot wait for crmd");
    if (ready == 0)
      return Error{Errc::timeout,
                   fmt::format("crmd did not answer within {}: the request may still take effect", to_text(timeout_))};
  }
}

Result<void> SocketLink::send(std::string_view bytes, Time until) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno == EAGAIN || errno == EINTR) {
      if (const auto ready = wait(POLLOUT, until); !ready) return ready.error();
    } else {
      return Error{Errc::not_connected, fmt::format("crmd closed the connection: {}", std::strerror(errno))};
    }
  }
  return {};
}

Result<std::string> SocketLink::receive(std::size_t size, Time until) {
  std::string bytes;
  std::size_t have = 0;
  while (have < size) {
    if (have == bytes.size()) bytes.resize(std::min(size, have + piece_bytes));
    const ssize_t got = ::recv(socket_.get(), bytes.data() + have, bytes.size() - have, MSG_DONTWAIT);
    if (got > 0) {
      have += static_cast<std::size_t>(got);
    } else if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
      if (const auto ready = wait(POLLIN, until); !ready) return ready.error();
    } else {
      return Error{Errc::not_connected, "crmd exited before it answered: the request may have taken effect"};
    }
  }
  return bytes;
}

Result<ipc::Reply> SocketLink::ask(const ipc::Request& request) {
  if (!std::holds_alternative<ipc::QueryCluster>(request))  // a sandbox has no node list
    if (const auto allowed = check_no_sandbox(); !allowed) return allowed.error();
  if (socket_ && is_closed(socket_)) socket_.reset();
  auto reply = converse(request);
  // A re-exec closes all connections, but not the listening socket.
  if (!reply && reply.error().code == Errc::not_connected && socket_ && is_query(request)) {
    socket_.reset();
    reply = converse(request);
  }
  if (!reply) socket_.reset();  // the rest of it must not be read as the next reply
  return reply;
}

Result<ipc::Reply> SocketLink::converse(const ipc::Request& request) {
  const Time until = boot_time() + timeout_;
  if (!socket_)
    if (const auto connected = connect(); !connected) return connected.error();
  const auto frame = ipc::make_frame(wire::encode(request));
  if (!frame) return frame.error();
  if (const auto sent = send(*frame, until); !sent) return sent.error();
  const auto head_bytes = receive(ipc::frame_head_bytes, until);
  if (!head_bytes) return head_bytes.error();
  const auto head = ipc::read_frame_head(*head_bytes);
  if (!head) return head.error();
  const auto body = receive(head->body_bytes, until);
  if (!body) return body.error();
  auto reply = wire::decode<ipc::Reply>(*body);
  if (!reply)
    return Error{
        Errc::protocol,
        fmt::format("crmd uses protocol version {}, but this tool uses version {}: they belong to different releases",
                    head->version, ipc::protocol_version)};
  return std::move(*reply);
}

Error refusal(const ipc::Reply& reply) {
  for (const Errc code : {Errc::permission, Errc::protocol, Errc::not_found, Errc::invalid})
    if (exit_code_of({code, {}}) == reply.exit_code) return {code, reply.text};
  return {Errc::refused, reply.text};
}

std::string sandbox_file() {
  return value_of("CIB_file");
}

Result<void> check_no_sandbox() {
  if (const std::string shadow = value_of("CIB_shadow"); !shadow.empty())
    return Error{Errc::not_found,
                 fmt::format("CIB_shadow is '{}', but shadow CIBs are not supported: nothing was changed. Unset it to "
                             "work on the running cluster, or set CIB_file to the path of a copy",
                             shadow)};
  if (const std::string file = sandbox_file(); !file.empty())
    return Error{Errc::not_connected, fmt::format("CIB_file is '{}', but this command works only on the running "
                                                  "cluster: nothing was changed. Unset CIB_file first",
                                                  file)};
  return {};
}

}  // namespace systole
