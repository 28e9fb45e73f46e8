/* Reading and writing. A thread is held until its descriptor is ready, and then the kernel runs the call. */
#include "supervisor.h"
#include <limits.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>
#include <sys/time.h>
#include <sys/uio.h>

/* A longer write is cut short, as Linux does at 2 GB. */
#define MAX_WRITE (64 << 20)

/* The descriptor in the first argument of a call. */
typedef struct {
  int copy;
  struct stat file;
} Target;

static bool borrow_target(const Thread *thread, Target *target) {
  target->copy = borrow(thread->process, argument(thread, 0));
  return target->copy >= 0 && fstat(target->copy, &target->file) == 0;
}

/* Whether a call on such a file never waits. */
static bool is_always_ready(const struct stat *file) {
  return S_ISREG(file->st_mode) || S_ISDIR(file->st_mode) || S_ISCHR(file->st_mode);
}

/* Whether the call works on a regular file. */
bool is_on_file(const Thread *thread) {
  Target target;
  if (!borrow_target(thread, &target)) return false;
  close(target.copy);
  return S_ISREG(target.file.st_mode);
}

static int message_flags(const Thread *thread) {
  switch (thread->registers.orig_rax) {
  case SYS_recvfrom:
  case SYS_recvmmsg:
  case SYS_sendto: return argument(thread, 3);
  case SYS_recvmsg:
  case SYS_sendmsg: return argument(thread, 2);
  default: return 0;
  }
}

static bool may_block(const Thread *thread, const Target *target) {
  return !is_always_ready(&target->file) && !(message_flags(thread) & MSG_DONTWAIT) &&
         !(fcntl(target->copy, F_GETFL) & O_NONBLOCK);
}

static bool is_ready(const Target *target, short events) {
  return poll_now(&(struct pollfd){.fd = target->copy, .events = events}, 1) > 0;
}

/* Holds the thread until the descriptor is ready, or until the timeout of a socket has passed. */
static WaitResult wait_for_target(Thread *thread, const Target *target, short events) {
  struct timeval timeout = {0};
  int option = events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO;
  if (S_ISSOCK(target->file.st_mode))
    getsockopt(target->copy, SOL_SOCKET, option, &timeout, &(socklen_t){sizeof timeout});
  long duration = timeout.tv_sec * SECOND + timeout.tv_usec * MICROSECOND;
  watch(thread, dup(target->copy), events);
  WaitResult result =
      wait_for(thread, WAITS_FOR_FILES, duration ? deadline_after(thread, duration) : NEVER);
  if (result == TIMED_OUT) answer(thread, -EAGAIN);
  /* After INTERRUPTED the kernel runs the call. It sees the signal, returns at once, and applies SA_RESTART. */
  return result;
}

/* Runs the call as if the descriptor were non-blocking. Nobody can notice, because no other thread runs meanwhile. */
static long run_without_blocking(Thread *thread, const Target *target) {
  int flags = fcntl(target->copy, F_GETFL);
  fcntl(target->copy, F_SETFL, flags | O_NONBLOCK);
  long result = run_call(thread, thread->registers);
  fcntl(target->copy, F_SETFL, flags);
  return result;
}

static bool is_random_device(const struct stat *file) {
  return S_ISCHR(file->st_mode) &&
         (file->st_rdev == makedev(1, 8) || file->st_rdev == makedev(1, 9));
}

static void read_from(Thread *thread, const Target *target) {
  if (thread->registers.orig_rax == SYS_read) {
    if (is_random_device(&target->file))
      return answer(thread, write_random_bytes(thread, argument(thread, 1), argument(thread, 2)));
    if (S_ISREG(target->file.st_mode) && target->file.st_size == 0 &&
        read_proc_file(thread, target->copy))
      return;
  }
  if (!may_block(thread, target) || is_ready(target, POLLIN) || has_signal(thread)) return;
  if (may_have_signalfd_input(thread) &&
      (run_without_blocking(thread, target) != -EAGAIN || !rewind_call(thread)))
    return;
  wait_for_target(thread, target, POLLIN);
}

void handle_read(Thread *thread) {
  Target target;
  if (!borrow_target(thread, &target)) return;
  read_from(thread, &target);
  close(target.copy);
}

