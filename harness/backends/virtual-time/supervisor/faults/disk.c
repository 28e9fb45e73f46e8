/*
 * The disk that holds a node's data folder. It can be slow, stalled, full or failing, and it
 * records the changes that a power failure may lose. No fault slows or refuses a store into a
 * mapped file.
 */
#include "faults/faults.h"
#include <linux/falloc.h>
#include <sys/mman.h>
#include <sys/uio.h>

/* Linux writes at most about this much in one call. */
#define MAX_LENGTH (1L << 31)
/* As often as Linux looks for old changes. */
#define WRITE_BACK_INTERVAL (5 * SECOND)

Disk *find_disk(const Node *node) {
  static Disk disks[MAX_NODES];
  disks[node - nodes].node = node;
  return &disks[node - nodes];
}

/* Returns the path by which the node knows a file in its data folder, or NULL for other files. */
static const char *find_path_on_disk(const Disk *disk, int fd, char buffer[PATH_MAX]) {
  if (!disk->folder || !find_path(fd, buffer)) return NULL;
  /* A jail has mounts of its own, whose paths start at its root. */
  const char *path = disk->node->jail ? buffer : skip_sandbox(buffer);
  size_t length = strlen(disk->folder);
  bool is_inside = !strncmp(path, disk->folder, length);
  return is_inside && (path[length] == '/' || !path[length]) ? path : NULL;
}

/* Whether a copy of a node's descriptor refers to the data folder, or to something in it. */
bool is_on_disk(const Disk *disk, int fd) {
  char path[PATH_MAX];
  return find_path_on_disk(disk, fd, path);
}

static const char *skip_folder(const char *path, const char *folder) {
  size_t length = strlen(folder);
  bool is_inside = !strncmp(path, folder, length) && (path[length] == '/' || !path[length]);
  return is_inside ? path + length : path;
}

/*
 * Returns the path of a file from the data folder, or "". The descriptor may belong to the mounts
 * of the supervisor, of the node, or of a node that has ended.
 */
const char *name_on_disk(const Disk *disk, int fd, char buffer[PATH_MAX]) {
  if (!find_path(fd, buffer)) return "";
  const char *path =
      disk->node->jail ? skip_folder(buffer, disk->node->jail->root) : skip_sandbox(buffer);
  path = skip_folder(path, disk->folder);
  return path + (*path == '/');
}

/* Opens a folder by the node's path for it. Fails if the path has a symbolic link. */
int open_on_disk(const Disk *disk, const char *path) {
  char found[PATH_MAX];
  const char *root_path = find_root(disk->node);
  int root = open(root_path, O_PATH | O_CLOEXEC);
  int fd = open_in_root(root, path, O_PATH | O_DIRECTORY, 0);
  close(root);
  if (find_path(fd, found) && !strcmp(found + strlen(root_path), path)) return fd;
  close(fd);
  return -1;
}

/*
 * Opens a folder of the disk through the supervisor's mounts, or returns -1. Each start of a node
 * has new mounts, and a file cannot move from one mount to another.
 */
