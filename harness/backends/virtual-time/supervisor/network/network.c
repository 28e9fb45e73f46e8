/*
 * Open connections between jails. The supervisor reads what a program has sent, keeps it as a
 * packet for the latency of the link, and writes it to the other side. A close or a reset travels
 * behind the data. On a cut link, the oldest packet is sent again after doubling timeouts, as TCP
 * does, so a connection recovers some time after the partition has healed. A reset is sent only
 * once. If it is lost, the connection is half open until the other side sends something.
 */
#include "network/streams.h"
#include <netinet/tcp.h>
#include <sys/epoll.h>

#define MAX_PACKET 65536
/*
 * With this many bytes under way, the supervisor stops reading, and the sender's buffer fills up.
 */
#define WINDOW (4 << 20)
/* Those of Linux. */
#define MIN_RETRY_TIMEOUT (200 * MILLISECOND)
#define MAX_RETRY_TIMEOUT (120 * SECOND)
/*
 * A released link stalls before one in this many packets, for up to this many latencies, during
 * this time.
 */
#define PACKETS_PER_BURST 5
#define LATENCIES_PER_STALL 4
#define MAX_RELEASE_TIME SECOND

Connection *connections;
static int events = -1;

static void open_stream(Stream *stream, Side from, Side to) {
  *stream = (Stream){.from = from, .link = find_link(from.node, to.node)};
  setsockopt(from.socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  struct epoll_event event = {EPOLLIN | EPOLLOUT | EPOLLET, {.ptr = stream}};
  if (epoll_ctl(events, EPOLL_CTL_ADD, from.socket, &event)) fail("cannot watch a connection");
}

void add_connection(Side client, Side server) {
  if (events < 0) events = epoll_create1(EPOLL_CLOEXEC);
  Connection *connection = resize(NULL, sizeof *connection);
  *connection = (Connection){.next = connections};
  open_stream(&connection->streams[0], client, server);
  open_stream(&connection->streams[1], server, client);
  connections = connection;
}

int find_server_port(const Node *client, int port) {
  FOR_EACH(Connection, connection, connections) {
    const Side *from = &connection->streams[0].from;
    if (from->node == client && from->port == port) return connection->streams[1].from.port;
  }
  return RELAY_PORT;
}

void add_packet(Stream *stream, int kind, const char *data, size_t size) {
  Packet *packet = resize(NULL, sizeof *packet + size);
  *packet = (Packet){
      .kind = kind, .sent_at = now(), .due = now() + draw_latency(stream->link), .size = size};
  memcpy(packet->data, data, size);
  if (stream->first) stream->last->next = packet;
  else stream->first = packet;
  stream->last = packet;
  stream->size += size;
  if (stream->link->is_held) stream->link->held++;
}

static void remove_packet(Stream *stream) {
  Packet *packet = stream->first;
  stream->first = packet->next;
  stream->size -= packet->size;
  stream->retry_timeout = stream->stuck_since = 0;
  free(packet);
}

/* Reports a packet that has arrived, or is lost for this reason. */
void report_packet(const Connection *connection, const Stream *stream, const Packet *packet,
                   const char *loss) {
  bool is_from_opener = stream == connection->streams;
  /* A connection gets its number with its first data. */
  if (packet->kind == CLOSE || packet->is_reported || !connection->dialogue.number) return;
  /* A fault has emptied it. In a capture, that would mean a reset. */
  if (packet->kind == DATA && packet->size == 0) return;
  if (packet->kind == RESET && packet->size > 0) loss = "dropped by a fault";
  capture_packet((CapturedPacket){connection->dialogue.number,
                                  is_from_opener,
                                  stream->from,
                                  connection->streams[is_from_opener].from,
                                  packet->sent_at,
                                  loss,
                                  {(char *)packet->data, packet->size},
                                  packet->slices});
}

void drop_packets(const Connection *connection, Stream *stream, const char *reason) {
  for (; stream->first; remove_packet(stream))
    if (stream->first->size > 0) report_packet(connection, stream, stream->first, reason);
}

static void add_data(Connection *connection, Stream *stream, const char *data, size_t size) {
  bool is_from_opener = stream == connection->streams;
  const Node *to = connection->streams[is_from_opener].from.node;
  Fate fate = note_packet(&connection->dialogue, is_from_opener, stream->from.node, to, data, size);
  count_message(stream->from.node, to);
  stream->was_reset = fate.is_lost;
  const Packet *previous = stream->first ? stream->last : NULL;
  add_packet(stream, fate.is_lost ? RESET : DATA, data, size);
  Packet *packet = stream->last;
  packet->holder = fate.holder;
  packet->is_part = fate.is_part;
  packet->slices = plan_slices(stream->link, (Bytes){packet->data, size});
  if (previous && previous->slices.waits) packet->due = previous->due;
  else if (packet->slices.waits) packet->due += JOIN_TIME;
}

static void collect_packets(Connection *connection, Stream *stream) {
  static char data[MAX_PACKET];
  while (stream->has_news && stream->size < WINDOW && !stream->was_reset) {
    ssize_t size = recv(stream->from.socket, data, sizeof data, 0);
    if (size > 0) {
      /* A fault may have closed the stream behind the sender's back. */
      if (!stream->was_closed) add_data(connection, stream, data, size);
      continue;
    }
    stream->has_news = false;
    if (stream->has_failed || (size < 0 && errno != EAGAIN)) {
      add_packet(stream, RESET, data, 0);
      stream->was_reset = true;
    } else if (size == 0 && !stream->was_closed) {
      add_packet(stream, CLOSE, data, 0);
      stream->was_closed = true;
    }
  }
}

/* Answers a packet that arrives for a connection which its receiver has forgotten. */
void repeat_reset(Stream *stream) {
  stream->is_forgotten = false;
  add_packet(stream, RESET, "", 0);
}

/* Whether the sender has ended the connection. A RESET with data comes from a fault instead. */
static bool has_aborted(const Stream *stream) {
  return stream->last->kind == RESET && stream->last->size == 0;
}

/* Writes the first packet to the receiver's socket, as far as it fits. */
static void deliver_packet(Connection *connection, Stream *stream, Stream *reverse) {
  Packet *packet = stream->first;
  int socket = reverse->from.socket;
  if (packet->kind == RESET) connection->is_broken = true;
  else if (reverse->is_forgotten) repeat_reset(reverse);
  else if (packet->kind == CLOSE) {
    shutdown(socket, SHUT_WR);
    stream->has_finished = true;
  } else {
    size_t end = find_slice_end(&packet->slices, packet->sent, packet->size);
    ssize_t size = send(socket, packet->data + packet->sent, end - packet->sent, 0);
    note_receipt(reverse->from.node);
    if (size > 0) packet->sent += size;
    if (size < 0 && errno != EAGAIN) reverse->has_failed = reverse->has_news = true;
    else reverse->is_full = packet->sent < end;
    if (reverse->is_full) return;
    if (size > 0 && end < packet->size) {
      packet->due = schedule_slice(&packet->slices, packet->due);
      return;
    }
  }
  bool is_refused = packet->kind == DATA && packet->sent < packet->size;
  report_packet(connection, stream, packet, is_refused ? "the receiver has closed" : NULL);
  remove_packet(stream);
}

/* Returns the time at which the next packet is due. */
static long deliver_packets(Connection *connection, Stream *stream, Stream *reverse) {
  while (stream->first && !reverse->is_full && !stream->link->is_held) {
    if (is_trap_set(stream->first->holder)) break;
    Packet *first = stream->first;
    if (first->sent > 0 && is_slice_early(&first->slices, first->sent_at))
      first->due = schedule_slice(&first->slices, first->due);
    if (first->due > now()) return first->due;
    if (!is_unreachable(stream->from.node, reverse->from.node) && admit_packet(stream->link))
      deliver_packet(connection, stream, reverse);
    else if (has_aborted(stream) || stream->is_forgotten) {
      drop_packets(connection, stream, "the sender has reset the connection");
      stream->is_forgotten = true;
      connection->is_broken = reverse->is_forgotten;
    } else {
      if (!stream->stuck_since && !stream->silent_since)
        stream->patience = read_patience(stream->from);
      stream->stuck_since = stream->stuck_since ?: now();
      long doubled = earlier(2 * stream->retry_timeout, MAX_RETRY_TIMEOUT);
      stream->retry_timeout = doubled ? doubled : MIN_RETRY_TIMEOUT;
      stream->first->due = now() + stream->retry_timeout;
    }
  }
  return NEVER;
}

/* When the sender sends its next keepalive to a silent peer. It sends none while data is due. */
long find_keepalive(const Stream *stream) {
  const Patience *patience = &stream->patience;
  if (!stream->silent_since || stream->stuck_since || patience->idle == NEVER) return NEVER;
  return stream->silent_since + patience->idle + stream->lost_keepalives * patience->interval;
}

/* Ends the connection for a sender that has waited too long. Returns when that is due. */
static long watch_patience(const Connection *connection, Stream *stream, Stream *reverse) {
  bool is_cut_off = stream->link->is_cut || reverse->link->is_cut ||
                    is_unreachable(stream->from.node, reverse->from.node);
  bool is_silent = is_cut_off || reverse->is_forgotten;
  if (is_silent && !stream->stuck_since && !stream->silent_since)
    stream->patience = read_patience(stream->from);
  stream->silent_since = is_silent ? stream->silent_since ?: now() : 0;
  if (!is_silent) stream->lost_keepalives = 0;
  long deadline = stream->was_reset      ? NEVER
                  : stream->stuck_since  ? stream->stuck_since + stream->patience.data
                  : stream->silent_since ? stream->silent_since + stream->patience.silence
                                         : NEVER;
  long keepalive = reverse->is_forgotten ? find_keepalive(stream) : NEVER;
  if (keepalive <= now() && keepalive < deadline) {
    if (is_cut_off) stream->lost_keepalives++;
    else repeat_reset(reverse);
    return now();
  }
  if (deadline > now()) return earlier(earlier(deadline, keepalive), NEVER);
  time_out(stream->from);
  drop_packets(connection, stream, "timed out");
  add_packet(stream, RESET, "", 0);
  stream->was_reset = true;
  return now();
}

static void close_connection(Connection *connection) {
  for (Stream *stream = connection->streams; stream < connection->streams + 2; stream++) {
    int socket = stream->from.socket;
    struct linger abort = {connection->is_broken, 0};
    setsockopt(socket, SOL_SOCKET, SO_LINGER, &abort, sizeof abort);
    epoll_ctl(events, EPOLL_CTL_DEL, socket, NULL);
    close(socket);
    drop_packets(connection, stream, "the connection has ended");
  }
  free(connection);
}

static void note_news(void) {
  struct epoll_event ready[64];
  for (int count = LENGTH(ready); count == LENGTH(ready);) {
    count = TEMP_FAILURE_RETRY(epoll_wait(events, ready, LENGTH(ready), 0));
    for (int i = 0; i < count; i++) {
      Stream *stream = ready[i].data.ptr;
      stream->has_news = true;
      stream->is_full = false;
      stream->has_failed |= (ready[i].events & EPOLLERR) != 0;
    }
  }
}

/*
 * Takes what programs have sent, and delivers what is due. Returns the time at which there is more
 * to do.
 */
long move_packets(void) {
  long next = complete_handshakes();
  if (connections) note_news();
  for (Connection **link = &connections, *connection; (connection = *link);) {
    Stream *streams = connection->streams;
    for (int i = 0; i < 2; i++) {
      collect_packets(connection, &streams[i]);
      next = earlier(next, deliver_packets(connection, &streams[i], &streams[1 - i]));
      next = earlier(next, watch_patience(connection, &streams[i], &streams[1 - i]));
      /* The window has opened again, and no thread may be running to cause another visit. */
      if (streams[i].has_news && !streams[i].was_reset && streams[i].size < WINDOW) next = now();
    }
    /* The second direction may have caused a reset in the first. */
    Packet *first = streams[0].first;
    if (first && first->kind == RESET && first->due > now()) next = earlier(next, first->due);
    if (connection->is_broken || (streams[0].has_finished && streams[1].has_finished)) {
      *link = connection->next;
      close_connection(connection);
    } else link = &connection->next;
  }
  return next;
}

ANSWER(count_silenced) {
  out->count = 0;
  FOR_EACH(Connection, connection, connections)
    out->count += connection->is_silenced && connection->streams[0].from.node == in.node;
}

/* Lets the backlog of a link that was held through in bursts, with stalls between them. */
void release_link(Link *link) {
  FOR_EACH(Connection, connection, connections)
    for (Stream *stream = connection->streams; stream < connection->streams + 2; stream++) {
      if (stream->link != link) continue;
      long waited = 0;
      FOR_EACH(Packet, packet, stream->first) {
        if (waited < MAX_RELEASE_TIME && next_random(&schedule_random) % PACKETS_PER_BURST == 0) {
          long longest = LATENCIES_PER_STALL * draw_latency(link);
          waited += next_random(&schedule_random) % longest;
        }
        if (packet->due < now() + waited) packet->due = now() + waited;
      }
    }
}

/*
 * Returns one line "CLIENT_PORT SERVER_PORT" for each open connection, valid until the next call. A
 * reset reaches both sides at once.
 */
const char *list_connections(const Node *client, const Node *server, bool resets) {
  static Bytes text;
  text.size = 0;
  FOR_EACH(Connection, connection, connections) {
    const Stream *there = &connection->streams[0], *back = &connection->streams[1];
    if (there->from.node != client || back->from.node != server || connection->is_broken) continue;
    char line[16];
    append(&text, line, sprintf(line, "%d %d\n", there->from.port, back->from.port));
    connection->is_broken = resets;
  }
  append(&text, "", 1);
  return text.data;
}

ANSWER(list_connections) { out->lines = list_connections(in.from, in.to, in.resets); }
