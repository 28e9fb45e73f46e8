/* epoll, poll and select. */
#include "cases.h"

#define WAYS 6
#define FOR_EVER (-1)

static int ends[2];

/* Waits until the pipe is readable, in one of six ways. */
static long wait_for_pipe(int way, int ms, const sigset_t *mask) {
  struct epoll_event event;
  struct pollfd requests[] = {{-1, POLLIN}, {ends[0], POLLIN}};
  struct timespec *ns = ms < 0 ? NULL : &(struct timespec){0, ms * MS};
  struct timeval *us = ms < 0 ? NULL : &(struct timeval){0, ms * 1000};
  fd_set set;
  FD_ZERO(&set);
  FD_SET(ends[0], &set);
  switch (way) {
  case 0: return SYS(epoll_wait, create_epoll(ends[0]), &event, 1, ms);
  case 1: return SYS(poll, requests, 2, ms);
  case 2: return SYS(select, ends[0] + 1, &set, NULL, NULL, us);
  case 3: return SYS(epoll_pwait, create_epoll(ends[0]), &event, 1, ms, mask, 8L);
  case 4: return SYS(ppoll, requests, 2, ns, mask, 8L);
  default: return SYS(pselect6, ends[0] + 1, &set, NULL, NULL, ns, (long[]){(long)mask, 8});
  }
}

CASE(a_wait_ends_at_its_timeout) {
  pipe(ends);
  for (int way = 0; way < WAYS; way++) {
    TAKES(0, EQUAL(wait_for_pipe(way, 0, NULL), 0));
    TAKES(BRIEF, EQUAL(wait_for_pipe(way, BRIEF, NULL), 0));
  }
}

CASE(a_wait_ends_when_the_descriptor_is_ready) {
  for (int way = 0; way < WAYS; way++) {
    pipe(ends);
    TAKES(BRIEF, LATER(write(ends[1], "a", 1)); EQUAL(wait_for_pipe(way, FOR_EVER, NULL), 1));
  }
}

CASE(a_signal_ends_a_wait_despite_sa_restart) {
  pipe(ends);
  keep_interrupting(SA_RESTART);
  for (int way = 0; way < WAYS; way++) EQUAL(wait_for_pipe(way, FOR_EVER, NULL), -EINTR);
}

CASE(an_ignored_signal_neither_ends_nor_extends_a_wait) {
  pipe(ends);
  for (int way = 0; way < WAYS; way++) {
    LATER();
    TAKES(2 * BRIEF, EQUAL(wait_for_pipe(way, 2 * BRIEF, NULL), 0));
  }
}

CASE(the_mask_of_a_wait_lets_a_blocked_signal_in) {
  sigset_t none;
  sigemptyset(&none);
  pipe(ends);
  catch_signal(SIGUSR1, 0);
  block_signal(SIGUSR1);
  for (int way = 3; way < WAYS; way++) {
    raise(SIGUSR1);
    EQUAL(wait_for_pipe(way, BRIEF, NULL), 0);
    EQUAL(wait_for_pipe(way, FOR_EVER, &none), -EINTR);
  }
  EQUAL(caught, 3);
}

CASE(select_reports_the_time_that_is_left) {
  struct timeval left = {100, 0};
  keep_interrupting(0);
  EQUAL(SYS(select, 0, NULL, NULL, NULL, &left), -EINTR);
  CHECK(left.tv_sec > 50 && left.tv_sec < 100);
}

CASE(a_closed_descriptor_ends_a_wait_at_once) {
  struct pollfd request = {99, POLLIN};
  EQUAL(poll(&request, 1, FOR_EVER), 1);
  EQUAL(request.revents, POLLNVAL);
  EQUAL(SYS(epoll_wait, 99, &(struct epoll_event){0}, 1, FOR_EVER), -EBADF);
}

CASE(an_edge_is_reported_once) {
  struct epoll_event event = {EPOLLIN | EPOLLET};
  int epoll = epoll_create1(0);
  pipe(ends);
  epoll_ctl(epoll, EPOLL_CTL_ADD, ends[0], &event);
  LATER(write(ends[1], "a", 1));
  EQUAL(epoll_wait(epoll, &event, 1, FOR_EVER), 1);
  EQUAL(epoll_wait(epoll, &event, 1, BRIEF), 0);
}
