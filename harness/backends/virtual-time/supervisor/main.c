/*
 * Usage: supervisor SEED SPIN_LIMIT_MS [TRACE_FILE]. README.md explains the supervisor.
 */
#include "commands.h"
#include "jails/jails.h"
#include "scheduler/scheduler.h"
#include <stddef.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>

#define MAX_SEATS 64 /* on each processor */

/*
 * A supervisor takes a seat on a processor by binding an abstract socket, which the kernel frees
 * however the process ends. It binds a second one, whose name also has its parent. `parent` is 0
 * for the first. Returns whether the seat could be taken, or else whether it is taken.
 */
static bool try_seat(pid_t parent, int processor, int seat, bool takes) {
  struct sockaddr_un name = {.sun_family = AF_UNIX};
  int length = offsetof(struct sockaddr_un, sun_path) + 1 +
               sprintf(name.sun_path + 1, "schism-virtual-time-%d-%d-%d", parent, processor, seat);
  int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  bool works = !(takes ? bind : connect)(fd, (struct sockaddr *)&name, length);
  if (!takes || !works) close(fd);
  return works;
}

/*
 * The supervisors of one parent take turns, so they share a processor. The first one gets the
 * allowed processor with the fewest supervisors, and prefers the current one.
 */
static int choose_processor(void) {
  int current = sched_getcpu();
  cpu_set_t allowed;
  if (sched_getaffinity(0, sizeof allowed, &allowed)) return current;
  /* Another supervisor may take the chosen seat first. */
  for (int attempt = 0; attempt < MAX_SEATS; attempt++) {
    int best = current, best_seat = 0, least = MAX_SEATS;
    for (int i = 0; i < CPU_SETSIZE; i++) {
      int processor = (current + i) % CPU_SETSIZE, load = 0, free_seat = 0;
      if (!CPU_ISSET(processor, &allowed)) continue;
      for (int seat = MAX_SEATS - 1; seat >= 0; seat--)
        if (!try_seat(0, processor, seat, false)) free_seat = seat;
        else load += try_seat(getppid(), processor, seat, false) ? -MAX_SEATS : 1;
      if (load >= least) continue;
      least = load;
      best = processor;
      best_seat = free_seat;
    }
    if (!try_seat(0, best, best_seat, true)) continue;
    try_seat(getppid(), best, best_seat, true);
    return best;
  }
  return current;
}

/*
 * Only one thread runs at a time, and handing over is several times faster if all share a
 * processor.
 */
static void stay_on_one_processor(void) {
  cpu_set_t one;
  int processor = choose_processor();
  CPU_ZERO(&one);
  CPU_SET(processor, &one);
  sched_setaffinity(0, sizeof one, &one);
}

/* The supervisor holds a copy of each descriptor that any thread waits for. */
static void raise_file_limit(void) {
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

/* Some kernels for arm64 have larger pages, or fewer bits in an address. */
static void check_memory_layout(void) {
  errno = 0;
  if (getpagesize() != PAGE)
    fail("the kernel has pages of %d KB, and the supervisor needs 4 KB", getpagesize() >> 10);
  /* The kernel puts the stack near the end of the address space. */
  if ((long)__builtin_frame_address(0) < VDSO_ADDRESS / 2)
    fail("the kernel has too small an address space, and the supervisor needs 48 bits");
}

int main(int argc, char **argv) {
  if (argc < 3) fail("usage: supervisor SEED SPIN_LIMIT_MS [TRACE_FILE]");
  /* `enter_namespaces` starts this program again, as process 1. */
  if (getpid() != 1) {
    check_memory_layout();
    stay_on_one_processor();
    enter_namespaces(argv);
  }
  schedule_random = strtoull(argv[1], NULL, 10);
  if (argc > 3) open_trace(argv[3]);

  raise_file_limit();
  signal(SIGPIPE, SIG_IGN);
  create_sandbox();
  start_watchdog(atol(argv[2]) * MILLISECOND);
  serve_commands();
  /* The kernel would kill them anyway, but `time` counts only processes that were waited for. */
  end_all_trees();
  return 0;
}
