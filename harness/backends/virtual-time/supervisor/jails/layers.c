/*
 * Layers. A node of a program sees the user's folders through overlays, so that its changes stay
 * in the sandbox's memory. All nodes find their own overlays at the same paths. So each node but
 * the first has a view: a root folder with copies of the sandbox's mounts.
 */
#include "jails/jails.h"
#include "files/files.h"
#include <sys/mount.h>

#define LAYERS SANDBOX "/schism/layers"
#define READS SANDBOX "/schism/reads"

typedef struct Layer {
  struct Layer *next;
  char root[64];
  const char *source;
} Layer;

static Layer *layers;

/* Returns the folder below the overlay that is mounted at `root`, or NULL if there is none. */
const char *find_lower_folder(const char *root) {
  for (const Node *node = nodes; node < nodes + MAX_NODES; node++)
    if (node->jail && !strcmp(node->jail->root, root)) return node->jail->settings.image;
  FOR_EACH(Layer, layer, layers)
    if (!strcmp(layer->root, root)) return layer->source;
  return NULL;
}

/* Adds a file that a node opens for reading to the node's list in READS. */
void note_reading(const Thread *thread) {
  static uint64_t listed[1024];
  const Node *node = thread->process->tree->node;
  NameArgument names[2];
  if (!layers || !list_names(thread, names) || !(names[0].effect & OPENS) ||
      read_open_flags(thread) & (O_WRONLY | O_TRUNC | O_DIRECTORY | O_PATH))
    return;
  char path[PATH_MAX], list[48];
  int fd = open_name(thread, names[0], 0);
  bool is_found = fd >= 0 && !is_in_proc(fd) && find_path(fd, path);
  close(fd);
  if (!is_found) return;
  const char *inner = skip_sandbox(path);
  uint64_t key = hash(node - nodes, inner, strlen(inner));
  if (listed[key % LENGTH(listed)] == key) return;
  listed[key % LENGTH(listed)] = key;
  snprintf(list, sizeof list, READS "/%d", (int)(node - nodes));
  int root = open("/", O_PATH | O_CLOEXEC);
  fd = open_without_links(root, list, O_WRONLY | O_APPEND | O_CREAT | O_NONBLOCK, 0644);
  (void)!write(fd, inner, strlen(inner) + 1);
  close(fd);
  close(root);
}

SERVE(create_view) {
  char root[48];
  /* Otherwise each view would contain copies of all earlier ones. */
  if (!mkdir(VIEWS, 0755) &&
      (mount(VIEWS, VIEWS, NULL, MS_BIND, NULL) || mount(NULL, VIEWS, NULL, MS_UNBINDABLE, NULL)))
    fail("cannot mount %s", VIEWS);
  snprintf(root, sizeof root, VIEWS "/%d", (int)(in.node - nodes));
  bind_path(SANDBOX, root);
  in.node->view = copy_text(root);
  mount_count++;
}

/* A single file cannot be below an overlay, nor can a folder of some file systems, such as FAT. */
SERVE(create_layer) {
  char folder[48], root[64];
  snprintf(folder, sizeof folder, LAYERS "/%d/", (int)in.id);
  snprintf(root, sizeof root, "%sroot", folder);
  mkdir(READS, 0755);
  mount_count++;
  if (!mount_overlay(folder, in.source)) {
    rmdir(root);
    return bind_read_only(in.source, root);
  }
  Layer *layer = resize(NULL, sizeof *layer);
  *layer = (Layer){layers, .source = copy_text(in.source)};
  snprintf(layer->root, sizeof layer->root, "%s", root);
  layers = layer;
}

SERVE(mount_layer) {
  char source[PATH_MAX], target[PATH_MAX];
  snprintf(source, sizeof source, LAYERS "/%d/root%s", (int)in.id, in.path);
  snprintf(target, sizeof target, "%s%s", find_root(in.node), in.target);
  mount_count++;
  bind_path(source, target);
}
