/* The registers and constants of x86-64. registers.h includes this file. */
#pragma once

/* The layout of `struct user_regs_struct`. */
typedef struct {
  unsigned long r15, r14, r13;
  unsigned long script_result, script_count, script_calls; /* r12, rbp and rbx */
  unsigned long r11, r10, r9, r8;
  union {
    unsigned long rax, next_call, result;
  };
  unsigned long rcx, rdx, rsi, rdi;
  long call;
  unsigned long pc, cs, flags, sp, ss, fs_base, gs_base, ds, es, fs, gs;
} Registers;

/* The sets of ptrace that hold a thread's other registers. */
#define OTHER_REGISTER_SETS NT_X86_XSTATE
/* Whether a restarted call gets its first argument from a copy that ptrace cannot change. */
#define RESTARTS_FROM_COPY false

#define AUDIT_ARCH_32_BITS AUDIT_ARCH_I386
static inline bool has_call(long number) { return number >= 0; }

/* `syscall` */
#define CALL_INSTRUCTION 0x050fUL
#define CALL_INSTRUCTION_SIZE 2

/* As much of an instruction as a breakpoint replaces. */
typedef uint8_t Opcode;
/* `int3`. The thread stops behind it, and its signal has this code. */
#define BREAKPOINT 0xccUL
#define BREAKPOINT_ADVANCE 1
#define BREAKPOINT_CODE SI_KERNEL

#define COUNTER_SIGNAL SIGSEGV
/* A mapping with this protection needs `patch_library`. */
#define PATCHED_PROTECTION 0

/* Sanitizers allow mappings only in this part of the address space. */
#define VDSO_ADDRESS 0x7f0000000000L
#define VDSO_SYMBOL(name) __vdso_##name

/* What /proc/PID/smaps shows. */
#define SMAPS_TEXT ""

/* For the code in `guest/`, which has no C library. */
static inline long make_call(long number, long first, long second, long third) {
  __asm__ volatile("syscall"
                   : "+a"(number)
                   : "D"(first), "S"(second), "d"(third)
                   : "rcx", "r11", "memory");
  return number;
}
