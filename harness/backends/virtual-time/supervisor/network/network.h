/* Sockets, and the network between the jails. */
#pragma once
#include "tracee/tracee.h"
#include <netinet/in.h>

/* Node n has the address 10.0.0.(n + 1). In each jail, the whole subnet leads to the supervisor. */
#define SUBNET 0x0a000000
#define SUBNET_BITS 24
#define SUBNET_BROADCAST (SUBNET + 0xff)
/* 127.0.0.11, as in Docker. */
#define NAME_SERVER 0x7f00000b
#define NAME_SERVER_PORT 53

/* Three ports of every jail belong to the supervisor. */
#define RELAY_PORT 65535  /* accepts the connections to other nodes */
#define SILENT_PORT 65534 /* never answers */
#define CLOSED_PORT 65533 /* refuses every connection */

static inline uint32_t first_address_of(const Node *node) { return SUBNET + (node - nodes) + 1; }
static inline uint32_t address_of(const Node *node) {
  return node->jail && node->jail->new_address ? node->jail->new_address : first_address_of(node);
}
static inline bool is_in_subnet(uint32_t host) { return (host | 0xff) == SUBNET_BROADCAST; }

/* The node whose address and ports a process has. All containers of a pod share them. */
static inline const Node *find_network_node(const Process *process) {
  const Node *node = process->tree->node;
  return node->jail ? node->jail->network_node : node;
}

typedef struct {
  uint32_t host;
  int port;
} Endpoint;

/* interfaces.c */
#define ETHERNET_INDEX 1000
extern const Node *clients; /* their jail, or NULL */
void start_loopback(void);
void create_network(Node *node);
void restore_addresses(void);
const Node *find_other_node(const Node *own, uint32_t host);
int open_any_socket(const Node *node, int domain, int type, int protocol);
int open_socket(const Node *node);

/* sockets.c */
Handler handle_bind, handle_listen, handle_setsockopt, handle_getsockopt;
struct sockaddr_in6 make_address(int family, Endpoint endpoint);
Endpoint endpoint_of(const struct sockaddr_in6 *address);
Endpoint read_own_end(int socket);
Endpoint read_other_end(int socket);
int read_option(int socket, int level, int name);
bool bind_free_port(const Node *node, int socket, struct sockaddr_in6 address);
void ensure_port(const Node *node, int socket);
int borrow_connected_socket(const Node *node, int port, Endpoint peer);
void choose_listener(const Node *node, int port, int source_port);
bool receive_with_control(Thread *thread);

/* messages.c */
/* How far one direction of a connection has got within a message. */
typedef struct {
  enum { IN_NO_LINES, IN_HEAD, IN_CHUNKS, IN_TRAILER } part;
  long missing; /* the bytes of the body or of a chunk */
  bool is_chunked;
  char line[40]; /* the start of the current line, in lower case */
  size_t line_size;
  long large_at; /* when the last packet was sent, if it was large; or 0 */
} Frame;
/* A packet that follows another sooner than this may be a further part of its message. */
#define MIN_PAUSE (2 * MILLISECOND)
bool is_within_message(const Frame *frame);
bool continues_message(Frame *frame, Bytes packet);
typedef enum { FIRST_BYTE, HEAD, MIDDLE, LETTER, LAST_BYTE, PLACE_COUNT } MessagePlace;
size_t measure_http_head(Bytes message);
size_t find_cut(Bytes message, MessagePlace place);

/* links.c */
typedef enum { UNIFORM, NORMAL, PARETO } Distribution;
/* The first three have a `PacketFault`. */
typedef enum { LOSS, DUPLICATION, REORDERING, DELAYING, HOLDING, CUTTING } LinkFaultKind;
#define LINK_FAULT_KINDS (CUTTING + 1)
typedef struct {
  long rate;             /* in packets per million */
  long extent;           /* the packets in a burst of losses, or how long a reordered one waits */
  long packets, touched; /* since it was set */
  long left;             /* of the current burst */
} PacketFault;
typedef struct {
  bool is_cut, is_held;
  long delay, jitter;
  Distribution distribution;
  long dropped, held;        /* packets since it was last cut or held */
  long messages, unprompted; /* see `count_message` */
  PacketFault faults[3];
  long delayed;                  /* packets since its delay was set */
  long echoes[LINK_FAULT_KINDS]; /* schism's own among the packets that each fault has touched */
  long slicing, sliced;          /* a `Slicing`, and the packets that it has changed */
  bool slices_quickly;
} Link;
Link *find_link(const Node *from, const Node *to);
void note_receipt(const Node *node);
void count_message(const Node *from, const Node *to);
long draw_latency(Link *link);
bool admit_packet(Link *link);
int count_copies(Link *link);
long measure_round_trip(const Node *from, const Node *to, long *answers);

