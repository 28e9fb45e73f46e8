/* Reading and writing on pipes and sockets. */
#include "cases.h"
#include <sys/stat.h>
#include <sys/un.h>

#define LARGE (3 << 20)

static int ends[2];
static char text[8], sent[LARGE], received[LARGE];
static struct iovec vector = {text, 2};
static struct msghdr message = {.msg_iov = &vector, .msg_iovlen = 1};

static void connect_ends(void) { EQUAL(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0); }

static void write_later(void) { LATER(write(ends[1], "ab", 2)); }

CASE(each_kind_of_read_waits_for_its_bytes) {
  connect_ends();
  TAKES(BRIEF, write_later(); EQUAL(SYS(read, ends[0], text, 8L), 2));
  TAKES(BRIEF, write_later(); EQUAL(SYS(readv, ends[0], &vector, 1), 2));
  TAKES(BRIEF, write_later(); EQUAL(SYS(recvfrom, ends[0], text, 8L, 0, NULL, NULL), 2));
  TAKES(BRIEF, write_later(); EQUAL(SYS(recvmsg, ends[0], &message, 0), 2));
  TAKES(BRIEF, write_later();
        EQUAL(SYS(recvmmsg, ends[0], &(struct mmsghdr){message}, 1, 0, NULL), 1));
  CHECK(!strcmp(text, "ab"));
}

CASE(a_read_that_must_not_wait_fails_at_once) {
  connect_ends();
  EQUAL(SYS(recvfrom, ends[0], text, 8L, MSG_DONTWAIT, NULL, NULL), -EAGAIN);
  fcntl(ends[0], F_SETFL, O_NONBLOCK);
  EQUAL(SYS(read, ends[0], text, 8L), -EAGAIN);
  EQUAL(SYS(read, 999, text, 8L), -EBADF);
}

CASE(a_read_ends_when_the_writer_exits) {
  pipe(ends);
  LATER();
  close(ends[1]);
  EQUAL(read(ends[0], text, 8), 0);
}

CASE(a_socket_timeout_ends_a_read) {
  connect_ends();
  struct timeval timeout = {0, 2 * BRIEF * 1000};
  setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  /* The kernel counts this timeout in ticks. */
  TAKES(is_virtual ? 2 * BRIEF : BRIEF, EQUAL(SYS(read, ends[0], text, 8L), -EAGAIN));
}

CASE(accept_waits_for_a_connection) {
  struct sockaddr_un address = {AF_UNIX};
  socklen_t size = sizeof address;
  int server = socket(AF_UNIX, SOCK_STREAM, 0);
  EQUAL(bind(server, (void *)&(struct sockaddr_un){AF_UNIX, "socket"}, size), 0);
  getsockname(server, (void *)&address, &size);
  listen(server, 1);
  for (int flags = 0; flags < 2; flags++)
    TAKES(BRIEF, LATER(connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&address, size)); CHECK(
              (flags ? SYS(accept4, server, NULL, NULL, 0) : SYS(accept, server, NULL, NULL)) > 0));
  unlink("socket");
}

static pid_t expect_large_write(void) {
  for (int i = 0; i < LARGE; i++) sent[i] = i % 251;
  return LATER(for (long at = 0; at < LARGE;) at += read(ends[0], received + at, LARGE - at);
               CHECK(!memcmp(sent, received, LARGE)));
}

CASE(a_large_write_returns_only_when_all_is_written) {
  struct iovec parts[] = {{sent, 100001}, {NULL, 0}, {sent + 100001, LARGE - 100001}};
  pipe(ends);
  pid_t reader = expect_large_write();
  EQUAL(SYS(write, ends[1], sent, (long)LARGE), LARGE);
  EQUAL(reap(reader), 0);
  reader = expect_large_write();
  EQUAL(SYS(writev, ends[1], parts, 3), LARGE);
  EQUAL(reap(reader), 0);

  connect_ends();
  reader = expect_large_write();
  EQUAL(SYS(sendto, ends[1], sent, (long)LARGE, 0, NULL, 0), LARGE);
  EQUAL(reap(reader), 0);
  reader = expect_large_write();
  EQUAL(SYS(sendmsg, ends[1], &(struct msghdr){.msg_iov = parts, .msg_iovlen = 3}, 0), LARGE);
  EQUAL(reap(reader), 0);
}

