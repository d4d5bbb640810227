// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/pacemaker/server/qb_server.hpp"
#include <endian.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <poll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <string>
#include <string_view>
#include <utility>
#include "cib/model/change.hpp"
#include "common/base/handles.hpp"
#include "common/base/overloaded.hpp"
#include "common/base/result.hpp"
#include "common/os/accounts.hpp"
#include "crmd/io/peer_identity.hpp"
#include "crmd/io/service_manager.hpp"

namespace systole::pacemaker {
namespace {

/// The folder that libqb has made last; see chmod() below.
std::string newest_folder;

/// Lets this user, and no other, open the files in the folder that libqb has just made. Only the server can create,
/// rename or remove files there. Fails if libqb has made the folder in an unknown way.
Result<void> open_new_folder_to(uid_t user) {
  const std::string folder = std::exchange(newest_folder, {});
  if (folder.empty()) return Error{Errc::not_found, "this version of libqb makes no folder that can be kept private"};
  if (user == 0 || user == ::geteuid()) return {};
  const auto entry = [](std::uint16_t tag, std::uint16_t rights, std::uint32_t id = ~0U) {
    return posix_acl_xattr_entry{htole16(tag), htole16(rights), htole32(id)};
  };
  const struct {
    posix_acl_xattr_header header;
    std::array<posix_acl_xattr_entry, 5> entries;
  } acl{{htole32(POSIX_ACL_XATTR_VERSION)},
        {entry(ACL_USER_OBJ, ACL_READ | ACL_WRITE | ACL_EXECUTE), entry(ACL_USER, ACL_READ | ACL_EXECUTE, user),
         entry(ACL_GROUP_OBJ, 0), entry(ACL_MASK, ACL_READ | ACL_EXECUTE), entry(ACL_OTHER, 0)}};
  if (::lsetxattr(folder.c_str(), "system.posix_acl_access", &acl, sizeof acl, 0) == 0) return {};
  return errno_error(fmt::format("cannot open {} to user {} with a POSIX ACL", folder, user));
}

// Pacemaker's sockets have abstract names, which any local user can take while they are free. So this program binds
// them itself and not through libqb: it can then leave them with systemd while it restarts.

/// Returns a socket like that of a server of libqb. Errc::exists: a program of root or of hacluster listens there, such
/// as Pacemaker. Errc::refused: another user has taken the name.
Result<Fd> listen_as(std::string_view name) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::ranges::copy(name, address.sun_path + 1);  // libqb pads its names with zeros to the full length
  const auto* const at = reinterpret_cast<const sockaddr*>(&address);
  Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int on = 1;
  if (socket && ::bind(socket.get(), at, sizeof address) == 0 &&
      ::setsockopt(socket.get(), SOL_SOCKET, SO_PASSCRED, &on, sizeof on) == 0 &&
      ::listen(socket.get(), SOMAXCONN) == 0)
    return socket;
  if (errno != EADDRINUSE) return errno_error(fmt::format("cannot listen on the socket '{}'", name));
  const auto owner = ::connect(socket.get(), at, sizeof address) == 0 ? io::user_of_peer(socket.get()) : std::nullopt;
  if (owner && cib::is_privileged(local_user_name(*owner)))
    return Error{Errc::exists, fmt::format("the socket '{}' is in use: is Pacemaker running on this machine?", name)};
  return Error{Errc::refused, fmt::format("{} has taken the name of the socket '{}' (see: ss -xap)",
                                          owner ? "user " + local_user_name(*owner) : "another program", name)};
}

namespace asio = boost::asio;
namespace ipc = wire::ipc;
using boost::system::error_code;

constexpr Duration check_interval = 500ms, name_retry_interval = 1s;
constexpr Duration retry_interval = 5ms, reader_timeout = 30s;
constexpr std::size_t queued_bytes_max = 16 << 20, clients_max = 200;

struct Socket {
  const char* name;
  qb_ipc_type type;
  Service service;
};
constexpr std::array sockets{
    Socket{"cib_ro", QB_IPC_NATIVE, Service::cib_for_reading},
    Socket{"cib_rw", QB_IPC_NATIVE, Service::cib},
    Socket{"cib_shm", QB_IPC_SHM, Service::cib},
    Socket{"attrd", QB_IPC_NATIVE, Service::attributes},
    Socket{"crmd", QB_IPC_NATIVE, Service::controller},
    Socket{"stonith-ng", QB_IPC_NATIVE, Service::fencer},
    Socket{"pacemakerd", QB_IPC_NATIVE, Service::launcher},
};

/// A descriptor that libqb wants to be watched.
struct Watch : std::enable_shared_from_this<Watch> {
  Watch(asio::io_context& context, int fd) : descriptor(context, fd) {}

