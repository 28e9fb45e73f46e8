/*
 * The files of /proc that show the host's load, mounts or random numbers. The supervisor answers
 * reads of them with fixed texts.
 */
#include "calls/calls.h"
#include "faults/faults.h"
#include "network/network.h"
#include <fnmatch.h>

#define RESIDENT_PAGES (RESIDENT_KB / 4)
#define MAX_TEXT (1 << 20)

/* Prints the replacement of a file. `real` is the kernel's text. */
typedef void Printer(FILE *out, const char *real, Thread *reader);

#define PRINTER(name)                                                                              \
  static void name(FILE *out, __attribute__((unused)) const char *real,                            \
                   __attribute__((unused)) Thread *reader)

PRINTER(print_meminfo) {
  fprintf(out, "MemTotal: %ld kB\nMemFree: %ld kB\nMemAvailable: %ld kB\n", MEMORY_KB, FREE_KB,
          FREE_KB);
  const char *unused[] = {"Buffers",  "Cached", "SwapCached", "Active", "Inactive",    "SwapTotal",
                          "SwapFree", "Dirty",  "Shmem",      "Slab",   "SReclaimable"};
  for (size_t i = 0; i < LENGTH(unused); i++) fprintf(out, "%s: 0 kB\n", unused[i]);
  fputs("HugePages_Total: 0\nHugePages_Free: 0\nHugepagesize: 2048 kB\n", out);
}

PRINTER(print_cpuinfo) {
  for (int i = 0; i < PROCESSORS; i++) {
    fprintf(out, "processor\t: %d\n", i);
    print_model(out, real);
    fprintf(out, "model name\t: virtual\ncpu MHz\t\t: 1000.000\nphysical id\t: 0\n");
    fprintf(out, "siblings\t: %1$d\ncore id\t\t: %2$d\ncpu cores\t: %1$d\n\n", PROCESSORS, i);
  }
}

PRINTER(print_system_stat) {
  fputs("cpu  0 0 0 0 0 0 0 0 0 0\n", out);
  for (int i = 0; i < PROCESSORS; i++) fprintf(out, "cpu%d 0 0 0 0 0 0 0 0 0 0\n", i);
  fprintf(out, "intr 0\nctxt 0\nbtime %ld\n", (clock_page->wall_base - UPTIME_AT_START) / SECOND);
}

PRINTER(print_uptime) { fprintf(out, "%ld.00 0.00\n", (UPTIME_AT_START + now()) / SECOND); }

PRINTER(print_uuid) {
  uint64_t *state = &reader->process->tree->random;
  uint64_t a = next_random(state), b = next_random(state);
  fprintf(out, "%08lx-%04lx-4%03lx-8%03lx-%012lx\n", a >> 32, a >> 16 & 0xffff, a & 0xfff,
          b >> 48 & 0xfff, b & 0xffffffffffff);
}

/*
 * Keeps the IDs, the name and the stack's address, and replaces the state and all counters
 * (proc_pid_stat(5)).
 */
PRINTER(print_process_stat) {
  const char *name_end = strrchr(real, ')');
  if (!name_end) return;
  char state = 0;
  int parent = 0, group = 0, session = 0;
  sscanf(name_end, ") %c %d %d %d", &state, &parent, &group, &session);
  fprintf(out, "%.*s) %c %d %d %d", (int)(name_end - real), real, state == 'Z' ? 'Z' : 'S', parent,
          group, session);
  const Thread *owner = find_inner_thread(reader, atoi(real));
  const char *field = name_end;
  for (int number = 3; (field = strchr(field + 1, ' ')); number++) {
    bool is_stable = number == 18 || number == 20 || (number >= 25 && number <= 28);
    long fixed = number == 24            ? RESIDENT_PAGES
                 : number == 14 && owner ? owner->process->used / TICK
                                         : 0;
    if (is_stable) fprintf(out, " %llu", strtoull(field, NULL, 10));
    else if (number > 6) fprintf(out, " %ld", fixed);
  }
  fputc('\n', out);
}

PRINTER(print_process_status) {
  const char *kept[] = {"Name:",    "Umask:",  "Tgid:",   "Pid:",    "PPid:",
                        "Threads:", "SigBlk:", "SigIgn:", "SigCgt:", "NoNewPrivs:"};
  for (size_t i = 0; i < LENGTH(kept); i++) copy_line(out, real, kept[i]);
  fprintf(out, "State:\t%s\nTracerPid:\t0\n",
          strstr(real, "State:\tZ") ? "Z (zombie)" : "S (sleeping)");
  const Thread *owner = find_inner_thread(reader, find_field(real, "Pid:", 10));
  Identity identity = owner ? owner->identity : (Identity){0};
  const char *format = "%1$s:\t%2$u\t%3$u\t%4$u\t%3$u\n";
  fprintf(out, format, "Uid", identity.user.real, identity.user.effective, identity.user.saved);
  fprintf(out, format, "Gid", identity.group.real, identity.group.effective, identity.group.saved);
  fputs("Groups:\t", out);
  for (int i = 0; i < identity.group_count; i++) fprintf(out, "%u ", identity.groups[i]);
  fprintf(out, "\nVmPeak:\t%1$ld kB\nVmSize:\t%1$ld kB\nVmHWM:\t%1$ld kB\nVmRSS:\t%1$ld kB\n",
          RESIDENT_KB);
  fprintf(out, "Cpus_allowed:\t%lx\nCpus_allowed_list:\t0-%d\n", ALL_PROCESSORS, PROCESSORS - 1);
  fputs("Mems_allowed:\t1\nvoluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0\n", out);
}

typedef struct {
  char text[96];
} SocketRow;

