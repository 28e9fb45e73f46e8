/*
 * Stores into a mapped file make no system call. So the supervisor keeps a copy of the file, its
 * shadow. Before a sync or a power failure it compares the two, and records each page that differs
 * as a write.
 */
#include "faults/faults.h"
#include <sys/mman.h>
#include <sys/sysmacros.h>

#define MAX_SHADOW (256L << 20)
#define MAX_PREVIEW (8L << 20)
#define CHUNK (64 * PAGE)

static void write_shadow(const DataFile *file, const char *data, long size, long offset) {
  if (pwrite(file->shadow, data, size, offset) != size) fail("cannot copy a mapped file");
}

/* Brings a part of the shadow up to date, and records what has changed unless `log` is NULL. */
static void compare_chunk(Unsynced *log, DataFile *file, long offset, long wanted) {
  static char current[CHUNK], old[CHUNK];
  long size = pread(file->fd, current, wanted, offset);
  if (size <= 0) return;
  long known = later(0, pread(file->shadow, old, size, offset));
  memset(old + known, 0, size - known);
  for (long at = 0, length; at < size; at += length) {
    length = earlier(size - at, PAGE - (offset + at) % PAGE);
    if (!memcmp(current + at, old + at, length)) continue;
    write_shadow(file, current + at, length, offset + at);
    if (!log) continue;
    Change write = {.file = file, .offset = offset + at, .length = length, .old_size = KEEPS_SIZE};
    append(&write.old, old + at, length);
    record_page(log, write);
  }
}

static void compare(Unsynced *log, DataFile *file, long start, long end) {
  while (start < end && (start = lseek(file->fd, start, SEEK_DATA)) >= 0) {
    long stop = earlier(end, lseek(file->fd, start, SEEK_HOLE));
    for (; start < stop; start += CHUNK)
      compare_chunk(log, file, start, earlier(CHUNK, stop - start));
    start = stop;
  }
}

static bool is_too_large(const struct stat *status) { return status->st_blocks * 512 > MAX_SHADOW; }

/* Call this before a file is mapped for writing. Returns false if it is too large. */
bool follow_mapping(Unsynced *log, int fd) {
  struct stat status;
  if (fstat(fd, &status) || is_too_large(&status)) return false;
  DataFile *file = keep_file(log, fd);
  if (file->shadow >= 0) return true;
  if ((file->shadow = memfd_create("shadow", MFD_CLOEXEC)) < 0) fail("cannot copy a mapped file");
  file->stale_end = 0;
  compare(NULL, file, 0, LONG_MAX);
  return true;
}

/* Records the stores into some bytes of a file, if it is mapped. */
void record_stores(Unsynced *log, DataFile *file, long start, long end) {
  if (!file || file->shadow < 0) return;
  for (; file->stale_start < file->stale_end; file->stale_start += CHUNK)
    compare_chunk(NULL, file, file->stale_start,
                  earlier(CHUNK, file->stale_end - file->stale_start));
  compare(log, file, start, end);
}

static void preview_chunk(Bytes *stores, DataFile *file, long offset) {
  static char current[CHUNK], old[CHUNK];
  long size = pread(file->fd, current, CHUNK, offset);
  if (size <= 0) return;
  long known = later(0, pread(file->shadow, old, size, offset));
  memset(old + known, 0, size - known);
  long from = later(0, file->stale_start - offset), to = earlier(size, file->stale_end - offset);
  if (from < to) memcpy(old + from, current + from, to - from);
  for (long at = 0; at < size; at += PAGE) {
    Change write = {.kind = WRITE, .file = file, .offset = offset + at, .old_size = KEEPS_SIZE};
    write.length = earlier(PAGE, size - at);
    if (memcmp(current + at, old + at, write.length)) append(stores, &write, sizeof write);
  }
}

/*
 * Returns the changes that `record_all_stores` would add, but records nothing. It runs often, so it
 * stops at the first large file.
 */
Bytes preview_stores(const Unsynced *log) {
  Bytes stores = {0};
  FOR_EACH(DataFile, file, log->files) {
    struct stat status;
    if (file->shadow < 0) continue;
    if (fstat(file->fd, &status) || status.st_blocks * 512 > MAX_PREVIEW) break;
    for (long at = 0; (at = lseek(file->fd, at, SEEK_DATA)) >= 0; at += CHUNK)
      preview_chunk(&stores, file, at);
  }
  return stores;
}

static void forget_mapping(DataFile *file) {
  close(file->shadow);
  file->shadow = -1;
}

void record_all_stores(Unsynced *log) {
  /* Recording may close other files, but never one that has a shadow. */
  FOR_EACH(DataFile, file, log->files) {
    struct stat status;
    if (file->shadow < 0) continue;
    record_stores(log, file, 0, LONG_MAX);
    if (fstat(file->fd, &status) || status.st_nlink == 0) forget_mapping(file);
  }
}

/* Call this when no process has the files open. */
void forget_mappings(Unsynced *log) {
  FOR_EACH(DataFile, file, log->files)
    if (file->shadow >= 0) forget_mapping(file);
}

static DataFile *find_mapped_file(Unsynced *log, dev_t device, ino_t inode) {
  FOR_EACH(DataFile, file, log->files)
    if (file->device == device && file->inode == inode) return file;
  return NULL;
}

/*
 * Serves `msync`. At its start, this records the stores into the range. When it is done, this makes
 * them durable.
 */
void sync_mapped_range(const Thread *thread, Unsynced *log, bool is_done) {
  char path[32], *line = NULL, access[5];
  snprintf(path, sizeof path, "/proc/%d/maps", thread->tid);
  FILE *maps = fopen(path, "re");
  unsigned long first = argument(thread, 0), last = first + argument(thread, 1);
  for (size_t capacity = 0; maps && getline(&line, &capacity, maps) > 0;) {
    unsigned long from, to, offset, inode;
    unsigned major, minor;
    if (sscanf(line, "%lx-%lx %4s %lx %x:%x %lu", &from, &to, access, &offset, &major, &minor,
               &inode) != 7 ||
        from >= last)
      break;
    if (to <= first || access[3] != 's') continue;
    DataFile *file = find_mapped_file(log, makedev(major, minor), inode);
    long start = offset + (first > from ? first - from : 0);
    long end = offset + (last < to ? last : to) - from;
    if (is_done) sync_range(log, file, start, end, thread->faults.last_change);
    else record_stores(log, file, start / PAGE * PAGE, (end + PAGE - 1) / PAGE * PAGE);
  }
  free(line);
  if (maps) fclose(maps);
}
