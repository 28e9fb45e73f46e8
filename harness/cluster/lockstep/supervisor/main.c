/* Usage: supervisor SEED SPIN_LIMIT_MS [TRACE_FILE]. See supervisor.h for the idea, and commands.c for the protocol. */
#include "supervisor.h"
#include <sched.h>
#include <sys/resource.h>

/* Only one thread runs at a time, and handing over is several times faster if all share a processor. */
static void stay_on_this_processor(void) {
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(sched_getcpu(), &one);
  sched_setaffinity(0, sizeof one, &one);
}

/* The supervisor holds a copy of each descriptor that any thread waits for. */
static void raise_file_limit(void) {
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

int main(int argc, char **argv) {
  if (argc < 3) fail("usage: supervisor SEED SPIN_LIMIT_MS [TRACE_FILE]");
  schedule_random = strtoull(argv[1], NULL, 10);
  spin_limit = atol(argv[2]) * MILLISECOND;
  if (argc > 3 && !(trace = fopen(argv[3], "we"))) fail("cannot write %s", argv[3]);

  stay_on_this_processor();
  raise_file_limit();
  signal(SIGPIPE, SIG_IGN);
  enter_namespaces();
  create_sandbox();
  start_watchdog();
  serve_commands();
  /* This is process 1 of its namespace, so the kernel now kills every job. */
  return 0;
}
