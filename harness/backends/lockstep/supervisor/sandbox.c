/*
 * The namespaces and the root folder of a run. They give process trees the same process IDs and
 * paths on every host, and keep them away from the host's processes and network. Everything is in
 * memory, and disappears with the supervisor.
 */
#include "jails.h"
#include <libgen.h>
#include <limits.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/statvfs.h>

volatile ClockPage *clock_page;
Node nodes[MAX_NODES];

void write_text(const char *path, const char *text) {
  int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0 || write(fd, text, strlen(text)) < 0) fail("cannot write %s", path);
  close(fd);
}

/* Every user is root inside, so that process trees behave the same for all. */
void become_root(void) {
  char users[32], groups[32];
  snprintf(users, sizeof users, "0 %d 1", geteuid());
  snprintf(groups, sizeof groups, "0 %d 1", getegid());
  if (unshare(CLONE_NEWUSER)) fail("cannot create a user namespace");
  write_text("/proc/self/uid_map", users);
  write_text("/proc/self/setgroups", "deny");
  write_text("/proc/self/gid_map", groups);
}

/*
 * Returns in a child that is process 1 of the new namespaces. The parent waits, and exits with the
 * child's status.
 */
void enter_namespaces(void) {
  int kinds = CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS;
  /*
   * Root does without a user namespace if it can, because it would lose its access to the files of
   * other users.
   */
  if (geteuid() != 0 || unshare(kinds)) {
    become_root();
    if (unshare(kinds)) fail("cannot create namespaces");
  }
  /* Both processes die with schism, however it ends. */
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  pid_t child = fork();
  if (child < 0) fail("cannot fork");
  if (child > 0) {
    int status;
    waitpid(child, &status, 0);
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
  }
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  /*
   * Unmounts of the host must reach this namespace. Private copies would keep the disks of
   * containers in use.
   */
  if (mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL))
    fail("cannot detach the mounts from the host");
  if (mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL))
    fail("cannot mount /proc");
}

void create_parents(const char *path) {
  char parent[PATH_MAX];
  for (const char *slash = path; (slash = strchr(slash + 1, '/'));) {
    snprintf(parent, sizeof parent, "%.*s", (int)(slash - path), path);
    mkdir(parent, 0755);
  }
}

/* Shows a file or folder of the host to the process trees, at the absolute path `target`. */
void bind_into_sandbox(const char *source, const char *target) {
  char path[PATH_MAX];
  struct stat file;
  snprintf(path, sizeof path, SANDBOX "%s", target);
  if (stat(source, &file)) fail("cannot find %s", source);
  create_parents(path);
  if (S_ISDIR(file.st_mode)) mkdir(path, 0755);
  else mknod(path, S_IFREG | 0644, 0);
  if (mount(source, path, NULL, MS_BIND | MS_REC, NULL)) fail("cannot mount %s", source);
}

/*
 * If schism runs as root, a process tree owns the host's devices and kernel settings, even from a
 * user namespace.
 */
static void bind_read_only(const char *source, const char *target) {
  char path[PATH_MAX];
  struct statvfs system;
  bind_into_sandbox(source, target);
  snprintf(path, sizeof path, SANDBOX "%s", target);
  if (statvfs(path, &system)) fail("cannot inspect %s", source);
  /* A user namespace may not drop these flags. */
  unsigned long kept = system.f_flag & (MS_NOSUID | MS_NODEV | MS_NOEXEC);
  if (mount(NULL, path, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY | kept, NULL))
    fail("cannot make %s read-only", source);
}

/*
 * The same parts are read-only in a container. The start scripts of some images try to change
 * kernel settings.
 */
static void create_proc(void) {
  const char *parts[] = {"/proc/sys", "/proc/sysrq-trigger", "/proc/irq", "/proc/bus", "/proc/fs"};
  bind_into_sandbox("/proc", "/proc");
  for (size_t i = 0; i < LENGTH(parts); i++)
    if (access(parts[i], F_OK) == 0) bind_read_only(parts[i], parts[i]);
}

static void create_devices(void) {
  const char *devices[] = {"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"};
  for (size_t i = 0; i < LENGTH(devices); i++) bind_read_only(devices[i], devices[i]);
  if (symlink("/proc/self/fd", SANDBOX "/dev/fd") || symlink("fd/0", SANDBOX "/dev/stdin") ||
      symlink("fd/1", SANDBOX "/dev/stdout") || symlink("fd/2", SANDBOX "/dev/stderr") ||
      mkdir(SANDBOX "/dev/shm", 01777))
    fail("cannot fill /dev");
}

/* Returns the path of a file that was built together with the supervisor. */
static const char *find_sibling(const char *name) {
  static char path[PATH_MAX];
  char own[PATH_MAX] = "";
  if (readlink("/proc/self/exe", own, sizeof own - 1) < 0) fail("cannot find the supervisor");
  snprintf(path, sizeof path, "%s/%s", dirname(own), name);
  return path;
}

static void create_clock(void) {
  int shared = open(SANDBOX CLOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
  if (shared < 0 || ftruncate(shared, SHARED_SIZE)) fail("cannot create the clock");
  char *memory = mmap(NULL, SHARED_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, shared, 0);
  int vdso = open(find_sibling("vdso.so"), O_RDONLY | O_CLOEXEC);
  if (memory == MAP_FAILED || read(vdso, memory, VDSO_SIZE) <= 0) fail("cannot load vdso.so");
  close(vdso);
  close(shared);
  clock_page = (ClockPage *)(memory + VDSO_SIZE);
}

void create_sandbox(void) {
  /* A fixed size, because programs ask for the free space. */
  if (mount("sandbox", SANDBOX, "tmpfs", 0, "size=16g,nr_inodes=1m,mode=755"))
    fail("cannot mount a tmpfs");
  umask(0);
  create_devices();
  create_proc();
  bind_read_only(find_sibling("preload.so"), "/dev/.preload.so");
  mkdir(SANDBOX "/tmp", 01777);

  char processors[16];
  snprintf(processors, sizeof processors, "0-%d\n", PROCESSORS - 1);
  create_parents(SANDBOX "/sys/devices/system/cpu/");
  write_text(SANDBOX "/sys/devices/system/cpu/online", processors);
  write_text(SANDBOX "/sys/devices/system/cpu/possible", processors);

  create_clock();
  start_loopback();
  if (sethostname("localhost", strlen("localhost"))) fail("cannot set the host name");
  umask(022);
}
