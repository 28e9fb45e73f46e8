/*
 * Calls that cannot be polled: waiting for a child, a file lock, a semaphore or a message. The
 * kernel runs the form of the call that does not wait. If that fails, the thread is held, and tries
 * again later.
 */
#include "waits/waits.h"
#include <sys/file.h>
#include <sys/msg.h>
#include <sys/resource.h>
#include <sys/sem.h>

/* The supervisor does not see when a lock is released, because `close` is not trapped. */
#define RETRY_INTERVAL MILLISECOND

/* The kernel does not know that such a child is stopped, so it would never report it. */
static bool has_stopped_child(const Process *parent) {
  FOR_EACH(Process, process, processes) {
    if (!process->is_stopped || process->has_ended) continue;
    char status[1024];
    read_text(status, sizeof status, "/proc/%d/status", process->pid);
    if ((pid_t)find_field(status, "PPid:", 10) == parent->pid) return true;
  }
  return false;
}

void handle_child_wait(Thread *thread) {
  if (waits_for_stop(thread) && has_stopped_child(thread->process))
    return give_up(thread, NO_JOB_CONTROL);
  bool is_waitid = thread->registers.call == SYS_waitid;
  int options = is_waitid ? 3 : 2;
  Registers registers = thread->registers;
  set_argument(&registers, options, argument(thread, options) | WNOHANG);
  /* `waitid` says only in its `siginfo_t` whether it has found a child. */
  long info_address = argument(thread, 2);
  siginfo_t info = {0};
  if (is_waitid && !info_address) {
    info_address = push_scratch(thread, &info, sizeof info);
    set_argument(&registers, 2, info_address);
  }
  bool may_wait = !(argument(thread, options) & WNOHANG);
  /* With a signal pending, the kernel completes the call at once. */
  if (may_wait && has_signal(thread)) return;

  long result = run_call(thread, registers);
  if (is_waitid && result == 0 && peek(thread, info_address, &info, sizeof info))
    result = info.si_pid;
  if (result > 0) poke_zeros(thread, argument(thread, options + 1), sizeof(struct rusage));
  else if (result == 0 && !may_wait) thread->vain_polls++;
  else if (result == 0 && rewind_call(thread)) wait_for(thread, WAITS_FOR_CHILD, NEVER);
}

/* Holds a thread whose call would block, and that nothing would wake. It fails at the deadline. */
void retry_later(Thread *thread, long deadline) {
  if (now() >= deadline) answer(thread, -EAGAIN);
  else wait_for(thread, WAITS_FOR_TIME, earlier(deadline, now() + RETRY_INTERVAL));
}

/* `error` is the result with which the attempt says that the call would block. */
static void try_until(Thread *thread, Registers attempt, int error, long deadline) {
  if (has_signal(thread)) return;
  if (run_call(thread, attempt) == -error && now() < deadline && rewind_call(thread))
    retry_later(thread, deadline);
}

void handle_lock(Thread *thread) {
  int command = argument(thread, 1), attempt;
  if (thread->registers.call == SYS_flock) attempt = command | LOCK_NB;
  else if (command == F_SETLKW) attempt = F_SETLK;
  else if (command == F_OFD_SETLKW) attempt = F_OFD_SETLK;
  else return;
  if (attempt == command) return;
  Registers registers = thread->registers;
  set_argument(&registers, 1, attempt);
  try_until(thread, registers, EAGAIN, NEVER);
}

static bool has_operation_that_never_waits(const Thread *thread) {
  struct sembuf operation;
  for (long i = 0; i < (unsigned)argument(thread, 2); i++) {
    if (!peek(thread, argument(thread, 1) + i * sizeof operation, &operation, sizeof operation))
      return true;
    if (operation.sem_flg & IPC_NOWAIT) return true;
  }
  return false;
}

void handle_semop(Thread *thread) {
  static const struct timespec zero;
  long timeout = thread->registers.call == SYS_semtimedop ? argument(thread, 3) : 0;
  long deadline = timeout ? deadline_after(thread, read_duration(thread, timeout, 1)) : NEVER;
  Registers registers = thread->registers;
  registers.call = SYS_semtimedop;
  set_argument(&registers, 3, push_scratch(thread, &zero, sizeof zero));
  try_until(thread, registers, EAGAIN, has_operation_that_never_waits(thread) ? 0 : deadline);
}

/* The message queues of System V. */
void handle_message(Thread *thread) {
  bool sends = thread->registers.call == SYS_msgsnd;
  int flags = sends ? 3 : 4;
  if (argument(thread, flags) & IPC_NOWAIT) return;
  Registers registers = thread->registers;
  set_argument(&registers, flags, argument(thread, flags) | IPC_NOWAIT);
  try_until(thread, registers, sends ? EAGAIN : ENOMSG, NEVER);
}

/* The message queues of POSIX, whose descriptors can be polled. */
void handle_queue(Thread *thread) {
  const Target *queue = find_target(thread);
  short events = thread->registers.call == SYS_mq_timedsend ? POLLOUT : POLLIN;
  if (!queue || fcntl(queue->copy, F_GETFL) & O_NONBLOCK || is_ready(queue, events)) return;
  long timeout = argument(thread, 4);
  long deadline = timeout ? deadline_at(CLOCK_REALTIME, read_duration(thread, timeout, 1)) : NEVER;
  watch(thread, dup(queue->copy), events);
  if (wait_for(thread, WAITS_FOR_FILES, deadline) == TIMED_OUT) answer(thread, -ETIMEDOUT);
}
