/* Describes sockets. Both ends of every connection are in the run, and in the same network. */
#include "snapshot/sockets.h"
#include <linux/sock_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <linux/unix_diag.h>
#include <netinet/udp.h>
#include <sys/ioctl.h>

#ifndef UDP_GRO
#define UDP_GRO 104
#endif
#define MULTIPATH_TCP 262
#define SEND_SHUTDOWN 2

static const int options[][2] = {
    {SOL_SOCKET, SO_REUSEADDR},       {SOL_SOCKET, SO_REUSEPORT},
    {SOL_SOCKET, SO_KEEPALIVE},       {SOL_SOCKET, SO_RCVTIMEO},
    {SOL_SOCKET, SO_SNDTIMEO},        {SOL_SOCKET, SO_LINGER},
    {SOL_SOCKET, SO_RCVBUF},          {SOL_SOCKET, SO_SNDBUF},
    {SOL_SOCKET, SO_RCVLOWAT},        {SOL_SOCKET, SO_BROADCAST},
    {SOL_SOCKET, SO_OOBINLINE},       {SOL_SOCKET, SO_PASSCRED},
    {SOL_SOCKET, SO_TIMESTAMP},       {SOL_SOCKET, SO_TIMESTAMPNS},
    {SOL_SOCKET, SO_RXQ_OVFL},        {IPPROTO_IP, IP_TOS},
    {IPPROTO_IP, IP_PKTINFO},         {IPPROTO_IP, IP_RECVERR},
    {IPPROTO_IP, IP_RECVTOS},         {IPPROTO_IP, IP_RECVTTL},
    {IPPROTO_IP, IP_MTU_DISCOVER},    {IPPROTO_IP, IP_FREEBIND},
    {IPPROTO_IP, IP_MULTICAST_LOOP},  {IPPROTO_IPV6, IPV6_V6ONLY},
    {IPPROTO_IPV6, IPV6_RECVPKTINFO}, {IPPROTO_IPV6, IPV6_RECVTCLASS},
    {IPPROTO_TCP, TCP_NODELAY},       {IPPROTO_TCP, TCP_CORK},
    {IPPROTO_TCP, TCP_KEEPIDLE},      {IPPROTO_TCP, TCP_KEEPINTVL},
    {IPPROTO_TCP, TCP_KEEPCNT},       {IPPROTO_TCP, TCP_USER_TIMEOUT},
    {IPPROTO_TCP, TCP_DEFER_ACCEPT},  {IPPROTO_TCP, TCP_NOTSENT_LOWAT},
    {IPPROTO_UDP, UDP_SEGMENT},       {IPPROTO_UDP, UDP_GRO},
};

static bool read_any_option(int fd, Option *option) {
  option->size = sizeof option->value;
  return !getsockopt(fd, option->level, option->name, option->value, &option->size);
}

/* Sets only those that differ, because setting the size of a buffer also fixes it. */
void restore_options(const Object *object) {
  EACH(wanted, object->socket->options) {
    Option option = {wanted->level, wanted->name};
    if (read_any_option(object->fd, &option) && !memcmp(option.value, wanted->value, wanted->size))
      continue;
    option = *wanted;
    /* The kernel doubles these. */
    bool is_size =
        option.level == SOL_SOCKET && (option.name == SO_RCVBUF || option.name == SO_SNDBUF);
    if (is_size) *(int *)option.value /= 2;
    if (setsockopt(object->fd, option.level, option.name, option.value, option.size))
      fail("cannot set the option %d of a socket again", option.name);
  }
}

static const Node *find_network(int socket) {
  struct stat wanted = {0}, status;
  int network = ioctl(socket, SIOCGSKNS);
  fstat(network, &wanted);
  close(network);
  for (const Node *node = nodes; node < nodes + MAX_NODES; node++)
    if (node->jail && !fstat(node->jail->network, &status) && status.st_ino == wanted.st_ino)
      return node;
  return NULL;
}

static int count_bytes(int socket, unsigned long queue) {
  int size = 0;
  ioctl(socket, queue, &size);
  return size;
}

static void save_unread(Object *object) {
  int size = count_bytes(object->fd, SIOCINQ);
  object->unread = (Bytes){allot(size), size};
  if (size > 0 && recv(object->fd, object->unread.data, size, MSG_PEEK | MSG_DONTWAIT) != size)
    refuse(READ_IT, "the unread bytes of a socket cannot be copied");
}

