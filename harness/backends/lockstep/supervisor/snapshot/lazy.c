/*
 * A restored process has private mappings of the store where it had anonymous memory. Only two
 * calls could tell: after `madvise` has dropped pages they must be zeros, and `mremap` must add
 * zeros. So the filter of such a process traps both, and the memory becomes anonymous first. The
 * scheduler never learns of these stops.
 */
#include "snapshot.h"
#include <stddef.h>

typedef struct {
  long start, end;
  int protection;
} Range;

#define EACH_RANGE(range, bytes)                                                                   \
  for (Range *range = (Range *)(bytes).data; (char *)range < (bytes).data + (bytes).size; range++)

static bool overlaps(const Bytes *ranges, Range wanted) {
  EACH_RANGE(range, *ranges)
    if (range->start < wanted.end && range->end > wanted.start) return true;
  return false;
}

/* Lists the mappings of the store outside a range, and returns the parts inside it. */
static Bytes list_lazy_ranges(Process *process, Range wanted) {
  Bytes inside = {0}, *outside = &process->lazy_ranges;
  /* An empty list is not NULL. */
  *outside = (Bytes){resize(outside->data, 0)};
  char *text = read_proc(process->pid, "maps");
  MapsLine line;
  for (const char *at = text; *at && parse_maps_line(at, &line); at = strchr(at, '\n') + 1) {
    if (!strstr(line.path, STORE_NAME)) continue;
    Range before = {line.start, earlier(line.end, wanted.start)};
    Range within = {later(line.start, wanted.start), earlier(line.end, wanted.end),
                    line.protection};
    Range after = {later(line.start, wanted.end), line.end};
    if (before.start < before.end) append(outside, &before, sizeof before);
    if (within.start < within.end) append(&inside, &within, sizeof within);
    if (after.start < after.end) append(outside, &after, sizeof after);
  }
  free(text);
  return inside;
}

static void make_anonymous(pid_t tid, Range range, bool keeps_content) {
  long size = range.end - range.start;
  int memory = keeps_content ? open_proc(tid, "mem", O_RDWR) : -1;
  char *content = keeps_content ? resize(NULL, size) : NULL;
  if (content && pread(memory, content, size, range.start) != size) fail("cannot read a mapping");
  Script script = start_script(tid);
  CALL(&script, mmap, range.start, size, range.protection, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED,
       -1);
  run_script(&script);
  if (content && pwrite(memory, content, size, range.start) != size) fail("cannot copy a mapping");
  free(content);
  if (keeps_content) close(memory);
}

static void prepare_call(Thread *thread, const Registers *call) {
  int advice = call->orig_rax == SYS_madvise ? (int)call->rdx : -1;
  Range wanted = {call->rdi, (call->rdi + call->rsi + PAGE - 1) & -PAGE};
  const Bytes *known = &thread->process->lazy_ranges;
  /* The list may be out of date, but only by having too much. */
  if (wanted.start % PAGE != 0 || (known->data && !overlaps(known, wanted))) return;
  Bytes inside = list_lazy_ranges(thread->process, wanted);
  if (inside.size == 0) return;
  /* `mremap` needs one mapping. */
  if (call->orig_rax == SYS_mremap) {
    wanted.protection = ((Range *)inside.data)->protection;
    inside.size = 0;
    append(&inside, &wanted, sizeof wanted);
  }
  uint64_t mask = block_signals(thread->tid);
  EACH_RANGE(range, inside)
    make_anonymous(thread->tid, *range, advice != MADV_DONTNEED && advice != MADV_DONTNEED_LOCKED);
  place_thread(thread->tid, call, mask);
  free(inside.data);
}

/* Takes the status of a restored process's thread, and returns that of its first real stop. */
int pass_memory_calls(Thread *thread, int status) {
  while (status >> 16 == PTRACE_EVENT_SECCOMP) {
    long number = ptrace(PTRACE_PEEKUSER, thread->tid, offsetof(Registers, orig_rax), 0);
    if (number != SYS_madvise && number != SYS_mremap) break;
    Registers call;
    ptrace(PTRACE_GETREGS, thread->tid, 0, &call);
    prepare_call(thread, &call);
    ptrace(PTRACE_CONT, thread->tid, 0, 0);
    status = await_stop(thread);
  }
  return status;
}
