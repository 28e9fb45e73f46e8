/*
 * Tells schism what the nodes do to their disks, for the reports. Nothing here changes a run.
 */
#include "faults/faults.h"

/* The start of a write usually names its record. */
#define SHOWN_OF_WRITE 256

SERVE(capture_disk) { find_disk(in.node)->is_captured = true; }

static void capture_call(const Disk *disk, const char *action, int fd, const char *detail,
                         Bytes bytes) {
  char path[PATH_MAX];
  SEND(disk_call, .node = disk->node - nodes, .action = action,
       .file = name_on_disk(disk, fd, path), .detail = detail, .bytes = bytes);
}

void capture_write(Thread *thread, const Disk *disk, Write write) {
  if (!disk->is_captured || write.length == 0) return;
  char detail[64], start[SHOWN_OF_WRITE];
  sprintf(detail, "%ld bytes at %ld%s", write.length, write.offset,
          write.is_synced ? ", synced" : "");
  Bytes bytes = {start, read_buffers(thread, 0, start, sizeof start)};
  capture_call(disk, "write", write.fd, detail, bytes);
}

/* Call this when a breakpoint fails a write or a sync. */
void capture_failure(Thread *thread, const Disk *disk, int error) {
  if (!disk->is_captured) return;
  long call = thread->registers.call;
  const Target *file = call == SYS_msync || call == SYS_sync ? NULL : find_target(thread);
  const char *action = error == EIO ? "EIO for a sync of" : "ENOSPC for a write to";
  capture_call(disk, action, file ? file->copy : -1, "", (Bytes){0});
}

/* Call this when a sync of this file, or of all files if `fd` is -1, takes effect. */
void capture_sync(const Disk *disk, int fd) {
  if (disk->is_captured) capture_call(disk, fd < 0 ? "sync" : "fsync", fd, "", (Bytes){0});
}

/* Reports a new name or size. Writes have their own report, because a change has only one page. */
void capture_change(const Unsynced *log, const Change *change) {
  if (change->kind == WRITE) return;
  for (const Node *node = nodes; node < nodes + MAX_NODES; node++) {
    const Disk *disk = find_disk(node);
    if (&disk->log != log || !disk->is_captured) continue;
    Bytes text = {0};
    print_action(&text, &(PathCache){disk}, change);
    append(&text, "", 1);
    char *rest = text.data, *action = strsep(&rest, "\t"), *file = strsep(&rest, "\t");
    SEND(disk_call, .node = node - nodes, .action = action, .file = file, .detail = rest);
    free(text.data);
  }
}
