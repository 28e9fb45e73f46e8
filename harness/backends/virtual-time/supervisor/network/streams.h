/* The state of open connections. network.c moves their packets, and changes.c alters them. */
#pragma once
#include "network/network.h"

typedef struct Packet {
  struct Packet *next;
  enum { DATA, CLOSE, RESET } kind;
  long sent_at, due;
  long holder;  /* as in `Fate` */
  bool is_part; /* as in `Fate` */
  bool is_reported;
  Slices slices;
  size_t size, sent;
  char data[];
} Packet;

/* One direction of a connection. */
typedef struct {
  Side from;
  Link *link;
  Packet *first, *last;
  size_t size;
  long retry_timeout;
  /* Since when the oldest packet has not got through, and since when the peer is cut off; or 0. */
  long stuck_since, silent_since;
  Patience patience; /* valid while one of the two is set */
  long lost_keepalives;
  bool has_news;     /* the socket may have data, a close or an error */
  bool has_failed;   /* the socket has an error */
  bool is_full;      /* the socket takes no more data */
  bool was_closed;   /* CLOSE is queued */
  bool was_reset;    /* RESET is queued */
  bool has_finished; /* CLOSE has arrived */
  bool is_forgotten; /* RESET was lost, so only the sender knows that the connection has ended */
} Stream;

typedef struct Connection {
  struct Connection *next;
  Stream streams[2]; /* from the client, and from the server */
  Dialogue dialogue;
  bool is_broken;
  bool is_silenced;    /* by a fault */
  bool has_lost_power; /* at one of its ends */
} Connection;

extern Connection *connections;
void add_packet(Stream *stream, int kind, const char *data, size_t size);
void report_packet(const Connection *connection, const Stream *stream, const Packet *packet,
                   const char *loss);
void repeat_reset(Stream *stream);
long find_keepalive(const Stream *stream);
void drop_packets(const Connection *connection, Stream *stream, const char *reason);
