/*
 * Power failures. A third of them lose every unsynced change. In the others, each page or each
 * sector goes back to one of its earlier contents, whatever happens to its neighbours. A synced
 * change is not in the log, so it survives. crash-states.c has the failures that a plan chooses.
 */
#include "faults/faults.h"

/* How one power failure treats the content of files. */
typedef struct {
  long unit; /* the bytes that survive together; 0 if nothing survives */
  long first_number, last_number;
} Failure;

/* Draws the number of a change in the log, or the number before the first. */
static long draw_number(const Unsynced *log, uint64_t *random) {
  size_t count = next_random(random) % (log->count + 1);
  return count == 0 ? 0 : log->changes[count - 1].number;
}

/* ext4 keeps a prefix of its journal. POSIX allows any names, and any earlier size of each file. */
static void keep_some_metadata(Unsynced *log, uint64_t *random) {
  FOR_EACH(DataFile, file, log->files) {
    file->last_kept = draw_number(log, random);
    file->seed = next_random(random);
  }
  if (log->rules == EXT4) return sync_file(log, NULL, draw_number(log, random));
  for (Change *change = log->changes; change < log->changes + log->count; change++)
    change->is_durable = change->kind == NAMING
                             ? next_random(random) % 2
                             : change->kind == RESIZE && change->number <= change->file->last_kept;
  drop_durable_changes(log);
}

/* How a file was being written back. A log that is torn at its end is the most common damage. */
typedef enum { ANY_ORDER, START_IN_ORDER, IN_ORDER } Order;

/* Draws a boundary between two sectors of a write. Returns its start if it has only one. */
static long draw_tear(const Change *write) {
  long first = write->offset / SECTOR + 1, last = (write->offset + write->length - 1) / SECTOR;
  uint64_t state = write->file->seed;
  return first > last ? write->offset
                      : (first + (long)(next_random(&state) % (last - first + 1))) * SECTOR;
}

/* Whether the part of a write at this offset has reached the disk. */
static bool survives(Failure failure, const Change *write, long offset) {
  const DataFile *file = write->file;
  if (!failure.unit || write->number > file->first_lost) return false;
  Order order = file->seed % 3;
  if (order != ANY_ORDER && write->number <= file->last_kept) return true;
  if (order == IN_ORDER) return write->number == file->torn && offset < draw_tear(write);
  uint64_t state = file->seed + offset / failure.unit, fate = next_random(&state);
  if (fate % 3 < 2) return fate % 3;
  long span = failure.last_number - failure.first_number + 1;
  return write->number <= failure.first_number + (long)(next_random(&state) % span);
}

/* Writes the earlier content of some bytes back. Those that did not exist become zeros. */
static void put_back(int fd, const Change *change, long start, long end) {
  static const char zeros[PAGE];
  long old_end = later(start, earlier(end, change->offset + change->old.size));
  if ((old_end > start &&
       pwrite(fd, change->old.data + (start - change->offset), old_end - start, start) < 0) ||
      pwrite(fd, zeros, end - old_end, old_end) < 0)
    fail("cannot undo a write");
}

/* Returns whether any of it was lost. */
static bool undo_write(const Unsynced *log, Failure failure, int fd, const Change *write) {
  DataFile *file = write->file;
  long end = write->offset + write->length, first_lost = end;
  for (long start = write->offset, stop; start < end; start = stop) {
    stop = earlier(end, (start / SECTOR + 1) * SECTOR);
    if (survives(failure, write, start)) continue;
    put_back(fd, write, start, stop);
    if (stop > write->old_size) first_lost = earlier(first_lost, start);
    file->is_marked = true;
  }
  if (write->old_size == KEEPS_SIZE) return file->is_marked;
  /* ext4 writes appended bytes before the size that covers them. POSIX may leave a hole. */
  bool is_size_lost =
      log->rules == EXT4 ? first_lost < end : !failure.unit || write->number > file->last_kept;
  bool is_torn = log->rules == EXT4 && first_lost > write->offset;
  if (is_size_lost)
    file->size =
        earlier(file->size, is_torn ? later(first_lost, write->old_size) : write->old_size);
  return file->is_marked || is_size_lost;
}

/* Undoes the changes of one file, from the newest to the oldest. */
static void undo_content(const Unsynced *log, Failure failure, DataFile *file, Loss *loss) {
  int fd = reopen(file->fd, O_WRONLY);
  long size = file->size = lseek(fd, 0, SEEK_END);
  bool has_lost = file->is_marked = false;
  for (size_t i = log->count; i-- > 0;) {
    const Change *change = &log->changes[i];
    if (change->file != file) continue;
    if (change->kind == WRITE) has_lost |= undo_write(log, failure, fd, change);
    else {
      put_back(fd, change, change->offset, change->offset + change->old.size);
      file->size = change->old_size;
      has_lost = true;
    }
  }
  if (ftruncate(fd, file->size)) fail("cannot undo a write");
  close(fd);
  loss->files += has_lost;
  loss->bytes += later(0, size - file->size);
}

static Loss undo_changes(Unsynced *log, Failure failure) {
  FOR_EACH(DataFile, file, log->files) {
    file->first_lost = LONG_MAX;
    file->is_marked = false;
  }
  /* A file that loses a resize also loses all later writes. */
  for (size_t i = log->count; i-- > 0;) {
    const Change *change = &log->changes[i];
    if (change->file) change->file->is_marked = true;
    if (change->kind == RESIZE) change->file->first_lost = change->number;
    if (change->kind == WRITE && change->number > change->file->last_kept)
      change->file->torn = change->number;
  }
  Loss loss = {0};
  FOR_EACH(DataFile, file, log->files)
    if (file->is_marked) undo_content(log, failure, file, &loss);
  /* Names come last, because restoring one may copy the content. */
  restore_names(log);
  sync_all(log, log->last_number);
  return loss;
}

Loss lose_all_changes(Unsynced *log) { return undo_changes(log, (Failure){0}); }

/* No process may have the files open. */
Loss cut_power(Unsynced *log, uint64_t seed) {
  record_all_stores(log);
  forget_mappings(log);
  write_back_old_changes(log);
  if (log->count == 0 || next_random(&seed) % 3 == 0) return lose_all_changes(log);
  Failure failure = {next_random(&seed) % 4 ? SECTOR : PAGE, log->changes[0].number,
                     log->last_number};
  keep_some_metadata(log, &seed);
  return undo_changes(log, failure);
}

/*
 * Writes two bytes to a file without a name, syncs only the first, and looks which of them survive
 * a power failure.
 */
void test_power_failure(int folder, bool *has_lost_unsynced, bool *has_kept_synced) {
  Unsynced log = {0};
  int fd = openat(folder, ".", O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
  if (fd < 0) return;
  for (long offset = 0; offset < 2; offset++) {
    record_write(&log, fd, offset, 1);
    if (write(fd, "x", 1) != 1) fail("cannot write to a data folder");
    if (offset == 0) sync_file(&log, log.files, log.last_number);
  }
  lose_all_changes(&log);
  *has_lost_unsynced = lseek(fd, 0, SEEK_END) < 2;
  *has_kept_synced = lseek(fd, 0, SEEK_END) > 0;
  free(log.changes);
  close(fd);
}
