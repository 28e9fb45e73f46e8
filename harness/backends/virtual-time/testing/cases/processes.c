/* Starting and ending threads and processes, and waiting for children. */
#include "cases.h"
#include <spawn.h>
#include <sys/resource.h>

static int ends[2];
static pthread_t main_thread;

CASE(wait4_and_waitid_wait_for_a_child) {
  int status;
  siginfo_t info;
  TAKES(BRIEF, pid_t child = LATER(_exit(3)); EQUAL(SYS(wait4, -1, &status, 0, NULL), child));
  EQUAL(WEXITSTATUS(status), 3);
  TAKES(BRIEF, LATER(_exit(4)); EQUAL(SYS(waitid, P_ALL, 0, &info, WEXITED, NULL), 0));
  EQUAL(info.si_status, 4);
  TAKES(BRIEF, LATER(); EQUAL(SYS(waitid, P_ALL, 0, NULL, WEXITED, NULL), 0));
  EQUAL(SYS(wait4, -1, NULL, 0, NULL), -ECHILD);
}

CASE(a_wait_for_a_child_can_be_declined_or_interrupted) {
  pid_t child = CHILD(pause());
  EQUAL(waitpid(child, NULL, WNOHANG), 0);
  keep_interrupting(0);
  long result = with_errno(waitpid(child, NULL, 0));
  kill(child, SIGKILL);
  EQUAL(result, -EINTR);
}

CASE(the_end_of_a_child_raises_sigchld) {
  sigset_t set = block_signal(SIGCHLD);
  TAKES(BRIEF, LATER(); EQUAL(sigwaitinfo(&set, NULL), SIGCHLD));
}

CASE(vfork_holds_the_parent_until_the_child_exits) {
  static volatile bool has_run;
  if (vfork() == 0) {
    sleep_ms(BRIEF);
    has_run = true;
    _exit(0);
  }
  CHECK(has_run);
}

CASE(posix_spawn_returns_when_the_program_has_started) {
  pid_t child;
  char *argv[] = {"sleep", "100", NULL};
  EQUAL(posix_spawn(&child, "/missing", NULL, NULL, argv, NULL), ENOENT);
  EQUAL(posix_spawn(&child, "/bin/sleep", NULL, NULL, argv, NULL), 0);
  kill(child, SIGTERM);
  EQUAL(reap(child), -SIGTERM);
}

static void *outlive_main_thread(void *unused) {
  char byte;
  EQUAL(pthread_join(main_thread, NULL), 0);
  TAKES(BRIEF, LATER(write(ends[1], "a", 1)); EQUAL(read(ends[0], &byte, 1), 1));
  _exit(5);
  return unused;
}

CASE(a_thread_outlives_the_main_thread) {
  pipe(ends);
  EQUAL(reap(CHILD(main_thread = pthread_self(); start_thread(outlive_main_thread);
                   pthread_exit(NULL))),
        5);
}

static void *exit_later(void *unused) {
  sleep_ms(BRIEF);
  SYS(exit, 0);
  return unused;
}

CASE(a_process_ends_with_its_last_thread) {
  TAKES(BRIEF, EQUAL(reap(CHILD(start_thread(exit_later); SYS(exit, 0))), 0));
  EQUAL(reap(CHILD(SYS(exit, 6))), 6);
}

static void *replace_program(void *unused) {
  sleep_ms(BRIEF);
  execl("/bin/sh", "sh", "-c", "sleep 0.01; exit 7", NULL);
  return unused;
}

CASE(a_thread_replaces_the_whole_program) {
  EQUAL(reap(CHILD(start_thread(replace_program); start_thread(replace_program); pause())), 7);
  EQUAL(reap(CHILD(start_thread(replace_program); pthread_exit(NULL))), 7);
}

VIRTUAL_CASE(a_child_has_used_no_processor_time) {
  struct rusage usage = {.ru_maxrss = 1};
  wait4(CHILD(), NULL, 0, &usage);
  CHECK(usage.ru_maxrss == 0 && usage.ru_minflt == 0);
}
