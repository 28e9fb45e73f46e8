/* The calls that the supervisor changes only in a jail: addresses and users. */
#include "cases.h"
#include <arpa/inet.h>
#include <sys/prctl.h>
#include <sys/un.h>

CASE(a_client_reaches_a_server_on_a_free_port) {
  struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}}, peer;
  socklen_t size = sizeof address;
  int server = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
  EQUAL(SYS(bind, server, &address, size), 0);
  getsockname(server, (void *)&address, &size);
  EQUAL(SYS(connect, socket(AF_INET, SOCK_STREAM, 0), &address, size), -ECONNREFUSED);
  listen(server, 1);
  EQUAL(SYS(bind, client, &address, size), -EADDRINUSE);
  EQUAL(SYS(getpeername, client, &peer, &size), -ENOTCONN);
  EQUAL(SYS(connect, client, &address, size), 0);
  EQUAL(SYS(getpeername, client, &peer, &size), 0);
  CHECK(peer.sin_port != 0 && peer.sin_port == address.sin_port);
}

CASE(a_user_can_give_a_file_to_itself) {
  int fd = open("owned", O_CREAT | O_RDWR, 0600), user = getuid(), group = getgid();
  struct stat file;
  EQUAL(SYS(chown, "owned", user, group), 0);
  EQUAL(SYS(lchown, "owned", user, group), 0);
  EQUAL(SYS(fchown, fd, user, group), 0);
  EQUAL(SYS(fchownat, AT_FDCWD, "owned", user, group, 0), 0);
  EQUAL(SYS(chown, "missing", user, group), -ENOENT);
  CHECK(!fstat(fd, &file) && file.st_uid == user && file.st_gid == group);
}

static void expect_ids(long user, long group) {
  uid_t users[3], groups[3];
  CHECK(SYS(getuid) == user && SYS(geteuid) == user && SYS(getgid) == group &&
        SYS(getegid) == group);
  CHECK(!SYS(getresuid, users, users + 1, users + 2) &&
        !SYS(getresgid, groups, groups + 1, groups + 2));
  CHECK(users[1] == user && groups[1] == group);
}

static uid_t ask_for_own_peer(void) {
  int ends[2];
  struct ucred peer;
  socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
  EQUAL(SYS(getsockopt, ends[0], SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}), 0);
  EQUAL(peer.pid, getpid());
  return peer.uid;
}

CASE(a_socket_knows_the_user_of_its_peer) { EQUAL(ask_for_own_peer(), geteuid()); }

/* Starts as root. */
SOLO_CASE(change_user) {
  struct stat file;
  CHECK(!SYS(setgroups, 1, (gid_t[]){9}) && SYS(getgroups, 0, NULL) == 1);
  CHECK(!fchown(creat("given", 0600), 11, 12) && !stat("given", &file));
  CHECK(file.st_uid == 11 && file.st_gid == 12);
  CHECK(!SYS(setresgid, -1, 5, -1) && !SYS(setresuid, -1, 6, -1) && ask_for_own_peer() == 6);
  CHECK(!SYS(setreuid, -1, 0) && !SYS(setregid, 3, 3));
  EQUAL(reap(CHILD(SYS(prctl, PR_SET_KEEPCAPS, 1L); CHECK(!setuid(4) && !setgid(4)))), 0);
  CHECK(!SYS(setgid, 1) && !SYS(setuid, 2));
  EQUAL(reap(CHILD(expect_ids(2, 1))), 0);
  CHECK(SYS(setuid, 0) == -EPERM && SYS(setgid, 0) == -EPERM && SYS(setgroups, 0, NULL) == -EPERM);
  EQUAL(SYS(chown, "given", 0, 0), -EPERM);
}

static struct sockaddr_in bind_to_loopback(int socket, int port) {
  struct sockaddr_in address = {AF_INET, port, {htonl(INADDR_LOOPBACK)}};
  EQUAL(SYS(setsockopt, socket, SOL_SOCKET, SO_REUSEPORT, &(int){1}, sizeof(int)), 0);
  EQUAL(bind(socket, (void *)&address, sizeof address), 0);
  getsockname(socket, (void *)&address, &(socklen_t){sizeof address});
  return address;
}

CASE(datagrams_go_in_a_batch_and_have_the_time_of_the_clock) {
  _Alignas(struct cmsghdr) char control[64], byte;
  int fd = socket(AF_INET, SOCK_DGRAM, 0);
  struct sockaddr_in own = bind_to_loopback(fd, 0);
  setsockopt(fd, SOL_SOCKET, SO_TIMESTAMP, &(int){1}, sizeof(int));
  struct msghdr sent = {&own, sizeof own, &(struct iovec){"x", 1}, 1};
  EQUAL(SYS(sendmmsg, fd, (struct mmsghdr[]){{sent}, {sent}}, 2, 0), 2);
  struct msghdr message = {NULL, 0, &(struct iovec){&byte, 1}, 1, control, sizeof control};
  EQUAL(recvmsg(fd, &message, 0), 1);
  CHECK(labs(((struct timeval *)CMSG_DATA(CMSG_FIRSTHDR(&message)))->tv_sec - time(NULL)) < 60);
  EQUAL(read(fd, &byte, 1), 1);
}

/* Prints what the kernel would choose at random: a name, a port, and which listeners get
 * connections. */
SOLO_CASE(print_choices_of_sockets) {
  struct sockaddr_un name = {AF_UNIX};
  int local = socket(AF_UNIX, SOCK_DGRAM, 0);
  CHECK(!bind(local, (void *)&name, sizeof name.sun_family));
  getsockname(local, (void *)&name, &(socklen_t){sizeof name});
  struct pollfd listeners[4];
  struct sockaddr_in address = {0};
  for (int i = 0; i < 4; i++) {
    listeners[i] = (struct pollfd){socket(AF_INET, SOCK_STREAM, 0), POLLIN};
    address = bind_to_loopback(listeners[i].fd, address.sin_port);
    listen(listeners[i].fd, 8);
  }
  printf("%s %d ", name.sun_path + 1, ntohs(address.sin_port));
  for (int round = 0; round < 20; round++) {
    EQUAL(connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&address, sizeof address), 0);
    poll(listeners, 4, -1);
    for (int i = 0; i < 4; i++)
      if (listeners[i].revents) printf("%d", i), accept(listeners[i].fd, NULL, NULL);
  }
}
