/*
 * Addresses and options of sockets. The kernel would choose ports, names and listeners at random,
 * and show the host's time and users.
 */
#include "network/network.h"
#include "clocks/clocks.h"
#include <dirent.h>
#include <linux/filter.h>
#include <stddef.h>
#include <sys/un.h>

#define FIRST_FREE_PORT 32768
#define FREE_PORTS 28000
#define MAX_LISTENERS 256
#define MAX_CONTROL_SIZE 4096

/* The state of one network namespace. */
typedef struct {
  unsigned used_ports, used_names;
  bool has_shared_ports;
} Ports;

static Ports *find_ports(const Node *node) {
  static Ports of_jails[MAX_NODES], of_programs;
  return node->jail ? &of_jails[node - nodes] : &of_programs;
}

/*
 * Returns an IPv4 address in the form that a socket of this family needs. The port is at the same
 * place in both forms.
 */
struct sockaddr_in6 make_address(int family, Endpoint endpoint) {
  struct sockaddr_in6 address = {.sin6_family = family, .sin6_port = htons(endpoint.port)};
  if (family == AF_INET) {
    struct sockaddr_in plain = {family, address.sin6_port, {htonl(endpoint.host)}};
    memcpy(&address, &plain, sizeof plain);
  } else {
    address.sin6_addr.s6_addr32[2] = htonl(0xffff);
    address.sin6_addr.s6_addr32[3] = htonl(endpoint.host);
  }
  return address;
}

/* Reads an address in either form. The host is 0 unless it has an IPv4 address. */
Endpoint endpoint_of(const struct sockaddr_in6 *address) {
  struct sockaddr_in plain;
  memcpy(&plain, address, sizeof plain);
  if (address->sin6_family == AF_INET)
    return (Endpoint){ntohl(plain.sin_addr.s_addr), ntohs(plain.sin_port)};
  if (address->sin6_family != AF_INET6) return (Endpoint){0};
  bool is_mapped = IN6_IS_ADDR_V4MAPPED(&address->sin6_addr);
  return (Endpoint){is_mapped ? ntohl(address->sin6_addr.s6_addr32[3]) : 0, ntohs(plain.sin_port)};
}

Endpoint read_own_end(int socket) {
  struct sockaddr_in6 address = {0};
  getsockname(socket, (void *)&address, &(socklen_t){sizeof address});
  return endpoint_of(&address);
}

Endpoint read_other_end(int socket) {
  struct sockaddr_in6 address = {0};
  getpeername(socket, (void *)&address, &(socklen_t){sizeof address});
  return endpoint_of(&address);
}

/* Returns -1 if the descriptor has no such option. */
int read_option(int socket, int level, int name) {
  int value = -1;
  getsockopt(socket, level, name, &value, &(socklen_t){sizeof value});
  return value;
}

/* Binds a socket to the next free port of the node. */
bool bind_free_port(const Node *node, int socket, struct sockaddr_in6 address) {
  for (int attempt = 0; attempt < FREE_PORTS; attempt++) {
    address.sin6_port = htons(FIRST_FREE_PORT + find_ports(node)->used_ports++ % FREE_PORTS);
    if (bind(socket, (void *)&address, sizeof address) == 0) return true;
    if (errno != EADDRINUSE) break;
  }
  return false;
}

/* Binds an Internet socket that has no port yet. */
void ensure_port(const Node *node, int socket) {
  int family = read_option(socket, SOL_SOCKET, SO_DOMAIN);
  if ((family == AF_INET || family == AF_INET6) && read_own_end(socket).port == 0)
    bind_free_port(node, socket, (struct sockaddr_in6){family});
}

/* Gives a Unix socket a name of five hexadecimal digits, as the kernel would (unix(7)). */
static bool bind_free_name(const Node *node, int socket) {
  struct sockaddr_un address = {AF_UNIX};
  for (int attempt = 0; attempt < FREE_PORTS; attempt++) {
    int length = sprintf(address.sun_path + 1, "%05x", find_ports(node)->used_names++ & 0xfffff);
    if (!bind(socket, (void *)&address, offsetof(struct sockaddr_un, sun_path) + 1 + length))
      return true;
    if (errno != EADDRINUSE) break;
  }
  return false;
}

