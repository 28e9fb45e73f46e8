/* The directed links between jails: how long a packet takes, and whether it gets through. */
#include "jails.h"

/* As between the machines of one data center. */
#define MIN_LATENCY (50 * MICROSECOND)
#define MAX_LATENCY (250 * MICROSECOND)

Link *find_link(const Node *from, const Node *to) {
  static Link links[MAX_NODES][MAX_NODES];
  return &links[from - nodes][to - nodes];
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

long draw_latency(const Link *link) {
  long usual = MIN_LATENCY + next_random(&schedule_random) % (MAX_LATENCY - MIN_LATENCY);
  long delay = link->delay ? link->delay + link->jitter * draw_jitter(link->distribution) : 0;
  return usual + (delay > 0 ? delay : 0);
}

/* Returns whether a packet gets through now, and counts it if it does not. */
bool admit_packet(Link *link) {
  if (link->is_cut) link->dropped++;
  else if (link->is_held) link->held++;
  return !link->is_cut && !link->is_held;
}

/* Sends a packet there and back. Returns how long that takes, or -1 if a link stops it. */
long measure_round_trip(const Node *from, const Node *to) {
  Link *there = find_link(from, to), *back = find_link(to, from);
  if (!admit_packet(there) || !admit_packet(back)) return -1;
  long first_half = draw_latency(there);
  return first_half + draw_latency(back);
}
