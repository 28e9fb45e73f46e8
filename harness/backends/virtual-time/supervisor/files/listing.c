/*
 * Listings of folders. Their order depends on the host's file system, so the supervisor sorts each
 * batch by name. A batch holds about a thousand names. `seekdir` to a place inside a batch goes by
 * the kernel's order.
 */
#include "files/files.h"
#include <dirent.h>
#include <stddef.h>

static int compare_names(const void *first, const void *second) {
  const struct dirent64 *const *a = first, *const *b = second;
  return strcmp((*a)->d_name, (*b)->d_name);
}

/* The batch comes from the node's memory, where the node may have changed it. */
static bool is_well_formed(const char *batch, size_t size) {
  const size_t name = offsetof(struct dirent64, d_name);
  for (size_t at = 0, length; at < size; at += length) {
    length = ((const struct dirent64 *)(batch + at))->d_reclen;
    if (size - at <= name || length <= name || length > size - at || length % sizeof(long) != 0 ||
        !memchr(batch + at + name, 0, length - name))
      return false;
  }
  return true;
}

static void edit_batch(const Thread *thread, dev_t device, char *batch, size_t size) {
  struct dirent64 **entries = resize(NULL, size);
  size_t count = 0;
  for (size_t at = 0; at < size; at += entries[count++]->d_reclen)
    entries[count] = (struct dirent64 *)(batch + at);
  off_t end = entries[count - 1]->d_off;
  qsort(entries, count, sizeof *entries, compare_names);
  entries[count - 1]->d_off = end;

  Bytes sorted = {0};
  for (size_t i = 0; i < count; i++) {
    entries[i]->d_ino = find_shown_inode(device, entries[i]->d_ino);
    append(&sorted, entries[i], entries[i]->d_reclen);
  }
  poke(thread, argument(thread, 1), sorted.data, sorted.size);
  free(sorted.data);
  free(entries);
}

void handle_getdents(Thread *thread) {
  long size = run_call(thread, thread->registers);
  if (size <= 0) return;
  struct stat folder;
  int copy = borrow(thread->process, argument(thread, 0));
  /* The last entry is shorter than the structure. */
  char *batch = resize(NULL, size + sizeof(struct dirent64));
  if (!fstat(copy, &folder) && peek(thread, argument(thread, 1), batch, size) &&
      is_well_formed(batch, size))
    edit_batch(thread, folder.st_dev, batch, size);
  free(batch);
  close(copy);
}
