// SPDX-License-Identifier: GPL-2.0-or-later
#include "cib/xml/resource_xml.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <ctime>

#include "common/base/ip.hpp"
#include "common/base/text.hpp"

namespace systole {

std::string operations_xml(std::string_view resource, const std::vector<WantedOperation>& operations) {
  std::string text = "<operations>";
  for (const WantedOperation& each : operations) {
    const std::string_view suffix = each.role == "Promoted" ? "-promoted" : "";
    text += fmt::format(R"(<op id="{}-{}{}" name="{}" interval="{}" timeout="{}")", resource, each.name, suffix,
                        each.name, each.interval, each.timeout);
    if (!each.on_fail.empty()) text += fmt::format(R"( on-fail="{}")", each.on_fail);
    text += each.role.empty() ? "/>" : fmt::format(R"( role="{}"/>)", each.role);
  }
  return text + "</operations>";
}

std::string pairs_xml(std::string_view element, std::string_view id, const std::vector<WantedPair>& pairs) {
  std::string text = fmt::format(R"(<{} id="{}">)", element, id);
  for (const WantedPair& each : pairs)
    text +=
        fmt::format(R"(<nvpair id="{}-{}" name="{}" value="{}"/>)", id, each.suffix, each.name, escape_xml(each.value));
  return text + fmt::format("</{}>", element);
}

std::optional<WantedAddress> parse_wanted_address(std::string_view text) {
  const std::size_t slash = text.find('/');
  WantedAddress wanted{.ip = std::string(text.substr(0, slash))};
  const auto ip = parse_ip(wanted.ip);
  if (!ip) return {};
  if (slash == std::string_view::npos) return wanted;
  wanted.prefix = parse_int<unsigned>(text.substr(slash + 1));
  if (!wanted.prefix || *wanted.prefix < 1 || *wanted.prefix > static_cast<unsigned>(ip->bits())) return {};
  return wanted;
}

std::string location_xml(const WantedLocation& wanted) {
  const std::string id = escape_xml(wanted.id), node = escape_xml(wanted.node);
  const std::string role = wanted.role.empty() ? "" : fmt::format(R"( role="{}")", wanted.role);
  const std::string begin = fmt::format(R"(<rsc_location id="{}" rsc="{}")", id, escape_xml(wanted.resource));
  if (wanted.until_s == 0) return begin + fmt::format(R"({} node="{}" score="{}"/>)", role, node, wanted.score);
  std::tm utc{};
  const std::time_t until = wanted.until_s;
  ::gmtime_r(&until, &utc);
  return begin + fmt::format(R"(><rule id="{0}-rule" score="{1}" boolean-op="and"{2}>)"
                             R"(<expression id="{0}-node" attribute="#uname" operation="eq" value="{3}"/>)"
                             R"(<date_expression id="{0}-end" operation="lt" end="{4:%Y-%m-%d %H:%M:%S}Z"/>)"
                             "</rule></rsc_location>",
                             id, wanted.score, role, node, utc);
}

std::string address_xml(std::string_view id, const WantedAddress& address) {
  const std::string prefix = address.prefix ? std::to_string(*address.prefix) : std::string{};
  std::vector<WantedPair> pairs{{"ip", "ip", address.ip}};
  if (!prefix.empty()) pairs.push_back({"mask", "cidr_netmask", prefix});
  if (!address.nic.empty()) pairs.push_back({"nic", "nic", address.nic});
  return fmt::format(R"(<primitive id="{}" class="ocf" provider="systole" type="IPaddr">)", id) +
         pairs_xml("instance_attributes", fmt::format("{}-params", id), pairs) +
         pairs_xml("meta_attributes", fmt::format("{}-meta", id), {failures_expire}) +
         operations_xml(id, {{"start", "0", "20s"}, {"stop", "0", "20s"}, {"monitor", "2s", "20s"}}) + "</primitive>";
}

}  // namespace systole
