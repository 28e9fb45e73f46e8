/*
 * A probe is a breakpoint instruction, written over the start of another one. The first thread that
 * reaches it stops, and the supervisor puts the original back. So a probe costs one stop, and is no
 * step: the run stays the same, unless the thread pauses there (pauses.c).
 *
 * A probe in the middle of an instruction would corrupt the program. So schism decodes each
 * program, and lists the places that may have one (code/place-tables.ts).
 */
#include "probes/probes.h"
#include <limits.h>

static PlaceTable *tables;

/* The table of each executable file so far. */
typedef struct {
  struct {
    long purpose, device, inode, size, changed;
  } key;
  const PlaceTable *table;
} KnownFile;
static Bytes known_files;

static struct watch_code_arguments watches[MAX_NODES];

SERVE(watch_code) { watches[in.node - nodes] = in; }

static const Thread *find_live_thread(const Process *process) {
  FOR_EACH(Thread, thread, threads)
    if (thread->process == process && thread->state < EXITED) return thread;
  return NULL;
}

static void read_exactly(int fd, void *data, size_t size) {
  for (size_t done = 0; done < size;) {
    ssize_t part = TEMP_FAILURE_RETRY(read(fd, (char *)data + done, size - done));
    if (part <= 0) fail("cannot read the places of a program");
    done += part;
  }
}

/*
 * The thread must not go on without its probes, and its turn must not end either. So the answer
 * cannot be a command, and comes through a pipe of its own.
 */
static const PlaceTable *ask_for_places(const Process *process, Purpose purpose) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC)) fail("cannot create a pipe");
  size_t start = measure_events();
  SEND(find_places, .pid = process->pid, .purpose = purpose, .fd = ends[1]);
  flush_events_from(start);

  PlaceTable table = {.next = tables};
  read_exactly(ends[0], &table.id, sizeof table.id);
  read_exactly(ends[0], &table.count, sizeof table.count);
  table.places = resize(NULL, table.count * sizeof(Place));
  read_exactly(ends[0], table.places, table.count * sizeof(Place));
  close(ends[0]);
  close(ends[1]);

  /* Each node has its own copy of a program. */
  FOR_EACH(PlaceTable, other, tables) {
    if (other->id != table.id) continue;
    free(table.places);
    return other;
  }
  table.is_reached = memset(resize(NULL, table.count), false, table.count);
  tables = memcpy(resize(NULL, sizeof table), &table, sizeof table);
  return tables;
}

/* Returns the places in the program of a process, or NULL if it has none. */
const PlaceTable *load_places(Process *process, Purpose purpose) {
  char path[32];
  struct stat file;
  snprintf(path, sizeof path, "/proc/%d/exe", process->pid);
  if (stat(path, &file)) return NULL;
  long changed = file.st_ctim.tv_sec * SECOND + file.st_ctim.tv_nsec;
  KnownFile wanted = {{purpose, file.st_dev, file.st_ino, file.st_size, changed}};
  const KnownFile *known = (KnownFile *)known_files.data;
  for (size_t i = 0; i < known_files.size / sizeof *known; i++)
    if (!memcmp(&known[i].key, &wanted.key, sizeof wanted.key)) wanted.table = known[i].table;
  if (!wanted.table) {
    wanted.table = ask_for_places(process, purpose);
    append(&known_files, &wanted, sizeof wanted);
  }
  return process->code.tables[purpose] = wanted.table->count > 0 ? wanted.table : NULL;
}

/*
 * Gives each wanted place a probe, and removes those of the other places. NULL wants none. An
 * instruction that the program itself has changed stays.
 */
void write_probes(const Process *process, const PlaceTable *table, const bool *is_wanted) {
  const Thread *thread = find_live_thread(process);
  if (!thread) return;
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/mem", thread->tid);
  int memory = open(path, O_RDWR | O_CLOEXEC);
  if (memory < 0) fail("cannot open %s", path);
  /* Only the pages that change are written, because the kernel must copy them. */
  for (long next = 0; next < table->count;) {
    long start = (process->code.entry + table->places[next].offset) & -PAGE;
    Opcode page[PAGE / sizeof(Opcode)];
    bool is_mapped = pread(memory, page, PAGE, start) == PAGE, has_changed = false;
    for (; next < table->count; next++) {
      const Place *place = &table->places[next];
      long at = process->code.entry + place->offset - start;
      if (at >= PAGE) break;
      bool wants = is_wanted && is_wanted[next];
      Opcode *opcode = &page[at / sizeof *page];
      if (!is_mapped || *opcode != (wants ? place->original : BREAKPOINT)) continue;
      *opcode = wants ? BREAKPOINT : place->original;
      has_changed = true;
    }
    if (has_changed && pwrite(memory, page, PAGE, start) != PAGE) fail("cannot write a probe");
  }
  close(memory);
}

