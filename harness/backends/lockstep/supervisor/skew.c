/*
 * The wall clock of each node: a fixed offset, a drift and a strobe add up. Monotonic clocks are
 * never skewed.
 */
#include "supervisor.h"

/*
 * 2030-01-01T00:00:00Z, unless schism sets another date. It should be in the future, so that the
 * files of the host look older than the run.
 */
long wall_at_start = 1893456000 * SECOND;

/* Makes the shared page show this node's clock. A strobe flips only between turns. */
void select_node_clock(const Node *node) {
  const Skew *skew = &node->skew;
  bool is_lit = skew->strobe_period > 0 && now() / skew->strobe_period % 2 == 0;
  clock_page->wall_base = wall_at_start + skew->offset + (is_lit ? skew->strobe_offset : 0);
  clock_page->drift_rate = skew->drift_rate;
  clock_page->drift_start = skew->drift_start;
}

/* A thread may wait for a time on the wall clock. Its handler computes the deadline again. */
static void wake_sleepers(const Node *node) {
  FOR_EACH(Thread, thread, threads)
    if (thread->process->tree->node == node && thread->deadline != NEVER) wake(thread);
}

void set_clock_offset(Node *node, long offset) {
  node->skew.offset = offset;
  wake_sleepers(node);
}

void set_clock_drift(Node *node, long rate) {
  node->skew.drift_rate = rate;
  node->skew.drift_start = now();
  wake_sleepers(node);
}

void set_clock_strobe(Node *node, long offset, long period) {
  node->skew.strobe_offset = offset;
  node->skew.strobe_period = period;
  wake_sleepers(node);
}

/* Returns how far the node's wall clock is ahead, by the code with which its processes read it. */
long measure_clock_offset(const Node *node) {
  select_node_clock(node);
  return clock_base(clock_page, CLOCK_REALTIME) - wall_at_start;
}