  void arm() {
    descriptor.async_wait(asio::posix::descriptor_base::wait_read,
                          [self = shared_from_this()](const error_code& error) {
                            if (error || !self->live) return;
                            // The callback may remove this watch and close the descriptor.
                            if (self->callback(self->descriptor.native_handle(), POLLIN, self->data) < 0) self->drop();
                            if (self->live) self->arm();
                          });
  }
  void drop() {
    if (!std::exchange(live, false)) return;
    descriptor.cancel();
    descriptor.release();
  }

  asio::posix::stream_descriptor descriptor;
  void* data = nullptr;
  qb_ipcs_dispatch_fn_t callback = nullptr;
  bool live = true;
};

QbServer* server = nullptr;
asio::io_context* loop = nullptr;
std::map<int, std::shared_ptr<Watch>> watches;
/// While a service starts: our socket, which takes the place of the one that libqb has opened; then that descriptor.
int substitute = -1, substituted = -1;

int32_t add_watch(qb_loop_priority, int32_t fd, int32_t, void* data, qb_ipcs_dispatch_fn_t callback) {
  if (substitute >= 0 && (substituted = ::dup3(std::exchange(substitute, -1), fd, O_CLOEXEC)) < 0) return -errno;
  const auto watch = std::make_shared<Watch>(*loop, fd);
  watch->data = data;
  watch->callback = callback;
  watches[fd] = watch;
  watch->arm();
  return 0;
}

int32_t change_watch(qb_loop_priority, int32_t fd, int32_t, void* data, qb_ipcs_dispatch_fn_t callback) {
  const auto watch = watches.find(fd);
  if (watch == watches.end()) return -ENOENT;
  watch->second->data = data;
  watch->second->callback = callback;
  return 0;
}

int32_t remove_watch(int32_t fd) {
  if (const auto watch = watches.extract(fd)) watch.mapped()->drop();
  return 0;
}

int32_t add_job(qb_loop_priority, void* data, qb_loop_job_dispatch_fn job) {
  asio::post(*loop, [data, job] { job(data); });
  return 0;
}

qb_ipcs_poll_handlers poll_handlers{add_job, add_watch, change_watch, remove_watch};

}  // namespace

/// One client of one socket.
class QbServer::Client : public std::enable_shared_from_this<Client> {
 public:
  Client(QbServer& owner, qb_ipcs_connection_t* connection, std::uint32_t user, Service service)
      : owner_(owner),
        connection_(connection),
        conversation_(converse(service, fmt::format("systole-{}-{}", ::getpid(), owner.next_client_++))),
        crmd_(owner.context_, owner.crmd_socket_, user),
        retry_(owner.context_) {}

  void received(std::string_view frame) {
    auto message = receiver_.take(frame);
    if (!message) return disconnect(message.error().what);
    if (!*message) return;
    (*message)->received_s = std::time(nullptr);
    perform(conversation_->received(std::move(**message)));
  }

  void cib_changed() { perform(conversation_->cib_changed()); }
  bool wants_changes() const { return conversation_->wants_changes(); }

  /// libqb has closed the connection.
  void part() {
    connection_ = nullptr;
    retry_.cancel();
  }

 private:
  struct Frame {
    bool is_event;
    std::string bytes;
  };

  void perform(const Effects& effects) {
    for (const Effect& effect : effects) {
      if (connection_ == nullptr) return;
      std::visit(Overloaded{
                     [this](const Say& say) { this->say(say); },
                     [this](const Ask& ask) {
                       crmd_.ask(ask.request, [self = weak_from_this()](const ipc::Reply& reply) {
                         if (const auto client = self.lock()) client->perform(client->conversation_->replied(reply));
                       });
                     },
                     [this](const Disconnect& why) { disconnect(why.why); },
                 },
                 effect);
    }
    if (wants_changes()) owner_.watch();
  }

