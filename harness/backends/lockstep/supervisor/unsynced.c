/*
 * The changes to a data folder that have not reached the disk. The kernel applies each change at
 * once. This log keeps what is needed to undo it in a power failure (power.c), until a sync makes
 * it durable.
 *
 * The rules are those of ext4, which promises more than POSIX does:
 * - Changes of names and truncations form one journal. Any sync commits the whole journal.
 * - Writes become durable only with a sync of their own file, or when the journal commits a later
 * truncation of the file, or a rename that puts it in the place of another file (`auto_da_alloc`).
 *
 * Writing back early is always allowed. So the log does that with whatever it cannot undo, and when
 * it grows too large.
 */
#include "faults.h"

#define MAX_CHANGES 8192
#define MAX_OLD_BYTES (32L << 20)
#define MAX_FILES 64

/*
 * Opens a file again. Unlike a copy, the result shares no position and no lock with the program's
 * descriptor.
 */
int reopen(int fd, int flags) {
  char path[32];
  snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
  return open(path, flags | O_CLOEXEC);
}

/* Returns NULL if the file has no unsynced changes. */
DataFile *find_data_file(Unsynced *log, const struct stat *file) {
  FOR_EACH(DataFile, known, log->files)
    if (known->device == file->st_dev && known->inode == file->st_ino) return known;
  return NULL;
}

static DataFile *keep_file(Unsynced *log, int fd) {
  struct stat status;
  if (fstat(fd, &status)) fail("cannot inspect a data file");
  DataFile *file = find_data_file(log, &status);
  if (file) return file;
  file = resize(NULL, sizeof *file);
  *file = (DataFile){log->files, reopen(fd, O_RDONLY), status.st_dev, status.st_ino};
  if (file->fd < 0) fail("cannot open a data file");
  log->file_count++;
  return log->files = file;
}

static void close_unmarked_files(Unsynced *log) {
  for (DataFile **link = &log->files, *file; (file = *link);) {
    if (file->is_marked) link = &file->next;
    else {
      *link = file->next;
      close(file->fd);
      free(file);
      log->file_count--;
    }
  }
}

/* Removes the changes that are marked as durable, and closes the files that have no others. */
void drop_durable_changes(Unsynced *log) {
  FOR_EACH(DataFile, file, log->files) file->is_marked = false;
  size_t kept = 0;
  for (size_t i = 0; i < log->count; i++) {
    Change *change = &log->changes[i];
    if (change->is_durable) {
      log->old_bytes -= change->old.size;
      free(change->old.data);
      free(change->path);
      free(change->from);
      continue;
    }
    if (change->file) change->file->is_marked = true;
    if (change->removed) change->removed->is_marked = true;
    log->changes[kept++] = *change;
  }
  log->count = kept;
  close_unmarked_files(log);
}

/*
 * Commits the journal and the writes to a file, which may be NULL, up to the change with this
 * number.
 */
void sync_file(Unsynced *log, DataFile *synced, long last_number) {
  FOR_EACH(DataFile, file, log->files) file->is_marked = file == synced;
  for (size_t i = log->count; i-- > 0;) {
    Change *change = &log->changes[i];
    if (change->number > last_number) continue;
    if (change->kind != WRITE && change->file) change->file->is_marked = true;
    change->is_durable = change->kind != WRITE || change->file->is_marked;
  }
  drop_durable_changes(log);
}

void sync_all(Unsynced *log, long last_number) {
  for (size_t i = 0; i < log->count; i++)
    log->changes[i].is_durable = log->changes[i].number <= last_number;
  drop_durable_changes(log);
}

/* Counts the bytes that a sync of the file has to write; with NULL, those of all files. */
long count_unsynced_bytes(const Unsynced *log, const DataFile *file) {
  long bytes = 0;
  for (size_t i = 0; i < log->count; i++)
    if (!file || log->changes[i].file == file) bytes += log->changes[i].length;
  return bytes;
}

static void add_change(Unsynced *log, Change change) {
  if (!log->changes) log->changes = resize(NULL, MAX_CHANGES * sizeof change);
  change.number = ++log->last_number;
  change.time = now();
  log->changes[log->count++] = change;
  log->old_bytes += change.old.size;
  while (log->count == MAX_CHANGES || log->old_bytes > MAX_OLD_BYTES || log->file_count > MAX_FILES)
    sync_all(log, log->changes[log->count / 2].number);
}

/* Records a change that is about to replace the bytes from `change.offset` to `end`. */
static void add_content_change(Unsynced *log, int fd, Change change, long end) {
  change.file = keep_file(log, fd);
  change.old_size = lseek(change.file->fd, 0, SEEK_END);
  long size = later(0, earlier(end, change.old_size) - change.offset);
  if (size > MAX_OLD_BYTES) return sync_all(log, log->last_number);
  change.old = (Bytes){resize(NULL, size), size};
  if (pread(change.file->fd, change.old.data, size, change.offset) != size)
    fail("cannot read a data file");
  add_change(log, change);
}

/* Call these two before the change. If it then fails, its undoing changes nothing. */
void record_write(Unsynced *log, int fd, long offset, long length) {
  Change change = {.kind = WRITE, .offset = offset, .length = length};
  add_content_change(log, fd, change, offset + length);
}

void record_truncate(Unsynced *log, int fd, long size) {
  add_content_change(log, fd, (Change){.kind = TRUNCATE, .offset = size}, LONG_MAX);
}

/* Call these three after the change. */
void record_create(Unsynced *log, const char *path) {
  add_change(log, (Change){.kind = CREATE, .path = strdup(path)});
}

void record_unlink(Unsynced *log, const char *path, int removed) {
  add_change(log,
             (Change){.kind = UNLINK, .path = strdup(path), .removed = keep_file(log, removed)});
}

/* `removed` is the file that had the new name, or -1. */
void record_rename(Unsynced *log, const char *from, const char *to, int moved, int removed) {
  Change change = {.kind = RENAME, .path = strdup(to), .from = strdup(from)};
  if (removed >= 0) {
    change.file = keep_file(log, moved);
    change.removed = keep_file(log, removed);
  }
  add_change(log, change);
}
