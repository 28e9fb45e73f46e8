/*
 * Remembers which saved content each file had at the last save or restore. A file whose time of
 * change is still the same needs no copy: snapshots share its content, and a restore skips it.
 */
#include "snapshot/snapshot.h"

typedef struct {
  dev_t device;
  ino_t inode;
  struct timespec changed;
  Region content;
} Known;

typedef struct {
  Pool *pool;
  LIST(Known) files;
} Contents;

/* The files of the last pass, sorted, and those of the pass that is under way. */
static LASTING Contents known, noted;
static LASTING long latest_change;

static int compare_files(const void *first, const void *second) {
  const Known *a = first, *b = second;
  if (a->inode != b->inode) return a->inode < b->inode ? -1 : 1;
  return (a->device > b->device) - (a->device < b->device);
}

static Known *find_known(const struct stat *status) {
  Known key = {status->st_dev, status->st_ino};
  if (known.files.count == 0) return NULL;
  return bsearch(&key, known.files.items, known.files.count, sizeof key, compare_files);
}

/* Returns NULL if the file may have changed. */
const Region *find_content(const struct stat *status) {
  const Known *file = find_known(status);
  bool is_same = file && !memcmp(&file->changed, &status->st_ctim, sizeof file->changed);
  return is_same ? &file->content : NULL;
}

static long to_ns(struct timespec time) { return time.tv_sec * SECOND + time.tv_nsec; }

void note_content(const struct stat *status, Region content) {
  Pool *other = pool;
  pool = noted.pool;
  *ADD(noted.files) = (Known){status->st_dev, status->st_ino, status->st_ctim, content};
  noted.pool = pool;
  pool = other;
  latest_change = later(latest_change, to_ns(status->st_ctim));
}

void forget_contents(void) {
  free_pool(known.pool);
  known = (Contents){0};
}

/* Ends a pass over all files. */
void end_contents(void) {
  forget_contents();
  known = noted;
  noted = (Contents){0};
  if (known.files.count > 0)
    qsort(known.files.items, known.files.count, sizeof(Known), compare_files);
}

/* Call this for a file that is mapped as shared, because a store does not change its times. */
void doubt_content(int fd) {
  struct stat status;
  Known *file = fstat(fd, &status) ? NULL : find_known(&status);
  if (file) file->changed = (struct timespec){0};
}

/* Call this before a thread maps a file as shared. */
void doubt_mapped_content(const Thread *thread) {
  if (known.files.count == 0) return;
  int copy = borrow(thread->process, argument(thread, 4));
  doubt_content(copy);
  close(copy);
}

/* The times of files advance in ticks. A change in the same tick would go unnoticed. */
void await_later_times(void) {
  for (struct timespec time; !clock_gettime(CLOCK_REALTIME_COARSE, &time); usleep(500)) {
    long ahead = latest_change - to_ns(time);
    if (ahead < 0) break;
    /* The host's clock was set back. */
    if (ahead > SECOND) {
      forget_contents();
      break;
    }
  }
  latest_change = 0;
}
