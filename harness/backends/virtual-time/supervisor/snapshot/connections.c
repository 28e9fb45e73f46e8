/*
 * Builds saved sockets again. A real handshake makes each connection, and then each end sends what
 * the other one has not read yet.
 */
#include "snapshot/sockets.h"

static void set_flag(int fd, int level, int name, int value) {
  setsockopt(fd, level, name, &value, sizeof value);
}

/* Until all sockets are back, each one lets the others have its port. */
static int open_bound(const Socket *like, const Address *address) {
  int fd = open_any_socket(like->node, like->domain, like->type, like->protocol);
  set_flag(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  EACH(option, like->options)
    if (option->level == IPPROTO_IPV6 && option->name == IPV6_V6ONLY)
      set_flag(fd, option->level, option->name, *(int *)option->value);
  if (fd < 0 || (port_of(address) && bind(fd, &address->any, address->size)))
    fail("cannot bind port %d again", port_of(address));
  return fd;
}

static void start_connection(int fd, const Address *address) {
  if (connect(fd, &address->any, address->size) && errno != EINPROGRESS)
    fail("cannot connect to port %d again", port_of(address));
}

static void send_unread(int fd, const Object *receiver) {
  const Bytes *bytes = &receiver->unread;
  if (bytes->size > 0 && send(fd, bytes->data, bytes->size, MSG_DONTWAIT) != (ssize_t)bytes->size)
    fail("cannot put the unread bytes of a socket back");
}

/* Closes a socket so that its other end gets this error. A reset after a close gives EPIPE. */
static void close_with_error(int fd, int error) {
  if (error == EPIPE) shutdown(fd, SHUT_WR);
  if (error) setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger));
  close(fd);
}

/* `closed` stands in for an end that no process has any more. */
static void finish_connection(Object *end, Object *closed) {
  Object *other = end->socket->other ?: closed;
  send_unread(end->fd, other);
  send_unread(other->fd, end);
  if (end->socket->has_stopped_sending) shutdown(end->fd, SHUT_WR);
  if (other == closed) close_with_error(closed->fd, end->socket->error);
  else if (other->socket->has_stopped_sending) shutdown(other->fd, SHUT_WR);
}

/* It matters only to a client that has yet to learn the result of its `connect`. */
static bool looks_like_server(const Socket *end) {
  FOR_EACH(Object, object, snapshot->objects) {
    const Socket *other = object->socket;
    if (other && other->state == TCP_LISTEN && other->node == end->node &&
        other->domain != AF_UNIX && port_of(&other->own) == port_of(&end->own))
      return true;
  }
  return port_of(&end->own) == RELAY_PORT && end->node;
}

static void restore_tcp_connection(Object *end) {
  Socket mirrored = *end->socket;
  mirrored.own = end->socket->peer;
  mirrored.peer = end->socket->own;
  Object closed = {.socket = &mirrored}, *other = end->socket->other ?: &closed;
  Object *server = looks_like_server(end->socket) ? end : other,
         *client = server == end ? other : end;
  const Socket *served = server->socket;
  bool is_relay = served->node && port_of(&served->own) == RELAY_PORT;
  int listener = is_relay ? served->node->jail->relay_listener : open_bound(served, &served->own);
  if (!is_relay && listen(listener, 1))
    fail("cannot listen on port %d again", port_of(&served->own));
  client->fd = open_bound(client->socket, &client->socket->own);
  start_connection(client->fd, &client->socket->peer);
  if (poll_now(&(struct pollfd){listener, POLLIN}, 1) <= 0 ||
      (server->fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) < 0)
    fail("cannot accept a connection to port %d again", port_of(&served->own));
  if (!is_relay) close(listener);
  finish_connection(end, &closed);
}

static void restore_pair(Object *end) {
  int ends[2];
  Object closed = {0};
  if (socketpair(AF_UNIX, end->socket->type | SOCK_CLOEXEC, 0, ends))
    fail("cannot create a socket");
  end->fd = ends[0];
  (end->socket->other ?: &closed)->fd = ends[1];
  restore_options(end);
  if (end->socket->other) restore_options(end->socket->other);
  finish_connection(end, &closed);
}

static int open_root(const Object *object) { return open(object->root, O_PATH | O_CLOEXEC); }

