/*
 * Chooses how a packet arrives on a link that slices. TCP keeps the order of the bytes, but not the
 * boundaries between the writes, so a correct program never notices.
 */
#include "network/network.h"

#define SLICE_GAP (2 * MILLISECOND)

/* The values in between are those of `MessagePlace`, plus one. */
typedef enum { NO_SLICING, JOINED = 1 + PLACE_COUNT, EVERYWHERE, IN_TURN } Slicing;

/* Each kind of message counts its own turns, so none keeps getting the same. Few share a counter.
 */
static uint8_t turns[4096];

/* The first turn is EVERYWHERE, because a message may come only once. */
static Slicing take_turn_of(Bytes packet) {
  Words words = find_words(packet.data, packet.size);
  uint8_t *turn = &turns[hash(1, words.text, strlen(words.text)) % LENGTH(turns)];
  for (;;) {
    Slicing slicing = EVERYWHERE - *turn;
    *turn = (*turn + 1) % EVERYWHERE;
    if (slicing >= JOINED || find_cut(packet, slicing - 1)) return slicing;
  }
}

Slices plan_slices(Link *link, Bytes packet) {
  if (link->slicing == NO_SLICING) return (Slices){0};
  Slicing slicing = link->slicing == IN_TURN ? take_turn_of(packet) : link->slicing;
  Slices slices = {.waits = slicing == JOINED, .is_quick = link->slices_quickly};
  for (MessagePlace place = 0; place < PLACE_COUNT; place++)
    if (slicing == EVERYWHERE || slicing == place + 1) slices.cuts[place] = find_cut(packet, place);
  bool is_changed = slices.waits || find_slice_end(&slices, 0, packet.size) < packet.size;
  link->sliced += is_changed && !slices.is_quick;
  return slices;
}

/* The gaps count from when the packet was due, so a busy connection builds up no backlog. */
long schedule_slice(Slices *slices, long due) {
  slices->steps = steps;
  return slices->is_quick ? now() + MICROSECOND : due + SLICE_GAP;
}

/* A quick slice waits until no thread takes a step any more, and for one gap at most. */
bool is_slice_early(const Slices *slices, long sent_at) {
  return slices->is_quick && slices->steps != steps && now() < sent_at + SLICE_GAP;
}

size_t find_slice_end(const Slices *slices, size_t start, size_t size) {
  for (size_t i = 0; i < PLACE_COUNT; i++)
    if (start < slices->cuts[i] && slices->cuts[i] < size) size = slices->cuts[i];
  return size;
}

SERVE(slice_link) {
  Link *link = find_link(in.from, in.to);
  link->slicing = in.slicing;
  link->slices_quickly = in.is_quick;
  if (in.slicing == NO_SLICING || in.is_quick) return;
  link->sliced = 0;
  memset(turns, 0, sizeof turns);
}

ANSWER(count_sliced) { out->count = find_link(in.from, in.to)->sliced; }
