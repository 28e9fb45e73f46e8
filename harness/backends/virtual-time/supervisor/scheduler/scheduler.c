/*
 * Wakes the threads that are due, draws the next one to run, and advances the clock when none can
 * run. README.md explains the policy.
 */
#include "scheduler/scheduler.h"
#include "calls/calls.h"
#include "faults/faults.h"
#include "network/network.h"

static void advance_clock(long time) {
  ASSERT(time >= now());
  clock_page->now = time;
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
    check_thread_state(thread);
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
static long run_until(long limit) {
  for (take_pause();;) {
    forget_dead_threads();
    if (report_ended_trees()) pause_after_turn();
    long next = wake_due_threads();
    /* A timer may have killed one. */
    if (report_ended_trees()) pause_after_turn();
    if (take_pause() || now() >= limit) return can_any_thread_run() ? now() : next;
    Thread *thread = draw_thread();
    if (thread) take_turn(thread);
    else advance_clock(earlier(next, limit));
  }
}

SERVE(run) {
  long next_wake = run_until(in.limit);
  if (has_many_events()) SEND(overflow, .size = measure_events());
  report_unsynced();
  char text[17];
  snprintf(text, sizeof text, "%016lx", digest);
  SEND(done, .next_wake = next_wake, .steps = steps, .digest = text);
  if (trace) fflush(trace);
  flush_events();
}

SERVE(advance) { advance_clock(in.time); }

ANSWER(list_timers) {
  static Bytes list;
  list.size = 0;
  append_timers(&list);
  FOR_EACH(Thread, thread, threads) append_due_time(&list, thread->process, thread->deadline);
  out->timers = list;
}

SERVE(reseed) { schedule_random = in.seed; }
