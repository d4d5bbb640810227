// SPDX-License-Identifier: GPL-2.0-or-later
// ocf:systole:Dummy runs while a file exists. It is for testing managers: its actions can be slow, or fail.
#pragma once

#include "agents/kit/dummy_base.hpp"

namespace systole::agents::dummy {

class Dummy final : public DummyBase {
 public:
  const About& about() const override;
  OcfCode start(Call& call) override;
  OcfCode stop(Call& call) override;
  OcfCode monitor(Call& call) override;
  OcfCode reload(Call& call) override;
  OcfCode extra(Call& call) override;  // reload, migrate_to, migrate_from
};

}  // namespace systole::agents::dummy
