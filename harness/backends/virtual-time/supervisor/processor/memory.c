/* The arguments and the memory of a stopped thread. */
#include "processor/processor.h"
#include <sys/uio.h>

/* Returns an argument of the thread's system call. The first has index 0. */
long argument(const Thread *thread, int index) {
  ASSERT(index >= 0 && index < 6);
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
  ASSERT(size <= sizeof zeros);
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
  ASSERT(size <= PAGE);
  long address = VDSO_ADDRESS + VDSO_SIZE;
  poke(thread, address, data, size);
  return address;
}
