/* The directed links between jails: how long a packet takes, and whether it gets through. */
#include "network/network.h"

/* As between the machines of one data center. */
#define MIN_LATENCY (50 * MICROSECOND)
#define MAX_LATENCY (250 * MICROSECOND)
/* A message that follows a receipt sooner than this probably answers it. */
#define PROMPT (5 * MILLISECOND)
#define MILLION 1000000

Link *find_link(const Node *from, const Node *to) {
  /* Each restore of a snapshot reads all variables, and the whole table would have 12 MB. */
  static Link *rows[MAX_NODES];
  Link **row = &rows[from - nodes];
  if (!*row) *row = memset(resize(NULL, MAX_NODES * sizeof(Link)), 0, MAX_NODES * sizeof(Link));
  return &(*row)[to - nodes];
}

static long last_receipts[MAX_NODES];

void note_receipt(const Node *node) { last_receipts[node - nodes] = now(); }

/* Counts what a node sends over an open link. schism infers the leader from these counts. */
void count_message(const Node *from, const Node *to) {
  Link *link = find_link(from, to);
  if (link->is_cut || link->is_held) return;
  link->messages++;
  link->unprompted += now() - last_receipts[from - nodes] > PROMPT;
}

static double draw_fraction(void) { return ((next_random(&schedule_random) >> 11) + 1) * 0x1p-53; }

/* Draws a factor with mean 0. The formulas avoid libm, whose results depend on the host. */
static double draw_jitter(Distribution distribution) {
  if (distribution == UNIFORM) return 2 * draw_fraction() - 1;
  if (distribution == NORMAL) {
    double sum = 0;
    for (int i = 0; i < 12; i++) sum += draw_fraction();
    return sum - 6;
  }
  /* The inverse of the largest of three fractions has a Pareto distribution with shape 3. */
  double largest = 0;
  for (int i = 0; i < 3; i++) {
    double fraction = draw_fraction();
    if (fraction > largest) largest = fraction;
  }
  return 1 / largest - 1.5;
}

/* Returns whether a fault hits the next packet. `burst` is how many it hits in a row. */
static bool hits(PacketFault *fault, long burst) {
  if (!fault->rate) return false;
  /* Between bursts, the chance is such that the share of all packets is the rate. */
  long others = burst * (MILLION - fault->rate) + fault->rate;
  if (fault->left == 0 && (long)(next_random(&schedule_random) % others) < fault->rate)
    fault->left = burst;
  bool is_hit = fault->left > 0;
  fault->left -= is_hit;
  fault->packets++;
  fault->touched += is_hit;
  return is_hit;
}

long draw_latency(Link *link) {
  long usual = MIN_LATENCY + next_random(&schedule_random) % (MAX_LATENCY - MIN_LATENCY);
  long delay = link->delay ? link->delay + link->jitter * draw_jitter(link->distribution) : 0;
  link->delayed += link->delay > 0;
  PacketFault *reordering = &link->faults[REORDERING];
  return usual + later(0, delay) + (hits(reordering, 1) ? reordering->extent : 0);
}

/* Returns whether a packet gets through now, and counts it if it does not. */
bool admit_packet(Link *link) {
  if (link->is_cut) link->dropped++;
  else if (link->is_held) link->held++;
  else return !hits(&link->faults[LOSS], later(1, link->faults[LOSS].extent));
  return false;
}

/* Returns how often the next packet travels over the link. */
int count_copies(Link *link) { return 1 + hits(&link->faults[DUPLICATION], 1); }

/*
 * Sends a packet there and back. Returns how long that takes, or -1 if a link stops it, and sets
 * how often the answer arrives.
 */
long measure_round_trip(const Node *from, const Node *to, long *answers) {
  Link *there = find_link(from, to), *back = find_link(to, from);
  *answers = 0;
  if (!admit_packet(there) || !admit_packet(back)) return -1;
  for (int requests = count_copies(there); requests > 0; requests--) *answers += count_copies(back);
  long first_half = draw_latency(there);
  return first_half + draw_latency(back);
}

SERVE(cut_link) {
  Link *link = find_link(in.from, in.to);
  link->is_cut = in.is_on;
  link->dropped = link->echoes[CUTTING] = 0;
}

SERVE(hold_link) {
  Link *link = find_link(in.from, in.to);
  if (link->is_held && !in.is_on) release_link(link);
  link->is_held = in.is_on;
  link->held = link->echoes[HOLDING] = 0;
}

SERVE(delay_link) {
  Link *link = find_link(in.from, in.to);
  link->delay = in.delay;
  link->jitter = in.jitter;
  link->distribution = in.distribution;
  link->delayed = link->echoes[DELAYING] = 0;
}

SERVE(disturb_link) {
  Link *link = find_link(in.from, in.to);
  link->faults[in.kind] = (PacketFault){in.rate, in.extent};
  link->echoes[in.kind] = 0;
}

static long count_touched(const Link *link, LinkFaultKind kind) {
  if (kind == DELAYING) return link->delayed;
  if (kind == HOLDING) return link->held;
  return kind == CUTTING ? link->dropped : link->faults[kind].touched;
}

ANSWER(count_affected) {
  const Link *link = find_link(in.from, in.to);
  out->packets = count_touched(link, in.kind) - link->echoes[in.kind];
}

ANSWER(count_packets) {
  const PacketFault *fault = &find_link(in.from, in.to)->faults[in.kind];
  out->packets = fault->packets;
  out->touched = fault->touched;
}

ANSWER(read_link) {
  const Link *link = find_link(in.from, in.to);
  out->is_cut = link->is_cut;
  out->dropped = link->dropped - link->echoes[CUTTING];
  out->held = link->held;
}

ANSWER(count_messages) {
  const Link *link = find_link(in.from, in.to);
  out->messages = link->messages;
  out->unprompted = link->unprompted;
}

/* Subtracts or adds what the faults have touched so far, both ways. */
static void tally_echoes(const Node *from, const Node *to, long sign) {
  Link *there = find_link(from, to), *back = find_link(to, from);
  for (LinkFaultKind kind = 0; kind < LINK_FAULT_KINDS; kind++) {
    there->echoes[kind] += sign * count_touched(there, kind);
    back->echoes[kind] += sign * count_touched(back, kind);
  }
}

ANSWER(echo) {
  tally_echoes(in.from, in.to, -1);
  out->round_trip = measure_round_trip(in.from, in.to, &out->answers);
  tally_echoes(in.from, in.to, 1);
}
