/*
 * The calls that create, truncate, rename and remove the files of a data folder by name. The log
 * can undo them for regular files with a single name. Any other change, such as the rename of a
 * folder, makes the earlier changes durable.
 */
#include "faults.h"
#include <linux/openat2.h>

/* A name that a call mentions. */
typedef struct {
  char path[PATH_MAX]; /* as the supervisor sees it */
  bool is_on_disk;
  int fd; /* refers to what has the name, or is -1 */
  long size;
  bool is_plain; /* it is missing, or the only name of a regular file */
} Name;

/* Finds the path of one of the supervisor's descriptors. */
bool find_path(int fd, char path[PATH_MAX]) {
  char link[32];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, PATH_MAX - 1);
  if (length > 0) path[length] = 0;
  return length > 0;
}

static int open_thread_folder(const Thread *thread, const char *which) {
  char link[64];
  snprintf(link, sizeof link, "/proc/%d/%s", thread->tid, which);
  return open(link, O_PATH | O_CLOEXEC);
}

/* Reads a string. It may end just before an unmapped page, so this reads one page at a time. */
static bool peek_path(const Thread *thread, long address, char path[PATH_MAX]) {
  for (long length = 0, size; length < PATH_MAX; length += size) {
    size = earlier(PATH_MAX - length, 4096 - ((address + length) & 4095));
    if (!peek(thread, address + length, path + length, size)) return false;
    if (memchr(path + length, 0, size)) return true;
  }
  return false;
}

/*
 * Opens a folder as the thread would: symbolic links and `..` stay within its root. `base` is the
 * descriptor of an `…at` call.
 */
static int open_folder(const Thread *thread, int base, const char *path) {
  char root_path[PATH_MAX], base_path[PATH_MAX], full[2 * PATH_MAX + 1];
  int root = open_thread_folder(thread, "root");
  int start = path[0] == '/'     ? dup(root)
              : base == AT_FDCWD ? open_thread_folder(thread, "cwd")
                                 : borrow(thread->process, base);
  int folder = -1;
  if (find_path(root, root_path) && find_path(start, base_path)) {
    size_t root_length = strcmp(root_path, "/") ? earlier(strlen(root_path), strlen(base_path)) : 0;
    snprintf(full, sizeof full, "%s/%s", base_path + root_length, path);
    struct open_how how = {.flags = O_PATH | O_DIRECTORY | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT};
    /* A rename anywhere on the host can make the kernel ask for a retry. */
    do folder = syscall(SYS_openat2, root, full, &how, sizeof how);
    while (folder < 0 && errno == EAGAIN);
  }
  close(root);
  close(start);
  return folder;
}

/*
 * Opens the folder of the name in an argument, and sets `last` to a slash and the last part of the
 * name. If `is_at`, the argument before it is the descriptor of a folder. Returns -1 on failure.
 */
int open_parent(const Thread *thread, int index, bool is_at, char last[NAME_MAX + 2]) {
  char given[PATH_MAX];
  if (!peek_path(thread, argument(thread, index), given)) return -1;
  for (size_t end = strlen(given); end > 1 && given[end - 1] == '/';) given[--end] = 0;
  char *start = strrchr(given, '/') ? strrchr(given, '/') + 1 : given;
  if (snprintf(last, NAME_MAX + 2, "/%s", start) >= NAME_MAX + 2) return -1;
  *start = 0;
  return open_folder(thread, is_at ? argument(thread, index - 1) : AT_FDCWD, given);
}

/* Looks up the name in an argument, as `open_parent` does. The caller closes `fd`. */
static Name find_name(const Thread *thread, const Disk *disk, int index, bool is_at) {
  Name name = {.fd = -1};
  char last[NAME_MAX + 2];
  int folder = open_parent(thread, index, is_at, last);
  if (folder < 0) return name;
  name.is_on_disk = is_on_disk(disk, folder) && find_path(folder, name.path) &&
                    strlen(name.path) + strlen(last) < PATH_MAX;
  close(folder);
  if (!name.is_on_disk) return name;
  name.fd = open(strcat(name.path, last), O_PATH | O_NOFOLLOW | O_CLOEXEC);
  struct stat file = {.st_mode = S_IFREG, .st_nlink = 1};
  fstat(name.fd, &file);
  name.size = file.st_size;
  name.is_plain = S_ISREG(file.st_mode) && file.st_nlink == 1;
  return name;
}

