/*
 * The times, owners and inode numbers of files, and syncing.
 *
 * A file that is older than the run is an input, and keeps its modification time, on which caches
 * such as Python's depend. A file that the run has changed shows the virtual time of its last
 * write. Inodes are numbered in the order of first sight.
 */
#include "files/files.h"
#include <sys/sysmacros.h>

#define MIN_SYNC_TIME (200 * MICROSECOND)
#define MAX_SYNC_TIME MILLISECOND

typedef struct File {
  dev_t device;
  ino_t inode;
  ino_t shown_inode;
  struct timespec modified; /* zero if the supervisor has not seen a change */
  struct timespec accessed; /* as a program has set it */
  uid_t user;               /* as a program has set them (users.c) */
  gid_t group;
  bool has_access_time, has_owner;
  struct File *next; /* in its bucket */
} File;

static ino_t next_inode = 2;

/* The devices that have appeared during the run, oldest first. */
static dev_t *new_devices;
static size_t new_device_count;

/* From now on, the files of this device are others than those that had the same numbers before. */
void note_new_device(dev_t device) {
  new_devices = resize(new_devices, (new_device_count + 1) * sizeof device);
  new_devices[new_device_count++] = device;
}

static dev_t identify_device(dev_t device) {
  for (size_t i = new_device_count; i-- > 0;)
    if (new_devices[i] == device) return ~(dev_t)i;
  return device;
}

/* A hash table. The nodes of `tsearch` would not come from `resize`. */
static File *buckets[1 << 14];

static File **locate_file(dev_t device, ino_t inode) {
  File **link = &buckets[inode % LENGTH(buckets)];
  while (*link && ((*link)->device != device || (*link)->inode != inode)) link = &(*link)->next;
  return link;
}

static File *find_file(dev_t device, ino_t inode) {
  finish_creation();
  File **link = locate_file(identify_device(device), inode);
  if (*link) return *link;
  *link = resize(NULL, sizeof **link);
  **link = (File){identify_device(device), inode, next_inode++};
  return *link;
}

/* Returns the entry of a file, which is then no longer in the table, or NULL. */
static File *take_file(dev_t device, ino_t inode) {
  File **link = locate_file(identify_device(device), inode), *file = *link;
  if (file) *link = file->next;
  return file;
}

/* Moves entries to new inodes. All leave first, because two files may have swapped their inodes. */
void renew_files(const Renewal *renewals, size_t count) {
  File **files = resize(NULL, count * sizeof *files);
  for (size_t i = 0; i < count; i++)
    files[i] = take_file(renewals[i].old_device, renewals[i].old_inode);
  for (size_t i = 0; i < count; i++) {
    free(take_file(renewals[i].new_device, renewals[i].new_inode));
    if (!files[i]) continue;
    files[i]->device = identify_device(renewals[i].new_device);
    files[i]->inode = renewals[i].new_inode;
    files[i]->next = NULL;
    *locate_file(files[i]->device, files[i]->inode) = files[i];
  }
  free(files);
}

ino_t find_shown_inode(dev_t device, ino_t inode) { return find_file(device, inode)->shown_inode; }

static struct timespec read_wall_clock(void) {
  long ns = read_clock(CLOCK_REALTIME);
  return (struct timespec){ns / SECOND, ns % SECOND};
}

void note_file_write(const struct stat *file) {
  find_file(file->st_dev, file->st_ino)->modified = read_wall_clock();
}

/*
 * Whether a new file gets the inode of a removed one depends on the host. So it gets a new number
 * in either case.
 */
void note_new_file(const struct stat *file, long wall_time) {
  ino_t number = next_inode;
  File *known = find_file(file->st_dev, file->st_ino);
  *known = (File){known->device,
                  known->inode,
                  number,
                  {wall_time / SECOND, wall_time % SECOND},
                  .next = known->next};
  next_inode = number + 1;
}

/* An ID of -1 stays as the thread sees it. */
void note_owner(const Thread *thread, const struct stat *status, uid_t user, gid_t group) {
  File *file = find_file(status->st_dev, status->st_ino);
  if (user != (uid_t)-1 || !file->has_owner)
    file->user = user != (uid_t)-1 ? user : thread->identity.user.effective;
  if (group != (gid_t)-1 || !file->has_owner)
    file->group = group != (gid_t)-1 ? group : thread->identity.group.effective;
  file->has_owner = true;
}

static void show_owner(const Thread *thread, const File *file, uid_t *user, gid_t *group) {
  if (!thread->process->tree->node->jail) return;
  *user = file->has_owner ? file->user : thread->identity.user.effective;
  *group = file->has_owner ? file->group : thread->identity.group.effective;
}

/*
 * The real time at which the supervisor started, on the clock with which the kernel stamps files.
 */
static struct timespec real_start;

__attribute__((constructor)) static void note_real_start(void) {
  clock_gettime(CLOCK_REALTIME_COARSE, &real_start);
}

/*
 * Whether the kernel has set this time during the run. Any other time is old, or the program has
 * set it.
 */
static bool is_from_kernel(struct timespec real) {
  if (real.tv_sec == real_start.tv_sec) return real.tv_nsec >= real_start.tv_nsec;
  return real.tv_sec > real_start.tv_sec && real.tv_sec <= time(NULL) + 1;
}

static struct timespec find_shown_time(File *file, struct timespec real) {
  if (!is_from_kernel(real)) return real;
  if (!file->modified.tv_sec) file->modified = read_wall_clock();
  return file->modified;
}

