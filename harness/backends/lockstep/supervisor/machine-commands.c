/*
 * The commands for machines and links, in the format of commands.c.
 *
 *   machine NODE USER GROUP   strings: its host name, and the folder of its image or nothing
 *   mount NODE                strings: a path of the host, and its path on the machine
 *   file NODE MODE            a string with the path on the machine, followed by the content
 *   renew-ipc NODE            later jobs see none of its System V objects
 *   cut FROM TO IS_CUT
 *   hold FROM TO IS_HELD
 *   delay FROM TO DELAY       the text "JITTER DISTRIBUTION" as a string
 *   kill PID SIGNAL           to one process
 *
 * Questions:
 *   processes JOB             the first process and IS_PAUSED, with a list of all processes
 *   read-cut FROM TO          IS_CUT, and the packets that were dropped
 *   read-hold FROM TO         IS_HELD, and the packets that were held
 *   echo FROM TO              the time of a round trip, or -1
 *   connections FROM TO RESET a list of the connections that FROM has opened
 */
#include "machines.h"

static void cut(Link *link, bool is_cut) {
  link->is_cut = is_cut;
  link->dropped = 0;
}

static void hold(Link *link, bool is_held) {
  if (link->is_held && !is_held) release_link(link);
  link->is_held = is_held;
  link->held = 0;
}

static void delay(Link *link, long mean, const char *shape) {
  link->delay = mean;
  if (sscanf(shape, "%ld %u", &link->jitter, &link->distribution) != 2) fail("malformed delay");
}

static Bytes skip_string(Bytes bytes) {
  size_t size = strlen(bytes.data) + 1;
  return (Bytes){bytes.data + size, bytes.size - size};
}

static bool execute_link_command(const char *name, Node *from, Node *to, long c, Bytes bytes) {
  Link *link = find_link(from, to);
  if (!strcmp(name, "cut")) cut(link, c);
  else if (!strcmp(name, "hold")) hold(link, c);
  else if (!strcmp(name, "delay")) delay(link, c, bytes.data);
  else if (!strcmp(name, "read-cut")) send_answer(link->is_cut, link->dropped);
  else if (!strcmp(name, "read-hold")) send_answer(link->is_held, link->held);
  else if (!strcmp(name, "echo")) send_answer(measure_round_trip(from, to), 0);
  else if (!strcmp(name, "connections")) list_connections(from, to, c);
  else return false;
  return true;
}

/* Returns false if the command is unknown. */
bool execute_machine_command(const char *name, long a, long b, long c, Bytes bytes) {
  const char *text = bytes.data;
  if (!strcmp(name, "machine")) create_machine(find_node(a), text, skip_string(bytes).data, b, c);
  else if (!strcmp(name, "mount")) mount_into_machine(find_node(a), text, skip_string(bytes).data);
  else if (!strcmp(name, "file")) write_into_machine(find_node(a), text, b, skip_string(bytes));
  else if (!strcmp(name, "renew-ipc")) renew_ipc(find_node(a));
  else if (!strcmp(name, "kill")) signal_process(a, b);
  else if (!strcmp(name, "processes")) list_processes(find_job(a));
  else return execute_link_command(name, find_node(a), find_node(b), c, bytes);
  return true;
}
