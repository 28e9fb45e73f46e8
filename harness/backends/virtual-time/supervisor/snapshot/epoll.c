/*
 * What each epoll watches, and the order of its ready events. The kernel knows a watched descriptor
 * by its number, and a signalfd is ready only for its own process. So the holder makes all calls.
 */
#include "snapshot/snapshot.h"
#include <linux/kcmp.h>
#include <sys/epoll.h>

/* As many fit into a script. */
#define MAX_READY (3600 / sizeof(struct epoll_event))

void save_interests(Object *epoll, const char *info) {
  for (const char *line = info; (line = find_line(line, "tfd:")); line++) {
    Interest *interest = ADD(epoll->interests);
    char *rest;
    interest->fd = strtol(line + strlen("tfd:"), &rest, 10);
    interest->events = strtoul(strchr(rest, ':') + 1, &rest, 16);
    interest->data = strtoul(strchr(rest, ':') + 1, NULL, 16);
  }
}

static bool is_held_by(const Object *object, pid_t pid) {
  return object->kind == EPOLL && object->holder == pid;
}

/*
 * An epoll also remembers the place of an event that is over, until the next wait. Nothing shows
 * that, so the process must have come back to wait.
 */
static bool is_at_work(const Process *process) {
  if (!process || process->is_stopped || process->tree->is_paused) return false;
  FOR_EACH(Thread, thread, threads)
    if (thread->process == process && thread->state == RUNNABLE) return true;
  return false;
}

/*
 * The kernel adds EPOLLERR and EPOLLHUP to each new interest, and clears them only when
 * EPOLLONESHOT fires. So a restore must let it fire again, and puts a byte into an empty pipe for
 * that. A listener can do without, because it has neither event.
 */
static void plan_to_disarm(Interest *interest, const Object *object) {
  bool is_ready = poll_now(&(struct pollfd){object->fd, POLLIN | POLLOUT}, 1) > 0;
  if (!is_ready && object->kind == PIPE && (object->flags & O_ACCMODE) == O_RDONLY)
    interest->empty_pipe = object;
  interest->has_fired = is_ready || interest->empty_pipe;
  if (interest->has_fired) interest->events |= EPOLLIN | EPOLLOUT;
  else if (read_option(object->fd, SOL_SOCKET, SO_ACCEPTCONN) <= 0)
    refuse(USE_OTHER_LOOP, "an epoll has reported its one event, and that is over");
}

static void check_interest(const Object *epoll, Interest *interest, const Table *table) {
  pid_t pid = epoll->holder ?: getpid();
  struct kcmp_epoll_slot place = {epoll->holder_fd, interest->fd};
  if (syscall(SYS_kcmp, pid, pid, KCMP_EPOLL_TFD, interest->fd, &place))
    refuse(USE_OTHER_LOOP, "an epoll watches a descriptor that has moved");
  EACH(slot, *table) {
    if (slot->fd != interest->fd) continue;
    if (slot->object->kind == EPOLL) refuse(USE_OTHER_LOOP, "an epoll watches another one");
    if (!(interest->events & EPOLLERR)) plan_to_disarm(interest, slot->object);
  }
  EACH(other, epoll->interests)
    if (other != interest && (other->data == interest->data || other->fd == interest->fd))
      refuse(USE_OTHER_LOOP, "an epoll reports two descriptors alike");
}

/* With NULL, this checks those of the supervisor. */
void check_epolls(const Table *table, const Process *process) {
  FOR_EACH(Object, epoll, snapshot->objects) {
    if (!is_held_by(epoll, process ? process->pid : 0) || obstacle) continue;
    if (epoll->interests.count > MAX_READY)
      refuse("let the program open fewer connections at its start",
             "an epoll watches too many descriptors");
    if (is_at_work(process)) refuse(BECOME_IDLE, "a process with an epoll is at work");
    EACH(interest, epoll->interests) check_interest(epoll, interest, table);
  }
}

static void add_control(Script *script, const Object *epoll, int operation,
                        const Interest *interest) {
  struct epoll_event event = {interest->events, {.u64 = interest->data}};
  CALL(script, epoll_ctl, epoll->holder_fd, operation, interest->fd,
       add_data(script, &event, sizeof event));
  if (script->calls.size > PAGE / 2) run_script(script);
}

/* The kernel queues a descriptor that is ready when it is added. */
static void queue_ready(Script *script, const Object *epoll) {
  for (int rank = 1; rank <= (int)epoll->value; rank++)
    EACH(interest, epoll->interests)
      if (interest->rank == rank) add_control(script, epoll, EPOLL_CTL_ADD, interest);
  run_script(script);
}

static int take_events(Script *script, const Object *epoll, struct epoll_event events[MAX_READY]) {
  run_script(script);
  long address = add_data(script, NULL, MAX_READY * sizeof *events);
  CALL(script, epoll_pwait, epoll->holder_fd, address, MAX_READY, 0);
  int count = run_script(script);
  read_result(script, address, events, MAX_READY * sizeof *events);
  return count;
}

/* A level-triggered event stays in the queue, so the others would fall behind it. */
static void requeue(Script *script, const Object *epoll) {
  EACH(interest, epoll->interests)
    if (interest->rank) add_control(script, epoll, EPOLL_CTL_DEL, interest);
  queue_ready(script, epoll);
}

/* Only a wait shows the ready events, and it takes them. So this puts them back. */
void save_ready_events(pid_t pid) {
  FOR_EACH(Object, epoll, snapshot->objects) {
    if (!is_held_by(epoll, pid)) continue;
    struct epoll_event events[MAX_READY];
    Script script = start_script(pid);
    epoll->value = take_events(&script, epoll, events);
    for (size_t i = 0; i < epoll->value; i++)
      EACH(interest, epoll->interests)
        if (interest->data == events[i].data.u64) interest->rank = i + 1;
    requeue(&script, epoll);
  }
}

static void disarm(pid_t pid, const Object *epoll, const Interest *interest) {
  const Object *pipe = interest->empty_pipe;
  int writer = pipe ? reopen(pipe->fd, O_WRONLY | O_NONBLOCK) : -1;
  if (pipe && write(writer, "", 1) != 1) fail("cannot write to a pipe");
  Script script = start_script(pid);
  add_control(&script, epoll, EPOLL_CTL_ADD, interest);
  if (take_events(&script, epoll, (struct epoll_event[MAX_READY]){0}) != 1)
    fail("cannot let an event fire again");
  if (pipe && (read(pipe->fd, &(char){0}, 1) != 1 || close(writer))) fail("cannot empty a pipe");
}

/* Call this when all objects are in their final state, and the process has its pending signals. */
void restore_interests(pid_t pid) {
  /* These come first, because another epoll of the process may watch the same pipe. */
  FOR_EACH(Object, epoll, snapshot->objects)
    EACH(interest, epoll->interests)
      if (is_held_by(epoll, pid) && interest->has_fired) disarm(pid, epoll, interest);
  FOR_EACH(Object, epoll, snapshot->objects) {
    if (!is_held_by(epoll, pid)) continue;
    Script script = start_script(pid);
    EACH(interest, epoll->interests)
      if (!interest->rank && !interest->has_fired)
        add_control(&script, epoll, EPOLL_CTL_ADD, interest);
    /* The program has seen these edges. */
    take_events(&script, epoll, (struct epoll_event[MAX_READY]){0});
    queue_ready(&script, epoll);
  }
}