/* Lists the buffers of a write, and returns their number. */
static size_t list_buffers(const Thread *thread, struct iovec buffers[IOV_MAX]) {
  long call = thread->registers.orig_rax;
  struct msghdr message = {.msg_iov = (void *)argument(thread, 1), .msg_iovlen = argument(thread, 2)};
  if (call == SYS_sendmsg && !peek(thread, argument(thread, 1), &message, sizeof message)) return 0;
  if (call != SYS_sendmsg && call != SYS_writev && call != SYS_pwritev) {
    buffers[0] = (struct iovec){(void *)argument(thread, 1), argument(thread, 2)};
    return 1;
  }
  size_t count = message.msg_iovlen > IOV_MAX ? IOV_MAX : message.msg_iovlen;
  return peek(thread, (long)message.msg_iov, buffers, count * sizeof *buffers) ? count : 0;
}

/* Copies the bytes that the thread wants to write. They are valid until the next call. */
static Bytes fetch_written_bytes(const Thread *thread) {
  static Bytes bytes;
  struct iovec buffers[IOV_MAX];
  size_t count = list_buffers(thread, buffers), size = 0;
  for (size_t i = 0; i < count; i++) size += buffers[i].iov_len;
  if (size > MAX_WRITE) size = MAX_WRITE;
  bytes.data = resize(bytes.data, size);
  ssize_t copied =
      process_vm_readv(thread->tid, &(struct iovec){bytes.data, size}, 1, buffers, count, 0);
  bytes.size = copied < 0 ? 0 : copied;
  return bytes;
}

/* Returns 1 or 2 if the file is the standard output or error of the thread's job, and otherwise 0. */
static int find_job_output(const Thread *thread, const struct stat *file) {
  for (int fd = 1; fd <= 2; fd++)
    if (S_ISFIFO(file->st_mode) && file->st_ino == thread->process->job->output_inodes[fd - 1])
      return fd;
  return 0;
}

static void write_job_output(Thread *thread, int fd) {
  Bytes bytes = fetch_written_bytes(thread);
  send_event("output", thread->process->job->id, fd, bytes.data, bytes.size);
  if (fd == 1) {
    add_to_digest(bytes.data, bytes.size);
    pause_after_turn();
  }
  answer(thread, bytes.size);
}

/* A blocking write returns when all its bytes are written, and they may not fit at once. So the supervisor writes them. */
static void write_in_parts(Thread *thread, const Target *target, Bytes bytes) {
  int flags = fcntl(target->copy, F_GETFL);
  fcntl(target->copy, F_SETFL, flags | O_NONBLOCK);
  ssize_t size = write(target->copy, bytes.data + thread->written, bytes.size - thread->written);
  bool has_failed = size < 0 && errno != EAGAIN;
  fcntl(target->copy, F_SETFL, flags);
  if (size > 0) thread->written += size;

  bool is_over = has_failed || thread->written == bytes.size;
  if (!is_over && wait_for_target(thread, target, POLLOUT) == HELD) return;
  /* If nothing was written, the kernel runs the call and reports the error, with SIGPIPE if that is due. */
  if (thread->written > 0) answer(thread, thread->written);
}

/* Whether `write` on the descriptor does the same as the call. */
static bool is_plain_write(const Thread *thread) {
  long call = thread->registers.orig_rax;
  if (call == SYS_sendto) return argument(thread, 4) == 0;
  if (call != SYS_sendmsg) return true;
  struct msghdr message;
  return peek(thread, argument(thread, 1), &message, sizeof message) && !message.msg_name &&
         message.msg_controllen == 0;
}

static void write_to(Thread *thread, const Target *target) {
  if (S_ISREG(target->file.st_mode)) return note_file_write(&target->file);
  thread->vain_polls = 0;
  int fd = find_job_output(thread, &target->file);
  if (fd) return write_job_output(thread, fd);
  if (!may_block(thread, target)) return;
  Bytes bytes = fetch_written_bytes(thread);
  if (bytes.size > PIPE_BUF && is_plain_write(thread)) write_in_parts(thread, target, bytes);
  else if (!is_ready(target, POLLOUT)) wait_for_target(thread, target, POLLOUT);
}

void handle_write(Thread *thread) {
  Target target;
  if (!borrow_target(thread, &target)) return;
  write_to(thread, &target);
  close(target.copy);
}
