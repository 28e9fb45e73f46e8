/* Snapshots of daemons, and of sessions and process groups without a leader. */
#include "snapshots.h"
#include <sys/prctl.h>

/* Outlasts the checkpoint, and then prints its family. */
static void linger(void) {
  sleep(1);
  dprintf(1, "%d %d %d %d\n", getpid(), getppid(), getpgrp(), getsid(0));
}

/* In a jail this process adopts the orphans, and outside the supervisor does. */
static void collect_family(void) {
  checkpoint();
  sleep(2);
  printf("next %d\n", CHILD());
  for (siginfo_t info; !waitid(P_ALL, 0, &info, WEXITED | WNOWAIT); reap(info.si_pid))
    printf("%d %d %d %d\n", info.si_pid, info.si_status, getpgid(info.si_pid), getsid(info.si_pid));
}

/* As with Erlang's epmd, nobody waits for the leader of the session. */
SOLO_CASE(saved_daemon) {
  CHILD(setsid(); CHILD(linger()); _exit(3));
  collect_family();
}

SOLO_CASE(saved_daemon_with_workers) {
  reap(CHILD(setsid(); CHILD(setpgid(0, 0); CHILD(linger()); linger()); CHILD(linger());
             CHILD(execlp("sleep", "sleep", "1", NULL))));
  reap(CHILD(CHILD(setsid(); linger())));
  collect_family();
}

SOLO_CASE(saved_background_job) {
  reap(CHILD(CHILD(linger())));
  CHILD(reap(CHILD(setsid(); reap(CHILD(CHILD(linger()))); linger())));
  collect_family();
}

SOLO_CASE(saved_daemon_of_subreaper) {
  CHILD(prctl(PR_SET_CHILD_SUBREAPER, 1); reap(CHILD(setsid(); CHILD(linger()))); linger();
        CHECK(wait(NULL) > 0));
  collect_family();
}

SOLO_CASE(saved_groups) {
  reap(CHILD(setpgid(0, 0); CHILD(linger()); CHILD(linger())));
  pid_t older = CHILD(linger()), younger = CHILD(linger());
  EQUAL(setpgid(younger, younger) + setpgid(older, younger), 0);
  collect_family();
}

SOLO_CASE(unsaved_parent_in_new_session) {
  CHILD(CHILD(linger()); setsid(); linger());
  checkpoint();
}
