/*
 * Jails. A jail is the root folder and the namespaces of one node: the files of an image, a host
 * name and a network namespace. Changes to the image's files go into the sandbox's memory, and
 * survive restarts of the node.
 */
#include "jails.h"
#include <limits.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/xattr.h>

#define JAILS SANDBOX "/schism/jails"

/*
 * Makes absolute paths, and the image's symbolic links, refer to the jail. Relative paths still
 * start at the host's root.
 */
static void look_into(const Jail *jail) {
  if (chdir("/") || chroot(jail->root)) fail("cannot enter %s", jail->root);
}

static void look_back(void) {
  if (chroot(".")) fail("cannot leave a jail");
}

void mount_into_jail(const Node *node, const char *source, const char *target) {
  struct stat file;
  if (stat(source, &file)) fail("cannot find %s", source);
  char *resolved = realpath(source, NULL);
  look_into(node->jail);
  create_parents(target);
  if (S_ISDIR(file.st_mode)) mkdir(target, 0755);
  else mknod(target, S_IFREG | 0644, 0);
  if (mount(resolved + 1, target, NULL, MS_BIND | MS_REC, NULL)) fail("cannot mount %s", target);
  look_back();
  free(resolved);
}

/* A path that ends with a slash becomes a folder. */
void write_into_jail(const Node *node, const char *path, mode_t mode, Bytes content) {
  look_into(node->jail);
  create_parents(path);
  if (path[strlen(path) - 1] != '/') {
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
    if (fd < 0 || write(fd, content.data, content.size) < 0 || fchmod(fd, mode))
      fail("cannot write %s", path);
    close(fd);
  }
  look_back();
}

/*
 * An overlay needs extended attributes to remove a folder of the image. Only the host's root may
 * set the usual ones. The other kind needs Linux 6.6 on a tmpfs, so it is the second choice.
 */
static const char *choose_attributes(const char *folder) {
  return setxattr(folder, "trusted.schism", "", 0, 0) ? ",userxattr" : "";
}

static void mount_root(Node *node, const char *image) {
  char folder[48], options[96];
  snprintf(folder, sizeof folder, JAILS "/%d/", (int)(node - nodes));
  snprintf(node->jail->root, sizeof node->jail->root, "%sroot", folder);
  create_parents(folder);
  /*
   * The image is named by a descriptor, because its path may contain the separators of mount
   * options.
   */
  int lower = open(image, O_PATH | O_CLOEXEC);
  snprintf(options, sizeof options, "lowerdir=/proc/self/fd/%d,upperdir=up,workdir=work%s", lower,
           choose_attributes(folder));
  if (lower < 0 || chdir(folder) || mkdir("up", 0755) || mkdir("work", 0755) ||
      mkdir("root", 0755) || mount("image", "root", "overlay", 0, options))
    fail("cannot mount an overlay file system, which needs Linux 5.11");
  close(lower);

  mount_into_jail(node, SANDBOX "/dev", "/dev");
  mount_into_jail(node, SANDBOX "/proc", "/proc");
  mount_into_jail(node, SANDBOX "/sys", "/sys");
}

/*
 * Drops the jail's System V objects and message queues. The supervisor uses none, so it can stay
 * in the new namespace.
 */
void renew_ipc(const Node *node) {
  Jail *jail = node->jail;
  if (jail->ipc >= 0) close(jail->ipc);
  if (unshare(CLONE_NEWIPC) || (jail->ipc = open("/proc/self/ns/ipc", O_RDONLY | O_CLOEXEC)) < 0)
    fail("cannot create an IPC namespace");
}

/* With an empty `image`, the jail has the sandbox's own files. */
void create_jail(Node *node, const char *hostname, const char *image, uid_t user, gid_t group) {
  Jail *jail = node->jail = resize(NULL, sizeof *jail);
  *jail = (Jail){.root = SANDBOX, .user = user, .group = group, .ipc = -1};
  snprintf(jail->hostname, sizeof jail->hostname, "%s", hostname);
  if (*image) mount_root(node, image);
  create_network(node);
  renew_ipc(node);
}

/* Called in a new process tree. Returns the folder that must become its root. */
const char *enter_jail(const Node *node) {
  const Jail *jail = node->jail;
  if (!jail) return SANDBOX;
  if (setns(jail->network, CLONE_NEWNET)) fail("cannot enter a network namespace");
  if (setns(jail->ipc, CLONE_NEWIPC)) fail("cannot enter an IPC namespace");
  /* In a user namespace of its own, a server has no privileges over the host even if schism has. */
  become_root();
  if (unshare(CLONE_NEWUTS) || sethostname(jail->hostname, strlen(jail->hostname)))
    fail("cannot set the host name");
  /* As in a container, a server's input is empty. */
  if (strcmp(jail->root, SANDBOX) && dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), 0) < 0)
    fail("cannot open /dev/null");
  return jail->root;
}

/* Returns one line "PID IS_STOPPED COMMAND" for each process, valid until the next call. */
const char *list_processes(const Tree *tree) {
  static Bytes text;
  text.size = 0;
  FOR_EACH(Process, process, processes) {
    if (process->tree != tree || process->has_ended) continue;
    char line[4096];
    size_t size = sprintf(line, "%d %d ", process->pid, process->is_stopped);
    size += read_text(line + size, sizeof line - size, "/proc/%d/cmdline", process->pid);
    for (size_t i = 0; i < size; i++)
      if (line[i] == 0 || line[i] == '\n') line[i] = ' ';
    line[size] = '\n';
    append(&text, line, size + 1);
  }
  append(&text, "", 1);
  return text.data;
}

void signal_process(pid_t pid, int signal) {
  FOR_EACH(Process, process, processes)
    if (process->pid == pid && !process->has_ended) send_signal(process, signal);
}
