/*
 * Declares a structure and a function for each message of protocol.def, so that the compiler checks
 * every field and the linker notices a missing handler.
 *
 * A message is a line with its name and one integer for each field. For text and bytes that integer
 * is the size, and the contents follow the line in order. In TEXTS, each string ends with a zero
 * byte. A message to schism has the time as its first integer. An answer has the name of its
 * question.
 */
#pragma once
#include "base/base.h"

/* The types of fields. Each has a C type, and a `read_` and a `write_` function. */
#define INTEGER(name) FIELD(long, integer, name)
#define FLAG(name) FIELD(bool, integer, name)
#define NODE(name) FIELD(Node *, node, name)
#define TREE(name) FIELD(Tree *, tree, name) /* NULL if it has ended meanwhile */
#define TEXT(name) FIELD(const char *, string, name)
#define TEXTS(name) FIELD(char **, strings, name) /* ends with NULL */
#define BYTES(name) FIELD(Bytes, bytes, name)

/* These begin the handler of a command or a question. `in` is valid until it returns. */
#define SERVE(name) void serve_##name(__attribute__((unused)) struct name##_arguments in)
#define ANSWER(name) void answer_##name(struct name##_arguments in, struct name##_answer *out)
/* For example: SEND(exit, .tree = tree, .code = 0) */
#define SEND(name, ...) send_##name##_event((struct name##_event){__VA_ARGS__})

#define FIELD(Type, codec, name) Type name;
#define COMMAND(name, arguments)                                                                   \
  struct name##_arguments {                                                                        \
    arguments                                                                                      \
  };                                                                                               \
  SERVE(name);
#define QUESTION(name, arguments, results)                                                         \
  struct name##_arguments {                                                                        \
    arguments                                                                                      \
  };                                                                                               \
  struct name##_answer {                                                                           \
    results                                                                                        \
  };                                                                                               \
  ANSWER(name);                                                                                    \
  void send_##name##_answer(struct name##_answer out);
#define EVENT(name, fields)                                                                        \
  struct name##_event {                                                                            \
    fields                                                                                         \
  };                                                                                               \
  void send_##name##_event(struct name##_event out);
#include "protocol/protocol.def"
#undef FIELD
#undef COMMAND
#undef QUESTION
#undef EVENT

/* events.c */
void pause_after_turn(void);
bool take_pause(void);
bool has_many_events(void);
void discard_events(void);
size_t measure_events(void);
void flush_events_from(size_t start);
void flush_events(void);
