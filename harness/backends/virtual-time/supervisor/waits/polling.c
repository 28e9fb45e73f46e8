/*
 * epoll, poll and select. The supervisor waits on copies of the descriptors. The kernel then runs
 * the call with timeout 0.
 */
#include "waits/waits.h"
#include <sys/select.h>

#define MAX_POLLED 65536

/* Where a call has its timeout. */
typedef struct {
  int index;          /* of the argument */
  long fraction_unit; /* of the structure that it points to, or 0 for a number of ms */
} Timeout;

static long find_deadline(const Thread *thread, Timeout timeout) {
  long value = argument(thread, timeout.index);
  if (!timeout.fraction_unit)
    return (int)value < 0 ? NEVER : deadline_after(thread, (int)value * MILLISECOND);
  return value ? deadline_after(thread, read_duration(thread, value, timeout.fraction_unit))
               : NEVER;
}

static long run_without_waiting(Thread *thread, Timeout timeout) {
  static const struct timespec zero;
  Registers registers = thread->registers;
  long replacement = timeout.fraction_unit ? push_scratch(thread, &zero, sizeof zero) : 0;
  set_argument(&registers, timeout.index, replacement);
  return run_call(thread, registers);
}

/*
 * Only a process itself can poll its signalfd, so it has to try. Returns whether that has completed
 * the call. `select` clears its sets when nothing is ready, so they are put back.
 */
static bool try_for_signalfd(Thread *thread, Timeout timeout, bool has_sets) {
  fd_set sets[3];
  size_t size = has_sets ? (earlier((int)argument(thread, 0), FD_SETSIZE) + 7) / 8 : 0;
  for (int i = 0; i < 3 && has_sets; i++) peek(thread, argument(thread, 1 + i), &sets[i], size);
  if (run_without_waiting(thread, timeout) != 0) return true;
  for (int i = 0; i < 3 && has_sets; i++) poke(thread, argument(thread, 1 + i), &sets[i], size);
  return !rewind_call(thread);
}

/* Holds the thread until a watched descriptor is ready, or completes its call. */
static void wait_for_watched(Thread *thread, Timeout timeout, bool has_sets) {
  /*
   * A trial would run the signal's handler and then repeat the call, which must fail with EINTR
   * instead.
   */
  bool is_interrupted = has_signal(thread);
  if (!is_interrupted && may_have_signalfd_input(thread) &&
      try_for_signalfd(thread, timeout, has_sets))
    return wake(thread);
  long deadline = find_deadline(thread, timeout);
  bool is_ready = is_interrupted || poll_now(thread->watched, thread->watched_count) > 0;
  WaitResult result = is_ready ? TIMED_OUT : wait_for(thread, WAITS_FOR_FILES, deadline);
  if (result == HELD) return;
  wake(thread);

  /*
   * With a number as the timeout, the kernel can run the call unchanged if it returns at once. That
   * saves a stop.
   */
  if (!timeout.fraction_unit && (is_ready || (int)argument(thread, timeout.index) == 0)) return;
  run_without_waiting(thread, timeout);
  if (timeout.fraction_unit && thread->registers.call != SYS_epoll_pwait2)
    write_duration(thread, argument(thread, timeout.index), deadline - now(),
                   timeout.fraction_unit);
}

/* Returns false if the descriptor is not open. `poll` then returns at once. */
static bool watch_descriptor(Thread *thread, int fd, short events) {
  int copy = borrow(thread->process, fd);
  if (copy >= 0) watch(thread, copy, events);
  else wake(thread);
  return copy >= 0;
}

void handle_epoll_wait(Thread *thread) {
  long fraction_unit = thread->registers.call == SYS_epoll_pwait2 ? 1 : 0;
  if (watch_descriptor(thread, argument(thread, 0), POLLIN))
    wait_for_watched(thread, (Timeout){3, fraction_unit}, false);
}

void handle_poll(Thread *thread) {
  static struct pollfd requests[MAX_POLLED];
  size_t count = (unsigned)argument(thread, 1);
  if (count > MAX_POLLED || !peek(thread, argument(thread, 0), requests, count * sizeof *requests))
    return;
  for (size_t i = 0; i < count; i++)
    if (requests[i].fd >= 0 && !watch_descriptor(thread, requests[i].fd, requests[i].events))
      return;
  wait_for_watched(thread, (Timeout){2, thread->registers.call == SYS_ppoll ? 1 : 0}, false);
}

void handle_select(Thread *thread) {
  static const short events_of_set[] = {POLLIN, POLLOUT, POLLPRI};
  static uint8_t bits[MAX_POLLED / 8];
  int count = earlier((int)argument(thread, 0), MAX_POLLED);
  if (count < 0) return;
  for (int set = 0; set < 3; set++) {
    long address = argument(thread, 1 + set);
    if (!address || !peek(thread, address, bits, (count + 7) / 8)) continue;
    for (int fd = 0; fd < count; fd++)
      if (bits[fd / 8] >> fd % 8 & 1 && !watch_descriptor(thread, fd, events_of_set[set]))
        /* The kernel would overlook a number beyond its table of descriptors, and sleep. */
        return answer(thread, -EBADF);
  }
  long fraction_unit = thread->registers.call == SYS_select ? MICROSECOND : 1;
  wait_for_watched(thread, (Timeout){4, fraction_unit}, true);
}
