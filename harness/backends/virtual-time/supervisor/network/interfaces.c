/*
 * The network namespace of a jail. Its address is on eth0, as in a container. But all TCP goes over
 * the loopback interface, which delivers each segment before `write` returns. The kernel's timers
 * run in real time, so TCP is configured never to wait for one.
 */
#include "network/network.h"
#include <linux/filter.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <sys/ioctl.h>

#define LOOPBACK_INDEX 1

static const char *const settings[][2] = {
    /* Other algorithms pace their segments. */
    {"ipv4/tcp_congestion_control", "reno"},
    {"ipv4/tcp_autocorking", "0"},
    {"ipv4/tcp_slow_start_after_idle", "0"},
    {"ipv4/tcp_no_metrics_save", "1"},
    /* Buffers would grow with the measured throughput. */
    {"ipv4/tcp_moderate_rcvbuf", "0"},
    {"ipv4/tcp_rmem", "4096 4194304 4194304"},
    {"ipv4/tcp_wmem", "4096 4194304 4194304"},
    /* A port in the state TIME_WAIT would become free after a real minute. */
    {"ipv4/tcp_max_tw_buckets", "0"},
    /* A handshake across a partition must not fail after two real minutes. */
    {"ipv4/tcp_syn_retries", "127"},
    {"ipv4/ip_unprivileged_port_start", "0"},
    {"ipv6/conf/all/disable_ipv6", "1"},
    {"ipv6/conf/default/disable_ipv6", "1"},
};

/* A kernel may lack a setting, such as those of IPv6. */
static void apply_settings(void) {
  for (size_t i = 0; i < LENGTH(settings); i++) {
    char path[128];
    snprintf(path, sizeof path, "/proc/sys/net/%s", settings[i][0]);
    if (access(path, F_OK) == 0) write_text(path, settings[i][1]);
  }
}

typedef struct {
  struct rtattr header;
  uint32_t value;
} Attribute;

static Attribute attribute(int type, uint32_t value) {
  return (Attribute){{sizeof(Attribute), type}, value};
}

static void ask_kernel(const void *request, size_t size, const char *purpose) {
  struct {
    struct nlmsghdr header;
    struct nlmsgerr result;
  } reply;
  int kernel = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
  if (write(kernel, request, size) < 0 || read(kernel, &reply, sizeof reply) < 0 ||
      (errno = -reply.result.error))
    fail("cannot %s", purpose);
  close(kernel);
}

/*
 * Does the same as `ip route replace local PREFIX/BITS dev lo src SOURCE quickack 1 initcwnd
 * 10000`.
 */
static void add_local_route(uint32_t prefix, int bits, uint32_t source) {
  struct {
    struct nlmsghdr header;
    struct rtmsg route;
    Attribute attributes[3];
    struct rtattr metrics_header;
    Attribute metrics[2];
  } request = {
      {sizeof request, RTM_NEWROUTE, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE},
      {AF_INET, bits, .rtm_table = RT_TABLE_LOCAL, RTPROT_KERNEL, RT_SCOPE_HOST, RTN_LOCAL},
      {attribute(RTA_DST, htonl(prefix)), attribute(RTA_PREFSRC, htonl(source)),
       attribute(RTA_OIF, LOOPBACK_INDEX)},
      {sizeof(struct rtattr) + sizeof request.metrics, RTA_METRICS},
      {attribute(RTAX_QUICKACK, 1), attribute(RTAX_INITCWND, 10000)},
  };
  ask_kernel(&request, sizeof request, "add a route");
}

typedef struct {
  struct rtattr header;
  char value[8];
} ShortAttribute;

/*
 * Does the same as `ip link add eth0 address MAC type veth peer PEER netns OUTSIDE`. The other end
 * only gives eth0 a carrier, and drops what reaches it.
 */
static void add_ethernet(uint32_t host, const char *peer, int outside) {
  struct {
    struct nlmsghdr header;
    struct ifinfomsg link;
    ShortAttribute name, address;
    struct rtattr info_header;
    struct {
      ShortAttribute kind;
      struct rtattr data_header, peer_header;
      struct {
        struct ifinfomsg link;
        ShortAttribute name;
        Attribute network;
      } peer;
    } info;
  } request = {
      {sizeof request, RTM_NEWLINK, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE},
      {.ifi_index = ETHERNET_INDEX},
      {{RTA_LENGTH(sizeof "eth0"), IFLA_IFNAME}, "eth0"},
      {{RTA_LENGTH(6), IFLA_ADDRESS}, {2, 0x42, host >> 24, host >> 16, host >> 8, host}},
      {RTA_LENGTH(sizeof request.info), IFLA_LINKINFO},
      {{{RTA_LENGTH(sizeof "veth"), IFLA_INFO_KIND}, "veth"},
       {RTA_LENGTH(RTA_LENGTH(sizeof request.info.peer)), IFLA_INFO_DATA},
       {RTA_LENGTH(sizeof request.info.peer), VETH_INFO_PEER},
       {{0}, {{RTA_LENGTH(strlen(peer) + 1), IFLA_IFNAME}}, attribute(IFLA_NET_NS_FD, outside)}},
  };
  strcpy(request.info.peer.name.value, peer);
  ask_kernel(&request, sizeof request, "create a network interface, which needs the module veth");
}

