/*
 * The way out of a loop without system calls. Such a thread usually waits for another one, which
 * the supervisor holds. Interrupting it would not replay, because nobody can count its
 * instructions.
 *
 * So the run is at a dead end. The supervisor finds an address in the loop, reports it, and exits.
 * schism starts a new supervisor, and repeats its commands. From the step of the dead end on, a
 * hardware breakpoint counts the passes through that address, and the thread rests after each few.
 * Steps and passes are the same in every run, so the same seed still gives the same bytes.
 */
#include "probes/probes.h"
#include "clocks/clocks.h"

#define MAX_DEAD_ENDS 16
#define SAMPLES 20000 /* instructions */

#define PASSES_PER_REST 16
#define MIN_REST (5 * MICROSECOND)
#define MAX_REST_DOUBLINGS 13
/* After this time, the loop may be a long computation, which the rests slow down. */
#define LONG_SPIN SECOND
#define MAX_SPIN (60 * SECOND)

/* Values of `address` that are none. */
#define TRY_AGAIN 0
#define LET_TIME_PASS 1
/*
 * Comes before LET_TIME_PASS, which would end a loop and a run without that loop alike. So the
 * thread must first show that it computes for long at this step again.
 */
#define CONFIRM_LOOP 2

/* What a thread gets that has measured its own computing: four readings that take a second. */
#define SLOW_READINGS 4

static struct avoid_dead_end_arguments dead_ends[MAX_DEAD_ENDS];
static size_t dead_end_count;
/* Whether this run has yet to meet the loop at the step of each. */
static bool is_expected[MAX_DEAD_ENDS];

SERVE(avoid_dead_end) {
  if (dead_end_count > 0 && dead_ends[dead_end_count - 1].address == CONFIRM_LOOP) dead_end_count--;
  if (dead_end_count == MAX_DEAD_ENDS) return;
  is_expected[dead_end_count] = in.address > LET_TIME_PASS;
  dead_ends[dead_end_count++] = in;
}

/*
 * Call this after a thread has stopped. A run that misses the loop of its first attempt is another
 * run, and its verdict would hide a loop that may never end. This cannot tell two loops of
 * an interpreter apart if they share their address.
 */
void require_dead_ends(Thread *thread) {
  for (size_t i = 0; i < dead_end_count; i++) {
    if (!is_expected[i] || dead_ends[i].step >= steps) continue;
    is_expected[i] = false;
    give_up(thread, "did not repeat a run in which a thread had looped without a system call; "
                    "it may depend on a file of the host that the run changes");
  }
}

/* Call this before a thread continues. */
void avoid_dead_ends(Thread *thread) {
  Spin *spin = &thread->spin;
  clock_page->extra_cost = 0;
  for (size_t i = 0; i < dead_end_count && dead_ends[i].step <= steps; i++) {
    bool is_same_program = dead_ends[i].program == thread->process->program;
    if (is_same_program && dead_ends[i].address == LET_TIME_PASS && dead_ends[i].step == steps) {
      clock_page->extra_cost = SECOND / SLOW_READINGS;
      clock_page->readings = later(clock_page->readings, READINGS_PER_STEP - SLOW_READINGS - 1);
      note_difference(thread->process->tree, DIFFERS(calibration), "a loop that times itself");
    }
    if (i < spin->known_dead_ends) continue;
    spin->known_dead_ends++;
    if (!is_same_program || dead_ends[i].address <= CONFIRM_LOOP) continue;
    if (spin->loop_count == MAX_LOOPS) {
      is_expected[i] = false;
      continue;
    }
    spin->loops[spin->loop_count++] = dead_ends[i].address;
    set_hardware_breakpoints(thread->tid, spin->loops, spin->loop_count);
  }
}

/* Call this when a thread gets SIGTRAP. Returns whether it stands at one of the addresses. */
bool is_at_loop(const Thread *thread) {
  siginfo_t info;
  return thread->spin.loop_count > 0 && !ptrace(PTRACE_GETSIGINFO, thread->tid, 0, &info) &&
         info.si_code == TRAP_HWBKPT;
}

/* Counts a pass through a loop. Returns whether the thread rests now, which is a step. */
bool count_pass(Thread *thread) {
  Spin *spin = &thread->spin;
  spin->stands_at_loop = true;
  if (++spin->passes % PASSES_PER_REST != 0) return false;
  for (size_t i = 0; i < dead_end_count; i++)
    if (dead_ends[i].step == steps) is_expected[i] = false;
  long rests = spin->passes / PASSES_PER_REST;
  if (rests == 1) spin->rested = 0;
  long rest = MIN_REST << earlier(rests - 1, MAX_REST_DOUBLINGS);
  spin->rested += rest;
  hold(thread, WAITS_FOR_TIME, now() + rest);
  char cause[48];
  snprintf(cause, sizeof cause, "a loop at %#lx", thread->registers.pc);
  note_difference(thread->process->tree, DIFFERS(spin), cause);
  if (spin->rested > LONG_SPIN) note_difference(thread->process->tree, DIFFERS(long_spin), cause);
  if (spin->rested > MAX_SPIN)
    give_up(thread, "looped without a system call for %ld s of virtual time", MAX_SPIN / SECOND);
  return true;
}

