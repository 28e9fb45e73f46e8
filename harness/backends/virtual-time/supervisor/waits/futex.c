/*
 * Futexes, on which mutexes, condition variables and semaphores are built. The supervisor keeps the
 * queues (futex(2)).
 */
#include "waits/waits.h"
#include <limits.h>
#include <linux/futex.h>

#ifndef FUTEX_LOCK_PI2
#define FUTEX_LOCK_PI2 13
#endif

static long find_futex_deadline(const Thread *thread, int operation) {
  long timeout = argument(thread, 3);
  if (!timeout) return NEVER;
  long time = read_duration(thread, timeout, 1);
  if (operation == FUTEX_WAIT) return deadline_after(thread, time);
  bool is_wall = argument(thread, 1) & FUTEX_CLOCK_REALTIME || operation == FUTEX_LOCK_PI;
  return deadline_at(is_wall ? CLOCK_REALTIME : CLOCK_MONOTONIC, time);
}

static WaitResult join_queue(Thread *thread, int operation, uint32_t value) {
  static long tickets;
  thread->futex.address = argument(thread, 0);
  thread->futex.value = value;
  thread->futex.mask =
      operation == FUTEX_WAIT_BITSET ? argument(thread, 5) : FUTEX_BITSET_MATCH_ANY;
  thread->futex.is_shared = !(argument(thread, 1) & FUTEX_PRIVATE_FLAG);
  thread->futex.was_woken = false;
  if (!thread->futex.ticket) thread->futex.ticket = ++tickets;
  return wait_for(thread, WAITS_FOR_FUTEX, find_futex_deadline(thread, operation));
}

static void wait_on_futex(Thread *thread, int operation) {
  if (thread->futex.was_woken) return answer(thread, 0);
  uint32_t value;
  if (!peek(thread, argument(thread, 0), &value, sizeof value)) return answer(thread, -EFAULT);
  if (value != (uint32_t)argument(thread, 2)) return answer(thread, -EAGAIN);

  WaitResult result = join_queue(thread, operation, value);
  if (result == TIMED_OUT) answer(thread, -ETIMEDOUT);
  /*
   * After INTERRUPTED the kernel runs a wait without a timeout. It sees the signal, returns at
   * once, and applies SA_RESTART.
   */
  else if (result == INTERRUPTED && argument(thread, 3)) answer(thread, -EINTR);
}

/* A waiter that was woken to look at a signal or at the clock is still in the queue. */
static bool is_queued(const Thread *thread) {
  return thread->state < EXITED && thread->is_in_call && thread->futex.ticket &&
         !thread->futex.was_woken;
}

static void wake_waiter(Thread *thread) {
  thread->futex.was_woken = true;
  wake(thread);
}

/*
 * Wakes the waiters on shared futexes of this node whose word has changed. Processes may
 * map a shared word at different addresses, so the address cannot identify it. Programs must expect
 * a wake-up without a cause anyway.
 */
void wake_changed_futexes(const Process *process) {
  FOR_EACH(Thread, thread, threads) {
    if (!is_queued(thread) || !thread->futex.is_shared ||
        thread->process->tree->node != process->tree->node)
      continue;
    uint32_t value;
    if (peek(thread, thread->futex.address, &value, sizeof value) && value != thread->futex.value)
      wake_waiter(thread);
  }
}

static Thread *find_first_waiter(const Process *process, long address, uint32_t mask) {
  Thread *first = NULL;
  FOR_EACH(Thread, thread, threads) {
    bool matches = is_queued(thread) && thread->process == process &&
                   thread->futex.address == address && thread->futex.mask & mask;
    if (matches && (!first || thread->futex.ticket < first->futex.ticket)) first = thread;
  }
  return first;
}

/*
 * Wakes the waiters in other processes that may mean this shared word. Any mapping keeps the offset
 * within the page.
 */
static void wake_other_processes(const Process *process, long address) {
  FOR_EACH(Thread, thread, threads) {
    bool is_near = thread->process != process && thread->process->tree->node == process->tree->node;
    if (is_queued(thread) && thread->futex.is_shared && is_near &&
        (thread->futex.address - address) % PAGE == 0)
      wake_waiter(thread);
  }
}

