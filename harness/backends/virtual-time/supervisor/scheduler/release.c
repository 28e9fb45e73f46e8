/*
 * Hands the process trees over to a debugger, for `schism replay --stop-at`. A thread can have only
 * one tracer.
 */
#include "scheduler/scheduler.h"

/*
 * Leaves every thread stopped and untraced, and lists the processes. Only a restore lets the run go
 * on.
 */
SERVE(release) {
  FOR_EACH(Tree, tree, trees) tree->is_paused = true;
  FOR_EACH(Thread, thread, threads) {
    if (thread->state == DEAD || thread->state == EXITED) continue;
    /* Otherwise the kernel would run the call before it delivers the signal. */
    if (thread->is_in_call) answer(thread, -EINTR);
    syscall(SYS_tgkill, thread->process->pid, thread->tid, SIGSTOP);
    ptrace(PTRACE_DETACH, thread->tid, 0, 0);
  }
  FOR_EACH(Process, process, processes)
    if (!process->has_ended) SEND(released, .tree = process->tree, .pid = process->pid);
}
