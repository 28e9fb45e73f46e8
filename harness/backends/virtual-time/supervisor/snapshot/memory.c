/*
 * The memory of a process: its mappings, and the pages that differ from their file or from zero.
 * Most of those pages come back as private mappings of the store, which lazy.c hides.
 */
#include "snapshot/snapshot.h"
#include <sys/shm.h>
#include <sys/sysmacros.h>

#define CHUNK (64 * PAGE)
/* Pages with a smaller gap between them belong to one piece. */
#define MAX_GAP (16 * PAGE)
/* Bits of /proc/PID/pagemap. */
#define IS_PRESENT (1UL << 63)
#define IS_SWAPPED (1UL << 62)
#define IS_OF_FILE (1UL << 61)

/* Returns false for the other lines of /proc/PID/smaps. */
bool parse_maps_line(const char *text, MapsLine *line) {
  char *rest;
  line->start = strtoul(text, &rest, 16);
  if (*rest != '-') return false;
  line->end = strtoul(rest + 1, &rest, 16);
  line->protection =
      (rest[1] == 'r') * PROT_READ | (rest[2] == 'w') * PROT_WRITE | (rest[3] == 'x') * PROT_EXEC;
  line->is_shared = rest[4] == 's';
  line->offset = strtoul(rest + 5, &rest, 16);
  unsigned major = strtoul(rest, &rest, 16), minor = strtoul(rest + 1, &rest, 16);
  line->device = makedev(major, minor);
  line->inode = strtoul(rest, &rest, 10);
  rest += strspn(rest, " ");
  size_t length = earlier(strcspn(rest, "\n"), sizeof line->path - 1);
  *(char *)mempcpy(line->path, rest, length) = 0;
  return true;
}

static bool is_of_kernel(const MapsLine *line) { return !strncmp(line->path, "[v", 2); }

/* The process whose memory is being saved. */
typedef struct {
  const Process *process;
  Memory *saved;
  int memory, pagemap;
} Source;

/* A page that cannot be read lies behind the end of a file, and stays zero. */
static void save_piece(const Source *source, Mapping *mapping, long start, long end) {
  static char data[CHUNK];
  if (start == end) return;
  Region content = reserve_region(end - start);
  *ADD(mapping->pieces) = (Piece){start, content};
  for (long at = start, size; at < end; at += size > 0 ? size : PAGE) {
    size = pread(source->memory, data, earlier(CHUNK, end - at), at);
    if (size > 0) save_bytes(content.offset + at - start, data, size);
  }
}

static void save_own_pages(const Source *source, Mapping *mapping) {
  static uint64_t entries[PAGE];
  long max_gap = mapping->kind == ANONYMOUS ? MAX_GAP : 0, start = 0, end = 0;
  for (long first = mapping->start, count; first < mapping->end; first += count * PAGE) {
    count = earlier(LENGTH(entries), (mapping->end - first) / PAGE);
    if (pread(source->pagemap, entries, count * sizeof *entries, first / PAGE * sizeof *entries) <
        0)
      fail("cannot list the pages of a process");
    for (long i = 0, at = first; i < count; i++, at += PAGE) {
      if (!(entries[i] & (IS_PRESENT | IS_SWAPPED)) || entries[i] & IS_OF_FILE) continue;
      if (at > end + max_gap) {
        save_piece(source, mapping, start, end);
        start = at;
      }
      end = at + PAGE;
    }
  }
  save_piece(source, mapping, start, end);
}

static void check_mapped_file(MappedFile file) {
  struct stat status;
  int fd = open_place(file.place, O_PATH);
  if (fstat(fd, &status) || !S_ISREG(status.st_mode))
    refuse(CLOSE_IT, "%s is mapped", file.place.path);
  else if (file.is_writable && !find_saved_path(&snapshot->files, &status))
    refuse(USE_VOLUME, "%s of the host is mapped for writing", file.place.path);
  if (file.is_writable) doubt_content(fd);
  close(fd);
}

