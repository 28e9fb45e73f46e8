/*
 * Puts the faults in front of the handlers of calls, and serves their commands. disks.ts and
 * breakpoints.ts are the other side.
 */
#include "faults/faults.h"

/* The thread looks again when a fault changes. */
void hold_for_fault(Thread *thread, long deadline) {
  hold_until(thread, deadline);
  thread->faults.is_held = true;
}

void wake_held_threads(const Node *node) {
  FOR_EACH(Thread, thread, threads)
    if (thread->faults.is_held && thread->process->tree->node == node) wake(thread);
}

bool is_running(const Node *node) {
  FOR_EACH(Process, process, processes)
    if (!process->has_ended && process->tree->node == node && !process->tree->is_spare) return true;
  return false;
}

void handle_with_faults(Thread *thread, Handler *handle) {
  Disk *disk = find_disk(thread->process->tree->node);
  thread->faults.is_held = false;
  if (disk->is_recorded) note_call_for_disk(thread, disk);
  if (disk->records_file_changes && !thread->faults.has_begun) report_file_change(thread);
  bool is_stopped = stop_at_breakpoint(thread);
  thread->faults.has_begun = true;
  if (is_stopped) return;
  if (disk->folder) handle_on_disk(thread, disk, handle);
  else handle(thread);
}

SERVE(add_disk) {
  Disk *disk = find_disk(in.node);
  disk->folder = copy_text(in.folder);
  disk->log.rules = in.rules;
}

SERVE(stall_disk) {
  find_disk(in.node)->is_stalled = in.is_on;
  if (in.is_on) find_disk(in.node)->refused = 0;
  wake_held_threads(in.node);
}

SERVE(fail_disk) {
  find_disk(in.node)->is_failing = in.is_on;
  if (in.is_on) find_disk(in.node)->refused = 0;
  wake_held_threads(in.node);
}

SERVE(fill_disk) {
  Disk *disk = find_disk(in.node);
  disk->is_full = in.is_on;
  disk->room = 0;
  if (in.is_on) disk->refused = 0;
  wake_held_threads(in.node);
}

SERVE(throttle_disk) {
  Disk *disk = find_disk(in.node);
  disk->rate = in.bytes_per_second;
  disk->busy_until = disk->slowed = 0;
  wake_held_threads(in.node);
}

SERVE(write_back) {
  Unsynced *log = &find_disk(in.node)->log;
  record_all_stores(log);
  sync_all(log, log->last_number);
  wake_held_threads(in.node);
}

ANSWER(probe_disk) {
  out->error = check_disk(find_disk(in.node), in.size);
  out->duration = find_transfer_time(find_disk(in.node), in.size);
}

ANSWER(count_disk_calls) {
  out->refused = find_disk(in.node)->refused;
  out->slowed = find_disk(in.node)->slowed;
}

/* The seed decides what survives, unless there is a list. */
Loss fail_power(Disk *disk, const char *keeps, uint64_t seed) {
  disk->power_failures++;
  disk->last_loss.size = 0;
  return *keeps ? cut_power_keeping(disk, keeps) : cut_power(&disk->log, seed);
}

ANSWER(cut_power) {
  Disk *disk = find_disk(in.node);
  Loss loss = is_running(in.node) ? (Loss){-1, -1} : fail_power(disk, in.keeps, in.seed);
  out->changes = disk->last_loss;
  out->is_unused = disk->log.last_number == 0;
  out->files = loss.files;
  out->bytes = loss.bytes;
}

ANSWER(test_power) {
  const Disk *disk = find_disk(in.node);
  /* Behind a link, `is_on_disk` would recognize no file, so the test must fail. */
  int folder = open_on_disk(disk, disk->folder);
  test_power_failure(folder, &out->has_lost_unsynced, &out->has_kept_synced);
  close(folder);
}

SERVE(set_breakpoint) {
  Breakpoint *breakpoint = find_breakpoint(in.node);
  free(breakpoint->keeps);
  free(breakpoint->file);
  *breakpoint = (Breakpoint){.action = in.action,
                             .call = in.call,
                             .caller = in.caller,
                             .nth = in.nth,
                             .keeps = copy_text(in.keeps),
                             .seed = in.seed};
  wake_held_threads(in.node);
}

/* The breakpoint keeps its count, as evidence. */
SERVE(clear_breakpoint) {
  find_breakpoint(in.node)->action = NO_ACTION;
  wake_held_threads(in.node);
}

ANSWER(read_breakpoint) {
  const Breakpoint *breakpoint = find_breakpoint(in.node);
  out->calls = breakpoint->count;
  out->tid = breakpoint->tid;
  out->file = breakpoint->file ?: "";
  if (breakpoint->tid && *breakpoint->keeps) out->changes = find_disk(in.node)->last_loss;
}
