// SPDX-License-Identifier: GPL-2.0-or-later
// See option_file.hpp.
#include "agents/mysql/server/option_file.hpp"

#include <fmt/format.h>

namespace systole::mysql {

std::string quoted_option(std::string_view text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '\\' || c == '"') quoted += '\\';
    quoted += c;
  }
  return quoted + '"';
}

std::string client_options(const sql::Endpoint& endpoint, const sql::Account& account) {
  std::string text = "[client]\n";
  if (!endpoint.socket.empty())
    text += fmt::format("protocol=socket\nsocket={}\n", quoted_option(endpoint.socket));
  else
    // Without its plugins the client cannot send the password in clear text, even if the server asks for that.
    text += fmt::format("protocol=tcp\nhost={}\nport={}\nplugin-dir=/nonexistent\n", quoted_option(endpoint.host),
                        endpoint.port);
  if (endpoint.tls.required) text += "ssl=1\n";
  if (!endpoint.tls.ca.empty()) text += fmt::format("ssl-ca={}\n", quoted_option(endpoint.tls.ca));
  if (endpoint.tls.verifies_host) text += "ssl-verify-server-cert=1\n";
  // Since 11.4 the clients verify by default, and so refuse a server without TLS.
  if (endpoint.socket.empty() && !endpoint.tls.encrypts()) text += "ssl-verify-server-cert=0\n";
  text += fmt::format("user={}\n", quoted_option(account.user));
  if (!account.password.empty()) text += fmt::format("password={}\n", quoted_option(account.password));
  return text;
}

}  // namespace systole::mysql
