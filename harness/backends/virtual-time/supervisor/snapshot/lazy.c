/*
 * A restored process has private mappings of the store where it had anonymous memory. Only two
 * calls could tell: after `madvise` has dropped pages they must be zeros, and `mremap` must add
 * zeros. So the filter of such a process traps both, and the memory becomes anonymous first. The
 * scheduler never learns of these stops.
 */
#include "snapshot/snapshot.h"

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

/*
 * Lists the mappings of the store outside a range, and returns the parts inside it. If the range
 * `must_be_whole`, an anonymous mapping that covers only a part of it is in the result, too.
 */
static Bytes list_lazy_ranges(Process *process, Range wanted, bool must_be_whole) {
  Bytes inside = {0}, *outside = &process->lazy_ranges;
  /* An empty list is not NULL. */
  *outside = (Bytes){resize(outside->data, 0)};
  char *text = read_proc(process->pid, "maps");
  MapsLine line;
  for (const char *at = text; *at && parse_maps_line(at, &line); at = strchr(at, '\n') + 1) {
    bool is_lazy = strstr(line.path, STORE_NAME);
    bool is_part = !line.inode && (line.start > wanted.start || line.end < wanted.end);
    Range before = {line.start, earlier(line.end, wanted.start)};
    Range within = {later(line.start, wanted.start), earlier(line.end, wanted.end),
                    line.protection};
    Range after = {later(line.start, wanted.end), line.end};
    if (within.start < within.end && (is_lazy || (must_be_whole && is_part)))
      append(&inside, &within, sizeof within);
    if (is_lazy && before.start < before.end) append(outside, &before, sizeof before);
    if (is_lazy && after.start < after.end) append(outside, &after, sizeof after);
  }
  free(text);
  return inside;
}

static void make_anonymous(pid_t tid, Range range) {
  Script script = start_script(tid);
  CALL(&script, mmap, range.start, range.end - range.start, range.protection,
       MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1);
  run_script(&script);
}

/* Pages of zeros are left out, because a large mapping may be almost empty. */
static void copy_to_anonymous(pid_t tid, Range range) {
  long size = range.end - range.start;
  int memory = open_proc(tid, "mem", O_RDWR), flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
  char page[PAGE], *copy = mmap(NULL, size, PROT_READ | PROT_WRITE, flags, -1, 0);
  for (long at = 0; at < size; at += PAGE) {
    if (copy == MAP_FAILED || pread(memory, page, PAGE, range.start + at) != PAGE)
      fail("cannot read a mapping");
    if (!is_zero(page, PAGE)) memcpy(copy + at, page, PAGE);
  }
  make_anonymous(tid, range);
  for (long at = 0; at < size; at += PAGE)
    if (!is_zero(copy + at, PAGE) && pwrite(memory, copy + at, PAGE, range.start + at) != PAGE)
      fail("cannot copy a mapping");
  munmap(copy, size);
  close(memory);
}

static bool fill_exactly(const Bytes *parts, Range whole) {
  EACH_RANGE(part, *parts)
    if (part->start == whole.start && part->protection == whole.protection) whole.start = part->end;
  return whole.start == whole.end;
}

static void prepare_call(Thread *thread, Registers *call) {
  long start = *locate_argument(call, 0);
  size_t size = *locate_argument(call, 1);
  int advice = *locate_argument(call, 2);
  bool remaps = call->call == SYS_mremap;
  bool drops = !remaps && (advice == MADV_DONTNEED || advice == MADV_DONTNEED_LOCKED);
  Range wanted = {start, (start + size + PAGE - 1) & -PAGE};
  const Bytes *known = &thread->process->lazy_ranges;
  /* The list may be out of date, but only by having too much. */
  if (wanted.start % PAGE != 0 || (!remaps && known->data && !overlaps(known, wanted))) return;
  Bytes inside = list_lazy_ranges(thread->process, wanted, remaps);
  if (inside.size == 0) return;
  /* `mremap` needs one mapping, and the kernel does not always join the parts of a former one. */
  wanted.protection = ((Range *)inside.data)->protection;
  if (remaps && fill_exactly(&inside, wanted)) {
    inside.size = 0;
    append(&inside, &wanted, sizeof wanted);
  }
  uint64_t mask = block_signals(thread->tid);
  EACH_RANGE(range, inside) (drops ? make_anonymous : copy_to_anonymous)(thread->tid, *range);
  place_thread(thread->tid, call, mask);
  free(inside.data);
}

/* Takes the status of a restored process's thread, and returns that of its first real stop. */
int pass_memory_calls(Thread *thread, int status) {
  while (status >> 16 == PTRACE_EVENT_SECCOMP) {
    Registers call;
    if (!read_registers(thread->tid, &call)) break;
    if (call.call != SYS_madvise && call.call != SYS_mremap) {
      thread->registers = call;
      break;
    }
    prepare_call(thread, &call);
    ptrace(PTRACE_CONT, thread->tid, 0, 0);
    status = await_stop(thread);
  }
  return status;
}
