/*
 * Random bytes, and questions about the machine. Programs see an idle machine with two processors
 * and 8 GB, whatever the host is.
 */
#include "supervisor.h"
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
  char *bytes = resize(NULL, size);
  draw_random_bytes(thread->process->tree, bytes, size);
  bool is_written = poke(thread, address, bytes, size);
  free(bytes);
  return is_written ? (long)size : -EFAULT;
}

void handle_getrandom(Thread *thread) {
  answer(thread, write_random_bytes(thread, argument(thread, 0), argument(thread, 1)));
}

static long answer_query(const Thread *thread) {
  long uptime = UPTIME_AT_START + now();
  switch (thread->registers.orig_rax) {
  case SYS_getrusage: poke_zeros(thread, argument(thread, 1), sizeof(struct rusage)); return 0;
  case SYS_times:
    poke_zeros(thread, argument(thread, 0), sizeof(struct tms));
    return uptime / (SECOND / sysconf(_SC_CLK_TCK));
  case SYS_getcpu:
    poke_zeros(thread, argument(thread, 0), sizeof(unsigned));
    poke_zeros(thread, argument(thread, 1), sizeof(unsigned));
    return 0;
  case SYS_sysinfo: {
    struct sysinfo info = {
        .uptime = uptime / SECOND, .totalram = MEMORY_KB, .freeram = FREE_KB, .mem_unit = 1024};
    return poke(thread, argument(thread, 0), &info, sizeof info) ? 0 : -EFAULT;
  }
  case SYS_sched_getaffinity: {
    uint64_t mask = (1UL << PROCESSORS) - 1;
    if ((size_t)argument(thread, 1) < sizeof mask) return -EINVAL;
    return poke(thread, argument(thread, 2), &mask, sizeof mask) ? (long)sizeof mask : -EFAULT;
  }
  default: return 0; /* `sched_setaffinity` has no effect. */
  }
}

void handle_host_query(Thread *thread) { answer(thread, answer_query(thread)); }
