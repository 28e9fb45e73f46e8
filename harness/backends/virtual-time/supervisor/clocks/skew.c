/*
 * The wall clock of each node: a fixed offset, a drift and a strobe add up. Monotonic clocks are
 * never skewed.
 */
#include "clocks/clocks.h"

/*
 * 2030-01-01T00:00:00Z, unless schism sets another date. It should be in the future, so that the
 * files of the host look older than the run.
 */
static long wall_at_start = 1893456000 * SECOND;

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

SERVE(set_start_date) { wall_at_start = in.seconds * SECOND; }

SERVE(set_offset) {
  in.node->skew.offset = in.offset;
  wake_sleepers(in.node);
}

SERVE(set_drift) {
  in.node->skew.drift_rate = in.rate;
  in.node->skew.drift_start = now();
  wake_sleepers(in.node);
}

SERVE(set_strobe) {
  in.node->skew.strobe_offset = in.offset;
  in.node->skew.strobe_period = in.period;
  wake_sleepers(in.node);
}

/* Tells how far the node's wall clock is ahead, by the code with which its processes read it. */
ANSWER(read_clock) {
  select_node_clock(in.node);
  out->offset = clock_base(clock_page, CLOCK_REALTIME) - wall_at_start;
}
