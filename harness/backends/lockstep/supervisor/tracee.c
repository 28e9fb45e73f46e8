/*
 * Access to the registers, memory and descriptors of a stopped thread, and the ways to complete its
 * system call.
 */
#include "supervisor.h"
#include <sys/uio.h>

/* Returns an argument of the thread's system call. The first has index 0. */
long argument(const Thread *thread, int index) {
  return *locate_argument((Registers *)&thread->registers, index);
}

void set_argument(Registers *registers, int index, long value) {
  *locate_argument(registers, index) = value;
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

/* Changes the start of an instruction, also in read-only memory, unless the program has done so. */
void replace_opcode(const Thread *thread, long address, Opcode before, Opcode after) {
  /* An aligned word never reaches into the next page. */
  long start = address & -sizeof(long);
  errno = 0;
  long word = ptrace(PTRACE_PEEKTEXT, thread->tid, start, 0);
  char *opcode = (char *)&word + (address - start);
  if (errno || address % sizeof before != 0 || memcmp(opcode, &before, sizeof before)) return;
  memcpy(opcode, &after, sizeof after);
  ptrace(PTRACE_POKETEXT, thread->tid, start, word);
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
