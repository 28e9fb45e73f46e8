/* File locks and System V semaphores. */
#include "cases.h"
#include <sys/file.h>
#include <sys/sem.h>

static long lock(int way, bool may_wait) {
  int fd = open("lock", O_RDWR | O_CREAT, 0600);
  struct flock whole = {F_WRLCK};
  if (way == 0) return SYS(flock, fd, LOCK_EX | (may_wait ? 0 : LOCK_NB));
  if (way == 1) return SYS(fcntl, fd, may_wait ? F_SETLKW : F_SETLK, &whole);
  return SYS(fcntl, fd, may_wait ? F_OFD_SETLKW : F_OFD_SETLK, &whole);
}

static void contend(int way) {
  int locked[2], release[2];
  char byte;
  pipe(locked);
  pipe(release);
  CHILD(close(release[1]); lock(way, true); write(locked[1], "a", 1); read(release[0], &byte, 1);
        sleep_ms(BRIEF));
  read(locked[0], &byte, 1);
  EQUAL(lock(way, false), -EAGAIN);
  keep_interrupting(0);
  EQUAL(lock(way, true), -EINTR);
  keep_interrupting(SA_RESTART);
  TAKES(BRIEF, close(release[1]); EQUAL(lock(way, true), 0));
  unlink("lock");
}

CASE(flock_waits_for_the_holder) { contend(0); }

CASE(a_record_lock_waits_for_the_holder) { contend(1); }

CASE(an_open_file_lock_waits_for_the_holder) { contend(2); }

static void use_semaphore(int id) {
  struct sembuf down = {0, -1, 0}, up = {0, 1, 0}, try_down = {0, -1, IPC_NOWAIT};
  EQUAL(SYS(semop, id, &try_down, 1), -EAGAIN);
  TAKES(BRIEF, EQUAL(SYS(semtimedop, id, &down, 1, BRIEF_TIMESPEC), -EAGAIN));
  TAKES(BRIEF, LATER(semop(id, &up, 1)); EQUAL(SYS(semop, id, &down, 1), 0));
  keep_interrupting(SA_RESTART);
  EQUAL(SYS(semop, id, &down, 1), -EINTR);
}

CASE(a_semaphore_waits_times_out_and_is_interrupted) {
  int id = semget(IPC_PRIVATE, 1, 0600);
  int exit = reap(CHILD(use_semaphore(id)));
  semctl(id, 0, IPC_RMID);
  EQUAL(exit, 0);
}
