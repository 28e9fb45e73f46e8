/* Keeps the first reason why a state cannot be saved, with the node and the program behind it. */
#include "snapshot/snapshot.h"
#include <stdarg.h>

LASTING const char *obstacle;
static LASTING const char *advice;
static LASTING const Process *suspected;
static LASTING bool names_program;

void suspect(const Process *process) {
  if (obstacle) return;
  suspected = process;
  names_program = process;
}

void suspect_node(const Node *node) {
  if (obstacle) return;
  suspected = node && node->jail ? node->jail->first : NULL;
  names_program = false;
}

void refuse(const char *remedy, const char *format, ...) {
  static LASTING char cause[256];
  if (obstacle) return;
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(cause, sizeof cause, format, arguments);
  va_end(arguments);
  obstacle = cause;
  advice = remedy;
}

/* A volume has another name in the sandbox, so this tries each end of the path at each mount. */
static bool find_in_jail(const Jail *jail, const char *path, char inner[PATH_MAX]) {
  struct stat wanted;
  if (lstat(path, &wanted)) return false;
  char *mounts = read_proc(jail->first->pid, "mountinfo"), point[256];
  bool is_found = false;
  for (const char *line = mounts; !is_found && sscanf(line, "%*s %*s %*s %*s %255s", point) == 1;
       line = strchrnul(line + 1, '\n'))
    for (const char *end = path; end && !is_found; end = strchr(end + 1, '/'))
      is_found = snprintf(inner, PATH_MAX, "%s%s", point[1] ? point : "", end) < PATH_MAX &&
                 leads_to((JailPath){jail, inner}, &wanted);
  free(mounts);
  return is_found;
}

void refuse_file(const char *remedy, int folder, const char *name, const char *cause) {
  char path[PATH_MAX + NAME_MAX + 2] = "", inner[PATH_MAX];
  if (obstacle) return;
  find_path(folder, path);
  size_t length = strlen(path);
  if (name) snprintf(path + length, sizeof path - length, "/%s", name);
  for (const Node *node = nodes; node < nodes + MAX_NODES; node++) {
    const Jail *jail = node->jail;
    if (!jail || !jail->first || !*jail->settings.image || !find_in_jail(jail, path, inner))
      continue;
    suspect_node(node);
    return refuse(remedy, "%s %s", inner, cause);
  }
  suspect(NULL);
  refuse(remedy, "%s %s", skip_sandbox(path), cause);
}

void report_obstacle(long bytes) {
  char link[32], program[PATH_MAX] = "";
  const Process *culprit = obstacle ? suspected : NULL;
  if (culprit && names_program) {
    snprintf(link, sizeof link, "/proc/%d/exe", culprit->pid);
    (void)!readlink(link, program, sizeof program - 1);
  }
  SEND(snapshots, .cause = obstacle ?: "", .remedy = obstacle ? advice : "",
       .tree = culprit ? culprit->tree->id : 0, .program = basename(program), .bytes = bytes);
  flush_events();
  obstacle = NULL;
  suspect(NULL);
}
