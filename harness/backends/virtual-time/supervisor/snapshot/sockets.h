/* What sockets.c and connections.c share. */
#pragma once
#include "snapshot/snapshot.h"
#include <netinet/tcp.h>
#include <sys/un.h>

typedef struct {
  union {
    struct sockaddr any;
    struct sockaddr_in6 internet;
    struct sockaddr_un local;
  };
  socklen_t size;
} Address;

static inline int port_of(const Address *address) { return ntohs(address->internet.sin6_port); }

typedef struct {
  int level, name;
  socklen_t size;
  _Alignas(long) char value[16];
} Option;

struct Socket {
  const Node *node; /* in whose network it is; NULL for that of the programs */
  int domain, type, protocol;
  int state; /* as for TCP */
  int backlog;
  bool has_stopped_sending, has_ended;
  bool has_error, has_clients; /* `take_from_sockets` learns the details */
  bool is_waiting;             /* for `accept`, so no descriptor refers to it */
  int error;
  Object *clients; /* of a listener: its waiting ends, oldest first */
  Address own, peer;
  ino_t peer_inode; /* of a Unix socket */
  Object *other;    /* the other end, unless that is closed */
  LIST(Option) options;
};

/* sockets.c */
void restore_options(const Object *object);

/* connections.c */
int open_socket_file(const Object *object, int flags);
