/*
 * Reading the clock and sleeping. Most readings go through guest/vdso.c, and never reach this file.
 */
#include "clocks/clocks.h"
#include <sys/timex.h>

/*
 * Sleeps end late, as they do on a real machine. Without that, the monitor thread of Go would cause
 * half of all steps.
 */
#define MIN_OVERSLEEP (50 * MICROSECOND)
#define MAX_OVERSLEEP (2 * MILLISECOND)

/* Reads a `timespec` (with unit 1) or a `timeval` (with unit 1000). */
long read_duration(const Thread *thread, long address, long fraction_unit) {
  long parts[2] = {0};
  peek(thread, address, parts, sizeof parts);
  if (parts[0] < 0 || parts[1] < 0 || parts[1] > SECOND) return 0;
  return parts[0] >= NEVER / SECOND - 2000 ? NEVER : parts[0] * SECOND + parts[1] * fraction_unit;
}

/* Writes an optional `timespec` or `timeval`. A negative duration counts as 0. */
void write_duration(const Thread *thread, long address, long ns, long fraction_unit) {
  if (ns < 0) ns = 0;
  long parts[2] = {ns / SECOND, ns % SECOND / fraction_unit};
  if (address) poke(thread, address, parts, sizeof parts);
}

long deadline_after(const Thread *thread, long duration) {
  return earlier(thread->entered + duration, NEVER);
}

/* Converts a time on one of the running node's clocks to the supervisor's time. */
long deadline_at(clockid_t clock, long time) {
  return time >= NEVER ? NEVER : time - clock_base(clock_page, clock);
}

/* Reads a clock of the running node that counts real time. */
long read_clock(clockid_t clock) { return clock_base(clock_page, clock) + now(); }

/*
 * Returns -1 if there is no such clock. A negative number holds the ID of a process or, with the
 * bit 4, of a thread.
 */
static long read_processor_time(const Thread *thread, clockid_t clock) {
  if (clock == CLOCK_PROCESS_CPUTIME_ID) return thread->process->used;
  if (clock == CLOCK_THREAD_CPUTIME_ID) return thread->used;
  pid_t id = ~(clock >> 3);
  const Thread *owner = clock >= 0 ? NULL : id == 0 ? thread : find_inner_thread(thread, id);
  return !owner ? -1 : clock & 4 ? owner->used : owner->process->used;
}

void handle_clock_gettime(Thread *thread) {
  clockid_t clock = argument(thread, 0);
  long time = is_real_time(clock) ? read_clock(clock) : read_processor_time(thread, clock);
  if (time >= 0) write_duration(thread, argument(thread, 1), time, 1);
  thread->vain_polls++;
  answer(thread, time < 0 ? -EINVAL : 0);
}

/* A program that only asks learns that the clock is synchronized, also if a fault has skewed it. */
void handle_adjtimex(Thread *thread) {
  long address = argument(thread, thread->registers.call == SYS_clock_adjtime);
  struct timex state;
  if (!peek(thread, address, &state, sizeof state)) return answer(thread, -EFAULT);
  if (state.modes != 0 && state.modes != ADJ_OFFSET_SS_READ)
    return refuse_call(thread, DIFFERS(set_clock), 2);
  long ns = read_clock(CLOCK_REALTIME);
  state = (struct timex){.modes = state.modes,
                         .maxerror = 1000,
                         .status = STA_PLL,
                         .constant = 2,
                         .precision = 1,
                         .tolerance = 500 << 16,
                         .time = {ns / SECOND, ns % SECOND / MICROSECOND},
                         .tick = 10000};
  answer(thread, poke(thread, address, &state, sizeof state) ? TIME_OK : -EFAULT);
}

void handle_gettimeofday(Thread *thread) {
  write_duration(thread, argument(thread, 0), read_clock(CLOCK_REALTIME), MICROSECOND);
  poke_zeros(thread, argument(thread, 1), 2 * sizeof(int));
  thread->vain_polls++;
  answer(thread, 0);
}

void handle_time(Thread *thread) {
  time_t seconds = read_clock(CLOCK_REALTIME) / SECOND;
  if (argument(thread, 0)) poke(thread, argument(thread, 0), &seconds, sizeof seconds);
  thread->vain_polls++;
  answer(thread, seconds);
}

void handle_nanosleep(Thread *thread) {
  bool has_clock = thread->registers.call == SYS_clock_nanosleep;
  bool is_absolute = has_clock && argument(thread, 1) & TIMER_ABSTIME;
  long address = argument(thread, has_clock ? 2 : 0), time = read_duration(thread, address, 1);
  struct timespec given;
  /* The kernel reports the error. */
  if (!peek(thread, address, &given, sizeof given) || given.tv_sec < 0 ||
      (unsigned long)given.tv_nsec >= SECOND)
    return;
  long deadline =
      is_absolute ? deadline_at(argument(thread, 0), time) : deadline_after(thread, time);
  long oversleep = MIN_OVERSLEEP + thread->jitter % MAX_OVERSLEEP;

  WaitResult result = wait_for(thread, WAITS_FOR_TIME, earlier(deadline + oversleep, NEVER));
  if (result == INTERRUPTED && !is_absolute)
    write_duration(thread, argument(thread, has_clock ? 3 : 1), deadline - now(), 1);
  if (result != HELD) answer(thread, result == TIMED_OUT ? 0 : -EINTR);
}

void handle_yield(Thread *thread) {
  thread->vain_polls++;
  thread->yields = argument(thread, 0) != CLOCK_WAS_READ;
  answer(thread, 0);
}
