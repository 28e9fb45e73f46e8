/*
 * One turn of one thread. A turn is a random number of steps, and a step is a trapped system call.
 * Each step costs a microsecond of virtual time, and computing between steps is free.
 *
 * Calls on regular files are not steps. How many of them a program makes while it loads depends on
 * its folder and on caches such as Python's .pyc files, and that must not change the schedule.
 */
#include "files.h"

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
#define MAX_GAIN_BETWEEN_STOPS (2 * READINGS_PER_STEP * (READING_COST << MAX_COST_DOUBLINGS))

uint64_t digest = 0xcbf29ce484222325;
long steps, stops;
FILE *trace;

/* Two runs with the same digest took the same steps at the same times, and printed the same bytes.
 */
void add_to_digest(const void *data, size_t size) { digest = hash(digest, data, size); }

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
  stamp_files(thread);
  handle_with_faults(thread, find_call(thread->registers.call)->handle);
}

/* Returns whether the call counts as a step. */
static bool enter_call(Thread *thread) {
  const Call *call = find_call(thread->registers.call);
  bool is_step = !call->is_file_call || !call->is_file_call(thread) ||
                 ++thread->file_calls > MAX_FILE_CALLS_PER_STEP;
  if (is_step) count_step(thread, call->name ?: "other");
  thread->spin.passes = 0;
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
  if (!is_vfork || parent->state == DEAD) return;
  parent->state = WAITS_FOR_VFORK;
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
  /*
   * A real stop would confuse ptrace. `notice_signal` has already taken the process out of the
   * schedule.
   */
  if (signal == SIGSTOP) thread->yields = true;
  else if (!end_process_1(thread, signal)) thread->signal = signal;
  return false;
}

/*
 * The shared clock is writable, because each reading advances it. A wild pointer in one process
 * tree must not change the time of all, so the supervisor takes over only a plausible gain.
 */
static void read_shared_clock(Thread *thread) {
  ClockPage shown = *shared_clock, expected = *clock_page;
  expected.now = shown.now;
  expected.readings = shown.readings;
  long limit = now() + MAX_GAIN_BETWEEN_STOPS + READINGS_PER_STEP * expected.extra_cost;
  if (shown.now >= now() && shown.now <= limit && !memcmp(&shown, &expected, sizeof shown))
    *clock_page = shown;
  else give_up(thread, "has overwritten the memory that holds the virtual clock");
}

static int continue_thread(Thread *thread) {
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
  *shared_clock = *clock_page;
  forget_target();
  int status;
  /* A probe without a pause must not even end the turn, or it would change the run. */
  do {
    status = continue_thread(thread);
    if (thread->process->is_restored) status = pass_memory_calls(thread, status);
  } while (meet_probe(thread, status) && !thread->pause.is_due);
  thread->runs_freely = false;
  stops++;
  read_shared_clock(thread);
  check_missed_tick(thread);
  require_dead_ends(thread);
  if (thread->state == DEAD) return false;
  read_registers(thread->tid, &thread->registers);
  if (thread->pause.is_due) {
    count_step(thread, "pause");
    begin_pause(thread);
    return true;
  }
  int event = status >> 16;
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
