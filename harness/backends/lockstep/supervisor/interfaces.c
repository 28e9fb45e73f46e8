/*
 * The network namespace of a jail. It has only a loopback interface, on which TCP delivers each
 * segment before `write` returns. The kernel's timers run in real time, so TCP is configured never
 * to wait for one.
 */
#include "jails.h"
#include <linux/filter.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>

#define LOOPBACK_INDEX 1
#define FIRST_FREE_PORT 32768
#define FREE_PORTS 28000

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
  struct {
    struct nlmsghdr header;
    struct nlmsgerr result;
  } reply;
  int kernel = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
  if (write(kernel, &request, sizeof request) < 0 || read(kernel, &reply, sizeof reply) < 0 ||
      (errno = -reply.result.error))
    fail("cannot add a route");
  close(kernel);
}

static void add_address(uint32_t host) {
  int any = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  struct ifreq request = {.ifr_name = "lo:1"};
  struct sockaddr_in6 address = make_address(AF_INET, host, 0);
  memcpy(&request.ifr_addr, &address, sizeof request.ifr_addr);
  if (ioctl(any, SIOCSIFADDR, &request)) fail("cannot give a jail its address");
  close(any);
}

/*
 * Returns an IPv4 address in the form that a socket of this family needs. The port is at the same
 * place in both forms.
 */
struct sockaddr_in6 make_address(int family, uint32_t host, int port) {
  struct sockaddr_in6 address = {.sin6_family = family, .sin6_port = htons(port)};
  if (family == AF_INET) {
    struct sockaddr_in plain = {family, htons(port), {htonl(host)}};
    memcpy(&address, &plain, sizeof plain);
  } else {
    address.sin6_addr.s6_addr32[2] = htonl(0xffff);
    address.sin6_addr.s6_addr32[3] = htonl(host);
  }
  return address;
}

/* Returns the IPv4 address in either form, or 0. */
uint32_t host_of(const struct sockaddr_in6 *address) {
  struct sockaddr_in plain;
  memcpy(&plain, address, sizeof plain);
  if (address->sin6_family == AF_INET) return ntohl(plain.sin_addr.s_addr);
  return IN6_IS_ADDR_V4MAPPED(&address->sin6_addr) ? ntohl(address->sin6_addr.s6_addr32[3]) : 0;
}

static int listen_on(int port) {
  int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  struct sockaddr_in6 address = make_address(AF_INET, INADDR_ANY, port);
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
  int any = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
  if (ioctl(any, SIOCSIFFLAGS, &loopback)) fail("cannot start the loopback interface");
  close(any);
  add_local_route(INADDR_LOOPBACK & IN_CLASSA_NET, 8, INADDR_LOOPBACK);
  add_local_route(INADDR_LOOPBACK, 32, INADDR_LOOPBACK);
}

void create_network(Node *node) {
  if (home < 0) home = open_own_network();
  if (unshare(CLONE_NEWNET)) fail("cannot create a network namespace");
  node->jail->network = open_own_network();
  start_loopback();
  add_address(address_of(node));
  add_local_route(SUBNET, SUBNET_BITS, address_of(node));
  add_local_route(address_of(node), 32, address_of(node));
  node->jail->relay_listener = listen_on(RELAY_PORT);
  create_silent_port();
  switch_network(home);
}

/* Returns a new TCP socket in a jail. */
int open_socket(const Node *node) {
  switch_network(node->jail->network);
  int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) fail("cannot create a socket");
  switch_network(home);
  return fd;
}

/* Binds a socket to the jail's next free port. The kernel would draw one at random. */
bool bind_free_port(const Node *node, int socket, struct sockaddr_in6 address) {
  for (int attempt = 0; attempt < FREE_PORTS; attempt++) {
    address.sin6_port = htons(FIRST_FREE_PORT + node->jail->used_ports++ % FREE_PORTS);
    if (bind(socket, (void *)&address, sizeof address) == 0) return true;
    if (errno != EADDRINUSE) break;
  }
  return false;
}
