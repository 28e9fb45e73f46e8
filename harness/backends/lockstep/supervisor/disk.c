/*
 * The disk that holds a node's data folder. It can be slow, stalled, full or failing, and it
 * records the writes that a power failure may lose. Stores into mapped files are not seen: no fault
 * slows them or refuses them.
 */
#include "faults.h"
#include <sys/mman.h>

#define PAGE 4096L
/* Linux writes at most about this much in one call. */
#define MAX_LENGTH (1L << 31)

Disk *find_disk(const Node *node) {
  static Disk disks[MAX_NODES];
  return &disks[node - nodes];
}

/* Whether one of the supervisor's descriptors refers to the data folder, or to something in it. */
bool is_on_disk(const Disk *disk, int fd) {
  char path[PATH_MAX];
  if (!disk->folder || !find_path(fd, path)) return false;
  size_t length = strlen(disk->folder);
  return !strncmp(path, disk->folder, length) && (path[length] == '/' || !path[length]);
}

/*
 * Returns 0 if the disk accepts a change that needs this many more bytes. Otherwise returns the
 * error, or MUST_WAIT.
 */
int check_disk(const Disk *disk, long growth) {
  if (disk->is_failing) return EIO;
  if (disk->is_stalled) return MUST_WAIT;
  return disk->is_full && growth > disk->room ? ENOSPC : 0;
}

/*
 * Returns whether the call may go on. Otherwise it has failed, or the thread is held. A negative
 * growth frees space.
 */
bool admit_call(Thread *thread, Disk *disk, long growth) {
  int error = check_disk(disk, growth);
  if (error == MUST_WAIT) hold_for_fault(thread, NEVER);
  else if (error) answer(thread, -error);
  else if (disk->is_full) disk->room -= growth;
  return !error;
}

/* The disk writes whole pages, and at least one. */
long find_transfer_time(const Disk *disk, long bytes) {
  long pages = later(1, (bytes + PAGE - 1) / PAGE);
  return disk->rate ? (double)pages * PAGE * SECOND / disk->rate : 0;
}

/*
 * Holds the thread while a slow disk writes these bytes, after those of earlier syncs. Returns
 * whether they are written.
 */
static bool transfer(Thread *thread, Disk *disk, long bytes) {
  if (!disk->rate) return true;
  if (!thread->faults.done_at)
    thread->faults.done_at = disk->busy_until =
        later(now(), disk->busy_until) + find_transfer_time(disk, bytes);
  if (now() >= thread->faults.done_at) return true;
  hold_for_fault(thread, thread->faults.done_at);
  return false;
}

bool is_sync_call(const Thread *thread) {
  long call = thread->registers.orig_rax;
  return call == SYS_fsync || call == SYS_fdatasync || call == SYS_sync || call == SYS_syncfs ||
         (call == SYS_msync && argument(thread, 2) & MS_SYNC);
}

/*
 * `fsync` and `fdatasync` sync one file. The other calls sync everything: even `msync`, whose file
 * is not known.
 */
static void handle_disk_sync(Thread *thread, Disk *disk, Handler *handle) {
  long call = thread->registers.orig_rax;
  bool is_for_all = call != SYS_fsync && call != SYS_fdatasync;
  int copy = is_for_all ? -1 : borrow(thread->process, argument(thread, 0));
  struct stat status;
  DataFile *file = fstat(copy, &status) ? NULL : find_data_file(&disk->log, &status);
  bool uses_disk = is_for_all || is_on_disk(disk, copy);
  if (copy >= 0) close(copy);

  long bytes = is_for_all || file ? count_unsynced_bytes(&disk->log, file) : 0;
  if (uses_disk && !(admit_call(thread, disk, 0) && transfer(thread, disk, bytes))) return;
  handle(thread);
  if (thread->is_in_call) return;
  /* A sync does not cover what other threads have written since it began. */
  if (is_for_all) sync_all(&disk->log, thread->faults.last_change);
  else sync_file(&disk->log, file, thread->faults.last_change);
}

static bool prepare_write(Thread *thread, Disk *disk, int copy, const struct stat *status) {
  long call = thread->registers.orig_rax;
  int flags = fcntl(copy, F_GETFL);
  long offset = flags & O_APPEND                              ? status->st_size
                : call == SYS_pwrite64 || call == SYS_pwritev ? argument(thread, 3)
                                                              : lseek(copy, 0, SEEK_CUR);
  long length = measure_buffers(thread);
  bool is_invalid = offset < 0 || offset > NEVER || length <= 0;
  if (is_invalid) return true;
  length = earlier(length, MAX_LENGTH);

  /* O_SYNC includes O_DSYNC. O_DIRECT promises less, but many disks keep such writes. */
  bool is_synced = flags & (O_DSYNC | O_DIRECT);
  if (is_synced && !transfer(thread, disk, length)) return false;
  if (!admit_call(thread, disk, later(0, offset + length - later(offset, status->st_size))))
    return false;
  if (is_synced) sync_file(&disk->log, find_data_file(&disk->log, status), disk->log.last_number);
  else record_write(&disk->log, copy, offset, length);
  return true;
}

static bool is_read_call(long call) {
  return call == SYS_read || call == SYS_readv || call == SYS_pread64 || call == SYS_preadv;
}

/* Returns whether the call on a data file may go on. */
static bool prepare_file_call(Thread *thread, Disk *disk, int copy, const struct stat *status) {
  long call = thread->registers.orig_rax;
  if (is_read_call(call)) return admit_call(thread, disk, 0);
  if ((fcntl(copy, F_GETFL) & O_ACCMODE) == O_RDONLY) return true;
  if (is_write_call(call)) return prepare_write(thread, disk, copy, status);
  if (call == SYS_ftruncate) {
    long size = argument(thread, 1);
    if (size < 0) return true;
    if (!admit_call(thread, disk, earlier(0, size - status->st_size))) return false;
    record_truncate(&disk->log, copy, size);
    return true;
  }
  /*
   * `fallocate` can move and erase bytes, so earlier changes of the file can no longer be undone.
   */
  long end = (unsigned long)argument(thread, 2) + argument(thread, 3);
  if (!admit_call(thread, disk, later(end, status->st_size) - status->st_size)) return false;
  sync_file(&disk->log, find_data_file(&disk->log, status), disk->log.last_number);
  return true;
}

/* Runs the handler of a call, unless the disk refuses or delays the call. */
void handle_on_disk(Thread *thread, Disk *disk, Handler *handle) {
  long call = thread->registers.orig_rax;
  if (is_sync_call(thread)) return handle_disk_sync(thread, disk, handle);
  if (handle_name_call(thread, disk)) return;
  bool is_failing_read = disk->is_failing && is_read_call(call);
  if (!is_write_call(call) && call != SYS_ftruncate && call != SYS_fallocate && !is_failing_read)
    return handle(thread);

  const Target *target = find_target(thread);
  bool is_data_file = target && S_ISREG(target->file.st_mode) && is_on_disk(disk, target->copy);
  if (!is_data_file || prepare_file_call(thread, disk, target->copy, &target->file)) handle(thread);
}