CASE(a_signal_cuts_a_large_write_short) {
  pipe(ends);
  keep_interrupting(SA_RESTART);
  EQUAL(write(ends[1], sent, LARGE), fcntl(ends[1], F_GETPIPE_SZ));
}

CASE(small_writes_fill_a_socket_that_poll_calls_full) {
  connect_ends();
  while (poll(&(struct pollfd){ends[1], POLLOUT}, 1, 0)) write(ends[1], sent, 1000);
  EQUAL(write(ends[1], sent, 1000), 1000);
}

CASE(a_small_write_waits_for_room) {
  pipe(ends);
  write(ends[1], sent, fcntl(ends[1], F_GETPIPE_SZ));
  TAKES(BRIEF, LATER(read(ends[0], received, LARGE)); EQUAL(write(ends[1], "a", 1), 1));
}

CASE(a_write_without_a_reader_raises_sigpipe) {
  pipe(ends);
  close(ends[0]);
  EQUAL(reap(CHILD(write(ends[1], sent, LARGE))), -SIGPIPE);
  signal(SIGPIPE, SIG_IGN);
  EQUAL(SYS(write, ends[1], sent, 1L), -EPIPE);
}

CASE(a_write_from_a_bad_address_fails) {
  pipe(ends);
  EQUAL(SYS(write, ends[1], 8L, 100000L), -EFAULT);
  if (is_virtual) EQUAL(SYS(write, 1, 8L, 1L), -EFAULT);
}

CASE(msg_waitall_waits_for_all_bytes_or_the_end) {
  connect_ends();
  CHILD(for (const char *at = "abcdefg"; *at; at++) sleep_ms(2), write(ends[1], at, 1));
  close(ends[1]);
  EQUAL(recv(ends[0], text, 3, MSG_WAITALL), 3);
  vector.iov_base = text + 3;
  message.msg_flags = -1;
  EQUAL(recvmsg(ends[0], &message, MSG_WAITALL), 2);
  EQUAL(message.msg_flags, 0);
  EQUAL(recv(ends[0], text + 5, 3, MSG_WAITALL), 2);
  CHECK(!strcmp(text, "abcdefg"));
}

CASE(a_signal_cuts_msg_waitall_short) {
  connect_ends();
  keep_interrupting(0);
  EQUAL(with_errno(recv(ends[0], text, 3, MSG_WAITALL)), -EINTR);
  write(ends[1], "a", 1);
  EQUAL(recv(ends[0], text, 3, MSG_WAITALL), 1);
}

/* The test of hostile arguments has found that the kernel slept in these. */

VIRTUAL_CASE(a_write_from_no_memory_to_a_full_pipe_fails) {
  pipe(ends);
  EQUAL(write(ends[1], sent, 65536), 65536);
  EQUAL(SYS(write, ends[1], NULL, 65536L), -EFAULT);
}

VIRTUAL_CASE(a_peek_for_all_bytes_returns_those_that_are_there) {
  connect_ends();
  write(ends[1], "ab", 2);
  EQUAL(SYS(recvfrom, ends[0], text, 8L, MSG_PEEK | MSG_WAITALL, NULL, NULL), 2);
}

VIRTUAL_CASE(select_refuses_a_descriptor_that_is_not_open) {
  fd_set set = {0};
  FD_SET(1000, &set);
  EQUAL(SYS(pselect6, 1001, &set, NULL, NULL, NULL, NULL), -EBADF);
}

CASE(a_write_that_would_overflow_an_eventfd_waits_for_a_read) {
  int fd = SYS(eventfd2, 1, 0);
  TAKES(BRIEF, LATER(read(fd, text, 8)); EQUAL(SYS(write, fd, &(long){-2}, 8L), 8));
}

/* Linux 6.1 takes the first value, and newer versions refuse the write. */
CASE(a_long_write_gives_an_eventfd_at_most_one_value) {
  static const long values[1024] = {1};
  int fd = SYS(eventfd2, 0, 0);
  long result = SYS(write, fd, values, sizeof values);
  CHECK(result == 8 || result == -EINVAL);
}

CASE(opening_a_fifo_waits_although_it_has_the_flag_for_a_new_file) {
  mkfifo("exclusive", 0600);
  TAKES(BRIEF, LATER(open("exclusive", O_WRONLY)); CHECK(open("exclusive", O_RDONLY | O_EXCL) > 0));
  unlink("exclusive");
}
