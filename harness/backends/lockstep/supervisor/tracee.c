/*
 * Access to the registers, memory and descriptors of a stopped thread, and the ways to complete its
 * system call.
 */
#include "supervisor.h"
#include <sys/uio.h>

#define SYSCALL_INSTRUCTION_SIZE 2

static unsigned long long *argument_register(Registers *r, int index) {
  unsigned long long *in_order[] = {&r->rdi, &r->rsi, &r->rdx, &r->r10, &r->r8, &r->r9};
  return in_order[index];
}

/* Returns an argument of the thread's system call. The first has index 0. */
long argument(const Thread *thread, int index) {
  return *argument_register((Registers *)&thread->registers, index);
}

void set_argument(Registers *registers, int index, long value) {
  *argument_register(registers, index) = value;
}

bool peek(const Thread *thread, long address, void *data, size_t size) {
  struct iovec here = {data, size}, there = {(void *)address, size};
  return process_vm_readv(thread->tid, &here, 1, &there, 1, 0) == (ssize_t)size;
}

bool poke(const Thread *thread, long address, const void *data, size_t size) {
  struct iovec here = {(void *)data, size}, there = {(void *)address, size};
  return process_vm_writev(thread->tid, &here, 1, &there, 1, 0) == (ssize_t)size;
}

/* Clears an optional result of at most 256 bytes. */
void poke_zeros(const Thread *thread, long address, size_t size) {
  static const char zeros[256];
  if (address) poke(thread, address, zeros, size);
}

/*
 * Copies a replacement for an argument into the thread's memory, and returns its address. It goes
 * into the page after the vDSO, because the stack of a goroutine may have no room. Each
 * call overwrites the last.
 */
long push_scratch(const Thread *thread, const void *data, size_t size) {
  long address = VDSO_ADDRESS + VDSO_SIZE;
  poke(thread, address, data, size);
  return address;
}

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
  registers.orig_rax = -1;
  registers.rax = result;
  ptrace(PTRACE_SETREGS, thread->tid, 0, &registers);
}

/*
 * Lets the kernel run the call now, with changed registers, and returns its result. The call must
 * not sleep.
 */
long run_call(Thread *thread, Registers registers) {
  ptrace(PTRACE_SETREGS, thread->tid, 0, &registers);
  ptrace(PTRACE_SYSCALL, thread->tid, 0, 0);
  await_stop(thread);
  if (ptrace(PTRACE_GETREGS, thread->tid, 0, &registers)) return -ESRCH;
  /*
   * The program expects its own arguments back. `orig_rax` stays, so that the kernel can restart
   * the call after a signal.
   */
  Registers restored = thread->registers;
  restored.rax = registers.rax;
  ptrace(PTRACE_SETREGS, thread->tid, 0, &restored);
  return registers.rax;
}

/* Lets the thread make its call again when it continues, after the handlers of pending signals. */
void repeat_call(Thread *thread) {
  Registers registers = thread->registers;
  registers.rax = registers.orig_rax;
  registers.orig_rax = -1;
  registers.rip -= SYSCALL_INSTRUCTION_SIZE;
  ptrace(PTRACE_SETREGS, thread->tid, 0, &registers);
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
    ptrace(PTRACE_GETREGS, thread->tid, 0, &again);
    if (again.orig_rax == thread->registers.orig_rax && again.rip == thread->registers.rip)
      return true;
    give_up(thread, "has overwritten the instruction of a system call during that call");
    return false;
  }
  if (WIFSTOPPED(status) && !end_process_1(thread, WSTOPSIG(status)))
    thread->signal = WSTOPSIG(status);
  return false;
}
