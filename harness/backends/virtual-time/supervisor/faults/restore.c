/*
 * Undoes the changes of names after a power failure. Each name gets back the file that it had
 * before its first lost change. All calls here take a folder's descriptor and a single name, and
 * follow no link, so a node cannot lead them out of its data folder.
 */
#include "faults/faults.h"
#include <dirent.h>
#include <sys/sendfile.h>

typedef struct {
  const Entry *entry;
  char aside[40]; /* where the file that had the name waits, in the same folder */
  bool is_done;
} Repair;

static bool has_name(const DataFile *file, int folder, const char *name) {
  struct stat status;
  return file && !fstatat(folder, name, &status, AT_SYMLINK_NOFOLLOW) &&
         status.st_dev == file->device && status.st_ino == file->inode;
}

static bool was_changed_before(const Unsynced *log, const Entry *entry) {
  for (size_t i = 0; i < log->count && log->changes[i].number <= entry->previous; i++)
    if (log->changes[i].number == entry->previous) return true;
  return false;
}

static size_t list_repairs(const Unsynced *log, Repair *repairs) {
  size_t count = 0;
  for (const Change *change = log->changes; change < log->changes + log->count; change++)
    for (const Entry *entry = change->entries; entry < change->entries + 2; entry++) {
      if (!entry->folder || was_changed_before(log, entry)) continue;
      if (has_name(entry->before, entry->folder->fd, entry->name)) continue;
      repairs[count] = (Repair){entry, .is_done = !entry->before};
      sprintf(repairs[count].aside, ".schism-lost-%zu", count);
      count++;
    }
  return count;
}

static bool copy_content(const DataFile *file, int folder, const char *name) {
  struct stat status;
  int copy = openat(folder, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (copy < 0) return false;
  if (fstat(file->fd, &status) || fchmod(copy, status.st_mode) || ftruncate(copy, status.st_size))
    fail("cannot restore %s", name);
  for (off_t at = 0; (at = lseek(file->fd, at, SEEK_DATA)) >= 0;) {
    long size = lseek(file->fd, at, SEEK_HOLE) - at;
    lseek(copy, at, SEEK_SET);
    if (TEMP_FAILURE_RETRY(sendfile(copy, file->fd, &at, size)) <= 0)
      fail("cannot restore %s", name);
  }
  close(copy);
  return true;
}

/* A file without a name cannot get one again, so a copy takes its place. */
static bool create_again(DataFile *file, int folder, const char *name) {
  char target[PATH_MAX] = "";
  if (S_ISREG(file->mode)) return copy_content(file, folder, name);
  if (S_ISLNK(file->mode))
    return readlinkat(file->fd, "", target, sizeof target - 1) > 0 &&
           !symlinkat(target, folder, name);
  if (!S_ISDIR(file->mode)) return !mknodat(folder, name, file->mode, 0);
  if (mkdirat(folder, name, file->mode)) return false;
  close(file->fd);
  file->fd = openat(folder, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
  return true;
}

/* Fails while the folder is missing, or inside the one that should move into it. */
static bool give_name_back(const Entry *entry, const Repair *repairs, size_t count) {
  for (const Repair *other = repairs; other < repairs + count; other++) {
    int from = other->entry->folder->fd, to = entry->folder->fd;
    if (!has_name(entry->before, from, other->aside)) continue;
    return S_ISDIR(entry->before->mode) ? !renameat(from, other->aside, to, entry->name)
                                        : !linkat(from, other->aside, to, entry->name, 0);
  }
  return create_again(entry->before, entry->folder->fd, entry->name);
}

/* Returns whether it has succeeded. It never enters a mount, which may hold files of the host. */
bool remove_recursively(int parent, const char *name) {
  if (!unlinkat(parent, name, 0)) return true;
  if (errno != EISDIR) return false;
  DIR *folder = fdopendir(open_subfolder(parent, name));
  for (struct dirent *entry; folder && (entry = readdir(folder));)
    if (strcmp(entry->d_name, ".") && strcmp(entry->d_name, ".."))
      remove_recursively(dirfd(folder), entry->d_name);
  if (folder) closedir(folder);
  return !unlinkat(parent, name, AT_REMOVEDIR);
}

/* Undoes all changes of names in the log. What is in a folder that loses its name is lost with it.
 */
void restore_names(Unsynced *log) {
  Repair *repairs = resize(NULL, 2 * log->count * sizeof *repairs);
  size_t count = list_repairs(log, repairs);
  for (const Repair *repair = repairs; repair < repairs + count; repair++) {
    int folder = repair->entry->folder->fd;
    renameat(folder, repair->entry->name, folder, repair->aside);
  }
  for (bool has_progress = true; has_progress;) {
    has_progress = false;
    for (Repair *repair = repairs; repair < repairs + count; repair++)
      if (!repair->is_done)
        has_progress |= repair->is_done = give_name_back(repair->entry, repairs, count);
  }
  for (const Repair *repair = repairs; repair < repairs + count; repair++)
    remove_recursively(repair->entry->folder->fd, repair->aside);
  free(repairs);
}
