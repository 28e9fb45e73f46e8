/* Describes the kernel's objects behind all descriptors of a run, and builds new ones like them. */
#include "snapshot/sockets.h"
#include <linux/kcmp.h>
#include <linux/magic.h>
#include <linux/major.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

#define STATUS_FLAGS (O_ACCMODE | O_APPEND | O_NONBLOCK | O_SYNC | O_DIRECT | O_NOATIME)

static long find_file_system(int fd) {
  struct statfs system;
  return fstatfs(fd, &system) ? 0 : system.f_type;
}

/* `tee` takes nothing out of the pipe. */
static void save_pipe(Object *object) {
  int size = 0, ends[2];
  object->kind = PIPE;
  object->value = fcntl(object->fd, F_GETPIPE_SZ);
  if (find_file_system(object->fd) != PIPEFS_MAGIC || object->flags & O_DIRECT)
    return refuse("start the server directly, or let it use a pipe or a file", "a FIFO is open");
  if ((object->flags & O_ACCMODE) == O_WRONLY || ioctl(object->fd, FIONREAD, &size) || !size)
    return;
  /* The bytes come back without the gaps between them, so a full pipe would have room. */
  if (size > (long)object->value / 2) return refuse(READ_IT, "a pipe is congested");
  object->unread = (Bytes){allot(size), size};
  if (pipe2(ends, O_CLOEXEC)) fail("cannot create a pipe");
  if (fcntl(ends[0], F_SETPIPE_SZ, object->value) < 0 ||
      tee(object->fd, ends[1], size, SPLICE_F_NONBLOCK) != size ||
      read(ends[0], object->unread.data, size) != size)
    refuse(READ_IT, "a pipe cannot be copied");
  close(ends[0]);
  close(ends[1]);
}

static void describe_special(Object *object, const char *name, const char *info) {
  if (strstr(name, "[eventfd]")) {
    object->kind = EVENTFD;
    object->value = find_field(info, "eventfd-count:", 16);
    object->eventfd_id = find_field(info, "eventfd-id:", 10);
    object->is_semaphore = find_field(info, "eventfd-semaphore:", 10);
    if (has_eventfd_semaphores && !find_line(info, "eventfd-semaphore:"))
      refuse(UPGRADE_KERNEL, "only Linux 6.5 tells which eventfd is a semaphore");
  } else if (strstr(name, "[signalfd]")) {
    object->kind = SIGNALFD;
    object->value = find_field(info, "sigmask:", 16);
  } else if (strstr(name, "pidfd")) {
    object->kind = PIDFD;
    object->value = find_field(info, "Pid:", 10);
    if ((long)object->value <= 0) refuse(BECOME_IDLE, "the pidfd of an ended process is open");
  } else if (strstr(name, "[eventpoll]")) {
    object->kind = EPOLL;
    save_interests(object, info);
  } else if (strstr(name, "inotify")) {
    refuse("turn off live reloading, or let it poll", "it watches files with inotify");
  } else if (object->holder || find_file_system(object->fd) != NSFS_MAGIC)
    refuse(CLOSE_IT, "%s is open", name);
}

/* The supervisor's side lasts as long as its jail. A program's side opens again by its name. */
static bool save_terminal(Object *object) {
  if (!object->holder) return ioctl(object->fd, TIOCGPTN, &(int){0}) == 0;
  if (!is_terminal_of(object->jail, object->fd)) return false;
  object->kind = NAMED;
  object->place = (JailPath){object->jail, TERMINAL};
  object->terminal = allot(sizeof *object->terminal);
  return tcgetattr(object->fd, object->terminal) == 0;
}

static void describe(Object *object, const char *info) {
  char name[PATH_MAX] = "";
  mode_t mode = object->status.st_mode;
  object->flags = fcntl(object->fd, F_GETFL);
  bool is_path = object->flags & O_PATH;
  if (object->flags & O_ASYNC)
    return refuse("run the server as one process, without O_ASYNC", "a descriptor sends signals");
  if (S_ISSOCK(mode) && !is_path) return save_socket(object);
  if (S_ISFIFO(mode) && !is_path) return save_pipe(object);
  if (S_ISCHR(mode) && save_terminal(object)) return;
  if (!find_path(object->fd, name) || *name != '/') return describe_special(object, name, info);
  object->kind = NAMED;
  object->place = (JailPath){object->jail, allot_text(name)};
  object->value = find_field(info, "pos:", 10);
  if (S_ISDIR(mode) && object->value != 0) refuse(CLOSE_IT, "%s is being listed", name);
  if (S_ISCHR(mode) && major(object->status.st_rdev) != MEM_MAJOR)
    refuse(CLOSE_IT, "%s is open", name);
}

