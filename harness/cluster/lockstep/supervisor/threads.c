/* The lists of threads and processes, and what happens when they end. All threads but the running one are stopped by ptrace. */
#include "machines.h"
#include <sched.h>

Thread *threads;
Process *processes;

/* A new thread whose first stop was reported before its creator's. One is enough, because only one thread runs. */
static pid_t early_tid;

Thread *find_thread(pid_t tid) {
  FOR_EACH(Thread, thread, threads) if (thread->tid == tid && thread->state != DEAD) return thread;
  return NULL;
}

static Process *add_process(pid_t pid, const Process *parent, Job *job) {
  Process *process = resize(NULL, sizeof *process);
  *process = (Process){.next = processes, .pid = pid, .job = job};
  process->has_signalfd = parent && parent->has_signalfd;
  const Machine *machine = job->node->machine;
  if (machine) {
    process->user = parent ? parent->user : machine->user;
    process->group = parent ? parent->group : machine->group;
  }
  process->pidfd = syscall(SYS_pidfd_open, pid, 0);
  if (process->pidfd < 0) fail("cannot open a pidfd, which needs Linux 5.6");
  return processes = process;
}

/* Adds a thread that `parent` has created, or with `parent` NULL the first thread of a job. It may be a new process. */
Thread *add_thread(pid_t tid, Process *parent, Job *job) {
  bool is_sibling = parent && syscall(SYS_tgkill, parent->pid, tid, 0) == 0;
  Thread *thread = resize(NULL, sizeof *thread);
  *thread = (Thread){.next = threads, .tid = tid, .deadline = NEVER};
  thread->process = is_sibling ? parent : add_process(tid, parent, job);
  return threads = thread;
}

/* Lets the parent of a vfork go on. */
void end_vfork(pid_t child) {
  FOR_EACH(Thread, thread, threads)
    if (thread->state == WAITS_FOR_VFORK && thread->vfork_child == child) wake(thread);
}

static void end_process(Process *process, int status) {
  process->has_ended = true;
  close(process->pidfd);
  remove_timers(process, false);
  end_vfork(process->pid);
  if (process->pid == process->job->first_pid) process->job->status = status;
  /* The parent gets SIGCHLD. Telling all processes of the job is simpler than following adoptions, and does no harm. */
  FOR_EACH(Process, other, processes)
    if (other->job == process->job && !other->has_ended) notice_signal(other, SIGCHLD);
}

static void mark_dead(Thread *thread) {
  wake(thread);
  thread->state = DEAD;
}

/* The kernel reports the end of a main thread last, so that is the end of the process. */
static void record_death(Thread *thread, int status) {
  mark_dead(thread);
  if (thread->tid == thread->process->pid) end_process(thread->process, status);
}

/* Waits until a thread stops or dies, and returns its status as from `waitpid`. Records other deaths on the way. */
int await_stop(Thread *thread) {
  if (thread->tid == early_tid) {
    early_tid = 0;
    return W_STOPCODE(SIGSTOP);
  }
  while (thread->state != DEAD) {
    int status;
    pid_t tid = waitpid(-1, &status, __WALL);
    if (tid < 0) {
      if (errno != EINTR) fail("cannot wait for thread %d", thread->tid);
      check_progress(thread);
      continue;
    }
    Thread *reporter = find_thread(tid);
    if (status >> 16 == PTRACE_EVENT_EXEC && reporter != thread) {
      /* A thread that calls `execve` takes the place and the ID of the main thread. */
      if (reporter) mark_dead(reporter);
      thread->tid = tid;
      return status;
    }
    if (!reporter && WIFSTOPPED(status)) early_tid = tid;
    if (reporter && !WIFSTOPPED(status)) record_death(reporter, status);
    if (reporter == thread) return status;
  }
  return W_EXITCODE(0, SIGKILL);
}

/* Waits until a dying process is gone. Its descriptors are then closed, so the next thread sees the same state in every run. */
void await_end(Process *process) {
  while (!process->has_ended) await_stop(find_thread(process->pid));
}

/* Waits for a main thread that exits before the other threads. `waitpid` reports nothing until they have ended, too. */
void await_main_thread_exit(Thread *thread) {
  char status[256];
  while (read_text(status, sizeof status, "/proc/%d/status", thread->tid) &&
         !strstr(status, "State:\tZ"))
    sched_yield();
  thread->state = EXITED;
}

/* Frees dead threads and ended processes. Call it only between turns, when nobody points to them. */
void forget_dead_threads(void) {
  for (Thread **link = &threads, *thread; (thread = *link);) {
    if (thread->state != DEAD && !thread->process->has_ended) link = &thread->next;
    else {
      *link = thread->next;
      mark_dead(thread);
      free(thread->watched);
      free(thread);
    }
  }
  for (Process **link = &processes, *process; (process = *link);) {
    if (!process->has_ended) link = &process->next;
    else {
      *link = process->next;
      free(process);
    }
  }
}
