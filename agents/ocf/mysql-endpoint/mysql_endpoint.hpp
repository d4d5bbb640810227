// SPDX-License-Identifier: GPL-2.0-or-later
// The agent ocf:systole:mysql-endpoint keeps `systole mysql endpoint` running on a node, for clusters whose manager
// should do this instead of a service manager. Its only state is the process, which may be killed at any moment.
#pragma once

#include <cstdint>
#include <optional>
#include "agents/kit/agent.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/net/address.hpp"

namespace systole::agents::endpoint {

inline constexpr std::uint16_t default_port = 9200;
/// The name of the endpoint's process (/proc/PID/comm) while it waits for the port. An answer at that port could be
/// forged.
inline constexpr const char* waiting_name = "waits-for-port";

const About& about_mysql_endpoint();

class MysqlEndpoint final : public Agent {
 public:
  const About& about() const override { return about_mysql_endpoint(); }
  OcfCode validate(Call& call) override;
  OcfCode start(Call& call) override;
  OcfCode stop(Call& call) override;
  OcfCode monitor(Call& call) override;
};

// Checks whether a program answers in HTTP at an address of this machine.

struct Greeting {
  std::optional<std::int64_t> certificate_expires_s;  // seconds since 1970; nullopt: it serves plain HTTP
};

/// Succeeds with any HTTP status, because an endpoint works even if its database is down. Errors: not_connected: no
/// program listens there; timeout: it does not answer; protocol: it does not speak HTTP.
Result<Greeting> ask(net::Address address, Time deadline);

}  // namespace systole::agents::endpoint
