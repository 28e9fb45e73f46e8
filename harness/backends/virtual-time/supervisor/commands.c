/* Reads the commands and questions of protocol.def. Each part serves its own. */
#include "commands.h"
#include "tracee/tracee.h"

#define MAX_FIELDS 8

/* The command that is being read. */
typedef struct {
  FILE *input;
  const char *name;
  char *rest; /* of its line */
  void *allocations[2 * MAX_FIELDS];
  size_t allocation_count;
} Reader;

static void *allocate(Reader *reader, size_t size) {
  ASSERT(reader->allocation_count < LENGTH(reader->allocations));
  return reader->allocations[reader->allocation_count++] = resize(NULL, size);
}

static long read_integer(Reader *reader) {
  char *start = reader->rest;
  errno = 0;
  long value = strtol(start, &reader->rest, 10);
  bool is_valid =
      !errno && reader->rest != start && (*reader->rest == ' ' || *reader->rest == '\n');
  if (!is_valid) fail("malformed command: %s", reader->name);
  return value;
}

static Node *read_node(Reader *reader) {
  long index = read_integer(reader);
  if (index < 0 || index >= MAX_NODES) fail("there is no node %ld", index);
  return &nodes[index];
}

static Tree *read_tree(Reader *reader) { return find_tree(read_integer(reader)); }

/* A zero byte follows the result, so that it can serve as a string. */
static Bytes read_bytes(Reader *reader) {
  size_t size = read_integer(reader);
  char *data = allocate(reader, size + 1);
  if (fread(data, 1, size, reader->input) != size) fail("incomplete command: %s", reader->name);
  data[size] = 0;
  return (Bytes){data, size};
}

static const char *read_string(Reader *reader) { return read_bytes(reader).data; }

static char **read_strings(Reader *reader) {
  Bytes bytes = read_bytes(reader);
  char **strings = allocate(reader, (bytes.size + 1) * sizeof *strings);
  size_t count = 0;
  for (size_t at = 0; at < bytes.size; at += strlen(bytes.data + at) + 1)
    strings[count++] = bytes.data + at;
  strings[count] = NULL;
  return strings;
}

#define FIELD(Type, codec, name) in.name = read_##codec(reader);
#define COMMAND(name, arguments)                                                                   \
  static void execute_##name(__attribute__((unused)) Reader *reader) {                             \
    struct name##_arguments in;                                                                    \
    arguments serve_##name(in);                                                                    \
  }
#define QUESTION(name, arguments, results)                                                         \
  static void execute_##name(Reader *reader) {                                                     \
    struct name##_arguments in;                                                                    \
    struct name##_answer out = {0};                                                                \
    arguments answer_##name(in, &out);                                                             \
    send_##name##_answer(out);                                                                     \
  }
#define EVENT(name, fields)
#include "protocol/protocol.def"
#undef COMMAND
#undef QUESTION

static const struct {
  const char *name;
  void (*execute)(Reader *reader);
} commands[] = {
#define COMMAND(name, arguments) {#name, execute_##name},
#define QUESTION(name, arguments, results) {#name, execute_##name},
#include "protocol/protocol.def"
};

static void execute(FILE *input, char *line) {
  char *rest = line + strcspn(line, " \n");
  if (*rest) *rest++ = 0;
  size_t index = 0;
  while (index < LENGTH(commands) && strcmp(commands[index].name, line)) index++;
  errno = 0;
  if (index == LENGTH(commands)) fail("unknown command: %s", line);
  Reader reader = {.input = input, .name = line, .rest = rest};
  commands[index].execute(&reader);
  while (reader.allocation_count > 0) free(reader.allocations[--reader.allocation_count]);
}

static ssize_t read_input(void *unused, char *data, size_t size) {
  (void)unused;
  return TEMP_FAILURE_RETRY(read(0, data, size));
}

/* Returns when the standard input closes. */
void serve_commands(void) {
  /* `stdin` would take the watchdog's tick for an error. */
  FILE *input = fopencookie(NULL, "r", (cookie_io_functions_t){.read = read_input});
  for (char line[256]; fgets(line, sizeof line, input);) execute(input, line);
  fclose(input);
}
