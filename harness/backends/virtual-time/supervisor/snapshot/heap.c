/*
 * The supervisor's own state. Its heap is one block, so a copy of that block and of the variables
 * saves all its lists, and no other file needs code for that. Between two commands the buffer of
 * the input is empty, so it may be rewound, too.
 */
#include "snapshot/snapshot.h"
#include <sys/random.h>

/* The heap starts at a random page of this range, which nothing else uses. */
#define LOWEST_HEAP ((char *)0x200000000000)
#define HEAP_RANGE (1UL << 40)
#define GROWTH (4L << 20)

/* The size of a block is a power of two. */
typedef struct Header {
  uint32_t order, mark;
  union {
    struct Header *next_free;
    size_t size; /* that was asked for */
  };
} Header;

#define MIN_ORDER 4
#define MAX_ORDER 40
#define TAKEN 0x7a6e4b1d
#define FREE 0x1f3ee5a7

static Header *free_blocks[MAX_ORDER + 1];
static size_t used;
static LASTING char *heap;
static LASTING size_t mapped;

#ifdef __SANITIZE_ADDRESS__
/* Only the sanitizer's own allocator finds leaks. So this build must be asked for snapshots. */
bool has_own_heap(void) { return getenv("SCHISM_SNAPSHOTS"); }
/* Smaller blocks are never used again, so that the sanitizer notices each use after `free`. */
#define MIN_REUSED_ORDER 11
#else
bool has_own_heap(void) { return true; }
#define MIN_REUSED_ORDER 0
#endif

static bool is_in_heap(const void *block) { return (uintptr_t)block - (uintptr_t)heap < used; }

static bool grow(size_t size) {
  if (size <= mapped) return true;
  uint64_t offset = 0;
  if (!heap && getrandom(&offset, sizeof offset, 0) < 0) return false;
  if (!heap) heap = LOWEST_HEAP + (offset % HEAP_RANGE & -PAGE);
  size_t more = (size - mapped + GROWTH - 1) & -GROWTH;
  int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE;
  if (mmap(heap + mapped, more, PROT_READ | PROT_WRITE, flags, -1, 0) == MAP_FAILED) return false;
  POISON(heap + mapped, more);
  mapped += more;
  return true;
}

/* Blocks of more than a page start at a page, which serves every alignment up to that. */
UNSANITIZED static void *take_block(size_t size) {
  if (size > 1UL << MAX_ORDER) return NULL;
  size_t order = size <= 1 << MIN_ORDER ? MIN_ORDER : 64 - __builtin_clzl(size - 1);
  Header *header = free_blocks[order];
  if (header) {
    ASSERT(is_in_heap(header) && header->mark == FREE && header->order == order);
    free_blocks[order] = header->next_free;
  } else {
    size_t start = used + sizeof *header;
    if (size > PAGE) start = (start + PAGE - 1) & -PAGE;
    if (!grow(start + (1UL << order))) return NULL;
    used = start + (1UL << order);
    header = (Header *)(heap + start) - 1;
  }
  *header = (Header){order, TAKEN, .size = size};
  UNPOISON(header + 1, size);
  return header + 1;
}

UNSANITIZED static Header *find_header(void *block) {
  Header *header = (Header *)block - 1;
  ASSERT(is_in_heap(header) && header->mark == TAKEN && header->order <= MAX_ORDER);
  return header;
}

UNSANITIZED static void free_block(void *block) {
  Header *header = find_header(block);
  header->mark = FREE;
  POISON(block, 1UL << header->order);
  if ((int)header->order < MIN_REUSED_ORDER) return;
  header->next_free = free_blocks[header->order];
  free_blocks[header->order] = header;
}

UNSANITIZED static void *resize_block(void *block, size_t size) {
  if (!block) return take_block(size);
  Header *header = find_header(block);
  if (size <= 1UL << header->order) {
    POISON(block, 1UL << header->order);
    UNPOISON(block, size);
    header->size = size;
    return block;
  }
  void *larger = take_block(size);
  if (!larger) return NULL;
  memcpy(larger, block, header->size);
  free_block(block);
  return larger;
}

#ifdef __SANITIZE_ADDRESS__
/* The C library keeps the sanitizer's allocator. The linker leads the supervisor's calls here. */
void *__real_realloc(void *block, size_t size), __real_free(void *block);

void *__wrap_realloc(void *block, size_t size) {
  return has_own_heap() ? resize_block(block, size) : __real_realloc(block, size);
}

void __wrap_free(void *block) { is_in_heap(block) ? free_block(block) : __real_free(block); }
#else
void *malloc(size_t size) { return take_block(size); }

void *aligned_alloc(size_t alignment, size_t size) {
  return alignment > PAGE ? NULL : take_block(later(size, 2 * PAGE));
}

void *calloc(size_t count, size_t size) {
  void *block = __builtin_mul_overflow(count, size, &size) ? NULL : take_block(size);
  return block ? memset(block, 0, size) : NULL;
}

void *realloc(void *block, size_t size) { return resize_block(block, size); }

void free(void *block) {
  if (block) free_block(block);
}
#endif

/* The linker defines these. */
extern char __data_start[], _end[], __start_lasting[], __stop_lasting[];

#ifdef __SANITIZE_ADDRESS__
/* The kernel copies the bytes, because the sanitizer would object to those between two objects. */
#define save_bytes(offset, data, size) syscall(SYS_pwrite64, store, data, size, offset)
#define load_bytes(region, data) syscall(SYS_pread64, store, data, (region).size, (region).offset)
#endif

static Region save_block(const char *start, size_t size) {
  Region region = reserve_region(size);
  save_bytes(region.offset, start, size);
  return region;
}

OwnState save_own_state(void) {
  OwnState state = {save_block(__data_start, _end - __data_start), save_block(heap, used)};
#ifdef __SANITIZE_ADDRESS__
  state.shadow = save_block(find_shadow(heap), used / 8);
#endif
  return state;
}

void restore_own_state(OwnState state) {
  load_bytes(state.heap, heap);
#ifdef __SANITIZE_ADDRESS__
  POISON(heap, mapped);
  load_bytes(state.shadow, find_shadow(heap));
#endif
  /* The store's descriptor is among the lasting variables, and has the same value in the copy. */
  char lasting[__stop_lasting - __start_lasting];
  memcpy(lasting, __start_lasting, sizeof lasting);
  load_bytes(state.variables, __data_start);
  memcpy(__start_lasting, lasting, sizeof lasting);
}

/* The other files of this layer use the functions. */
#undef save_bytes
#undef load_bytes
