/*
 * Alarms, interval timers, POSIX timers and timerfds. Those that count processor time use that of
 * the whole process.
 */
#include "clocks/clocks.h"
#include <dirent.h>
#include <limits.h>
#include <sys/eventfd.h>
#include <sys/time.h>
#include <sys/timerfd.h>

/*
 * A shorter interval expires in batches. Otherwise an idle second could take a billion rounds of
 * the scheduler.
 */
#define MIN_TIMER_GAP (50 * MICROSECOND)

typedef enum { ALARM, POSIX_TIMER, TIMERFD } TimerKind;

typedef struct Timer {
  struct Timer *next;
  TimerKind kind;
  Process *process;
  /* Of an interval timer or a POSIX timer, or that of the eventfd that stands in for a timerfd. */
  long id;
  int fd; /* of a timerfd; a copy would keep it open after the process has closed it */
  clockid_t clock;
  struct sigevent notification;
  long due, interval;
  /* The extra expirations of the last delivered signal, and of the last one sent. */
  long overrun, next_overrun;
} Timer;

static Timer *timers;

static Timer *find_timer(const Process *process, TimerKind kind, long id) {
  /* A child inherits timerfds. */
  FOR_EACH(Timer, timer, timers)
    if (timer->kind == kind && timer->id == id && (kind == TIMERFD || timer->process == process))
      return timer;
  return NULL;
}

static Timer *add_timer(Process *process, TimerKind kind, long id) {
  Timer *timer = resize(NULL, sizeof *timer);
  *timer = (Timer){.next = timers, .kind = kind, .process = process, .id = id, .due = NEVER};
  return timers = timer;
}

static void remove_timer(Timer *timer) {
  Timer **link = &timers;
  while (*link != timer) link = &(*link)->next;
  *link = timer->next;
  free(timer);
}

/* Returns -1 if the descriptor is not an eventfd. */
static long find_eventfd_id(const Process *process, int fd) {
  char text[512];
  read_text(text, sizeof text, "/proc/%d/fdinfo/%d", process->pid, fd);
  return strstr(text, "eventfd-id:") ? (long)find_field(text, "eventfd-id:", 10) : -1;
}

/* Returns the process's descriptor of an eventfd, or -1. */
static int find_eventfd(const Process *process, long id) {
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/fdinfo", process->pid);
  DIR *folder = opendir(path);
  int fd = -1;
  for (struct dirent *entry; folder && fd < 0 && (entry = readdir(folder));)
    if (entry->d_name[0] != '.' && find_eventfd_id(process, atoi(entry->d_name)) == id)
      fd = atoi(entry->d_name);
  if (folder) closedir(folder);
  return fd;
}

/*
 * A timerfd whose descriptor was closed lives on in copies from `dup` or `fork`. Returns whether it
 * has moved to one.
 */
static bool move_to_copy(Timer *timer) {
  FOR_EACH(Process, process, processes) {
    int fd = process->tree == timer->process->tree && !process->has_ended
                 ? find_eventfd(process, timer->id)
                 : -1;
    if (fd < 0) continue;
    timer->process = process;
    timer->fd = fd;
    return true;
  }
  return false;
}

void remove_timers(const Process *process, bool keeps_those_that_survive_exec) {
  for (Timer *timer = timers, *next; timer; timer = next) {
    next = timer->next;
    bool survives = keeps_those_that_survive_exec && timer->kind != POSIX_TIMER;
    if (timer->process != process || survives) continue;
    if (timer->kind != TIMERFD || !move_to_copy(timer)) remove_timer(timer);
  }
}

/* Call this after a restore, which has created new eventfds. */
void renew_timers(long (*renew_eventfd)(long id)) {
  FOR_EACH(Timer, timer, timers)
    if (timer->kind == TIMERFD) timer->id = renew_eventfd(timer->id);
}

/* Returns the present time on the scale of `due`. */
static long find_present(const Timer *timer) {
  return is_real_time(timer->clock) ? now() : timer->process->used;
}

/* A timer that is about to expire must not look disarmed. */
static long time_left(const Timer *timer) {
  return timer->due == NEVER ? 0 : later(MICROSECOND, timer->due - find_present(timer));
}

/* Writes an optional `itimerspec` or `itimerval`: the interval, then the time that is left. */
static void write_setting(const Thread *thread, long address, const Timer *timer, long unit) {
  if (!address) return;
  write_duration(thread, address, timer->interval, unit);
  write_duration(thread, address + sizeof(struct timespec), time_left(timer), unit);
}

static void read_setting(const Thread *thread, long address, Timer *timer, long unit,
                         bool is_absolute) {
  long time = read_duration(thread, address + sizeof(struct timespec), unit);
  timer->interval = read_duration(thread, address, unit);
  if (time == 0) timer->due = NEVER;
  else if (!is_absolute) timer->due = earlier(find_present(timer) + time, NEVER);
  else timer->due = is_real_time(timer->clock) ? deadline_at(timer->clock, time) : time;
}