static Object *find_object(int copy, const struct stat *status) {
  FOR_EACH(Object, object, snapshot->objects) {
    if (object->status.st_ino != status->st_ino || object->status.st_dev != status->st_dev)
      continue;
    long order = syscall(SYS_kcmp, getpid(), getpid(), KCMP_FILE, copy, object->fd);
    if (order < 0) refuse(UPGRADE_KERNEL, "the kernel cannot compare descriptors");
    if (order == 0) return object;
  }
  return NULL;
}

/* List the supervisor's own before it makes any copy. */
void list_descriptors(Table *table, pid_t pid) {
  DIR *folder = fdopendir(open_proc(pid, "fd", O_RDONLY));
  for (struct dirent *entry; (entry = readdir(folder));) {
    int fd = atoi(entry->d_name);
    bool is_fixed = pid == getpid() && (fd < 3 || fd == store || fd == dirfd(folder));
    if (entry->d_name[0] != '.' && !is_fixed) ADD(*table)->fd = fd;
  }
  closedir(folder);
}

/* With NULL, this saves the supervisor's own descriptors. They must come last. */
void save_table(Table *table, const Process *process) {
  EACH(slot, *table) {
    if (obstacle) return;
    if (process) snapshot->channel = later(snapshot->channel, slot->fd + 1);
    else if (slot->fd > store)
      return refuse("let the nodes open fewer connections and files, or raise `ulimit -n`",
                    "the supervisor has too many descriptors");
    struct stat status;
    int copy = process ? borrow(process, slot->fd) : fcntl(slot->fd, F_DUPFD_CLOEXEC, 0);
    if (fstat(copy, &status)) return refuse("raise `ulimit -n`", "a descriptor cannot be copied");
    char *info = read_proc(process ? process->pid : getpid(), "fdinfo/%d", slot->fd);
    slot->closes_on_exec = find_field(info, "flags:", 8) & O_CLOEXEC;
    save_locks(slot, info);
    if ((slot->object = find_object(copy, &status))) close(copy);
    else {
      Object *object = slot->object = allot(sizeof *object);
      *object = (Object){snapshot->objects, .fd = copy, .status = status, .holder_fd = slot->fd};
      object->holder = process ? process->pid : 0;
      object->jail = process ? process->tree->node->jail : NULL;
      object->root = process ? find_root(process->tree->node) : SANDBOX;
      snapshot->objects = object;
      describe(object, info);
    }
    free(info);
  }
}

/* The supervisor may have a file from a jail's mounts, and those may be gone. */
static bool find_own_place(Object *object) {
  const char *rest = find_saved_path(&snapshot->files, &object->status);
  if (rest) {
    char *path = allot(sizeof SANDBOX + strlen(rest));
    object->place.path = strcat(strcpy(path, SANDBOX), rest);
    return true;
  }
  for (const Node *node = nodes; node < nodes + MAX_NODES; node++)
    if ((object->place.jail = node->jail) && leads_to(object->place, &object->status)) return true;
  return false;
}

/* The supervisor opens the file again, and has more rights than a node on the others of /proc. */
static bool is_harmless_in_proc(const Object *object) {
  const char *names[] = {"stat",    "statm",  "status", "io",        "limits", "meminfo",
                         "loadavg", "uptime", "cgroup", "mountinfo", "mounts"};
  bool is_known = S_ISDIR(object->status.st_mode);
  for (size_t i = 0; i < LENGTH(names); i++)
    is_known |= !strcmp(basename(object->place.path), names[i]);
  return is_known && !strstr(object->place.path, "/task/");
}

/* The supervisor holds the other end of a node's connections. */
void suspect_holder(const Object *object) {
  if (object->holder) suspect(find_saved(object->holder)->process);
  else suspect_node(object->socket ? object->socket->node : NULL);
}

static void save_place(Object *object) {
  suspect_holder(object);
  const char *path = object->place.path;
  bool is_written = S_ISREG(object->status.st_mode) && (object->flags & O_ACCMODE) != O_RDONLY;
  if (object->status.st_nlink == 0) {
    object->kind = NAMELESS;
    object->nameless = save_nameless_file(object->fd, &object->status, object->place);
  } else if (!leads_to(object->place, &object->status)) {
    /* A node's input is the sandbox's /dev/null (confine.c). */
    if (!strcmp(path, SANDBOX "/dev/null") && leads_to((JailPath){NULL, path}, &object->status))
      object->place.jail = NULL;
    else if (object->holder || !find_own_place(object))
      refuse(CLOSE_IT, "%s is open, and has moved", path);
  } else if (is_in_proc(object->fd) && !is_harmless_in_proc(object))
    refuse(CLOSE_IT, "%s is open", path);
  else if (is_written && !find_saved_path(&snapshot->files, &object->status))
    refuse(USE_VOLUME, "%s of the host is open for writing", path);
}

