/* Threads that loop without a system call. calls.virtual-time.test.ts runs them. */
#include "cases.h"

static volatile bool is_set;

static void *set_later(void *unused) {
  sleep_ms(BRIEF);
  is_set = true;
  return unused;
}

SOLO_CASE(spin_for_a_flag) {
  for (int round = 0; round < 3; round++) {
    is_set = false;
    start_thread(set_later);
    while (!is_set) continue;
    printf("%ld\n", read_ns(CLOCK_MONOTONIC));
  }
}

/* The count shows at which pass the supervisor has stopped the loop. */
SOLO_CASE(spin_and_count) {
  unsigned long rounds = 0;
  start_thread(set_later);
  while (!is_set) __atomic_add_fetch(&rounds, 1, __ATOMIC_SEQ_CST);
  printf("%lu\n", rounds);
}

static pthread_mutex_t flag_mutex = PTHREAD_MUTEX_INITIALIZER;

static void *set_under_mutex(void *unused) {
  sleep_ms(BRIEF);
  pthread_mutex_lock(&flag_mutex);
  is_set = true;
  pthread_mutex_unlock(&flag_mutex);
  return unused;
}

/* MongoDB stops its listener so. The mutex is free only between two rests of the loop. */
SOLO_CASE(spin_with_a_mutex) {
  pthread_mutex_lock(&flag_mutex);
  start_thread(set_under_mutex);
  long rounds = 0;
  for (; !is_set; rounds++) {
    pthread_mutex_unlock(&flag_mutex);
    pthread_mutex_lock(&flag_mutex);
  }
  printf("%ld\n", rounds);
}

SOLO_CASE(spin_for_a_signal) {
  catch_signal(SIGALRM, 0);
  ualarm(BRIEF * 1000, 0);
  while (!caught) continue;
  printf("%ld\n", read_ns(CLOCK_MONOTONIC));
}

static void calibrate(long ns) {
  for (long repeats = 16, took = 0; took < ns; repeats *= 4) {
    long start = read_ns(CLOCK_MONOTONIC);
    for (volatile long i = 0; i < repeats; i++) continue;
    took = read_ns(CLOCK_MONOTONIC) - start;
  }
}

CASE(a_loop_can_grow_until_it_takes_two_microseconds) { calibrate(2000); }

SOLO_CASE(calibrate_for_long) {
  calibrate(100 * MS);
  printf("%ld\n", read_ns(CLOCK_MONOTONIC));
}

/* Looks like a loop that times itself. It never ends, but only in the first attempt. */
SOLO_CASE(count_for_ever_once) {
  int file = open("/host/file", O_RDWR);
  char state = 0;
  pread(file, &state, 1, 0);
  pwrite(file, "1", 1, 0);
  read_ns(CLOCK_MONOTONIC);
  read_ns(CLOCK_MONOTONIC);
  for ([[maybe_unused]] volatile unsigned long i = 0; state == '0'; i++) continue;
  sleep_ms(BRIEF);
}

#ifdef __x86_64__
/* Makes a system call only while somebody steps through it, so every attempt to sample it fails. */
SOLO_CASE(evade_samples) {
  const unsigned long trap_flag = 0x100;
  for (;;)
    if (__builtin_ia32_readeflags_u64() & trap_flag) sched_yield();
}
#endif
