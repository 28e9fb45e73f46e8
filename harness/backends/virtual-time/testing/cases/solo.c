/* Programs that race, spin or run wild. */
#include "cases.h"

#define VDSO ((volatile long *)VDSO_ADDRESS)
/* As in guest/clock-page.h. */
#define CLOCK_PAGE ((volatile long *)(VDSO_ADDRESS + 0x4000))

static char order[121];
static volatile int length;

static void *append_own_letter(void *unused) {
  static char next = 'a';
  char letter = next++;
  for (int i = 0; i < 40; i++) {
    int seen = length;
    sched_yield();
    order[seen] = letter;
    length = seen + 1;
  }
  return unused;
}

SOLO_CASE(race) {
  pthread_t racers[3];
  for (int i = 0; i < 3; i++) racers[i] = start_thread(append_own_letter);
  for (int i = 0; i < 3; i++) pthread_join(racers[i], NULL);
  puts(order);
}

SOLO_CASE(spin) {
  for (;;) continue;
}

SOLO_CASE(poll_for_file) {
  struct stat file;
  for (long polls = 1; stat("missing", &file); polls++)
    if (polls % 1000 == 0) sched_getaffinity(0, sizeof(cpu_set_t), &(cpu_set_t){0});
}

SOLO_CASE(wait_for_lease) {
  close(creat("leased", 0600));
  signal(SIGIO, SIG_IGN);
  EQUAL(fcntl(open("leased", O_RDONLY), F_SETLEASE, F_RDLCK), 0);
  open("leased", O_WRONLY);
}

SOLO_CASE(fork_for_ever) {
  for (;;) fork();
}

SOLO_CASE(turn_clock_back) {
  CLOCK_PAGE[0] = -1;
  sched_yield();
}

SOLO_CASE(change_wall_clock) {
  CLOCK_PAGE[1] = 0;
  sched_yield();
}

SOLO_CASE(overwrite_vdso) { VDSO[0] = 0; }

SOLO_CASE(flood) {
  static char block[4 << 20];
  for (int i = 0; i < 20; i++) EQUAL(write(2, block, sizeof block), sizeof block);
  write(1, "done", 4);
  sleep(1);
}

SOLO_CASE(list_descriptors) {
  for (int fd = 0; fd < 100; fd++)
    if (fcntl(fd, F_GETFD) >= 0) printf("%d ", fd);
}
