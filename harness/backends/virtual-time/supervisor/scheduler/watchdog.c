/*
 * Notices a thread that does not come back. The supervisor can switch threads only at system calls,
 * so a thread that spins until another one acts would spin for ever (spin.c). The limits are in
 * processor time, so that a busy host does not trigger them.
 */
#include "scheduler/scheduler.h"
#include "jails/jails.h"
#include "probes/probes.h"
#include <sys/time.h>

#define TICK_US 250000
/*
 * When the supervisor first looks at a loop. It looks again whenever the time has doubled. A high
 * limit stands for a slow processor, on which a look takes long too.
 */
#define FIRST_LOOK later(400 * MILLISECOND, spin_limit / 25)
/*
 * A thread may use this many times the spin limit while the virtual clock advances by one window.
 */
#define SPINS_PER_WINDOW 3
#define WINDOW (100 * MILLISECOND)

static long spin_limit;

static volatile sig_atomic_t has_ticked;

static void note_tick(int signal) { has_ticked = signal; }

/* LeakSanitizer waits for a child at the end, and does not repeat that after EINTR. */
static void stop_ticks(void) { setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL); }

/*
 * Starts a tick that interrupts `waitpid`. Every other call of the supervisor that can sleep must
 * repeat after EINTR.
 */
void start_watchdog(long limit) {
  spin_limit = limit;
  struct sigaction action = {.sa_handler = note_tick};
  struct itimerval period = {{0, TICK_US}, {0, TICK_US}};
  if (sigaction(SIGALRM, &action, NULL) || setitimer(ITIMER_REAL, &period, NULL))
    fail("cannot start the watchdog");
  atexit(stop_ticks);
}

/* Returns the processor time of a thread, or -1 if it is gone. */
static long read_usage(const Thread *thread, char *state) {
  char text[1024];
  long user = 0, system = 0;
  read_text(text, sizeof text, "/proc/%d/task/%d/stat", thread->process->pid, thread->tid);
  const char *fields = strrchr(text, ')');
  if (!fields) return -1;
  sscanf(fields, ") %c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %ld %ld", state, &user, &system);
  return (user + system) * (SECOND / sysconf(_SC_CLK_TCK));
}

/*
 * Computing and calls on files are free. So a loop of them all but stops the clock, even if it
 * takes a step now and then.
 */
static void check_usage(Thread *thread, long used) {
  if (now() >= thread->window.end) thread->window = (typeof(thread->window)){now() + WINDOW, used};
  if (used - thread->window.used < SPINS_PER_WINDOW * spin_limit)
    return enforce_memory_limit(thread);
  thread->window.end = 0;
  give_up(thread, "computed or used files for %g s while less than %g s of virtual time passed",
          (double)SPINS_PER_WINDOW * spin_limit / SECOND, (double)WINDOW / SECOND);
}

/*
 * Called at each tick while the supervisor waits for a thread. Gives up its process tree if it is
 * stuck.
 */
void check_progress(Thread *thread) {
  static struct {
    long stop, used, next_look;
    pid_t tid;
    int sleeping_ticks;
  } since = {.stop = -1};

  has_ticked = false;
  char text[1024], state = 0;
  long used = read_usage(thread, &state);
  if (used < 0) return;

  if (since.stop != stops || since.tid != thread->tid)
    since = (typeof(since)){stops, used, FIRST_LOOK, thread->tid};
  since.sleeping_ticks = state == 'S' || state == 't' ? since.sleeping_ticks + 1 : 0;
  bool is_overdue = used - since.used >= spin_limit;
  if (thread->runs_freely && (is_overdue || used - since.used >= since.next_look)) {
    since.next_look *= 2;
    look_for_dead_end(thread, is_overdue);
  }
  if (is_overdue) {
    since.stop = -1;
    give_up(thread, "computed for %g s without a system call, so no other thread could run",
            (double)spin_limit / SECOND);
  } else if ((since.sleeping_ticks - 1) * TICK_US * MICROSECOND > spin_limit) {
    /*
     * No handled call sleeps in the kernel, but a slow network file system looks the same for a
     * while. The first tick proves no duration, because the thread may have stopped just then.
     */
    since.stop = -1;
    read_text(text, sizeof text, "/proc/%d/syscall", thread->tid);
    give_up(thread, "sleeps in system call %ld, which the supervisor does not emulate", atol(text));
  } else check_usage(thread, used);
}

/*
 * Call this after a thread has stopped. A kernel may run the thread as soon as the supervisor lets
 * it continue. Then `waitpid` never sleeps, and no tick interrupts it.
 */
void check_missed_tick(Thread *thread) {
  if (!has_ticked || thread->state == DEAD) return;
  has_ticked = false;
  long used = read_usage(thread, &(char){0});
  if (used >= 0) check_usage(thread, used);
}
