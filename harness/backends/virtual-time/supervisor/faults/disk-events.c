/*
 * Tells schism what a power failure could lose: at the end of each sync, and whenever schism looks
 * at the nodes. Nothing here changes a run.
 */
#include "faults/faults.h"

static Bytes changes;
/* No node from this index on is recorded. */
static long recorded_limit;

SERVE(record_disk) {
  find_disk(in.node)->is_recorded = true;
  recorded_limit = later(recorded_limit, in.node - nodes + 1);
}

/* Call this when a thread of the node begins a call. */
void note_call_for_disk(const Thread *thread, Disk *disk) {
  disk->has_run = true;
  if (disk->sent_after < disk->log.last_number && is_send(thread))
    disk->sent_after = disk->log.last_number;
}

/* Call this just before a sync of this file, or of all files if `fd` is -1, takes effect. */
void report_sync(Disk *disk, const char *call, int fd) {
  if (!disk->is_recorded) return;
  char path[PATH_MAX];
  describe_unsynced(&changes, disk);
  SEND(sync, .node = disk->node - nodes, .call = call, .file = name_on_disk(disk, fd, path),
       .changes = changes);
  disk->reported = 0;
}

/* Reports each disk whose unsynced changes differ from its last report. */
void report_unsynced(void) {
  for (Node *node = nodes; node < nodes + recorded_limit; node++) {
    Disk *disk = find_disk(node);
    if (!disk->has_run) continue;
    disk->has_run = false;
    describe_unsynced(&changes, disk);
    uint64_t state = hash(0, changes.data, changes.size);
    if (state != disk->reported) SEND(unsynced, .node = node - nodes, .changes = changes);
    disk->reported = state;
  }
}

/* Call this before a process tree starts. */
void report_boot(const Node *node) {
  Disk *disk = find_disk(node);
  if (disk->is_recorded && !is_running(node))
    SEND(boot, .node = node - nodes, .follows_breakpoint = disk->has_crashed);
  disk->has_crashed = false;
}