/* Returns how many threads of the caller's own process it has woken. */
static int wake_at(const Thread *thread, long address, int limit, uint32_t mask) {
  int woken = 0;
  for (Thread *waiter; woken < limit; woken++) {
    if (!(waiter = find_first_waiter(thread->process, address, mask))) break;
    wake_waiter(waiter);
  }
  if (!(argument(thread, 1) & FUTEX_PRIVATE_FLAG)) wake_other_processes(thread->process, address);
  return woken;
}

static void wake_waiters(Thread *thread, int limit, uint32_t mask) {
  answer(thread, wake_at(thread, argument(thread, 0), limit, mask));
}

/*
 * The kernel changes the second word. Its waiters wake even if the condition is false, as if
 * without a cause.
 */
static void wake_with_operation(Thread *thread) {
  if (run_call(thread, thread->registers) < 0) return;
  int first = wake_at(thread, argument(thread, 0), argument(thread, 2), FUTEX_BITSET_MATCH_ANY);
  int second = wake_at(thread, argument(thread, 4), argument(thread, 3), FUTEX_BITSET_MATCH_ANY);
  answer(thread, first + second);
}

/*
 * With priority inheritance, the word holds the ID of the owner. All threads have the same priority
 * here, so this is an ordinary lock.
 */
static void lock_as_owner(Thread *thread, int operation) {
  uint32_t value;
  if (!peek(thread, argument(thread, 0), &value, sizeof value)) return answer(thread, -EFAULT);
  pid_t owner = value & FUTEX_TID_MASK;
  if (owner == thread->inner_tid) return answer(thread, -EDEADLK);
  if (owner && operation == FUTEX_TRYLOCK_PI) return answer(thread, -EAGAIN);
  value |= owner ? FUTEX_WAITERS : (uint32_t)thread->inner_tid;
  poke(thread, argument(thread, 0), &value, sizeof value);
  if (!owner) return answer(thread, 0);
  WaitResult result = join_queue(thread, operation, value);
  if (result == TIMED_OUT) answer(thread, -ETIMEDOUT);
  if (result == INTERRUPTED) repeat_call(thread);
}

/* All waiters wake. Those that do not get the lock mark the word again. */
static void unlock_as_owner(Thread *thread) {
  uint32_t value;
  if (!peek(thread, argument(thread, 0), &value, sizeof value)) return answer(thread, -EFAULT);
  if ((pid_t)(value & FUTEX_TID_MASK) != thread->inner_tid) return answer(thread, -EPERM);
  poke_zeros(thread, argument(thread, 0), sizeof value);
  wake_at(thread, argument(thread, 0), INT_MAX, FUTEX_BITSET_MATCH_ANY);
  answer(thread, 0);
}

void handle_futex(Thread *thread) {
  int operation = argument(thread, 1) & FUTEX_CMD_MASK;
  switch (operation) {
  case FUTEX_WAIT:
  case FUTEX_WAIT_BITSET: return wait_on_futex(thread, operation);
  case FUTEX_WAKE: return wake_waiters(thread, argument(thread, 2), FUTEX_BITSET_MATCH_ANY);
  case FUTEX_WAKE_BITSET: return wake_waiters(thread, argument(thread, 2), argument(thread, 5));
  case FUTEX_WAKE_OP: return wake_with_operation(thread);
  /* Moving waiters to another futex only saves time. Waking them all has the same effect. */
  case FUTEX_REQUEUE:
  case FUTEX_CMP_REQUEUE: return wake_waiters(thread, INT_MAX, FUTEX_BITSET_MATCH_ANY);
  case FUTEX_LOCK_PI:
  case FUTEX_LOCK_PI2:
  case FUTEX_TRYLOCK_PI: return lock_as_owner(thread, operation);
  case FUTEX_UNLOCK_PI: return unlock_as_owner(thread);
  default: refuse_call(thread, DIFFERS(futex_requeue), 3);
  }
}
