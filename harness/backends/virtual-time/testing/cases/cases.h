/*
 * Test cases for the emulated system calls. A `CASE` must hold under the supervisor and on the real
 * kernel, which is the oracle. A `VIRTUAL_CASE` holds only under the supervisor. A `SOLO_CASE` runs
 * alone, and calls.virtual-time.test.ts judges its end.
 */
#pragma once
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "processor.h"

#define MS 1000000L
#define SECOND (1000 * MS)
/* How long most cases wait, in ms. It is short, because the real kernel really waits. */
#define BRIEF 10
#define BRIEF_TIMESPEC (&(struct timespec){0, BRIEF * MS})

typedef enum { EVERYWHERE, VIRTUAL, ALONE } Kind;
void add_case(const char *file, const char *name, Kind kind, void (*run)(void));

#define DEFINE(name, kind)                                                                         \
  static void name(void);                                                                          \
  __attribute__((constructor)) static void add_##name(void) {                                      \
    add_case(__FILE__, #name, kind, name);                                                         \
  }                                                                                                \
  static void name(void)
#define CASE(name) DEFINE(name, EVERYWHERE)
#define VIRTUAL_CASE(name) DEFINE(name, VIRTUAL)
#define SOLO_CASE(name) DEFINE(name, ALONE)

/*
 * Makes exactly this system call, where libc might choose another. Returns a negative error number
 * on failure.
 */
#define SYS(name, ...) with_errno(make_call(SYS_##name, ##__VA_ARGS__))
long with_errno(long result);

#define CHECK(condition) check_equal(__FILE__, __LINE__, #condition, !!(condition), 1)
#define EQUAL(actual, expected)                                                                    \
  check_equal(__FILE__, __LINE__, #actual, (long)(actual), (long)(expected))
void check_equal(const char *file, int line, const char *text, long actual, long expected);

/* Checks that a statement takes this many ms. Only on virtual time is there an upper limit. */
#define TAKES(ms, statement)                                                                       \
  do {                                                                                             \
    long start = read_ns(CLOCK_MONOTONIC);                                                         \
    statement;                                                                                     \
    long taken = read_ns(CLOCK_MONOTONIC) - start;                                                 \
    CHECK(taken >= (ms) * MS);                                                                     \
    CHECK(!is_virtual || taken < ((ms) + 5) * MS);                                                 \
  } while (0)

/* Runs statements in a child process, and yields its ID. */
#define CHILD(...)                                                                                 \
  ({                                                                                               \
    pid_t child_pid = fork();                                                                      \
    if (child_pid == 0) {                                                                          \
      __VA_ARGS__;                                                                                 \
      _exit(0);                                                                                    \
    }                                                                                              \
    child_pid;                                                                                     \
  })
#define LATER(...) CHILD(sleep_ms(BRIEF); __VA_ARGS__)

extern bool is_virtual;
extern volatile sig_atomic_t caught; /* how many signals the handler of `catch_signal` has seen */

long read_ns(clockid_t clock);
void sleep_ms(long ms);
/* Waits for a child, and returns its exit code, or the negative signal that killed it. */
int reap(pid_t child);
pthread_t start_thread(void *(*run)(void *));
void catch_signal(int signal, int flags);
sigset_t block_signal(int signal);
/*
 * Sends SIGALRM again and again, because on a busy host the first one may come before the call that
 * it should interrupt.
 */
void keep_interrupting(int flags);
int create_epoll(int watched);
/* Returns the beginning of a file. The text is valid until the next call. */
char *read_file(const char *path);
