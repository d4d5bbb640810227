// SPDX-License-Identifier: GPL-2.0-or-later
// Converts arguments of haresources (IPaddr::192.168.3.103/24/eth0) to parameters of an OCF agent. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::lsb {

using Parameters = std::map<std::string, std::string>;

/// Reads "name=value" arguments. Errc::invalid: an argument has another form, or a name is given twice.
Result<Parameters> parse_parameters(const std::vector<std::string>& words);

/// Reads ip[/mask][/nic[:label]][/broadcast] into the parameters ip, cidr_netmask, nic, iflabel and broadcast. A part
/// that begins with a letter is the interface; any other part after the mask is the broadcast address.
Result<Parameters> parse_address(std::string_view text);

/// One call of a script in resource.d.
struct ResourceCall {
  std::string agent;  // "systole:IPaddr" for addresses; otherwise the name, with "heartbeat:Dummy" for heartbeat.Dummy
  Parameters parameters;
  std::string action;
  std::string instance;  // the same for the same arguments, such as "IPaddr_192.168.3.103"
  bool operator==(const ResourceCall&) const = default;
};

/// `name` is the name of the script, and `words` are all arguments, of which the last one is the action. IPaddr and
/// IPaddr2 begin with an address. Filesystem, MailTo, LVM, apache, IPsrcaddr, IPv6addr and Xinetd have the positional
/// arguments of Heartbeat's own scripts. Every agent takes name=value.
Result<ResourceCall> parse_resource_call(std::string_view name, const std::vector<std::string>& words);

}  // namespace systole::lsb
