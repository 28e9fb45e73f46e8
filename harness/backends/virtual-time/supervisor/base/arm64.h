/* The registers and constants of arm64. registers.h includes this file. */
#pragma once

/* The layout of `struct user_regs_struct`, and then the call, which ptrace has in another set. */
typedef struct {
  union {
    unsigned long x[31];
    struct {
      unsigned long result, x1_to_x7[7], next_call, x9_to_x18[10];
      unsigned long script_calls, script_count, script_result; /* x19 to x21 */
    };
  };
  unsigned long sp, pc, flags;
  long call;
} Registers;

/* The sets of ptrace that hold a thread's other registers. */
#define OTHER_REGISTER_SETS NT_PRFPREG, NT_ARM_TLS
/* Whether a restarted call gets its first argument from a copy that ptrace cannot change. */
#define RESTARTS_FROM_COPY true

#define AUDIT_ARCH_32_BITS AUDIT_ARCH_ARM

/*
 * arm64 lacks the calls that have a newer form. They get numbers that Linux leaves unused, so the
 * shared code can name them.
 */
enum {
  FIRST_MISSING_CALL = 300,
  SYS_alarm = FIRST_MISSING_CALL,
  SYS_chown,
  SYS_creat,
  SYS_epoll_wait,
  SYS_eventfd,
  SYS_futimesat,
  SYS_lchown,
  SYS_link,
  SYS_lstat,
  SYS_mkdir,
  SYS_mknod,
  SYS_open,
  SYS_pause,
  SYS_poll,
  SYS_readlink,
  SYS_rename,
  SYS_rmdir,
  SYS_select,
  SYS_signalfd,
  SYS_stat,
  SYS_symlink,
  SYS_time,
  SYS_unlink,
  SYS_utime,
  SYS_utimes,
  SYS_access,
  END_OF_MISSING_CALLS
};

static inline bool has_call(long number) {
  return number < FIRST_MISSING_CALL || number >= END_OF_MISSING_CALLS;
}

/* `svc #0` */
#define CALL_INSTRUCTION 0xd4000001UL
#define CALL_INSTRUCTION_SIZE 4

/* As much of an instruction as a breakpoint replaces. */
typedef uint32_t Opcode;
/* `brk #0`. The thread stops before it, and its signal has this code. */
#define BREAKPOINT 0xd4200000UL
#define BREAKPOINT_ADVANCE 0
#define BREAKPOINT_CODE TRAP_BRKPT

#define COUNTER_SIGNAL SIGILL
/* A mapping with this protection needs `patch_library`. */
#define PATCHED_PROTECTION PROT_EXEC

/* Sanitizers allow mappings in this part of the address space, 13 GB above the program's heap. */
#define VDSO_ADDRESS 0xaaae00000000L
#define VDSO_SYMBOL(name) __kernel_##name

/*
 * What /proc/PID/smaps shows. On arm64, Redis and Valkey look there for a bug of old kernels, and
 * exit unless they find a shared dirty page.
 */
#define SMAPS_TEXT "00000000-ffffffffffff rw-p 00000000 00:00 0\nShared_Dirty: 4 kB\n"

/* For the code in `guest/`, which has no C library. */
static inline long make_call(long number, long first, long second, long third) {
  register long x8 __asm__("x8") = number, x0 __asm__("x0") = first;
  register long x1 __asm__("x1") = second, x2 __asm__("x2") = third;
  __asm__ volatile("svc #0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2) : "memory");
  return x0;
}
