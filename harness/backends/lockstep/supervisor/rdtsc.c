/*
 * The instructions RDTSC and RDTSCP raise SIGSEGV in a process tree, and the supervisor emulates
 * them with a counter of 1 GHz.
 */
#include "supervisor.h"

#define SEGV_BIT (1UL << (SIGSEGV - 1))

/* Remembers the handler of SIGSEGV for `restore_handler`. */
void handle_sigaction(Thread *thread) {
  SignalAction *action = &thread->process->segv_action;
  if ((int)argument(thread, 0) == SIGSEGV && argument(thread, 1))
    peek(thread, argument(thread, 1), action, sizeof *action);
}

static bool has_lost_handler(const Thread *thread) {
  const SignalAction *action = &thread->process->segv_action;
  if (action->handler <= (uintptr_t)SIG_IGN || action->flags & SA_RESETHAND) return false;
  char status[4096];
  read_text(status, sizeof status, "/proc/%d/status", thread->tid);
  return !(find_field(status, "SigCgt:", 16) & SEGV_BIT);
}

/* Returns the address of a `syscall` instruction that every process has. */
static long find_syscall_instruction(void) {
  const char *found = memmem(vdso_code, VDSO_SIZE, "\x0f\x05", 2);
  return VDSO_ADDRESS + (found - vdso_code);
}

/*
 * If a thread has blocked SIGSEGV, the kernel unblocks it and removes the handler of the whole
 * process. Go and Java need that handler, so the thread must install it again.
 */
static void restore_handler(Thread *thread) {
  uint64_t mask = 0, all = ~0UL;
  ptrace(PTRACE_GETSIGMASK, thread->tid, sizeof mask, &mask);
  ptrace(PTRACE_SETSIGMASK, thread->tid, sizeof all, &all);

  Registers call = thread->registers;
  call.rip = find_syscall_instruction();
  call.rax = SYS_rt_sigaction;
  set_argument(&call, 0, SIGSEGV);
  set_argument(&call, 1, push_scratch(thread, &thread->process->segv_action, sizeof(SignalAction)));
  set_argument(&call, 2, 0);
  set_argument(&call, 3, sizeof mask);
  ptrace(PTRACE_SETREGS, thread->tid, 0, &call);
  /* The first stop is that of the seccomp filter, and the second is the end of the call. */
  ptrace(PTRACE_CONT, thread->tid, 0, 0);
  await_stop(thread);
  ptrace(PTRACE_SYSCALL, thread->tid, 0, 0);
  await_stop(thread);

  mask |= SEGV_BIT;
  ptrace(PTRACE_SETSIGMASK, thread->tid, sizeof mask, &mask);
}

/*
 * Call this when a thread gets SIGSEGV. Returns whether it stands at one of the instructions, and
 * emulates it.
 */
bool emulate_rdtsc(Thread *thread) {
  static const uint8_t rdtsc[] = {0x0f, 0x31}, rdtscp[] = {0x0f, 0x01, 0xf9};
  Registers *registers = &thread->registers;
  uint8_t code[3];
  if (!peek(thread, registers->rip, code, sizeof code)) return false;
  if (!memcmp(code, rdtsc, sizeof rdtsc)) registers->rip += sizeof rdtsc;
  else if (!memcmp(code, rdtscp, sizeof rdtscp)) {
    registers->rip += sizeof rdtscp;
    registers->rcx = 0;
  } else return false;

  if (has_lost_handler(thread)) restore_handler(thread);
  thread->vain_polls++;
  uint64_t cycles = UPTIME_AT_START + now();
  registers->rax = (uint32_t)cycles;
  registers->rdx = cycles >> 32;
  ptrace(PTRACE_SETREGS, thread->tid, 0, registers);
  return true;
}
