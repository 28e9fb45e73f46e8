/*
 * The descriptor in the first argument of a call. The scheduler, the disk and the handler all look
 * at it, and each look would cost three system calls. So they share one copy. One is enough,
 * because only one thread runs.
 */
#include "tracee/tracee.h"

static Target target = {.copy = -1};

/* Returns NULL if the descriptor is not open. */
const Target *find_target(const Thread *thread) {
  if (target.copy >= 0) return &target;
  target.copy = borrow(thread->process, argument(thread, 0));
  if (target.copy >= 0 && fstat(target.copy, &target.file)) forget_target();
  return target.copy >= 0 ? &target : NULL;
}

/*
 * Call this before any thread continues. It may close the descriptor, and the copy would keep the
 * file open.
 */
void forget_target(void) {
  if (target.copy >= 0) close(target.copy);
  target.copy = -1;
}
