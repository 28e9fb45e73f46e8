/*
 * Reading and writing. A thread is held until its descriptor is ready, and then the kernel runs the
 * call.
 */
#include "calls/calls.h"
#include "files/files.h"
#include "jails/jails.h"
#include "network/network.h"
#include "waits/waits.h"
#include <stddef.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>

/* A longer write is cut short, as Linux does at 2 GB. */
#define MAX_WRITE (64 << 20)
/* The most that the supervisor moves at once. It is more than fits into a datagram. */
#define MAX_PART (1 << 20)
#define MAX_OUTPUT_PART (64 << 10)

static char part[MAX_PART];

/* Whether the call works on a regular file. */
bool is_on_file(const Thread *thread) {
  const Target *target = find_target(thread);
  return target && S_ISREG(target->file.st_mode);
}

static bool is_random_device(const struct stat *file) {
  return S_ISCHR(file->st_mode) &&
         (file->st_rdev == makedev(1, 8) || file->st_rdev == makedev(1, 9));
}

/*
 * Tries a call on a descriptor that `poll` does not call ready. Returns false if the call would
 * block.
 */
static bool try_anyway(Thread *thread, const Target *target) {
  return run_without_blocking(thread, target) != -EAGAIN || !rewind_call(thread);
}

static void read_random_device(Thread *thread) {
  size_t size = measure_buffers(thread), filled = 0;
  for (size_t copied = 1; filled < size && copied > 0; filled += copied) {
    size_t wanted = size - filled < MAX_PART ? size - filled : MAX_PART;
    draw_random_bytes(thread->process->tree, part, wanted);
    copied = fill_buffers(thread, filled, part, wanted);
  }
  answer(thread, filled > 0 || size == 0 ? (long)filled : -EFAULT);
}

/*
 * Whether `read` or `write` on the descriptor does the same as the call, which has no address and
 * no control message.
 */
static bool is_plain(const Thread *thread) {
  long call = thread->registers.call;
  if (call == SYS_sendto || call == SYS_recvfrom) return argument(thread, 4) == 0;
  if (call != SYS_sendmsg && call != SYS_recvmsg)
    return call != SYS_recvmmsg && call != SYS_sendmmsg;
  struct msghdr message;
  return peek(thread, argument(thread, 1), &message, sizeof message) && !message.msg_name &&
         message.msg_controllen == 0;
}

static bool is_stream(const Target *target) {
  return read_option(target->copy, SOL_SOCKET, SO_TYPE) == SOCK_STREAM;
}

static bool waits_for_all(const Thread *thread, const Target *target) {
  return (message_flags(thread) & (MSG_WAITALL | MSG_PEEK | MSG_OOB)) == MSG_WAITALL &&
         is_stream(target) && is_plain(thread);
}

/*
 * With MSG_WAITALL, a read returns when its buffers are full. So the supervisor collects the bytes.
 */
static void read_in_parts(Thread *thread, const Target *target) {
  size_t missing = measure_buffers(thread) - thread->written;
  ssize_t size = recv(target->copy, part, missing < MAX_PART ? missing : MAX_PART, MSG_DONTWAIT);
  if (size < 0 && errno != EAGAIN)
    return answer(thread, thread->written ? (long)thread->written : -errno);
  if (size > 0 && fill_buffers(thread, thread->written, part, size) != (size_t)size)
    return answer(thread, -EFAULT);
  if (size > 0) thread->written += size;

  bool is_over = size == 0 || (size_t)size == missing;
  if (!is_over && wait_for_target(thread, target, POLLIN) == HELD) return;
  if (!is_over && thread->written == 0) return;
  if (thread->registers.call == SYS_recvmsg)
    poke_zeros(thread, argument(thread, 1) + offsetof(struct msghdr, msg_flags), sizeof(int));
  answer(thread, thread->written);
}

/* For the other calls with MSG_WAITALL, in which the kernel would sleep. */
static void receive_available(Thread *thread, const Target *target) {
  note_call(thread, DIFFERS(short_receive), 4);
  int flags = fcntl(target->copy, F_GETFL);
  fcntl(target->copy, F_SETFL, flags | O_NONBLOCK);
  if (thread->registers.call == SYS_recvfrom || !receive_with_control(thread))
    run_call(thread, thread->registers);
  fcntl(target->copy, F_SETFL, flags);
}

static void read_from(Thread *thread, const Target *target) {
  if (is_random_device(&target->file)) return read_random_device(thread);
  if (S_ISREG(target->file.st_mode) && target->file.st_size == 0 &&
      read_proc_file(thread, target->copy))
    return;
  /* A signalfd has no file type. */
  if (thread->process->has_signalfd && !(target->file.st_mode & S_IFMT))
    check_pending_signals(thread);
  if (S_ISSOCK(target->file.st_mode) && report_timeout(thread, target)) return;
  bool blocks = may_block(thread, target);
  if (blocks && waits_for_all(thread, target)) return read_in_parts(thread, target);
  if (blocks && !is_ready(target, POLLIN) && !has_signal(thread)) {
    if (!may_have_signalfd_input(thread) || !try_anyway(thread, target))
      wait_for_target(thread, target, POLLIN);
    return;
  }
  long call = thread->registers.call;
  if (blocks && message_flags(thread) & MSG_WAITALL && is_stream(target) && !has_signal(thread))
    receive_available(thread, target);
  else if (call == SYS_recvmsg || call == SYS_recvmmsg) receive_with_control(thread);
}