/* Reads a line of /proc/net/tcp or udp. Returns false if the socket is the supervisor's own. */
static bool read_socket_row(const Node *node, const char *line, SocketRow *row) {
  char own[33], other[33];
  unsigned port, other_port, state;
  if (sscanf(line, "%*d: %32[0-9A-F]:%x %32[0-9A-F]:%x %x", own, &port, other, &other_port,
             &state) != 5)
    return false;
  uint32_t host = ntohl(strtoul(own + later(0, strlen(own) - 8), NULL, 16));
  if (node->jail && (port >= CLOSED_PORT || find_other_node(node, host))) return false;
  if (node->jail && other_port == RELAY_PORT) other_port = find_server_port(node, port);
  sprintf(row->text, "%s:%04X %s:%04X %02X", own, port, other, other_port, state);
  return true;
}

/* Keeps the addresses and the states. The kernel's order follows a random hash. */
PRINTER(print_sockets) {
  Bytes rows = {0};
  SocketRow row;
  copy_line(out, real, "");
  for (const char *line = real; (line = strchr(line, '\n')); line++)
    if (read_socket_row(find_network_node(reader->process), line + 1, &row))
      append(&rows, &row, sizeof row);
  size_t count = rows.size / sizeof row;
  if (count > 0) qsort(rows.data, count, sizeof row, (__compar_fn_t)strcmp);
  for (size_t i = 0; i < count; i++)
    fprintf(out, "%4zu: %s 00000000:00000000 00:00000000 00000000     0        0 0 1 0\n", i,
            rows.data + i * sizeof row);
  free(rows.data);
}

/* Keeps the two lines of titles, and the names of the interfaces. */
PRINTER(print_interfaces) {
  for (const char *line = real, *end; (end = strchr(line, '\n')); line = end + 1) {
    const char *colon = memchr(line, ':', end - line);
    fwrite(line, 1, (colon ?: end) + 1 - line, out);
    if (colon) fputs(" 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n", out);
  }
}

/* Storage engines trust their unsynced writes while this ID stays the same. Some read only its
 * start. */
PRINTER(print_boot_id) {
  unsigned boot = find_disk(reader->process->tree->node)->power_failures;
  fprintf(out, "%08x-0000-4000-8000-%012x\n", boot, boot);
}

PRINTER(print_unchanged) { fputs(real, out); }

/* The first pattern that matches counts. */
static const struct {
  const char *pattern, *text;
  Printer *print;
} replacements[] = {
    {"/meminfo", .print = print_meminfo},
    {"/cpuinfo", .print = print_cpuinfo},
    {"/stat", .print = print_system_stat},
    {"/uptime", .print = print_uptime},
    {"/loadavg", .text = "0.00 0.00 0.00 1/100 100\n"},
    {"/sys/kernel/random/uuid", .print = print_uuid},
    {"/sys/kernel/random/boot_id", .print = print_boot_id},
    {"/[0-9]*/stat", .print = print_process_stat},
    {"/[0-9]*/status", .print = print_process_status},
    {"/[0-9]*/statm", .text = "8192 8192 0 0 0 0 0\n"},
    {"/[0-9]*/schedstat", .text = "0 0 0\n"},
    {"/[0-9]*/mounts", .text = "sandbox / tmpfs rw 0 0\n"},
    {"/[0-9]*/mountinfo", .text = "1 1 0:1 / / rw - tmpfs sandbox rw\n"},
    {"/[0-9]*/cgroup", .text = "0::/\n"},
    {"/[0-9]*/smaps*", .text = SMAPS_TEXT},
    {"/[0-9]*/io", .text = "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\n"
                           "cancelled_write_bytes: 0\n"},
    {"/[0-9]*/net/[tu][cd]p", .print = print_sockets},
    {"/[0-9]*/net/[tu][cd]p6", .print = print_sockets},
    {"/[0-9]*/net/dev", .print = print_interfaces},
    {"/[0-9]*/net/route", .print = print_unchanged},
    {"/[0-9]*/net/*", .text = ""},
    {"/cgroups", .text = ""},
    {"/diskstats", .text = ""},
    {"/vmstat", .text = ""},
    {"/pressure/*", .text = ""},
};

static void answer_with_text(Thread *thread, int copy, const char *text, size_t length) {
  bool has_offset = find_position(thread) != -1;
  size_t offset = has_offset ? find_position(thread) : lseek(copy, 0, SEEK_CUR);
  if (offset >= length || measure_buffers(thread) == 0) return answer(thread, 0);
  size_t size = fill_buffers(thread, 0, text + offset, length - offset);
  if (!has_offset) lseek(copy, offset + size, SEEK_SET);
  answer(thread, size > 0 ? (long)size : -EFAULT);
}

/* Completes a read if the descriptor is one of the replaced files. Returns whether it is. */
bool read_proc_file(Thread *thread, int copy) {
  if (!is_in_proc(copy)) return false;
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", copy);
  const char *name = readlink(link, path, sizeof path - 1) > 0 ? strstr(path, "/proc/") : NULL;
  if (!name) return false;
  name += strlen("/proc");

  for (size_t i = 0; i < LENGTH(replacements); i++) {
    if (fnmatch(replacements[i].pattern, name, 0)) continue;
    static char real[MAX_TEXT], text[MAX_TEXT];
    FILE *out = fmemopen(text, sizeof text, "w");
    if (replacements[i].text) fputs(replacements[i].text, out);
    else {
      read_text(real, sizeof real, "%s", link);
      replacements[i].print(out, real, thread);
    }
    size_t length = ftell(out);
    fclose(out);
    answer_with_text(thread, copy, text, length);
    return true;
  }
  return false;
}