/* Call this after the files are saved. */
void save_places(void) {
  FOR_EACH(Object, object, snapshot->objects)
    if (object->kind == NAMED && !object->terminal && !obstacle) save_place(object);
}

void close_copies(void) {
  FOR_EACH(Object, object, snapshot->objects) close(object->fd);
}

/* Closes the supervisor's descriptors, and reserves the numbers of the saved ones. */
void clear_own_table(const Table *table) {
  int first = 3;
  EACH(slot, *table) {
    if (slot->object->kind != PERMANENT) continue;
    if (first < slot->fd) syscall(SYS_close_range, first, slot->fd - 1, 0);
    first = slot->fd + 1;
  }
  syscall(SYS_close_range, first, store - 1, 0);
  syscall(SYS_close_range, store + 1, ~0U, 0);
  EACH(slot, *table)
    if (slot->object->kind != PERMANENT) dup3(2, slot->fd, O_CLOEXEC);
}

static void restore_pipe(const Object *any) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) || fcntl(ends[0], F_SETPIPE_SZ, any->value) < 0)
    fail("cannot create a pipe");
  bool is_filled = false;
  FOR_EACH(Object, end, snapshot->objects) {
    if (end->kind != PIPE || end->status.st_ino != any->status.st_ino) continue;
    end->fd = reopen(ends[0], (end->flags & O_ACCMODE) | O_NONBLOCK);
    if (is_filled || end->unread.size == 0) continue;
    is_filled = write(ends[1], end->unread.data, end->unread.size) == (ssize_t)end->unread.size;
    if (!is_filled) fail("cannot fill a pipe");
  }
  close(ends[0]);
  close(ends[1]);
}

static int open_again(const Object *object) {
  int flags = object->flags & O_PATH ? O_PATH | O_NOFOLLOW : object->flags & STATUS_FLAGS;
  if (object->terminal) flags |= O_NOCTTY;
  int fd = object->nameless ? reopen(object->nameless->fd, flags & ~O_NOFOLLOW)
                            : open_place(object->place, flags);
  if (object->terminal) tcsetattr(fd, TCSANOW, object->terminal);
  if (object->value) lseek(fd, object->value, SEEK_SET);
  return fd;
}

static int create_eventfd(const Object *object) {
  int fd = eventfd(0, EFD_CLOEXEC | (object->is_semaphore ? EFD_SEMAPHORE : 0));
  return object->value && eventfd_write(fd, object->value) ? -1 : fd;
}

static void create(Object *object) {
  switch (object->kind) {
  case NAMED:
  case NAMELESS: object->fd = open_again(object); break;
  case PIPE: restore_pipe(object); break;
  case EVENTFD: object->fd = create_eventfd(object); break;
  case SIGNALFD:
    object->fd = syscall(SYS_signalfd4, -1, &object->value, sizeof object->value, O_CLOEXEC);
    break;
  case PIDFD: object->fd = syscall(SYS_pidfd_open, object->value, 0); break;
  case EPOLL: object->fd = syscall(SYS_epoll_create1, O_CLOEXEC); break;
  default: break;
  }
}

/* Call this when the processes exist. */
void restore_objects(void) {
  FOR_EACH(Nameless, file, snapshot->nameless) restore_nameless(file);
  FOR_EACH(Object, object, snapshot->objects) object->fd = -1;
  restore_sockets();
  FOR_EACH(Object, object, snapshot->objects) {
    if (object->kind == PERMANENT) continue;
    if (object->fd < 0) create(object);
    struct stat status;
    if (fstat(object->fd, &status))
      fail("cannot create %s again", object->place.path ?: "a descriptor");
    fcntl(object->fd, F_SETFL, object->flags);
    if (object->kind == PIPE || object->kind == SOCKET || object->kind == NAMELESS)
      note_renewal(&object->status, &status);
  }
}

void restore_own_table(const Table *table) {
  EACH(slot, *table)
    if (slot->object->kind != PERMANENT) dup3(slot->object->fd, slot->fd, O_CLOEXEC);
}
