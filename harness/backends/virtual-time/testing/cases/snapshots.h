/*
 * Each case builds some state, waits at `checkpoint`, checks the state, and then damages it. A run
 * that starts from a snapshot of the checkpoint must find the state undamaged.
 */
#pragma once
#include "cases.h"

/* Each run gets another byte here, so that it cannot follow an earlier one any further. */
static inline void checkpoint(void) { EQUAL(read(0, &(char){0}, 1), 1); }

static inline void expect_text(int fd, const char *text) {
  char found[64] = "";
  EQUAL(read(fd, found, sizeof found), strlen(text));
  CHECK(!strcmp(found, text));
}

static inline void print_status(const char *path) {
  struct stat file;
  EQUAL(lstat(path, &file), 0);
  printf("%s %lu %o %ld %ld\n", path, file.st_ino, file.st_mode, file.st_size,
         file.st_mtim.tv_nsec);
}