/*
 * All files seem to lie on one device, but /dev/shm has its own. MariaDB takes a log on that device
 * for persistent memory, and never syncs it.
 */
static int find_shown_device(const Thread *thread, mode_t mode, dev_t device, ino_t inode) {
  if (!S_ISDIR(mode)) return 1;
  char path[48];
  struct stat memory;
  snprintf(path, sizeof path, "/proc/%d/root/dev/shm", thread->process->pid);
  return !lstat(path, &memory) && memory.st_dev == device && memory.st_ino == inode ? 2 : 1;
}

static void edit_stat(const Thread *thread, long address) {
  struct stat result;
  if (!peek(thread, address, &result, sizeof result)) return;
  File *file = find_file(result.st_dev, result.st_ino);
  int device = find_shown_device(thread, result.st_mode, result.st_dev, result.st_ino);
  result.st_dev = makedev(0, device);
  show_owner(thread, file, &result.st_uid, &result.st_gid);
  result.st_ino = file->shown_inode;
  result.st_ctim = result.st_mtim = find_shown_time(file, result.st_mtim);
  result.st_atim = file->has_access_time ? file->accessed : result.st_mtim;
  poke(thread, address, &result, sizeof result);
}

static void edit_statx(const Thread *thread, long address) {
  struct statx result;
  if (!peek(thread, address, &result, sizeof result)) return;
  dev_t device = makedev(result.stx_dev_major, result.stx_dev_minor);
  File *file = find_file(device, result.stx_ino);
  struct timespec real = {result.stx_mtime.tv_sec, result.stx_mtime.tv_nsec};
  struct timespec shown = find_shown_time(file, real);
  result.stx_dev_major = 0;
  result.stx_dev_minor = find_shown_device(thread, result.stx_mode, device, result.stx_ino);
  show_owner(thread, file, &result.stx_uid, &result.stx_gid);
  result.stx_ino = file->shown_inode;
  result.stx_mtime = (struct statx_timestamp){.tv_sec = shown.tv_sec, .tv_nsec = shown.tv_nsec};
  result.stx_atime = result.stx_btime = result.stx_ctime = result.stx_mtime;
  if (file->has_access_time)
    result.stx_atime = (struct statx_timestamp){file->accessed.tv_sec, file->accessed.tv_nsec};
  poke(thread, address, &result, sizeof result);
}

void handle_stat(Thread *thread) {
  long call = thread->registers.call;
  if (run_call(thread, thread->registers) != 0) return;
  if (call == SYS_statx) edit_statx(thread, argument(thread, 4));
  else edit_stat(thread, argument(thread, call == SYS_newfstatat ? 2 : 1));
}

static void note_times(const struct stat *status, bool keeps_access, bool keeps_modification) {
  File *file = find_file(status->st_dev, status->st_ino);
  if (!keeps_modification) file->modified = read_wall_clock();
  if (keeps_access) return;
  file->accessed = is_from_kernel(status->st_atim) ? read_wall_clock() : status->st_atim;
  file->has_access_time = true;
}

void handle_utime(Thread *thread) {
  long call = thread->registers.call;
  struct timespec given[2] = {0};
  bool is_at = call == SYS_utimensat || call == SYS_futimesat;
  bool follows = call != SYS_utimensat || !(argument(thread, 3) & AT_SYMLINK_NOFOLLOW);
  if (call == SYS_utimensat) peek(thread, argument(thread, 2), given, sizeof given);
  if (run_call(thread, thread->registers) != 0) return;
  struct stat status;
  int fd = open_name(thread, (NameArgument){is_at, is_at}, follows ? 0 : O_NOFOLLOW);
  if (!fstat(fd, &status))
    note_times(&status, given[0].tv_nsec == UTIME_OMIT, given[1].tv_nsec == UTIME_OMIT);
  close(fd);
}

/*
 * Extends a file with a hole. The files of nodes are in memory, and three etcd nodes would fill 384
 * MB of it with zeros.
 */
void handle_fallocate(Thread *thread) {
  const Target *target = find_target(thread);
  long offset = argument(thread, 2), length = argument(thread, 3);
  bool is_plain =
      (int)argument(thread, 1) == 0 && offset >= 0 && length > 0 && length < NEVER - offset;
  if (!target || !is_plain || offset + length <= target->file.st_size) return;
  /* After a failure, the kernel runs the call and reports the error. */
  if (ftruncate(target->copy, offset + length)) return;
  note_call(thread, DIFFERS(reservation), 4);
  answer(thread, 0);
}

/* As on a fast disk. */
long draw_sync_time(uint64_t random) {
  return MIN_SYNC_TIME + random % (MAX_SYNC_TIME - MIN_SYNC_TIME);
}

/* Takes some time, so that other threads run meanwhile. Nothing needs to reach the host's disk. */
void handle_sync(Thread *thread) {
  long call = thread->registers.call;
  const Target *target = call == SYS_sync ? NULL : find_target(thread);
  bool has_disk = target && (S_ISREG(target->file.st_mode) || S_ISDIR(target->file.st_mode));
  /* The kernel reports the error. */
  if (call != SYS_sync && !has_disk) return;
  long deadline = deadline_after(thread, draw_sync_time(thread->jitter));
  if (now() >= deadline) answer(thread, 0);
  else hold_until(thread, deadline);
}
