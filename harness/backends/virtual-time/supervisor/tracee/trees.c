/* The list of process trees, and how the supervisor signals one or gives it up. */
#include "tracee/tracee.h"
#include <stdarg.h>

Tree *trees;

Tree *add_tree(int id, Node *node) {
  Tree *tree = resize(NULL, sizeof *tree);
  *tree = (Tree){.next = trees, .id = id, .node = node, .status = -1};
  tree->random = next_random(&schedule_random);
  return trees = tree;
}

void remove_tree(Tree *tree) {
  FOR_EACH(Process, process, processes) ASSERT(process->tree != tree);
  Tree **link = &trees;
  while (*link != tree) link = &(*link)->next;
  *link = tree->next;
  free(tree->backlog.data);
  free(tree);
}

Tree *find_tree(int id) {
  FOR_EACH(Tree, tree, trees)
    if (tree->id == id) return tree;
  return NULL;
}

void signal_tree(Tree *tree, int signal) {
  /* A process may have asked the kernel to kill it when its parent dies. */
  FOR_EACH(Process, process, processes)
    process->is_killed |= process->tree == tree && signal == SIGKILL;
  FOR_EACH(Process, process, processes)
    if (process->tree == tree && !process->has_ended) send_signal(process, signal);
}

/*
 * Kills a process tree that the supervisor cannot run, and tells schism why. The reason follows the
 * name of the node in a sentence.
 */
void give_up(Thread *thread, const char *format, ...) {
  char reason[256];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(reason, sizeof reason, format, arguments);
  va_end(arguments);
  SEND(stuck, .tree = thread->process->tree, .reason = reason);
  signal_tree(thread->process->tree, SIGKILL);
}

/*
 * Like `give_up`, for places where waiting for the process tree's end could swallow the stop of the
 * running thread.
 */
void give_up_after_turn(Tree *tree, const char *reason) {
  SEND(stuck, .tree = tree, .reason = reason);
  tree->status = W_EXITCODE(0, SIGKILL);
}

/* Returns one line "PID IS_STOPPED COMMAND" for each process, valid until the next call. */
static const char *list_processes(const Tree *tree) {
  static Bytes text;
  text.size = 0;
  FOR_EACH(Process, process, processes) {
    if (process->tree != tree || process->has_ended) continue;
    char line[4096];
    size_t size = sprintf(line, "%d %d ", process->pid, process->is_stopped);
    size += read_text(line + size, sizeof line - size, "/proc/%d/cmdline", process->pid);
    for (size_t i = 0; i < size; i++)
      if (line[i] == 0 || line[i] == '\n') line[i] = ' ';
    line[size] = '\n';
    append(&text, line, size + 1);
  }
  append(&text, "", 1);
  return text.data;
}

ANSWER(list_processes) {
  out->first_pid = in.tree ? in.tree->first_pid : 0;
  out->is_paused = in.tree && in.tree->is_paused;
  out->lines = list_processes(in.tree);
}

SERVE(signal) {
  if (in.tree) signal_tree(in.tree, in.signal);
}

SERVE(pause) {
  if (in.tree) in.tree->is_paused = in.is_paused;
}

SERVE(signal_process) {
  FOR_EACH(Process, process, processes)
    if (process->pid == in.pid && !process->has_ended) send_signal(process, in.signal);
}
