/*
 * Puts the faults in front of the handlers of calls, and serves their commands. disks.ts and
 * breakpoints.ts are the other side.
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
    if (thread->faults.is_held && thread->process->tree->node == node) wake(thread);
}

static bool is_running(const Node *node) {
  FOR_EACH(Process, process, processes)
    if (!process->has_ended && process->tree->node == node) return true;
  return false;
}

void handle_with_faults(Thread *thread, Handler *handle) {
  Disk *disk = find_disk(thread->process->tree->node);
  thread->faults.is_held = false;
  bool is_stopped = stop_at_breakpoint(thread);
  if (!thread->faults.has_begun) thread->faults.last_change = disk->log.last_number;
  thread->faults.has_begun = true;
  if (is_stopped) return;
  if (disk->folder) handle_on_disk(thread, disk, handle);
  else handle(thread);
}

SERVE(add_disk) {
  if (asprintf(&find_disk(in.node)->folder, SANDBOX "%s", in.folder) < 0)
    fail("cannot allocate a path");
}

SERVE(stall_disk) {
  find_disk(in.node)->is_stalled = in.is_on;
  wake_held_threads(in.node);
}

SERVE(fail_disk) {
  find_disk(in.node)->is_failing = in.is_on;
  wake_held_threads(in.node);
}

SERVE(fill_disk) {
  Disk *disk = find_disk(in.node);
  disk->is_full = in.is_on;
  disk->room = 0;
  wake_held_threads(in.node);
}

SERVE(throttle_disk) {
  Disk *disk = find_disk(in.node);
  disk->rate = in.bytes_per_second;
  disk->busy_until = 0;
  wake_held_threads(in.node);
}

SERVE(write_back) {
  Unsynced *log = &find_disk(in.node)->log;
  sync_all(log, log->last_number);
  wake_held_threads(in.node);
}

ANSWER(probe_disk) {
  out->error = check_disk(find_disk(in.node), in.size);
  out->duration = find_transfer_time(find_disk(in.node), in.size);
}

ANSWER(cut_power) {
  Loss loss = is_running(in.node) ? (Loss){-1, -1} : cut_power(&find_disk(in.node)->log, in.seed);
  out->files = loss.files;
  out->bytes = loss.bytes;
}

ANSWER(test_power) {
  test_power_failure(find_disk(in.node)->folder, &out->has_lost_unsynced, &out->has_kept_synced);
}

SERVE(set_breakpoint) {
  *find_breakpoint(in.node) =
      (Breakpoint){.action = in.action, .call = in.call, .nth = in.nth, .seed = in.seed};
  wake_held_threads(in.node);
}

/* The breakpoint keeps its count, as evidence. */
SERVE(clear_breakpoint) {
  find_breakpoint(in.node)->action = NO_ACTION;
  wake_held_threads(in.node);
}

ANSWER(read_breakpoint) {
  out->calls = find_breakpoint(in.node)->count;
  out->tid = find_breakpoint(in.node)->tid;
}
