/*
 * Reports the signals that end a process because of a bug, so that schism can name the function
 * (code/crash-site.ts). This only reads, and is no step.
 */
#include "scheduler/scheduler.h"

/* schism reads the thread's stack, so the thread must stay until schism has written to the pipe. */
static void show_thread(Thread *thread, int signal, bool is_own, long handled_pc) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC)) fail("cannot create a pipe");
  size_t start = measure_events();
  SEND(fatal_signal, .tree = thread->process->tree, .signal = signal, .tid = thread->tid,
       .registers = {(char *)&thread->registers, is_own ? sizeof thread->registers : 0},
       .handled_pc = handled_pc, .fd = ends[1]);
  flush_events_from(start);
  char byte;
  if (TEMP_FAILURE_RETRY(read(ends[0], &byte, 1)) != 1) fail("cannot wait for schism");
  close(ends[0]);
  close(ends[1]);
}

/* Call this before a thread gets a signal. */
void report_fatal_signal(Thread *thread, int signal) {
  siginfo_t info;
  bool means_bug = signal == SIGSEGV || signal == SIGBUS || signal == SIGILL || signal == SIGFPE ||
                   signal == SIGABRT;
  if (!means_bug || ptrace(PTRACE_GETSIGINFO, thread->tid, 0, &info)) return;
  bool is_fault = info.si_code > 0;
  char status[4096];
  read_text(status, sizeof status, "/proc/%d/status", thread->tid);
  if ((find_field(status, "SigCgt:", 16) | find_field(status, "SigIgn:", 16)) >> (signal - 1) & 1) {
    thread->handled.pc = thread->registers.pc;
    thread->handled.is_fault = is_fault;
    return;
  }
  /* A wrapper such as npm sends itself the signal that has ended its child. */
  Tree *tree = thread->process->tree;
  bool may_be_abort = signal == SIGABRT && info.si_code == SI_TKILL;
  if (signal == tree->fatal_signal && !is_fault && !thread->handled.is_fault && !may_be_abort &&
      info.si_pid == thread->process->inner_pid)
    return;
  tree->fatal_signal = signal;
  show_thread(thread, signal, is_fault || info.si_pid == thread->process->inner_pid,
              is_fault ? 0 : thread->handled.pc);
}