/* Opens the file of a Unix socket, which has an absolute path. */
int open_socket_file(const Object *object, int flags) {
  int root = open_root(object), fd = open_in_root(root, object->place.path, flags, 0);
  close(root);
  return fd;
}

/* `bind` creates the file anew. Only in the node's root does the socket get the same name. */
static void bind_to_path(const Object *object) {
  const Address *name = &object->socket->own;
  const char *path = object->place.path;
  struct stat old, new;
  int file = open_socket_file(object, O_PATH | O_NOFOLLOW), root = open_root(object);
  int own_root = open("/", O_PATH | O_CLOEXEC);
  if (fstat(file, &old) || fchdir(root) || chroot(".") || unlink(path) ||
      bind(object->fd, &name->any, name->size) || chmod(path, old.st_mode & 07777) ||
      stat(path, &new) || fchdir(own_root) || chroot("."))
    fail("cannot bind %s again", path);
  note_renewal(&old, &new);
  close(file);
  close(root);
  close(own_root);
}

static void restore_single(Object *object) {
  const Socket *socket = object->socket;
  bool is_unix = socket->domain == AF_UNIX;
  object->fd = open_bound(socket, is_unix ? &(Address){0} : &socket->own);
  if (object->place.path) bind_to_path(object);
  else if (is_unix && socket->own.size > sizeof(sa_family_t) &&
           bind(object->fd, &socket->own.any, socket->own.size))
    fail("cannot give a socket its name again");
  if (socket->state == TCP_LISTEN && listen(object->fd, socket->backlog))
    fail("cannot listen again");
  bool has_peer = socket->state == TCP_SYN_SENT || socket->error == ECONNREFUSED ||
                  (socket->protocol == IPPROTO_UDP && socket->peer.size);
  if (has_peer) start_connection(object->fd, &socket->peer);
}

/* Puts a connection into the queue of its listener. */
static void restore_waiting(const Object *end) {
  const Socket *socket = end->socket;
  Object *client = socket->other;
  int fd =
      client ? open_bound(client->socket, &client->socket->own) : open_bound(socket, &socket->peer);
  start_connection(fd, client ? &client->socket->peer : &socket->own);
  if (!read_other_end(fd).port) fail("cannot wait at port %d again", port_of(&socket->own));
  send_unread(fd, end);
  if (!client) return close_with_error(fd, socket->error);
  client->fd = fd;
  if (client->socket->has_stopped_sending) shutdown(fd, SHUT_WR);
}

/* Whether a socket is still missing, and does not have to wait for its listener. */
static bool is_due(const Object *object) {
  if (object->kind != SOCKET || object->fd >= 0) return false;
  return !object->socket->other || !object->socket->other->socket->is_waiting;
}

static bool is_connection(const Socket *socket) {
  if (socket->has_ended) return socket->error != ECONNREFUSED;
  return socket->state != TCP_LISTEN && socket->state != TCP_CLOSE && socket->state != TCP_SYN_SENT;
}

/* Listeners come late, because each accepted connection needs its server's port for a moment. */
void restore_sockets(void) {
  FOR_EACH(Object, object, snapshot->objects) {
    if (!is_due(object) || !is_connection(object->socket)) continue;
    if (object->socket->domain == AF_UNIX) restore_pair(object);
    else restore_tcp_connection(object);
  }
  FOR_EACH(Object, object, snapshot->objects)
    if (is_due(object) && object->socket->state != TCP_LISTEN) restore_single(object);
  FOR_EACH(Object, object, snapshot->objects)
    if (is_due(object)) restore_single(object);
  FOR_EACH(Object, object, snapshot->objects) {
    if (object->kind != SOCKET || !object->socket->clients) continue;
    /* A connection inherits them when it arrives. */
    restore_options(object);
    FOR_EACH(Object, end, object->socket->clients) restore_waiting(end);
  }
  FOR_EACH(Object, object, snapshot->objects)
    if (object->kind == SOCKET) restore_options(object);
}

/* A client of a Unix socket can ask which process has called `listen`. */
void claim_listener(Script *script, const Slot *slot) {
  const Socket *socket = slot->object->socket;
  if (socket && socket->domain == AF_UNIX && socket->state == TCP_LISTEN &&
      slot->object->holder == script->tid)
    CALL(script, listen, slot->fd, socket->backlog);
}