static Timer *find_alarm(Process *process, int which) {
  Timer *timer = find_timer(process, ALARM, which) ?: add_timer(process, ALARM, which);
  timer->clock = which == ITIMER_REAL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID;
  return timer;
}

void handle_alarm(Thread *thread) {
  Timer *timer = find_alarm(thread->process, ITIMER_REAL);
  unsigned seconds = argument(thread, 0);
  answer(thread, (time_left(timer) + SECOND - 1) / SECOND);
  timer->due = seconds ? deadline_after(thread, seconds * SECOND) : NEVER;
  timer->interval = 0;
}

void handle_itimer(Thread *thread) {
  bool sets = thread->registers.call == SYS_setitimer;
  struct itimerval given = {0};
  if (sets) peek(thread, argument(thread, 1), &given, sizeof given);
  /* The kernel reports the error. */
  if ((unsigned)argument(thread, 0) > ITIMER_PROF || given.it_value.tv_sec < 0 ||
      given.it_interval.tv_sec < 0)
    return;
  Timer *timer = find_alarm(thread->process, (int)argument(thread, 0));
  Timer old = *timer;
  if (sets) read_setting(thread, argument(thread, 1), timer, MICROSECOND, false);
  write_setting(thread, argument(thread, sets ? 2 : 1), &old, MICROSECOND);
  answer(thread, 0);
}

void handle_timer_create(Thread *thread) {
  int id = 0;
  while (find_timer(thread->process, POSIX_TIMER, id)) id++;
  Timer *timer = add_timer(thread->process, POSIX_TIMER, id);
  timer->clock = argument(thread, 0);
  /* The program sees the whole union, and GCC 15 no longer clears what a smaller member leaves. */
  union sigval value = {.sival_ptr = (void *)(long)id};
  timer->notification = (struct sigevent){.sigev_signo = SIGALRM, .sigev_value = value};
  if (argument(thread, 1))
    peek(thread, argument(thread, 1), &timer->notification, sizeof timer->notification);
  /* From here on, the ID of the thread is the outer one. */
  pid_t *tid = &timer->notification._sigev_un._tid;
  const Thread *receiver = find_inner_thread(thread, *tid);
  *tid = receiver && receiver->process == thread->process ? receiver->tid : thread->tid;
  answer(thread, poke(thread, argument(thread, 2), &id, sizeof id) ? 0 : -EFAULT);
}

void handle_timer_delete(Thread *thread) {
  Timer *timer = find_timer(thread->process, POSIX_TIMER, (int)argument(thread, 0));
  answer(thread, timer ? 0 : -EINVAL);
  if (timer) remove_timer(timer);
}

/* POSIX timers and timerfds have the same arguments. */
static void get_or_set(Thread *thread, Timer *timer, bool sets) {
  Timer old = *timer;
  if (sets)
    read_setting(thread, argument(thread, 2), timer, 1, argument(thread, 1) & TIMER_ABSTIME);
  write_setting(thread, argument(thread, sets ? 3 : 1), &old, 1);
  answer(thread, 0);
}

static bool is_signal_pending(const Timer *timer) {
  bool is_shared = timer->notification.sigev_notify != SIGEV_THREAD_ID;
  pid_t tid = is_shared ? timer->process->pid : timer->notification._sigev_un._tid;
  siginfo_t info;
  for (int nth = 0; peek_signal(tid, is_shared, nth, &info); nth++)
    if (info.si_code == SI_TIMER && info.si_timerid == timer->id) return true;
  return false;
}

static long read_overrun(const Timer *timer) {
  return earlier(is_signal_pending(timer) ? timer->overrun : timer->next_overrun, INT_MAX);
}

void handle_timer_time(Thread *thread) {
  long call = thread->registers.call;
  Timer *timer = find_timer(thread->process, POSIX_TIMER, (int)argument(thread, 0));
  if (!timer) answer(thread, -EINVAL);
  else if (call == SYS_timer_getoverrun) answer(thread, read_overrun(timer));
  else get_or_set(thread, timer, call == SYS_timer_settime);
}

/*
 * Runs a call that creates an eventfd. The kernel reuses IDs and descriptors, so a closed timerfd
 * may have had them.
 */
static long create_eventfd(Thread *thread, Registers registers) {
  long fd = run_call(thread, registers);
  if (fd < 0) return fd;
  long id = find_eventfd_id(thread->process, fd);
  for (Timer *timer = timers, *next; timer; timer = next) {
    next = timer->next;
    bool has_same_fd = timer->process == thread->process && timer->fd == fd;
    if (timer->kind == TIMERFD && (timer->id == id || (has_same_fd && !move_to_copy(timer))))
      remove_timer(timer);
  }
  return fd;
}

bool has_eventfd_semaphores;

void handle_eventfd(Thread *thread) {
  has_eventfd_semaphores |=
      thread->registers.call == SYS_eventfd2 && argument(thread, 1) & EFD_SEMAPHORE;
  create_eventfd(thread, thread->registers);
}

