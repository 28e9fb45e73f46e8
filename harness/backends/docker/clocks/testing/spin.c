/*
 * A test program whose threads read the wall clock in a loop, through every libc function. A
 * reading is correct if it is unshifted, or ahead by one of the two offsets in the arguments. Every
 * 20 ms the program writes to the file in its first argument: an iteration number, the count of all
 * readings, the count of wrong ones, and how far the wall clock and the monotonic clock are ahead
 * of the kernel's, in microseconds.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const int64_t second = 1000000000;
static atomic_long answers, wrong;
static int64_t start, first, other;

static int64_t ask(clockid_t clock) {
  struct timespec t;
  clock_gettime(clock, &t);
  return t.tv_sec * second + t.tv_nsec;
}

static int64_t ask_wall(int way) {
  struct timeval t;
  switch (way) {
  case 0: return ask(CLOCK_REALTIME);
  case 1: return ask(CLOCK_REALTIME_COARSE);
  case 2: gettimeofday(&t, NULL); return t.tv_sec * second + t.tv_usec * 1000;
  default: return time(NULL) * second;
  }
}

static void *spin(void *unused) {
  for (long n = 0;; n++) {
    /*
     * Read the monotonic clock before and after the wall clock, so that a preemption in between
     * cannot look like a shift.
     */
    int64_t before = ask(CLOCK_MONOTONIC), wall = ask_wall(n % 4), after = ask(CLOCK_MONOTONIC);
    int64_t early = wall - after - start, late = wall - before - start;
    int64_t slack = n % 4 == 3 ? second + 100000000 : 100000000;
    int fits = 0;
    for (int k = 0; k < 3; k++) {
      int64_t offset = (int64_t[]){0, first, other}[k];
      fits |= early - offset < slack && late - offset > -slack;
    }
    atomic_fetch_add(&answers, 1);
    if (!fits) atomic_fetch_add(&wrong, 1);
  }
  return unused;
}

static int64_t ask_kernel(clockid_t clock) {
  struct timespec t;
  syscall(SYS_clock_gettime, clock, &t);
  return t.tv_sec * second + t.tv_nsec;
}

/*
 * Measures how far a clock is ahead of the kernel's, in microseconds. Uses the fastest of 100
 * samples, to ignore preemptions.
 */
static long ahead(clockid_t clock) {
  int64_t closest = INT64_MAX, result = 0;
  for (int n = 0; n < 100; n++) {
    int64_t before = ask_kernel(clock), said = ask(clock), after = ask_kernel(clock);
    if (after - before >= closest) continue;
    closest = after - before;
    result = said - (before + after) / 2;
  }
  return result / 1000;
}

int main(int count, char **arguments) {
  if (count != 5) return 2;
  first = atoll(arguments[2]) * 1000000;
  other = atoll(arguments[3]) * 1000000;
  start = ask(CLOCK_REALTIME) - ask(CLOCK_MONOTONIC);
  pthread_t thread;
  for (int n = atoi(arguments[4]); n > 0; n--) pthread_create(&thread, NULL, spin, NULL);
  char new[4096];
  snprintf(new, sizeof new, "%s.new", arguments[1]);
  for (long turn = 0;; turn++) {
    FILE *file = fopen(new, "w");
    fprintf(file, "%ld %ld %ld %ld %ld\n", turn, atomic_load(&answers), atomic_load(&wrong),
            ahead(CLOCK_REALTIME), ahead(CLOCK_MONOTONIC));
    fclose(file);
    rename(new, arguments[1]);
    usleep(20000);
  }
}
