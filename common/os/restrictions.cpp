// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/os/restrictions.hpp"

#include <linux/audit.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <cerrno>
#include <cstddef>
#include <map>
#include <vector>

namespace systole {

#if defined(__x86_64__) || defined(__AARCH64EL__)
namespace {

#ifdef __x86_64__
constexpr std::uint32_t own_architecture = AUDIT_ARCH_X86_64;
#else
constexpr std::uint32_t own_architecture = AUDIT_ARCH_AARCH64;
#endif

/// The call fails if the bits `mask` of an argument are `value`; by default, always.
struct DeniedCall {
  std::uint32_t number, argument = 0, mask = 0, value = mask, error = EPERM;
};

/// Calls of another architecture have other numbers, so they all fail.
void deny_calls(const std::vector<DeniedCall>& calls, std::vector<sock_filter>& filter) {
  const auto load = [](std::size_t at) {
    return sock_filter{BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<std::uint32_t>(at)};
  };
  const auto answer = [](std::uint32_t result) { return sock_filter{BPF_RET | BPF_K, 0, 0, result}; };
  const auto skip_unless = [](std::uint32_t value, std::uint8_t count) {
    return sock_filter{BPF_JMP | BPF_JEQ | BPF_K, 0, count, value};
  };
  constexpr std::uint32_t first_of_x32 = 1U << 30;
  const sock_filter load_number = load(offsetof(seccomp_data, nr));
  if (filter.empty())
    filter = {load(offsetof(seccomp_data, arch)),
              skip_unless(own_architecture, 2),
              load_number,
              {BPF_JMP | BPF_JGE | BPF_K, 0, 1, first_of_x32},
              answer(SECCOMP_RET_ERRNO | ENOSYS),
              answer(SECCOMP_RET_ALLOW)};
  for (const DeniedCall& call : calls)
    filter.insert(filter.end() - 1, {load_number,
                                     skip_unless(call.number, 4),
                                     load(offsetof(seccomp_data, args) + sizeof(std::uint64_t) * call.argument),
                                     {BPF_ALU | BPF_AND | BPF_K, 0, 0, call.mask},
                                     skip_unless(call.value, 1),
                                     answer(SECCOMP_RET_ERRNO | call.error)});
}

std::vector<DeniedCall> calls_for_namespaces() {
  constexpr int new_time = 0x80;
  // A filter cannot read the flags of clone3(). After ENOSYS, the C library uses clone().
  std::vector<DeniedCall> all{{SYS_setns}, {.number = SYS_clone3, .error = ENOSYS}};
  for (const int flag : {CLONE_NEWCGROUP, CLONE_NEWIPC, CLONE_NEWNET, CLONE_NEWNS, CLONE_NEWPID, CLONE_NEWUSER,
                         CLONE_NEWUTS, new_time}) {
    all.push_back({SYS_clone, 0, static_cast<std::uint32_t>(flag)});
    all.push_back({SYS_unshare, 0, static_cast<std::uint32_t>(flag)});
  }
  return all;
}

}  // namespace

bool apply_restriction(std::string_view directive, ExecContext& context) {
  constexpr std::uint32_t policy = 0xff;
  static const std::map<std::string_view, std::vector<DeniedCall>> denied{
      {"SystemCallArchitectures", {}},
      {"LockPersonality", {{SYS_personality}}},
      {"MemoryDenyWriteExecute",
       {{SYS_mmap, 2, PROT_WRITE | PROT_EXEC},
        {SYS_mprotect, 2, PROT_EXEC},
        {SYS_pkey_mprotect, 2, PROT_EXEC},
        {SYS_shmat, 2, SHM_EXEC}}},
      {"ProtectClock", {{SYS_adjtimex}, {SYS_clock_adjtime}, {SYS_clock_settime}, {SYS_settimeofday}}},
      {"ProtectHostname", {{SYS_sethostname}, {SYS_setdomainname}}},
      {"ProtectKernelLogs", {{SYS_syslog}}},
      {"ProtectKernelModules", {{SYS_init_module}, {SYS_finit_module}, {SYS_delete_module}}},
      {"RestrictNamespaces", calls_for_namespaces()},
      {"RestrictRealtime",
       {{SYS_sched_setattr},
        {SYS_sched_setscheduler, 1, policy, SCHED_FIFO},
        {SYS_sched_setscheduler, 1, policy, SCHED_RR}}}};
  if (denied.contains(directive)) deny_calls(denied.at(directive), context.filter);
  return denied.contains(directive);
}

bool restrict_address_families(std::uint64_t allowed, ExecContext& context) {
  allowed |= 1U << AF_UNIX | 1U << AF_INET | 1U << AF_INET6;
  for (std::uint32_t family = 0; family < 64; ++family)
    if ((allowed >> family & 1) == 0) deny_calls({{SYS_socket, 0, UINT32_MAX, family, EAFNOSUPPORT}}, context.filter);
  return true;
}
#else
bool apply_restriction(std::string_view, ExecContext&) {
  return false;
}

bool restrict_address_families(std::uint64_t, ExecContext&) {
  return false;
}
#endif

}  // namespace systole
