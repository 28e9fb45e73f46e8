/* Files without a name, shared memory, and the segments of System V. */
#include "snapshot/snapshot.h"
#include <sys/shm.h>

#define REMOVED " (deleted)"
/* A restore creates segments until one has the wanted ID. */
#define MAX_SEGMENT_ID 64

static Nameless *add_nameless(Nameless file) {
  file.next = snapshot->nameless;
  file.place.path = allot_text(file.place.path);
  return snapshot->nameless = memcpy(allot(sizeof file), &file, sizeof file);
}

Nameless *save_nameless_file(int fd, const struct stat *status, JailPath place) {
  FOR_EACH(Nameless, file, snapshot->nameless)
    if (file->device == status->st_dev && file->inode == status->st_ino) return file;
  Nameless file = {NULL,  status->st_dev,     status->st_ino, status->st_mode,
                   place, .is_complete = true};
  if (S_ISDIR(file.mode)) return add_nameless(file);
  int own = S_ISREG(file.mode) ? reopen(fd, O_RDONLY) : -1;
  int seals = fcntl(own, F_GET_SEALS);
  file.may_be_sealed = seals == 0;
  if (own < 0 || seals > F_SEAL_SEAL) refuse(CLOSE_IT, "%s is open", place.path);
  else file.content = save_content(own);
  close(own);
  return add_nameless(file);
}

/* Reading a page that does not exist would create it, so this asks the process which ones do. */
static void save_mapped_part(pid_t pid, long start, long end, long offset, bool is_swapped) {
  unsigned char exists[PAGE / 2];
  char page[PAGE];
  int memory = open_proc(pid, "mem", O_RDONLY);
  for (long first = start, size; first < end; first += size) {
    size = earlier(end - first, sizeof exists * PAGE);
    Script script = start_script(pid);
    long result = add_data(&script, NULL, sizeof exists);
    CALL(&script, mincore, first, size, result);
    run_script(&script);
    read_result(&script, result, exists, sizeof exists);
    for (long at = first; at < first + size; at += PAGE)
      if ((is_swapped || exists[(at - first) / PAGE] & 1) && pread(memory, page, PAGE, at) == PAGE)
        save_bytes(offset + at - start, page, PAGE);
  }
  close(memory);
}

/* Saves what a process has mapped of a file without a name. Only root could open that file. */
Nameless *save_nameless_memory(pid_t pid, Nameless wanted, long start, long end, long offset,
                               bool is_swapped) {
  long size = offset + end - start;
  FOR_EACH(Nameless, file, snapshot->nameless) {
    /* For the file of an overlay, the list of mappings shows another device than `stat`. */
    bool is_same = file->device == wanted.device || !strcmp(file->place.path, wanted.place.path);
    if (file->inode != wanted.inode || !is_same) continue;
    if (file->is_complete || size <= file->content.size) return file;
    /* `mprotect` splits a mapping. PHP does that for the code of its JIT compiler. */
    if (offset > file->content.size) refuse(USE_OTHER_MEMORY, "shared memory is mapped with a gap");
    file->content = grow_region(file->content, size);
    if (!obstacle) save_mapped_part(pid, start, end, file->content.offset + offset, is_swapped);
    return file;
  }
  if (offset != 0) refuse(USE_OTHER_MEMORY, "shared memory is mapped with a gap");
  wanted.mode = S_IFREG | 0777;
  wanted.content = reserve_region(size);
  if (!obstacle) save_mapped_part(pid, start, end, wanted.content.offset, is_swapped);
  return add_nameless(wanted);
}

