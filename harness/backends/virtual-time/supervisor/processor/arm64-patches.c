/*
 * On arm64, most kernels cannot trap the instructions that read the counter, and none can trap
 * those that read random numbers. So the supervisor replaces them with undefined ones when it sees
 * a program or a library being mapped. All instructions have four bytes, so a search finds them.
 *
 * It searches only the sections that hold code, because constants often share their segment.
 */
#include "processor/processor.h"
#include <elf.h>

#define CHUNK 16384 /* instructions */
#define MAX_CODE_SIZE (1L << 30)

/* `mrs` reads these into the register in its lowest five bits. */
typedef enum { COUNTER, ORDERED_COUNTER, FREQUENCY, RANDOM, RESEEDED_RANDOM, SOURCE_COUNT } Source;
static const Opcode readings[] = {0xd53be040, 0xd53be0c0, 0xd53be000, 0xd53b2400, 0xd53b2420};
#define REGISTER_BITS 5
#define REGISTER_MASK 31
/* `udf`. Its operand has this mark, the source and the register. */
#define REPLACEMENT 0x5c00

typedef struct {
  long offset, from_entry; /* in the file, and in memory from the entry point */
  Opcode original, replacement;
} Patch;

typedef struct CodeFile {
  struct CodeFile *next;
  struct {
    long device, inode, size, changed;
  } key;
  Bytes patches;
} CodeFile;

static CodeFile *code_files;

void trap_counter(void) {}

/* Returns 0 for an instruction that stays. */
static Opcode find_replacement(Opcode code) {
  for (Source source = 0; source < SOURCE_COUNT; source++)
    if ((code & ~REGISTER_MASK) == readings[source])
      return REPLACEMENT | source << REGISTER_BITS | (code & REGISTER_MASK);
  return 0;
}

static void search_section(int fd, const Elf64_Shdr *section, long entry, Bytes *patches) {
  static Opcode code[CHUNK];
  for (size_t at = 0; at < section->sh_size; at += sizeof code) {
    long size =
        pread(fd, code, earlier(sizeof code, section->sh_size - at), section->sh_offset + at);
    if (size <= 0) return;
    for (size_t i = 0; i < size / sizeof *code; i++) {
      if (code[i] >> 16 != readings[COUNTER] >> 16 || !find_replacement(code[i])) continue;
      size_t place = at + i * sizeof *code;
      Patch patch = {section->sh_offset + place, section->sh_addr + place - entry, code[i],
                     find_replacement(code[i])};
      append(patches, &patch, sizeof patch);
    }
  }
}

/* The file is untrusted. */
static Bytes search_file(int fd) {
  Bytes patches = {0};
  Elf64_Ehdr header;
  if (pread(fd, &header, sizeof header, 0) != sizeof header ||
      memcmp(header.e_ident, ELFMAG, SELFMAG) || header.e_machine != EM_AARCH64)
    return patches;
  size_t left = MAX_CODE_SIZE;
  for (size_t i = 0; i < header.e_shnum; i++) {
    Elf64_Shdr section;
    if (pread(fd, &section, sizeof section, header.e_shoff + i * sizeof section) != sizeof section)
      break;
    bool is_code = section.sh_type == SHT_PROGBITS && section.sh_flags & SHF_EXECINSTR;
    if (!is_code || section.sh_size > left) continue;
    left -= section.sh_size;
    search_section(fd, &section, header.e_entry, &patches);
  }
  return patches;
}

/* Closes the descriptor, which may be -1. Each file is searched once. */
static Bytes list_patches(int fd) {
  struct stat status;
  CodeFile wanted = {code_files}, *found = NULL;
  if (!fstat(fd, &status) && S_ISREG(status.st_mode)) {
    long changed = status.st_ctim.tv_sec * SECOND + status.st_ctim.tv_nsec;
    wanted.key = (typeof(wanted.key)){status.st_dev, status.st_ino, status.st_size, changed};
    FOR_EACH(CodeFile, file, code_files)
      if (!memcmp(&file->key, &wanted.key, sizeof wanted.key)) found = file;
    if (!found) {
      wanted.patches = search_file(fd);
      found = code_files = memcpy(resize(NULL, sizeof wanted), &wanted, sizeof wanted);
    }
  }
  close(fd);
  return found ? found->patches : (Bytes){0};
}

/* The dynamic loaders of glibc and musl have none of the instructions. */
void patch_program(const Thread *thread) {
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/exe", thread->tid);
  Bytes patches = list_patches(open(path, O_RDONLY | O_CLOEXEC));
  for (size_t i = 0; i < patches.size / sizeof(Patch); i++) {
    const Patch *patch = (Patch *)patches.data + i;
    replace_opcode(thread, thread->process->code.entry + patch->from_entry, patch->original,
                   patch->replacement);
  }
}

bool needs_patches(int fd) { return list_patches(fd).size > 0; }

void patch_library(const Thread *thread, int fd, long start) {
  Bytes patches = list_patches(fd);
  for (size_t i = 0; i < patches.size / sizeof(Patch); i++) {
    const Patch *patch = (Patch *)patches.data + i;
    size_t at = (size_t)patch->offset - argument(thread, 5);
    if (at < (size_t)argument(thread, 1))
      replace_opcode(thread, start + at, patch->original, patch->replacement);
  }
}

bool emulate_instruction(const Thread *thread, Registers *registers, uint64_t counter) {
  const unsigned long condition_flags = 0xf0000000;
  Opcode code;
  if (!peek(thread, registers->pc, &code, sizeof code)) return false;
  Opcode source = (code ^ REPLACEMENT) >> REGISTER_BITS, target = code & REGISTER_MASK;
  if (source >= SOURCE_COUNT) return false;
  uint64_t value = source == FREQUENCY ? SECOND : counter;
  if (source == RANDOM || source == RESEEDED_RANDOM) {
    value = next_random(&thread->process->tree->random);
    /* Clear flags mean success. */
    registers->flags &= ~condition_flags;
  }
  if (target < LENGTH(registers->x)) registers->x[target] = value;
  registers->pc += sizeof code;
  return true;
}
