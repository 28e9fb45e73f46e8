/*
 * Replaces the kernel's vDSO in every process, so that it reads the virtual clock without a system
 * call.
 */
#include "clock-page.h"
#include <sys/time.h>

static long read_clock(clockid_t clock) {
  volatile ClockPage *page = (ClockPage *)CLOCK_ADDRESS;
  /* A loop that waits for the clock must stop now and then, so that other threads get a turn. */
  if (++page->readings >= READINGS_PER_STEP) make_call(SYS_sched_yield, CLOCK_WAS_READ, 0, 0);
  long doublings = page->readings / 2;
  page->now += page->extra_cost +
               (READING_COST << (doublings < MAX_COST_DOUBLINGS ? doublings : MAX_COST_DOUBLINGS));
  return clock_base(page, clock) + page->now;
}

int VDSO_SYMBOL(clock_gettime)(clockid_t clock, struct timespec *result) {
  if (!is_real_time(clock)) return make_call(SYS_clock_gettime, clock, (long)result, 0);
  long ns = read_clock(clock);
  *result = (struct timespec){ns / SECOND, ns % SECOND};
  return 0;
}

int VDSO_SYMBOL(gettimeofday)(struct timeval *result, long *zone) {
  long ns = read_clock(CLOCK_REALTIME);
  if (result) *result = (struct timeval){ns / SECOND, ns % SECOND / 1000};
  if (zone) *zone = 0;
  return 0;
}

time_t VDSO_SYMBOL(time)(time_t *result) {
  time_t seconds = read_clock(CLOCK_REALTIME) / SECOND;
  if (result) *result = seconds;
  return seconds;
}
