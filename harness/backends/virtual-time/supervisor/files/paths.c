/*
 * Finds the files that a call names. The supervisor has more rights than a node, so it resolves
 * each path inside the node's root, and never follows a link of /proc.
 */
#include "files/files.h"
#include <linux/magic.h>
#include <linux/openat2.h>
#include <sys/vfs.h>

/* Finds the path of one of the supervisor's descriptors. */
bool find_path(int fd, char path[PATH_MAX]) {
  char link[32];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, PATH_MAX - 1);
  if (length > 0) path[length] = 0;
  return length > 0;
}

/*
 * Opens a file again. Unlike a copy, the result shares no position and no lock with the program's
 * descriptor.
 */
int reopen(int fd, int flags) {
  char path[32];
  snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
  return open(path, flags | O_CLOEXEC);
}

static int open_with_rules(int root, const char *path, int flags, mode_t mode, int rules) {
  struct open_how how = {flags | O_CLOEXEC, mode, RESOLVE_IN_ROOT | rules};
  int fd;
  /* A rename anywhere on the host can make the kernel ask for a retry. */
  do fd = syscall(SYS_openat2, root, path, &how, sizeof how);
  while (fd < 0 && errno == EAGAIN);
  return fd;
}

/* Opens a path as if `root` were the root folder: symbolic links and `..` stay within it. */
int open_in_root(int root, const char *path, int flags, mode_t mode) {
  return open_with_rules(root, path, flags, mode, RESOLVE_NO_MAGICLINKS);
}

/* The same for a path that the kernel has shown. If it has a link now, a program has put it there.
 */
int open_without_links(int root, const char *path, int flags, mode_t mode) {
  return open_with_rules(root, path, flags, mode, RESOLVE_NO_SYMLINKS);
}

/* Opens a folder by its name, unless that is a link or a mount. */
int open_subfolder(int parent, const char *name) {
  return open_with_rules(parent, name, O_DIRECTORY, 0, RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV);
}

/* Returns the flags of a call that opens a file by name, or 0 for any other call. */
int read_open_flags(const Thread *thread) {
  int flags = 0;
  switch (thread->registers.call) {
  case SYS_open: return argument(thread, 1);
  case SYS_openat: return argument(thread, 2);
  case SYS_creat: return O_WRONLY | O_CREAT | O_TRUNC;
  case SYS_openat2: peek(thread, argument(thread, 2), &flags, sizeof flags); return flags;
  default: return 0;
  }
}

static Effect find_effect_of_open(const Thread *thread) {
  int flags = read_open_flags(thread);
  return OPENS | (flags & O_CREAT ? ADDS | CREATES : 0) | (flags & O_TRUNC ? TRUNCATES : 0);
}

/* Lists the names in the arguments of a call, and returns their number. */
size_t list_names(const Thread *thread, NameArgument names[2]) {
  NameArgument *first = names;
  switch (thread->registers.call) {
  case SYS_open:
  case SYS_creat: *first = (NameArgument){0, false, find_effect_of_open(thread)}; return 1;
  case SYS_openat:
  case SYS_openat2: *first = (NameArgument){1, true, find_effect_of_open(thread)}; return 1;
  case SYS_truncate: *first = (NameArgument){0, false, TRUNCATES}; return 1;
  case SYS_mkdir:
  case SYS_mknod: *first = (NameArgument){0, false, ADDS | CREATES}; return 1;
  case SYS_mkdirat:
  case SYS_mknodat: *first = (NameArgument){1, true, ADDS | CREATES}; return 1;
  case SYS_symlink: *first = (NameArgument){1, false, ADDS | CREATES}; return 1;
  case SYS_symlinkat: *first = (NameArgument){2, true, ADDS | CREATES}; return 1;
  case SYS_link: *first = (NameArgument){1, false, ADDS}; return 1;
  case SYS_linkat: *first = (NameArgument){3, true, ADDS}; return 1;
  case SYS_unlink:
  case SYS_rmdir: *first = (NameArgument){0, false, REMOVES}; return 1;
  case SYS_unlinkat: *first = (NameArgument){1, true, REMOVES}; return 1;
  case SYS_rename:
    names[0] = (NameArgument){0, false, REMOVES};
    names[1] = (NameArgument){1, false, ADDS | REMOVES};
    return 2;
  case SYS_renameat:
  case SYS_renameat2:
    names[0] = (NameArgument){1, true, REMOVES};
    names[1] = (NameArgument){3, true, ADDS | REMOVES};
    return 2;
  default: return 0;
  }
}

