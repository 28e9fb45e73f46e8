/*
 * The files of /proc that show the host's load, mounts or random numbers. The supervisor answers
 * reads of them with fixed texts.
 */
#include "supervisor.h"
#include <fnmatch.h>
#include <limits.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#define RESIDENT_PAGES 8192

/* Prints the replacement of a file. `real` is the kernel's text. */
typedef void Printer(FILE *out, const char *real, Thread *reader);

#define PRINTER(name)                                                                              \
  static void name(FILE *out, __attribute__((unused)) const char *real,                            \
                   __attribute__((unused)) Thread *reader)

PRINTER(print_meminfo) {
  fprintf(out, "MemTotal: %ld kB\nMemFree: %ld kB\nMemAvailable: %ld kB\n", MEMORY_KB, FREE_KB,
          FREE_KB);
  fputs("Buffers: 0 kB\nCached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n", out);
}

PRINTER(print_cpuinfo) {
  for (int i = 0; i < PROCESSORS; i++)
    fprintf(out, "processor\t: %d\nmodel name\t: virtual\ncpu MHz\t\t: 1000.000\n\n", i);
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
  const char *field = name_end;
  for (int number = 3; (field = strchr(field + 1, ' ')); number++) {
    bool is_stable = number == 18 || number == 20 || (number >= 25 && number <= 28);
    if (is_stable) fprintf(out, " %llu", strtoull(field, NULL, 10));
    else if (number > 6) fprintf(out, " %d", number == 24 ? RESIDENT_PAGES : 0);
  }
  fputc('\n', out);
}

PRINTER(print_process_status) {
  const char *kept[] = {"Name:", "Tgid:", "Pid:", "PPid:", "Uid:", "Gid:", "Threads:"};
  for (const char *line = real, *end; (end = strchr(line, '\n')); line = end + 1)
    for (size_t i = 0; i < LENGTH(kept); i++)
      if (!strncmp(line, kept[i], strlen(kept[i]))) fwrite(line, 1, end + 1 - line, out);
  fprintf(out, "State:\t%s\n", strstr(real, "State:\tZ") ? "Z (zombie)" : "S (sleeping)");
  fprintf(out, "VmSize:\t%1$d kB\nVmRSS:\t%1$d kB\n", RESIDENT_PAGES * 4);
}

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
    {"/sys/kernel/random/boot_id", .text = "00000000-0000-4000-8000-000000000000\n"},
    {"/[0-9]*/stat", .print = print_process_stat},
    {"/[0-9]*/status", .print = print_process_status},
    {"/[0-9]*/statm", .text = "8192 8192 0 0 0 0 0\n"},
    {"/[0-9]*/schedstat", .text = "0 0 0\n"},
    {"/[0-9]*/mounts", .text = "sandbox / tmpfs rw 0 0\n"},
    {"/[0-9]*/mountinfo", .text = "1 1 0:1 / / rw - tmpfs sandbox rw\n"},
    {"/[0-9]*/cgroup", .text = ""},
    {"/[0-9]*/smaps*", .text = ""},
    {"/[0-9]*/io", .text = ""},
    {"/[0-9]*/net/*", .text = ""},
    {"/cgroups", .text = ""},
    {"/diskstats", .text = ""},
    {"/vmstat", .text = ""},
    {"/pressure/*", .text = ""},
};

static void answer_with_text(Thread *thread, int copy, const char *text, size_t length) {
  long call = thread->registers.orig_rax;
  bool has_offset = call == SYS_pread64 || call == SYS_preadv;
  size_t offset = has_offset ? argument(thread, 3) : lseek(copy, 0, SEEK_CUR);
  if (offset >= length || measure_buffers(thread) == 0) return answer(thread, 0);
  size_t size = fill_buffers(thread, 0, text + offset, length - offset);
  if (!has_offset) lseek(copy, offset + size, SEEK_SET);
  answer(thread, size > 0 ? (long)size : -EFAULT);
}

/* Completes a read if the descriptor is one of the replaced files. Returns whether it is. */
bool read_proc_file(Thread *thread, int copy) {
  struct statfs system;
  if (fstatfs(copy, &system) || system.f_type != PROC_SUPER_MAGIC) return false;
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", copy);
  const char *name = readlink(link, path, sizeof path - 1) > 0 ? strstr(path, "/proc/") : NULL;
  if (!name) return false;
  name += strlen("/proc");

  for (size_t i = 0; i < LENGTH(replacements); i++) {
    if (fnmatch(replacements[i].pattern, name, 0)) continue;
    char real[4096], text[4096];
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
