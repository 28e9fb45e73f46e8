/*
 * Saves and restores the sandbox's files. In the root of a jail or of a layer, only the names that
 * the overlay's upper folder has can differ from the image, which is the lower folder. All changes
 * go through the overlay, because it caches the upper folder. No call here follows a link, so a
 * node cannot lead the supervisor elsewhere.
 */
#include "snapshot/snapshot.h"
#include "faults/faults.h"
#include <sys/xattr.h>

#ifndef STATX_ATTR_MOUNT_ROOT
#define STATX_ATTR_MOUNT_ROOT 0x2000
#endif
#define MAX_DEPTH 100
/* Each batch of a listing is sorted (listing.c), and no program reads smaller batches than this. */
#define NAMES_PER_BATCH 32
#define FOLDER_FLAGS (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

/* A folder, and in the root of a jail its two layers. A missing layer is -1. */
typedef struct {
  int fd, upper, image, depth;
  bool is_overlay;
} Folder;

int open_place(JailPath place, int flags) {
  if (place.jail && !place.jail->first) return -1;
  int root = open_proc(place.jail ? place.jail->first->pid : getpid(), "root", O_PATH);
  int fd = open_without_links(root, place.path, flags, (flags & O_TMPFILE) == O_TMPFILE ? 0600 : 0);
  close(root);
  return fd;
}

