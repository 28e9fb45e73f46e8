/* Futexes, and what libc builds on them. */
#include "cases.h"
#include <linux/futex.h>
#include <semaphore.h>

static uint32_t word, other_word;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;

static void *share(size_t size) {
  return mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

CASE(a_wait_checks_the_word_and_the_timeout) {
  EQUAL(SYS(futex, &word, FUTEX_WAIT_PRIVATE, 1, NULL), -EAGAIN);
  EQUAL(SYS(futex, 8L, FUTEX_WAIT_PRIVATE, 0, NULL), -EFAULT);
  TAKES(BRIEF, EQUAL(SYS(futex, &word, FUTEX_WAIT_PRIVATE, 0, BRIEF_TIMESPEC), -ETIMEDOUT));
  EQUAL(SYS(futex, &word, FUTEX_WAKE_PRIVATE, 1), 0);
}

CASE(a_condition_times_out_on_either_clock) {
  pthread_mutex_lock(&mutex);
  for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++)
    TAKES(BRIEF, long end = read_ns(clock) + BRIEF * MS;
          EQUAL(pthread_cond_clockwait(&changed, &mutex, clock,
                                       &(struct timespec){end / SECOND, end % SECOND}),
                ETIMEDOUT));
}

static void *wait_with_bit_2(void *unused) {
  EQUAL(SYS(futex, &word, FUTEX_WAIT_BITSET_PRIVATE, 0, NULL, NULL, 2), 0);
  return unused;
}

CASE(a_wake_up_needs_a_matching_bit) {
  pthread_t waiter = start_thread(wait_with_bit_2);
  sleep_ms(BRIEF);
  EQUAL(SYS(futex, &word, FUTEX_WAKE_BITSET_PRIVATE, 1, NULL, NULL, 1), 0);
  while (SYS(futex, &word, FUTEX_WAKE_BITSET_PRIVATE, 1, NULL, NULL, 2) == 0) sleep_ms(1);
  pthread_join(waiter, NULL);
}

CASE(a_requeued_waiter_wakes) {
  pthread_t waiter = start_thread(wait_with_bit_2);
  while (SYS(futex, &word, FUTEX_CMP_REQUEUE_PRIVATE, 0, 1L, &other_word, 0) == 0) sleep_ms(1);
  SYS(futex, &other_word, FUTEX_WAKE_PRIVATE, 1);
  pthread_join(waiter, NULL);
}

CASE(wake_op_changes_the_second_word_and_wakes_its_waiter) {
  pthread_t waiter = start_thread(wait_with_bit_2);
  int keep = FUTEX_OP(FUTEX_OP_ADD, 0, FUTEX_OP_CMP_EQ, 0),
      add = FUTEX_OP(FUTEX_OP_ADD, 5, FUTEX_OP_CMP_EQ, 0);
  while (SYS(futex, &other_word, FUTEX_WAKE_OP_PRIVATE, 1, 1L, &word, keep) == 0) sleep_ms(1);
  pthread_join(waiter, NULL);
  EQUAL(SYS(futex, &other_word, FUTEX_WAKE_OP_PRIVATE, 1, 1L, &word, add), 0);
  EQUAL(word, 5);
}

static void *count_under_mutex(void *unused) {
  for (int i = 0; i < 20; i++) {
    pthread_mutex_lock(&mutex);
    uint32_t seen = word;
    sched_yield();
    word = seen + 1;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&mutex);
  }
  return unused;
}

CASE(a_mutex_excludes_and_a_condition_wakes) {
  for (int i = 0; i < 3; i++) start_thread(count_under_mutex);
  pthread_mutex_lock(&mutex);
  while (word < 60) pthread_cond_wait(&changed, &mutex);
}

CASE(a_semaphore_works_across_processes_and_obeys_sa_restart) {
  sem_t *semaphore = share(sizeof *semaphore);
  sem_init(semaphore, true, 0);
  keep_interrupting(0);
  EQUAL(with_errno(sem_wait(semaphore)), -EINTR);
  keep_interrupting(SA_RESTART);
  TAKES(BRIEF, LATER(sem_post(semaphore)); EQUAL(with_errno(sem_wait(semaphore)), 0));
}

CASE(another_process_wakes_a_waiter_without_changing_the_word) {
  uint32_t *shared = share(sizeof *shared);
  pid_t waker = CHILD(for (;;) sleep_ms(BRIEF), SYS(futex, shared, FUTEX_WAKE, 1));
  long result = SYS(futex, shared, FUTEX_WAIT, 0, &(struct timespec){30});
  kill(waker, SIGKILL);
  EQUAL(result, 0);
}

CASE(a_robust_mutex_passes_on_when_its_owner_dies) {
  pthread_mutex_t *robust = share(sizeof *robust);
  volatile bool *is_locked = share(1);
  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes);
  pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
  pthread_mutex_init(robust, &attributes);
  CHILD(pthread_mutex_lock(robust); *is_locked = true; sleep_ms(BRIEF));
  while (!*is_locked) sleep_ms(1);
  EQUAL(pthread_mutex_lock(robust), EOWNERDEAD);
}
