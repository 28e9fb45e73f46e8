/*
 * New connections. A connection to another jail consists of two: from the client to the
 * supervisor in the client's jail, and from the supervisor to the server in the server's
 * jail. Both programs see the addresses that they expect.
 *
 * While the handshake is under way, the client's socket connects to a port that never answers. So
 * the kernel shows it as connecting, to `poll` and to every other call. After a round trip, the
 * supervisor points the socket at the relay instead.
 */
#include "network/network.h"
#include "waits/waits.h"
#include <arpa/inet.h>
#include <netinet/tcp.h>

#define SYN_INTERVAL SECOND

typedef struct Handshake {
  struct Handshake *next;
  /* A copy of the socket would keep it open after the client has closed it. */
  pid_t pid;
  int fd;
  ino_t inode;
  const Node *client, *server;
  int port;
  long due;
  /* Whether the answer arrives at `due`. Otherwise the client sends its SYN again then. */
  bool is_answered;
} Handshake;

static Handshake *handshakes;

static int read_state(int socket) {
  struct tcp_info info = {0};
  getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
  return info.tcpi_state;
}

static ino_t read_inode(int socket) {
  struct stat file;
  return fstat(socket, &file) ? 0 : file.st_ino;
}

/* Returns 0 or a negative error number. */
static int start_connecting(int socket, uint32_t host, int port) {
  struct sockaddr_in6 address =
      make_address(read_option(socket, SOL_SOCKET, SO_DOMAIN), (Endpoint){host, port});
  int flags = fcntl(socket, F_GETFL);
  fcntl(socket, F_SETFL, flags | O_NONBLOCK);
  int result = connect(socket, (void *)&address, sizeof address) ? -errno : 0;
  fcntl(socket, F_SETFL, flags);
  return result;
}

static void send_syn(Handshake *handshake) {
  long answers, round_trip = measure_round_trip(handshake->client, handshake->server, &answers);
  handshake->is_answered = round_trip >= 0 && !is_unreachable(handshake->client, handshake->server);
  handshake->due = now() + (handshake->is_answered ? round_trip : SYN_INTERVAL);
}

static void redirect(const Handshake *handshake, int socket, int port) {
  struct sockaddr nowhere = {AF_UNSPEC};
  if (connect(socket, &nowhere, sizeof nowhere)) fail("cannot redirect a connection");
  start_connecting(socket, address_of(handshake->server), port);
}