static int add_file(Memory *memory, MappedFile file) {
  EACH(other, memory->files)
    if (other->nameless == file.nameless && other->is_writable == file.is_writable &&
        !strcmp(other->place.path, file.place.path))
      return other - memory->files.items;
  bool is_clock = !strcmp(skip_sandbox(file.place.path), CLOCK_FILE);
  if (!file.nameless && !is_clock) check_mapped_file(file);
  file.place.path = allot_text(file.place.path);
  *ADD(memory->files) = file;
  snapshot->channel = later(snapshot->channel, memory->files.count + 1);
  return memory->files.count - 1;
}

/* `details` are the lines of /proc/PID/smaps from this mapping on. */
static Mapping describe_mapping(const MapsLine *line, const char *details) {
  char flags[256] = "";
  sscanf(find_line(details, "VmFlags:") ?: "", "VmFlags:%255[^\n]", flags);
  if (strstr(flags, " ht") || strstr(flags, " sl") || strstr(flags, " ss"))
    refuse("turn off huge pages, sealed memory and shadow stacks", "a mapping has the flags%s",
           flags);
  const char *key = find_line(details, "THPeligible:");
  key = key ? strchr(key, '\n') + 1 : "";
  return (Mapping){line->start,
                   line->end,
                   line->offset,
                   .protection = line->protection,
                   .flags = (line->is_shared ? MAP_SHARED : MAP_PRIVATE) |
                            (strstr(flags, " gd") ? MAP_GROWSDOWN : 0) |
                            (strstr(flags, " nr") ? MAP_NORESERVE : 0),
                   .key = *key == 'P' ? find_field(key, "ProtectionKey:", 10) : 0,
                   .may_write = line->is_shared && strstr(flags, " mw"),
                   .is_not_forked = strstr(flags, " dc"),
                   .is_wiped_on_fork = strstr(flags, " wf")};
}

static void save_mapping(const Source *source, const MapsLine *line, const char *details) {
  Memory *memory = source->saved;
  if (!strcmp(line->path, "[vdso]")) memory->vdso = line->start;
  if (is_of_kernel(line)) return;
  if (line->start < WORK_ADDRESS + WORK_SIZE && line->end > WORK_ADDRESS)
    return refuse("build the program without a sanitizer, or let it reserve less memory",
                  "a process uses the addresses that a restore needs");
  Mapping *mapping = ADD(memory->mappings);
  *mapping = describe_mapping(line, details);
  bool is_removed = strstr(line->path, " (deleted)"), is_swapped = find_field(details, "Swap:", 10);
  MappedFile file = {{source->process->tree->node->jail, line->path}, NULL, mapping->may_write};
  if (is_removed && !line->is_shared) return save_piece(source, mapping, line->start, line->end);
  if (is_removed && !strncmp(line->path, "/SYSV", strlen("/SYSV"))) {
    mapping->kind = SEGMENT;
    mapping->source = line->inode;
    if (line->offset != 0) refuse(USE_OTHER_MEMORY, "a segment of System V is mapped in parts");
    return;
  }
  if (is_removed) {
    Nameless wanted = {NULL, line->device, line->inode, .place = file.place};
    file.nameless = save_nameless_memory(source->process->pid, wanted, line->start, line->end,
                                         line->offset, is_swapped);
  }
  if (line->inode || line->is_shared) {
    mapping->kind = MAPPED_FILE;
    mapping->source = add_file(memory, file);
  }
  if (!line->is_shared && (is_swapped || find_field(details, "Anonymous:", 10)))
    save_own_pages(source, mapping);
}

/* The main thread must be ready for scripts. */
void save_memory(Memory *memory, const Process *process) {
  Source source = {process, memory, open_proc(process->pid, "mem", O_RDONLY),
                   open_proc(process->pid, "pagemap", O_RDONLY)};
  char *text = read_proc(process->pid, "smaps");
  MapsLine line;
  for (const char *at = text; *at && !obstacle; at = strchr(at, '\n') + 1)
    if (parse_maps_line(at, &line)) save_mapping(&source, &line, at);
  free(text);
  close(source.memory);
  close(source.pagemap);
}

/*
 * Call this right after `execve`. It leaves only the kernel's mappings and the area for scripts.
 * The kernel puts its vDSO where it puts later mappings, so that address must be the same as
 * before.
 */
