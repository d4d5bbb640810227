// SPDX-License-Identifier: GPL-2.0-or-later
// See translation.hpp. What a cluster of Heartbeat relies on to keep a resource from running twice.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "tools/heartbeat/translation.hpp"

namespace systole::tools {
namespace {

/// Returns "" if the cluster is as safe without the directive. A program of unknown purpose may be a safeguard.
std::string_view loss_without(const HaDirective& directive) {
  const std::string& word = directive.word;
  if (word.starts_with("stonith")) return "Heartbeat fences a lost node";
  if (word == "quorum_server") return "a quorum server decides which node continues";
  if (word == "serial") return "the nodes hear each other over a serial line when the network fails";
  if (word != "respawn" && word != "failfast") return {};
  if (is_program(directive, "dopd")) return "dopd keeps an outdated DRBD disk from becoming primary";
  if (word == "failfast") return "a node resets itself if this program fails";
  for (const char* const harmless : {"ipfail", "pingd", "hbagent", "ccm", "mgmtd"})
    if (is_program(directive, harmless)) return {};
  return "Heartbeat runs a program that may protect the data";
}

}  // namespace

bool is_storage(const HaResource& resource) {
  const std::string name = lower(resource.script);
  for (const char* const part :
       {"drbd", "filesystem", "lvm",   "raid", "scsi", "mount",   "disk", "mdadm", "zfs", "zpool",
        "evms", "multipath",  "crypt", "rbd",  "sfex", "persist", "ocfs", "o2cb",  "gfs", "aoe"})
    if (name.find(part) != std::string::npos) return true;
  // Virtual machines have their disks on shared storage.
  return has({"icp", "xen", "xendomains", "virtualdomain", "libvirt-guests", "manageve"}, name) ||
         std::ranges::any_of(resource.arguments,
                             [](const std::string& each) { return each.find("/dev/") != std::string::npos; });
}

std::vector<std::string> reasons_to_fence(const HaCf& conf, const std::vector<HaGroup>& groups) {
  std::vector<std::string> reasons;
  for (const HaDirective& directive : conf.directives)
    if (const std::string_view loss = loss_without(directive); !loss.empty())
      reasons.push_back(fmt::format("ha.cf:{}: {}", directive.line, loss));
  for (const HaGroup& group : groups)
    if (const auto storage = std::ranges::find_if(group.resources, is_storage); storage != group.resources.end())
      reasons.push_back(
          fmt::format("haresources:{}: the data of {} is damaged if two nodes use it", group.line, storage->script));
  return reasons;
}

}  // namespace systole::tools