/* Returns false if the server has ignored the SYN, because its queue of new connections is full. */
static bool reach_server(const Handshake *handshake, int socket) {
  Side client = {handshake->client, read_own_end(socket).port};
  Side server = {handshake->server, handshake->port, open_socket(handshake->server)};
  struct sockaddr_in6 source =
      make_address(AF_INET, (Endpoint){address_of(client.node), client.port});
  setsockopt(server.socket, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  /* The server's jail may use the client's port itself. */
  if (bind(server.socket, (void *)&source, sizeof source))
    bind_free_port(server.node, server.socket, source);
  choose_listener(server.node, server.port, client.port);
  start_connecting(server.socket, address_of(server.node), server.port);

  int state = read_state(server.socket);
  if (state != TCP_ESTABLISHED) {
    close(server.socket);
    if (state != TCP_SYN_SENT) redirect(handshake, socket, CLOSED_PORT);
    return state != TCP_SYN_SENT;
  }
  redirect(handshake, socket, RELAY_PORT);
  if (read_state(socket) != TCP_ESTABLISHED) fail("cannot relay a connection");
  int listener = client.node->jail->relay_listener;
  client.socket = TEMP_FAILURE_RETRY(accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (client.socket < 0) fail("cannot accept a connection");
  add_connection(client, server);
  return true;
}

/* Returns a copy of the client's socket, or -1 if the client has given up. */
static int borrow_connecting_socket(const Handshake *handshake) {
  FOR_EACH(Process, process, processes) {
    if (process->pid != handshake->pid || process->has_ended) continue;
    int copy = borrow(process, handshake->fd);
    if (read_inode(copy) == handshake->inode && read_state(copy) == TCP_SYN_SENT) return copy;
    if (copy >= 0) close(copy);
  }
  return -1;
}

/* Returns whether the handshake is over. */
static bool continue_handshake(Handshake *handshake) {
  int socket = borrow_connecting_socket(handshake);
  if (socket < 0) return true;
  bool is_over = false;
  if (!handshake->is_answered) send_syn(handshake);
  else {
    is_over =
        !is_unreachable(handshake->client, handshake->server) && reach_server(handshake, socket);
    handshake->is_answered = false;
    handshake->due = now() + SYN_INTERVAL;
  }
  close(socket);
  return is_over;
}

/* Returns the time at which the next handshake is due. */
long complete_handshakes(void) {
  long next = NEVER;
  for (Handshake **link = &handshakes, *handshake; (handshake = *link);) {
    if (handshake->due <= now() && continue_handshake(handshake)) {
      *link = handshake->next;
      free(handshake);
    } else {
      next = earlier(next, handshake->due);
      link = &handshake->next;
    }
  }
  return next;
}

/* Call this after a restore, which has created new sockets. */
void renew_handshakes(ino_t (*renew_socket)(ino_t inode)) {
  FOR_EACH(Handshake, handshake, handshakes) handshake->inode = renew_socket(handshake->inode);
}

static int follow_redirect(const Node *server, int port) {
  FOR_EACH(PortRedirect, redirect, server->jail->redirects)
    if (redirect->from == port) return redirect->to;
  return port;
}

static void begin_handshake(const Thread *thread, int socket, const Node *server, int port) {
  Handshake **last = &handshakes;
  while (*last) last = &(*last)->next;
  *last = resize(NULL, sizeof **last);
  **last = (Handshake){.pid = thread->process->pid,
                       .fd = argument(thread, 0),
                       .inode = read_inode(socket),
                       .client = find_network_node(thread->process),
                       .server = server,
                       .port = follow_redirect(server, port)};
  send_syn(*last);
}

/*
 * Whether the socket has not begun to connect. After a failed attempt it has an error, which the
 * kernel must report.
 */
static bool is_unused(int socket) {
  struct pollfd state = {.fd = socket};
  poll_now(&state, 1);
  return read_state(socket) == TCP_CLOSE && !(state.revents & POLLERR);
}

static void connect_to_node(Thread *thread, const Target *socket, const Node *server, int port) {
  bool blocks = may_block(thread, socket);
  if (is_unused(socket->copy)) {
    int result = start_connecting(socket->copy, address_of(server), SILENT_PORT);
    if (result == -EINPROGRESS) begin_handshake(thread, socket->copy, server, port);
    if (result != -EINPROGRESS || !blocks) return answer(thread, result);
  }
  /* Once the handshake is over, the kernel runs the call, and only reports the result. */
  if (blocks && read_state(socket->copy) == TCP_SYN_SENT &&
      wait_for_target(thread, socket, POLLOUT) == TIMED_OUT)
    answer(thread, -EINPROGRESS);
}

/*
 * A connection within a node is complete at once, unless the listener's queue is full. The kernel
 * would then sleep, or send its SYN again in real time. So the thread starts anew a little later.
 */
static void connect_within_node(Thread *thread, const Target *socket) {
  if (!may_block(thread, socket) || has_signal(thread)) return;
  long result = run_without_blocking(thread, socket);
  if (result != -EAGAIN && result != -EINPROGRESS) return;
  bool is_waiting = result == -EAGAIN || read_state(socket->copy) == TCP_SYN_SENT;
  if (result == -EINPROGRESS && is_waiting)
    (void)!connect(socket->copy, &(struct sockaddr){AF_UNSPEC}, sizeof(struct sockaddr));
  if (is_waiting) read_option(socket->copy, SOL_SOCKET, SO_ERROR);
  /* If the handshake is over, the second call reports its result. */
  if (rewind_call(thread) && is_waiting)
    retry_later(thread, find_socket_deadline(thread, socket->copy, SO_SNDTIMEO));
}

void handle_connect(Thread *thread) {
  const Node *own = find_network_node(thread->process);
  const Target *socket = find_target(thread);
  struct sockaddr_in6 address = {0};
  size_t size = earlier((unsigned)argument(thread, 2), sizeof address);
  if (!socket || !peek(thread, argument(thread, 1), &address, size) || !address.sin6_family) return;
  ensure_port(own, socket->copy);
  if (read_option(socket->copy, SOL_SOCKET, SO_TYPE) == SOCK_DGRAM) return;
  Endpoint to = endpoint_of(&address);
  const Node *server = find_other_node(own, to.host);
  if (server) return connect_to_node(thread, socket, server, to.port);
  /* The kernel would take any address of the jail's network for its own. */
  if (own->jail && is_in_subnet(to.host) && to.host != address_of(own))
    return answer(thread, -EHOSTUNREACH);
  bool is_local = !to.host || is_in_subnet(to.host) || to.host >> 24 == IN_LOOPBACKNET;
  if (own->jail && address.sin6_family == AF_INET && !is_local)
    SEND(unknown_host, .node = own - nodes, .host = inet_ntoa((struct in_addr){htonl(to.host)}));
  if (to.port) choose_listener(own, to.port, read_own_end(socket->copy).port);
  connect_within_node(thread, socket);
}

/* Shows the server's port in place of the relay's. */
void handle_getpeername(Thread *thread) {
  const Node *node = find_network_node(thread->process);
  struct sockaddr_in peer;
  if (!node->jail || run_call(thread, thread->registers) != 0) return;
  if (!peek(thread, argument(thread, 1), &peer, sizeof peer) || peer.sin_family == AF_UNIX) return;
  if (peer.sin_port != htons(RELAY_PORT)) return;
  int copy = borrow(thread->process, argument(thread, 0));
  peer.sin_port = htons(find_server_port(node, read_own_end(copy).port));
  close(copy);
  poke(thread, argument(thread, 1), &peer, sizeof peer);
}
