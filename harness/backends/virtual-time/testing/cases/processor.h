/* What the cases need to know about the processor. cases.h includes this file. */
#pragma once

#ifdef __x86_64__

/* As in supervisor/base/. */
#define VDSO_ADDRESS 0x7f0000000000L
#define COUNTER_SIGNAL SIGSEGV
#define CALL_INSTRUCTION "\x0f\x05"
/* Calls `unshare(CLONE_NEWUSER)`, and then `getuid`. */
#define UNSHARE_CODE "\xb8\x10\x01\0\0\xbf\0\0\0\x10\x0f\x05\xb8\x66\0\0\0\x0f\x05"
/* What /proc/cpuinfo says of every such processor. */
#define COMMON_FEATURE "flags.* sse2"

static inline uint64_t read_counter(void) { return __builtin_ia32_rdtsc(); }
static inline uint64_t read_counter_in_order(void) { return __builtin_ia32_rdtscp(&(unsigned){0}); }

#define make_call syscall

#else

#define VDSO_ADDRESS 0xaaae00000000L
#define COUNTER_SIGNAL SIGILL
#define CALL_INSTRUCTION "\x01\0\0\xd4"
#define UNSHARE_CODE "\x28\x0c\x80\xd2\0\0\xa2\xd2\x01\0\0\xd4\xc8\x15\x80\xd2\x01\0\0\xd4"
#define COMMON_FEATURE "Features.* asimd"

/* It uses x7, because ptrace cannot set that register at every stop. */
static inline uint64_t read_counter(void) {
  register uint64_t value __asm__("x7");
  __asm__ volatile("mrs %0, cntvct_el0" : "=r"(value));
  return value;
}

static inline uint64_t read_counter_in_order(void) {
  __asm__ volatile("isb");
  return read_counter();
}

/* arm64 lacks these calls. `make_call` lets the C library make their newer forms (arm64.c). */
enum {
  SYS_alarm = -100,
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
  SYS_rename,
  SYS_rmdir,
  SYS_access,
  SYS_readlink,
  SYS_select,
  SYS_signalfd,
  SYS_stat,
  SYS_symlink,
  SYS_time,
  SYS_unlink,
  SYS_utime,
  SYS_utimes,
};
long make_call(long number, ...);

#endif
