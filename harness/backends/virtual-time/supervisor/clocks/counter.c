/*
 * The instructions that read the processor's counter raise COUNTER_SIGNAL in a process tree, and
 * the supervisor emulates them with a counter of 1 GHz.
 */
#include "clocks/clocks.h"

#define COUNTER_BIT (1UL << (COUNTER_SIGNAL - 1))

/* Remembers the handler of the signal for `restore_handler`. */
void handle_sigaction(Thread *thread) {
  SignalAction *action = &thread->process->counter_action;
  if ((int)argument(thread, 0) == COUNTER_SIGNAL && argument(thread, 1))
    peek(thread, argument(thread, 1), action, sizeof *action);
}

static bool has_lost_handler(const Thread *thread) {
  const SignalAction *action = &thread->process->counter_action;
  if (action->handler <= (uintptr_t)SIG_IGN || action->flags & SA_RESETHAND) return false;
  char status[4096];
  read_text(status, sizeof status, "/proc/%d/status", thread->tid);
  return !(find_field(status, "SigCgt:", 16) & COUNTER_BIT);
}

/* Returns the address of a call instruction that every process has. */
static long find_call_instruction(void) {
  const char *found =
      memmem(vdso_code, VDSO_SIZE, &(long){CALL_INSTRUCTION}, CALL_INSTRUCTION_SIZE);
  return VDSO_ADDRESS + (found - vdso_code);
}

/*
 * If a thread has blocked the signal, the kernel unblocks it and removes the handler of the whole
 * process. Go and Java need that handler, so the thread must install it again.
 */
static void restore_handler(Thread *thread) {
  uint64_t mask = 0, all = ~0UL;
  ptrace(PTRACE_GETSIGMASK, thread->tid, sizeof mask, &mask);
  ptrace(PTRACE_SETSIGMASK, thread->tid, sizeof all, &all);

  Registers call = thread->registers;
  call.pc = find_call_instruction();
  call.next_call = SYS_rt_sigaction;
  set_argument(&call, 0, COUNTER_SIGNAL);
  set_argument(&call, 1,
               push_scratch(thread, &thread->process->counter_action, sizeof(SignalAction)));
  set_argument(&call, 2, 0);
  set_argument(&call, 3, sizeof mask);
  write_registers(thread->tid, &call);
  /* The first stop is that of the seccomp filter, and the second is the end of the call. */
  ptrace(PTRACE_CONT, thread->tid, 0, 0);
  await_stop(thread);
  ptrace(PTRACE_SYSCALL, thread->tid, 0, 0);
  await_stop(thread);

  /* At the end of a call, not all registers can be set. So the thread raises the signal again. */
  uint64_t others = ~COUNTER_BIT;
  ptrace(PTRACE_SETSIGMASK, thread->tid, sizeof others, &others);
  write_registers(thread->tid, &thread->registers);
  ptrace(PTRACE_CONT, thread->tid, 0, 0);
  await_stop(thread);

  mask |= COUNTER_BIT;
  ptrace(PTRACE_SETSIGMASK, thread->tid, sizeof mask, &mask);
}

/*
 * Call this when a thread gets COUNTER_SIGNAL. Returns whether it stands at one of the
 * instructions, and emulates it.
 */
bool emulate_counter(Thread *thread) {
  Registers after = thread->registers;
  if (!emulate_instruction(thread, &after, UPTIME_AT_START + now())) return false;
  if (has_lost_handler(thread)) restore_handler(thread);
  thread->vain_polls++;
  thread->registers = after;
  write_registers(thread->tid, &after);
  return true;
}
