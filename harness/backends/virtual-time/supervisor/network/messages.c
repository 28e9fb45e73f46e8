/*
 * Finds where the messages of a stream end, and where a fault can divide one.
 *
 * HTTP/1 says how long a message is. In other protocols, a packet continues a message if it closely
 * follows a large one, as from a buffer that was full. Small packets stay apart, because a sender
 * may not wait for its answers.
 */
#include "network/network.h"
#include <ctype.h>

/* The smallest usual buffer of a writer. */
#define LARGE_PACKET 4096
#define MAX_FIRST_LINE 8192
#define MAX_BODY (1L << 40)

static bool begins_http(const char *data, size_t size) {
  if (size >= 7 && !memcmp(data, "HTTP/1.", 7)) return true;
  if (size == 0 || !isupper((uint8_t)data[0])) return false;
  const char *end = memchr(data, '\r', earlier((long)size, MAX_FIRST_LINE));
  return end && end - data > 9 && !memcmp(end - 9, " HTTP/1.", 8);
}

static long parse_length(const char *text, int base) {
  return later(0, earlier(strtol(text, NULL, base), MAX_BODY));
}

static void end_line(Frame *frame) {
  const char *line = frame->line;
  frame->line[frame->line_size] = '\0';
  frame->line_size = 0;
  if (frame->part == IN_CHUNKS) {
    long size = parse_length(line, 16);
    frame->missing = size > 0 ? size + 2 : 0;
    if (size == 0) frame->part = IN_TRAILER;
  } else if (!line[0]) {
    frame->part = frame->part == IN_HEAD && frame->is_chunked ? IN_CHUNKS : IN_NO_LINES;
  } else if (frame->part == IN_HEAD) {
    if (!strncmp(line, "content-length:", 15)) frame->missing = parse_length(line + 15, 10);
    frame->is_chunked |= !strncmp(line, "transfer-encoding:", 18);
  }
}

static void follow_http(Frame *frame, Bytes packet) {
  for (size_t at = 0; at < packet.size;) {
    if (frame->missing > 0 && frame->part != IN_HEAD) {
      long count = earlier(frame->missing, (long)(packet.size - at));
      frame->missing -= count;
      at += count;
    } else if (frame->part == IN_NO_LINES) {
      if (!begins_http(packet.data + at, packet.size - at)) return;
      *frame = (Frame){.part = IN_HEAD};
    } else {
      uint8_t byte = packet.data[at++];
      if (byte == '\n') end_line(frame);
      else if (byte != '\r' && frame->line_size + 1 < sizeof frame->line)
        frame->line[frame->line_size++] = (char)tolower(byte);
    }
  }
}

bool is_within_message(const Frame *frame) {
  return frame->part != IN_NO_LINES || frame->missing > 0;
}

/* Takes the next packet of one direction. Returns whether it begins within a message. */
bool continues_message(Frame *frame, Bytes packet) {
  bool follows_large = frame->large_at && now() - frame->large_at < MIN_PAUSE;
  bool is_part =
      is_within_message(frame) || (follows_large && !begins_http(packet.data, packet.size));
  follow_http(frame, packet);
  frame->large_at = packet.size >= LARGE_PACKET ? now() : 0;
  return is_part;
}

/* Returns 0 for any other protocol, and the whole size if the head has no end. */
size_t measure_http_head(Bytes message) {
  if (!begins_http(message.data, message.size)) return 0;
  const char *end = memmem(message.data, message.size, "\r\n\r\n", 4);
  return end ? (size_t)(end + 4 - message.data) : message.size;
}

/* A binary header is mostly a length of four bytes, perhaps behind a type. Text has lines or words.
 */
static size_t guess_head(Bytes message) {
  const uint8_t *data = (const uint8_t *)message.data;
  for (size_t i = 0; i < 4 && i < message.size; i++)
    if (data[i] < ' ' && !isspace(data[i])) return data[0] < 20 ? 4 : 5;
  const char *end = memchr(data, '\n', message.size - 1) ?: memchr(data, ' ', message.size - 1);
  return end ? end + 1 - message.data : 0;
}

/* Finds the second byte of a letter of UTF-8, at `start` or else anywhere. */
static size_t find_letter(Bytes message, size_t start) {
  const uint8_t *data = (const uint8_t *)message.data;
  for (size_t i = 0; i < message.size; i++) {
    size_t at = (start + i) % message.size;
    if (at > 0 && data[at - 1] >= 0xc2 && data[at - 1] <= 0xf4 && data[at] >> 6 == 2) return at;
  }
  return 0;
}

/* Returns the number of bytes before the place, or 0 if the message has no such place inside. */
size_t find_cut(Bytes message, MessagePlace place) {
  if (message.size < 2) return 0;
  size_t head = measure_http_head(message);
  size_t middle = ((head < message.size ? head : 0) + message.size) / 2;
  size_t cut = place == FIRST_BYTE ? 1
               : place == HEAD     ? head ?: guess_head(message)
               : place == MIDDLE   ? middle
               : place == LETTER   ? find_letter(message, middle)
                                   : message.size - 1;
  return cut < message.size ? cut : 0;
}
