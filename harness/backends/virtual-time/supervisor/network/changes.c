/* Changes the packet that a trap holds, and ends its connection if the fault asks for that. */
#include "network/streams.h"

typedef enum { NO_ENDING, CLOSE_BOTH, SILENCE } Ending;

static void close_stream(Stream *stream) {
  add_packet(stream, CLOSE, "", 0);
  stream->was_closed = true;
}

/* The result points to NULL if the trap holds no packet of this stream. */
static Packet **find_held_packet(Stream *stream, long trap) {
  Packet **link = &stream->first;
  while (*link && (*link)->holder != trap) link = &(*link)->next;
  return link;
}

/* Lets a held packet go with another size. With `is_last`, it drops those behind it. */
static void resize_packet(Stream *stream, Packet **link, size_t size, bool is_last) {
  stream->size += size - (*link)->size;
  Packet *packet = *link = resize(*link, sizeof *packet + size);
  packet->kind = DATA;
  packet->size = size;
  packet->holder = 0;
  for (Packet *next; is_last && (next = packet->next); free(next)) {
    packet->next = next->next;
    stream->size -= next->size;
  }
  if (!packet->next) stream->last = packet;
}

SERVE(change_packet) {
  FOR_EACH(Connection, connection, connections)
    for (int i = 0; i < 2; i++) {
      Stream *stream = &connection->streams[i], *reverse = &connection->streams[1 - i];
      Packet **link = find_held_packet(stream, in.id);
      if (!*link) continue;
      if (in.ending == SILENCE) {
        time_out(stream->from);
        drop_packets(connection, stream, "dropped by a fault");
        stream->was_reset = stream->is_forgotten = connection->is_silenced = true;
        return;
      }
      if (in.reply.size > 0 && link == &stream->first)
        report_packet(connection, stream, *link, "answered by a fault");
      resize_packet(stream, link, in.forward.size, in.ending == CLOSE_BOTH);
      memcpy((*link)->data, in.forward.data, in.forward.size);
      if (in.reply.size > 0) add_packet(reverse, DATA, in.reply.data, in.reply.size);
      if (in.ending == NO_ENDING) return;
      close_stream(stream);
      close_stream(reverse);
    }
}

/* Appends the further parts of a message to its first packet. */
static void join_parts(Stream *stream, Packet **link) {
  for (Packet *part; (part = (*link)->next) && part->is_part; free(part)) {
    Packet *whole = *link = resize(*link, sizeof *whole + (*link)->size + part->size);
    memcpy(whole->data + whole->size, part->data, part->size);
    whole->size += part->size;
    whole->next = part->next;
    if (!whole->next) stream->last = whole;
  }
}

/* Neither side hears from the other any more, except for this packet. */
static void end_stream(Stream *stream, int kind, long due) {
  add_packet(stream, kind, "", 0);
  stream->last->due = due;
  stream->was_closed = true;
}

/*
 * Delivers the start of a held message, and then ends its connection. The sender never gets an
 * answer to that start, because it would take a refusal for the outcome of the whole message.
 */
ANSWER(cut_message) {
  *out = (typeof(*out)){0};
  FOR_EACH(Connection, connection, connections)
    for (int i = 0; i < 2; i++) {
      Stream *stream = &connection->streams[i], *reverse = &connection->streams[1 - i];
      Packet **link = find_held_packet(stream, in.id);
      if (!*link) continue;
      join_parts(stream, link);
      Packet *packet = *link;
      Bytes message = {packet->data, packet->size};
      bool is_whole = packet->next || !is_within_message(&connection->dialogue.frames[i]);
      out->is_early = in.may_wait && !is_whole;
      if (out->is_early) return;
      out->size = (long)message.size;
      out->head = (long)measure_http_head(message);
      out->kept = (long)find_cut(message, in.place) ?: out->size - is_whole;
      /* The capture gets all of it, because it could not find a secret that is cut in two. */
      char loss[80];
      snprintf(loss, sizeof loss, "cut after %ld of %ld bytes", out->kept, out->size);
      report_packet(connection, stream, packet, loss);
      packet->is_reported = true;
      resize_packet(stream, link, out->kept, true);
      packet = *link;
      packet->due = later(packet->due, now());
      end_stream(stream, in.resets ? RESET : CLOSE, packet->due + in.pause);
      end_stream(reverse, CLOSE, stream->last->due + draw_latency(reverse->link));
    }
}