static int create_removed_folder(void) {
  char path[] = SANDBOX "/schism/removed-XXXXXX";
  int fd = mkdtemp(path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  rmdir(path);
  return fd;
}

/* A removed file stays in its folder, because the faults of a disk go by paths. */
static int create_removed_file(JailPath place) {
  char *folder = allot_text(place.path), *slash = strrchr(folder, '/');
  bool is_memory =
      !strncmp(folder, "/memfd:", strlen("/memfd:")) || !strcmp(folder, "/dev/zero" REMOVED);
  /* The supervisor's copy of a node's file has the node's path, which means another folder here. */
  bool is_outside = !place.jail && strncmp(folder, SANDBOX "/", strlen(SANDBOX "/"));
  if (is_memory || is_outside || !slash) return -1;
  slash[1] = 0;
  return open_place((JailPath){place.jail, folder}, O_RDWR | O_TMPFILE);
}

void restore_nameless(Nameless *file) {
  file->fd = S_ISDIR(file->mode) ? create_removed_folder() : create_removed_file(file->place);
  if (file->fd < 0 && !S_ISDIR(file->mode))
    file->fd =
        memfd_create("restored", MFD_CLOEXEC | (file->may_be_sealed ? MFD_ALLOW_SEALING : 0));
  if (file->fd < 0 || fchmod(file->fd, file->mode & 07777))
    fail("cannot create %s", file->place.path);
  if (S_ISREG(file->mode)) restore_content(file->fd, file->content);
}

/* Returns the supervisor's own namespace, for `leave_namespace`. */
static int enter_namespace(const Jail *jail) {
  int own = open_proc(getpid(), "ns/ipc", O_RDONLY);
  if (jail && setns(jail->first->pidfd, CLONE_NEWIPC)) fail("cannot enter an IPC namespace");
  return own;
}

static void leave_namespace(int own) {
  if (setns(own, CLONE_NEWIPC)) fail("cannot leave an IPC namespace");
  close(own);
}

static void *attach(int id) {
  void *memory = shmat(id, NULL, 0);
  if (memory == (void *)-1) fail("cannot attach shared memory");
  return memory;
}

/* Returns the end of the titles in a file of /proc/sysvipc, or NULL if no row follows. */
static const char *read_rows(const char *name) {
  static char text[4 * PAGE];
  read_text(text, sizeof text, "/proc/sysvipc/%s", name);
  const char *end = strchr(text, '\n');
  return end && end[1] ? end : NULL;
}

/* With NULL, this looks at the namespace of the programs, which a restore does not replace. */
void save_segments(const Jail *jail) {
  int own = enter_namespace(jail);
  suspect_node(jail ? jail->first->tree->node : NULL);
  if (read_rows("sem") || read_rows("msg"))
    refuse("choose another kind of lock or queue in the program's settings",
           "a semaphore or a queue of System V exists");
  for (const char *row = read_rows("shm"); row && row[1] && !obstacle;
       row = strchr(row + 1, '\n')) {
    Segment segment = {jail};
    long size = 0;
    sscanf(row, "%d %d %o %ld", &segment.key, &segment.id, (unsigned *)&segment.mode, &size);
    if (!jail || segment.mode & SHM_DEST || segment.id >= MAX_SEGMENT_ID) {
      refuse(USE_OTHER_MEMORY, "a segment of System V cannot get its ID again");
      break;
    }
    char *memory = attach(segment.id);
    segment.content = reserve_region(size);
    save_bytes(segment.content.offset, memory, size);
    shmdt(memory);
    *ADD(snapshot->segments) = segment;
  }
  leave_namespace(own);
}

/* Call this when all processes have ended. The programs had no such object at the snapshot. */
void check_leftovers(void) {
  if (read_rows("sem") || read_rows("msg") || read_rows("shm"))
    fail("a branch has left an object of System V");
}

/* Call this when the jail has new namespaces. */
void restore_segments(const Jail *jail) {
  EACH(segment, snapshot->segments) {
    if (segment->jail != jail) continue;
    int own = enter_namespace(jail), id;
    int flags = IPC_CREAT | IPC_EXCL | (segment->mode & 0777);
    while ((id = shmget(segment->key, segment->content.size, flags)) >= 0 && id < segment->id)
      shmctl(id, IPC_RMID, NULL);
    if (id != segment->id) fail("cannot create segment %d again", segment->id);
    char *memory = attach(id);
    load_bytes(segment->content, memory);
    shmdt(memory);
    leave_namespace(own);
  }
}
