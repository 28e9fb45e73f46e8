/*
 * The descriptors of a stopped thread, and the ways to complete its system call.
 */
#include "tracee/tracee.h"

/* Returns the supervisor's own copy of a descriptor, or -1. The caller closes it. */
int borrow(const Process *process, int fd) {
  return syscall(SYS_pidfd_getfd, process->pidfd, fd, 0);
}

/*
 * Completes the call with this result, which is a negative error number on failure. The kernel does
 * not run it.
 */
void answer(Thread *thread, long result) {
  Registers registers = thread->registers;
  registers.call = -1;
  registers.result = result;
  write_registers(thread->tid, &registers);
}

/*
 * Lets the kernel run the call now, with changed registers, and returns its result. The call must
 * not sleep.
 */
long run_call(Thread *thread, Registers registers) {
  write_registers(thread->tid, &registers);
  ptrace(PTRACE_SYSCALL, thread->tid, 0, 0);
  await_stop(thread);
  if (!read_registers(thread->tid, &registers)) return -ESRCH;
  /*
   * The program expects its own arguments back. `call` stays, so that the kernel can restart
   * the call after a signal.
   */
  Registers restored = thread->registers;
  restored.result = registers.result;
  write_registers(thread->tid, &restored);
  return registers.result;
}

/* Lets the thread make its call again when it continues, after the handlers of pending signals. */
void repeat_call(Thread *thread) {
  Registers registers = thread->registers;
  registers.next_call = registers.call;
  registers.call = -1;
  registers.pc -= CALL_INSTRUCTION_SIZE;
  write_registers(thread->tid, &registers);
}

/*
 * Undoes `run_call` after an attempt that had no effect: the thread stands at the entry of its call
 * again. Returns false if a signal came first. The thread then repeats the call by itself, and the
 * handler must do nothing more.
 */
bool rewind_call(Thread *thread) {
  repeat_call(thread);
  ptrace(PTRACE_CONT, thread->tid, 0, 0);
  int status = await_stop(thread);
  if (status >> 16 == PTRACE_EVENT_SECCOMP) {
    Registers again;
    read_registers(thread->tid, &again);
    if (again.call == thread->registers.call && again.pc == thread->registers.pc) return true;
    give_up(thread, "has overwritten the instruction of a system call during that call");
    return false;
  }
  if (WIFSTOPPED(status) && !end_process_1(thread, WSTOPSIG(status)))
    thread->signal = WSTOPSIG(status);
  return false;
}
