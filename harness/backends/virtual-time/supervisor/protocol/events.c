/* Writes the events and answers of protocol.def. */
#include "protocol/protocol.h"

#define MAX_WAITING_EVENTS (1 << 20) /* bytes */

/* Messages wait here until the end of `run`, so that schism wakes only once. */
static Bytes events;
/* What follows the line of the message that is being written. */
static Bytes contents;

static bool must_pause;

/* Ends `run_until` after the current turn, because schism has something to react to. */
void pause_after_turn(void) { must_pause = true; }

/* Returns whether a pause was asked for since the last call. */
bool take_pause(void) {
  bool was_asked = must_pause;
  must_pause = false;
  return was_asked;
}

bool has_many_events(void) { return events.size > MAX_WAITING_EVENTS; }

static void write_integer(long value) {
  char text[24];
  append(&events, text, sprintf(text, " %ld", value));
}

static void write_tree(const Tree *tree) { write_integer(tree->id); }

static void write_bytes(Bytes bytes) {
  write_integer(bytes.size);
  if (bytes.size > 0) append(&contents, bytes.data, bytes.size);
}

static void write_string(const char *text) { write_bytes((Bytes){(char *)text, strlen(text)}); }

static void begin_message(const char *name) {
  append(&events, name, strlen(name));
  write_integer(now());
}

static void end_message(void) {
  append(&events, "\n", 1);
  if (contents.size > 0) append(&events, contents.data, contents.size);
  contents.size = 0;
  /* A process tree that floods its log must not fill the supervisor's memory. */
  if (has_many_events()) pause_after_turn();
}

void discard_events(void) { events.size = 0; }

size_t measure_events(void) { return events.size; }

/* Sends the messages since `measure_events` has returned `start`. The earlier ones still wait. */
void flush_events_from(size_t start) {
  for (size_t sent = start; sent < events.size;) {
    ssize_t size = TEMP_FAILURE_RETRY(write(1, events.data + sent, events.size - sent));
    if (size < 0) fail("cannot write to schism");
    sent += size;
  }
  events.size = start;
}

void flush_events(void) { flush_events_from(0); }

#define FIELD(Type, codec, name) write_##codec(out.name);
#define COMMAND(name, arguments)
#define QUESTION(name, arguments, results)                                                         \
  void send_##name##_answer(struct name##_answer out) {                                            \
    begin_message(#name);                                                                          \
    results end_message();                                                                         \
  }
#define EVENT(name, fields)                                                                        \
  void send_##name##_event(struct name##_event out) {                                              \
    begin_message(#name);                                                                          \
    fields end_message();                                                                          \
  }
#include "protocol/protocol.def"
#undef FIELD
#undef COMMAND
#undef QUESTION
#undef EVENT
