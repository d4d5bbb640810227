// SPDX-License-Identifier: GPL-2.0-or-later
// See org.freedesktop.systemd1(5).
#include "agents/systemd/facts.hpp"

#include <fmt/format.h>

#include <array>
#include <utility>

namespace systole::agents::systemd {
namespace {

/// Describes a result of systemd; "" for "success" and for unknown values.
std::string_view in_words(std::string_view result) {
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 11> words{{
      {"exit-code", "one of its processes exited with an error"},
      {"signal", "one of its processes was killed by a signal"},
      {"core-dump", "one of its processes crashed"},
      {"timeout", "it was not ready in time (TimeoutStartSec=)"},
      {"protocol", "it did not behave as its Type= requires"},
      {"resources", "systemd could not provide a resource that it needs"},
      {"watchdog", "it did not answer its watchdog"},
      {"oom-kill", "the kernel ran out of memory"},
      {"start-limit-hit", "it was started too often in a short time"},
      {"exec-condition", "its ExecCondition= prevented the start"},
      {"assert", "an Assert…= of it is not met"},
  }};
  for (const auto& [word, text] : words)
    if (word == result) return text;
  return "";
}

}  // namespace

Phase phase_of(std::string_view active) {
  if (active == "active" || active == "reloading" || active == "refreshing") return Phase::on;
  if (active == "inactive" || active == "failed") return Phase::off;
  if (active == "activating" || active == "deactivating") return Phase::changing;
  return Phase::unknown;
}

Phase phase_of(const Facts& facts) {
  const Phase phase = phase_of(facts.active);
  return phase == Phase::off && facts.job != 0 ? Phase::changing : phase;
}

bool is_settled(const Facts& facts) {
  return facts.job == 0 && phase_of(facts.active) != Phase::changing;
}

std::optional<Verdict> obstacle_to(const std::string& unit, const Facts& facts) {
  if (facts.load == "loaded") return std::nullopt;
  if (facts.load == "not-found")
    return Verdict{OcfCode::not_installed, fmt::format("unit {} does not exist on this machine", unit)};
  // This is a hard error, not a fatal one: the unit may be usable on another node.
  if (facts.load == "masked")
    return Verdict{OcfCode::not_installed, fmt::format("{0} is masked on this machine: systemctl unmask {0}", unit)};
  return Verdict{OcfCode::not_installed,
                 fmt::format("systemd cannot use {} ({}{}{}): systemd-analyze verify {}", unit, facts.load,
                             facts.load_error.empty() ? "" : ": ", facts.load_error, unit)};
}

std::string why_not_started(const std::string& unit, const Facts& facts, std::string_view job,
                            std::string_view result) {
  const std::string see = fmt::format("see: systemctl status {}", unit);
  if (job == "dependency") return fmt::format("{} was not started, because a unit that it needs failed; {}", unit, see);
  if (job == "canceled") return fmt::format("the start of {} was cancelled by another program; {}", unit, see);
  if (!facts.condition) return fmt::format("{} was not started: a Condition…= of it is not met; {}", unit, see);
  if (facts.active == "inactive" && (job.empty() || job == "done"))
    return fmt::format(
        "{} exited as soon as it was started, but a cluster can only monitor units that stay active (RemainAfterExit=)",
        unit);
  const std::string_view last = job == "assert" ? job : result;
  const std::string_view words = in_words(last);
  return fmt::format("{} did not start: {}{}{}{}; {}", unit, words, words.empty() ? "" : " (",
                     last.empty() || last == "success" ? (job.empty() ? "failed" : job) : last,
                     words.empty() ? "" : ")", see);
}

std::string warning_about_boot(const std::string& unit, const Facts& facts) {
  if (!facts.file_state.starts_with("enabled")) return "";
  return fmt::format(
      "{0} is enabled, so this machine starts it at boot, before the cluster knows where it may run: systemctl disable "
      "{0}",
      unit);
}

}  // namespace systole::agents::systemd
