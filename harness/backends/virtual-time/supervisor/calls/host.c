/*
 * Random bytes, and questions about the machine. Programs see an idle machine with two processors
 * and 8 GB, whatever the host is.
 */
#include "calls/calls.h"
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/times.h>

#define MAX_RANDOM_BYTES (32 << 20) /* as in Linux */

void draw_random_bytes(Tree *tree, char *bytes, size_t size) {
  for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
    uint64_t word = next_random(&tree->random);
    memcpy(bytes + at, &word, size - at < sizeof word ? size - at : sizeof word);
  }
}

/*
 * Fills a buffer of the thread from its process tree's generator. Returns the result of the call.
 */
long write_random_bytes(Thread *thread, long address, size_t size) {
  if (size > MAX_RANDOM_BYTES) size = MAX_RANDOM_BYTES;
  for (size_t at = 0; at < size; at += PAGE) {
    char bytes[PAGE];
    size_t length = earlier(PAGE, size - at);
    draw_random_bytes(thread->process->tree, bytes, length);
    if (!poke(thread, (size_t)address + at, bytes, length)) return at > 0 ? (long)at : -EFAULT;
  }
  return size;
}

void handle_getrandom(Thread *thread) {
  answer(thread, write_random_bytes(thread, argument(thread, 0), argument(thread, 1)));
}

static long report_usage(const Thread *thread) {
  int who = argument(thread, 0);
  if (who != RUSAGE_SELF && who != RUSAGE_THREAD && who != RUSAGE_CHILDREN) return -EINVAL;
  long used = who == RUSAGE_SELF ? thread->process->used : who == RUSAGE_THREAD ? thread->used : 0;
  struct rusage usage = {.ru_utime = {used / SECOND, used % SECOND / MICROSECOND},
                         .ru_maxrss = RESIDENT_KB};
  return poke(thread, argument(thread, 1), &usage, sizeof usage) ? 0 : -EFAULT;
}

static long answer_query(const Thread *thread) {
  long uptime = UPTIME_AT_START + now();
  switch (thread->registers.call) {
  case SYS_getrusage: return report_usage(thread);
  case SYS_times:
    poke(thread, argument(thread, 0), &(struct tms){thread->process->used / TICK},
         sizeof(struct tms));
    return uptime / TICK;
  case SYS_getcpu:
    poke_zeros(thread, argument(thread, 0), sizeof(unsigned));
    poke_zeros(thread, argument(thread, 1), sizeof(unsigned));
    return 0;
  default: {
    struct sysinfo info = {
        .uptime = uptime / SECOND, .totalram = MEMORY_KB, .freeram = FREE_KB, .mem_unit = 1024};
    return poke(thread, argument(thread, 0), &info, sizeof info) ? 0 : -EFAULT;
  }
  }
}

void handle_host_query(Thread *thread) {
  /* A loop may wait for its processor time to grow. */
  thread->vain_polls++;
  answer(thread, answer_query(thread));
}

void handle_affinity(Thread *thread) {
  pid_t id = argument(thread, 0);
  Thread *target = id == 0 ? thread : find_inner_thread(thread, id);
  size_t size = earlier((unsigned)argument(thread, 1), sizeof(uint64_t));
  uint64_t mask = 0;
  if (!target) return answer(thread, -ESRCH);
  if (thread->registers.call == SYS_sched_getaffinity) {
    if (size < sizeof mask) return answer(thread, -EINVAL);
    bool is_stored = poke(thread, argument(thread, 2), &target->processors, size);
    return answer(thread, is_stored ? (long)size : -EFAULT);
  }
  if (!peek(thread, argument(thread, 2), &mask, size)) return answer(thread, -EFAULT);
  if (!(mask & ALL_PROCESSORS)) return answer(thread, -EINVAL);
  target->processors = mask & ALL_PROCESSORS;
  note_call(thread, DIFFERS(affinity), 3);
  answer(thread, 0);
}
