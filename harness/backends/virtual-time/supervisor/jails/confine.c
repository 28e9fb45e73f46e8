/*
 * Puts a new process tree into its jail, as a container runtime would. The node gets its own
 * namespaces, its root by `pivot_root`, and a user namespace that owns none of them. So its
 * capabilities reach only its own files and processes. differences.def lists the calls that the
 * seccomp filter refuses besides. SECURITY.md describes the result.
 */
#include "jails/jails.h"
#include <linux/capability.h>
#include <sys/mount.h>
#include <sys/prctl.h>

/* Docker's default set, without those for devices and raw packets. */
#define CAPABILITIES                                                                               \
  (1 << CAP_CHOWN | 1 << CAP_DAC_OVERRIDE | 1 << CAP_FOWNER | 1 << CAP_FSETID | 1 << CAP_KILL |    \
   1 << CAP_SETGID | 1 << CAP_SETUID | 1 << CAP_SETPCAP | 1 << CAP_NET_BIND_SERVICE |              \
   1 << CAP_SYS_CHROOT | 1 << CAP_AUDIT_WRITE)

/* Like `fork`. The child of a jail gets the process IDs of its node, and is the first if it is
 * down. */
pid_t fork_into(const Node *node) {
  const Jail *jail = node->jail;
  if (!jail) return fork();
  int own = open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC);
  if (jail->first ? setns(jail->first->pidfd, CLONE_NEWPID) : unshare(CLONE_NEWPID))
    fail("cannot enter a PID namespace, which needs Linux 5.8");
  pid_t child = fork();
  if (child != 0 && setns(own, CLONE_NEWPID)) fail("cannot leave a PID namespace");
  close(own);
  return child;
}

/*
 * /proc is completed outside the jail, and then moves into it. Otherwise a symbolic link in the
 * image could make the protection of its parts miss, as in CVE-2019-16884.
 */
static void mount_proc(const Jail *jail) {
  char target[32];
  if (mount("proc", SANDBOX "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL))
    fail("cannot mount /proc");
  protect_proc(SANDBOX "/proc");
  if (!strcmp(jail->root, SANDBOX)) return;
  snprintf(target, sizeof target, "/proc/self/fd/%d", open_mount_point(jail->root, "/proc", true));
  if (mount(SANDBOX "/proc", target, NULL, MS_MOVE, NULL)) fail("cannot mount /proc");
}

static void create_namespaces(const Jail *jail) {
  const char *hostname = jail->settings.hostname;
  if (setns(jail->network_node->jail->network, CLONE_NEWNET) ||
      unshare(CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS) ||
      sethostname(hostname, strnlen(hostname, HOST_NAME_MAX)))
    fail("cannot create the namespaces of a node");
  mount_proc(jail);
  /* The image decides what is at /proc, so the maps of the user namespace go through this one. */
  int proc = open("/proc/self", O_PATH | O_CLOEXEC);
  if (chdir(jail->root) || syscall(SYS_pivot_root, ".", ".") || umount2(".", MNT_DETACH) ||
      fchdir(proc))
    fail("cannot change the root of a node");
  /* This changes only the node's own view of its root, and none of the mounts below it. */
  int read_only = MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NODEV;
  if (jail->settings.is_read_only && mount(NULL, "/", NULL, read_only, NULL))
    fail("cannot make the root of a node read-only");
  become_root(".");
  write_text("../sys/user/max_user_namespaces", "0");
  if (chdir("/")) fail("cannot enter the root of a node");
}

static void drop_capabilities(void) {
  for (int number = 0; prctl(PR_CAPBSET_READ, number) >= 0; number++)
    if (!((uint64_t)CAPABILITIES >> number & 1) && prctl(PR_CAPBSET_DROP, number))
      fail("cannot drop a capability");
  struct __user_cap_data_struct sets[2] = {{CAPABILITIES, CAPABILITIES}};
  if (syscall(SYS_capset, &(struct __user_cap_header_struct){_LINUX_CAPABILITY_VERSION_3}, sets))
    fail("cannot drop capabilities");
}

/* Called in a child of `fork_into`. */
void enter_jail(const Node *node) {
  const Jail *jail = node->jail;
  int others = CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS;
  /* As in a container, a server's input is empty, unless it is to stay open. */
  bool keeps_input = !*jail->settings.image || (jail->settings.has_open_input && !jail->first);
  if (!keeps_input && dup2(open(SANDBOX "/dev/null", O_RDONLY | O_CLOEXEC), 0) < 0)
    fail("cannot open /dev/null");
  if (!jail->first) create_namespaces(jail);
  /* Until `execve`, this process is a copy of the supervisor, which the node must not read. */
  prctl(PR_SET_DUMPABLE, 0);
  if (jail->first && setns(jail->first->pidfd, others))
    fail("cannot enter the namespaces of a node");
  drop_capabilities();
}

/*
 * Gives up the thread's process tree if its node uses too much memory. Control groups would need
 * root. Shared memory counts once.
 */
void enforce_memory_limit(Thread *thread) {
  const Node *node = thread->process->tree->node;
  if (!node->jail) return;
  long private = 0, largest_shared = 0;
  FOR_EACH(Process, process, processes) {
    char text[128];
    long resident = 0, shared = 0;
    if (process->tree->node != node || process->has_ended) continue;
    read_text(text, sizeof text, "/proc/%d/statm", process->pid);
    sscanf(text, "%*d %ld %ld", &resident, &shared);
    private += resident - shared;
    largest_shared = later(largest_shared, shared);
  }
  long limit = node->jail->settings.memory;
  if ((private + largest_shared) * PAGE > limit)
    give_up(thread, "uses more than %ld MB of memory", limit >> 20);
}
