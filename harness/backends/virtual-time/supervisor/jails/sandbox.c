/*
 * The namespaces and the root folder of a run. They give process trees the same process IDs and
 * paths on every host, and keep them away from the host's processes and network. Everything is in
 * memory, and disappears with the supervisor.
 */
#include "jails/jails.h"
#include "clocks/clocks.h"
#include "network/network.h"
#include <limits.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/statvfs.h>

#define EMPTY_FOLDER SANDBOX "/schism/empty"

/* Counts the mounts and the jails, because no snapshot can undo them. */
long mount_count;

static void write_text_in(const char *folder, const char *name, const char *text) {
  char path[64];
  snprintf(path, sizeof path, "%s/%s", folder, name);
  write_text(path, text);
}

/*
 * Every user is root inside, so that process trees behave the same for all. `own_proc` is the path
 * of /proc/self.
 */
void become_root(const char *own_proc) {
  char users[32], groups[32];
  snprintf(users, sizeof users, "0 %d 1", geteuid());
  snprintf(groups, sizeof groups, "0 %d 1", getegid());
  if (unshare(CLONE_NEWUSER)) fail("cannot create a user namespace");
  write_text_in(own_proc, "uid_map", users);
  write_text_in(own_proc, "setgroups", "deny");
  write_text_in(own_proc, "gid_map", groups);
}

/* Makes a mount read-only. */
void make_read_only(const char *path) {
  struct statvfs system;
  if (statvfs(path, &system)) fail("cannot inspect %s", path);
  /* A user namespace may not drop these flags. */
  unsigned long kept = system.f_flag & (MS_NOSUID | MS_NODEV | MS_NOEXEC);
  if (mount(NULL, path, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY | kept, NULL))
    fail("cannot make %s read-only", path);
}

/*
 * A node can run the supervisor's file through /proc/self/exe, and could then change it, as in
 * CVE-2019-5736. So the supervisor runs from a read-only mount.
 */
static _Noreturn void start_from_read_only_mount(char **argv) {
  const char *own = find_sibling("supervisor");
  if (mount(own, own, NULL, MS_BIND, NULL)) fail("cannot mount %s", own);
  make_read_only(own);
  execv(own, argv);
  fail("cannot run %s", own);
}

/*
 * Starts the supervisor again, in a child that is process 1 of new namespaces. The parent waits,
 * and exits with the child's status.
 */
void enter_namespaces(char **argv) {
  int kinds = CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS;
  /*
   * Root does without a user namespace if it can, because it would lose its access to the files of
   * other users.
   */
  if (geteuid() != 0 || unshare(kinds)) {
    become_root("/proc/self");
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
  start_from_read_only_mount(argv);
}

void bind_path(const char *source, const char *path) {
  struct stat file;
  if (stat(source, &file)) fail("cannot find %s", source);
  create_parents(path);
  if (S_ISDIR(file.st_mode)) mkdir(path, 0755);
  else mknod(path, S_IFREG | 0644, 0);
  if (mount(source, path, NULL, MS_BIND | MS_REC, NULL)) fail("cannot mount %s", source);
}

static const char *join(const char *folder, const char *name) {
  static char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/%s", folder, name);
  return path;
}

/* Shows a file or folder of the host to the process trees, at the absolute path `target`. */
static void bind_into_sandbox(const char *source, const char *target) {
  mount_count++;
  bind_path(source, join(SANDBOX, target));
}

/*
 * If schism runs as root, a process tree owns the host's devices and kernel settings, even from a
 * user namespace.
 */
void bind_read_only(const char *source, const char *path) {
  bind_path(source, path);
  make_read_only(path);
}

/*
 * Docker protects and hides the same parts of /proc. The start scripts of some images try to change
 * kernel settings.
 */
void protect_proc(const char *proc) {
  const char *protected[] = {"sys", "sysrq-trigger", "irq", "bus", "fs"};
  const char *hidden[] = {"acpi",          "asound",      "scsi",       "kcore",      "keys",
                          "latency_stats", "sched_debug", "timer_list", "timer_stats"};
  struct stat file;
  for (size_t i = 0; i < LENGTH(protected); i++) {
    const char *path = join(proc, protected[i]);
    if (!stat(path, &file)) bind_read_only(path, path);
  }
  for (size_t i = 0; i < LENGTH(hidden); i++) {
    const char *path = join(proc, hidden[i]);
    if (!stat(path, &file))
      bind_read_only(S_ISDIR(file.st_mode) ? EMPTY_FOLDER : "/dev/null", path);
  }
}

/* Fills a folder that a process tree sees as /dev. */
void create_devices(const char *folder) {
  const char *devices[] = {"/dev/null",   "/dev/zero",    "/dev/full",
                           "/dev/random", "/dev/urandom", "/dev/tty"};
  const char *links[][2] = {{"fd", "/proc/self/fd"},
                            {"stdin", "fd/0"},
                            {"stdout", "fd/1"},
                            {"stderr", "fd/2"},
                            {"ptmx", "pts/ptmx"}};
  for (size_t i = 0; i < LENGTH(devices); i++)
    bind_read_only(devices[i], join(folder, devices[i] + strlen("/dev/")));
  for (size_t i = 0; i < LENGTH(links); i++)
    if (symlink(links[i][1], join(folder, links[i][0]))) fail("cannot fill /dev");
  bind_read_only(find_sibling("preload.so"), join(folder, ".preload.so"));
  bind_path(SANDBOX CLOCK_FILE, join(folder, CLOCK_FILE + strlen("/dev/")));
  if (mkdir(join(folder, "shm"), 01777) || mkdir(join(folder, "pts"), 0755) ||
      mount("devpts", join(folder, "pts"), "devpts", MS_NOSUID | MS_NOEXEC,
            "ptmxmode=0666,max=256"))
    fail("cannot fill /dev");
}

void create_sandbox(void) {
  /* A fixed size, because programs ask for the free space. */
  if (mount("sandbox", SANDBOX, "tmpfs", MS_NOSUID, "size=16g,nr_inodes=1m,mode=755"))
    fail("cannot mount a tmpfs");
  umask(0);
  create_parents(EMPTY_FOLDER "/");
  create_clock();
  create_devices(SANDBOX "/dev");
  bind_into_sandbox("/proc", "/proc");
  protect_proc(SANDBOX "/proc");
  mkdir(SANDBOX "/tmp", 01777);

  char processors[16];
  snprintf(processors, sizeof processors, "0-%d\n", PROCESSORS - 1);
  create_parents(SANDBOX "/sys/devices/system/cpu/");
  write_text(SANDBOX "/sys/devices/system/cpu/online", processors);
  write_text(SANDBOX "/sys/devices/system/cpu/possible", processors);
  write_text(SANDBOX "/sys/devices/system/cpu/present", processors);
  bind_read_only(SANDBOX "/sys", SANDBOX "/sys");

  start_loopback();
  if (sethostname("localhost", strlen("localhost"))) fail("cannot set the host name");
  umask(022);
}

SERVE(bind) { bind_into_sandbox(in.source, in.target); }
