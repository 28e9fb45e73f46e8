/* The calls that the supervisor changes only in a jail: addresses and users. */
#include "cases.h"
#include <arpa/inet.h>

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

SOLO_CASE(change_user) {
  expect_ids(70, 80);
  CHECK(!SYS(setgroups, 0, NULL) && SYS(getgroups, 0, NULL) == 0);
  CHECK(!SYS(setgid, 1) && !SYS(setuid, 2));
  expect_ids(2, 1);
  CHECK(!SYS(setregid, 3, 3) && !SYS(setreuid, 4, 4));
  expect_ids(4, 3);
  CHECK(!SYS(setresgid, 5, 5, 5) && !SYS(setresuid, 6, 6, 6));
  EQUAL(reap(CHILD(expect_ids(6, 5))), 0);
}

/* The process tree's jail has the address 10.0.0.1. */
#define TO(host) (&(struct sockaddr_in){AF_INET, htons(9), {inet_addr(host)}})
#define ADDRESS_SIZE sizeof(struct sockaddr_in)

static int open_udp(int may_broadcast) {
  int fd = socket(AF_INET, SOCK_DGRAM, 0);
  EQUAL(SYS(setsockopt, fd, SOL_SOCKET, SO_BROADCAST, &may_broadcast, sizeof may_broadcast), 0);
  return fd;
}

CASE(a_program_finds_its_address_with_a_datagram_socket) {
  connect(open_udp(0), (void *)TO("10.255.255.255"), ADDRESS_SIZE);
}

SOLO_CASE(send_multicast) { sendto(open_udp(0), "", 0, 0, (void *)TO("239.1.1.1"), ADDRESS_SIZE); }
SOLO_CASE(send_broadcast) {
  sendto(open_udp(1), "", 0, 0, (void *)TO("255.255.255.255"), ADDRESS_SIZE);
}
SOLO_CASE(connect_to_broadcast) {
  connect(open_udp(1), (void *)TO("10.255.255.255"), ADDRESS_SIZE);
}

SOLO_CASE(join_group) {
  struct ip_mreq group = {{inet_addr("239.1.1.1")}};
  setsockopt(open_udp(0), IPPROTO_IP, IP_ADD_MEMBERSHIP, &group, sizeof group);
}

SOLO_CASE(send_batch) {
  struct mmsghdr batch[] = {{{TO("10.0.0.1"), ADDRESS_SIZE}}, {{TO("239.1.1.1"), ADDRESS_SIZE}}};
  EQUAL(SYS(sendmmsg, open_udp(0), batch, 1, 0), -ENOSYS);
  SYS(sendmmsg, open_udp(0), batch, 2, 0);
}
