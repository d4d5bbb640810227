// SPDX-License-Identifier: GPL-2.0-or-later
// Communicates with the kernel's netlink families through libnl-3.
#pragma once

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/socket.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/bytes.hpp"
#include "common/base/handles.hpp"
#include "common/base/ip.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::net {

/// A message's attributes by type, up to `most`. A truncated or invalid one and all that follow count as missing.
template <int most>
class Attributes {
 public:
  Attributes(Bytes body, std::size_t fixed) {
    const std::size_t begin = std::min(static_cast<std::size_t>(NLMSG_ALIGN(static_cast<int>(fixed))), body.size());
    // libnl only reads this, but its interface has no const.
    auto* const head = reinterpret_cast<nlattr*>(const_cast<std::byte*>(body.data() + begin));
    static_cast<void>(nla_parse(found_.data(), most, head, static_cast<int>(body.size() - begin), nullptr));
  }

  bool has(int type) const { return found_[static_cast<std::size_t>(type)] != nullptr; }
  Bytes bytes(int type) const {
    const nlattr* const one = found_[static_cast<std::size_t>(type)];
    if (one == nullptr) return {};
    return {static_cast<const std::byte*>(nla_data(one)), static_cast<std::size_t>(nla_len(one))};
  }
  template <class T>
  std::optional<T> value(int type) const {
    return peek<T>(bytes(type));
  }
  std::optional<Ip> ip(int type, IpFamily family) const {
    const Bytes raw = bytes(type);
    return ip_from(family, raw.data(), raw.size());
  }
  /// Returns the text up to the first NUL.
  std::string text(int type) const {
    const Bytes raw = bytes(type);
    if (raw.empty()) return {};
    const auto* const begin = reinterpret_cast<const char*>(raw.data());
    return {begin, ::strnlen(begin, raw.size())};
  }
  /// Returns all texts of one type in a list.
  std::vector<std::string> texts(int list, int type) const {
    std::vector<std::string> all;
    const Bytes inside = bytes(list);
    const auto* one = reinterpret_cast<const nlattr*>(inside.data());
    for (int left = static_cast<int>(inside.size()); nla_ok(one, left); one = nla_next(one, &left)) {
      const auto* const begin = static_cast<const char*>(nla_data(one));
      if (nla_type(one) == type) all.emplace_back(begin, ::strnlen(begin, static_cast<std::size_t>(nla_len(one))));
    }
    return all;
  }

 private:
  std::array<nlattr*, most + 1> found_{};
};

/// A request that is built step by step.
class Request {
 public:
  Request(std::uint16_t type, std::uint16_t flags, std::size_t bytes_max = 4096);
  Request& put(const void* data, std::size_t size);
  template <class T>
  Request& fixed(const T& part) {
    return put(&part, sizeof part);
  }
  Request& attribute(int type, const void* data, std::size_t size);
  Request& attribute(int type, std::string_view text);  // with a NUL at the end
  Request& attribute(int type, std::uint32_t value);
  Request& attribute(int type, const Ip& ip);

  /// Adds an attribute that consists of those that `fill` adds.
  Request& nest(int type, const std::function<void()>& fill);

  nl_msg* message() const { return message_.get(); }
  /// Returns everything after the header, which is what a parser gets.
  Bytes body() const;

 private:
  std::unique_ptr<nl_msg, Release<nlmsg_free>> message_;
};

/// A connection to one of the kernel's families. Every wait ends at the deadline.
class Netlink {
 public:
  using Take = std::function<void(std::uint16_t type, Bytes body)>;

  /// `protocol` is NETLINK_ROUTE or NETLINK_SOCK_DIAG.
  static Result<Netlink> open(int protocol, Time deadline);

  void set_deadline(Time deadline) { deadline_ = deadline; }

  /// Sends the request and waits for the acknowledgement. Errors: permission, exists (EEXIST), not_found
  /// (EADDRNOTAVAIL, ENODEV, ENOENT), invalid (EOPNOTSUPP), timeout, io.
  Result<void> ask(const Request& request, const std::string& tried);
  /// Sends the request once, and passes each answer to `take`.
  /// Returns true if the answer is complete, and false if the data has changed while it was listed.
  Result<bool> converse(const Request& request, const std::string& tried, const Take& take);
  /// Sends the request and passes the type and the body of each answer to `take`, until the dump is complete. If the
  /// kernel reports that the data has changed during the dump, it calls forget() and starts again, because entries
  /// may be missing. Errc::timeout: no dump was complete before the deadline.
  Result<void> dump(const Request& request, const std::string& tried, const std::function<void()>& forget,
                    const Take& take);

 private:
  using Socket = std::unique_ptr<nl_sock, Release<nl_socket_free>>;
  Netlink(Socket socket, Time deadline) : socket_(std::move(socket)), deadline_(deadline) {}
  Result<void> wait(const std::string& tried);

  Socket socket_;
  Time deadline_;
  std::uint32_t sequence_ = 0;
};

}  // namespace systole::net
