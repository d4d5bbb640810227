// SPDX-License-Identifier: GPL-2.0-or-later
// ocf:systole:Stateful is a file that says Promoted or Unpromoted, for testing managers of promotable clones.
#pragma once

#include "agents/kit/dummy_base.hpp"

namespace systole::agents::stateful {

class Stateful final : public DummyBase {
 public:
  const About& about() const override;
  OcfCode start(Call& call) override;
  OcfCode stop(Call& call) override;
  OcfCode monitor(Call& call) override;
  OcfCode promote(Call& call) override;
  OcfCode demote(Call& call) override;
  OcfCode notify(Call& call) override;
  OcfCode reload(Call& call) override;
};

}  // namespace systole::agents::stateful
