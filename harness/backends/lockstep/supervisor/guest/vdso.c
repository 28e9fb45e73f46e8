/*
 * Replaces the kernel's vDSO in every process, so that it reads the virtual clock without a system
 * call.
 */
#include "clock-page.h"
#include <sys/syscall.h>
#include <sys/time.h>

static long read_clock(clockid_t clock) {
  volatile ClockPage *page = (ClockPage *)(VDSO_ADDRESS + VDSO_SIZE);
  /* A loop that waits for the clock must stop now and then, so that other threads get a turn. */
  if (++page->readings >= READINGS_PER_STEP) {
    long call = SYS_sched_yield;
    __asm__ volatile("syscall" : "+a"(call) : "D"(CLOCK_WAS_READ) : "rcx", "r11", "memory");
  }
  page->now += READING_COST;
  return clock_base(page, clock) + page->now;
}

int __vdso_clock_gettime(clockid_t clock, struct timespec *result) {
  long ns = read_clock(clock);
  *result = (struct timespec){ns / SECOND, ns % SECOND};
  return 0;
}

int __vdso_gettimeofday(struct timeval *result, long *zone) {
  long ns = read_clock(CLOCK_REALTIME);
  if (result) *result = (struct timeval){ns / SECOND, ns % SECOND / 1000};
  if (zone) *zone = 0;
  return 0;
}

time_t __vdso_time(time_t *result) {
  time_t seconds = read_clock(CLOCK_REALTIME) / SECOND;
  if (result) *result = seconds;
  return seconds;
}
