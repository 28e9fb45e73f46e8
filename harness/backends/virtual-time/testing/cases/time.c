/* Reading the clock and sleeping. */
#include "cases.h"
#include <sys/resource.h>
#include <sys/timex.h>

#define START_OF_2030 1893456000

CASE(the_system_calls_agree_with_the_vdso) {
  struct timespec precise;
  struct timeval coarse;
  time_t stored;
  long before = read_ns(CLOCK_REALTIME);
  EQUAL(SYS(clock_gettime, CLOCK_REALTIME, &precise), 0);
  EQUAL(SYS(gettimeofday, &coarse, NULL), 0);
  long seconds = SYS(time, &stored), after = read_ns(CLOCK_REALTIME);
  long ns = precise.tv_sec * SECOND + precise.tv_nsec,
       us = coarse.tv_sec * 1000000 + coarse.tv_usec;
  CHECK(before <= ns && ns / 1000 <= us && us <= after / 1000);
  CHECK(seconds == stored && seconds >= before / SECOND - 1 && seconds <= after / SECOND);
}

CASE(a_sleep_lasts_as_long_as_asked) {
  TAKES(BRIEF, EQUAL(SYS(nanosleep, BRIEF_TIMESPEC, NULL), 0));
  TAKES(BRIEF, EQUAL(SYS(clock_nanosleep, CLOCK_MONOTONIC, 0, BRIEF_TIMESPEC, NULL), 0));
  TAKES(BRIEF, long end = read_ns(CLOCK_REALTIME) + BRIEF * MS;
        EQUAL(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME,
                              &(struct timespec){end / SECOND, end % SECOND}, NULL),
              0));
}

CASE(an_interrupted_sleep_reports_the_time_that_is_left) {
  struct timespec left;
  keep_interrupting(SA_RESTART);
  EQUAL(SYS(nanosleep, &(struct timespec){100}, &left), -EINTR);
  CHECK(left.tv_sec > 50 && left.tv_sec <= 100);
  EQUAL(SYS(nanosleep, &(struct timespec){INT64_MAX}, NULL), -EINTR);
}

static volatile bool is_set;

static void *set_later(void *unused) {
  sleep_ms(BRIEF);
  is_set = true;
  return unused;
}

CASE(a_loop_that_yields_lets_others_run) {
  start_thread(set_later);
  while (!is_set) SYS(sched_yield);
}

CASE(a_loop_that_reads_the_clock_lets_others_run) {
  start_thread(set_later);
  while (!is_set) read_ns(CLOCK_MONOTONIC);
}

CASE(a_loop_that_reads_the_cycle_counter_lets_others_run) {
  uint64_t first = read_counter();
  start_thread(set_later);
  while (!is_set) read_counter_in_order();
  CHECK(read_counter() > first);
}

CASE(the_cycle_counter_leaves_its_blocked_signal_and_its_handler_alone) {
  uint64_t before[4], after[4];
  sigset_t mask;
  catch_signal(COUNTER_SIGNAL, SA_RESTART);
  block_signal(COUNTER_SIGNAL);
  EQUAL(SYS(rt_sigaction, COUNTER_SIGNAL, NULL, before, 8L), 0);
  CHECK(read_counter() > 0);
  EQUAL(SYS(rt_sigaction, COUNTER_SIGNAL, NULL, after, 8L), 0);
  CHECK(!memcmp(before, after, sizeof before));
  sigprocmask(SIG_BLOCK, NULL, &mask);
  CHECK(sigismember(&mask, COUNTER_SIGNAL) && !sigismember(&mask, SIGTERM));
}

CASE(processor_time_passes_in_a_loop_but_not_in_a_sleep) {
  struct rusage usage;
  long before = read_ns(CLOCK_PROCESS_CPUTIME_ID);
  sleep_ms(5 * BRIEF);
  CHECK(read_ns(CLOCK_PROCESS_CPUTIME_ID) - before < BRIEF * MS);
  while (read_ns(CLOCK_THREAD_CPUTIME_ID) < BRIEF * MS) continue;
  do getrusage(RUSAGE_SELF, &usage);
  while (usage.ru_utime.tv_usec + usage.ru_stime.tv_usec < 2 * BRIEF * 1000);
  catch_signal(SIGPROF, 0);
  setitimer(ITIMER_PROF, &(struct itimerval){{0}, {0, 1000}}, NULL);
  while (!caught) read_ns(CLOCK_MONOTONIC);
  EQUAL(SYS(clock_gettime, 99, &(struct timespec){0}), -EINVAL);
}

CASE(a_program_can_ask_how_good_its_clock_is) {
  struct timex state = {0};
  CHECK(SYS(adjtimex, &state) >= 0 && labs(state.time.tv_sec - time(NULL)) < 60);
  CHECK(SYS(clock_adjtime, CLOCK_REALTIME, &(struct timex){0}) >= 0);
}

VIRTUAL_CASE(the_cycle_counter_counts_virtual_nanoseconds) {
  CHECK(labs((long)read_counter() - read_ns(CLOCK_MONOTONIC)) < MS);
}

VIRTUAL_CASE(the_run_begins_in_2030_and_no_tree_can_set_the_clock) {
  EQUAL(time(NULL) / 100, START_OF_2030 / 100);
  TAKES(50 * 1000L, sleep(50));
  /* Without the filter, the bad address would give EFAULT. */
  EQUAL(SYS(clock_settime, CLOCK_REALTIME, 8L), -EPERM);
  EQUAL(SYS(settimeofday, 8L, NULL), -EPERM);
}