  void say(const Say& say) {
    auto frames = frames_of(say.xml, say.request, receiver_.format());
    if (!frames) return disconnect(frames.error().what);
    for (std::string& frame : *frames) {
      queued_ += frame.size();
      out_.push_back({say.request == 0, std::move(frame)});
    }
    if (queued_ > queued_bytes_max) return disconnect("it does not read its answers");
    flush();
  }

  /// The connection's buffer is full until the client reads.
  void flush() {
    while (connection_ != nullptr && !out_.empty()) {
      const Frame& next = out_.front();
      const ssize_t sent = next.is_event ? ::qb_ipcs_event_send(connection_, next.bytes.data(), next.bytes.size())
                                         : ::qb_ipcs_response_send(connection_, next.bytes.data(), next.bytes.size());
      if (sent == -EAGAIN || sent == -ETIMEDOUT) {
        if (waited_ > reader_timeout) return disconnect("it does not read its answers");
        waited_ += retry_interval;
        retry_.expires_after(retry_interval);
        return retry_.async_wait([self = weak_from_this()](const error_code& stopped) {
          if (const auto client = stopped ? nullptr : self.lock()) client->flush();
        });
      }
      if (sent < 0) return disconnect(std::strerror(static_cast<int>(-sent)));
      waited_ = {};
      queued_ -= next.bytes.size();
      out_.pop_front();
    }
  }

  /// Later, because libqb may be in the middle of a call for this connection.
  void disconnect(const std::string& why) {
    if (connection_ == nullptr) return;
    owner_.log_.info("disconnecting a client of Pacemaker's protocol: {}", why);
    ::qb_ipcs_connection_ref(connection_);
    asio::post(owner_.context_, [connection = std::exchange(connection_, nullptr)] {
      ::qb_ipcs_disconnect(connection);
      ::qb_ipcs_connection_unref(connection);
    });
  }

  QbServer& owner_;
  qb_ipcs_connection_t* connection_;
  std::unique_ptr<Conversation> conversation_;
  Receiver receiver_;
  CrmdConnection crmd_;
  asio::steady_timer retry_;
  std::deque<Frame> out_;
  std::size_t queued_ = 0;
  Duration waited_{};
};

/// What libqb calls. The service's context is its Socket.
struct QbServer::Callbacks {
  static int32_t accept(qb_ipcs_connection_t* connection, uid_t user, gid_t group) {
    if (server->clients_.size() >= clients_max) return -EAGAIN;
    const std::string name = local_user_name(user);
    const std::vector<std::string> groups = local_groups_of(name);
    // This process runs in the group haclient. A user whom a directory service puts there is not in the files.
    const bool privileged = user == 0 || name == "hacluster";
    const bool member = group == ::getegid() || std::ranges::find(groups, "haclient") != groups.end();
    if (!privileged && !member) return -EACCES;
    if (const auto opened = open_new_folder_to(user); !opened) {
      server->log_.warning("refusing a client of Pacemaker's protocol: {}", opened.error().what);
      return -EACCES;
    }
    // Without root, this process cannot give the files to their user, only to the group. The folder keeps others out.
    ::qb_ipcs_connection_auth_set(connection, ::geteuid(), ::getegid(), privileged ? 0600 : 0660);
    const auto* const socket = static_cast<const Socket*>(::qb_ipcs_connection_service_context_get(connection));
    server->clients_[connection] = std::make_shared<Client>(*server, connection, user, socket->service);
    return 0;
  }

  static int32_t received(qb_ipcs_connection_t* connection, void* data, size_t size) {
    const auto client = server->clients_.find(connection);
    if (client != server->clients_.end())
      std::shared_ptr(client->second)->received({static_cast<const char*>(data), size});
    return 0;
  }

  static int32_t closed(qb_ipcs_connection_t* connection) {
    if (const auto client = server->clients_.extract(connection)) client.mapped()->part();
    return 0;
  }
};

QbServer::QbServer(asio::io_context& context, std::string crmd_socket, Log& log)
    : context_(context),
      crmd_socket_(std::move(crmd_socket)),
      log_(log),
      next_try_(context),
      watcher_(context, crmd_socket_, ::geteuid()),
      next_check_(context) {
  server = this;
  loop = &context;
}

QbServer::~QbServer() {
  for (const auto& [index, served] : services_) {
    // libqb would shut the socket down, also for the next run.
    remove_watch(served.descriptor);
    ::dup2(Fd(::open("/dev/null", O_RDONLY | O_CLOEXEC)).get(), served.descriptor);
    ::qb_ipcs_destroy(served.service);
  }
  server = nullptr;
}

