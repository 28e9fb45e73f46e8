/*
 * The memory that the supervisor adds to every process: the code of `vdso.c`, and a page with the
 * clock, which all processes share.
 */
#pragma once
#include "../base/registers.h"
#include <time.h>

#define SECOND 1000000000L

#define VDSO_SIZE 0x2000
#define CLOCK_ADDRESS (VDSO_ADDRESS + 0x4000)

/*
 * Two readings never give the same time. Later readings of a step cost more, because a loop may do
 * more and more work until the clock shows a microsecond, as .NET does at its start.
 */
#define READING_COST 50 /* ns */
#define MAX_COST_DOUBLINGS 6
#define READINGS_PER_STEP 32

/* The argument of `sched_yield` that means "I have read the clock many times". */
#define CLOCK_WAS_READ 0x7654321L

/* Monotonic clocks start here, because some programs take a small value for "never". */
#define UPTIME_AT_START (1000 * SECOND)

typedef struct {
  long now;        /* ns since the start of the run */
  long wall_base;  /* the wall clock of the running node when `now` is 0, in ns since 1970 */
  long readings;   /* how often the running thread has read the clock since its last step */
  long extra_cost; /* of each reading; usually 0 (spin.c) */
  /* From `drift_start` on, the wall clock gains `drift_rate` ns in 2^32 ns. */
  long drift_rate, drift_start;
} ClockPage;

/* Whether a clock counts real time. The others count processor time, or do not exist. */
static inline int is_real_time(clockid_t clock) {
  return clock >= 0 && clock <= CLOCK_TAI && clock != CLOCK_PROCESS_CPUTIME_ID &&
         clock != CLOCK_THREAD_CPUTIME_ID;
}

/* Returns by how much a clock is ahead of `now`. */
static inline long clock_base(const volatile ClockPage *page, clockid_t clock) {
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_REALTIME_ALARM ||
      clock == CLOCK_TAI)
    return page->wall_base +
           (long)((__int128)(page->now - page->drift_start) * page->drift_rate >> 32);
  return UPTIME_AT_START;
}
