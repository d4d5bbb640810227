// SPDX-License-Identifier: GPL-2.0-or-later
// ocf:systole:IPaddr keeps an IP address on this node. Each action gathers Facts, lets plan.hpp decide, and acts.
#pragma once

#include "agents/kit/agent.hpp"
#include "agents/ocf/IPaddr/options.hpp"

namespace systole::agents::ipaddr {

class IPaddr final : public Agent {
 public:
  const About& about() const override { return ipaddr::about; }
  OcfCode validate(Call& call) override;
  OcfCode start(Call& call) override;
  OcfCode stop(Call& call) override;
  OcfCode monitor(Call& call) override;
  OcfCode extra(Call& call) override;  // watch
};

}  // namespace systole::agents::ipaddr
