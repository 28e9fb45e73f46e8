/*
 * New connections. A connection to another jail consists of two: from the client to the
 * supervisor in the client's jail, and from the supervisor to the server in the server's
 * jail. Both programs see the addresses that they expect.
 *
 * While the handshake is under way, the client's socket connects to a port that never answers. So
 * the kernel shows it as connecting, to `poll` and to every other call. After a round trip, the
 * supervisor points the socket at the relay instead.
 */
#include "jails.h"
#include <netinet/tcp.h>
#include <sys/uio.h>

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

static int read_option(int socket, int name) {
  int value = -1;
  getsockopt(socket, SOL_SOCKET, name, &value, &(socklen_t){sizeof value});
  return value;
}

static int read_state(int socket) {
  struct tcp_info info = {0};
  getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
  return info.tcpi_state;
}

static int read_own_port(int socket) {
  struct sockaddr_in6 address = {0};
  getsockname(socket, (void *)&address, &(socklen_t){sizeof address});
  return ntohs(address.sin6_port);
}

static ino_t read_inode(int socket) {
  struct stat file;
  return fstat(socket, &file) ? 0 : file.st_ino;
}

/* Returns 0 or a negative error number. */
static int start_connecting(int socket, uint32_t host, int port) {
  struct sockaddr_in6 address = make_address(read_option(socket, SO_DOMAIN), host, port);
  int flags = fcntl(socket, F_GETFL);
  fcntl(socket, F_SETFL, flags | O_NONBLOCK);
  int result = connect(socket, (void *)&address, sizeof address) ? -errno : 0;
  fcntl(socket, F_SETFL, flags);
  return result;
}

static void send_syn(Handshake *handshake) {
  long round_trip = measure_round_trip(handshake->client, handshake->server);
  handshake->is_answered = round_trip >= 0;
  handshake->due = now() + (handshake->is_answered ? round_trip : SYN_INTERVAL);
}

static void redirect(const Handshake *handshake, int socket, int port) {
  struct sockaddr nowhere = {AF_UNSPEC};
  if (connect(socket, &nowhere, sizeof nowhere)) fail("cannot redirect a connection");
  start_connecting(socket, address_of(handshake->server), port);
}

