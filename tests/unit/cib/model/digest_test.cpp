// SPDX-License-Identifier: GPL-2.0-or-later
// Tests digests of parameters. The expected values come from Pacemaker 2.1.5 (cts/scheduler), or from md5sum over the
// text that digest.hpp describes.
#include "cib/model/digest.hpp"

#include <gtest/gtest.h>

namespace systole::cib {
namespace {

using namespace std::chrono_literals;

TEST(Digest, of_no_parameters_matches_pacemakers) {
  EXPECT_EQ(digest_of({}), "f2317cad3d54cec5d7d7aa7d0bf35cf8");
}

TEST(Digest, it_is_the_md5_of_the_sorted_attributes) {
  EXPECT_EQ(digest_of({{"ip", "10.0.0.1"}}), "ba6a72f3ccfb84f58fad1ff6a1d34598");
}

TEST(Digest, includes_the_timeout_sorted_by_its_name) {
  EXPECT_EQ(digest_of({{"ip", "10.0.0.1"}}, 20s), "9d0e3d7dcf20dc743e906ea0e7813a27");
  EXPECT_EQ(digest_of({{"Name", "x"}}, 20s), "0067c490093524dd0c001c51c23296fd");
}

TEST(Digest, ignores_internal_but_not_empty_parameters) {
  EXPECT_EQ(digest_of({{"CRM_meta_timeout", "1"}, {"on_node", "n1"}, {"crm_feature_set", "3.16.1"}}), digest_of({}));
  EXPECT_EQ(digest_of({{"fake", ""}}), "2969468f1eb9d1ac409af1daec35011a");  // from crm_resource --digests
}

TEST(Digest, characters_that_xml_reserves_are_escaped) {
  EXPECT_EQ(digest_of({{"v", "<a b=\"c\" & 'd'>\t\n"}}), "46c8c1e1b10ab8765897192d822df584");
}

TEST(Digest, escaping_stops_at_the_first_non_ascii_character) {
  EXPECT_EQ(digest_of({{"v", "<\xc3\xa9<"}}), "6ff7a858d9cebb15eff8c68ec4a68b74");
}

}  // namespace
}  // namespace systole::cib
