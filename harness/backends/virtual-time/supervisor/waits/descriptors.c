/* Tells whether a call on a descriptor would sleep, and holds its thread until it would not. */
#include "waits/waits.h"
#include <linux/major.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>
#include <sys/time.h>
#include <sys/uio.h>

/* Whether a call on such a file never waits. */
static bool is_always_ready(const struct stat *file) {
  /* Of the devices, only terminals wait. */
  return S_ISREG(file->st_mode) || S_ISDIR(file->st_mode) ||
         (S_ISCHR(file->st_mode) && major(file->st_rdev) == MEM_MAJOR);
}

int message_flags(const Thread *thread) {
  switch (thread->registers.call) {
  case SYS_recvfrom:
  case SYS_recvmmsg:
  case SYS_sendmmsg:
  case SYS_sendto: return argument(thread, 3);
  case SYS_recvmsg:
  case SYS_sendmsg: return argument(thread, 2);
  case SYS_preadv2:
  case SYS_pwritev2: return argument(thread, 5) & RWF_NOWAIT ? MSG_DONTWAIT : 0;
  default: return 0;
  }
}

bool may_block(const Thread *thread, const Target *target) {
  return !is_always_ready(&target->file) && !(message_flags(thread) & MSG_DONTWAIT) &&
         !(fcntl(target->copy, F_GETFL) & O_NONBLOCK);
}

bool is_ready(const Target *target, short events) {
  return poll_now(&(struct pollfd){.fd = target->copy, .events = events}, 1) > 0;
}

/* Returns when SO_RCVTIMEO or SO_SNDTIMEO ends the thread's call. */
long find_socket_deadline(const Thread *thread, int socket, int option) {
  struct timeval timeout = {0};
  getsockopt(socket, SOL_SOCKET, option, &timeout, &(socklen_t){sizeof timeout});
  long duration = earlier(timeout.tv_sec, NEVER / SECOND) * SECOND + timeout.tv_usec * MICROSECOND;
  return duration ? deadline_after(thread, duration) : NEVER;
}

/* Holds the thread until the descriptor is ready, or until the timeout of a socket has passed. */
WaitResult wait_for_target(Thread *thread, const Target *target, short events) {
  int option = events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO;
  bool is_socket = S_ISSOCK(target->file.st_mode);
  watch(thread, dup(target->copy), events);
  WaitResult result =
      wait_for(thread, WAITS_FOR_FILES,
               is_socket ? find_socket_deadline(thread, target->copy, option) : NEVER);
  if (result == TIMED_OUT) answer(thread, -EAGAIN);
  /*
   * After INTERRUPTED the kernel runs the call. It sees the signal, returns at once, and applies
   * SA_RESTART.
   */
  return result;
}

/*
 * Runs the call as if the descriptor were non-blocking. Nobody can notice, because no other thread
 * runs meanwhile.
 */
long run_without_blocking(Thread *thread, const Target *target) {
  int flags = fcntl(target->copy, F_GETFL);
  fcntl(target->copy, F_SETFL, flags | O_NONBLOCK);
  long result = run_call(thread, thread->registers);
  fcntl(target->copy, F_SETFL, flags);
  return result;
}
