/*
 * Notices a thread that does not come back. The supervisor can switch threads only at system calls,
 * so a thread that spins until another one acts would spin for ever. The limit is in processor
 * time, so that a busy host does not trigger it.
 */
#include "supervisor.h"
#include <sys/time.h>

#define TICK_US 250000
/*
 * A thread may use this many times the spin limit while the virtual clock advances by one window.
 */
#define SPINS_PER_WINDOW 3
#define WINDOW (100 * MILLISECOND)

long spin_limit;

static void ignore(int signal) { (void)signal; }

/*
 * Starts a tick that interrupts `waitpid`. Every other call of the supervisor that can sleep must
 * repeat after EINTR.
 */
void start_watchdog(void) {
  struct sigaction action = {.sa_handler = ignore};
  struct itimerval period = {{0, TICK_US}, {0, TICK_US}};
  if (sigaction(SIGALRM, &action, NULL) || setitimer(ITIMER_REAL, &period, NULL))
    fail("cannot start the watchdog");
}

/*
 * Computing and calls on files are free. So a loop of them all but stops the clock, even if it
 * takes a step now and then.
 */
static bool starves_clock(Thread *thread, long used) {
  if (now() >= thread->window.end) thread->window = (typeof(thread->window)){now() + WINDOW, used};
  return used - thread->window.used >= SPINS_PER_WINDOW * spin_limit;
}

/*
 * Called at each tick while the supervisor waits for a thread. Gives up its process tree if it is
 * stuck.
 */
void check_progress(Thread *thread) {
  static struct {
    long step, used;
    pid_t tid;
    int sleeping_ticks;
  } since = {.step = -1};

  char text[1024], state = 0;
  long user = 0, system = 0;
  read_text(text, sizeof text, "/proc/%d/task/%d/stat", thread->process->pid, thread->tid);
  const char *fields = strrchr(text, ')');
  if (!fields) return;
  sscanf(fields, ") %c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %ld %ld", &state, &user, &system);
  long used = (user + system) * (SECOND / sysconf(_SC_CLK_TCK));

  if (since.step != steps || since.tid != thread->tid)
    since = (typeof(since)){.step = steps, .used = used, .tid = thread->tid};
  since.sleeping_ticks = state == 'S' ? since.sleeping_ticks + 1 : 0;
  if (used - since.used >= spin_limit) {
    since.step = -1;
    give_up(thread, "computed for %g s without a system call, so no other thread could run",
            (double)spin_limit / SECOND);
  } else if (starves_clock(thread, used)) {
    thread->window.end = 0;
    give_up(thread, "computed or used files for %g s while less than %g s of virtual time passed",
            (double)SPINS_PER_WINDOW * spin_limit / SECOND, (double)WINDOW / SECOND);
  } else if (since.sleeping_ticks * TICK_US * MICROSECOND > spin_limit) {
    /*
     * No handled call sleeps in the kernel, but a slow network file system looks the same for a
     * while.
     */
    since.step = -1;
    read_text(text, sizeof text, "/proc/%d/syscall", thread->tid);
    give_up(thread, "sleeps in system call %ld, which the supervisor does not emulate", atol(text));
  }
}
