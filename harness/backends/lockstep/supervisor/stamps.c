/*
 * Tells files.c which files a call is about to create or change. The real times cannot show that,
 * because they advance only at the ticks of the host. A call that then fails for lack of space or
 * permission leaves a stamp, too.
 */
#include "faults.h"

typedef enum {
  ADDS = 1,    /* a missing name */
  CREATES = 2, /* a file for that name */
  REMOVES = 4, /* or replaces an existing name */
  CHANGES = 8, /* an existing file */
} Effect;

/*
 * The inode of a new file is known only after the call. One is enough, because only one thread
 * runs.
 */
static struct {
  int folder;
  char name[NAME_MAX + 2];
  long time;
} creation = {.folder = -1};

/* Call this before looking at any file. */
void finish_creation(void) {
  int folder = creation.folder;
  if (folder < 0) return;
  creation.folder = -1;
  struct stat file;
  if (!fstatat(folder, creation.name, &file, AT_SYMLINK_NOFOLLOW))
    note_new_file(&file, creation.time);
  close(folder);
}

static void stamp_descriptor(const Thread *thread) {
  struct stat file;
  int copy = borrow(thread->process, argument(thread, 0));
  if (copy < 0) return;
  if (!fstat(copy, &file)) note_file_write(&file);
  close(copy);
}

/* Returns whether the name exists. */
static bool stamp_name(const Thread *thread, int index, bool is_at, Effect effect) {
  finish_creation();
  char last[NAME_MAX + 2];
  int folder = open_parent(thread, index, is_at, last);
  if (folder < 0) return false;
  struct stat file;
  bool exists = !fstatat(folder, last + 1, &file, AT_SYMLINK_NOFOLLOW);
  if (exists && effect & CHANGES) note_file_write(&file);
  if (effect & (exists ? REMOVES : ADDS) && !fstat(folder, &file)) note_file_write(&file);
  if (exists || !(effect & CREATES)) close(folder);
  else {
    creation.folder = folder;
    creation.time = clock_base(clock_page, CLOCK_REALTIME) + now();
    strcpy(creation.name, last + 1);
  }
  return exists;
}

static Effect effect_of_open(int flags) {
  return (flags & O_CREAT ? ADDS | CREATES : 0) | (flags & O_TRUNC ? CHANGES : 0);
}

/* Call this before the handler of any call. */
void stamp_files(const Thread *thread) {
  switch (thread->registers.orig_rax) {
  case SYS_open: stamp_name(thread, 0, false, effect_of_open(argument(thread, 1))); break;
  case SYS_openat: stamp_name(thread, 1, true, effect_of_open(argument(thread, 2))); break;
  case SYS_creat: stamp_name(thread, 0, false, effect_of_open(O_CREAT | O_TRUNC)); break;
  case SYS_mkdir: stamp_name(thread, 0, false, ADDS | CREATES); break;
  case SYS_mkdirat: stamp_name(thread, 1, true, ADDS | CREATES); break;
  case SYS_symlink: stamp_name(thread, 1, false, ADDS | CREATES); break;
  case SYS_symlinkat: stamp_name(thread, 2, true, ADDS | CREATES); break;
  case SYS_link: stamp_name(thread, 1, false, ADDS); break;
  case SYS_linkat: stamp_name(thread, 3, true, ADDS); break;
  case SYS_unlink:
  case SYS_rmdir: stamp_name(thread, 0, false, REMOVES); break;
  case SYS_unlinkat: stamp_name(thread, 1, true, REMOVES); break;
  case SYS_rename:
    if (stamp_name(thread, 0, false, REMOVES)) stamp_name(thread, 1, false, ADDS | REMOVES);
    break;
  case SYS_renameat:
  case SYS_renameat2:
    if (stamp_name(thread, 1, true, REMOVES)) stamp_name(thread, 3, true, ADDS | REMOVES);
    break;
  case SYS_truncate: stamp_name(thread, 0, false, CHANGES); break;
  case SYS_ftruncate:
  case SYS_fallocate: stamp_descriptor(thread); break;
  case SYS_utimensat:
    if (argument(thread, 1)) stamp_name(thread, 1, true, CHANGES);
    else stamp_descriptor(thread);
    break;
  }
}
