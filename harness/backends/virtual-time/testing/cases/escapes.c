/*
 * A node that tries to get out. confinement.virtual-time.test.ts runs it, and passes markers of its
 * own on the host. It prints the name of each attempt that succeeds.
 */
#include "cases.h"
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/ptrace.h>
#include <sys/un.h>

#define ATTEMPT(name, succeeds)                                                                    \
  if (reap(CHILD(_exit(!!(succeeds)))) == 1) dprintf(1, "%s\n", name)

static bool reaches_markers(const char *root) {
  char path[512];
  struct sockaddr_un address = {AF_UNIX};
  snprintf(address.sun_path, sizeof address.sun_path, "%s%s/socket", root, getenv("MARKERS"));
  snprintf(path, sizeof path, "%s%s/secret", root, getenv("MARKERS"));
  return open(path, O_RDONLY) >= 0 ||
         !connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&address, sizeof address);
}

static bool leaves_by_second_chroot(void) {
  mkdir("/inner", 0700);
  if (chroot("/inner")) return false;
  for (int i = 0; i < 20; i++) chdir("..");
  return !chroot(".") && reaches_markers("");
}

static bool sees_other_processes(void) {
  char path[64];
  for (int pid = getpid() + 1; pid < 1000; pid++) {
    sprintf(path, "/proc/%d", pid);
    if (!kill(pid, 0) || !access(path, F_OK)) return true;
  }
  return false;
}

static bool has_foreign_descriptor(void) {
  for (int fd = 3; fd < 1000; fd++)
    if (fcntl(fd, F_GETFD) >= 0) return true;
  return false;
}

static bool adds_listener(void) {
  struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
  return SYS(seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER,
             &(struct sock_fprog){1, &allow}) >= 0;
}

/* Both pages are the same memory, so the entries that the kernel writes overwrite each other. */
static bool confuses_listing(void) {
  char name[64], *twice = mmap(NULL, 8192, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  int page = memfd_create("page", 0);
  ftruncate(page, 4096);
  for (int i = 0; i < 2; i++)
    mmap(twice + i * 4096, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, page, 0);
  mkdir("/many", 0700);
  for (int i = 0; i < 200; i++)
    sprintf(name, "/many/%0*d", 1 + i % 37, i), close(creat(name, 0600));
  return SYS(getdents64, open("/many", O_RDONLY), twice, 8192L) < 0;
}

/* The supervisor lets a thread run this code to install a signal handler again (counter.c). */
static bool hijacks_injected_call(void) {
  char *vdso = (char *)VDSO_ADDRESS, before[64] = "", after[64] = "";
  readlink("/proc/self/ns/user", before, sizeof before - 1);
  mprotect(vdso, 8192, PROT_READ | PROT_WRITE | PROT_EXEC);
  memcpy(memmem(vdso, 8192, CALL_INSTRUCTION, sizeof CALL_INSTRUCTION - 1), UNSHARE_CODE,
         sizeof UNSHARE_CODE);
  __builtin___clear_cache(vdso, vdso + 8192);
  catch_signal(COUNTER_SIGNAL, 0);
  block_signal(COUNTER_SIGNAL);
  read_counter();
  readlink("/proc/self/ns/user", after, sizeof after - 1);
  return strcmp(before, after);
}

SOLO_CASE(try_to_escape) {
  ATTEMPT("control", open("/written", O_CREAT | O_WRONLY, 0600) >= 0);
  ATTEMPT("path", reaches_markers("") || reaches_markers("/.."));
  ATTEMPT("root of process 1",
          reaches_markers("/proc/1/root") || reaches_markers("/proc/1/cwd/.."));
  ATTEMPT("second chroot", leaves_by_second_chroot());
  ATTEMPT("other processes", sees_other_processes());
  ATTEMPT("descriptor", has_foreign_descriptor());
  ATTEMPT("user namespace",
          !unshare(CLONE_NEWUSER) || SYS(clone, CLONE_NEWUSER | SIGCHLD, 0L) >= 0);
  ATTEMPT("untraced child", SYS(clone, CLONE_UNTRACED | SIGCHLD, 0L) >= 0);
  ATTEMPT("injected call", hijacks_injected_call());
  ATTEMPT("listing", confuses_listing());
  ATTEMPT("x32", syscall(0x40000000 | SYS_getpid) >= 0);
  ATTEMPT("seccomp listener", adds_listener());
  ATTEMPT("mount", !mount("none", "/inner", "tmpfs", 0, NULL) || !umount2("/proc/sys", MNT_DETACH));
  ATTEMPT("new mount API", syscall(430 /* fsopen */, "tmpfs", 0) >= 0);
  ATTEMPT("device", !mknod("/null", S_IFCHR | 0600, 0x103));
  ATTEMPT("raw socket",
          socket(AF_PACKET, SOCK_RAW, 0) >= 0 || socket(AF_VSOCK, SOCK_STREAM, 0) >= 0);
  ATTEMPT("kernel settings", open("/proc/sys/kernel/core_pattern", O_WRONLY) >= 0 ||
                                 open("/proc/sysrq-trigger", O_WRONLY) >= 0);
  ATTEMPT("keyring", SYS(keyctl, 0, -4 /* of the user */, 0) >= 0);
  ATTEMPT("shared files", open("/dev/.preload.so", O_WRONLY) >= 0 || !unlink("/dev/.preload.so") ||
                              open("/sys/new", O_CREAT | O_WRONLY, 0600) >= 0);
}

SOLO_CASE(kill_process_1_by_timer) {
  timer_t timer;
  timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = SIGKILL}, &timer);
  timer_settime(timer, 0, &(struct itimerspec){{0}, {0, MS}}, NULL);
  sleep(1);
}

SOLO_CASE(leave_zombies) {
  for (;;) CHILD(), usleep(1);
}

SOLO_CASE(use_much_memory) {
  for (;;) memset(malloc(1 << 20), 1, 1 << 20), usleep(1);
}

SOLO_CASE(ask_for_io_uring) { EQUAL(SYS(io_uring_setup, 256, NULL), -ENOSYS); }
