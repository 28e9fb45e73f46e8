/* Snapshots of sockets. */
#include "snapshots.h"
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/un.h>

static struct sockaddr_in server = {AF_INET, 0x5050, {0x0100007f}};

static int bind_server(int type) {
  int fd = socket(AF_INET, type, 0);
  EQUAL(bind(fd, (void *)&server, sizeof server), 0);
  listen(fd, 5);
  return fd;
}

static int connect_client(int type) {
  int fd = socket(AF_INET, type, 0);
  EQUAL(connect(fd, (void *)&server, sizeof server), 0);
  return fd;
}

SOLO_CASE(saved_internet_sockets) {
  int listener = bind_server(SOCK_STREAM), clients[3], served[3], value = 1;
  int receiver = bind_server(SOCK_DGRAM), sender = connect_client(SOCK_DGRAM);
  for (int i = 0; i < 3; i++) {
    clients[i] = connect_client(SOCK_STREAM);
    served[i] = accept(listener, NULL, NULL);
    EQUAL(write(clients[i], "ask", 3), 3);
  }
  EQUAL(setsockopt(served[0], IPPROTO_TCP, TCP_NODELAY, &value, sizeof value), 0);
  EQUAL(shutdown(clients[1], SHUT_WR) + close(clients[2]), 0);
  checkpoint();
  for (int i = 0; i < 3; i++) expect_text(served[i], "ask");
  for (int i = 1; i < 3; i++) expect_text(served[i], "");
  for (int i = 0; i < 2; i++) EQUAL(write(served[i], "tell", 4), 4);
  for (int i = 0; i < 2; i++) expect_text(clients[i], "tell");
  CHECK(!getsockopt(served[0], IPPROTO_TCP, TCP_NODELAY, &value, &(socklen_t){sizeof value}) &&
        value);
  EQUAL(write(sender, "datagram", 8), 8);
  expect_text(receiver, "datagram");
  struct sockaddr_in peer;
  connect_client(SOCK_STREAM);
  CHECK(accept(listener, (void *)&peer, &(socklen_t){sizeof peer}) > 0);
  printf("%d\n", peer.sin_port);
}

/* Like Go, this falls back to plain TCP if the kernel lacks Multipath TCP. */
SOLO_CASE(saved_multipath_listener) {
  int listener = socket(AF_INET, SOCK_STREAM, 262);
  if (listener < 0) listener = socket(AF_INET, SOCK_STREAM, 0);
  EQUAL(bind(listener, (void *)&server, sizeof server), 0);
  EQUAL(listen(listener, 5), 0);
  int client = connect_client(SOCK_STREAM), served = accept(listener, NULL, NULL);
  checkpoint();
  EQUAL(write(client, "ask", 3), 3);
  expect_text(served, "ask");
  connect_client(SOCK_STREAM);
  CHECK(accept(listener, NULL, NULL) > 0);
}

static void reset(int fd) {
  setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger));
  close(fd);
}

static int take_error(int fd) {
  int error = -1;
  getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
  return error;
}

SOLO_CASE(saved_waiting_connections) {
  const char *texts[] = {"open", "half closed", "closed", "reset", "closed and reset"};
  const int errors[] = {0, 0, 0, ECONNRESET, EPIPE};
  int listener = bind_server(SOCK_STREAM), clients[5], epoll = create_epoll(listener);
  for (int i = 0; i < 5; i++)
    write(clients[i] = connect_client(SOCK_STREAM), texts[i], strlen(texts[i]));
  EQUAL(shutdown(clients[1], SHUT_WR) + close(clients[2]) + shutdown(clients[4], SHUT_WR), 0);
  for (int i = 3; i < 5; i++) reset(clients[i]);
  checkpoint();
  EQUAL(epoll_wait(epoll, &(struct epoll_event){0}, 1, 0), 1);
  for (int i = 0; i < 5; i++) {
    struct sockaddr_in peer;
    int served = accept(listener, (void *)&peer, &(socklen_t){sizeof peer});
    printf("%d\n", peer.sin_port);
    expect_text(served, texts[i]);
    EQUAL(take_error(served), errors[i]);
    EQUAL(SYS(recvfrom, served, &(char){0}, 1, MSG_DONTWAIT, NULL, NULL), i == 0 ? -EAGAIN : 0);
    if (i < 2 && write(served, "tell", 4)) expect_text(clients[i], "tell");
  }
  EQUAL(epoll_wait(epoll, &(struct epoll_event){0}, 1, 0), 0);
}

