/*
 * Tells schism what a power failure could lose: at the end of each sync, and whenever schism looks
 * at the nodes. It also tells where a thread changes a file. Nothing here changes a run.
 */
#include "faults/faults.h"
#include <sys/file.h>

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

SERVE(record_file_changes) { find_disk(in.node)->records_file_changes = true; }

/* Returns "lock", "lock-part" or "unlock" for a call that does that to a file, or else NULL. */
static const char *name_lock_action(const Thread *thread) {
  long call = thread->registers.call;
  if (call == SYS_flock) return argument(thread, 1) & LOCK_UN ? "unlock" : "lock";
  struct flock lock;
  if (call != SYS_fcntl || !peek(thread, argument(thread, 2), &lock, sizeof lock)) return NULL;
  return lock.l_type == F_UNLCK ? "unlock" : lock.l_len ? "lock-part" : "lock";
}

/*
 * Says how the call may change or lock a file or a folder, also outside the data folder. Returns
 * NULL if it does not.
 */
const char *find_changed_file(const Thread *thread, char name[NAME_MAX + 1]) {
  NameArgument names[2];
  size_t count = list_names(thread, names);
  if (count > 0) {
    int folder = names[0].effect == OPENS ? -1 : open_parent(thread, names[count - 1], name);
    if (folder >= 0) close(folder);
    return folder >= 0 ? "name" : NULL;
  }
  long call = thread->registers.call;
  const char *action =
      is_write_call(call) || call == SYS_ftruncate ? "write" : name_lock_action(thread);
  const Target *target = action ? find_target(thread) : NULL;
  char path[PATH_MAX];
  if (!target || !S_ISREG(target->file.st_mode) || target->file.st_nlink == 0) return NULL;
  if (!find_path(target->copy, path)) return NULL;
  snprintf(name, NAME_MAX + 1, "%s", basename(path));
  return action;
}

void report_file_change(const Thread *thread) {
  char name[NAME_MAX + 1];
  const char *action = find_changed_file(thread, name);
  if (action)
    SEND(file_change, .node = thread->process->tree->node - nodes, .action = action, .file = name);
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