/*
 * An eventfd reads and polls like a timerfd, and has the same flags. The supervisor adds the
 * expirations to its counter.
 */
void handle_timerfd_create(Thread *thread) {
  Registers registers = thread->registers;
  registers.call = SYS_eventfd2;
  set_argument(&registers, 0, 0);
  long fd = create_eventfd(thread, registers);
  if (fd < 0) return;
  Timer *timer = add_timer(thread->process, TIMERFD, find_eventfd_id(thread->process, fd));
  timer->clock = argument(thread, 0);
  timer->fd = fd;
}

static void clear_expirations(const Timer *timer) {
  uint64_t count;
  int copy = borrow(timer->process, timer->fd);
  if (poll_now(&(struct pollfd){.fd = copy, .events = POLLIN}, 1) > 0 &&
      read(copy, &count, sizeof count) < 0)
    fail("cannot read an eventfd");
  close(copy);
}

void handle_timerfd_time(Thread *thread) {
  int fd = argument(thread, 0);
  long id = find_eventfd_id(thread->process, fd);
  Timer *timer = id < 0 ? NULL : find_timer(thread->process, TIMERFD, id);
  if (!timer) return; /* The kernel reports the error. */
  bool sets = thread->registers.call == SYS_timerfd_settime;
  if (sets) {
    timer->process = thread->process;
    timer->fd = fd;
    clear_expirations(timer);
  }
  get_or_set(thread, timer, sets);
}

static void add_expirations(Timer *timer, uint64_t count) {
  bool is_closed = find_eventfd_id(timer->process, timer->fd) != timer->id;
  if (is_closed && !move_to_copy(timer)) {
    timer->due = NEVER;
    return;
  }
  int copy = borrow(timer->process, timer->fd);
  /* The program may have filled the counter, and the supervisor must not sleep on it. */
  int flags = fcntl(copy, F_GETFL);
  fcntl(copy, F_SETFL, flags | O_NONBLOCK);
  (void)!write(copy, &count, sizeof count);
  fcntl(copy, F_SETFL, flags);
  close(copy);
}

/*
 * As in Linux, a timer has at most one signal in the queue. Further expirations count as overruns.
 */
static void send_timer_signal(Timer *timer, long count) {
  const struct sigevent *event = &timer->notification;
  if (event->sigev_notify == SIGEV_NONE) return;
  if (timer->interval && is_signal_pending(timer)) {
    timer->next_overrun += count;
    return;
  }
  timer->overrun = timer->next_overrun;
  timer->next_overrun = count - 1;
  siginfo_t info = {.si_signo = event->sigev_signo, .si_code = SI_TIMER};
  info.si_overrun = earlier(count - 1, INT_MAX);
  info.si_timerid = timer->id;
  info.si_value = event->sigev_value;
  pid_t pid = timer->process->pid;
  if (event->sigev_notify == SIGEV_THREAD_ID)
    syscall(SYS_rt_tgsigqueueinfo, pid, event->_sigev_un._tid, info.si_signo, &info);
  else syscall(SYS_rt_sigqueueinfo, pid, info.si_signo, &info);
  notice_signal(timer->process, info.si_signo);
}

static void expire(Timer *timer) {
  static const int signals[] = {
      [ITIMER_REAL] = SIGALRM, [ITIMER_VIRTUAL] = SIGVTALRM, [ITIMER_PROF] = SIGPROF};
  long count = timer->interval ? 1 + (find_present(timer) - timer->due) / timer->interval : 1;
  timer->due = timer->interval ? earlier(timer->due + count * timer->interval, NEVER) : NEVER;
  if (timer->kind == ALARM) send_signal(timer->process, signals[timer->id]);
  else if (timer->kind == TIMERFD) add_expirations(timer, count);
  else send_timer_signal(timer, count);
}

/* Adds the node of a process and a time to the list, unless that time never comes. */
void append_due_time(Bytes *list, const Process *process, long due) {
  long entry[] = {process->tree->node - nodes, due};
  if (due != NEVER && !process->tree->is_paused) append(list, entry, sizeof entry);
}

void append_timers(Bytes *list) {
  FOR_EACH(Timer, timer, timers)
    if (is_real_time(timer->clock)) append_due_time(list, timer->process, timer->due);
}

/* Fires the timers that are due, and returns when the next one is. */
long fire_timers(void) {
  /*
   * A signal can end a process and so remove timers. The search therefore starts again after each
   * expiry.
   */
  for (Timer *timer = timers; timer;) {
    if (timer->due > find_present(timer)) timer = timer->next;
    else {
      expire(timer);
      timer = timers;
    }
  }
  long next = NEVER;
  FOR_EACH(Timer, timer, timers) {
    if (!is_real_time(timer->clock)) continue;
    bool is_rapid = timer->interval > 0 && timer->due < now() + MIN_TIMER_GAP;
    next = earlier(next, is_rapid ? now() + MIN_TIMER_GAP : timer->due);
  }
  return next;
}
