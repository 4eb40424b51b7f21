#include "signer/sandbox.h"

#include <fmt/core.h>
#include <linux/capability.h>
#include <seccomp.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <initializer_list>
#include <memory>

namespace zef::signer {
namespace {

using Filter = std::unique_ptr<void, decltype(&seccomp_release)>;

std::unexpected<Error> cannot(int code) {
  return fail(ErrorKind::io,
              fmt::format("cannot sandbox this process (seccomp, capabilities): {}", std::strerror(-code)));
}

// What lets even a process of root read the memory of another one that hides it.
Result<void> give_up_ptrace() {
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, 2> sets{};
  if (::syscall(SYS_capget, &header, sets.data()) != 0) return cannot(-errno);
  constexpr std::uint32_t powers = (1U << CAP_SYS_PTRACE) | (1U << CAP_SYS_ADMIN);
  sets[0].effective &= ~powers;
  sets[0].permitted &= ~powers;
  sets[0].inheritable &= ~powers;
  if (::syscall(SYS_capset, &header, sets.data()) != 0) return cannot(-errno);
  return {};
}

}  // namespace

Result<void> allow_only(int descriptor) {
  const Filter filter(seccomp_init(SCMP_ACT_KILL_PROCESS), seccomp_release);
  if (!filter) return cannot(-ENOMEM);
  const auto only = SCMP_A0(SCMP_CMP_EQ, static_cast<scmp_datum_t>(descriptor));
  for (const int call : {SCMP_SYS(read), SCMP_SYS(write)})
    if (const int code = seccomp_rule_add(filter.get(), SCMP_ACT_ALLOW, call, 1, only); code != 0) return cannot(code);
  for (const int call : {SCMP_SYS(rt_sigreturn), SCMP_SYS(restart_syscall), SCMP_SYS(exit_group)})
    if (const int code = seccomp_rule_add(filter.get(), SCMP_ACT_ALLOW, call, 0); code != 0) return cannot(code);
#ifdef ZEF_ASAN  // test builds only: AddressSanitizer's runtime maps memory
  for (const int call : {SCMP_SYS(sigaltstack), SCMP_SYS(mmap), SCMP_SYS(munmap), SCMP_SYS(madvise)})
    if (const int code = seccomp_rule_add(filter.get(), SCMP_ACT_ALLOW, call, 0); code != 0) return cannot(code);
#endif
  if (const int code = seccomp_load(filter.get()); code != 0) return cannot(code);
  return {};
}

Result<void> keep_to_itself() {
  ZEF_TRY(give_up_ptrace());
  const Filter filter(seccomp_init(SCMP_ACT_ALLOW), seccomp_release);
  if (!filter) return cannot(-ENOMEM);
  for (const int call : {SCMP_SYS(execve), SCMP_SYS(execveat), SCMP_SYS(ptrace), SCMP_SYS(process_vm_readv),
                         SCMP_SYS(process_vm_writev), SCMP_SYS(pidfd_getfd), SCMP_SYS(kcmp)}) {
#ifdef ZEF_ASAN  // test builds only: the leak check stops threads with ptrace
    if (call == SCMP_SYS(ptrace)) continue;
#endif
    if (const int code = seccomp_rule_add(filter.get(), SCMP_ACT_KILL_PROCESS, call, 0); code != 0) return cannot(code);
  }
  if (const int code = seccomp_load(filter.get()); code != 0) return cannot(code);
  return {};
}

}  // namespace zef::signer
