/*
 * What every part needs: the state of a run, its clock, and errors. README.md explains the
 * supervisor and its layers. All times are in ns.
 */
#pragma once
#define _GNU_SOURCE
#include "guest/clock-page.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* The headers of Debian 11 and Ubuntu 20.04 lack these calls. */
#ifndef SYS_futex_waitv
#undef SYS_close_range
#undef SYS_pidfd_getfd
#undef SYS_epoll_pwait2
#undef SYS_openat2
#define SYS_openat2 437
#define SYS_close_range 436
#define SYS_pidfd_getfd 438
#define SYS_epoll_pwait2 441
#define SYS_futex_waitv 449
#endif

#define MICROSECOND 1000L
#define MILLISECOND 1000000L
#define NEVER (1L << 62)
#define MAX_NODES 256
/* The supervisor knows the system calls with lower numbers. */
#define MAX_CALLS 450
#define PAGE 4096L
#ifndef MADV_DONTNEED_LOCKED
#define MADV_DONTNEED_LOCKED 24
#endif

/*
 * The folder that process trees see as `/`. It is a tmpfs that covers /sys, in this run's mount
 * namespace only.
 */
#define SANDBOX "/sys"
/* The root folders of nodes that have their own copies of its mounts (jails/layers.c). */
#define VIEWS SANDBOX "/schism/views"
/* The file behind the clock page, as process trees see it. */
#define CLOCK_FILE "/dev/.clock"

#define LENGTH(array) (sizeof(array) / sizeof *(array))
#define FOR_EACH(Type, item, list) for (Type *item = (list); item; item = item->next)

/* The machine that programs see. */
#define PROCESSORS 2
#define MEMORY_KB (8L << 20)
#define FREE_KB (6L << 20)
#define RESIDENT_KB (32L << 10) /* of each process */
#define TICK (10 * MILLISECOND) /* the unit of times in /proc */
#define ALL_PROCESSORS ((1UL << PROCESSORS) - 1)

#include "state.h"

#include "hooks.h"

/* support.c */
#define FAILURE_CODE 125
#define ASSERTION_CODE 124
/* For what only a bug of the supervisor can make false, whatever a program does. */
#define ASSERT(condition) ((condition) ? (void)0 : fail_assertion(#condition, __FILE__, __LINE__))
_Noreturn void fail_assertion(const char *condition, const char *file, int line);
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
void *resize(void *memory, size_t size);
char *copy_text(const char *text);
void append(Bytes *bytes, const void *data, size_t size);
uint64_t next_random(uint64_t *state);
uint64_t hash(uint64_t state, const void *data, size_t size);
size_t read_text(char *text, size_t capacity, const char *path_format, ...)
    __attribute__((format(printf, 3, 4)));
const char *find_line(const char *text, const char *name);
void copy_line(FILE *out, const char *text, const char *name);
uint64_t find_field(const char *text, const char *name, int base);
int poll_now(struct pollfd *descriptors, size_t count);
void write_text(const char *path, const char *text);
void create_parents(const char *path);
const char *find_sibling(const char *name);
const char *find_root(const Node *node);
const char *skip_sandbox(const char *path);
static inline long earlier(long a, long b) { return a < b ? a : b; }
static inline long later(long a, long b) { return a > b ? a : b; }

/* run.c */
extern Node nodes[MAX_NODES];
extern ClockPage *const clock_page;
extern uint64_t schedule_random, digest;
/* How many steps the threads have taken, and how often one has stopped. */
extern long steps, stops;
void add_to_digest(const void *data, size_t size);
static inline long now(void) { return clock_page->now; }