void clear_memory(pid_t pid, const Memory *memory) {
  Registers start;
  read_registers(pid, &start);
  reset_processor(pid);
  Script script = {pid, start.pc & -PAGE, start.sp - PAGE, PAGE};
  install_interpreter(pid, script.interpreter);
  CALL(&script, mmap, WORK_ADDRESS, WORK_SIZE, PROT_READ | PROT_WRITE | PROT_EXEC,
       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE, -1);
  run_script(&script);
  install_interpreter(pid, WORK_ADDRESS);

  script = start_long_script(pid);
  char *text = read_proc(pid, "maps");
  MapsLine line;
  for (const char *at = text; *at && parse_maps_line(at, &line); at = strchr(at, '\n') + 1) {
    if (!strcmp(line.path, "[vdso]") && line.start != memory->vdso)
      fail("cannot give process %d its layout again", pid);
    if (!is_of_kernel(&line) && line.start != WORK_ADDRESS)
      CALL(&script, munmap, line.start, line.end - line.start);
  }
  free(text);
  run_script(&script);
}

/*
 * The other pages are copied at once, because a mapping of the store would behave differently. The
 * changed pages of a read-only file are relocated tables, which no program drops or moves.
 */
static bool is_lazy(const Mapping *mapping) {
  if (mapping->key) return false;
  if (mapping->kind != ANONYMOUS) return mapping->protection == PROT_READ;
  return !(mapping->flags & MAP_GROWSDOWN) && !mapping->is_wiped_on_fork;
}

/* The process has the store as descriptor 0, and its files after it. */
static void add_mapping(Script *script, const Mapping *mapping) {
  long start = mapping->start, size = mapping->end - start;
  int protection = mapping->protection, flags = mapping->flags | MAP_FIXED;
  if (mapping->kind == SEGMENT)
    CALL(script, shmat, mapping->source, start, mapping->may_write ? 0 : SHM_RDONLY);
  else if (mapping->kind == MAPPED_FILE)
    CALL(script, mmap, start, size, protection, flags, mapping->source + 1, mapping->offset);
  else CALL(script, mmap, start, size, protection, flags | MAP_ANONYMOUS, -1);
  EACH(piece, mapping->pieces)
    if (is_lazy(mapping))
      CALL(script, mmap, piece->address, piece->content.size, protection, flags, 0,
           piece->content.offset);
  if (mapping->key) CALL(script, pkey_mprotect, start, size, protection, mapping->key);
  if (mapping->is_not_forked) CALL(script, madvise, start, size, MADV_DONTFORK);
  if (mapping->is_wiped_on_fork) CALL(script, madvise, start, size, MADV_WIPEONFORK);
}

static int open_mapped_file(const MappedFile *file) {
  int flags = file->is_writable ? O_RDWR : O_RDONLY;
  int fd = file->nameless ? reopen(file->nameless->fd, flags) : open_place(file->place, flags);
  if (fd < 0) fail("cannot open %s again", file->place.path);
  if (file->is_writable) doubt_content(fd);
  return fd;
}

static void copy_piece(int memory, const Piece *piece) {
  static char data[CHUNK];
  for (long at = 0, size; at < piece->content.size; at += size) {
    size = pread(store, data, earlier(CHUNK, piece->content.size - at), piece->content.offset + at);
    if (size <= 0 || pwrite(memory, data, size, piece->address + at) != size)
      fail("cannot restore the memory at %#lx", piece->address);
  }
}

void restore_memory(pid_t pid, const Memory *memory) {
  size_t count = 0;
  int *fds = allot((memory->files.count + 1) * sizeof *fds);
  fds[count++] = reopen(store, O_RDONLY);
  EACH(file, memory->files) fds[count++] = open_mapped_file(file);
  Script script = start_long_script(pid);
  send_descriptors(&script, fds, count);
  EACH(mapping, memory->mappings) add_mapping(&script, mapping);
  CALL(&script, close_range, 0, count - 1);
  run_script(&script);
  while (count > 0) close(fds[--count]);

  int target = open_proc(pid, "mem", O_WRONLY);
  EACH(mapping, memory->mappings)
    EACH(piece, mapping->pieces)
      if (!is_lazy(mapping)) copy_piece(target, piece);
  close(target);
}
