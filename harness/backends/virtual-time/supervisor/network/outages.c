/*
 * What a power failure does to the network. The node forgets its connections without closing them,
 * and answers no packet until it starts again. After that, a packet on such a connection gets a
 * reset. Only the clients see the node's sockets close, because they are not under test.
 */
#include "network/streams.h"

static bool is_unplugged[MAX_NODES];

bool is_unreachable(const Node *from, const Node *to) {
  return is_unplugged[to - nodes] && from != clients;
}

static void forget_connection(Connection *connection, Stream *own, Stream *peer) {
  connection->has_lost_power = true;
  connection->is_broken |= peer->is_forgotten;
  if (own->was_reset) return;
  time_out(own->from);
  /* Packets on their way still arrive, but nobody is left to send a lost one again. */
  if (own->stuck_since) drop_packets(connection, own, "the sender has lost power");
  own->was_reset = own->is_forgotten = true;
  own->is_full = false;
}

/* Call this before the node's processes end. */
void unplug(const Node *node) {
  is_unplugged[node - nodes] = true;
  FOR_EACH(Connection, connection, connections)
    for (int i = 0; i < 2; i++) {
      Stream *own = &connection->streams[i], *peer = &connection->streams[1 - i];
      if (own->from.node == node && peer->from.node != clients)
        forget_connection(connection, own, peer);
    }
}

void plug_in(const Node *node) { is_unplugged[node - nodes] = false; }

SERVE(unplug) { unplug(in.node); }

ANSWER(skip_keepalives) {
  static Bytes text;
  text.size = 0;
  FOR_EACH(Connection, connection, connections)
    for (int i = 0; i < 2 && connection->has_lost_power; i++) {
      Stream *stream = &connection->streams[i], *reverse = &connection->streams[1 - i];
      if (!reverse->is_forgotten || stream->was_reset || stream->was_closed) continue;
      long keepalive = find_keepalive(stream);
      bool skips = keepalive < NEVER && keepalive - now() > in.beyond;
      if (skips || in.all) repeat_reset(reverse);
      char line[48];
      long index = stream->from.node - nodes;
      append(&text, line, sprintf(line, "%ld %ld\n", index, skips ? keepalive - now() : 0));
    }
  append(&text, "", 1);
  out->lines = text.data;
}
