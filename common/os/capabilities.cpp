// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/os/capabilities.hpp"

#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdint>

namespace systole {

Result<void> keep_capabilities(std::span<const int> kept, bool also_for_programs) {
  std::uint64_t mask = 0;
  for (const int capability : kept) mask |= std::uint64_t{1} << capability;
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> halves{};
  if (::syscall(SYS_capget, &header, halves.data()) != 0) return errno_error("reading the capabilities");
  if (also_for_programs && (halves[0].effective & CAP_TO_MASK(CAP_SETPCAP)) != 0)
    for (unsigned long each = 0; each < 64 && ::prctl(PR_CAPBSET_READ, each) >= 0; ++each)
      if ((mask >> each & 1) == 0 && ::prctl(PR_CAPBSET_DROP, each) != 0)
        return errno_error("limiting the capabilities");
  for (auto& half : halves) {
    half.permitted &= static_cast<std::uint32_t>(mask);
    half.effective = half.permitted;
    half.inheritable = 0;
    mask >>= 32;
  }
  return ::syscall(SYS_capset, &header, halves.data()) == 0 ? Result<void>() : errno_error("dropping capabilities");
}

}  // namespace systole
