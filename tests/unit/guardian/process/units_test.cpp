// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how a systemd unit is forbidden to start and how its cgroup is found, in folders that look like systemd's.
#include "guardian/process/processes.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "common/base/names.hpp"
#include "common/base/time.hpp"

namespace systole::guardian {
namespace {

class ForbiddenUnit : public testing::Test {
 protected:
  ForbiddenUnit() : top(std::filesystem::temp_directory_path() / ("systole-units-" + std::to_string(::getpid()))) {
    std::filesystem::create_directories(top / "unit.d");
    std::filesystem::create_directories(top / "cgroup");
  }
  ~ForbiddenUnit() override { std::filesystem::remove_all(top); }
  void permit(const std::string& real_name) const { std::ofstream(top / "unit.d" / unit_permit) << real_name << "\n"; }
  std::string cgroup(const std::string& path) const {
    std::filesystem::create_directories(top / "cgroup" / path);
    return top / "cgroup" / path;
  }
  Forbidden forbidden(const std::string& unit) const { return forbid(unit, top / "unit.d", top / "cgroup"); }
  std::filesystem::path top;
};

TEST_F(ForbiddenUnit, loses_its_permit_and_is_found_in_any_slice) {
  permit("nginx.service");
  cgroup("system.slice/nginx.service.d");
  const std::string wanted = cgroup("web.slice/web-front.slice/nginx.service");
  const Forbidden found = forbidden("nginx.service");
  EXPECT_EQ(found.cgroups, std::vector{wanted});
  EXPECT_FALSE(found.may_start_yet);
  EXPECT_FALSE(std::filesystem::exists(top / "unit.d" / unit_permit));
  EXPECT_EQ(forbidden("nginx.service").cgroups, std::vector{wanted}) << "a second time as well";
}

TEST_F(ForbiddenUnit, is_not_confused_with_a_user_or_container_unit) {
  cgroup("user.slice/user-1000.slice/user@1000.service/app.slice/nginx.service");
  cgroup("machine.slice/guest.scope/system.slice/nginx.service");
  EXPECT_TRUE(forbidden("nginx.service").cgroups.empty());
}

TEST_F(ForbiddenUnit, with_an_alias_is_found_by_its_real_name) {
  permit("mariadb.service");
  const std::string wanted = cgroup("system.slice/mariadb.service");
  EXPECT_EQ(forbidden("mysql.service").cgroups, std::vector{wanted});
  EXPECT_EQ(forbidden("mysql.service").cgroups, std::vector{wanted}) << "the name outlives the permit";
}

TEST_F(ForbiddenUnit, with_a_permit_but_no_cgroup_may_be_starting) {
  permit("nginx.service");
  EXPECT_TRUE(forbidden("nginx.service").may_start_yet);
  EXPECT_FALSE(forbidden("nginx.service").may_start_yet) << "not after the second look";
}

TEST_F(ForbiddenUnit, whose_permit_cannot_be_withdrawn_is_reported) {
  EXPECT_EQ(forbidden("nginx.service").failure, "");
  permit("nginx.service");
  std::filesystem::create_directories(top / "unit.d" / unit_permit_taken_back / "in-the-way");
  EXPECT_NE(forbidden("nginx.service").failure, "");
}

TEST_F(ForbiddenUnit, whose_name_the_kernel_uses_as_well_is_found) {
  const std::string wanted = cgroup("system.slice/_cpu.service");
  EXPECT_EQ(forbidden("cpu.service").cgroups, std::vector{wanted});
}

}  // namespace
}  // namespace systole::guardian