static void save_tcp(Object *object, short events) {
  Socket *socket = object->socket;
  struct tcp_info info = {0};
  getsockopt(object->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
  socket->state = info.tcpi_state;
  socket->backlog = info.tcpi_sacked;
  socket->has_stopped_sending = socket->state == TCP_FIN_WAIT2;
  if (socket->has_error && (socket->state != TCP_CLOSE || !socket->peer.size))
    return refuse(BECOME_IDLE, "a socket has an error");
  switch (socket->state) {
  case TCP_LISTEN: return;
  case TCP_SYN_SENT:
    if (port_of(&socket->peer) != SILENT_PORT)
      refuse(BECOME_IDLE, "the queue of a listener is full");
    return;
  case TCP_CLOSE:
    if (!(events & POLLRDHUP)) return;
    /* Once the program has seen its error, a connection that was reset is like one that has ended.
     */
    if (!socket->peer.size)
      return refuse("let the program close the socket, or start the service that it calls",
                    "a socket is open after a failed attempt to connect");
    socket->has_ended = true;
    socket->has_stopped_sending = !socket->has_error;
    return save_unread(object);
  case TCP_ESTABLISHED:
  case TCP_CLOSE_WAIT:
  case TCP_FIN_WAIT2:
    if (count_bytes(object->fd, SIOCOUTQ) > 0) refuse(READ_IT, "a connection is congested");
    if (socket->state != TCP_CLOSE_WAIT && events & POLLRDHUP)
      refuse("let the program close the socket after `shutdown`", "a socket has stopped reading");
    return save_unread(object);
  default: refuse(BECOME_IDLE, "a connection is closing");
  }
}

/* Every interface is in the group of all hosts, which the list shows as 010000E0. */
static bool has_joined_group(pid_t pid) {
  char *text = read_proc(pid, "net/igmp");
  bool has_joined = false;
  for (const char *line = text; (line = strstr(line, "\n\t\t\t\t")); line++)
    has_joined |= strtoul(line, NULL, 16) != htonl(INADDR_ALLHOSTS_GROUP);
  free(text);
  return has_joined;
}

static void save_udp(Object *object, short events) {
  object->socket->state = TCP_CLOSE;
  if (events & (POLLIN | POLLRDHUP)) refuse(READ_IT, "a datagram waits for its receiver");
  if (has_joined_group(object->holder))
    refuse("list the peers in the settings instead of discovering them",
           "a socket has joined a multicast group");
}

/* Only sock_diag(7) tells the peer of a Unix socket. */
static void diagnose_unix(const Object *object) {
  Socket *socket = object->socket;
  struct {
    struct nlmsghdr header;
    struct unix_diag_req body;
  } request = {{sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST},
               {AF_UNIX, .udiag_ino = object->status.st_ino,
                .udiag_show = UDIAG_SHOW_PEER | UDIAG_SHOW_RQLEN, .udiag_cookie = {~0U, ~0U}}};
  struct {
    struct nlmsghdr header;
    struct unix_diag_msg body;
    char attributes[256];
  } reply = {0};
  int kernel = open_any_socket(socket->node, AF_NETLINK, SOCK_RAW, NETLINK_SOCK_DIAG);
  int size = write(kernel, &request, sizeof request) < 0 ? 0 : read(kernel, &reply, sizeof reply);
  close(kernel);
  if (reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
    return refuse(UPGRADE_KERNEL, "the kernel lacks unix_diag");
  socket->state = reply.body.udiag_state;
  size -= sizeof reply.header + sizeof reply.body;
  for (struct rtattr *one = (void *)reply.attributes; RTA_OK(one, size);
       one = RTA_NEXT(one, size)) {
    const uint32_t *values = RTA_DATA(one);
    if (one->rta_type == UNIX_DIAG_PEER) socket->peer_inode = values[0];
    if (one->rta_type == UNIX_DIAG_RQLEN) socket->backlog = values[1];
    if (one->rta_type == UNIX_DIAG_SHUTDOWN)
      socket->has_stopped_sending = *(uint8_t *)values & SEND_SHUTDOWN;
  }
}

static void save_unix(Object *object, short events) {
  const Socket *socket = object->socket;
  const char *path = socket->own.local.sun_path;
  diagnose_unix(object);
  bool has_name = socket->own.size > sizeof(sa_family_t) || socket->peer.size > sizeof(sa_family_t);
  if (socket->state == TCP_ESTABLISHED && has_name)
    refuse("connect through TCP on 127.0.0.1 instead", "a connection to a Unix socket is open");
  if (*path) {
    struct stat status;
    object->place = (JailPath){object->jail, path};
    int file = *path == '/' ? open_socket_file(object, O_PATH | O_NOFOLLOW) : -1;
    if (fstat(file, &status) || !S_ISSOCK(status.st_mode))
      refuse("give the socket an absolute path, and leave its file in place",
             "the socket %s has moved", path);
    close(file);
  }
  char *info = read_proc(getpid(), "fdinfo/%d", object->fd);
  if (find_field(info, "scm_fds:", 10))
    refuse(BECOME_IDLE, "descriptors are on their way through a socket");
  free(info);
  if (socket->state == TCP_LISTEN) return;
  if (socket->type == SOCK_STREAM) save_unread(object);
  else if (events & POLLIN) refuse(READ_IT, "a datagram waits for its receiver");
}

static void save_addresses(Socket *socket, int fd) {
  socket->own.size = socket->peer.size = sizeof socket->own.local;
  getsockname(fd, &socket->own.any, &socket->own.size);
  if (socket->domain == AF_UNIX) {
    if (getpeername(fd, &socket->peer.any, &socket->peer.size)) socket->peer.size = 0;
    return;
  }
  /* Unlike `getpeername`, this also works during a handshake. */
  socket->peer.size = socket->own.size;
  if (getsockopt(fd, SOL_SOCKET, SO_PEERNAME, &socket->peer.any, &socket->peer.size))
    socket->peer.size = 0;
}

void save_socket(Object *object) {
  int fd = object->fd, type = read_option(fd, SOL_SOCKET, SO_TYPE);
  bool listens = read_option(fd, SOL_SOCKET, SO_ACCEPTCONN);
  /* These belong to a jail's network. */
  bool is_of_jail = listens ? read_own_end(fd).port >= CLOSED_PORT
                            : type == SOCK_RAW && read_option(fd, SOL_SOCKET, SO_DOMAIN) == AF_INET;
  if (!object->holder && is_of_jail) return;
  Socket *socket = object->socket = allot(sizeof *socket);
  *socket = (Socket){find_network(fd), read_option(fd, SOL_SOCKET, SO_DOMAIN), type,
                     read_option(fd, SOL_SOCKET, SO_PROTOCOL)};
  /* Go listens with Multipath TCP since 1.24. With one path, plain TCP can take its place. */
  if (socket->protocol == MULTIPATH_TCP) socket->protocol = IPPROTO_TCP;
  object->kind = SOCKET;
  suspect_holder(object);
  save_addresses(socket, fd);
  for (size_t i = 0; i < LENGTH(options); i++) {
    Option option = {options[i][0], options[i][1]};
    /* Multipath TCP answers these even for IPv4. */
    if (option.level == IPPROTO_IPV6 && socket->domain != AF_INET6) continue;
    if (read_any_option(fd, &option)) *ADD(socket->options) = option;
  }
  struct pollfd state = {fd, POLLIN | POLLPRI | POLLRDHUP};
  poll_now(&state, 1);
  socket->has_error = state.revents & POLLERR;
  socket->has_clients = listens && state.revents & POLLIN;
  bool is_internet = socket->domain == AF_INET || socket->domain == AF_INET6;
  if (state.revents & POLLPRI) refuse(READ_IT, "a socket has urgent data");
  else if (is_internet && socket->protocol == IPPROTO_TCP) save_tcp(object, state.revents);
  else if (socket->has_error) refuse(BECOME_IDLE, "a socket has an error");
  else if (socket->has_clients) refuse(BECOME_IDLE, "a connection waits for its server");
  else if (socket->domain == AF_UNIX) save_unix(object, state.revents);
  else if (is_internet && is_udp(fd)) save_udp(object, state.revents);
  else refuse(CLOSE_IT, "a socket of the family %d is open", socket->domain);
}

static bool is_same_endpoint(const Address *first, const Address *second) {
  Endpoint a = endpoint_of(&first->internet), b = endpoint_of(&second->internet);
  return a.host == b.host && a.port == b.port;
}

static bool is_other_end(const Object *end, const Object *other) {
  const Socket *a = end->socket, *b = other->socket;
  if (a->domain == AF_UNIX || b->domain == AF_UNIX) return a->peer_inode == other->status.st_ino;
  if (a->has_ended || b->has_ended) return false;
  return a->node == b->node && a->protocol == IPPROTO_TCP && b->protocol == IPPROTO_TCP &&
         a->peer.size && b->peer.size && is_same_endpoint(&a->own, &b->peer) &&
         is_same_endpoint(&a->peer, &b->own);
}

/* The order in which such sockets have joined their port decides which one gets a connection. */
static bool shares_port(const Object *first, const Object *second) {
  const Socket *a = first->socket, *b = second->socket;
  return first != second && a->domain != AF_UNIX && a->node == b->node && a->domain == b->domain &&
         a->protocol == b->protocol && !a->peer.size && !b->peer.size &&
         a->own.internet.sin6_port && is_same_endpoint(&a->own, &b->own);
}

/* Whether two Unix sockets have one path: a program has removed the file, and bound a new socket
 * there. */
static bool shares_path(const Object *first, const Object *second) {
  return first != second && first->place.path && second->place.path &&
         first->jail == second->jail && !strcmp(first->place.path, second->place.path);
}

static bool lacks_other_end(const Socket *socket) {
  if (socket->other) return false;
  if (socket->domain == AF_UNIX) return socket->peer_inode != 0;
  return socket->state == TCP_ESTABLISHED || socket->state == TCP_FIN_WAIT2;
}

static bool may_wait_at(const Socket *client, const Socket *listener) {
  return listener->has_clients && client->domain != AF_UNIX && client->node == listener->node &&
         port_of(&client->peer) == port_of(&listener->own);
}

/* Finds the other end of each connection. */
void check_sockets(void) {
  FOR_EACH(Object, end, snapshot->objects) {
    if (end->kind != SOCKET || obstacle) continue;
    Socket *socket = end->socket;
    bool may_wait = false;
    suspect_holder(end);
    FOR_EACH(Object, other, snapshot->objects) {
      if (other->kind != SOCKET) continue;
      may_wait |= may_wait_at(socket, other->socket);
      if (is_other_end(end, other)) socket->other = other;
      if (shares_port(end, other))
        refuse("turn off SO_REUSEPORT, or use one worker", "several sockets share a port");
      if (shares_path(end, other))
        refuse("give each socket its own path", "several sockets have the same path");
    }
    if (lacks_other_end(socket) && !may_wait)
      refuse(BECOME_IDLE, "the other end of a connection is missing");
  }
}

static void take_error(const Object *object) {
  int error = object->socket->error = read_option(object->fd, SOL_SOCKET, SO_ERROR);
  if (error != ECONNRESET && error != EPIPE && error != ECONNREFUSED)
    refuse(BECOME_IDLE, "a socket has the error %d", error);
}

static void take_clients(const Object *listener) {
  Object **last = &listener->socket->clients;
  while (poll_now(&(struct pollfd){listener->fd, POLLIN}, 1) > 0) {
    Object *end = *last = allot(sizeof *end);
    last = &end->next;
    end->fd = TEMP_FAILURE_RETRY(accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (end->fd < 0) fail("cannot accept a waiting connection");
    save_socket(end);
    end->socket->is_waiting = true;
    if (end->socket->has_error) take_error(end);
    FOR_EACH(Object, client, snapshot->objects) {
      if (client->kind != SOCKET || !is_other_end(end, client)) continue;
      end->socket->other = client;
      client->socket->other = end;
    }
    if (lacks_other_end(end->socket)) refuse(BECOME_IDLE, "a waiting connection has no client");
    close(end->fd);
  }
}

/*
 * The kernel shows a waiting connection or an error only to a call that takes it away. So this
 * comes last, when nothing else can refuse. If it returns true, the run must go on from a restore.
 */
bool take_from_sockets(void) {
  bool has_taken = false;
  FOR_EACH(Object, object, snapshot->objects) {
    if (object->kind != SOCKET) continue;
    if (object->socket->has_error) take_error(object);
    if (object->socket->has_clients) take_clients(object);
    has_taken |= object->socket->has_error || object->socket->has_clients;
  }
  FOR_EACH(Object, object, snapshot->objects)
    if (object->kind == SOCKET && lacks_other_end(object->socket))
      refuse(BECOME_IDLE, "the other end of a connection is missing");
  if (obstacle) fail("cannot finish a snapshot, because %s", obstacle);
  return has_taken;
}
