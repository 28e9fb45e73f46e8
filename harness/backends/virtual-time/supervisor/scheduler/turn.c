/*
 * One turn of one thread. A turn is a random number of steps, and a step is a trapped system call.
 * Each step costs a microsecond of virtual time, and computing between steps is free.
 *
 * Calls on regular files are not steps. How many of them a program makes while it loads depends on
 * its folder and on caches such as Python's .pyc files, and that must not change the schedule.
 */
#include "scheduler/scheduler.h"
#include "calls/calls.h"
#include "faults/faults.h"
#include "jails/jails.h"
#include "probes/probes.h"

#define MAX_STEPS_PER_TURN 200
#define STEP_COST MICROSECOND
/*
 * Steps that poll in vain are expensive. A whole turn of them would freeze all other nodes for 50
 * ms.
 */
#define MAX_TURN_TIME (500 * MICROSECOND)
/*
 * A thread that only reads files, such as one that polls for a file, takes a step after this many
 * calls.
 */
#define MAX_FILE_CALLS_PER_STEP 20000

FILE *trace;

/* From now on, each step is written to this file. */
void open_trace(const char *path) {
  if (!(trace = fopen(path, "we"))) fail("cannot write %s", path);
}

static void count_step(Thread *thread, const char *name) {
  /*
   * A thread that polls in vain pays more each time, up to 256 steps. Otherwise a second of polling
   * would take minutes.
   */
  clock_page->now += STEP_COST << earlier(thread->vain_polls / 2, 8);
  clock_page->readings = 0;
  thread->file_calls = 0;
  thread->jitter = next_random(&schedule_random);
  steps++;
  long step[] = {now(), thread->tid, thread->registers.call};
  add_to_digest(step, sizeof step);
  if (trace)
    fprintf(trace, "%ld %d %d %s %016lx\n", now(), thread->process->tree->id, thread->tid, name,
            digest);
}

static void run_handler(Thread *thread) {
  thread->is_in_call = false;
  if (park_spare(thread)) return;
  stamp_files(thread);
  note_reading(thread);
  handle_with_faults(thread, find_call(thread->registers.call)->handle);
}

/* Returns whether the call counts as a step. */
static bool enter_call(Thread *thread) {
  const Call *call = find_call(thread->registers.call);
  bool is_step = !call->is_file_call || !call->is_file_call(thread) ||
                 ++thread->file_calls > MAX_FILE_CALLS_PER_STEP;
  if (is_step) count_step(thread, call->name ?: "other");
  thread->call_name = call->name;
  end_spin(thread);
  thread->is_in_call = true;
  thread->entered = now();
  thread->written = 0;
  thread->faults = (CallFaults){.is_step = is_step};
  thread->futex.ticket = 0;
  thread->futex.was_woken = false;
  return is_step;
}

static void adopt_child(Thread *parent, bool is_vfork) {
  unsigned long tid;
  if (ptrace(PTRACE_GETEVENTMSG, parent->tid, 0, &tid)) return;
  Thread *child = add_thread(tid, parent, parent->process->tree);
  await_stop(child);
  if (child->process == parent->process) notice_thread(parent->process);
  enforce_thread_limits(parent);
  if (!is_vfork || child->state == DEAD) return;
  hold(parent, WAITS_FOR_VFORK, NEVER);
  parent->vfork_child = tid;
}

/* Returns whether the signal counts as a step. */
static bool receive_signal(Thread *thread, int signal) {
  if (signal == COUNTER_SIGNAL && emulate_counter(thread)) {
    count_step(thread, "counter");
    return true;
  }
  if (signal == SIGSYS && was_refused(thread)) return enter_call(thread);
  if (signal == SIGTRAP && is_at_loop(thread)) {
    bool rests = count_pass(thread);
    if (rests) count_step(thread, "spin");
    return rests;
  }
  report_fatal_signal(thread, signal);
  /*
   * A real stop would confuse ptrace. `notice_signal` has already taken the process out of the
   * schedule.
   */
  if (signal == SIGSTOP) thread->yields = true;
  else if (!end_process_1(thread, signal)) thread->signal = signal;
  return false;
}

static int continue_thread(Thread *thread) {
  ASSERT(thread->state == RUNNABLE && !thread->is_in_call);
  int status = leave_loop_address(thread);
  if (status) return status;
  thread->runs_freely = true;
  ptrace(PTRACE_CONT, thread->tid, 0, thread->signal);
  thread->signal = 0;
  return await_stop(thread);
}

/* Lets the thread run to its next stop. Returns whether it has taken a step. */
static bool resume(Thread *thread) {
  avoid_dead_ends(thread);
  show_clock();
  forget_target();
  int status;
  /* A probe without a pause must not even end the turn, or it would change the run. */
  do {
    status = continue_thread(thread);
    if (thread->process->is_restored) status = on_restored_stop(thread, status);
  } while (meet_probe(thread, status) && !thread->pause.is_due);
  thread->runs_freely = false;
  stops++;
  read_shared_clock(thread);
  check_missed_tick(thread);
  require_dead_ends(thread);
  if (thread->state == DEAD) return false;
  int event = status >> 16;
  if (event != PTRACE_EVENT_SECCOMP || !thread->process->is_restored)
    read_registers(thread->tid, &thread->registers);
  if (thread->pause.is_due) {
    count_step(thread, "pause");
    begin_pause(thread);
    return true;
  }
  if (event == PTRACE_EVENT_SECCOMP) return enter_call(thread);
  if (event == PTRACE_EVENT_EXEC) prepare_program(thread);
  else if (event) adopt_child(thread, event == PTRACE_EVENT_VFORK);
  else return receive_signal(thread, WSTOPSIG(status));
  return false;
}

/* Runs a thread until it is held, yields, ends or has used its steps. */
void take_turn(Thread *thread) {
  select_node_clock(thread->process->tree->node);
  thread->is_urgent = false;
  thread->yields = false;
  if (continue_pauses(thread)) return;
  long end = now() + MAX_TURN_TIME;
  /*
   * A turn ends before a handler runs, never after: another thread could invalidate what the
   * handler has checked.
   */
  for (long left = 1 + next_random(&schedule_random) % MAX_STEPS_PER_TURN;
       left > 0 && now() < end;) {
    if (thread->is_in_call) run_handler(thread);
    if (thread->state != RUNNABLE || thread->yields) break;
    long start = now();
    left -= resume(thread);
    thread->used += now() - start;
    thread->process->used += now() - start;
    if (thread->state != RUNNABLE) break;
  }
  forget_target();
  bool took_process_along =
      thread->state == DEAD && (thread->registers.call != SYS_exit || !has_other_threads(thread));
  if (took_process_along) await_end(thread->process);
}