static int open_thread_folder(const Thread *thread, const char *which) {
  char link[64];
  snprintf(link, sizeof link, "/proc/%d/%s", thread->tid, which);
  return open(link, O_PATH | O_CLOEXEC);
}

/* Reads a string. It may end just before an unmapped page, so this reads one page at a time. */
static bool peek_path(const Thread *thread, long address, char path[PATH_MAX]) {
  for (long length = 0, size; length < PATH_MAX; length += size) {
    size = earlier(PATH_MAX - length, PAGE - ((address + length) & (PAGE - 1)));
    if (!peek(thread, address + length, path + length, size)) return false;
    if (memchr(path + length, 0, size)) return true;
  }
  return false;
}

static int find_base(const Thread *thread, NameArgument name) {
  return name.is_at ? argument(thread, name.index - 1) : AT_FDCWD;
}

/* Opens a path with O_PATH, as the thread would. `base` is the descriptor of an `…at` call. */
static int open_as_thread(const Thread *thread, int base, const char *path, int flags) {
  char root_path[PATH_MAX], base_path[PATH_MAX], full[2 * PATH_MAX + 1];
  int root = open_thread_folder(thread, "root");
  int fd = -1;
  if (path[0] == '/') {
    fd = open_in_root(root, path, O_PATH | flags, 0);
    close(root);
    return fd;
  }
  int start = base == AT_FDCWD ? open_thread_folder(thread, "cwd") : borrow(thread->process, base);
  if (find_path(root, root_path) && find_path(start, base_path)) {
    size_t root_length = strcmp(root_path, "/") ? earlier(strlen(root_path), strlen(base_path)) : 0;
    snprintf(full, sizeof full, "%s/%s", base_path + root_length, path);
    fd = open_in_root(root, full, O_PATH | flags, 0);
  }
  close(root);
  close(start);
  return fd;
}

/*
 * Opens the file that an argument names, with O_PATH and optionally O_NOFOLLOW. An empty name
 * stands for the descriptor before it. Returns -1 on failure.
 */
int open_name(const Thread *thread, NameArgument name, int flags) {
  char path[PATH_MAX] = "";
  long address = argument(thread, name.index);
  if (address && !peek_path(thread, address, path)) return -1;
  int base = find_base(thread, name);
  return *path ? open_as_thread(thread, base, path, flags) : borrow(thread->process, base);
}

/* Opens the longest beginning of a name that exists, with O_PATH. Returns -1 on failure. */
int open_nearest(const Thread *thread, NameArgument name) {
  char path[PATH_MAX];
  if (!peek_path(thread, argument(thread, name.index), path)) return -1;
  for (;;) {
    int fd = open_as_thread(thread, find_base(thread, name), path, 0);
    char *slash = strrchr(path, '/');
    if (fd >= 0 || !slash) return fd;
    *slash = 0;
  }
}

/* Opens the folder of a name, and sets `last` to the last part of the name. Returns -1 on failure.
 */
int open_parent(const Thread *thread, NameArgument name, char last[NAME_MAX + 1]) {
  char path[PATH_MAX];
  if (!peek_path(thread, argument(thread, name.index), path)) return -1;
  for (size_t end = strlen(path); end > 1 && path[end - 1] == '/';) path[--end] = 0;
  char *start = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
  if (strlen(start) > NAME_MAX || !*start || !strcmp(start, ".") || !strcmp(start, "..")) return -1;
  strcpy(last, start);
  *start = 0;
  return open_as_thread(thread, find_base(thread, name), path, O_DIRECTORY);
}

bool is_in_proc(int fd) {
  struct statfs system;
  return !fstatfs(fd, &system) && system.f_type == PROC_SUPER_MAGIC;
}
