/*
 * A breakpoint counts the calls of a node. Just before the n-th call runs, it crashes the node,
 * holds the thread or fails the call. It may also follow the count of another node, so that both
 * crash at once.
 */
#include "faults/faults.h"
#include "network/network.h"

Breakpoint *find_breakpoint(const Node *node) {
  static Breakpoint breakpoints[MAX_NODES];
  return &breakpoints[node - nodes];
}

typedef enum { ELSEWHERE, DATA_FILE, OUTSIDE } Destination;

/* Data goes outside through a socket, or through the process tree's standard output. */
static Destination find_destination(const Thread *thread) {
  long call = thread->registers.call;
  if (call == SYS_io_submit) return DATA_FILE;
  bool sends = call == SYS_sendto || call == SYS_sendmsg || call == SYS_sendmmsg;
  if (!is_write_call(call) && !sends && call != SYS_sendfile) return ELSEWHERE;

  const Tree *tree = thread->process->tree;
  int copy = borrow(thread->process, argument(thread, 0));
  struct stat file;
  if (copy < 0 || fstat(copy, &file)) return ELSEWHERE;
  bool is_data = S_ISREG(file.st_mode) && is_on_disk(find_disk(tree->node), copy);
  close(copy);
  if (is_data) return DATA_FILE;
  bool is_output = S_ISFIFO(file.st_mode) && file.st_ino == tree->output_inodes[0];
  return S_ISSOCK(file.st_mode) || is_output ? OUTSIDE : ELSEWHERE;
}

bool is_send(const Thread *thread) { return find_destination(thread) == OUTSIDE; }

static bool is_counted(const Thread *thread, const Breakpoint *breakpoint) {
  char name[NAME_MAX + 1];
  switch (breakpoint->call) {
  case ANY_CALL: return thread->faults.is_step;
  case WRITE_CALL: return find_destination(thread) == DATA_FILE;
  case SYNC_CALL: return is_sync_call(thread);
  case SEND_CALL: return is_send(thread);
  case FILE_CHANGE: return find_changed_file(thread, name);
  default: return false;
  }
}

static void crash(const Node *node, const Breakpoint *breakpoint) {
  if (breakpoint->action == POWER_FAILURE) unplug(node);
  FOR_EACH(Tree, tree, trees) {
    if (tree->node != node || tree->status >= 0 || tree->is_spare) continue;
    SEND(crash, .tree = tree);
    signal_tree(tree, SIGKILL);
  }
  Disk *disk = find_disk(node);
  disk->has_crashed = true;
  if (breakpoint->action == POWER_FAILURE) fail_power(disk, breakpoint->keeps, breakpoint->seed);
}

static bool is_counting(const Node *node) {
  const Breakpoint *breakpoint = find_breakpoint(node);
  return breakpoint->action != NO_ACTION && breakpoint->caller == node && !breakpoint->tid;
}

/* Counts a call on this file, which may be -1. Returns whether it has reached the breakpoint. */
static bool count_call(const Thread *thread, int fd) {
  const Node *caller = thread->process->tree->node;
  Breakpoint *own = find_breakpoint(caller);
  if (++own->count != own->nth) return false;
  char path[PATH_MAX];
  if (own->call == FILE_CHANGE && find_changed_file(thread, path)) own->file = copy_text(path);
  else own->file = copy_text(fd < 0 ? "" : name_on_disk(find_disk(caller), fd, path));
  for (const Node *node = nodes; node < nodes + MAX_NODES; node++) {
    Breakpoint *breakpoint = find_breakpoint(node);
    if (breakpoint->action == NO_ACTION || breakpoint->caller != caller) continue;
    breakpoint->tid = thread->tid;
    if (breakpoint->action == CRASH || breakpoint->action == POWER_FAILURE) crash(node, breakpoint);
  }
  return true;
}

/* A write or a sync also names its file, if its first argument is one. */
static void count_beginning_call(const Thread *thread, const Breakpoint *breakpoint) {
  long call = thread->registers.call;
  bool has_file = breakpoint->call == WRITE_CALL ? is_write_call(call)
                                                 : call == SYS_fsync || call == SYS_fdatasync;
  int copy = has_file ? borrow(thread->process, argument(thread, 0)) : -1;
  count_call(thread, copy >= 0 && is_on_disk(find_disk(breakpoint->caller), copy) ? copy : -1);
  if (copy >= 0) close(copy);
}

/* Whether the node's next call of this kind on its disk must fail. */
bool is_due_to_fail(const Node *node, int call) {
  const Breakpoint *breakpoint = find_breakpoint(node);
  return breakpoint->action == FAIL && (int)breakpoint->call == call && breakpoint->tid &&
         breakpoint->failure != FAILED;
}

/* Returns whether the thread is held or dead. */
bool stop_at_breakpoint(Thread *thread) {
  const Node *node = thread->process->tree->node;
  Breakpoint *breakpoint = find_breakpoint(node);
  if (breakpoint->action == NO_ACTION) return false;
  if (is_counting(node) && !thread->faults.has_begun && is_counted(thread, breakpoint))
    count_beginning_call(thread, breakpoint);
  if (breakpoint->tid != thread->tid || breakpoint->action == FAIL) return false;
  if (breakpoint->action == HOLD) hold_for_fault(thread, NEVER);
  return true;
}

/*
 * Call this just before a sync of this file, or of all files if `fd` is -1, takes effect. Returns
 * whether the thread is dead.
 */
bool stop_at_end_of_sync(const Thread *thread, int fd) {
  const Node *node = thread->process->tree->node;
  report_sync(find_disk(node), thread->call_name, fd);
  return is_counting(node) && find_breakpoint(node)->call == END_OF_SYNC && count_call(thread, fd);
}