/* Runs an ioctl on an interface of the current network namespace, and returns its result. */
static struct ifreq configure(const char *name, unsigned long command, struct ifreq request) {
  int any = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  strcpy(request.ifr_name, name);
  if (ioctl(any, command, &request)) fail("cannot set up the interface %s", name);
  close(any);
  return request;
}

static void start_interface(const char *name) {
  configure(name, SIOCSIFFLAGS,
            (struct ifreq){.ifr_flags = IFF_UP | IFF_MULTICAST * !!strcmp(name, "lo")});
}

static void set_address(unsigned long command, uint32_t host) {
  struct ifreq request = {0};
  struct sockaddr_in6 address = make_address(AF_INET, (Endpoint){host});
  memcpy(&request.ifr_addr, &address, sizeof request.ifr_addr);
  configure("eth0", command, request);
}

static int listen_on(int port) {
  int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  struct sockaddr_in6 address = make_address(AF_INET, (Endpoint){INADDR_ANY, port});
  if (bind(listener, (void *)&address, sizeof address) || listen(listener, 16))
    fail("cannot listen on port %d", port);
  return listener;
}

static void create_silent_port(void) {
  struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
  struct sock_fprog filter = {1, &drop};
  if (setsockopt(listen_on(SILENT_PORT), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter))
    fail("cannot attach a socket filter");
}

static int open_own_network(void) { return open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC); }

/* The namespace of the supervisor, and of the process trees that have no jail. */
static int home = -1;

static void switch_network(int network) {
  if (setns(network, CLONE_NEWNET)) fail("cannot switch the network namespace");
}

/*
 * Sets up the current network namespace. Programs need this, too, because their processes may talk
 * to each other over TCP.
 */
void start_loopback(void) {
  apply_settings();
  start_interface("lo");
  add_local_route(INADDR_LOOPBACK & IN_CLASSA_NET, 8, INADDR_LOOPBACK);
  add_local_route(INADDR_LOOPBACK, 32, INADDR_LOOPBACK);
}

static void start_ethernet(const Node *node) {
  char peer[8];
  snprintf(peer, sizeof peer, "jail%d", (uint8_t)(node - nodes));
  add_ethernet(address_of(node), peer, home);
  switch_network(home);
  start_interface(peer);
  switch_network(node->jail->network);
  start_interface("eth0");
  /* The kernel notices the carrier in the background. */
  while (!(configure("eth0", SIOCGIFFLAGS, (struct ifreq){0}).ifr_flags & IFF_RUNNING)) usleep(100);
}

/* Returns a socket that sends whole IP packets, and receives none. */
static int open_raw_socket(void) {
  int fd = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);
  if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_BROADCAST, &(int){1}, sizeof(int)))
    fail("cannot create a raw socket");
  return fd;
}

static void assign_address(const Node *node) {
  set_address(SIOCSIFADDR, address_of(node));
  set_address(SIOCSIFNETMASK, ~0U << (32 - SUBNET_BITS));
  add_local_route(SUBNET, SUBNET_BITS, address_of(node));
  add_local_route(address_of(node), 32, address_of(node));
}

static uint32_t read_address(void) {
  struct ifreq reply = configure("eth0", SIOCGIFADDR, (struct ifreq){0});
  struct sockaddr_in address;
  memcpy(&address, &reply.ifr_addr, sizeof address);
  return ntohl(address.sin_addr.s_addr);
}

const Node *clients;

SERVE(set_clients) { clients = in.node; }

ANSWER(change_address) {
  in.node->jail->new_address = SUBNET + in.host;
  switch_network(in.node->jail->network);
  assign_address(in.node);
  out->host = read_address() - SUBNET;
  switch_network(home);
}

/* A restore keeps the network namespaces, and with them the addresses of a later time. */
void restore_addresses(void) {
  for (const Node *node = nodes; node < nodes + MAX_NODES; node++) {
    if (!node->jail) continue;
    switch_network(node->jail->network);
    if (read_address() != address_of(node)) assign_address(node);
    switch_network(home);
  }
}

/* Returns the other jail that has this address, or NULL. The clients reach each node at its first
 * address too, as at a published port. */
const Node *find_other_node(const Node *own, uint32_t host) {
  if (!own->jail || !is_in_subnet(host)) return NULL;
  for (const Node *node = nodes; node < nodes + MAX_NODES; node++) {
    bool has_it = host == address_of(node) || (own == clients && host == first_address_of(node));
    if (node->jail && node != own && has_it) return node;
  }
  return NULL;
}

void create_network(Node *node) {
  if (home < 0) home = open_own_network();
  if (unshare(CLONE_NEWNET)) fail("cannot create a network namespace");
  node->jail->network = open_own_network();
  start_loopback();
  start_ethernet(node);
  assign_address(node);
  node->jail->relay_listener = listen_on(RELAY_PORT);
  node->jail->raw_socket = open_raw_socket();
  create_silent_port();
  switch_network(home);
}

/* Returns a new socket in a node's jail, or with NULL among the programs. It is -1 on failure. */
int open_any_socket(const Node *node, int domain, int type, int protocol) {
  if (node) switch_network(node->jail->network);
  int fd = socket(domain, type | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
  if (node) switch_network(home);
  return fd;
}

/* Returns a new TCP socket in a jail. */
int open_socket(const Node *node) {
  int fd = open_any_socket(node, AF_INET, SOCK_STREAM, 0);
  if (fd < 0) fail("cannot create a socket");
  return fd;
}