void handle_read(Thread *thread) {
  const Target *target = find_target(thread);
  if (target) read_from(thread, target);
}

/* The standard output or error of a process tree. Others can reach it, as by /proc/1/fd/1. */
typedef struct {
  Tree *tree;
  int fd;
  int reader; /* the supervisor's end */
} Output;

static Output find_output(const Thread *thread, const Target *target) {
  const struct stat *file = &target->file;
  const Jail *jail = thread->process->tree->node->jail;
  if (S_ISCHR(file->st_mode) && is_terminal_of(jail, target->copy) && jail->first)
    return (Output){jail->first->tree, 1, jail->terminal};
  for (int fd = 1; fd <= 2 && S_ISFIFO(file->st_mode); fd++)
    FOR_EACH(Tree, tree, trees)
      if (file->st_ino == tree->output_inodes[fd - 1] && file->st_dev == tree->pipe_device)
        return (Output){tree, fd, tree->outputs[fd - 1]};
  return (Output){0};
}

static void send_output(Output output, size_t size) {
  SEND(output, .tree = output.tree, .fd = output.fd, .bytes = {part, size});
  if (output.fd != 1) return;
  add_to_digest(part, size);
  pause_after_turn();
}

/* If a file is the output of a process tree, this sends what the kernel has put into it. */
void forward_output(const Thread *thread, const Target *target) {
  Output output = find_output(thread, target);
  if (!output.tree) return;
  for (ssize_t size; (size = read(output.reader, part, MAX_OUTPUT_PART)) > 0;)
    send_output(output, size);
}

static void write_output(Thread *thread, Output output) {
  size_t sent = 0, size;
  for (; sent < MAX_WRITE && (size = read_buffers(thread, sent, part, MAX_OUTPUT_PART));
       sent += size)
    send_output(output, size);
  /* Events wait in memory until the turn ends, so a flood must end it. */
  thread->yields = sent >= MAX_OUTPUT_PART;
  answer(thread, sent > 0 || measure_buffers(thread) == 0 ? (long)sent : -EFAULT);
}

/*
 * A blocking write returns when all its bytes are written, and they may not fit at once. So the
 * supervisor writes them.
 */
static void write_in_parts(Thread *thread, const Target *target, size_t total) {
  size_t offered = read_buffers(thread, thread->written, part, MAX_PART);
  /* The kernel would first wait for room, and only then look at the buffer. */
  if (offered == 0) return answer(thread, thread->written ? (long)thread->written : -EFAULT);
  int flags = fcntl(target->copy, F_GETFL);
  fcntl(target->copy, F_SETFL, flags | O_NONBLOCK);
  ssize_t size = write(target->copy, part, offered);
  bool has_failed = size == 0 || (size < 0 && errno != EAGAIN);
  fcntl(target->copy, F_SETFL, flags);
  if (size > 0) thread->written += size;

  bool is_over = has_failed || thread->written == total;
  if (!is_over && wait_for_target(thread, target, POLLOUT) == HELD) return;
  /*
   * If nothing was written, the kernel runs the call and reports the error, with SIGPIPE if that is
   * due.
   */
  if (thread->written > 0) answer(thread, thread->written);
}

static void write_to(Thread *thread, const Target *target) {
  if (S_ISREG(target->file.st_mode)) return note_file_write(&target->file);
  thread->vain_polls = 0;
  Output output = find_output(thread, target);
  if (output.tree) return write_output(thread, output);
  bool is_socket = S_ISSOCK(target->file.st_mode);
  if (is_socket && (is_udp(target->copy) ? send_datagrams(thread, target->copy)
                                         : report_timeout(thread, target)))
    return;
  if (!may_block(thread, target)) return;
  /* A batch sends as many messages as fit. */
  size_t size = thread->registers.call == SYS_sendmmsg ? 0 : measure_buffers(thread);
  /*
   * An eventfd has no file type. It takes only eight bytes of a write, and whether it does depends
   * on their value.
   */
  bool takes_any_bytes = is_plain(thread) && target->file.st_mode & S_IFMT;
  if (size > PIPE_BUF && takes_any_bytes) return write_in_parts(thread, target, size);
  /*
   * `poll` cannot tell whether a long message fits, or whether the receiver of a datagram has room.
   * And a socket takes more bytes long after `poll` has stopped calling it writable.
   */
  bool is_writable = is_ready(target, POLLOUT);
  if ((is_writable && takes_any_bytes) || has_signal(thread) || try_anyway(thread, target)) return;
  if (!is_writable) wait_for_target(thread, target, POLLOUT);
  else retry_later(thread, find_socket_deadline(thread, target->copy, SO_SNDTIMEO));
}

void handle_write(Thread *thread) {
  const Target *target = find_target(thread);
  if (target) write_to(thread, target);
}