static void write_back(Disk *disk) { sync_all(&disk->log, disk->log.last_number); }

static bool succeeds(Thread *thread) { return run_call(thread, thread->registers) >= 0; }

/*
 * `size` is the size to which the call truncates the file, or -1. Returns whether the call is
 * handled.
 */
static bool open_name(Thread *thread, Disk *disk, Name name, long size) {
  bool is_handled = false;
  if (!name.is_on_disk || (name.fd >= 0 && size < 0)) is_handled = false;
  else if (!name.is_plain) write_back(disk);
  else if (!admit_call(thread, disk, name.fd < 0 ? 0 : earlier(0, size - name.size)))
    is_handled = true;
  else if (name.fd >= 0) record_truncate(&disk->log, name.fd, size);
  else {
    if (succeeds(thread)) record_create(&disk->log, name.path);
    is_handled = true;
  }
  close(name.fd);
  return is_handled;
}

static bool open_with_flags(Thread *thread, Disk *disk, int index, bool is_at, int flags) {
  if (!(flags & (O_CREAT | O_TRUNC))) return false;
  return open_name(thread, disk, find_name(thread, disk, index, is_at), flags & O_TRUNC ? 0 : -1);
}

static bool unlink_name(Thread *thread, Disk *disk, Name name) {
  if (!name.is_on_disk) return false;
  if (admit_call(thread, disk, -name.size) && succeeds(thread)) {
    if (name.is_plain) record_unlink(&disk->log, name.path, name.fd);
    else sync_file(&disk->log, NULL, disk->log.last_number);
  }
  close(name.fd);
  return true;
}

static bool rename_name(Thread *thread, Disk *disk, bool is_at, unsigned flags) {
  Name from = find_name(thread, disk, is_at, is_at),
       to = find_name(thread, disk, is_at ? 3 : 1, is_at);
  bool can_undo =
      from.is_plain && to.is_plain && !(flags & ~RENAME_NOREPLACE) && strcmp(from.path, to.path);
  bool uses_disk = from.is_on_disk || to.is_on_disk;
  if (uses_disk && admit_call(thread, disk, -to.size) && succeeds(thread)) {
    if (can_undo) record_rename(&disk->log, from.path, to.path, from.fd, to.fd);
    else write_back(disk);
  }
  close(from.fd);
  close(to.fd);
  return uses_disk;
}

/* Returns whether the call is handled. If not, it goes to its usual handler. */
bool handle_name_call(Thread *thread, Disk *disk) {
  switch (thread->registers.orig_rax) {
  case SYS_open: return open_with_flags(thread, disk, 0, false, argument(thread, 1));
  case SYS_openat: return open_with_flags(thread, disk, 1, true, argument(thread, 2));
  case SYS_creat: return open_with_flags(thread, disk, 0, false, O_CREAT | O_TRUNC);
  case SYS_truncate:
    return open_name(thread, disk, find_name(thread, disk, 0, false), argument(thread, 1));
  case SYS_unlink:
  case SYS_rmdir: return unlink_name(thread, disk, find_name(thread, disk, 0, false));
  case SYS_unlinkat: return unlink_name(thread, disk, find_name(thread, disk, 1, true));
  case SYS_rename: return rename_name(thread, disk, false, 0);
  case SYS_renameat: return rename_name(thread, disk, true, 0);
  case SYS_renameat2: return rename_name(thread, disk, true, argument(thread, 4));
  case SYS_mkdir:
  case SYS_mkdirat:
  case SYS_link:
  case SYS_linkat:
  case SYS_symlink:
  case SYS_symlinkat:
    if (succeeds(thread)) sync_file(&disk->log, NULL, disk->log.last_number);
    return true;
  default: return false;
  }
}
