// SPDX-License-Identifier: GPL-2.0-or-later
// Serves HTTP/1 to strangers. Each phase of a connection has limits for time and size. The number of connections is
// limited, too: the address with the most of them loses its oldest one, so that one machine cannot keep the others out.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>

#include "common/base/handles.hpp"
#include "common/base/time.hpp"
#include "services/web/server_certificate.hpp"

namespace systole::web {

struct Request {
  std::string method = "GET", target = {}, body = {};  // only POST has a body
  std::map<std::string, std::string> headers = {};     // by their names in lower case
  std::string address = {};                            // of the client
  bool lacks_tls = false;                              // it came in plain HTTP, although the server has a certificate

  std::string path() const { return target.substr(0, target.find('?')); }
  /// Returns "" if there is no such header.
  std::string header(const std::string& name) const { return headers.contains(name) ? headers.at(name) : ""; }
};

struct Response {
  unsigned status = 200;
  std::string type = "application/json", body = {};
  std::map<std::string, std::string> headers = {};  // "Connection: close" ends the connection
};

class HttpServer {
 public:
  using Receiver = std::function<void(Response)>;
  /// It must call the receiver once, now or later.
  using Handler = std::function<void(const Request&, const Receiver&)>;
  static constexpr std::size_t connections_max = 128;

  /// Serves HTTPS if there is a certificate, which must outlive this object. `timeout` is for a connection's first
  /// request.
  HttpServer(boost::asio::io_context& context, Handler handler, http::ServerCertificate* certificate,
             Duration timeout = 10s);
  ~HttpServer();
  /// `socket` listens already.
  void accept_on(Fd socket);

 private:
  class Connection;
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace systole::web
