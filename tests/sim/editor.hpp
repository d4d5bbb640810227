// SPDX-License-Identifier: GPL-2.0-or-later
// An administrator who edits the resources of a simulated cluster while they run: changes parameters and agents,
// deletes and recreates resources, and moves them into and out of groups and clones. Every edit writes all resources
// again, so that the next one makes up for a lost change.
#pragma once

#include <string>
#include <vector>

#include "common/base/dice.hpp"

namespace systole::sim {

class Editor {
 public:
  explicit Editor(std::uint64_t seed) : dice_(seed ^ 0xed17'0120ULL) {}

  /// Changes one thing and returns the kind of change.
  std::string edit();
  /// Prepares the last edit: all resources are managed again.
  void finish();
  /// Returns the wanted configuration as the element <resources>.
  std::string resources() const;
  /// Returns the element <constraints>: vip runs where db is promoted, if both exist and db is promotable.
  std::string constraints() const;
  const std::string& any_id() { return any().id; }
  bool agents_fail = true;  // now and then

 private:
  struct Resource {
    std::string id;
    bool exists = true, grouped = false, cloned = false, promotable = false, managed = true;
    std::string type = "plain", target_role = {};
    unsigned state = 0;  // the agent finds only a resource that was started with this value
    unsigned look = 0;   // a parameter that does not affect what the agent finds
    // A parameter of `start` only, one of the monitors only, and the monitors' interval.
    unsigned timeout = 0, depth = 0, interval_ms = 1000;
  };

  Resource& any() { return resources_[dice_.below(resources_.size())]; }
  static std::string text_of(const Resource& resource);

  Dice dice_;
  std::vector<Resource> resources_ = {{.id = "vip"},
                                      {.id = "one", .grouped = true},
                                      {.id = "two", .grouped = true},
                                      {.id = "db", .cloned = true, .promotable = true, .type = "stateful"}};
};

}  // namespace systole::sim