void set_probe(const Process *process, const Place *place) {
  const Thread *thread = find_live_thread(process);
  if (thread)
    replace_opcode(thread, process->code.entry + place->offset, place->original, BREAKPOINT);
}

void restore_coverage_probes(const Process *process) {
  const PlaceTable *table = process->code.tables[FOR_COVERAGE];
  if (!table) return;
  bool *is_wanted = resize(NULL, table->count);
  for (long i = 0; i < table->count; i++) is_wanted[i] = !table->is_reached[i];
  write_probes(process, table, is_wanted);
  free(is_wanted);
}

/* Call this between `execve` and the first instruction. */
void notice_program(Process *process) {
  if (!watches[process->tree->node - nodes].has_coverage) return;
  const PlaceTable *table = load_places(process, FOR_COVERAGE);
  if (table) SEND(covered, .table = table->id);
  restore_coverage_probes(process);
}

/* Call this when a process gets another thread. */
void notice_thread(Process *process) {
  if (process->has_had_threads) return;
  process->has_had_threads = true;
  offer_pauses(process);
  if (!watches[process->tree->node - nodes].node) return;
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/%d/exe", process->pid);
  if (readlink(link, path, sizeof path - 1) > 0)
    SEND(threaded, .node = process->tree->node - nodes, .path = path);
}

static int compare_offsets(const void *offset, const void *place) {
  long difference = *(const long *)offset - ((const Place *)place)->offset;
  return (difference > 0) - (difference < 0);
}

/* Returns the index of the place at this address, or -1. */
long find_place(const Process *process, Purpose purpose, long address) {
  const PlaceTable *table = process->code.tables[purpose];
  if (!table) return -1;
  long offset = address - process->code.entry;
  const Place *found =
      bsearch(&offset, table->places, table->count, sizeof *found, compare_offsets);
  return found ? found - table->places : -1;
}

/* Call this when a thread gets SIGTRAP. Returns whether a probe is the cause. */
bool has_run_probe(const Thread *thread, const Registers *registers) {
  long address = registers->pc - BREAKPOINT_ADVANCE;
  siginfo_t info;
  return (find_place(thread->process, FOR_PAUSES, address) >= 0 ||
          find_place(thread->process, FOR_COVERAGE, address) >= 0) &&
         !ptrace(PTRACE_GETSIGINFO, thread->tid, 0, &info) && info.si_code == BREAKPOINT_CODE;
}

/* Removes a probe that the thread has reached. Returns false if the address is no place. */
bool lift_probe(Thread *thread, long address) {
  bool is_place = false;
  for (Purpose purpose = FOR_PAUSES; purpose <= FOR_COVERAGE; purpose++) {
    const PlaceTable *table = thread->process->code.tables[purpose];
    long place = find_place(thread->process, purpose, address);
    if (place < 0) continue;
    is_place = true;
    replace_opcode(thread, address, BREAKPOINT, table->places[place].original);
    if (purpose == FOR_PAUSES) notice_place(thread, place);
    else if (!table->is_reached[place]) {
      table->is_reached[place] = true;
      SEND(reached, .table = table->id, .place = place);
    }
  }
  return is_place;
}

/*
 * Call this when a thread has stopped with this status. Returns whether it has run a probe, and
 * then puts it back before the real instruction.
 */
bool meet_probe(Thread *thread, int status) {
  Registers registers;
  if (status != W_STOPCODE(SIGTRAP) || !read_registers(thread->tid, &registers) ||
      !has_run_probe(thread, &registers))
    return false;
  registers.pc -= BREAKPOINT_ADVANCE;
  lift_probe(thread, registers.pc);
  write_registers(thread->tid, &registers);
  return true;
}
