/*
 * Tells files.c which files a call is about to create or change. The real times cannot show that,
 * because they advance only at the ticks of the host. A call that then fails for lack of space or
 * permission leaves a stamp, too.
 */
#include "files/files.h"

/*
 * The inode of a new file is known only after the call. One is enough, because only one thread
 * runs.
 */
static struct {
  int folder;
  char name[NAME_MAX + 1];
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

/* Returns whether the name exists. */
static bool stamp_name(const Thread *thread, NameArgument name) {
  finish_creation();
  char last[NAME_MAX + 1];
  int folder = open_parent(thread, name, last);
  if (folder < 0) return false;
  struct stat file;
  bool exists = !fstatat(folder, last, &file, AT_SYMLINK_NOFOLLOW);
  if (exists && name.effect & TRUNCATES) note_file_write(&file);
  if (name.effect & (exists ? REMOVES : ADDS) && !fstat(folder, &file)) note_file_write(&file);
  if (exists || !(name.effect & CREATES)) close(folder);
  else {
    creation.folder = folder;
    creation.time = read_clock(CLOCK_REALTIME);
    strcpy(creation.name, last);
  }
  return exists;
}

/* Call this before the handler of any call. */
void stamp_files(const Thread *thread) {
  long call = thread->registers.call;
  if ((call == SYS_ftruncate || call == SYS_fallocate) && find_target(thread))
    note_file_write(&find_target(thread)->file);
  NameArgument names[2];
  size_t count = list_names(thread, names);
  if (count > 0 && names[0].effect != OPENS && stamp_name(thread, names[0]) && count > 1)
    stamp_name(thread, names[1]);
}
