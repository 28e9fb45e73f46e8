/* The page from which programs read the time, and the code with which they do it. */
#include "clocks/clocks.h"

#define MAX_GAIN_BETWEEN_STOPS (2 * READINGS_PER_STEP * (READING_COST << MAX_COST_DOUBLINGS))

/* The copy of `clock_page` that a thread reads while it runs. */
volatile ClockPage *shared_clock;
char vdso_code[VDSO_SIZE];

void create_clock(void) {
  create_parents(SANDBOX CLOCK_FILE);
  int shared = open(SANDBOX CLOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
  if (shared < 0 || ftruncate(shared, PAGE)) fail("cannot create the clock");
  shared_clock = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, shared, 0);
  int vdso = open(find_sibling("vdso.so"), O_RDONLY | O_CLOEXEC);
  if (shared_clock == MAP_FAILED || read(vdso, vdso_code, VDSO_SIZE) <= 0)
    fail("cannot load vdso.so");
  close(vdso);
  close(shared);
}

/* Call this before a thread continues. */
void show_clock(void) { *shared_clock = *clock_page; }

/*
 * The shared clock is writable, because each reading advances it. A wild pointer in one process
 * tree must not change the time of all, so the supervisor takes over only a plausible gain.
 */
void read_shared_clock(Thread *thread) {
  ClockPage shown = *shared_clock, expected = *clock_page;
  expected.now = shown.now;
  expected.readings = shown.readings;
  long limit = now() + MAX_GAIN_BETWEEN_STOPS + READINGS_PER_STEP * expected.extra_cost;
  if (shown.now >= now() && shown.now <= limit && !memcmp(&shown, &expected, sizeof shown))
    *clock_page = shown;
  else give_up(thread, "has overwritten the memory that holds the virtual clock");
}
