/*
 * Serves the commands and questions of protocol.def. Those for disks and breakpoints are in
 * faults.c.
 */
#include "network.h"

SERVE(run) {
  long next_wake = run_until(in.limit);
  report_unsynced();
  char text[17];
  snprintf(text, sizeof text, "%016lx", digest);
  SEND(done, .next_wake = next_wake, .steps = steps, .digest = text);
  if (trace) fflush(trace);
  flush_events();
}

SERVE(advance) { clock_page->now = in.time; }

SERVE(reseed) { schedule_random = in.seed; }

SERVE(bind) { bind_into_sandbox(in.source, in.target); }

SERVE(start) {
  report_boot(in.node);
  start_tree(in.id, in.node, in.argv, in.env, in.folder);
}

SERVE(input) {
  if (in.tree && in.tree->input >= 0) append(&in.tree->backlog, in.bytes.data, in.bytes.size);
}

SERVE(close_input) {
  if (!in.tree) return;
  close(in.tree->input);
  in.tree->input = -1;
  in.tree->backlog.size = 0;
}

SERVE(signal) {
  if (in.tree) signal_tree(in.tree, in.signal);
}

SERVE(signal_process) { signal_process(in.pid, in.signal); }

SERVE(pause) {
  if (in.tree) in.tree->is_paused = in.is_paused;
}

ANSWER(list_processes) {
  out->first_pid = in.tree ? in.tree->first_pid : 0;
  out->is_paused = in.tree && in.tree->is_paused;
  out->lines = list_processes(in.tree);
}

SERVE(release) { release_trees(); }

SERVE(set_offset) { set_clock_offset(in.node, in.offset); }

SERVE(set_drift) { set_clock_drift(in.node, in.rate); }

SERVE(set_strobe) { set_clock_strobe(in.node, in.offset, in.period); }

ANSWER(read_clock) { out->offset = measure_clock_offset(in.node); }

SERVE(create_jail) {
  create_jail(in.node,
              (JailSettings){in.hostname, in.image, in.user, in.group, in.has_init, in.memory,
                             in.has_open_input, in.has_terminal, in.is_read_only});
}

SERVE(join_network) { in.node->jail->network_node = in.owner; }

SERVE(redirect_port) {
  PortRedirect *redirect = resize(NULL, sizeof *redirect);
  *redirect = (PortRedirect){in.node->jail->redirects, in.from, in.to};
  in.node->jail->redirects = redirect;
}

SERVE(set_start_date) { wall_at_start = in.seconds * SECOND; }

SERVE(mount) { mount_into_jail(in.node, in.source, in.target); }

SERVE(write_file) { write_into_jail(in.node, in.path, in.mode, in.content); }

SERVE(cut_link) {
  Link *link = find_link(in.from, in.to);
  link->is_cut = in.is_on;
  link->dropped = 0;
}

SERVE(hold_link) {
  Link *link = find_link(in.from, in.to);
  if (link->is_held && !in.is_on) release_link(link);
  link->is_held = in.is_on;
  link->held = 0;
}

SERVE(delay_link) {
  Link *link = find_link(in.from, in.to);
  link->delay = in.delay;
  link->jitter = in.jitter;
  link->distribution = in.distribution;
}

SERVE(disturb_link) {
  find_link(in.from, in.to)->faults[in.kind] = (PacketFault){in.rate, in.extent};
}

ANSWER(count_packets) {
  const PacketFault *fault = &find_link(in.from, in.to)->faults[in.kind];
  out->packets = fault->packets;
  out->touched = fault->touched;
}

ANSWER(read_link) {
  const Link *link = find_link(in.from, in.to);
  out->is_cut = link->is_cut;
  out->dropped = link->dropped;
  out->held = link->held;
}

ANSWER(count_messages) {
  const Link *link = find_link(in.from, in.to);
  out->messages = link->messages;
  out->unprompted = link->unprompted;
}

ANSWER(echo) { out->round_trip = measure_round_trip(in.from, in.to, &out->answers); }

ANSWER(list_connections) { out->lines = list_connections(in.from, in.to, in.resets); }
