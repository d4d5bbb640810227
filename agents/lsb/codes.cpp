// SPDX-License-Identifier: GPL-2.0-or-later
// See codes.hpp.
#include "agents/lsb/codes.hpp"

#include <algorithm>
#include <array>

namespace systole::lsb {
namespace {

struct Row {
  OcfCode code;
  std::string_view words;
  Lsb lsb;
  LsbStatus status;
};

constexpr std::array rows{
    Row{OcfCode::ok, "ok", Lsb::ok, LsbStatus::running},
    Row{OcfCode::error, "error", Lsb::generic, LsbStatus::unknown},
    Row{OcfCode::bad_arguments, "wrong arguments for this machine", Lsb::args, LsbStatus::unknown},
    Row{OcfCode::unimplemented, "action not implemented", Lsb::unimplemented, LsbStatus::unknown},
    Row{OcfCode::permission, "insufficient privileges", Lsb::permission, LsbStatus::unknown},
    Row{OcfCode::not_installed, "not installed", Lsb::installed, LsbStatus::stopped},
    Row{OcfCode::not_configured, "not configured", Lsb::configured, LsbStatus::unknown},
    Row{OcfCode::not_running, "not running", Lsb::not_running, LsbStatus::stopped},
    Row{OcfCode::promoted, "running, promoted", Lsb::ok, LsbStatus::running},
    Row{OcfCode::failed_promoted, "promoted, but failed", Lsb::generic, LsbStatus::unknown},
    Row{OcfCode::degraded, "running, degraded", Lsb::ok, LsbStatus::running},
    Row{OcfCode::degraded_promoted, "promoted, degraded", Lsb::ok, LsbStatus::running},
};

const Row* row_of(int code) {
  const auto found = std::ranges::find(rows, code, [](const Row& row) { return static_cast<int>(row.code); });
  return found == rows.end() ? nullptr : &*found;
}

}  // namespace

bool is_ocf_code(int code) {
  return row_of(code) != nullptr;
}

std::string in_words(int ocf_code) {
  const Row* const row = row_of(ocf_code);
  return std::string(row == nullptr ? "no OCF code" : row->words);
}

Lsb lsb_code(int ocf_code) {
  const Row* const row = row_of(ocf_code);
  return row == nullptr ? Lsb::generic : row->lsb;
}

LsbStatus lsb_status(int ocf_code) {
  const Row* const row = row_of(ocf_code);
  return row == nullptr ? LsbStatus::unknown : row->status;
}

std::string_view heartbeat_word(int ocf_code) {
  switch (lsb_status(ocf_code)) {
    case LsbStatus::running:
      return "running";
    case LsbStatus::stopped:
      return "stopped";
    case LsbStatus::unknown:
      break;
  }
  // The agent could not check the resource. Heartbeat then calls start, which reports the reason.
  static constexpr std::array unasked{OcfCode::bad_arguments, OcfCode::unimplemented, OcfCode::permission,
                                      OcfCode::not_configured};
  const bool asked = std::ranges::find(unasked, static_cast<OcfCode>(ocf_code)) == unasked.end();
  return asked ? "running, with a fault" : "unknown";
}

}  // namespace systole::lsb
