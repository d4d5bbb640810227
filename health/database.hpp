// SPDX-License-Identifier: GPL-2.0-or-later
// The verdict on one database, from its record and the reports of its nodes.
#pragma once

#include <string>

#include "agents/mysql/policy/overview.hpp"
#include "health/finding.hpp"

namespace systole::health {

/// Adds what a database's own reports show. That needs no crmd, so `systole mysql status` uses it under Pacemaker, too.
void judge_database(const std::string& resource, const mysql::DatabaseFacts& facts, Findings& findings);

/// The text says in full sentences which nodes have every acknowledged write, and what to do.
struct DatabaseVerdict {
  Health health = Health::out_of_service;
  std::string text;
};
DatabaseVerdict verdict_on(const mysql::Overview& view);

}  // namespace systole::health
