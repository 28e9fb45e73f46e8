/*
 * What real servers need beyond programs: a jail for each node, and a network between the
 * jails.
 */
#pragma once
#include "supervisor.h"
#include <netinet/in.h>

/* Node n has the address 10.0.0.(n + 1). In each jail, the whole subnet leads to the supervisor. */
#define SUBNET 0x0a000000
#define SUBNET_BITS 24

/* Three ports of every jail belong to the supervisor. */
#define RELAY_PORT 65535  /* accepts the connections to other nodes */
#define SILENT_PORT 65534 /* never answers */
#define CLOSED_PORT 65533 /* refuses every connection */

typedef struct Jail {
  char hostname[65];
  char root[64];
  uid_t user; /* of a new process tree */
  gid_t group;
  int network, ipc; /* its namespaces */
  int relay_listener;
  unsigned used_ports;
} Jail;

static inline uint32_t address_of(const Node *node) { return SUBNET + (node - nodes) + 1; }

/* jails.c */
void create_jail(Node *node, const char *hostname, const char *image, uid_t user, gid_t group);
void mount_into_jail(const Node *node, const char *source, const char *target);
void write_into_jail(const Node *node, const char *path, mode_t mode, Bytes content);
void renew_ipc(const Node *node);
const char *enter_jail(const Node *node);
const char *list_processes(const Tree *tree);
void signal_process(pid_t pid, int signal);

/* interfaces.c */
void start_loopback(void);
void create_network(Node *node);
int open_socket(const Node *node);
bool bind_free_port(const Node *node, int socket, struct sockaddr_in6 address);
struct sockaddr_in6 make_address(int family, uint32_t host, int port);
uint32_t host_of(const struct sockaddr_in6 *address);

/* links.c */
typedef enum { UNIFORM, NORMAL, PARETO } Distribution;
typedef struct {
  bool is_cut, is_held;
  long delay, jitter;
  Distribution distribution;
  long dropped, held; /* packets since it was last cut or held */
} Link;
Link *find_link(const Node *from, const Node *to);
long draw_latency(const Link *link);
bool admit_packet(Link *link);
long measure_round_trip(const Node *from, const Node *to);

/* connect.c */
Handler handle_bind, handle_connect, handle_getpeername, handle_sendmmsg, handle_group_join;
bool refuse_datagram(Thread *thread, int socket);
long complete_handshakes(void);

/* network.c */
typedef struct {
  const Node *node;
  int port;
  int socket; /* the supervisor's end of the connection to this node */
} Side;
void add_connection(Side client, Side server);
int find_server_port(const Node *client, int port);
long move_packets(void);
void release_link(const Link *link);
const char *list_connections(const Node *client, const Node *server, bool resets);

/* users.c */
Handler handle_get_id, handle_set_id, handle_chown;
void show_owner(const Thread *thread, uid_t *user, gid_t *group);
