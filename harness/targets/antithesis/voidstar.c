/*
 * The library that Antithesis' SDKs look for at /usr/lib/libvoidstar.so. It is the only way to give
 * them seeded random numbers. It is linked against no libc, so it takes these few functions from
 * the process that loads it, with glibc and with musl.
 *
 * After a change, run `npx tsx scripts/build/voidstar.ts`.
 */
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/uio.h>

static int output = -1;
static uint64_t state;
static size_t edges;

__attribute__((constructor)) static void start(void) {
  const char *file = getenv("ANTITHESIS_SDK_LOCAL_OUTPUT");
  const char *seed = getenv("SCHISM_RANDOM_SEED");
  if (file) output = open(file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  // A server has no seed, because all its restarts would draw the same numbers.
  if (!seed) getrandom(&state, sizeof state, 0);
  for (; seed && *seed; seed++) state = state * 10 + (uint64_t)(*seed - '0');
}

/* One write appends the whole line, so the records of several processes do not mix. */
void fuzz_json_data(const char *text, size_t size) {
  writev(output, (struct iovec[]){{(void *)text, size}, {"\n", 1}}, 2);
}

void fuzz_flush(void) {}

/* SplitMix64 (Steele, Lea and Flood 2014). */
uint64_t fuzz_get_random(void) {
  uint64_t value = __atomic_add_fetch(&state, 0x9e3779b97f4a7c15, __ATOMIC_RELAXED);
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
  value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
  return value ^ (value >> 31);
}

/* Returns the number of the module's first edge. */
size_t init_coverage_module(size_t count, const char *symbols) {
  (void)symbols;
  return __atomic_fetch_add(&edges, count, __ATOMIC_RELAXED);
}

/* False asks the program not to report this edge again. */
bool notify_coverage(size_t edge) {
  (void)edge;
  return false;
}
