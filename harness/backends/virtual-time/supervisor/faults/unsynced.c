/*
 * The changes to a data folder that have not reached the disk. The kernel applies each change at
 * once. This log keeps what is needed to undo it in a power failure (power.c), until a sync makes
 * it durable. The rules follow Pillai et al., "All File Systems Are Not Created Equal" (2014).
 *
 * POSIX promises little:
 * - The content and the size of a file become durable with a sync of that file.
 * - A name becomes durable with a sync of its folder. A rename is atomic.
 *
 * ext4 promises more:
 * - Names and explicit sizes form one journal. Any sync commits the whole journal.
 * - A rename over another file also makes the content durable (`auto_da_alloc`).
 *
 * Writing back early is always allowed. So the log does that with whatever it cannot undo, and when
 * it grows too large.
 */
#include "faults/faults.h"

#define MAX_CHANGES 16384
#define MAX_OLD_BYTES (64L << 20)
#define MAX_FILES 1000
/* Linux writes a change back after this time even without a sync. */
#define WRITE_BACK_TIME (30 * SECOND)

static DataFile *find_by_status(Unsynced *log, const struct stat *status) {
  FOR_EACH(DataFile, known, log->files)
    if (known->device == status->st_dev && known->inode == status->st_ino) return known;
  return NULL;
}

/* Returns NULL if the file has no unsynced changes, and is not mapped. */
DataFile *find_data_file(Unsynced *log, int fd) {
  struct stat status;
  return fstat(fd, &status) ? NULL : find_by_status(log, &status);
}

/* The result is valid until the log next drops changes, unless a change refers to it. */
DataFile *keep_file(Unsynced *log, int fd) {
  struct stat status;
  if (fstat(fd, &status)) fail("cannot inspect a data file");
  DataFile *file = find_by_status(log, &status);
  if (file) return file;
  file = resize(NULL, sizeof *file);
  int own = S_ISREG(status.st_mode) ? reopen(fd, O_RDONLY) : fcntl(fd, F_DUPFD_CLOEXEC, 0);
  if (own < 0) fail("cannot open a data file");
  *file = (DataFile){log->files, own, status.st_dev, status.st_ino, status.st_mode, .shadow = -1};
  log->file_count++;
  return log->files = file;
}

