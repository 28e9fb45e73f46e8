/*
 * The seccomp filter that stops a thread at the calls of calls.c. The kernel runs all others
 * unseen. It never runs a refused call, whatever the supervisor does: the thread gets SIGSYS
 * instead, which the supervisor turns into the error.
 */
#include "calls/calls.h"
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#define NEW_NAMESPACES                                                                             \
  (CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS |       \
   CLONE_NEWCGROUP)

/*
 * These calls stop only if the lower half of an argument equals a value (BPF_JEQ), or shares a bit
 * with it (BPF_JSET).
 */
static const struct {
  int number, index, test;
  unsigned value;
} conditions[] = {
    /* An event loop that only looks cannot sleep, and makes a fifth of all calls of etcd. */
    {SYS_epoll_wait, 3, BPF_JSET, ~0U},
    {SYS_epoll_pwait, 3, BPF_JSET, ~0U},
    /* Only one handler matters (counter.c), and a shell sets dozens of others. */
    {SYS_rt_sigaction, 0, BPF_JEQ, COUNTER_SIGNAL},
    {SYS_fcntl, 1, BPF_JEQ, F_SETLK},
    {SYS_fcntl, 1, BPF_JEQ, F_OFD_SETLK},
    {SYS_fcntl, 1, BPF_JEQ, F_SETLKW},
    {SYS_fcntl, 1, BPF_JEQ, F_OFD_SETLKW},
    {SYS_mmap, 3, BPF_JSET, MAP_SHARED},
    {SYS_mmap, 2, BPF_JSET, PATCHED_PROTECTION},
    {SYS_setsockopt, 2, BPF_JEQ, SO_REUSEPORT},
    {SYS_getsockopt, 2, BPF_JEQ, SO_PEERCRED},
    {SYS_prctl, 0, BPF_JEQ, PR_SET_KEEPCAPS},
    {SYS_socket, 0, BPF_JEQ, AF_ALG},
    {SYS_socket, 0, BPF_JEQ, AF_VSOCK},
    {SYS_clone, 0, BPF_JSET, NEW_NAMESPACES | CLONE_UNTRACED},
    {SYS_unshare, 0, BPF_JSET, NEW_NAMESPACES},
    /* A listener would decide about a call before the supervisor sees it. */
    {SYS_seccomp, 1, BPF_JSET, SECCOMP_FILTER_FLAG_NEW_LISTENER},
};

#define REFUSAL_MARK 0x5c
#define REFUSE (SECCOMP_RET_TRAP | REFUSAL_MARK)

typedef struct {
  struct sock_filter instructions[1024];
  unsigned short length;
} Filter;

static void add(Filter *filter, struct sock_filter instruction) {
  ASSERT(filter->length < LENGTH(filter->instructions));
  filter->instructions[filter->length++] = instruction;
}

static void add_load(Filter *filter, size_t offset) {
  add(filter, (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset));
}

static void add_rule(Filter *filter, int test, unsigned value, unsigned action) {
  add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | test | BPF_K, value, 0, 1));
  add(filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, action));
}

static unsigned choose_action(int number) {
  /* glibc makes these two calls with all signals blocked, and SIGSYS would change that. */
  if (number == SYS_clone3 || number == SYS_rseq) return SECCOMP_RET_ERRNO | ENOSYS;
  Handler *handle = find_call(number)->handle;
  return handle == handle_refused || handle == handle_clone ? REFUSE : SECCOMP_RET_TRACE;
}

static void add_call(Filter *filter, int number) {
  struct sock_filter *jump = &filter->instructions[filter->length];
  add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 0));
  unsigned otherwise = choose_action(number);
  for (size_t i = 0; i < LENGTH(conditions); i++) {
    if (conditions[i].number != number) continue;
    add_load(filter, offsetof(struct seccomp_data, args) + conditions[i].index * sizeof(uint64_t));
    add_rule(filter, conditions[i].test, conditions[i].value, choose_action(number));
    otherwise = SECCOMP_RET_ALLOW;
  }
  add(filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, otherwise));
  jump->jf = &filter->instructions[filter->length] - jump - 1;
}

/* The calls that would notice that memory comes from a snapshot (snapshot/lazy.c). */
static void add_memory_calls(Filter *filter) {
  const int advice[] = {MADV_DONTNEED, MADV_DONTNEED_LOCKED, MADV_FREE, MADV_WIPEONFORK};
  add_rule(filter, BPF_JEQ, SYS_mremap, SECCOMP_RET_TRACE);
  add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_madvise, 0,
                                           1 + 2 * LENGTH(advice)));
  add_load(filter, offsetof(struct seccomp_data, args[2]));
  for (size_t i = 0; i < LENGTH(advice); i++)
    add_rule(filter, BPF_JEQ, advice[i], SECCOMP_RET_TRACE);
}

/* Called in a new process tree before `execve`. Its descendants inherit the filter. */
void install_filter(bool is_restored) {
  Filter filter = {0};
  add_load(&filter, offsetof(struct seccomp_data, arch));
  add_rule(&filter, BPF_JEQ, AUDIT_ARCH_32_BITS, SECCOMP_RET_KILL_PROCESS);
  add_load(&filter, offsetof(struct seccomp_data, nr));
  /* This includes the x32 ABI, which has other numbers for the same calls. */
  add_rule(&filter, BPF_JGE, MAX_CALLS, REFUSE);
  for (int number = 0; number < MAX_CALLS; number++)
    if (find_call(number)->name) add_call(&filter, number);
  if (is_restored) add_memory_calls(&filter);
  add(&filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));

  struct sock_fprog program = {filter.length, filter.instructions};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ||
      syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program))
    fail("cannot install a seccomp filter");
}

/*
 * Call this when a thread gets SIGSYS. Returns whether this filter has sent it, and not the
 * program's. The thread then stands at the refused call.
 */
bool was_refused(Thread *thread) {
  siginfo_t info;
  if (ptrace(PTRACE_GETSIGINFO, thread->tid, 0, &info) || info.si_code <= 0 ||
      info.si_errno != REFUSAL_MARK)
    return false;
  /* On arm64, the registers no longer show the call when a signal is reported. */
  thread->registers.call = info.si_syscall;
  return true;
}