/* slices.c */
#define JOIN_TIME (20 * MILLISECOND)
typedef struct {
  uint32_t cuts[PLACE_COUNT]; /* in no order; 0 is none */
  bool waits;                 /* for the next packets, so that they arrive in one read */
  bool is_quick;
  long steps; /* of all threads, when a quick slice began to wait */
} Slices;
Slices plan_slices(Link *link, Bytes packet);
long schedule_slice(Slices *slices, long due);
bool is_slice_early(const Slices *slices, long sent_at);
size_t find_slice_end(const Slices *slices, size_t start, size_t size);

/* connect.c */
Handler handle_connect, handle_getpeername;
long complete_handshakes(void);
void renew_handshakes(ino_t (*renew_socket)(ino_t inode));

/* network.c */
typedef struct {
  const Node *node;
  int port;
  int socket; /* the supervisor's end of the connection to this node */
} Side;
void add_connection(Side client, Side server);
int find_server_port(const Node *client, int port);
long move_packets(void);
void release_link(Link *link);
const char *list_connections(const Node *client, const Node *server, bool resets);

/* outages.c */
void unplug(const Node *node);
void plug_in(const Node *node);
bool is_unreachable(const Node *from, const Node *to);

/* capture.c */
typedef struct {
  long connection; /* 0 for a datagram */
  bool is_from_opener;
  Side from, to;
  long sent_at;
  const char *loss; /* why it is lost, or NULL */
  Bytes bytes;
  Slices slices;
} CapturedPacket;
void capture_packet(CapturedPacket packet);

/* words.c */
typedef struct {
  char text[112];
  int count;
} Words;
Words find_words(const char *bytes, size_t whole_size);

/* traps.c */
typedef enum { PASS_PACKET, LOSE_PACKET, HOLD_PACKET } TrapAction;
#define MAX_KIND (2 * sizeof(Words))
/* What has been said on a connection. */
typedef struct {
  long number;
  long open;       /* the request that has no answer yet, or 0 */
  long last_reply; /* when the side that has accepted the connection last sent */
  Words previous[2];
  char kind[MAX_KIND]; /* of the last request */
  Frame frames[2];     /* from the opener, and to it */
} Dialogue;
typedef struct {
  bool is_lost;
  long holder;  /* the trap that keeps the packet back while it is set, or 0 */
  bool is_part; /* it continues the message of the packet before it */
} Fate;
bool is_trap_set(long id);
Fate note_packet(Dialogue *dialogue, bool is_from_opener, const Node *from, const Node *to,
                 const char *data, size_t size);

/* timeouts.c */
typedef struct {
  long data, silence;  /* how long a socket bears unacknowledged data, and an idle peer */
  long idle, interval; /* after how long it sends a keepalive, and each further one */
} Patience;
Patience read_patience(Side side);
void time_out(Side side);
void renew_timeouts(ino_t (*renew_socket)(ino_t inode));
bool report_timeout(Thread *thread, const Target *target);

/* datagrams.c */
bool is_udp(int socket);
long move_datagrams(void);
bool send_datagrams(Thread *thread, int socket);

/* resolver.c */
#define MAX_DNS_MESSAGE 4096
size_t resolve(const Node *asker, const uint8_t *query, size_t query_size,
               uint8_t reply[MAX_DNS_MESSAGE], bool *is_held);

/* lookups.c */
typedef enum { FAIL_LOOKUP, HOLD_LOOKUP, ANSWER_LOOKUP } LookupFate;
extern Link held_lookups; /* carries the replies that a fault holds */
LookupFate note_lookup(const Node *asker, const char *name, int type);