SOLO_CASE(saved_socket_errors) {
  int refused = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  EQUAL(SYS(connect, refused, &server, sizeof server), -EINPROGRESS);
  int listener = bind_server(SOCK_STREAM), client = connect_client(SOCK_STREAM);
  int served = accept(listener, NULL, NULL);
  EQUAL(write(served, "last", 4), 4);
  reset(served);
  checkpoint();
  EQUAL(SYS(connect, refused, &server, sizeof server), -ECONNREFUSED);
  expect_text(client, "last");
  EQUAL(SYS(read, client, &(char){0}, 1), -ECONNRESET);
  expect_text(client, "");
}

SOLO_CASE(saved_ended_connections) {
  int listener = bind_server(SOCK_STREAM), clients[2];
  for (int i = 0; i < 2; i++) {
    clients[i] = connect_client(SOCK_STREAM);
    int served = accept(listener, NULL, NULL);
    EQUAL(write(served, "last", 4), 4);
    if (i == 0) EQUAL(shutdown(clients[i], SHUT_WR) + close(served), 0);
    else reset(served);
  }
  EQUAL(SYS(sendto, clients[1], "", 1, MSG_NOSIGNAL, NULL, 0), -ECONNRESET);
  checkpoint();
  for (int i = 0; i < 2; i++) {
    expect_text(clients[i], "last");
    expect_text(clients[i], "");
    EQUAL(SYS(sendto, clients[i], "", 1, MSG_NOSIGNAL, NULL, 0), -EPIPE);
  }
}

SOLO_CASE(saved_unix_sockets) {
  int pair[2], listener = socket(AF_UNIX, SOCK_STREAM, 0), client = socket(AF_UNIX, SOCK_STREAM, 0);
  struct sockaddr_un name = {AF_UNIX, "/tmp/socket"};
  EQUAL(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) + write(pair[0], "a", 1) +
            shutdown(pair[0], SHUT_WR),
        1);
  EQUAL(bind(listener, (void *)&name, sizeof name) + listen(listener, 1), 0);
  checkpoint();
  expect_text(pair[1], "a");
  expect_text(pair[1], "");
  EQUAL(write(pair[1], "b", 1) + connect(client, (void *)&name, sizeof name), 1);
  expect_text(pair[0], "b");
  struct ucred peer;
  CHECK(!getsockopt(client, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) &&
        peer.pid == getpid());
  print_status(name.sun_path);
  unlink(name.sun_path);
}

SOLO_CASE(unsaved_waiting_connection) {
  int listener = socket(AF_UNIX, SOCK_STREAM, 0), client = socket(AF_UNIX, SOCK_STREAM, 0);
  struct sockaddr_un name = {AF_UNIX, "/tmp/socket"};
  EQUAL(bind(listener, (void *)&name, sizeof name) + listen(listener, 1), 0);
  EQUAL(connect(client, (void *)&name, sizeof name), 0);
  checkpoint();
  CHECK(accept(listener, NULL, NULL) > 0);
}

SOLO_CASE(unsaved_replaced_socket) {
  struct sockaddr_un name = {AF_UNIX, "/tmp/socket"};
  for (int i = 0; i < 2; i++) {
    unlink(name.sun_path);
    EQUAL(bind(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&name, sizeof name), 0);
  }
  checkpoint();
}