static void close_unused_files(Unsynced *log) {
  FOR_EACH(DataFile, file, log->files) file->is_marked = file->shadow >= 0;
  for (Change *change = log->changes; change < log->changes + log->count; change++) {
    const Entry *a = change->entries, *b = a + 1;
    DataFile *used[] = {change->file, a->folder, a->before, a->after,
                        b->folder,    b->before, b->after};
    for (size_t i = 0; i < LENGTH(used); i++)
      if (used[i]) used[i]->is_marked = true;
  }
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

static int compare_numbers(const void *number, const void *change) {
  long difference = *(const long *)number - ((const Change *)change)->number;
  return (difference > 0) - (difference < 0);
}

static bool names_folder(const Change *change) {
  const DataFile *file = change->entries[0].before ?: change->entries[0].after;
  return file && S_ISDIR(file->mode);
}

/*
 * A durable name needs the earlier changes of that name, and a removed folder those of all its
 * names. A move to another folder needs the earlier changes of folders. Otherwise a synced file
 * could vanish with a folder.
 */
void mark_required_names(Unsynced *log) {
  bool needs_folders = false;
  FOR_EACH(DataFile, file, log->files) file->is_marked = false;
  for (size_t i = log->count; i-- > 0;) {
    Change *change = &log->changes[i];
    if (change->kind != NAMING) continue;
    const Entry *first = change->entries, *last = first + (first[1].folder != NULL);
    change->is_durable |= (needs_folders && names_folder(change)) || first->folder->is_marked ||
                          last->folder->is_marked;
    if (!change->is_durable) continue;
    for (const Entry *entry = first; entry <= last; entry++) {
      Change *previous =
          bsearch(&entry->previous, log->changes, i, sizeof *change, compare_numbers);
      if (previous) previous->is_durable = true;
    }
    if (last->before) last->before->is_marked = true;
    needs_folders |= first->folder != last->folder;
  }
}

/* After a durable resize, undoing an earlier write must keep the size, and what was cut off. */
static void settle_sizes(Unsynced *log) {
  FOR_EACH(DataFile, file, log->files) file->size = LONG_MAX;
  for (size_t i = log->count; i-- > 0;) {
    Change *change = &log->changes[i];
    if (change->kind == NAMING) continue;
    long *size = &change->file->size;
    if (change->kind == RESIZE && change->is_durable) *size = earlier(*size, change->offset);
    if (change->kind != WRITE || *size == LONG_MAX) continue;
    change->old_size = KEEPS_SIZE;
    change->length = earlier(change->length, *size - change->offset);
    change->is_durable |= change->length <= 0;
  }
}

/* Removes the changes that are marked as durable, and those that they depend on. */
void drop_durable_changes(Unsynced *log) {
  mark_required_names(log);
  settle_sizes(log);
  size_t kept = 0;
  for (Change *change = log->changes; change < log->changes + log->count; change++) {
    if (!change->is_durable) log->changes[kept++] = *change;
    else {
      log->old_bytes -= change->old.size;
      free(change->old.data);
      free(change->entries[0].name);
      free(change->entries[1].name);
    }
  }
  log->count = kept;
  close_unused_files(log);
}

/* Marks what any sync makes durable on ext4. */
static void commit_journal(Unsynced *log, long last_number) {
  FOR_EACH(DataFile, file, log->files) file->is_marked = false;
  for (size_t i = log->count; i-- > 0 && log->rules == EXT4;) {
    Change *change = &log->changes[i];
    const Entry *target = &change->entries[1];
    if (change->number > last_number) continue;
    if (target->before && target->after) target->after->is_marked = true;
    change->is_durable |= change->kind != WRITE || change->file->is_marked;
  }
}

/* Syncs a file or a folder, which may be NULL, up to the change with this number. */
void sync_file(Unsynced *log, DataFile *file, long last_number) {
  for (Change *change = log->changes; file && change < log->changes + log->count; change++)
    change->is_durable |= change->number <= last_number &&
                          (change->file == file || change->entries[0].folder == file ||
                           change->entries[1].folder == file);
  commit_journal(log, last_number);
  drop_durable_changes(log);
}

/* Syncs the size of a file, which may be NULL, and the pages that hold some of its bytes. */
void sync_range(Unsynced *log, DataFile *file, long start, long end, long last_number) {
  for (Change *change = log->changes; file && change < log->changes + log->count; change++) {
    if (change->file != file || change->number > last_number) continue;
    long page = change->offset / PAGE;
    change->is_durable =
        change->kind == RESIZE || (page >= start / PAGE && page <= (end - 1) / PAGE);
    change->old_size = KEEPS_SIZE;
  }
  commit_journal(log, last_number);
  drop_durable_changes(log);
}

void sync_all(Unsynced *log, long last_number) {
  for (size_t i = 0; i < log->count; i++)
    log->changes[i].is_durable = log->changes[i].number <= last_number;
  drop_durable_changes(log);
}

bool is_written_back(const Change *change) { return change->time + WRITE_BACK_TIME <= now(); }

void write_back_old_changes(Unsynced *log) {
  for (size_t i = 0; i < log->count; i++)
    log->changes[i].is_durable = is_written_back(&log->changes[i]);
  drop_durable_changes(log);
}

/* Counts the bytes that a sync of the file has to write; with NULL, those of all files. */
long count_unsynced_bytes(const Unsynced *log, const DataFile *file) {
  long bytes = 0;
  for (size_t i = 0; i < log->count; i++)
    if (!file || log->changes[i].file == file) bytes += log->changes[i].length;
  return bytes;
}

/* The newest change always stays, so that its files stay valid for the caller. */
static void add_change(Unsynced *log, Change change) {
  if (!log->changes) log->changes = resize(NULL, MAX_CHANGES * sizeof change);
  change.number = ++log->last_number;
  change.time = now();
  capture_change(log, &change);
  log->changes[log->count++] = change;
  log->old_bytes += change.old.size;
  while (log->count > 1 && (log->count == MAX_CHANGES || log->old_bytes > MAX_OLD_BYTES ||
                            log->file_count > MAX_FILES))
    sync_all(log, log->changes[(log->count - 1) / 2].number);
}

/* Takes over `write.old`. */
void record_page(Unsynced *log, Change write) {
  write.kind = WRITE;
  add_change(log, write);
}

static Bytes read_old_bytes(const DataFile *file, long start, long end) {
  long size = later(0, end - start);
  Bytes old = {resize(NULL, size), size};
  if (size > 0 && pread(file->fd, old.data, size, start) != size) fail("cannot read a data file");
  return old;
}

/* Call these two before the change. If it then fails, its undoing changes nothing. */
void record_write(Unsynced *log, int fd, long offset, long length) {
  DataFile *file = keep_file(log, fd);
  long size = lseek(file->fd, 0, SEEK_END), end = offset + length;
  record_stores(log, file, offset, end);
  for (long start = offset, stop; start < end; start = stop) {
    stop = earlier(end, (start / PAGE + 1) * PAGE);
    long old_size = stop <= size ? KEEPS_SIZE : start == offset ? size : later(size, start);
    record_page(log, (Change){.file = file,
                              .offset = start,
                              .length = stop - start,
                              .old_size = old_size,
                              .old = read_old_bytes(file, start, earlier(stop, size))});
  }
  file->stale_start = offset;
  file->stale_end = end;
}

void record_resize(Unsynced *log, int fd, long size) {
  DataFile *file = keep_file(log, fd);
  long old_size = lseek(file->fd, 0, SEEK_END);
  record_stores(log, file, size, old_size);
  if (file->shadow >= 0 && size < old_size && ftruncate(file->shadow, size))
    fail("cannot truncate a copy of a mapped file");
  /* A file that was allocated in advance ends with a long hole. */
  long end = size;
  for (long data; (data = lseek(file->fd, end, SEEK_DATA)) >= 0;)
    end = lseek(file->fd, data, SEEK_HOLE);
  if (end - size > MAX_OLD_BYTES) return sync_file(log, file, log->last_number);
  add_change(log, (Change){.kind = RESIZE,
                           .file = file,
                           .offset = size,
                           .old_size = old_size,
                           .old = read_old_bytes(file, size, end)});
}

static long find_last_change(const Unsynced *log, const Entry *entry) {
  for (size_t i = log->count; i-- > 0;)
    for (const Entry *other = log->changes[i].entries; other < log->changes[i].entries + 2; other++)
      if (other->folder == entry->folder && !strcmp(other->name, entry->name))
        return log->changes[i].number;
  return 0;
}

/* Call this after the change. `second` is the new name of a rename, and otherwise empty. */
void record_naming(Unsynced *log, Entry first, Entry second) {
  Change change = {.kind = NAMING, .entries = {first, second}};
  for (Entry *entry = change.entries; entry < change.entries + 2 && entry->folder; entry++) {
    entry->name = copy_text(entry->name);
    entry->previous = find_last_change(log, entry);
  }
  add_change(log, change);
}
