/*
 * A spare is a second process tree of a node, which takes over after a crash. It loads its program,
 * and is parked before it first looks at the data folder, or does anything that the node could
 * notice. A snapshot keeps it, so each crash state costs only the recovery.
 */
#include "faults/faults.h"

static bool names_data(const Thread *thread, NameArgument name) {
  int nearest = open_nearest(thread, name);
  bool is_data = nearest >= 0 && is_on_disk(find_disk(thread->process->tree->node), nearest);
  close(nearest);
  return is_data;
}

static bool must_wait(const Thread *thread) {
  NameArgument names[2];
  if (list_names(thread, names) > 0)
    return names[0].effect != OPENS || (read_open_flags(thread) & O_ACCMODE) != O_RDONLY ||
           names_data(thread, names[0]);
  switch (thread->registers.call) {
  case SYS_access:
  case SYS_chdir:
  case SYS_lstat:
  case SYS_readlink:
  case SYS_stat: return names_data(thread, (NameArgument){0, false, OPENS});
  case SYS_faccessat:
  case SYS_faccessat2:
  case SYS_newfstatat:
  case SYS_readlinkat:
  case SYS_statx: return names_data(thread, (NameArgument){1, true, OPENS});
  case SYS_bind:
  case SYS_connect:
  case SYS_flock:
  case SYS_kill: return true;
  default: return false;
  }
}

/* Call this before a call has any effect. Returns whether the thread is held. */
bool park_spare(Thread *thread) {
  if (!thread->process->tree->is_spare || !must_wait(thread)) return false;
  hold_for_fault(thread, NEVER);
  return true;
}

SERVE(use_spare) {
  if (!in.tree) return;
  report_boot(in.tree->node);
  in.tree->is_spare = in.tree->is_paused = false;
  wake_held_threads(in.tree->node);
}
