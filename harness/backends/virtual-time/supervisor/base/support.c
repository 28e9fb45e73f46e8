/* Errors, memory, random numbers and small text files. */
#include "base/base.h"
#include <libgen.h>
#include <stdarg.h>

/*
 * Ends the supervisor, and with it every process tree. For errors of the supervisor or the host,
 * never for those of a process tree.
 */
_Noreturn void fail(const char *format, ...) {
  int error = errno;
  va_list arguments;
  va_start(arguments, format);
  vfprintf(stderr, format, arguments);
  va_end(arguments);
  if (error) fprintf(stderr, ": %s", strerror(error));
  fputc('\n', stderr);
  _exit(FAILURE_CODE);
}

/* schism takes this exit code, like a crash of the supervisor, for a bug of its own. */
_Noreturn void fail_assertion(const char *condition, const char *file, int line) {
  fprintf(stderr, "%s:%d: the assertion `%s` is false\n", file, line, condition);
  _exit(ASSERTION_CODE);
}

void *resize(void *memory, size_t size) {
  void *resized = realloc(memory, size ? size : 1);
  if (!resized) fail("cannot allocate %zu bytes", size);
  return resized;
}

/* Like `strdup`. All memory that outlasts a call comes from `resize`, as snapshot/heap.c needs. */
char *copy_text(const char *text) { return strcpy(resize(NULL, strlen(text) + 1), text); }

void append(Bytes *bytes, const void *data, size_t size) {
  bytes->data = resize(bytes->data, bytes->size + size);
  memcpy(bytes->data + bytes->size, data, size);
  bytes->size += size;
}

/* SplitMix64 (Steele, Lea and Flood, "Fast Splittable Pseudorandom Number Generators", 2014). */
uint64_t next_random(uint64_t *state) {
  uint64_t value = *state += 0x9e3779b97f4a7c15;
  value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9;
  value = (value ^ value >> 27) * 0x94d049bb133111eb;
  return value ^ value >> 31;
}

/* FNV-1a. Continues from `state`. */
uint64_t hash(uint64_t state, const void *data, size_t size) {
  for (size_t i = 0; i < size; i++) state = (state ^ ((const uint8_t *)data)[i]) * 0x100000001b3;
  return state;
}

/* Reads the beginning of a file as a string, and returns its length. A missing file is empty. */
size_t read_text(char *text, size_t capacity, const char *path_format, ...) {
  char path[256];
  va_list arguments;
  va_start(arguments, path_format);
  vsnprintf(path, sizeof path, path_format, arguments);
  va_end(arguments);

  size_t length = 0;
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  for (ssize_t size; fd >= 0 && (size = read(fd, text + length, capacity - 1 - length)) > 0;)
    length += size;
  if (fd >= 0) close(fd);
  text[length] = 0;
  return length;
}

/* Returns the first line of a text that starts with `name`, or NULL. */
const char *find_line(const char *text, const char *name) {
  const char *line = text;
  while (line && strncmp(line, name, strlen(name)))
    line = strchr(line, '\n') ? strchr(line, '\n') + 1 : NULL;
  return line;
}

/* Prints the first line of a text that starts with this name, if there is one. */
void copy_line(FILE *out, const char *text, const char *name) {
  const char *line = find_line(text, name);
  if (line) fprintf(out, "%.*s\n", (int)strcspn(line, "\n"), line);
}

/* Returns the number in the line with this name, in a text such as /proc/PID/status, or 0. */
uint64_t find_field(const char *text, const char *name, int base) {
  const char *line = find_line(text, name);
  return line ? strtoull(line + strlen(name), NULL, base) : 0;
}

/*
 * Returns how many descriptors are ready, without waiting. The watchdog's signal must not change
 * the result.
 */
int poll_now(struct pollfd *descriptors, size_t count) {
  int ready;
  do ready = poll(descriptors, count, 0);
  while (ready < 0 && errno == EINTR);
  return ready;
}

void write_text(const char *path, const char *text) {
  int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0 || write(fd, text, strlen(text)) < 0) fail("cannot write %s", path);
  close(fd);
}

void create_parents(const char *path) {
  char parent[PATH_MAX];
  for (const char *slash = path; (slash = strchr(slash + 1, '/'));) {
    snprintf(parent, sizeof parent, "%.*s", (int)(slash - path), path);
    mkdir(parent, 0755);
  }
}

const char *find_root(const Node *node) {
  return node->jail ? node->jail->root : node->view ?: SANDBOX;
}

/* Converts the supervisor's path of a file in the sandbox or in a view to a program's path. */
const char *skip_sandbox(const char *path) {
  if (!strncmp(path, VIEWS "/", strlen(VIEWS "/"))) return strchrnul(path + strlen(VIEWS "/"), '/');
  return strncmp(path, SANDBOX, strlen(SANDBOX)) ? path : path + strlen(SANDBOX);
}

/* Returns the path of a file that was built together with the supervisor. */
const char *find_sibling(const char *name) {
  static char path[PATH_MAX];
  char own[PATH_MAX] = "";
  if (readlink("/proc/self/exe", own, sizeof own - 1) < 0) fail("cannot find the supervisor");
  snprintf(path, sizeof path, "%s/%s", dirname(own), name);
  return path;
}
