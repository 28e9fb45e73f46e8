/*
 * A breakpoint counts the calls of a node. Just before the n-th call runs, it crashes the node or
 * holds the thread.
 */
#include "faults.h"

Breakpoint *find_breakpoint(const Node *node) {
  static Breakpoint breakpoints[MAX_NODES];
  return &breakpoints[node - nodes];
}

/*
 * A write goes to a file of the data folder. A send goes to a socket, or to the process tree's
 * standard output.
 */
static bool is_counted(const Thread *thread, const Breakpoint *breakpoint) {
  long call = thread->registers.orig_rax;
  if (breakpoint->call == ANY_CALL) return thread->faults.is_step;
  if (breakpoint->call == SYNC_CALL) return is_sync_call(thread);
  if (call == SYS_io_submit) return breakpoint->call == WRITE_CALL;
  bool sends = call == SYS_sendto || call == SYS_sendmsg || call == SYS_sendmmsg;
  if (!is_write_call(call) && !sends && call != SYS_sendfile) return false;

  const Tree *tree = thread->process->tree;
  int copy = borrow(thread->process, argument(thread, 0));
  struct stat file;
  if (copy < 0 || fstat(copy, &file)) return false;
  bool is_write = S_ISREG(file.st_mode) && is_on_disk(find_disk(tree->node), copy);
  bool is_send =
      S_ISSOCK(file.st_mode) || (S_ISFIFO(file.st_mode) && file.st_ino == tree->output_inodes[0]);
  close(copy);
  return breakpoint->call == WRITE_CALL ? is_write : is_send;
}

static void crash(const Node *node, const Breakpoint *breakpoint) {
  FOR_EACH(Tree, tree, trees) {
    if (tree->node != node || tree->status >= 0) continue;
    SEND(crash, .tree = tree);
    signal_tree(tree, SIGKILL);
  }
  if (breakpoint->action == POWER_FAILURE) cut_power(&find_disk(node)->log, breakpoint->seed);
}

/* Returns whether the thread is held or dead. */
bool stop_at_breakpoint(Thread *thread) {
  const Node *node = thread->process->tree->node;
  Breakpoint *breakpoint = find_breakpoint(node);
  if (breakpoint->action == NO_ACTION) return false;
  if (!breakpoint->tid && !thread->faults.has_begun && is_counted(thread, breakpoint) &&
      ++breakpoint->count == breakpoint->nth) {
    breakpoint->tid = thread->tid;
    if (breakpoint->action != HOLD) crash(node, breakpoint);
  }
  if (breakpoint->tid != thread->tid) return false;
  if (breakpoint->action == HOLD) hold_for_fault(thread, NEVER);
  return true;
}
