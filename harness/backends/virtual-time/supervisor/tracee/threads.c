/*
 * The lists of threads and processes, and what happens when they end. All threads but the running
 * one are stopped by ptrace.
 */
#include "tracee/tracee.h"

/* For each node. They protect the host from a fork bomb. */
#define MAX_PROCESSES 500
#define MAX_THREADS 10000
#define MAX_ZOMBIES 5000

Thread *threads;
Process *processes;

/*
 * A new thread whose first stop was reported before its creator's. One is enough, because only one
 * thread runs.
 */
static pid_t early_tid;

Thread *find_thread(pid_t tid) {
  FOR_EACH(Thread, thread, threads)
    if (thread->tid == tid && thread->state != DEAD) return thread;
  return NULL;
}

static Process *add_process(pid_t pid, const Process *parent, Tree *tree) {
  Process *process = resize(NULL, sizeof *process);
  *process = (Process){.next = processes, .pid = pid, .tree = tree};
  process->has_signalfd = parent && parent->has_signalfd;
  process->is_restored = parent && parent->is_restored;
  if (parent) process->counter_action = parent->counter_action;
  if (parent) process->program = parent->program;
  if (parent) process->code = parent->code;
  process->pidfd = syscall(SYS_pidfd_open, pid, 0);
  if (process->pidfd < 0) fail("cannot open a pidfd, which needs Linux 5.6");
  return processes = process;
}

/*
 * Adds a thread that `creator` has created, or with NULL the first thread of a process tree. It may
 * be a new process.
 */
Thread *add_thread(pid_t tid, const Thread *creator, Tree *tree) {
  ASSERT(!find_thread(tid));
  Process *parent = creator ? creator->process : NULL;
  bool is_sibling = parent && syscall(SYS_tgkill, parent->pid, tid, 0) == 0;
  Thread *thread = resize(NULL, sizeof *thread);
  *thread = (Thread){.next = threads, .tid = tid, .deadline = NEVER};
  thread->inner_tid = tree->node->jail ? read_inner_id(tree->node, tid, "NSpid:") : tid;
  thread->identity = creator ? creator->identity : create_identity(tree->node);
  thread->processors = creator ? creator->processors : ALL_PROCESSORS;
  thread->may_have_signal = true;
  thread->process = is_sibling ? parent : add_process(tid, parent, tree);
  if (!is_sibling) thread->process->inner_pid = thread->inner_tid;
  return threads = thread;
}

/* The IDs of each node's ended processes that may still wait for their parent. */
static Bytes zombies[MAX_NODES];

/* Each zombie holds a process ID of the host. */
static bool has_too_many_zombies(const Node *node) {
  Bytes *list = &zombies[node - nodes];
  pid_t *pids = (pid_t *)list->data;
  size_t count = list->size / sizeof *pids, kept = 0;
  if (count <= MAX_ZOMBIES) return false;
  for (size_t i = 0; i < count; i++)
    if (kill(pids[i], 0) == 0) pids[kept++] = pids[i];
  list->size = kept * sizeof *pids;
  return kept > MAX_ZOMBIES;
}

/* Gives up the thread's process tree if its node has too many threads or processes. */
void enforce_thread_limits(Thread *thread) {
  int thread_count = 0, process_count = 0;
  FOR_EACH(Thread, other, threads) {
    if (other->process->tree->node != thread->process->tree->node || other->state == DEAD) continue;
    thread_count++;
    process_count += other->tid == other->process->pid;
  }
  if (process_count > MAX_PROCESSES) give_up(thread, "has more than %d processes", MAX_PROCESSES);
  else if (thread_count > MAX_THREADS) give_up(thread, "has more than %d threads", MAX_THREADS);
  else if (has_too_many_zombies(thread->process->tree->node))
    give_up(thread, "has more than %d zombies", MAX_ZOMBIES);
}

bool has_other_threads(const Thread *thread) {
  FOR_EACH(Thread, other, threads)
    if (other != thread && other->process == thread->process && other->state < EXITED) return true;
  return false;
}

/* Lets the parent of a vfork go on. */
void end_vfork(pid_t child) {
  FOR_EACH(Thread, thread, threads)
    if (thread->state == WAITS_FOR_VFORK && thread->vfork_child == child) wake(thread);
}

static void end_process(Process *process, int status) {
  ASSERT(!process->has_ended);
  process->has_ended = true;
  /* A thread that dies inside `execve` gets no report of its own. */
  FOR_EACH(Thread, thread, threads)
    if (thread->process == process) mark_dead(thread);
  close(process->pidfd);
  append(&zombies[process->tree->node - nodes], &process->pid, sizeof process->pid);
  on_process_end(process);
  if (is_process_1(process)) process->tree->node->jail->first = NULL;
  if (process->fatal_signal) status = W_EXITCODE(0, process->fatal_signal);
  if (process->pid == process->tree->first_pid) process->tree->status = status;
  /*
   * The parent gets SIGCHLD. Telling the whole process tree is simpler than following adoptions,
   * and does no harm.
   */
  FOR_EACH(Process, other, processes)
    if (other->tree == process->tree && !other->has_ended) notice_signal(other, SIGCHLD);
}

/* The kernel reports the end of a main thread last, so that is the end of the process. */
static void record_death(Thread *thread, int status) {
  mark_dead(thread);
  end_vfork(thread->tid);
  Process *process = thread->process;
  if (thread->tid != process->pid) return;
  bool is_unexplained = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL && !process->is_killed &&
                        process->tree->status < 0 &&
                        (is_process_1(process) || !is_shutting_down(process->tree->node));
  end_process(process, status);
  /* No replay would repeat this death, so it must not look like a crash of the program. */
  if (is_unexplained)
    give_up_after_turn(
        process->tree,
        "was killed from outside the run, perhaps because the host ran out of memory");
}

/*
 * Waits until a thread stops or dies, and returns its status as from `waitpid`. Records other
 * deaths on the way.
 */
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
      on_tick(thread);
      continue;
    }
    Thread *reporter = find_thread(tid);
    if (status >> 16 == PTRACE_EVENT_EXEC && reporter != thread) {
      /* A thread that calls `execve` takes the place and the ID of the main thread. */
      if (reporter) mark_dead(reporter);
      thread->tid = tid;
      thread->inner_tid = thread->process->inner_pid;
      return status;
    }
    if (!reporter && WIFSTOPPED(status)) early_tid = tid;
    if (reporter && !WIFSTOPPED(status)) record_death(reporter, status);
    if (reporter && WIFSTOPPED(status) && status >> 16 == 0)
      check_signal_stop(reporter, WSTOPSIG(status));
    if (reporter == thread) return status;
  }
  return W_EXITCODE(0, SIGKILL);
}

/*
 * Waits until a dying process is gone. Its descriptors are then closed, so the next thread sees the
 * same state in every run.
 */
void await_end(Process *process) {
  while (!process->has_ended) {
    Thread *main_thread = find_thread(process->pid);
    ASSERT(main_thread);
    await_stop(main_thread);
  }
}

/*
 * Frees dead threads and ended processes. Call it only between turns, when nobody points to them.
 */
void forget_dead_threads(void) {
  for (Thread **link = &threads, *thread; (thread = *link);) {
    if (thread->state != DEAD) link = &thread->next;
    else {
      *link = thread->next;
      free(thread->watched);
      free(thread);
    }
  }
  for (Process **link = &processes, *process; (process = *link);) {
    if (!process->has_ended) link = &process->next;
    else {
      *link = process->next;
      free(process->lazy_ranges.data);
      free(process);
    }
  }
}
