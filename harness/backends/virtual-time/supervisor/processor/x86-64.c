/* The functions of processor.h for x86-64. */
#include "processor/processor.h"
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/user.h>

_Static_assert(sizeof(Registers) == sizeof(struct user_regs_struct), "ptrace fills `Registers`");

bool read_registers(pid_t tid, Registers *registers) {
  return !ptrace(PTRACE_GETREGS, tid, 0, registers);
}

bool write_registers(pid_t tid, const Registers *registers) {
  return !ptrace(PTRACE_SETREGS, tid, 0, registers);
}

unsigned long *locate_argument(Registers *r, int index) {
  unsigned long *in_order[] = {&r->rdi, &r->rsi, &r->rdx, &r->r10, &r->r8, &r->r9};
  return in_order[index];
}

void trap_counter(void) {
  if (prctl(PR_SET_TSC, PR_TSC_SIGSEGV)) fail("cannot trap RDTSC");
}

void reset_processor(pid_t tid) { (void)tid; }

/* The instruction CPUID shows all features of the host anyway. */
uint64_t hide_features(uint64_t type, uint64_t value) {
  (void)type;
  return value;
}

void print_model(FILE *out, const char *real) {
  const char *kept[] = {"vendor_id", "cpu family", "model\t", "flags"};
  for (size_t i = 0; i < LENGTH(kept); i++) copy_line(out, real, kept[i]);
}

void patch_program(const Thread *thread) { (void)thread; }

bool needs_patches(int fd) {
  close(fd);
  return false;
}

void patch_library(const Thread *thread, int fd, long start) {
  (void)thread;
  (void)start;
  close(fd);
}

bool emulate_instruction(const Thread *thread, Registers *registers, uint64_t counter) {
  static const uint8_t rdtsc[] = {0x0f, 0x31}, rdtscp[] = {0x0f, 0x01, 0xf9};
  uint8_t code[3];
  if (!peek(thread, registers->pc, code, sizeof code)) return false;
  if (!memcmp(code, rdtsc, sizeof rdtsc)) registers->pc += sizeof rdtsc;
  else if (!memcmp(code, rdtscp, sizeof rdtscp)) {
    registers->pc += sizeof rdtscp;
    registers->rcx = 0;
  } else return false;
  registers->rax = (uint32_t)counter;
  registers->rdx = counter >> 32;
  return true;
}

/* The flag that makes a single step must not be pushed or popped. */
bool can_step(const Thread *thread, long address) {
  enum { PUSHF = 0x9c, POPF = 0x9d, INT = 0xcd };
  uint8_t code[2];
  if (!peek(thread, address, code, sizeof code)) return false;
  bool is_syscall = code[0] == 0x0f && code[1] == 0x05;
  return !is_syscall && code[0] != INT && code[0] != PUSHF && code[0] != POPF;
}

bool emulate_step(const Thread *thread, Registers *registers) {
  (void)thread;
  (void)registers;
  return false;
}

bool has_returned(const Registers *at_call, const Registers *registers) {
  return registers->sp == at_call->sp;
}

/* PAUSE, the prefix LOCK, and an exchange with memory. */
bool synchronizes(const Thread *thread, long address) {
  uint8_t code[3];
  if (!peek(thread, address, code, sizeof code)) return false;
  const uint8_t *opcode = (code[0] & 0xf0) == 0x40 ? code + 1 : code;
  return (code[0] == 0xf3 && code[1] == 0x90) || code[0] == 0xf0 ||
         ((opcode[0] & 0xfe) == 0x86 && opcode[1] < 0xc0);
}

static void set_debug_register(pid_t tid, int index, long value) {
  ptrace(PTRACE_POKEUSER, tid, offsetof(struct user, u_debugreg) + index * sizeof(long), value);
}

void set_hardware_breakpoints(pid_t tid, const long *addresses, int count) {
  for (int i = 0; i < count; i++) set_debug_register(tid, i, addresses[i]);
  /* Register 7 has a bit that enables each of the first four. */
  set_debug_register(tid, 7, 0x55 >> 2 * (4 - count));
}

/* The kernel has set the flag with which the processor ignores the breakpoint once. */
int pass_hardware_breakpoint(Thread *thread, AwaitStop *await) {
  (void)thread;
  (void)await;
  return 0;
}

__asm__(".pushsection .rodata\n"
        ".globl interpreter, interpreter_end\n"
        "interpreter:\n"
        "0: dec %rbp; js 1f\n"
        "mov (%rbx), %rax; mov 8(%rbx), %rdi; mov 16(%rbx), %rsi; mov 24(%rbx), %rdx\n"
        "mov 32(%rbx), %r10; mov 40(%rbx), %r8; mov 48(%rbx), %r9\n"
        "syscall\n"
        "mov %rax, %r12; cmp $-4096, %rax; ja 1f\n"
        "add $56, %rbx; jmp 0b\n"
        "1: mov $24, %eax; syscall\n"
        "interpreter_end:\n"
        ".popsection");

/* The kernel has yet to decide whether it restarts an interrupted call. */
bool has_hidden_state(pid_t tid, const Registers *registers) {
  enum { FIRST_RESTART_CODE = -516, LAST_RESTART_CODE = -512 };
  (void)tid;
  long result = registers->call < 0 ? 0 : (long)registers->result;
  return result == -EINTR || (result >= FIRST_RESTART_CODE && result <= LAST_RESTART_CODE);
}
