/* The calls that create, truncate, rename and remove the files of a data folder by name. */
#include "faults/faults.h"

/* A name that a call mentions. */
typedef struct {
  int folder; /* -1 unless it is on the disk */
  char last[NAME_MAX + 1];
  int before; /* refers to what has the name before the call, or is -1 */
} Name;

static int open_entry(const Name *name) {
  return openat(name->folder, name->last, O_PATH | O_NOFOLLOW | O_CLOEXEC);
}

static Name find_name(const Thread *thread, const Disk *disk, NameArgument argument) {
  Name name;
  int folder = open_parent(thread, argument, name.last);
  name.folder = open_own_view(disk, folder);
  name.before = open_entry(&name);
  close(folder);
  return name;
}

static Entry describe_entry(Unsynced *log, Name *name) {
  int after = open_entry(name);
  Entry entry = {keep_file(log, name->folder), name->last,
                 name->before < 0 ? NULL : keep_file(log, name->before),
                 after < 0 ? NULL : keep_file(log, after)};
  close(after);
  return entry;
}

static void record_names(Unsynced *log, Name *names, size_t count) {
  /* The log cannot follow a file that enters or leaves the data folder. */
  if (names[0].folder < 0 || names[count - 1].folder < 0) return sync_all(log, log->last_number);
  Entry first = describe_entry(log, names);
  if (first.before != first.after)
    record_naming(log, first, count > 1 ? describe_entry(log, names + 1) : (Entry){0});
}

static long measure(int fd) {
  struct stat file;
  return fstat(fd, &file) || !S_ISREG(file.st_mode) ? -1 : file.st_size;
}

/* Returns whether the disk has refused or delayed the call. */
static bool truncate_by_name(Thread *thread, Disk *disk, NameArgument name) {
  long size = name.effect & OPENS ? 0 : argument(thread, 1);
  int fd = open_name(thread, name, 0);
  long old_size = measure(fd);
  bool changes_disk = old_size >= 0 && size >= 0 && size != old_size && is_on_disk(disk, fd);
  bool is_admitted = !changes_disk || admit_call(thread, disk, earlier(0, size - old_size));
  if (changes_disk && is_admitted) record_resize(&disk->log, fd, size);
  close(fd);
  return !is_admitted;
}

/* Returns whether the call is handled. If not, it goes to its usual handler. */
bool handle_name_call(Thread *thread, Disk *disk, Handler *handle) {
  NameArgument arguments[2];
  size_t count = list_names(thread, arguments);
  if (count == 0 || thread->fifo.inode) return false;
  Effect effect = arguments[count - 1].effect;
  if (effect & TRUNCATES && truncate_by_name(thread, disk, arguments[0])) return true;
  if (!(effect & (ADDS | REMOVES))) return false;

  Name names[2];
  for (size_t i = 0; i < count; i++) names[i] = find_name(thread, disk, arguments[i]);
  const Name *target = &names[count - 1];
  bool uses_disk =
      (names[0].folder >= 0 || target->folder >= 0) && (target->before < 0 || effect & REMOVES);
  if (uses_disk && admit_call(thread, disk, -later(0, measure(target->before)))) {
    /* A call that creates or removes a name never waits, so its handler only takes note of it. */
    handle(thread);
    if (run_call(thread, thread->registers) >= 0) record_names(&disk->log, names, count);
  }
  for (size_t i = 0; i < count; i++) {
    close(names[i].folder);
    close(names[i].before);
  }
  return uses_disk;
}
