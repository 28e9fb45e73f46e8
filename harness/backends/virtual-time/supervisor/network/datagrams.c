/*
 * UDP between jails. The supervisor takes a datagram from the call that sends it, and keeps it for
 * the latency of the link. Then a raw socket in the receiver's jail delivers it, with the sender's
 * address. A link may lose, duplicate or reorder it.
 */
#include "network/network.h"
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <stddef.h>

#define MAX_PAYLOAD 65507
#define MAX_BATCH 1024
/* With this many under way, the network drops further ones. */
#define MAX_DATAGRAMS 10000

typedef struct {
  Endpoint from, to;
  const char *data;
  size_t size;
} Message;

typedef struct Datagram {
  struct Datagram *next;
  const Node *sender, *receiver;
  Link *link;
  long sent_at, due;
  Message message;
  char data[];
} Datagram;

static Datagram *datagrams; /* in the order in which they are due */
static size_t datagram_count;

bool is_udp(int socket) {
  return read_option(socket, SOL_SOCKET, SO_PROTOCOL) == IPPROTO_UDP &&
         read_option(socket, SOL_SOCKET, SO_TYPE) == SOCK_DGRAM;
}

static bool is_for_many(uint32_t host) {
  return IN_MULTICAST(host) || host == INADDR_BROADCAST || host == SUBNET_BROADCAST;
}

/* The kernel completes the IP header. A checksum of 0 means that UDP has none. */
static void deliver(const Node *receiver, Message message) {
  struct {
    struct iphdr ip;
    struct udphdr udp;
  } headers = {{.ihl = 5,
                .version = 4,
                .ttl = 64,
                .protocol = IPPROTO_UDP,
                .saddr = htonl(message.from.host),
                .daddr = htonl(message.to.host)},
               {.source = htons(message.from.port),
                .dest = htons(message.to.port),
                .len = htons(sizeof(struct udphdr) + message.size)}};
  struct sockaddr_in6 address = make_address(AF_INET, (Endpoint){message.to.host});
  struct iovec parts[] = {{&headers, sizeof headers}, {(void *)message.data, message.size}};
  /* A datagram for a group has no route. It loops back from the interface that it names. */
  struct {
    struct cmsghdr header;
    struct in_pktinfo route;
  } control = {{CMSG_LEN(sizeof control.route), IPPROTO_IP, IP_PKTINFO}, {ETHERNET_INDEX}};
  size_t control_size = is_for_many(message.to.host) ? sizeof control : 0;
  note_receipt(receiver);
  choose_listener(receiver, message.to.port, message.from.port);
  sendmsg(receiver->jail->raw_socket,
          &(struct msghdr){&address, sizeof address, parts, 2, &control, control_size},
          MSG_DONTWAIT);
}

static void enqueue(const Node *sender, const Node *receiver, Link *link, Message message) {
  for (int copies = count_copies(link); copies > 0 && datagram_count < MAX_DATAGRAMS; copies--) {
    Datagram *datagram = resize(NULL, sizeof *datagram + message.size), **place = &datagrams;
    *datagram =
        (Datagram){NULL, sender, receiver, link, now(), now() + draw_latency(link), message};
    datagram->message.data = memcpy(datagram->data, message.data, message.size);
    while (*place && (*place)->due <= datagram->due) place = &(*place)->next;
    datagram->next = *place;
    *place = datagram;
    datagram_count++;
    link->held += link->is_held;
  }
}

/* Delivers the datagrams that are due. Returns the time at which the next one is. */
long move_datagrams(void) {
  for (Datagram **place = &datagrams, *datagram; (datagram = *place);) {
    if (datagram->link->is_held) {
      place = &datagram->next;
      continue;
    }
    if (datagram->due > now()) return datagram->due;
    Message message = datagram->message;
    bool is_admitted = admit_packet(datagram->link);
    if (is_admitted) deliver(datagram->receiver, message);
    if (datagram->link != &held_lookups)
      capture_packet((CapturedPacket){.from = {datagram->sender, message.from.port},
                                      .to = {datagram->receiver, message.to.port},
                                      .sent_at = datagram->sent_at,
                                      .loss = is_admitted ? NULL : "dropped by a fault",
                                      .bytes = {datagram->data, message.size}});
    *place = datagram->next;
    datagram_count--;
    free(datagram);
  }
  return NEVER;
}

static void ask_name_server(const Node *node, Message query) {
  uint8_t reply[MAX_DNS_MESSAGE];
  bool is_held = false;
  size_t size = resolve(node, (const uint8_t *)query.data, query.size, reply, &is_held);
  Message message = {query.to, query.from, (char *)reply, size};
  if (is_held) enqueue(node, node, &held_lookups, message);
  else if (size > 0) deliver(node, message);
}

static bool is_for_name_server(Endpoint to) {
  return to.host == NAME_SERVER && to.port == NAME_SERVER_PORT;
}

