/*
 * Process IDs. A jail has its own, which start at 1 whenever its node starts. The supervisor knows
 * each thread by an outer ID, and the thread's calls use inner ones.
 */
#include "tracee/tracee.h"

#define IS_EXITING 4 /* a flag in /proc/PID/stat */

/* Reads an ID of a thread as the node sees it. `field` is "NSpid:" or "NSpgid:". */
pid_t read_inner_id(const Node *node, pid_t tid, const char *field) {
  char status[4096];
  int outer = 0, inner = 0;
  read_text(status, sizeof status, "/proc/%d/status", tid);
  const char *line = find_line(status, field);
  if (line) sscanf(line + strlen(field), "%d %d", &outer, &inner);
  return node->jail ? inner : outer;
}

/* Whether two processes see each other. All programs do. */
bool shares_ids(const Process *a, const Process *b) {
  return a->tree->node->jail == b->tree->node->jail;
}

/* Returns the thread that a call of `viewer` means by this ID, or NULL. */
Thread *find_inner_thread(const Thread *viewer, pid_t id) {
  FOR_EACH(Thread, thread, threads)
    if (thread->inner_tid == id && thread->state != DEAD &&
        shares_ids(thread->process, viewer->process))
      return thread;
  return NULL;
}

bool is_process_1(const Process *process) {
  const Jail *jail = process->tree->node->jail;
  return jail && jail->first == process;
}

/* As in a container, process 1 gets only the signals for which it has a handler. */
bool is_shielded(const Process *process) {
  return is_process_1(process) && !process->tree->node->jail->settings.has_init;
}

/* Whether process 1 is ending. The kernel then kills the other processes of the jail. */
bool is_shutting_down(const Node *node) {
  if (!node->jail || !node->jail->first) return false;
  char text[1024];
  unsigned flags = 0;
  read_text(text, sizeof text, "/proc/%d/stat", node->jail->first->pid);
  const char *fields = strrchr(text, ')');
  if (fields) sscanf(fields, ") %*c %*d %*d %*d %*d %*d %u", &flags);
  return flags & IS_EXITING;
}

Identity create_identity(const Node *node) {
  uid_t user = node->jail ? node->jail->settings.user : 0;
  gid_t group = node->jail ? node->jail->settings.group : 0;
  return (Identity){{user, user, user}, {group, group, group}};
}
