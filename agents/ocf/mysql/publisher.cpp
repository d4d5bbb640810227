// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql/publisher.hpp"

#include <ctime>

#include "agents/kit/attributes.hpp"
#include "agents/kit/manager.hpp"

namespace systole::mysql {

void Publisher::step(const SeenServer& seen, const Record& record, std::optional<Trouble> trouble) {
  constexpr Duration metrics_interval = 5s, certificate_every = 30s, timeout = 1s;
  if (!agents::crmd_called(call_.environment()) || !seen.answers) return;
  const Time now = boot_time();
  for (const News::Event& event : news_.step(now, {seen, record.in_sync, std::move(trouble)}))
    agents::report_event(call_, event.text, event.warns);
  if (const std::pair copies(record.primary, record.in_sync); copies != copies_) {
    copies_ = copies;
    metrics_.since_s = std::time(nullptr);
    next_metrics_ = now;
  }
  if (now < next_metrics_) return;
  next_metrics_ = now + metrics_interval;
  metrics_.lag_s = to_ms(seen.behind) / 1000;
  if (now >= next_certificate_) {
    next_certificate_ = now + certificate_every;
    if (const auto end = sampler_.certificate_end(timeout)) metrics_.expires_s = *end;
  }
  if (published_ == metrics_) return;
  const agents::Attributes attributes(call_.environment());
  if (attributes.set_private(metrics_attribute(call_.meta().resource()), to_string(metrics_), {},
                             boot_time() + timeout))
    published_ = metrics_;
}

}  // namespace systole::mysql
