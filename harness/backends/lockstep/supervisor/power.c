/*
 * Power failures. Half of them lose every unsynced change. The others keep a random prefix of the
 * journal and of each file's writes, and may tear the first lost write of a file at a sector
 * boundary. A synced change is not in the log, so it survives.
 */
#include "faults.h"
#include <linux/openat2.h>
#include <sys/sendfile.h>

#define SECTOR 512
/* Linux writes a change back after this time even without a sync. */
#define WRITE_BACK_TIME (30 * SECOND)

static void write_back_old_changes(Unsynced *log) {
  for (size_t i = 0; i < log->count; i++)
    log->changes[i].is_durable = log->changes[i].time + WRITE_BACK_TIME <= now();
  drop_durable_changes(log);
}

/* Draws the number of a change in the log, or the number before the first. */
static long draw_number(const Unsynced *log, uint64_t *random) {
  size_t count = next_random(random) % (log->count + 1);
  return count == 0 ? 0 : log->changes[count - 1].number;
}

/* Shortens a write to its last sectors, so that the first ones survive its undoing. */
static void tear(Unsynced *log, Change *write, uint64_t *random) {
  long first = write->offset / SECTOR + 1, last = (write->offset + write->length - 1) / SECTOR;
  if (first > last) return;
  long cut = (first + next_random(random) % (last - first + 1)) * SECTOR;
  size_t kept = earlier(cut - write->offset, write->old.size);
  write->old.size -= kept;
  log->old_bytes -= kept;
  memmove(write->old.data, write->old.data + kept, write->old.size);
  write->offset = cut;
  write->old_size = later(write->old_size, cut);
}

static void keep_some_changes(Unsynced *log, uint64_t *random) {
  sync_file(log, NULL, draw_number(log, random));
  /* A marked file has lost a change, and so loses all later ones. */
  FOR_EACH(DataFile, file, log->files) {
    file->last_kept = draw_number(log, random);
    file->is_marked = false;
  }
  for (size_t i = 0; i < log->count; i++) {
    Change *change = &log->changes[i];
    if (change->kind > TRUNCATE || change->file->is_marked) continue;
    change->is_durable = change->kind == WRITE && change->number <= change->file->last_kept;
    change->file->is_marked = !change->is_durable;
    if (change->kind == WRITE && !change->is_durable) tear(log, change, random);
  }
  drop_durable_changes(log);
}

/* Returns by how many bytes the file has become shorter. */
static long undo_content(const Change *change) {
  int fd = reopen(change->file->fd, O_WRONLY);
  long size = lseek(fd, 0, SEEK_END);
  long old_size = change->kind == WRITE ? earlier(size, change->old_size) : change->old_size;
  if (fd < 0 || pwrite(fd, change->old.data, change->old.size, change->offset) < 0 ||
      ftruncate(fd, old_size))
    fail("cannot undo a write");
  close(fd);
  return size - old_size;
}

/* A file without a name cannot get one again, so a copy takes its place. */
static void restore_file(const DataFile *file, const char *path) {
  struct stat status;
  int copy = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (copy < 0 || fstat(file->fd, &status) || fchown(copy, status.st_uid, status.st_gid) ||
      fchmod(copy, status.st_mode))
    fail("cannot restore %s", path);
  for (off_t offset = 0; offset < status.st_size;)
    if (TEMP_FAILURE_RETRY(sendfile(copy, file->fd, &offset, status.st_size)) <= 0)
      fail("cannot restore %s", path);
  close(copy);
}

static void undo_name(const Change *change) {
  if (change->kind == RENAME && rename(change->path, change->from))
    fail("cannot undo the rename of %s", change->from);
  /*
   * After an unlink, something that the log does not know may have taken the name, such as a
   * socket.
   */
  if (change->kind != RENAME) unlink(change->path);
  if (change->removed) restore_file(change->removed, change->path);
}

static Loss undo_all(Unsynced *log) {
  Loss loss = {0};
  FOR_EACH(DataFile, file, log->files) file->is_marked = false;
  /* Contents come first, because restoring a name copies the content. */
  for (size_t i = log->count; i-- > 0;) {
    Change *change = &log->changes[i];
    if (change->kind > TRUNCATE) continue;
    loss.bytes += undo_content(change);
    loss.files += !change->file->is_marked;
    change->file->is_marked = true;
  }
  for (size_t i = log->count; i-- > 0;)
    if (log->changes[i].kind > TRUNCATE) undo_name(&log->changes[i]);
  sync_all(log, log->last_number);
  loss.bytes = later(loss.bytes, 0);
  return loss;
}

/* No process may have the files open. */
Loss cut_power(Unsynced *log, uint64_t seed) {
  write_back_old_changes(log);
  if (next_random(&seed) % 2) keep_some_changes(log, &seed);
  return undo_all(log);
}

/*
 * Writes two bytes to a file without a name, syncs only the first, and looks which of them survive
 * a power failure.
 */
void test_power_failure(const char *folder, bool *has_lost_unsynced, bool *has_kept_synced) {
  Unsynced log = {0};
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/.schism-power-test", folder);
  /*
   * Behind a link, `is_on_disk` would recognize no file, so the test must fail. The link might also
   * lead to the host.
   */
  struct open_how how = {O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600, RESOLVE_NO_SYMLINKS};
  int fd = syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof how);
  if (fd < 0) return;
  unlink(path);
  for (long offset = 0; offset < 2; offset++) {
    record_write(&log, fd, offset, 1);
    if (write(fd, "x", 1) != 1) fail("cannot write to %s", folder);
    if (offset == 0) sync_file(&log, log.files, log.last_number);
  }
  undo_all(&log);
  *has_lost_unsynced = lseek(fd, 0, SEEK_END) < 2;
  *has_kept_synced = lseek(fd, 0, SEEK_END) > 0;
  free(log.changes);
  close(fd);
}
