/*
 * Tells schism when a program meets a difference from Linux, so that the program does not get the
 * blame for it.
 */
#include "tracee/tracee.h"

#define REFUSED_CALL(name, argument_count, difference)
#define DIFFERENCE(name, kind, error, text) {#kind, error, text},
static const struct {
  const char *kind;
  int error;
  const char *text;
} differences[] = {
#include "tracee/differences.def"
};

_Static_assert(DIFFERENCE_COUNT <= 64, "`Tree.reported` has one bit for each difference");

/* Reports a difference once for each process tree. `cause` is what the program has done. */
void note_difference(Tree *tree, Difference difference, const char *cause) {
  if (tree->reported[MAX_CALLS] >> difference & 1) return;
  tree->reported[MAX_CALLS] |= 1UL << difference;
  SEND(difference, .tree = tree, .kind = differences[difference].kind, .cause = cause,
       .text = differences[difference].text);
}

/* Reports the thread's call with its arguments, once for each process tree and call. */
void note_call(const Thread *thread, Difference difference, int argument_count) {
  Tree *tree = thread->process->tree;
  unsigned long number = thread->registers.call;
  uint64_t *reported = &tree->reported[number < MAX_CALLS ? number : MAX_CALLS];
  if (*reported >> difference & 1) return;
  *reported |= 1UL << difference;

  char call[192];
  int length = number < MAX_CALLS ? sprintf(call, "%s(", thread->call_name)
                                  : sprintf(call, "system call %lu(", number);
  for (int i = 0; i < argument_count; i++) {
    long value = argument(thread, i);
    if (value == (unsigned)value) value = (int)value;
    length +=
        sprintf(call + length, labs(value) < 100000 ? "%s%ld" : "%s%#lx", i ? ", " : "", value);
  }
  strcpy(call + length, ")");
  SEND(difference, .tree = tree, .kind = differences[difference].kind, .cause = call,
       .text = differences[difference].text);
}

/* Reports the thread's call, and lets it fail. */
void refuse_call(Thread *thread, Difference difference, int argument_count) {
  note_call(thread, difference, argument_count);
  answer(thread, -differences[difference].error);
}
