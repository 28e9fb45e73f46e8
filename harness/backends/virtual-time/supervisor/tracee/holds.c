/* The states of threads. Only this file changes one, and it asserts each change. */
#include "tracee/tracee.h"

static bool is_held(const Thread *thread) {
  return thread->state != RUNNABLE && thread->state < EXITED;
}

/*
 * Takes the running thread out of the schedule. A call of its handler may have killed it, and then
 * it stays dead.
 */
void hold(Thread *thread, ThreadState what, long deadline) {
  if (thread->state == DEAD) return;
  ASSERT(thread->state == RUNNABLE && what != RUNNABLE && what != DEAD);
  thread->state = what;
  thread->deadline = deadline;
}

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
  if (is_held(thread)) thread->state = RUNNABLE;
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
  hold(thread, what, deadline);
  thread->is_in_call = true;
  thread->vain_polls = 0;
  return HELD;
}

/* Holds a thread at its call. No signal ends this wait, as in a call that waits for a disk. */
void hold_until(Thread *thread, long deadline) {
  hold(thread, WAITS_FOR_TIME, deadline);
  thread->is_in_call = true;
}

void mark_dead(Thread *thread) {
  wake(thread);
  on_thread_end(thread);
  thread->state = DEAD;
}

static bool is_alive(pid_t tid) {
  const Thread *thread = find_thread(tid);
  return thread && !thread->process->has_ended;
}

/*
 * Call this between two turns. A missed wake-up would repeat in every run, and look like a program
 * that hangs. So each held thread must still have the reason for which it was held.
 */
void check_thread_state(const Thread *thread) {
  if (thread->state == DEAD) return;
  ASSERT(!thread->process->has_ended && !thread->runs_freely);
  if (!is_held(thread)) ASSERT(thread->deadline == NEVER && thread->watched_count == 0);
  switch (thread->state) {
  case WAITS_FOR_FILES:
  case WAITS_FOR_CHILD: ASSERT(thread->is_in_call); break;
  case WAITS_FOR_FUTEX:
    ASSERT(thread->is_in_call && thread->futex.ticket && !thread->futex.was_woken);
    break;
  case WAITS_FOR_VFORK: ASSERT(is_alive(thread->vfork_child)); break;
  case WAITS_FOR_TIME: ASSERT(thread->is_in_call || thread->deadline != NEVER); break;
  case EXITED: ASSERT(thread->tid == thread->process->pid); break;
  default: break;
  }
}