void handle_bind(Thread *thread) {
  const Node *node = find_network_node(thread->process);
  const Target *socket = find_target(thread);
  struct sockaddr_in6 address = {0};
  size_t size = earlier((unsigned)argument(thread, 2), sizeof address);
  if (!socket || !peek(thread, argument(thread, 1), &address, size)) return;
  int family = address.sin6_family;
  bool wants_name = family == AF_UNIX && size == sizeof address.sin6_family;
  bool wants_port = (family == AF_INET || family == AF_INET6) && address.sin6_port == 0 &&
                    size >= sizeof(struct sockaddr_in);
  if ((wants_name && bind_free_name(node, socket->copy)) ||
      (wants_port && bind_free_port(node, socket->copy, address)))
    answer(thread, 0);
}

void handle_listen(Thread *thread) {
  const Target *socket = find_target(thread);
  if (socket && !is_udp(socket->copy))
    ensure_port(find_network_node(thread->process), socket->copy);
}

/* The filter traps only SO_REUSEPORT. */
void handle_setsockopt(Thread *thread) {
  find_ports(find_network_node(thread->process))->has_shared_ports |=
      (int)argument(thread, 1) == SOL_SOCKET;
}

typedef struct {
  int copies[MAX_LISTENERS];
  ino_t inodes[MAX_LISTENERS];
  size_t count;
} Sockets;

static void add_if_it_matches(Sockets *found, int copy, int port, Endpoint peer) {
  struct stat file;
  bool matches = read_own_end(copy).port == port && found->count < MAX_LISTENERS &&
                 !memcmp(&peer, (Endpoint[]){read_other_end(copy)}, sizeof peer) &&
                 !fstat(copy, &file);
  for (size_t i = 0; matches && i < found->count; i++) matches = found->inodes[i] != file.st_ino;
  if (!matches) return (void)close(copy);
  found->inodes[found->count] = file.st_ino;
  found->copies[found->count++] = copy;
}

/* Finds the sockets of a node's network with this port and this peer, which is 0 for a listener. */
static Sockets borrow_sockets(const Node *node, int port, Endpoint peer) {
  Sockets found = {.count = 0};
  FOR_EACH(Process, process, processes) {
    if (process->has_ended || find_network_node(process)->jail != node->jail) continue;
    char path[32];
    snprintf(path, sizeof path, "/proc/%d/fd", process->pid);
    DIR *folder = opendir(path);
    for (struct dirent *entry; folder && (entry = readdir(folder));)
      if (entry->d_name[0] != '.')
        add_if_it_matches(&found, borrow(process, atoi(entry->d_name)), port, peer);
    if (folder) closedir(folder);
  }
  return found;
}

/* Returns a copy of the node's socket between this port and this peer, or -1. */
int borrow_connected_socket(const Node *node, int port, Endpoint peer) {
  Sockets found = borrow_sockets(node, port, peer);
  while (found.count > 1) close(found.copies[--found.count]);
  return found.count > 0 ? found.copies[0] : -1;
}

static bool is_same_group(int a, int b) {
  const int options[] = {SO_DOMAIN, SO_TYPE, SO_ACCEPTCONN};
  for (size_t i = 0; i < LENGTH(options); i++)
    if (read_option(a, SOL_SOCKET, options[i]) != read_option(b, SOL_SOCKET, options[i]))
      return false;
  return read_own_end(a).host == read_own_end(b).host;
}

/*
 * Call this before a connection or a datagram reaches a port. If several sockets share it, the
 * kernel would pick one by a hash with a random secret. A filter now picks one by the source port.
 */