Result<void> QbServer::open(io::KeptSockets kept) {
  std::string obstacle;
  for (std::size_t index = 0; index < sockets.size(); ++index) {
    if (services_.contains(index)) continue;
    const char* const name = sockets[index].name;
    Result<Fd> listener = kept.take_listener(name);
    if (!*listener) listener = listen_as(name);
    if (!listener && listener.error().code == Errc::refused) {
      obstacle = listener.error().what;
      continue;
    }
    if (const auto served = listener ? serve(index, *listener) : listener.error(); !served) return served;
    io::keep_listener(listener->get(), name);
  }
  if (obstacle != std::exchange(obstacle_, obstacle)) {
    if (obstacle.empty()) log_.notice("all sockets are served now");
    if (!obstacle.empty()) log_.warning("{}; Pacemaker's tools fail until it is free again", obstacle);
    io::notify_service_manager("STATUS=" + obstacle);
  }
  if (obstacle.empty()) return {};
  retry_open();
  return {};
}

void QbServer::retry_open() {
  next_try_.expires_after(name_retry_interval);
  next_try_.async_wait([this](const error_code& stopped) {
    if (stopped) return;
    const auto opened = open();
    if (opened) return;
    if (opened.error().what != std::exchange(obstacle_, opened.error().what)) log_.warning("{}", obstacle_);
    retry_open();
  });
}

/// libqb cannot use an existing socket. It opens one with a name that cannot be guessed, and add_watch() replaces it.
Result<void> QbServer::serve(std::size_t index, const Fd& listener) {
  static qb_ipcs_service_handlers handlers{Callbacks::accept, nullptr, Callbacks::received, Callbacks::closed, nullptr};
  const Socket& socket = sockets[index];
  const std::string tried = fmt::format("cannot serve the socket '{}'", socket.name);
  std::uint64_t random = 0;
  if (::getrandom(&random, sizeof random, 0) < 0) return errno_error(tried);
  qb_ipcs_service_t* const service =
      ::qb_ipcs_create(fmt::format("{}-{:x}", socket.name, random).c_str(), 0, socket.type, &handlers);
  if (service == nullptr) return errno_error(tried);
  ::qb_ipcs_service_context_set(service, const_cast<Socket*>(&socket));
  ::qb_ipcs_enforce_buffer_size(service, frame_bytes_max);
  ::qb_ipcs_poll_handlers_set(service, &poll_handlers);
  substitute = listener.get();
  const int failed = ::qb_ipcs_run(service);
  substitute = -1;
  if (failed != 0) return errno_error(tried, -failed);
  services_[index] = {service, substituted};
  return {};
}

void QbServer::watch() {
  if (std::exchange(watching_, true)) return;
  seen_.clear();
  schedule_watch();
}

void QbServer::schedule_watch() {
  next_check_.expires_after(check_interval);
  next_check_.async_wait([this](const error_code& stopped) {
    if (stopped) return;
    watching_ = std::ranges::any_of(clients_, [](const auto& each) { return each.second->wants_changes(); });
    if (!watching_) return;
    ipc::QueryCib head;
    head.no_children = true;
    watcher_.ask(head, [this](const ipc::Reply& reply) {
      const bool changed = reply.exit_code == 0 && reply.text != std::exchange(seen_, reply.text);
      const auto clients = clients_;  // a client may leave meanwhile
      for (const auto& [connection, client] : clients)
        if (changed && client->wants_changes()) client->cib_changed();
      schedule_watch();
    });
  });
}

}  // namespace systole::pacemaker

// Makes the folder with a connection's shared memory private. libqb opens it to the server's whole group before it asks
// whether to accept the client, and has no option against that: any member could replace a file by a link, which the
// client would follow. So this program defines chmod(), and leaves out that one call.
extern "C" [[gnu::used, gnu::visibility("default")]] int chmod(const char* path, mode_t mode) noexcept {
  const std::string_view name = path;
  constexpr std::string_view prefix = "/dev/shm/qb-";
  if (!name.starts_with(prefix) || name.find('/', prefix.size()) != std::string_view::npos)
    return ::fchmodat(AT_FDCWD, path, mode, 0);
  systole::pacemaker::newest_folder = name;  // it keeps the mode 0700 of mkdtemp()
  return 0;
}
