/*
 * Signals. The kernel queues and delivers them: a stopped thread takes a pending signal as soon as
 * it continues. The supervisor only has to wake the threads that it holds, and to keep stopped
 * processes out of the schedule.
 */
#include "tracee/tracee.h"

#define BIT(signal) (1UL << ((signal) - 1))
#define IGNORED_BY_DEFAULT (BIT(SIGCHLD) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGCONT))
#define STOPPING (BIT(SIGSTOP) | BIT(SIGTSTP) | BIT(SIGTTIN) | BIT(SIGTTOU))
#define FAULTS (BIT(SIGSEGV) | BIT(SIGBUS) | BIT(SIGILL) | BIT(SIGFPE) | BIT(SIGTRAP) | BIT(SIGSYS))

/* Whether a thread in `wait4` or `waitid` also asks for stopped children. */
bool waits_for_stop(const Thread *thread) {
  return argument(thread, thread->registers.call == SYS_waitid ? 3 : 2) & WUNTRACED;
}

/* Call this after a signal was sent to a process or to one of its threads. */
void notice_signal(Process *process, int signal) {
  if (signal == SIGKILL) {
    process->is_killed = true;
    /* The kernel drops this signal if a jail sends it to its own process 1. */
    if (!process->has_ended) kill(process->pid, SIGKILL);
    return await_end(process);
  }
  if (signal == SIGSTOP || signal == SIGCONT) process->is_stopped = signal == SIGSTOP;
  FOR_EACH(Thread, thread, threads) {
    if (signal == SIGSTOP && thread->state == WAITS_FOR_CHILD && waits_for_stop(thread))
      wake(thread);
    if (thread->process != process) continue;
    thread->may_have_signal = true;
    /* In Linux, a thread that waits for the child gets it before any handler can run. */
    if (signal == SIGCHLD && thread->state == WAITS_FOR_CHILD) thread->is_urgent = true;
    if (thread->state != WAITS_FOR_VFORK) wake(thread);
    /* Linux prefers the main thread, and Python depends on that. */
    if (thread->tid == process->pid) thread->is_urgent = true;
  }
}

void send_signal(Process *process, int signal) {
  process->own_signals |= BIT(signal);
  kill(process->pid, signal);
  notice_signal(process, signal);
}

/*
 * The kernel spares process 1 even if it has crashed, because it is traced. With `has_init`, it
 * would not be process 1 in a container. In both cases this kills it, and returns true.
 */
bool end_process_1(Thread *thread, int signal) {
  Process *process = thread->process;
  siginfo_t info;
  if (!is_process_1(process) || signal >= NSIG || BIT(signal) & (IGNORED_BY_DEFAULT | STOPPING) ||
      ptrace(PTRACE_GETSIGINFO, thread->tid, 0, &info))
    return false;
  if (is_shielded(process) && !(BIT(signal) & FAULTS && info.si_code > 0)) return false;
  char status[4096];
  read_text(status, sizeof status, "/proc/%d/status", thread->tid);
  if ((find_field(status, "SigCgt:", 16) | find_field(status, "SigIgn:", 16)) & BIT(signal))
    return false;
  process->fatal_signal = signal;
  send_signal(process, SIGKILL);
  return true;
}

/*
 * No replay would repeat a signal from the host. Its sender has no ID in the namespace of the
 * process. For a jail, the supervisor has none either.
 */
static void refuse_outside_signal(const Thread *thread, const siginfo_t *info) {
  if ((info->si_code != SI_USER && info->si_code != SI_TKILL) || info->si_pid != 0) return;
  if (thread->process->tree->node->jail && thread->process->own_signals & BIT(info->si_signo))
    return;
  char reason[64];
  snprintf(reason, sizeof reason, "got signal %d from outside the run", info->si_signo);
  give_up_after_turn(thread->process->tree, reason);
}

/* Call this when ptrace reports a signal. */
void check_signal_stop(const Thread *thread, int signal) {
  /* These are the stops of ptrace itself, after a call and at the start of a thread. */
  if (signal == (SIGTRAP | 0x80) || signal == SIGSTOP) return;
  siginfo_t info;
  if (ptrace(PTRACE_GETSIGINFO, thread->tid, 0, &info) == 0) refuse_outside_signal(thread, &info);
  /*
   * The default action of SIGTSTP, SIGTTIN or SIGTTOU has stopped the process, and the next turn
   * would continue it.
   */
  else if (errno == EINVAL) give_up_after_turn(thread->process->tree, NO_JOB_CONTROL);
}

/* Reads the n-th signal in the queue of a thread, or in that of its process. */
bool peek_signal(pid_t tid, bool is_shared, int nth, siginfo_t *info) {
  struct __ptrace_peeksiginfo_args range = {nth, is_shared ? PTRACE_PEEKSIGINFO_SHARED : 0, 1};
  return ptrace(PTRACE_PEEKSIGINFO, tid, &range, info) == 1;
}

/*
 * Call this before `sigtimedwait` or a signalfd takes a signal, because ptrace does not report
 * that.
 */
void check_pending_signals(const Thread *thread) {
  siginfo_t info;
  for (int is_shared = 0; is_shared <= 1; is_shared++)
    for (int nth = 0; peek_signal(thread->tid, is_shared, nth, &info); nth++)
      refuse_outside_signal(thread, &info);
}

/*
 * Returns the address of the signal mask that applies during the thread's call, or 0 if it keeps
 * its own.
 */
static long find_temporary_mask(const Thread *thread) {
  long address = 0;
  switch (thread->registers.call) {
  case SYS_rt_sigsuspend: return argument(thread, 0);
  case SYS_ppoll: return argument(thread, 3);
  case SYS_epoll_pwait:
  case SYS_epoll_pwait2: return argument(thread, 4);
  case SYS_pselect6: peek(thread, argument(thread, 5), &address, sizeof address); return address;
  default: return 0;
  }
}

/* Whether a pending signal ends the call of this thread. */
bool has_signal(Thread *thread) {
  if (!thread->may_have_signal) return false;
  char status[4096];
  read_text(status, sizeof status, "/proc/%d/status", thread->tid);
  uint64_t pending = find_field(status, "SigPnd:", 16) | find_field(status, "ShdPnd:", 16);
  thread->may_have_signal = pending != 0;

  uint64_t blocked = find_field(status, "SigBlk:", 16), awaited = 0;
  long mask = find_temporary_mask(thread);
  if (mask) peek(thread, mask, &blocked, sizeof blocked);
  if (thread->registers.call == SYS_rt_sigtimedwait)
    peek(thread, argument(thread, 0), &awaited, sizeof awaited);
  uint64_t harmless = is_shielded(thread->process) ? ~0UL : IGNORED_BY_DEFAULT;
  uint64_t ignored = find_field(status, "SigIgn:", 16) | BIT(SIGSTOP) |
                     (harmless & ~find_field(status, "SigCgt:", 16));
  return pending & (awaited | ~(blocked | ignored));
}

bool may_have_signalfd_input(const Thread *thread) {
  return thread->process->has_signalfd && thread->may_have_signal;
}
