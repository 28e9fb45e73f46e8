/*
 * Tells requests from answers on the connections between jails, and acts on a chosen one.
 *
 * All that the opener of a connection sends is a request, and the next packet from the other side
 * is its answer. If that side sends again after a pause, this is a request too, such as a
 * notification or a message of a stream. A message of several packets is one request, and its first
 * packet names it (messages.c).
 */
#include "network/network.h"

#define MAX_TRAPS 16
/* So many bytes of a request tell its protocol and its name, and whether it only reads. */
#define RECORDED_SIZE 2000

typedef struct {
  long id; /* 0 if the slot is free */
  bool from[MAX_NODES], to[MAX_NODES];
  char prefix[MAX_KIND];
  long left; /* requests until the chosen one */
  bool is_for_answer;
  TrapAction action;
  /* The chosen request, once it has come. */
  const Node *sender, *receiver;
  char kind[MAX_KIND];
  char start[RECORDED_SIZE];
  size_t start_size;
  long connection;
} Trap;

static Trap traps[MAX_TRAPS];
static bool is_recording;
static long requests, dialogue_count;

SERVE(record_requests) { is_recording = true; }

static Trap *find_trap(long id) {
  for (Trap *trap = traps; trap < traps + MAX_TRAPS; trap++)
    if (trap->id == id) return trap;
  return NULL;
}

static void mark_nodes(bool marks[MAX_NODES], Bytes indexes) {
  for (size_t i = 0; i < indexes.size; i++) marks[(uint8_t)indexes.data[i]] = true;
}

SERVE(set_trap) {
  Trap *trap = find_trap(0);
  if (!trap) fail("more than %d faults wait for a request", MAX_TRAPS);
  *trap =
      (Trap){.id = in.id, .left = in.nth, .is_for_answer = in.is_for_answer, .action = in.action};
  snprintf(trap->prefix, sizeof trap->prefix, "%s", in.prefix);
  mark_nodes(trap->from, in.from);
  mark_nodes(trap->to, in.to);
}

SERVE(clear_trap) {
  Trap *trap = find_trap(in.id);
  if (trap) trap->id = 0;
}

bool is_trap_set(long id) { return id && find_trap(id); }

/* schism may add to the fault, as by a kill, before any thread runs again. */
static void spring(Trap *trap, Fate *fate, Bytes packet) {
  SEND(trapped, .id = trap->id, .from = trap->sender - nodes, .to = trap->receiver - nodes,
       .words = trap->kind, .start = {trap->start, trap->start_size}, .packet = packet);
  pause_after_turn();
  trap->connection = 0;
  fate->is_lost |= trap->action == LOSE_PACKET;
  if (trap->action == HOLD_PACKET) fate->holder = trap->id;
}

static Fate note_answer(Dialogue *dialogue, Bytes packet) {
  Fate fate = {0};
  if (is_recording)
    SEND(answer, .number = dialogue->open, .words = find_words(packet.data, packet.size).text);
  dialogue->open = 0;
  for (Trap *trap = traps; trap < traps + MAX_TRAPS; trap++)
    if (trap->id && trap->connection == dialogue->number) spring(trap, &fate, packet);
  return fate;
}

static bool begins_with(const char *text, const char *prefix) {
  return !strncmp(text, prefix, strlen(prefix));
}

/* A later part of a message is no request. But a trap that only its words fit can act there. */
static Fate note_request(Dialogue *dialogue, const Node *from, const Node *to, const char *kind,
                         Bytes packet, bool is_part) {
  Fate fate = {.is_part = is_part};
  requests += !is_part;
  if (!is_part) strcpy(dialogue->kind, kind);
  if (is_recording && !is_part)
    SEND(request, .number = requests, .connection = dialogue->number, .from = from - nodes,
         .to = to - nodes, .words = kind,
         .start = {packet.data, earlier(packet.size, RECORDED_SIZE)});
  for (Trap *trap = traps; trap < traps + MAX_TRAPS; trap++) {
    if (!trap->id || !trap->from[from - nodes] || !trap->to[to - nodes]) continue;
    if (is_part && begins_with(dialogue->kind, trap->prefix)) continue;
    if (!begins_with(kind, trap->prefix) || --trap->left != 0) continue;
    trap->sender = from;
    trap->receiver = to;
    strcpy(trap->kind, kind);
    trap->start_size = earlier(packet.size, RECORDED_SIZE);
    memcpy(trap->start, packet.data, trap->start_size);
    if (trap->is_for_answer) trap->connection = dialogue->number;
    else spring(trap, &fate, packet);
  }
  return fate;
}

/* Decides what happens to data that a node has just sent. */
Fate note_packet(Dialogue *dialogue, bool is_from_opener, const Node *from, const Node *to,
                 const char *data, size_t size) {
  Bytes packet = {(char *)data, size};
  dialogue->number = dialogue->number ?: ++dialogue_count;
  Frame *frame = &dialogue->frames[!is_from_opener];
  /* The head of an answer may announce a body that never comes, as for HEAD. */
  if (!is_from_opener && dialogue->open) *frame = (Frame){0};
  bool is_part = continues_message(frame, packet);
  if (!is_from_opener) {
    bool follows_closely = dialogue->last_reply && now() - dialogue->last_reply < MIN_PAUSE;
    dialogue->last_reply = now();
    bool asks_for_body = size > 12 && !memcmp(data, "HTTP/1.1 100", 12);
    if (asks_for_body && is_within_message(dialogue->frames)) return (Fate){0};
    if (dialogue->open) return note_answer(dialogue, packet);
    /* The chunks of an answer may be the messages of a stream. */
    if (follows_closely || (is_part && !frame->is_chunked)) return (Fate){.is_part = is_part};
  }
  is_part &= is_from_opener && dialogue->open;
  /* A short request such as COMMIT means something only together with the one before it. */
  Words words = find_words(data, size), *previous = &dialogue->previous[is_from_opener];
  char kind[MAX_KIND];
  if (words.count > 1 || !previous->text[0]) strcpy(kind, words.text);
  else snprintf(kind, sizeof kind, "%s after %s", words.text, previous->text);
  if (!is_part && (words.count > 0 || previous->count == 0)) *previous = words;
  Fate fate = note_request(dialogue, from, to, kind, packet, is_part);
  if (is_from_opener && !is_part) dialogue->open = requests;
  return fate;
}
