/* Where snapshots keep their data: descriptions in pools, and pages and contents in the store. */
#include "snapshot/snapshot.h"
#include <sys/sendfile.h>

#define CHUNK_SIZE (1L << 20)
/* A restore needs the lower numbers for the supervisor's descriptors. */
#define STORE_FD 8191

struct Pool {
  Pool *next;
  size_t size, used;
  _Alignas(16) char data[];
};

LASTING Pool *pool;
LASTING int store = -1;
static LASTING long store_end;

/* Returns zeros. */
void *allot(size_t wanted) {
  size_t size = (wanted + RED_ZONE + 15) & -16UL;
  if (!pool || pool->used + size > pool->size) {
    size_t capacity = later(size, CHUNK_SIZE);
    Pool *chunk = mmap(NULL, sizeof *chunk + capacity, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (chunk == MAP_FAILED) fail("cannot allocate %zu bytes", capacity);
    *chunk = (Pool){pool, capacity};
    pool = chunk;
  }
  char *start = pool->data + pool->used;
  pool->used += size;
  POISON(start + wanted, size - wanted);
  return start;
}

char *allot_text(const char *text) { return strcpy(allot(strlen(text) + 1), text); }

/* Makes room for one more item. The capacity of a list is the next power of two. */
void *extend(void *items, size_t *count, size_t size) {
  size_t old = (*count)++;
  if (old == 0) return allot(size);
  return old & (old - 1) ? items : memcpy(allot(2 * old * size), items, old * size);
}

void free_pool(Pool *chunks) {
  for (Pool *next; chunks; chunks = next) {
    next = chunks->next;
    UNPOISON(chunks->data, chunks->size);
    munmap(chunks, sizeof *chunks + chunks->size);
  }
}

bool open_store(void) {
  if (store >= 0) return true;
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  int fd = memfd_create(STORE_NAME, MFD_CLOEXEC);
  store = fcntl(fd, F_DUPFD_CLOEXEC, (int)earlier(STORE_FD, files.rlim_cur - 1));
  close(fd);
  return store >= 0;
}

/* Makes a region part of the snapshot that is being saved. Snapshots may share one. */
void keep_region(Region region) {
  if (region.size > 0 && !snapshot->is_complete) *ADD(snapshot->regions) = region;
}

static long round_to_pages(long size) { return (size + PAGE - 1) & -PAGE; }

/* Returns a region of zeros, which takes no memory yet. */
Region reserve_region(long size) {
  Region region = {store_end, size};
  /* A hole after each region ends the search for the end of its data. */
  store_end += round_to_pages(size) + PAGE;
  if (ftruncate(store, store_end)) fail("cannot extend the store of snapshots");
  keep_region(region);
  return region;
}

static void punch_hole(int fd, long start, long end) {
  int mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
  if (end > start && TEMP_FAILURE_RETRY(fallocate(fd, mode, start, end - start)))
    fail("cannot free a part of a file");
}

void free_region(Region region) {
  punch_hole(store, region.offset, region.offset + round_to_pages(region.size));
}

/* Looks at one page at most. */
bool is_zero(const char *data, long size) {
  static const char zeros[PAGE];
  return !memcmp(data, zeros, earlier(size, PAGE));
}

/* Writes into a new region, and leaves out the pages of zeros. */
void save_bytes(long offset, const char *data, long size) {
  for (long start = 0, end; start < size; start = end + PAGE) {
    for (end = start; end < size && !is_zero(data + end, size - end);) end += PAGE;
    long length = earlier(end, size) - start;
    if (length > 0 && pwrite(store, data + start, length, offset + start) != length)
      fail("cannot write to the store of snapshots");
  }
}

/* Finds the next stretch of data in a file, from `*start` on and before `limit`. */
static bool find_data(int fd, long *start, long *end, long limit) {
  long found = lseek(fd, *start, SEEK_DATA);
  *start = found < 0 ? limit : earlier(found, limit);
  *end = *start < limit ? earlier(lseek(fd, *start, SEEK_HOLE), limit) : limit;
  return *start < limit;
}

/* Pages that are zero already stay untouched, so they take no memory. */
void load_bytes(Region region, char *data) {
  long limit = region.offset + region.size;
  for (long at = region.offset, start, end; at < limit; at = end) {
    start = at;
    find_data(store, &start, &end, limit);
    for (; at < start; at += PAGE) {
      char *page = data + (at - region.offset);
      if (!is_zero(page, start - at)) memset(page, 0, earlier(PAGE, start - at));
    }
    if (pread(store, data + (start - region.offset), end - start, start) != end - start)
      fail("cannot read the store of snapshots");
  }
}

static void copy_range(int from, long start, long end, int to, long offset) {
  lseek(to, offset, SEEK_SET);
  while (start < end)
    if (TEMP_FAILURE_RETRY(sendfile(to, from, &start, end - start)) <= 0)
      fail("cannot copy a file");
}

/* Copies a file with its holes. It changes the position of the descriptor. */
Region save_content(int fd) {
  Region content = reserve_region(lseek(fd, 0, SEEK_END));
  for (long start = 0, end; find_data(fd, &start, &end, content.size); start = end)
    copy_range(fd, start, end, store, content.offset + start);
  return content;
}

/* Moves the content into a larger region. */
Region grow_region(Region old, long size) {
  Region grown = reserve_region(size);
  long limit = old.offset + old.size;
  for (long start = old.offset, end; find_data(store, &start, &end, limit); start = end)
    copy_range(store, start, end, store, grown.offset + start - old.offset);
  free_region(old);
  return grown;
}

/* Overwriting a file is faster than emptying it first. */
void restore_content(int fd, Region content) {
  if (ftruncate(fd, content.size)) fail("cannot restore the size of a file");
  long limit = content.offset + content.size;
  for (long at = content.offset, start, end; at < limit; at = end) {
    start = at;
    find_data(store, &start, &end, limit);
    if (start > at) punch_hole(fd, at - content.offset, round_to_pages(start - content.offset));
    copy_range(store, start, end, fd, start - content.offset);
  }
}
