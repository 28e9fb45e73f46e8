/* The calls that send a signal, or wait for one. */
#include "waits/waits.h"

void handle_signalfd(Thread *thread) { thread->process->has_signalfd = true; }

/* Returns the outer ID of the process that a pidfd refers to. */
static pid_t read_pidfd(const Thread *thread) {
  char text[512];
  read_text(text, sizeof text, "/proc/%d/fdinfo/%d", thread->tid, (int)argument(thread, 0));
  return find_field(text, "Pid:", 10);
}

static bool is_target(const Thread *sender, const Process *process) {
  long call = sender->registers.call;
  pid_t target = argument(sender, 0);
  const Node *node = process->tree->node;
  if (!shares_ids(sender->process, process)) return false;
  if (call == SYS_pidfd_send_signal) return read_pidfd(sender) == process->pid;
  if (target > 0) {
    const Thread *thread = find_inner_thread(sender, target);
    return thread && thread->process == process;
  }
  if (target == 0) return getpgid(process->pid) == getpgid(sender->tid);
  if (target < -1) return read_inner_id(node, process->pid, "NSpgid:") == -(long)target;
  return process != sender->process && node == sender->process->tree->node &&
         !is_process_1(process);
}

/*
 * In the kernel, a program's `kill(-1)` would reach all nodes. Here it reaches only the sender's,
 * as in a container.
 */
static void signal_all_others(Thread *sender, int signal) {
  long result = -ESRCH;
  FOR_EACH(Process, process, processes) {
    if (!process->is_signalled) continue;
    send_signal(process, signal);
    result = 0;
  }
  answer(sender, result);
}

void handle_kill(Thread *thread) {
  long call = thread->registers.call;
  int signal = argument(thread, call == SYS_tgkill || call == SYS_rt_tgsigqueueinfo ? 2 : 1);
  if (signal <= 0 || signal >= NSIG) return;
  /* The targets are found first, because a killed process has no group. */
  FOR_EACH(Process, process, processes) {
    bool is_immune = is_shielded(process) && (signal == SIGKILL || signal == SIGSTOP);
    process->is_signalled = !process->has_ended && !is_immune && is_target(thread, process);
    process->is_killed |= process->is_signalled && signal == SIGKILL;
  }
  if (call == SYS_kill && (pid_t)argument(thread, 0) == -1)
    return signal_all_others(thread, signal);
  bool was_sent = run_call(thread, thread->registers) == 0 || thread->state == DEAD;
  FOR_EACH(Process, process, processes)
    if (was_sent && process->is_signalled) notice_signal(process, signal);
}

void handle_signal_wait(Thread *thread) {
  long timeout = thread->registers.call == SYS_rt_sigtimedwait ? argument(thread, 2) : 0;
  long deadline = timeout ? deadline_after(thread, read_duration(thread, timeout, 1)) : NEVER;
  /*
   * The kernel may have sent a signal by itself, such as SIGPIPE. With a signal pending, it
   * completes the call at once.
   */
  thread->may_have_signal = true;
  if (has_signal(thread)) return check_pending_signals(thread);
  if (wait_for(thread, WAITS_FOR_TIME, deadline) == TIMED_OUT) answer(thread, -EAGAIN);
}
