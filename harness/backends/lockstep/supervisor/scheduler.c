/* Holds and wakes threads, draws the next one to run, and advances the clock when none can run. */
#include "files.h"
#include "network.h"

uint64_t schedule_random;

static bool must_pause;

/* Ends `run_until` after the current turn, because schism has something to react to. */
void pause_after_turn(void) { must_pause = true; }

/* Makes the next `wait_for` of this thread end when a descriptor is ready. Takes over the copy. */
void watch(Thread *thread, int copy, short events) {
  thread->watched = resize(thread->watched, (thread->watched_count + 1) * sizeof *thread->watched);
  thread->watched[thread->watched_count++] = (struct pollfd){.fd = copy, .events = events};
}

/*
 * Lets a held thread run again. That is always safe: its handler checks the condition again, and
 * may hold it again.
 */
void wake(Thread *thread) {
  while (thread->watched_count > 0) close(thread->watched[--thread->watched_count].fd);
  if (thread->state != DEAD && thread->state != EXITED) thread->state = RUNNABLE;
  thread->deadline = NEVER;
}

/*
 * Holds a thread whose call cannot complete, unless the deadline has passed or a signal is pending.
 */
WaitResult wait_for(Thread *thread, ThreadState what, long deadline) {
  bool is_late = deadline <= now();
  if (is_late || has_signal(thread)) {
    wake(thread);
    if (is_late && deadline <= thread->entered) thread->vain_polls++;
    return is_late ? TIMED_OUT : INTERRUPTED;
  }
  thread->state = what;
  thread->deadline = deadline;
  thread->is_in_call = true;
  thread->vain_polls = 0;
  return HELD;
}

/* Holds a thread at its call. No signal ends this wait, as in a call that waits for a disk. */
void hold_until(Thread *thread, long deadline) {
  thread->state = WAITS_FOR_TIME;
  thread->deadline = deadline;
  thread->is_in_call = true;
}

static bool is_frozen(const Thread *thread) {
  return thread->process->is_stopped || thread->process->tree->is_paused;
}

/* One `poll` asks for all threads at once. */
static void wake_threads_with_ready_files(void) {
  static struct pollfd *all;
  static size_t capacity;
  size_t count = 0;
  FOR_EACH(Thread, thread, threads) {
    if (thread->watched_count == 0) continue;
    if (count + thread->watched_count > capacity) {
      capacity = 2 * (count + thread->watched_count);
      all = resize(all, capacity * sizeof *all);
    }
    memcpy(all + count, thread->watched, thread->watched_count * sizeof *all);
    count += thread->watched_count;
  }
  if (count == 0 || poll_now(all, count) == 0) return;

  const struct pollfd *result = all;
  FOR_EACH(Thread, thread, threads) {
    bool is_ready = false;
    for (size_t i = 0; i < thread->watched_count; i++) is_ready |= result++->revents != 0;
    if (is_ready) wake(thread);
  }
}

/* Wakes every thread that can go on. Returns the time of the next deadline or timer. */
static long wake_due_threads(void) {
  feed_trees();
  long next = fire_timers();
  next = earlier(next, move_packets());
  next = earlier(next, move_datagrams());
  next = earlier(next, complete_requests());
  wake_threads_with_ready_files();
  FOR_EACH(Thread, thread, threads) {
    if (thread->deadline <= now()) wake(thread);
    else if (!is_frozen(thread)) next = earlier(next, thread->deadline);
  }
  return next;
}

static Thread *draw_thread(void) {
  size_t count = 0;
  FOR_EACH(Thread, thread, threads) {
    if (thread->state != RUNNABLE || is_frozen(thread)) continue;
    if (thread->is_urgent) return thread;
    count++;
  }
  if (count == 0) return NULL;
  size_t index = count == 1 ? 0 : next_random(&schedule_random) % count;
  FOR_EACH(Thread, thread, threads)
    if (thread->state == RUNNABLE && !is_frozen(thread) && index-- == 0) return thread;
  return NULL;
}

static bool can_any_thread_run(void) {
  FOR_EACH(Thread, thread, threads)
    if (thread->state == RUNNABLE && !is_frozen(thread)) return true;
  return false;
}

/*
 * Runs threads until the clock reaches `limit`, or schism has something to react to. The last turn
 * may end a little after the limit. Returns the time at which the next thread can run.
 */
long run_until(long limit) {
  for (must_pause = false;;) {
    forget_dead_threads();
    if (report_ended_trees()) must_pause = true;
    long next = wake_due_threads();
    /* A timer may have killed one. */
    if (report_ended_trees()) must_pause = true;
    if (must_pause || now() >= limit) return can_any_thread_run() ? now() : next;
    Thread *thread = draw_thread();
    if (thread) take_turn(thread);
    else clock_page->now = earlier(next, limit);
  }
}
