/* What only arm64 has, and stand-ins for the calls that it lacks. Other processors leave this out.
 */
#include "snapshots.h"
#include <stdarg.h>
#include <sys/auxv.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <utime.h>

long make_call(long number, ...) {
  va_list list;
  long a[6];
  void *p[6];
  va_start(list, number);
  for (int i = 0; i < 6; i++) p[i] = (void *)(a[i] = va_arg(list, long));
  va_end(list);
  switch (number) {
  case SYS_alarm: return alarm(a[0]);
  case SYS_chown: return chown(p[0], a[1], a[2]);
  case SYS_creat: return creat(p[0], a[1]);
  case SYS_epoll_wait: return epoll_wait(a[0], p[1], a[2], a[3]);
  case SYS_eventfd: return eventfd(a[0], 0);
  case SYS_futimesat: return futimesat(a[0], p[1], p[2]);
  case SYS_lchown: return lchown(p[0], a[1], a[2]);
  case SYS_link: return link(p[0], p[1]);
  case SYS_lstat: return lstat(p[0], p[1]);
  case SYS_mkdir: return mkdir(p[0], a[1]);
  case SYS_mknod: return mknod(p[0], a[1], (unsigned)a[2]);
  case SYS_open: return open(p[0], a[1], a[2]);
  case SYS_pause: return pause();
  case SYS_poll: return poll(p[0], (unsigned)a[1], a[2]);
  case SYS_rename: return rename(p[0], p[1]);
  case SYS_access: return access(p[0], a[1]);
  case SYS_readlink: return readlink(p[0], p[1], a[2]);
  case SYS_rmdir: return rmdir(p[0]);
  case SYS_select: return select(a[0], p[1], p[2], p[3], p[4]);
  case SYS_signalfd: return signalfd(a[0], p[1], 0);
  case SYS_stat: return stat(p[0], p[1]);
  case SYS_symlink: return symlink(p[0], p[1]);
  case SYS_time: return time(p[0]);
  case SYS_unlink: return unlink(p[0]);
  case SYS_utime: return utime(p[0], p[1]);
  case SYS_utimes: return utimes(p[0], p[1]);
  default: return syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]);
  }
}

CASE(the_numbers_that_the_supervisor_gives_to_missing_calls_stay_unused) {
  for (long number = 300; number < 330; number++) EQUAL(with_errno(syscall(number)), -ENOSYS);
}

CASE(a_constant_that_looks_like_a_reading_of_the_counter_stays) {
  static const uint32_t constant[] = {0xd53be040};
  EQUAL(*(volatile const uint32_t *)constant >> 16, 0xd53b);
}

CASE(an_undefined_instruction_still_raises_its_signal) {
  EQUAL(reap(CHILD(__asm__ volatile("udf 1"))), -SIGILL);
}

/* The program maps its own file again, as the dynamic loader does with a library. */
VIRTUAL_CASE(a_library_reads_the_virtual_counter_too) {
  extern char __executable_start[];
  long offset = (char *)read_counter - __executable_start, page = offset & -4096;
  char *code =
      mmap(NULL, 8192, PROT_READ | PROT_EXEC, MAP_PRIVATE, open("/proc/self/exe", O_RDONLY), page);
  long counter = ((long (*)(void))(code + offset - page))();
  CHECK(labs(counter - read_ns(CLOCK_MONOTONIC)) < MS);
}

VIRTUAL_CASE(the_counter_has_a_frequency_of_1_ghz) {
  long frequency;
  __asm__("mrs %0, cntfrq_el0" : "=r"(frequency));
  EQUAL(frequency, SECOND);
}

/* Prints RNDR, and an address that PACIA1716 has signed. Both differ in each run on real hardware.
 */
SOLO_CASE(saved_randomness_of_the_processor) {
  register long address __asm__("x17") = 0x1000, modifier __asm__("x16") = 0;
  __asm__ volatile("hint 8" : "+r"(address) : "r"(modifier));
  long signed_address = address, random, has_failed;
  checkpoint();
  __asm__ volatile("mrs %0, s3_3_c2_c4_0; cset %1, eq" : "=r"(random), "=r"(has_failed)::"cc");
  EQUAL(getauxval(AT_HWCAP) & (HWCAP_CPUID | HWCAP_SVE | HWCAP_PACA | HWCAP_PACG), 0);
  CHECK(getauxval(AT_HWCAP2) == 0 && !strstr(read_file("/proc/cpuinfo"), " rng"));
  EQUAL(has_failed, 0);
  EQUAL(signed_address, 0x1000);
  printf("%lx\n", random);
}

static volatile int lock = 1;

static void *unlock_later(void *unused) {
  sleep_ms(BRIEF);
  lock = 0;
  return unused;
}

/* The loop begins with LDAXR, so the supervisor's breakpoint is there. */
SOLO_CASE(spin_with_exclusive_stores) {
  long rounds = 0, old, has_failed;
  start_thread(unlock_later);
  __asm__ volatile(
      "1: ldaxr %w1, [%3]; stxr %w2, %w4, [%3]; add %0, %0, 1; cbnz %w2, 1b; cbnz %w1, 1b"
      : "+r"(rounds), "=&r"(old), "=&r"(has_failed)
      : "r"(&lock), "r"(1)
      : "memory");
  printf("%ld\n", read_ns(CLOCK_MONOTONIC));
}