static bool is_same_file(const struct stat *a, const struct stat *b) {
  return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

bool leads_to(JailPath place, const struct stat *wanted) {
  struct stat status;
  int fd = open_place(place, O_PATH | O_NOFOLLOW);
  bool is_same = !fstat(fd, &status) && is_same_file(&status, wanted);
  close(fd);
  return is_same;
}

/* If this folder has the upper folder and the root of an overlay, returns the lower folder. */
static const char *find_image(const Folder *folder) {
  char path[PATH_MAX];
  if (folder->depth != 3 || folder->is_overlay || !find_path(folder->fd, path)) return NULL;
  strncat(path, "/root", sizeof path - strlen(path) - 1);
  return find_lower_folder(path);
}

static Folder enter(const Folder *parent, const char *name) {
  const char *image = strcmp(name, "root") ? NULL : find_image(parent);
  Folder folder = {openat(parent->fd, name, FOLDER_FLAGS), -1, -1, parent->depth + 1,
                   parent->is_overlay || image};
  if (folder.fd < 0) fail("cannot open the folder %s", name);
  if (!folder.is_overlay) return folder;
  folder.upper = openat(image ? parent->fd : parent->upper, image ? "up" : name, FOLDER_FLAGS);
  folder.image =
      image ? open(image, O_RDONLY | O_CLOEXEC) : openat(parent->image, name, FOLDER_FLAGS);
  return folder;
}

static void leave(const Folder *folder) {
  close(folder->fd);
  if (!folder->is_overlay) return;
  close(folder->upper);
  close(folder->image);
}

static int compare_names(const void *a, const void *b) {
  return strcmp(((const SavedFile *)a)->name, ((const SavedFile *)b)->name);
}

static const SavedFile *find_name(const SavedFile *folder, const char *name) {
  SavedFile key = {(char *)name};
  if (folder->files.count == 0) return NULL;
  return bsearch(&key, folder->files.items, folder->files.count, sizeof key, compare_names);
}

static void list_names_in(int fd, SavedFile *listing) {
  DIR *stream = fdopendir(openat(fd, ".", FOLDER_FLAGS));
  for (struct dirent *entry; stream && (entry = readdir(stream));) {
    size_t rank = listing->files.count;
    if (strcmp(entry->d_name, ".") && strcmp(entry->d_name, ".."))
      *ADD(listing->files) = (SavedFile){allot_text(entry->d_name), .rank = rank};
  }
  if (stream) closedir(stream);
  if (listing->files.count > 0)
    qsort(listing->files.items, listing->files.count, sizeof(SavedFile), compare_names);
}

static void inspect(int folder, SavedFile *file) {
  struct statx more;
  if (fstatat(folder, file->name, &file->status, AT_SYMLINK_NOFOLLOW) ||
      statx(folder, file->name, AT_SYMLINK_NOFOLLOW, 0, &more))
    fail("cannot inspect %s", file->name);
  file->is_mount = more.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

/* Lists a folder with the status of each file, but without contents. */
static void list_folder(const Folder *folder, SavedFile *listing) {
  list_names_in(folder->fd, listing);
  SavedFile upper = {0};
  if (folder->is_overlay) list_names_in(folder->upper, &upper);
  bool has_layers = find_image(folder);
  EACH(file, listing->files) {
    file->is_from_image = folder->is_overlay && !find_name(&upper, file->name);
    if (!file->is_from_image) inspect(folder->fd, file);
    if (has_layers && strcmp(file->name, "dev")) file->is_mount = strcmp(file->name, "root");
  }
}

static bool has_attributes(int fd) {
  char names[PAGE];
  ssize_t size = flistxattr(fd, names, sizeof names);
  return size > 0 && memmem(names, size, "user.", strlen("user."));
}

static void save_leaf(int folder, SavedFile *file) {
  if (S_ISLNK(file->status.st_mode)) {
    file->target = allot(file->status.st_size + 1);
    if (readlinkat(folder, file->name, file->target, file->status.st_size) < 0)
      fail("cannot read the link %s", file->name);
  }
  if (!S_ISREG(file->status.st_mode)) return;
  int fd = openat(folder, file->name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0) fail("cannot read %s", file->name);
  if (has_attributes(fd)) refuse_file(NO_ATTRIBUTES, folder, file->name, "has extended attributes");
  file->content = save_content(fd);
  close(fd);
}

static void save_folder(const Folder *folder, SavedFile *saved) {
  if (folder->depth > MAX_DEPTH)
    return refuse_file("use a flatter tree of folders", folder->fd, NULL, "is nested too deeply");
  if (has_attributes(folder->fd))
    return refuse_file(NO_ATTRIBUTES, folder->fd, NULL, "has extended attributes");
  list_folder(folder, saved);
  EACH(file, saved->files) {
    if (file->is_mount || file->is_from_image || obstacle) continue;
    if (S_ISDIR(file->status.st_mode)) {
      Folder inner = enter(folder, file->name);
      save_folder(&inner, file);
      leave(&inner);
      continue;
    }
    if (file->status.st_nlink > 1)
      refuse_file("let the program copy the file instead of linking it", folder->fd, file->name,
                  "has several names");
    const Region *content = find_content(&file->status);
    if (content) keep_region(file->content = *content);
    else save_leaf(folder->fd, file);
    if (S_ISREG(file->status.st_mode)) note_content(&file->status, file->content);
  }
}

void save_files(SavedFile *root) {
  Folder folder = {open(SANDBOX, FOLDER_FLAGS)};
  fstat(folder.fd, &root->status);
  save_folder(&folder, root);
  leave(&folder);
  end_contents();
}

/* Returns the path of a file below a saved folder, which starts with a slash, or NULL. */
const char *find_saved_path(const SavedFile *folder, const struct stat *status) {
  if (is_same_file(&folder->status, status)) return "";
  EACH(file, folder->files) {
    const char *rest = file->is_mount ? NULL : find_saved_path(file, status);
    if (!rest) continue;
    char *path = allot(strlen(file->name) + strlen(rest) + 2);
    sprintf(path, "/%s%s", file->name, rest);
    return path;
  }
  return NULL;
}

static void create_entry(int folder, const SavedFile *file) {
  mode_t mode = file->status.st_mode;
  if (S_ISDIR(mode)   ? mkdirat(folder, file->name, 0700)
      : S_ISLNK(mode) ? symlinkat(file->target, folder, file->name)
                      : mknodat(folder, file->name, mode, 0))
    fail("cannot create %s again", file->name);
}

/* Whether the file that has the name now can become the wanted one. */
static bool can_reuse(int folder, const SavedFile *present, const SavedFile *wanted) {
  mode_t mode = wanted->status.st_mode;
  if (present->is_from_image || (present->status.st_mode ^ mode) & S_IFMT) return false;
  if (!S_ISLNK(mode)) return S_ISDIR(mode) || present->status.st_nlink == 1;
  char target[PATH_MAX] = "";
  return readlinkat(folder, wanted->name, target, sizeof target - 1) > 0 &&
         !strcmp(target, wanted->target);
}

/* Sets the mode and the time, and returns the new status. */
static struct stat restore_status(int folder, const SavedFile *wanted) {
  const struct stat *old = &wanted->status;
  struct stat status;
  struct timespec times[] = {old->st_atim, old->st_mtim};
  if ((!S_ISLNK(old->st_mode) && fchmodat(folder, wanted->name, old->st_mode & 07777, 0)) ||
      utimensat(folder, wanted->name, times, AT_SYMLINK_NOFOLLOW) ||
      fstatat(folder, wanted->name, &status, AT_SYMLINK_NOFOLLOW))
    fail("cannot restore %s", wanted->name);
  return status;
}

/* Returns false if the file is as it was. */
static bool restore_regular(int folder, const SavedFile *present, const SavedFile *wanted) {
  const Region *content = present ? find_content(&present->status) : NULL;
  if (content && content->offset == wanted->content.offset) return false;
  int fd = openat(folder, wanted->name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0 || has_attributes(fd)) fail("cannot restore %s", wanted->name);
  restore_content(fd, wanted->content);
  close(fd);
  return true;
}

/* This fails if a branch has moved a mount here, by renaming a folder above it. */
static void remove_file(const Folder *folder, const char *name) {
  if (!remove_recursively(folder->fd, name)) fail("cannot remove %s", name);
}

static void restore_folder(const Folder *folder, const SavedFile *saved);

static void restore_file(const Folder *folder, const SavedFile *present, const SavedFile *wanted) {
  if (present && !can_reuse(folder->fd, present, wanted)) {
    remove_file(folder, wanted->name);
    present = NULL;
  }
  if (!present) create_entry(folder->fd, wanted);
  mode_t mode = wanted->status.st_mode;
  if (S_ISDIR(mode)) {
    Folder inner = enter(folder, wanted->name);
    restore_folder(&inner, wanted);
    leave(&inner);
  }
  bool has_changed = !S_ISREG(mode) || restore_regular(folder->fd, present, wanted);
  struct stat status = has_changed ? restore_status(folder->fd, wanted) : present->status;
  if (wanted->is_from_image) return;
  if (S_ISREG(mode)) note_content(&status, wanted->content);
  note_renewal(&wanted->status, &status);
}

/* A branch has changed or removed a file of the image. An overlay cannot undo that, so this copies
 * it. */
static void restore_from_image(const Folder *folder, const SavedFile *present, const char *name) {
  SavedFile original = {(char *)name, .is_from_image = true};
  inspect(folder->image, &original);
  if (S_ISDIR(original.status.st_mode)) {
    int inner = openat(folder->image, name, FOLDER_FLAGS);
    list_names_in(inner, &original);
    EACH(file, original.files) file->is_from_image = true;
    close(inner);
  }
  save_leaf(folder->image, &original);
  restore_file(folder, present, &original);
  free_region(original.content);
}

static bool has_same_order(int fd, const SavedFile *saved) {
  SavedFile listing = {0};
  list_names_in(fd, &listing);
  if (listing.files.count != saved->files.count) return false;
  for (size_t i = 0; i < listing.files.count; i++)
    if (listing.files.items[i].rank != saved->files.items[i].rank) return false;
  return true;
}

/* An overlay lists these names in the image's order, before all others, even if they have changed.
 */
static bool is_in_image(const Folder *folder, const char *name) {
  struct stat status;
  return folder->is_overlay && !fstatat(folder->image, name, &status, AT_SYMLINK_NOFOLLOW);
}

/* A renamed file moves to one end of the listing. Which end depends on the kernel. */
static void restore_order(const Folder *folder, const SavedFile *saved) {
  const char *aside = ".schism-aside";
  size_t count = saved->files.count;
  const char **names = allot(count * sizeof *names);
  EACH(file, saved->files) names[file->rank] = file->name;
  for (int attempt = 0; !has_same_order(folder->fd, saved); attempt++) {
    if (attempt == 2) fail("cannot restore the order of %s", saved->name);
    for (size_t i = 0; i < count; i++) {
      const char *name = names[attempt ? i : count - 1 - i];
      if (is_in_image(folder, name)) continue;
      if (renameat2(folder->fd, name, folder->fd, aside, RENAME_NOREPLACE) ||
          renameat(folder->fd, aside, folder->fd, name))
        fail("cannot restore the order of %s", saved->name);
    }
  }
}

static void restore_folder(const Folder *folder, const SavedFile *saved) {
  SavedFile listing = {0};
  if (has_attributes(folder->fd)) fail("cannot restore %s", saved->name ?: "/");
  list_folder(folder, &listing);
  /* The image of a layer is a folder of the user, in which files come and go. */
  bool has_image_changed = false;
  EACH(file, listing.files) {
    if (find_name(saved, file->name)) continue;
    if (file->is_from_image) has_image_changed = true;
    else remove_file(folder, file->name);
  }
  EACH(wanted, saved->files) {
    const SavedFile *present = find_name(&listing, wanted->name);
    if (wanted->is_mount || (present && present->is_mount)) {
      if (!present || present->is_mount != wanted->is_mount ||
          !is_same_file(&present->status, &wanted->status))
        fail("cannot mount %s again", wanted->name);
    } else if (!wanted->is_from_image) restore_file(folder, present, wanted);
    else if (present && present->is_from_image) continue;
    else if (is_in_image(folder, wanted->name)) restore_from_image(folder, present, wanted->name);
    else has_image_changed = true;
  }
  bool has_order = saved->files.count > NAMES_PER_BATCH && !saved->is_from_image;
  if (has_order && !has_image_changed && !has_same_order(folder->fd, saved))
    restore_order(folder, saved);
}

void restore_files(const SavedFile *root) {
  Folder folder = {open(SANDBOX, FOLDER_FLAGS)};
  restore_folder(&folder, root);
  leave(&folder);
  end_contents();
}
