/* FIFOs, message queues, terminals and other places in which a thread waits for a partner. */
#include "cases.h"
#include <linux/openat2.h>
#include <mqueue.h>
#include <pty.h>
#include <sys/msg.h>
#include <sys/un.h>

CASE(opening_a_fifo_waits_for_the_other_end) {
  char byte;
  EQUAL(SYS(mknod, "pipe", S_IFIFO | 0600, 0), 0);
  EQUAL(open("pipe", O_WRONLY | O_NONBLOCK), -1);
  pid_t writer = LATER(write(creat("pipe", 0), "x", 1));
  int reader =
      SYS(openat2, AT_FDCWD, "pipe", &(struct open_how){O_RDONLY}, sizeof(struct open_how));
  EQUAL(reap(writer), 0);
  EQUAL(read(reader, &byte, 1), 1);
  EQUAL(read(reader, &byte, 1), 0);
  close(reader);
  TAKES(BRIEF, LATER(open("pipe", O_RDONLY | O_NONBLOCK)); CHECK(open("pipe", O_WRONLY) >= 0));
}

CASE(a_signal_ends_the_wait_for_a_fifo) {
  EQUAL(SYS(mknodat, AT_FDCWD, "lonely", S_IFIFO | 0600, 0), 0);
  keep_interrupting(0);
  EQUAL(SYS(open, "lonely", O_RDONLY), -EINTR);
  EQUAL(SYS(open, "lonely", O_WRONLY | O_NONBLOCK), -ENXIO);
}

CASE(a_posix_queue_waits_for_a_message_and_for_room) {
  char name[32], text[8];
  sprintf(name, "/cases-%d", getpid());
  mqd_t queue =
      mq_open(name, O_RDWR | O_CREAT, 0600, &(struct mq_attr){.mq_maxmsg = 1, .mq_msgsize = 8});
  mq_unlink(name);
  TAKES(BRIEF, LATER(mq_send(queue, "a", 1, 0));
        EQUAL(SYS(mq_timedreceive, queue, text, 8L, NULL, NULL), 1));
  EQUAL(mq_send(queue, "b", 1, 0), 0);
  TAKES(BRIEF, long end = read_ns(CLOCK_REALTIME) + BRIEF * MS;
        EQUAL(SYS(mq_timedsend, queue, "c", 1L, 0, &(struct timespec){end / SECOND, end % SECOND}),
              -ETIMEDOUT));
}

CASE(a_system_v_queue_waits_for_a_message) {
  struct {
    long type;
    char text;
  } message = {1, 'x'};
  int queue = msgget(IPC_PRIVATE, 0600);
  TAKES(BRIEF, LATER(SYS(msgsnd, queue, &message, 1L, 0));
        EQUAL(SYS(msgrcv, queue, &message, 1L, 0L, 0), 1));
  msgctl(queue, IPC_RMID, NULL);
}

CASE(a_terminal_waits_for_a_line) {
  int master, slave;
  char line[8];
  EQUAL(openpty(&master, &slave, NULL, NULL, NULL), 0);
  TAKES(BRIEF, LATER(write(master, "ok\n", 3)); EQUAL(read(slave, line, sizeof line), 3));
}

CASE(a_connection_waits_for_room_in_the_queue_of_a_unix_socket) {
  struct sockaddr_un address = {AF_UNIX, "backlog"};
  int listener = socket(AF_UNIX, SOCK_STREAM, 0);
  EQUAL(bind(listener, (void *)&address, sizeof address), 0);
  EQUAL(SYS(listen, listener, 0), 0);
  EQUAL(connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&address, sizeof address), 0);
  TAKES(BRIEF, LATER(accept(listener, NULL, NULL));
        EQUAL(connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&address, sizeof address), 0));
}

static pthread_mutex_t lock;
static int total;

static void *add_slowly(void *unused) {
  for (int i = 0; i < 5; i++) {
    EQUAL(pthread_mutex_lock(&lock), 0);
    int seen = total;
    usleep(100);
    total = seen + 1;
    EQUAL(pthread_mutex_unlock(&lock), 0);
  }
  return unused;
}

CASE(a_mutex_with_priority_inheritance_excludes) {
  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes);
  pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
  EQUAL(pthread_mutex_init(&lock, &attributes), 0);
  pthread_t adders[] = {start_thread(add_slowly), start_thread(add_slowly),
                        start_thread(add_slowly)};
  for (int i = 0; i < 3; i++) pthread_join(adders[i], NULL);
  EQUAL(total, 15);
}

CASE(a_pidfd_signals_a_process_and_shows_its_end) {
  pid_t child = CHILD(pause());
  int pidfd = SYS(pidfd_open, child, 0), epoll = create_epoll(pidfd);
  struct epoll_event event;
  TAKES(BRIEF, EQUAL(SYS(epoll_pwait2, epoll, &event, 1, BRIEF_TIMESPEC, NULL, 8L), 0));
  EQUAL(SYS(pidfd_send_signal, pidfd, SIGTERM, NULL, 0), 0);
  EQUAL(epoll_wait(epoll, &event, 1, -1), 1);
  EQUAL(reap(child), -SIGTERM);
}
