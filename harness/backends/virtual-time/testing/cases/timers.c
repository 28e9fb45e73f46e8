/* Alarms, interval timers, POSIX timers and timerfds. */
#include "cases.h"
#include <sys/timerfd.h>

static const struct itimerspec once = {.it_value = {0, BRIEF * MS}}, distant = {{7}, {100}};

CASE(an_alarm_reports_the_seconds_of_the_one_before) {
  EQUAL(SYS(alarm, 100), 0);
  CHECK(SYS(alarm, 0) > 50);
  EQUAL(SYS(alarm, 0), 0);
}

VIRTUAL_CASE(an_alarm_kills_and_survives_exec) {
  TAKES(5000, EQUAL(reap(CHILD(alarm(5); execl("/bin/sleep", "sleep", "9", NULL))), -SIGALRM));
}

CASE(an_interval_timer_repeats) {
  struct itimerval setting = {{0, BRIEF * 1000}, {0, BRIEF * 1000}}, seen;
  sigset_t set = block_signal(SIGALRM);
  TAKES(3 * BRIEF, EQUAL(SYS(setitimer, ITIMER_REAL, &setting, NULL), 0);
        for (int i = 0; i < 3; i++) EQUAL(sigwaitinfo(&set, NULL), SIGALRM));
  EQUAL(SYS(getitimer, ITIMER_REAL, &seen), 0);
  EQUAL(seen.it_interval.tv_usec, BRIEF * 1000);
}

CASE(a_posix_timer_sends_its_value) {
  struct sigevent event = {.sigev_signo = SIGUSR1, .sigev_value.sival_int = 42};
  struct itimerspec seen;
  siginfo_t info;
  sigset_t set = block_signal(SIGUSR1);
  int timer;
  EQUAL(SYS(timer_create, CLOCK_MONOTONIC, &event, &timer), 0);
  TAKES(BRIEF, EQUAL(SYS(timer_settime, timer, 0, &once, NULL), 0); sigwaitinfo(&set, &info));
  CHECK(info.si_code == SI_TIMER && info.si_value.sival_int == 42);
  EQUAL(SYS(timer_getoverrun, timer), 0);

  SYS(timer_settime, timer, 0, &distant, NULL);
  EQUAL(SYS(timer_gettime, timer, &seen), 0);
  CHECK(seen.it_interval.tv_sec == 7 && seen.it_value.tv_sec > 50);
  SYS(timer_settime, timer, 0, &(struct itimerspec){.it_value = {is_virtual ? 1 : 100}}, NULL);
  EQUAL(SYS(timer_delete, timer), 0);
  EQUAL(SYS(timer_delete, timer), -EINVAL);
  if (is_virtual) EQUAL(sigtimedwait(&set, NULL, &(struct timespec){2}), -1);
}

static void start_timer(struct sigevent event) {
  timer_t timer;
  EQUAL(timer_create(CLOCK_REALTIME, &event, &timer), 0);
  timer_settime(timer, 0, &once, NULL);
}

static void exit_with(union sigval value) { _exit(value.sival_int); }

CASE(a_posix_timer_starts_a_thread) {
  struct sigevent event = {
      .sigev_notify = SIGEV_THREAD, .sigev_notify_function = exit_with, .sigev_value = {7}};
  EQUAL(reap(CHILD(start_timer(event); pause())), 7);
}

CASE(a_posix_timer_kills_its_process) {
  EQUAL(reap(CHILD(start_timer((struct sigevent){.sigev_signo = SIGKILL}); pause())), -SIGKILL);
}

CASE(a_timerfd_becomes_readable) {
  uint64_t count;
  struct itimerspec seen;
  int fd = SYS(timerfd_create, CLOCK_MONOTONIC, 0), epoll = create_epoll(fd);
  TAKES(BRIEF, EQUAL(SYS(timerfd_settime, fd, 0, &once, NULL), 0); EQUAL(read(fd, &count, 8), 8));
  EQUAL(count, 1);
  TAKES(BRIEF, timerfd_settime(fd, 0, &once, NULL);
        EQUAL(epoll_wait(epoll, &(struct epoll_event){0}, 1, -1), 1));

  /* A new setting clears the expirations. */
  timerfd_settime(fd, 0, &distant, NULL);
  EQUAL(poll(&(struct pollfd){fd, POLLIN}, 1, 0), 0);
  EQUAL(SYS(timerfd_gettime, fd, &seen), 0);
  CHECK(seen.it_interval.tv_sec == 7 && seen.it_value.tv_sec > 50);
}

CASE(a_timerfd_counts_a_million_expirations) {
  uint64_t count;
  int fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
  timerfd_settime(fd, 0, &(struct itimerspec){{0, 1}, {0, 1}}, NULL);
  sleep_ms(BRIEF);
  EQUAL(read(fd, &count, 8), 8);
  CHECK(count >= BRIEF * MS);
}

CASE(a_timerfd_fires_at_a_time_that_has_passed) {
  int fd = timerfd_create(CLOCK_REALTIME, 0);
  timerfd_settime(fd, TFD_TIMER_ABSTIME, &(struct itimerspec){.it_value = {1}}, NULL);
  TAKES(0, EQUAL(read(fd, &(uint64_t){0}, 8), 8));
}

CASE(a_closed_timerfd_does_not_fire_into_its_successor) {
  for (int way = 0; way < 2; way++) {
    int fd = timerfd_create(CLOCK_MONOTONIC, 0);
    timerfd_settime(fd, 0, &once, NULL);
    close(fd);
    EQUAL(way ? SYS(eventfd, 0) : SYS(eventfd2, 0, 0), fd);
    EQUAL(poll(&(struct pollfd){fd, POLLIN}, 1, 2 * BRIEF), 0);
  }
}

CASE(a_copy_of_a_closed_timerfd_still_fires) {
  for (int is_reused = 0; is_reused < 2; is_reused++) {
    int fd = timerfd_create(CLOCK_MONOTONIC, 0), copy = dup(fd);
    timerfd_settime(fd, 0, &once, NULL);
    close(fd);
    if (is_reused) EQUAL(SYS(eventfd, 0), fd);
    EQUAL(poll(&(struct pollfd){copy, POLLIN}, 1, 5000), 1);
  }
}

CASE(a_timerfd_outlives_the_process_that_has_set_it) {
  int fd = timerfd_create(CLOCK_MONOTONIC, 0);
  reap(CHILD(timerfd_settime(fd, 0, &once, NULL)));
  EQUAL(poll(&(struct pollfd){fd, POLLIN}, 1, 5000), 1);
}

CASE(a_posix_timer_counts_overruns_while_its_signal_is_pending) {
  sigset_t set = block_signal(SIGRTMIN);
  int timer;
  SYS(timer_create, CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = SIGRTMIN}, &timer);
  SYS(timer_settime, timer, 0, &(struct itimerspec){{0, BRIEF * MS}, {0, BRIEF * MS}}, NULL);
  sleep_ms(3 * BRIEF + BRIEF / 2);
  EQUAL(SYS(timer_getoverrun, timer), 0);
  sigwaitinfo(&set, NULL);
  long overrun = SYS(timer_getoverrun, timer);
  CHECK(is_virtual ? overrun == 2 : overrun >= 2);
  if (is_virtual) EQUAL(sigtimedwait(&set, NULL, &(struct timespec){0}), -1);
}