void choose_listener(const Node *node, int port, int source_port) {
  if (!find_ports(node)->has_shared_ports) return;
  Sockets found = borrow_sockets(node, port, (Endpoint){0});
  for (size_t i = 0; i < found.count; i++) {
    int socket = found.copies[i], size = 0;
    for (size_t j = 0; j < found.count; j++) size += is_same_group(socket, found.copies[j]);
    if (size < 2 || !(is_udp(socket) || read_option(socket, SOL_SOCKET, SO_ACCEPTCONN))) continue;
    uint64_t state = source_port;
    struct sock_filter index = BPF_STMT(BPF_RET | BPF_K, next_random(&state) % size);
    struct sock_fprog filter = {1, &index};
    setsockopt(socket, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &filter, sizeof filter);
  }
  while (found.count > 0) close(found.copies[--found.count]);
}

/* Linux would show the user at the time of the connection. Programs rarely change it afterwards. */
static void show_identity(const Thread *viewer, struct ucred *peer) {
  const Thread *other = find_inner_thread(viewer, peer->pid);
  if (!other || !viewer->process->tree->node->jail) return;
  peer->uid = other->identity.user.effective;
  peer->gid = other->identity.group.effective;
}

/* The filter traps only SO_PEERCRED. */
void handle_getsockopt(Thread *thread) {
  struct ucred peer;
  socklen_t size;
  if ((int)argument(thread, 1) != SOL_SOCKET || run_call(thread, thread->registers) != 0) return;
  if (!peek(thread, argument(thread, 4), &size, sizeof size) || size != sizeof peer ||
      !peek(thread, argument(thread, 3), &peer, sizeof peer))
    return;
  show_identity(thread, &peer);
  poke(thread, argument(thread, 3), &peer, sizeof peer);
}

static void edit_control_message(const Thread *thread, struct cmsghdr *header) {
  long ns = read_clock(CLOCK_REALTIME), *parts = (long *)CMSG_DATA(header);
  int type = header->cmsg_type;
  if (header->cmsg_level != SOL_SOCKET) return;
  if (type == SCM_CREDENTIALS && header->cmsg_len == CMSG_LEN(sizeof(struct ucred)))
    show_identity(thread, (struct ucred *)CMSG_DATA(header));
  bool is_time = type == SCM_TIMESTAMP || type == SCM_TIMESTAMPNS || type == SCM_TIMESTAMPING;
  if (!is_time || header->cmsg_len < CMSG_LEN(sizeof(struct timespec))) return;
  parts[0] = ns / SECOND;
  parts[1] = ns % SECOND / (type == SCM_TIMESTAMP ? MICROSECOND : 1);
}

static void edit_control_messages(const Thread *thread, long address) {
  _Alignas(struct cmsghdr) char control[MAX_CONTROL_SIZE];
  struct msghdr message;
  if (!peek(thread, address, &message, sizeof message)) return;
  long place = (long)message.msg_control;
  size_t size = message.msg_controllen;
  if (size > sizeof control || !peek(thread, place, control, size)) return;
  for (size_t at = 0; at + sizeof(struct cmsghdr) <= size;) {
    struct cmsghdr *header = (struct cmsghdr *)(control + at);
    if (header->cmsg_len < sizeof *header || header->cmsg_len > size - at) break;
    edit_control_message(thread, header);
    at += CMSG_ALIGN(header->cmsg_len);
  }
  poke(thread, place, control, size);
}

/*
 * Runs a `recvmsg` or `recvmmsg` that will not wait for its first message, and corrects the times
 * and users in the control messages. Returns false, and runs nothing, if there is no room for any.
 */
bool receive_with_control(Thread *thread) {
  bool is_batch = thread->registers.call == SYS_recvmmsg;
  struct msghdr message;
  if (!is_batch &&
      (!peek(thread, argument(thread, 1), &message, sizeof message) || !message.msg_controllen))
    return false;
  Registers registers = thread->registers;
  if (is_batch) set_argument(&registers, 3, argument(thread, 3) | MSG_WAITFORONE);
  long result = run_call(thread, registers), count = is_batch ? result : result >= 0;
  for (long i = 0; i < count; i++)
    edit_control_messages(thread, argument(thread, 1) + i * sizeof(struct mmsghdr));
  return true;
}
