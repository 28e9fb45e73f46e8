/*
 * Puts the faults in front of the handlers of calls, and serves their commands. disks.ts and breakpoints.ts are the other side.
 *
 * Commands:
 *   disk NODE                   string: the data folder, as a path in the sandbox; the other disk commands need it
 *   disk-stall NODE IS_ON       likewise disk-fail and disk-fill
 *   disk-rate NODE RATE         bytes per second; 0 removes the limit
 *   write-back NODE             makes all changes durable
 *   break NODE ACTION CALL      strings: the number of the call, and a seed; with action 0, removes the breakpoint
 *
 * Questions, and their answers:
 *   disk-probe NODE BYTES       the error of a synced write of that size or -1 if it would wait, and its duration
 *   cut-power NODE SEED         how many files went back, and by how many bytes; -1 if the node runs
 *   test-power NODE             whether a power failure loses an unsynced write, and whether it keeps a synced one
 *   read-break NODE             how many calls the breakpoint has counted, and the thread that has reached it
 */
#include "faults.h"

/* No signal ends this wait, as in a call that waits for a disk. */
void hold_for_fault(Thread *thread, long deadline) {
  thread->state = WAITS_FOR_TIME;
  thread->deadline = deadline;
  thread->is_in_call = thread->faults.is_held = true;
}

static void wake_held_threads(const Node *node) {
  FOR_EACH(Thread, thread, threads)
    if (thread->faults.is_held && thread->process->job->node == node) wake(thread);
}

static bool is_running(const Node *node) {
  FOR_EACH(Process, process, processes)
    if (!process->has_ended && process->job->node == node) return true;
  return false;
}

void handle_with_faults(Thread *thread, Handler *handle) {
  Disk *disk = find_disk(thread->process->job->node);
  thread->faults.is_held = false;
  bool is_stopped = stop_at_breakpoint(thread);
  if (!thread->faults.has_begun) thread->faults.last_change = disk->log.last_number;
  thread->faults.has_begun = true;
  if (is_stopped) return;
  if (disk->folder) handle_on_disk(thread, disk, handle);
  else handle(thread);
}

static bool answer_question(const char *name, const Node *node, long b) {
  Disk *disk = find_disk(node);
  if (!strcmp(name, "disk-probe")) send_answer(check_disk(disk, b), find_transfer_time(disk, b));
  else if (!strcmp(name, "cut-power")) {
    Loss loss = is_running(node) ? (Loss){-1, -1} : cut_power(&disk->log, b);
    send_answer(loss.files, loss.bytes);
  } else if (!strcmp(name, "test-power")) {
    bool has_lost = false, has_kept = false;
    test_power_failure(disk->folder, &has_lost, &has_kept);
    send_answer(has_lost, has_kept);
  } else if (!strcmp(name, "read-break"))
    send_answer(find_breakpoint(node)->count, find_breakpoint(node)->tid);
  else return false;
  return true;
}

static void set_breakpoint(const Node *node, long action, long call, const char *strings) {
  Breakpoint *breakpoint = find_breakpoint(node);
  /* A removed breakpoint keeps its count, as evidence. */
  breakpoint->action = action;
  if (action == NO_ACTION) return;
  *breakpoint = (Breakpoint){.action = action, .call = call, .nth = atol(strings)};
  breakpoint->seed = atol(strings + strlen(strings) + 1);
}

/* Returns false if the command is not one of these. */
bool execute_fault_command(const char *name, long a, long b, long c, const char *strings) {
  if (a < 0 || a >= MAX_NODES) return false;
  const Node *node = &nodes[a];
  Disk *disk = find_disk(node);
  if (!strcmp(name, "disk")) {
    if (asprintf(&disk->folder, SANDBOX "%s", strings) < 0) fail("cannot allocate a path");
  } else if (!strcmp(name, "disk-stall")) disk->is_stalled = b;
  else if (!strcmp(name, "disk-fail")) disk->is_failing = b;
  else if (!strcmp(name, "disk-fill")) {
    disk->is_full = b;
    disk->room = 0;
  } else if (!strcmp(name, "disk-rate")) {
    disk->rate = b;
    disk->busy_until = 0;
  } else if (!strcmp(name, "write-back")) sync_all(&disk->log, disk->log.last_number);
  else if (!strcmp(name, "break")) set_breakpoint(node, b, c, strings);
  else return answer_question(name, node, b);
  wake_held_threads(node);
  return true;
}
