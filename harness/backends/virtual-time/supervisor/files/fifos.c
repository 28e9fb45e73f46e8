/*
 * Opening a FIFO waits until somebody opens its other end (fifo(7)). While the supervisor holds the
 * thread, it keeps the thread's end open itself, so that the other side finds a partner.
 */
#include "files/files.h"

/* Until a process creates one, no `open` needs a closer look. Images have none. */
static bool has_fifos;

void handle_mknod(Thread *thread) {
  has_fifos |= S_ISFIFO(argument(thread, thread->registers.call == SYS_mknod ? 1 : 2));
}

void leave_fifo(Thread *thread) {
  if (thread->fifo.inode) close(thread->fifo.end);
  thread->fifo = (FifoWait){0};
}

/* `tee` takes nothing out. It reports the end of the data only if there is no writer. */
static bool has_writer(int reader) {
  int sink[2];
  if (pipe2(sink, O_CLOEXEC)) fail("cannot create a pipe");
  bool is_at_end = tee(reader, sink[1], 1, SPLICE_F_NONBLOCK) == 0;
  close(sink[0]);
  close(sink[1]);
  return !is_at_end;
}

static void enter_fifo(Thread *thread, int fifo, ino_t inode, bool reads) {
  int end = reopen(fifo, (reads ? O_RDONLY : O_WRONLY) | O_NONBLOCK);
  bool has_partner = reads ? has_writer(end) : end >= 0;
  if (end < 0) {
    int reader = reopen(fifo, O_RDONLY | O_NONBLOCK);
    end = reopen(fifo, O_WRONLY | O_NONBLOCK);
    close(reader);
  }
  thread->fifo = (FifoWait){inode, end, reads, has_partner};
}

/* Lets the threads go on that wait for an end with this access mode. */
static void wake_partners(ino_t inode, int mode) {
  FOR_EACH(Thread, thread, threads) {
    if (thread->fifo.inode != inode || mode == (thread->fifo.reads ? O_RDONLY : O_WRONLY)) continue;
    thread->fifo.has_partner = true;
    wake(thread);
  }
}

static void open_fifo(Thread *thread, int fifo, ino_t inode, int flags) {
  int mode = flags & O_ACCMODE;
  bool may_wait = mode != O_RDWR && !(flags & O_NONBLOCK);
  if (may_wait && thread->fifo.inode != inode) {
    leave_fifo(thread);
    enter_fifo(thread, fifo, inode, mode == O_RDONLY);
  }
  if (may_wait && !thread->fifo.has_partner) {
    /* After INTERRUPTED the kernel runs the call, and sees the signal. */
    if (wait_for(thread, WAITS_FOR_TIME, NEVER) != HELD) leave_fifo(thread);
    return;
  }
  /* The partner may have closed its end again, and the call must not sleep then. */
  int both_ends = may_wait ? reopen(fifo, O_RDWR) : -1;
  bool is_open = run_call(thread, thread->registers) >= 0;
  if (both_ends >= 0) close(both_ends);
  leave_fifo(thread);
  if (is_open) wake_partners(inode, mode);
}

void handle_open(Thread *thread) {
  int flags = has_fifos ? read_open_flags(thread) : O_PATH;
  if (flags & (O_PATH | O_DIRECTORY) || (flags & O_CREAT && flags & O_EXCL)) return;
  NameArgument names[2];
  list_names(thread, names);
  /* The name may be gone by the time that the partner comes. */
  int fd =
      thread->fifo.inode ? dup(thread->fifo.end) : open_name(thread, names[0], flags & O_NOFOLLOW);
  struct stat file;
  if (fd < 0) return;
  if (!fstat(fd, &file) && S_ISFIFO(file.st_mode)) open_fifo(thread, fd, file.st_ino, flags);
  close(fd);
}