int open_own_view(const Disk *disk, int folder) {
  char buffer[PATH_MAX];
  const char *path = find_path_on_disk(disk, folder, buffer);
  return path ? open_on_disk(disk, path) : -1;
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

/* Like `check_disk`, and takes the space. A negative growth frees space. */
static int take_room(Disk *disk, long growth) {
  int error = check_disk(disk, growth);
  if (error) disk->refused++;
  else if (disk->is_full) disk->room -= growth;
  return error;
}

/* Returns whether the call may go on. Otherwise it has failed, or the thread is held. */
static bool admit_unless(Thread *thread, int error) {
  if (error == MUST_WAIT) hold_for_fault(thread, NEVER);
  else if (error) answer(thread, -error);
  return !error;
}

bool admit_call(Thread *thread, Disk *disk, long growth) {
  return admit_unless(thread, take_room(disk, growth));
}

/* The disk writes whole pages, and at least one. */
long find_transfer_time(const Disk *disk, long bytes) {
  long pages = later(1, (bytes + PAGE - 1) / PAGE);
  return disk->rate ? (double)pages * PAGE * SECOND / disk->rate : 0;
}

/* Returns when a slow disk has written these bytes, after those of earlier syncs. */
long reserve_transfer(Disk *disk, long bytes) {
  disk->slowed += disk->rate > 0;
  return disk->busy_until = later(now(), disk->busy_until) + find_transfer_time(disk, bytes);
}

/* Holds the thread while a slow disk writes these bytes. Returns whether they are written. */
static bool transfer(Thread *thread, Disk *disk, long bytes) {
  if (!disk->rate) return true;
  if (!thread->faults.done_at) thread->faults.done_at = reserve_transfer(disk, bytes);
  if (now() >= thread->faults.done_at) return true;
  hold_for_fault(thread, thread->faults.done_at);
  return false;
}

bool is_sync_call(const Thread *thread) {
  long call = thread->registers.call;
  return call == SYS_fsync || call == SYS_fdatasync || call == SYS_sync || call == SYS_syncfs ||
         (call == SYS_msync && argument(thread, 2) & MS_SYNC);
}

/*
 * Returns the number of the last change that a sync of this file covers, and sets the bytes that it
 * has to write. It does not cover what other threads write meanwhile.
 */
long begin_sync(Disk *disk, int fd, long *bytes) {
  DataFile *file = find_data_file(&disk->log, fd);
  record_stores(&disk->log, file, 0, LONG_MAX);
  *bytes = file ? count_unsynced_bytes(&disk->log, file) : 0;
  return disk->log.last_number;
}

void end_sync(Disk *disk, int fd, long last_change) {
  capture_sync(disk, fd);
  sync_file(&disk->log, find_data_file(&disk->log, fd), last_change);
}

static void begin_sync_call(Thread *thread, Disk *disk, const Target *file) {
  CallFaults *faults = &thread->faults;
  faults->is_syncing = true;
  if (file) begin_sync(disk, file->copy, &faults->bytes);
  else {
    if (thread->registers.call == SYS_msync) sync_mapped_range(thread, &disk->log, false);
    else record_all_stores(&disk->log);
    faults->bytes = count_unsynced_bytes(&disk->log, NULL);
  }
  faults->last_change = disk->log.last_number;
}

static void fail_once(Thread *thread, const Disk *disk, int error) {
  find_breakpoint(disk->node)->failure = FAILED;
  capture_failure(thread, disk, error);
  answer(thread, -error);
}

static void handle_disk_sync(Thread *thread, Disk *disk, Handler *handle) {
  long call = thread->registers.call;
  bool is_for_file = call == SYS_fsync || call == SYS_fdatasync;
  const Target *file = is_for_file ? find_target(thread) : NULL;
  if (is_for_file && !(file && is_on_disk(disk, file->copy))) return handle(thread);
  if (is_due_to_fail(disk->node, SYNC_CALL)) return fail_once(thread, disk, EIO);
  if (!thread->faults.is_syncing) begin_sync_call(thread, disk, file);
  if (!admit_call(thread, disk, 0) || !transfer(thread, disk, thread->faults.bytes)) return;
  handle(thread);
  if (thread->is_in_call || stop_at_end_of_sync(thread, file ? file->copy : -1)) return;
  if (file) return end_sync(disk, file->copy, thread->faults.last_change);
  capture_sync(disk, -1);
  if (call == SYS_msync) sync_mapped_range(thread, &disk->log, true);
  else sync_all(&disk->log, thread->faults.last_change);
}

/* An offset of -1 stands for the position of the descriptor. `flags` are those of `pwritev2`. */
Write describe_write(int fd, long offset, long length, int flags) {
  int mode = fcntl(fd, F_GETFL);
  struct stat file = {0};
  if (mode & O_APPEND || flags & RWF_APPEND) offset = fstat(fd, &file) ? -1 : file.st_size;
  else if (offset == -1) offset = lseek(fd, 0, SEEK_CUR);
  bool is_valid = (mode & O_ACCMODE) != O_RDONLY && offset >= 0 && offset < NEVER && length > 0;
  /* O_SYNC includes O_DSYNC. */
  return (Write){fd, offset, is_valid ? earlier(length, MAX_LENGTH) : 0,
                 mode & O_DSYNC || flags & (RWF_DSYNC | RWF_SYNC), mode & O_DIRECT};
}

/* Call this just before a write to the disk. Returns 0, the error, or MUST_WAIT. */
int begin_write(Disk *disk, Write write) {
  struct stat file;
  if (write.length == 0 || fstat(write.fd, &file)) return 0;
  long end = write.offset + write.length;
  int error = take_room(disk, later(0, end - later(write.offset, file.st_size)));
  if (error) return error;
  Unsynced *log = &disk->log;
  record_write(log, write.fd, write.offset, write.length);
  /* O_DIRECT promises nothing, but many disks keep such writes. */
  if (write.is_synced || (write.is_direct && log->rules == EXT4))
    sync_range(log, find_data_file(log, write.fd), write.offset, end, log->last_number);
  return 0;
}

bool admit_write(Thread *thread, Disk *disk, Write write) {
  bool reaches_disk = write.is_synced || write.is_direct;
  if (reaches_disk && !transfer(thread, disk, write.length)) return false;
  if (reaches_disk && !check_disk(disk, 0) && stop_at_end_of_sync(thread, write.fd)) return false;
  return admit_unless(thread, begin_write(disk, write));
}

static bool admit_resize(Thread *thread, Disk *disk, const Target *file, long size, long growth) {
  if (!admit_call(thread, disk, growth)) return false;
  if (size != file->file.st_size) record_resize(&disk->log, file->copy, size);
  return true;
}

/* The files are in a tmpfs, which can only reserve space and punch holes. */
static bool admit_fallocate(Thread *thread, Disk *disk, const Target *file) {
  int mode = argument(thread, 1);
  long size = file->file.st_size, offset = argument(thread, 2), length = argument(thread, 3);
  if (offset < 0 || length <= 0 || length > NEVER - offset) return true;
  long end = offset + length;
  if (!(mode & FALLOC_FL_PUNCH_HOLE))
    return admit_resize(thread, disk, file, mode ? size : later(size, end), later(0, end - size));
  if (!admit_call(thread, disk, 0)) return false;
  if (offset < size)
    record_write(&disk->log, file->copy, offset, earlier(earlier(end, size) - offset, MAX_LENGTH));
  return true;
}

/* A disk that fills up takes the start of an append, and refuses the next write. */
static void fail_write(Thread *thread, Disk *disk, const Target *file, Write whole) {
  Breakpoint *breakpoint = find_breakpoint(disk->node);
  Write half = whole;
  half.length /= 2;
  bool is_cut = breakpoint->failure == NOT_FAILED && half.length > 0 && !half.is_direct &&
                whole.offset + whole.length > file->file.st_size;
  if (!is_cut || begin_write(disk, half)) return fail_once(thread, disk, ENOSPC);
  breakpoint->failure = CUT_SHORT;
  capture_write(thread, disk, half);
  char *bytes = malloc(half.length);
  size_t length = read_buffers(thread, 0, bytes, half.length);
  /* The copy shares its position with the node's descriptor. */
  long written = find_position(thread) == -1 ? write(half.fd, bytes, length)
                                             : pwrite(half.fd, bytes, length, half.offset);
  answer(thread, written < 0 ? -errno : written);
  free(bytes);
}

static bool is_read_call(long call) {
  return call == SYS_read || call == SYS_readv || call == SYS_pread64 || call == SYS_preadv ||
         call == SYS_preadv2;
}

/* A write ends where its buffer is no longer mapped. The log need not cover much more than that. */
static long measure_write(const Thread *thread) {
  const size_t part = 16 * PAGE, wanted = measure_buffers(thread);
  size_t size = part;
  while (size < wanted && size < MAX_LENGTH && read_buffers(thread, size, &(char){0}, 1))
    size += part;
  return size < wanted ? size : wanted;
}

/* Returns whether the call on a data file may go on. */
static bool admit_file_call(Thread *thread, Disk *disk, const Target *file) {
  long call = thread->registers.call;
  if (is_read_call(call)) return admit_call(thread, disk, 0);
  if ((fcntl(file->copy, F_GETFL) & O_ACCMODE) == O_RDONLY) return true;
  if (call == SYS_fallocate) return admit_fallocate(thread, disk, file);
  if (call == SYS_ftruncate) {
    long size = argument(thread, 1);
    return size < 0 ||
           admit_resize(thread, disk, file, size, earlier(0, size - file->file.st_size));
  }
  int flags = call == SYS_pwritev2 ? argument(thread, 5) : 0;
  Write write = describe_write(file->copy, find_position(thread), measure_write(thread), flags);
  if (is_due_to_fail(disk->node, WRITE_CALL)) {
    fail_write(thread, disk, file, write);
    return false;
  }
  if (!admit_write(thread, disk, write)) return false;
  capture_write(thread, disk, write);
  return true;
}

static void note_mapping(const Thread *thread, Disk *disk) {
  bool is_shared_file = (argument(thread, 3) & (MAP_SHARED | MAP_ANONYMOUS)) == MAP_SHARED;
  if (!is_shared_file || !(argument(thread, 2) & PROT_WRITE)) return;
  int copy = borrow(thread->process, argument(thread, 4));
  struct stat file;
  if (!fstat(copy, &file) && S_ISREG(file.st_mode) && is_on_disk(disk, copy) &&
      !follow_mapping(&disk->log, copy))
    note_call(thread, DIFFERS(large_mapping), 6);
  close(copy);
}

/* Runs the handler of a call, unless the disk refuses or delays the call. */
void handle_on_disk(Thread *thread, Disk *disk, Handler *handle) {
  long call = thread->registers.call;
  if (now() >= disk->next_write_back) {
    disk->next_write_back = now() + WRITE_BACK_INTERVAL;
    record_all_stores(&disk->log);
    write_back_old_changes(&disk->log);
  }
  if (is_sync_call(thread)) return handle_disk_sync(thread, disk, handle);
  if (handle_name_call(thread, disk, handle)) return;
  if (call == SYS_mmap) note_mapping(thread, disk);
  bool is_failing_read = disk->is_failing && is_read_call(call);
  if (!is_write_call(call) && call != SYS_ftruncate && call != SYS_fallocate && !is_failing_read)
    return handle(thread);

  const Target *target = find_target(thread);
  bool is_data_file = target && S_ISREG(target->file.st_mode) && is_on_disk(disk, target->copy);
  if (!is_data_file || admit_file_call(thread, disk, target)) handle(thread);
}
