// SPDX-License-Identifier: GPL-2.0-or-later
// `systole web`: turns the web page on and off, on all nodes.
#pragma once

#include <string>

#include "tools/program.hpp"

namespace systole::tools {

inline constexpr std::uint16_t web_default_port = 7630;
/// The id of the cluster property set that enables the page.
inline constexpr std::string_view web_properties = "systole-web";
/// The administrator's certificate for the page, with its key.
inline constexpr const char* web_certificate_file = "/etc/systole/web.pem";
/// A private node attribute. If the page works, it is a number: when that certificate expires, in seconds since 1970,
/// or 0 without one. Otherwise it is the reason why the page cannot start.
inline constexpr const char* web_attribute = "systole-web";

/// `listen`: an address with or without a port, as in "192.0.2.1:7630"; "*" for all.
int enable_web(ToolContext& here, const std::string& listen);
int disable_web(ToolContext& here);

}  // namespace systole::tools
