/*
 * Jails. A jail is the root folder and the network of one node. Changes to the files of its image
 * go into the sandbox's memory, and survive restarts of the node. confine.c puts processes into it.
 */
#include "jails/jails.h"
#include "files/files.h"
#include "network/network.h"
#include <sys/mount.h>
#include <sys/xattr.h>

#define JAILS SANDBOX "/schism/jails"
#define MOUNTS SANDBOX "/schism/mounts"

/* Creates the missing folders above a path. The image's symbolic links stay inside `root`. */
static void create_parents_in(int root, const char *path) {
  char part[PATH_MAX];
  int parent = dup(root);
  for (const char *name = path + 1, *slash; (slash = strchr(name, '/')); name = slash + 1) {
    snprintf(part, sizeof part, "%.*s", (int)(slash - name), name);
    mkdirat(parent, part, 0755);
    close(parent);
    snprintf(part, sizeof part, "%.*s", (int)(slash - path), path);
    parent = open_in_root(root, part, O_PATH | O_DIRECTORY, 0);
  }
  close(parent);
}

/* Opens an absolute path inside a root folder, and creates the file or folder if it is missing. */
int open_mount_point(const char *root_path, const char *path, bool is_folder) {
  char full[PATH_MAX];
  snprintf(full, sizeof full, "%s%s", path, is_folder ? "/" : "");
  int root = open(root_path, O_PATH | O_CLOEXEC);
  create_parents_in(root, full);
  int fd = open_in_root(root, path, O_PATH, 0);
  if (fd < 0 && !is_folder) fd = open_in_root(root, path, O_RDONLY | O_CREAT, 0644);
  if (fd < 0) fail("cannot create %s", path);
  close(root);
  return fd;
}

static void attach(const Node *node, const char *source, const char *target) {
  struct stat file;
  char place[32];
  /* A volume that is a copy of a link would lead to the host. */
  if (lstat(source, &file) || S_ISLNK(file.st_mode)) fail("cannot find %s", source);
  mount_count++;
  int fd = open_mount_point(node->jail->root, target, S_ISDIR(file.st_mode));
  snprintf(place, sizeof place, "/proc/self/fd/%d", fd);
  if (mount(source, place, NULL, MS_BIND | MS_REC, NULL)) fail("cannot mount %s", target);
  close(fd);
}

/* Only an entry of MOUNTS can be a source, so no mistake in schism can show a folder of the host.
 */
static void mount_into_jail(const Node *node, const char *name, const char *target) {
  char source[sizeof MOUNTS + NAME_MAX + 1];
  if (!*name || *name == '.' || strchr(name, '/') || strlen(name) > NAME_MAX)
    fail("cannot mount %s, which is not in the sandbox", name);
  snprintf(source, sizeof source, MOUNTS "/%s", name);
  attach(node, source, target);
}

/* A path that ends with a slash becomes a folder. */
static void write_into_jail(const Node *node, const char *path, mode_t mode, Bytes content) {
  int root = open(node->jail->root, O_PATH | O_CLOEXEC);
  create_parents_in(root, path);
  if (path[strlen(path) - 1] != '/') {
    int fd = open_in_root(root, path, O_WRONLY | O_CREAT | O_TRUNC | O_NONBLOCK, mode & 07777);
    struct stat file;
    /* Otherwise a compose file could write to the user's terminal through /dev/tty. */
    bool is_regular = fd >= 0 && !fstat(fd, &file) && S_ISREG(file.st_mode);
    if (!is_regular || write(fd, content.data, content.size) < 0 || fchmod(fd, mode))
      fail("cannot write %s", path);
    close(fd);
  }
  close(root);
}

/*
 * An overlay needs extended attributes to remove a folder of the image. Only the host's root may
 * set the usual ones. The other kind needs Linux 6.6 on a tmpfs, so it is the second choice.
 */
static const char *choose_attributes(const char *folder) {
  return setxattr(folder, "trusted.schism", "", 0, 0) ? ",userxattr" : "";
}

/* Mounts an overlay at `root` in a new folder, whose path ends with a slash. */
bool mount_overlay(const char *folder, const char *image) {
  char options[96];
  create_parents(folder);
  /*
   * The image is named by a descriptor, because its path may contain the separators of mount
   * options.
   */
  int lower = open(image, O_PATH | O_CLOEXEC);
  snprintf(options, sizeof options, "lowerdir=/proc/self/fd/%d,upperdir=up,workdir=work%s", lower,
           choose_attributes(folder));
  bool works = lower >= 0 && !chdir(folder) && !mkdir("up", 0755) && !mkdir("work", 0755) &&
               !mkdir("root", 0755) &&
               !mount("image", "root", "overlay", MS_NOSUID | MS_NODEV, options);
  if (lower >= 0) close(lower);
  return works;
}

static void mount_root(Node *node, const char *image) {
  char folder[48];
  snprintf(folder, sizeof folder, JAILS "/%d/", (int)(node - nodes));
  snprintf(node->jail->root, sizeof node->jail->root, "%sroot", folder);
  if (!mount_overlay(folder, image))
    fail("cannot mount an overlay file system, which needs Linux 5.11");

  char devices[64];
  snprintf(devices, sizeof devices, "%sdev", folder);
  create_devices(devices);
  if (node->jail->settings.has_terminal) create_terminal(node->jail, devices);
  attach(node, devices, "/dev");
  attach(node, SANDBOX "/sys", "/sys");
}

static void create_jail(Node *node, JailSettings settings) {
  Jail *jail = node->jail = resize(NULL, sizeof *jail);
  *jail = (Jail){settings, SANDBOX};
  jail->network_node = node;
  mount_count++;
  jail->settings.hostname = copy_text(settings.hostname);
  jail->settings.image = copy_text(settings.image);
  if (*settings.image) mount_root(node, settings.image);
  create_network(node);
}

SERVE(create_jail) {
  create_jail(in.node,
              (JailSettings){in.hostname, in.image, in.user, in.group, in.has_init, in.memory,
                             in.has_open_input, in.has_terminal, in.is_read_only});
}

SERVE(join_network) { in.node->jail->network_node = in.owner; }

SERVE(redirect_port) {
  PortRedirect *redirect = resize(NULL, sizeof *redirect);
  *redirect = (PortRedirect){in.node->jail->redirects, in.from, in.to};
  in.node->jail->redirects = redirect;
}

SERVE(mount) { mount_into_jail(in.node, in.source, in.target); }

SERVE(write_file) { write_into_jail(in.node, in.path, in.mode, in.content); }
