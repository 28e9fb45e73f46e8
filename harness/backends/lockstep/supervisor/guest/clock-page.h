/*
 * The memory that the supervisor shares with every process: the code of `vdso.c`, then the clock.
 */
#pragma once
#include <time.h>

#define SECOND 1000000000L

#define VDSO_ADDRESS 0x7e0000000000L
#define VDSO_SIZE 0x4000
#define SHARED_SIZE (VDSO_SIZE + 0x1000)

#define READING_COST 50 /* ns; two readings never give the same time */
#define READINGS_PER_STEP 32

/* The argument of `sched_yield` that means "I have read the clock many times". */
#define CLOCK_WAS_READ 0x7654321L

/* Monotonic clocks start here, because some programs take a small value for "never". */
#define UPTIME_AT_START (1000 * SECOND)

typedef struct {
  long now;       /* ns since the start of the run */
  long wall_base; /* the wall clock of the running node when `now` is 0, in ns since 1970 */
  long readings;  /* how often the running thread has read the clock since its last step */
  /* From `drift_start` on, the wall clock gains `drift_rate` ns in 2^32 ns. */
  long drift_rate, drift_start;
} ClockPage;

/* Returns by how much a clock is ahead of `now`. */
static inline long clock_base(const volatile ClockPage *page, clockid_t clock) {
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI)
    return page->wall_base +
           (long)((__int128)(page->now - page->drift_start) * page->drift_rate >> 32);
  return UPTIME_AT_START;
}