/*
 * Call this when a thread enters a system call. A loop may hold a mutex wherever it rests. Its call
 * then wakes a waiter, which must get a turn before the loop takes the mutex again.
 */
void end_spin(Thread *thread) {
  if (thread->spin.passes >= PASSES_PER_REST && thread->registers.call == SYS_futex)
    thread->yields = true;
  thread->spin.passes = 0;
}

/* Call this right before a thread continues. Returns 0, or the status if it has stopped again. */
int leave_loop_address(Thread *thread) {
  int status = thread->spin.stands_at_loop && !thread->signal
                   ? pass_hardware_breakpoint(thread, await_stop)
                   : 0;
  /* A probe at the same address must not count as another pass. */
  Registers registers;
  thread->spin.stands_at_loop = status == W_STOPCODE(SIGTRAP) &&
                                read_registers(thread->tid, &registers) &&
                                registers.pc == thread->registers.pc;
  return status;
}

typedef struct {
  unsigned long address, stack;
  uint64_t state; /* a hash of the registers */
} Sample;

/* Returns false if the thread has left its loop, and stopped for another reason. */
static bool await_signal(const Thread *thread, int signal) {
  int status;
  return TEMP_FAILURE_RETRY(waitpid(thread->tid, &status, __WALL)) > 0 &&
         status == W_STOPCODE(signal);
}

static bool take_samples(const Thread *thread, Sample *samples) {
  syscall(SYS_tgkill, thread->process->pid, thread->tid, SIGSTOP);
  Registers registers;
  if (!await_signal(thread, SIGSTOP) || !read_registers(thread->tid, &registers)) return false;
  for (Sample *sample = samples; sample < samples + SAMPLES; sample++) {
    emulate_step(thread, &registers);
    ptrace(PTRACE_SINGLESTEP, thread->tid, 0, 0);
    if (!await_signal(thread, SIGTRAP) || !read_registers(thread->tid, &registers)) return false;
    /* The thread would go on in the middle of an instruction. */
    if (has_run_probe(thread, &registers)) return false;
    *sample = (Sample){registers.pc, registers.sp, hash(0, &registers, sizeof registers)};
  }
  return true;
}

static int compare_samples(const void *first, const void *second) {
  const Sample *a = first, *b = second;
  if (a->stack != b->stack) return a->stack > b->stack ? -1 : 1;
  if (a->address != b->address) return a->address < b->address ? -1 : 1;
  return (a->state > b->state) - (a->state < b->state);
}

typedef struct {
  long address;
  bool is_waiting;
} Loop;

/*
 * The address is the lowest in the outermost function. So it does not depend on the moment of the
 * samples, and other code rarely passes it. A loop that waits repeats the contents of its
 * registers: nearly always, or mostly if it also counts its rounds.
 */
static Loop describe_loop(const Thread *thread, Sample *samples) {
  qsort(samples, SAMPLES, sizeof *samples, compare_samples);
  long address = 0, repeats = 0;
  bool has_synchronization = false;
  for (const Sample *sample = samples + 1; sample < samples + SAMPLES; sample++) {
    bool is_same_place = sample->address == sample[-1].address && sample->stack == sample[-1].stack;
    if (!address && is_same_place) address = sample->address;
    repeats += sample->state == sample[-1].state;
    if (!is_same_place && !has_synchronization)
      has_synchronization = synchronizes(thread, sample->address);
  }
  bool is_waiting = repeats > SAMPLES * 0.95 || (has_synchronization && repeats > SAMPLES * 0.3);
  return (Loop){address, is_waiting};
}

static bool is_known(long address, const Thread *thread) {
  for (size_t i = 0; i < dead_end_count; i++)
    if (dead_ends[i].address == address && dead_ends[i].program == thread->process->program &&
        (address > CONFIRM_LOOP || dead_ends[i].step == steps))
      return true;
  return false;
}

static void report_dead_end(const Thread *thread, long address) {
  discard_events();
  SEND(dead_end, .step = steps, .program = thread->process->program, .address = address);
  flush_events();
  _exit(0);
}

/*
 * Call this when a thread has run for long without a stop. If it waits, or if it is overdue, this
 * reports a dead end and never returns. Otherwise the thread goes on, and notices nothing. It also
 * returns if no way out is left.
 */
void look_for_dead_end(Thread *thread, bool is_overdue) {
  static Sample samples[SAMPLES];
  if (is_known(CONFIRM_LOOP, thread)) report_dead_end(thread, LET_TIME_PASS);
  /* No way out is left, or sampling has failed here too often. */
  if (dead_end_count == MAX_DEAD_ENDS || is_known(TRY_AGAIN, thread)) return;
  bool has_samples = take_samples(thread, samples);
  Loop loop = has_samples ? describe_loop(thread, samples) : (Loop){TRY_AGAIN, true};
  bool times_itself = !loop.is_waiting && shared_clock->readings >= 2;
  long address = times_itself && !is_known(LET_TIME_PASS, thread) ? CONFIRM_LOOP : loop.address;
  bool has_way_out = address && !is_known(address, thread);
  if (has_samples && !(has_way_out && (loop.is_waiting || is_overdue))) {
    ptrace(PTRACE_CONT, thread->tid, 0, 0);
    return;
  }
  report_dead_end(thread, address);
}