/* Whether the kernel would not bring a datagram to all its receivers. */
static bool needs_relay(const Node *node, Endpoint to) {
  return node->jail && (is_for_name_server(to) || is_for_many(to.host) ||
                        (is_in_subnet(to.host) && to.host != address_of(node)));
}

/* Returns 0 or a negative error number. */
static int send_message(const Node *node, int socket, Message message) {
  uint32_t host = message.to.host;
  if (!needs_relay(node, message.to) || is_for_many(host)) {
    struct sockaddr_in6 to = make_address(read_option(socket, SOL_SOCKET, SO_DOMAIN), message.to);
    choose_listener(node, message.to.port, message.from.port);
    if (sendto(socket, message.data, message.size, MSG_DONTWAIT, (void *)&to, sizeof to) < 0)
      return -errno;
  }
  if (!needs_relay(node, message.to)) return 0;
  if (!message.from.host || is_for_many(message.from.host))
    message.from.host = host == NAME_SERVER ? INADDR_LOOPBACK : address_of(node);
  if (host == NAME_SERVER) ask_name_server(node, message);
  for (const Node *other = nodes; other < nodes + MAX_NODES; other++)
    if (other->jail && other != node && (is_for_many(host) || address_of(other) == host)) {
      count_message(node, other);
      enqueue(node, other, find_link(node, other), message);
    }
  return 0;
}

static struct msghdr read_header(const Thread *thread) {
  long call = thread->registers.call;
  struct msghdr header = {0};
  if (call == SYS_sendmsg) peek(thread, argument(thread, 1), &header, sizeof header);
  if (call == SYS_sendto)
    header = (struct msghdr){(void *)argument(thread, 4), argument(thread, 5)};
  return header;
}

static Endpoint find_destination(const Thread *thread, int socket) {
  struct msghdr header = read_header(thread);
  if (!header.msg_name) return read_other_end(socket);
  struct sockaddr_in6 address = {0};
  peek(thread, (long)header.msg_name, &address, earlier(header.msg_namelen, sizeof address));
  return endpoint_of(&address);
}

/* With UDP_SEGMENT, one call sends several datagrams of this size, as QUIC servers do. */
static size_t find_segment_size(const Thread *thread, int socket) {
  struct msghdr header = read_header(thread);
  struct {
    struct cmsghdr header;
    uint16_t size;
  } control;
  for (size_t at = 0; at < header.msg_controllen && at < PAGE;
       at += CMSG_ALIGN(control.header.cmsg_len)) {
    size_t size = CMSG_LEN(sizeof control.size);
    if (!peek(thread, (long)header.msg_control + at, &control, size) ||
        control.header.cmsg_len < sizeof control.header || control.header.cmsg_len > PAGE)
      break;
    if (control.header.cmsg_level == SOL_UDP && control.header.cmsg_type == UDP_SEGMENT)
      return control.size;
  }
  return later(0, read_option(socket, SOL_UDP, UDP_SEGMENT));
}

/* Sends the bytes of a call with one message, and returns its result. */
static long send_call(const Thread *thread, int socket) {
  static char data[MAX_PAYLOAD];
  size_t size = measure_buffers(thread), sent = 0;
  if (size > MAX_PAYLOAD) return -EMSGSIZE;
  if (read_buffers(thread, 0, data, size) != size) return -EFAULT;
  size_t segment = find_segment_size(thread, socket) ?: size;
  Message message = {read_own_end(socket), find_destination(thread, socket)};
  do {
    message.data = data + sent;
    message.size = earlier(segment, size - sent);
    int error = send_message(find_network_node(thread->process), socket, message);
    if (error) return error;
  } while ((sent += segment) < size);
  return size;
}

static long send_batch(const Thread *thread, int socket) {
  Thread single = *thread;
  single.registers.call = SYS_sendmsg;
  long count = 0;
  for (; count < earlier((unsigned)argument(thread, 2), MAX_BATCH); count++) {
    long entry = argument(thread, 1) + count * sizeof(struct mmsghdr);
    set_argument(&single.registers, 1, entry);
    int result = send_call(&single, socket);
    if (result < 0) return count ?: result;
    poke(thread, entry + offsetof(struct mmsghdr, msg_len), &result, sizeof result);
  }
  return count;
}

/* Call this for each write to a UDP socket. Returns whether it has completed the call. */
bool send_datagrams(Thread *thread, int socket) {
  const Node *node = find_network_node(thread->process);
  ensure_port(node, socket);
  if (thread->registers.call == SYS_sendmmsg) {
    answer(thread, send_batch(thread, socket));
    return true;
  }
  Endpoint to = find_destination(thread, socket);
  if (needs_relay(node, to)) answer(thread, send_call(thread, socket));
  else choose_listener(node, to.port, read_own_end(socket).port);
  return needs_relay(node, to);
}
