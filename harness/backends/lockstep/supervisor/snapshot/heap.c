/*
 * The supervisor's own state. Its heap is one block at a fixed address, so a copy of that block and
 * of the variables saves all its lists, and no other file needs code for that. Between two commands
 * the buffer of the input is empty, so it may be rewound, too.
 */
#include "snapshot/snapshot.h"

#define HEAP ((char *)0x100000000000)
#define GROWTH (4L << 20)

static size_t used;

#ifdef __SANITIZE_ADDRESS__
/* The sanitizer needs its own allocator. */
bool has_own_heap(void) { return false; }
#else
bool has_own_heap(void) { return true; }

/* The size of a block is a power of two. */
typedef struct Header {
  size_t order;
  struct Header *next_free;
} Header;

#define MIN_ORDER 4
#define MAX_ORDER 40

static Header *free_blocks[MAX_ORDER + 1];
static LASTING size_t mapped;

static bool grow(size_t size) {
  if (size <= mapped) return true;
  size_t more = (size - mapped + GROWTH - 1) & -GROWTH;
  int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE;
  if (mmap(HEAP + mapped, more, PROT_READ | PROT_WRITE, flags, -1, 0) == MAP_FAILED) return false;
  mapped += more;
  return true;
}

/* Blocks of more than a page start at a page, which serves every alignment up to that. */
static void *take_block(size_t size) {
  if (size > 1UL << MAX_ORDER) return NULL;
  size_t order = size <= 1 << MIN_ORDER ? MIN_ORDER : 64 - __builtin_clzl(size - 1);
  Header *header = free_blocks[order];
  if (header) free_blocks[order] = header->next_free;
  else {
    size_t start = used + sizeof *header;
    if (size > PAGE) start = (start + PAGE - 1) & -PAGE;
    if (!grow(start + (1UL << order))) return NULL;
    used = start + (1UL << order);
    header = (Header *)(HEAP + start) - 1;
    header->order = order;
  }
  return header + 1;
}

void *malloc(size_t size) { return take_block(size); }

void *aligned_alloc(size_t alignment, size_t size) {
  return alignment > PAGE ? NULL : take_block(later(size, 2 * PAGE));
}

void *calloc(size_t count, size_t size) {
  void *block = __builtin_mul_overflow(count, size, &size) ? NULL : take_block(size);
  return block ? memset(block, 0, size) : NULL;
}

void free(void *block) {
  if (!block) return;
  Header *header = (Header *)block - 1;
  header->next_free = free_blocks[header->order];
  free_blocks[header->order] = header;
}

void *realloc(void *block, size_t size) {
  if (!block) return take_block(size);
  size_t capacity = 1UL << ((Header *)block - 1)->order;
  if (size <= capacity) return block;
  void *larger = take_block(size);
  if (!larger) return NULL;
  memcpy(larger, block, capacity);
  free(block);
  return larger;
}
#endif

/* The linker defines these. */
extern char __data_start[], _end[], __start_lasting[], __stop_lasting[];

static Region save_block(const char *start, size_t size) {
  Region region = reserve_region(size);
  save_bytes(region.offset, start, size);
  return region;
}

OwnState save_own_state(void) {
  return (OwnState){save_block(__data_start, _end - __data_start), save_block(HEAP, used)};
}

void restore_own_state(OwnState state) {
  load_bytes(state.heap, HEAP);
  /* The store's descriptor is among the lasting variables, and has the same value in the copy. */
  char lasting[__stop_lasting - __start_lasting];
  memcpy(lasting, __start_lasting, sizeof lasting);
  load_bytes(state.variables, __data_start);
  memcpy(__start_lasting, lasting, sizeof lasting);
}