/* Returns false if the server has ignored the SYN, because its queue of new connections is full. */
static bool reach_server(const Handshake *handshake, int socket) {
  Side client = {handshake->client, read_own_port(socket)};
  Side server = {handshake->server, handshake->port, open_socket(handshake->server)};
  struct sockaddr_in6 source = make_address(AF_INET, address_of(client.node), client.port);
  setsockopt(server.socket, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  /* The server's jail may use the client's port itself. */
  if (bind(server.socket, (void *)&source, sizeof source))
    bind_free_port(server.node, server.socket, source);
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
    is_over = reach_server(handshake, socket);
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

/* Returns the other jail that has this address, or NULL. */
static const Node *find_other_node(const Node *own, uint32_t host) {
  uint32_t index = host - SUBNET - 1;
  return index < MAX_NODES && nodes[index].jail && &nodes[index] != own ? &nodes[index] : NULL;
}

/*
 * Reads the address of `bind` or `connect`. Returns false unless it is an Internet address on a
 * jail.
 */
static bool read_address(const Thread *thread, struct sockaddr_in6 *address) {
  *address = (struct sockaddr_in6){0};
  size_t size = earlier((unsigned)argument(thread, 2), sizeof *address);
  return thread->process->tree->node->jail && peek(thread, argument(thread, 1), address, size) &&
         (address->sin6_family == AF_INET || address->sin6_family == AF_INET6);
}

/*
 * Whether a datagram is for a group. Without SO_BROADCAST, Linux refuses a broadcast in a container
 * too.
 */
static bool is_for_many(int socket, uint32_t host) {
  bool is_broadcast =
      host == INADDR_BROADCAST || ((host & IN_CLASSA_NET) == SUBNET && (host & 0xff) == 0xff);
  return IN_MULTICAST(host) || (is_broadcast && read_option(socket, SO_BROADCAST) > 0);
}

static bool refuse_group(Thread *thread) {
  give_up(thread, "uses UDP multicast or broadcast, and the supervisor carries only TCP");
  return true;
}

static bool is_datagram_in_jail(const Thread *thread, int socket) {
  return thread->process->tree->node->jail && read_option(socket, SO_TYPE) == SOCK_DGRAM;
}

static bool refuse_message(Thread *thread, int socket, struct msghdr message) {
  struct sockaddr_in6 address = {0};
  if (!message.msg_name) getpeername(socket, (void *)&address, &(socklen_t){sizeof address});
  else peek(thread, (long)message.msg_name, &address, earlier(message.msg_namelen, sizeof address));
  if (is_for_many(socket, host_of(&address))) return refuse_group(thread);
  if (!find_other_node(thread->process->tree->node, host_of(&address))) return false;
  give_up(thread, "sends UDP to another node, and the supervisor carries only TCP");
  return true;
}

/*
 * Gives up a process tree that sends a datagram to another jail, because only TCP is relayed.
 * Returns whether it has done so.
 */
bool refuse_datagram(Thread *thread, int socket) {
  if (!is_datagram_in_jail(thread, socket)) return false;
  long call = thread->registers.orig_rax;
  struct msghdr message = {0};
  if (call == SYS_sendmsg) peek(thread, argument(thread, 1), &message, sizeof message);
  if (call == SYS_sendto)
    message = (struct msghdr){(void *)argument(thread, 4), argument(thread, 5)};
  return refuse_message(thread, socket, message);
}

/*
 * The call is missing, as on an old kernel. But not every program falls back to `sendmsg`, so its
 * addresses are checked here.
 */
void handle_sendmmsg(Thread *thread) {
  int copy = borrow(thread->process, argument(thread, 0));
  long count =
      is_datagram_in_jail(thread, copy) ? earlier((unsigned)argument(thread, 2), UIO_MAXIOV) : 0;
  bool is_refused = false;
  struct mmsghdr entry;
  for (long i = 0; i < count && !is_refused; i++)
    is_refused = peek(thread, argument(thread, 1) + i * sizeof entry, &entry, sizeof entry) &&
                 refuse_message(thread, copy, entry.msg_hdr);
  if (copy >= 0) close(copy);
  if (!is_refused) answer(thread, -ENOSYS);
}

/*
 * The filter traps only the options that join a multicast group. They would fail, because a jail
 * has no route to one.
 */
void handle_group_join(Thread *thread) {
  if (thread->process->tree->node->jail && (int)argument(thread, 1) == IPPROTO_IP)
    refuse_group(thread);
}

void handle_bind(Thread *thread) {
  struct sockaddr_in6 address;
  if (!read_address(thread, &address) || address.sin6_port != 0) return;
  int copy = borrow(thread->process, argument(thread, 0));
  if (copy < 0) return;
  if (bind_free_port(thread->process->tree->node, copy, address)) answer(thread, 0);
  close(copy);
}

static void begin_handshake(const Thread *thread, int socket, const Node *server, int port) {
  Handshake **last = &handshakes;
  while (*last) last = &(*last)->next;
  *last = resize(NULL, sizeof **last);
  **last = (Handshake){.pid = thread->process->pid,
                       .fd = argument(thread, 0),
                       .inode = read_inode(socket),
                       .client = thread->process->tree->node,
                       .server = server,
                       .port = port};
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

static void connect_to(Thread *thread, int socket, struct sockaddr_in6 address) {
  const Node *own = thread->process->tree->node, *server = find_other_node(own, host_of(&address));
  /* The kernel would take any address of the jail's network for its own. */
  bool is_in_network = (host_of(&address) & IN_CLASSA_NET) == SUBNET;
  if (!server && is_in_network && host_of(&address) != address_of(own))
    return answer(thread, -EHOSTUNREACH);
  if (read_own_port(socket) == 0)
    bind_free_port(own, socket, (struct sockaddr_in6){address.sin6_family});
  if (!server || read_option(socket, SO_TYPE) != SOCK_STREAM) return;
  bool may_block = !(fcntl(socket, F_GETFL) & O_NONBLOCK);
  if (is_unused(socket)) {
    int result = start_connecting(socket, address_of(server), SILENT_PORT);
    if (result == -EINPROGRESS) begin_handshake(thread, socket, server, ntohs(address.sin6_port));
    if (result != -EINPROGRESS || !may_block) return answer(thread, result);
  }
  /* Once the handshake is over, the kernel runs the call, and only reports the result. */
  if (!may_block || read_state(socket) != TCP_SYN_SENT) return;
  watch(thread, dup(socket), POLLOUT);
  wait_for(thread, WAITS_FOR_FILES, NEVER);
}

void handle_connect(Thread *thread) {
  struct sockaddr_in6 address;
  if (!read_address(thread, &address)) return;
  int copy = borrow(thread->process, argument(thread, 0));
  if (copy < 0) return;
  if (is_datagram_in_jail(thread, copy) && is_for_many(copy, host_of(&address)))
    refuse_group(thread);
  else connect_to(thread, copy, address);
  close(copy);
}

/* Shows the server's port in place of the relay's. */
void handle_getpeername(Thread *thread) {
  const Node *node = thread->process->tree->node;
  struct sockaddr_in peer;
  if (!node->jail || run_call(thread, thread->registers) != 0) return;
  if (!peek(thread, argument(thread, 1), &peer, sizeof peer) || peer.sin_family == AF_UNIX) return;
  if (peer.sin_port != htons(RELAY_PORT)) return;
  int copy = borrow(thread->process, argument(thread, 0));
  peer.sin_port = htons(find_server_port(node, read_own_port(copy)));
  close(copy);
  poke(thread, argument(thread, 1), &peer, sizeof peer);
}
