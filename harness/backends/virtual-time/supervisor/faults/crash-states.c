/*
 * Chosen crash states. The unsynced changes of a disk have the positions 1, 2, 3 and so on, from
 * the oldest. A list such as "1-2, 4 torn" says which of them survive a power failure. A change
 * survives only with the earlier ones that it needs, so no list yields a state that the file system
 * could not reach.
 */
#include "faults/faults.h"
#include <stdarg.h>

/* A description has the newest changes. Each of them has one bit in a word. */
#define MAX_DESCRIBED 64
/* A report must also show an older change that a power failure has lost. */
#define MAX_SETTLED 256

static bool is_append(const Change *change) {
  return change->kind == WRITE && change->old_size != KEEPS_SIZE;
}

static bool share_name(const Change *a, const Change *b) {
  return a->entries[0].previous == b->number || a->entries[1].previous == b->number;
}

/* Whether a change can be on the disk, and be visible there, only together with an earlier one. */
static bool needs(Rules rules, const Change *change, const Change *older) {
  /* The journal of ext4 holds names and sizes, and it survives up to some point. */
  bool is_in_journal = rules == EXT4 && (change->kind != WRITE || is_append(change));
  if (is_in_journal && older->kind != WRITE) return true;
  if (change->kind == NAMING) {
    const Entry *target = &change->entries[1];
    if (older->kind == NAMING) return share_name(change, older);
    return rules == EXT4 && target->before && target->after == older->file;
  }
  if (older->kind == NAMING) return older->entries[0].after == change->file;
  if (older->file != change->file) return false;
  if (older->kind == RESIZE) return true;
  if (change->kind == RESIZE) return false;
  /* A page is written back with all its changes so far. */
  return older->offset / PAGE == change->offset / PAGE || (is_in_journal && is_append(older));
}

/* Returns the boundary between two sectors near the middle of a write, or 0 if it has none. */
static long find_tear(const Change *change) {
  long first = change->offset / SECTOR + 1, last = (change->offset + change->length - 1) / SECTOR;
  return change->kind == WRITE && first <= last ? (first + last) / 2 * SECTOR : 0;
}

/* Leaves only the second part of a write to be undone. */
static void tear(Unsynced *log, Change *write) {
  long kept = find_tear(write) - write->offset, old = earlier(kept, write->old.size);
  memmove(write->old.data, write->old.data + old, write->old.size - old);
  write->old.size -= old;
  log->old_bytes -= old;
  write->offset += kept;
  write->length -= kept;
  if (is_append(write)) write->old_size = later(write->old_size, write->offset);
}

/* Marks the listed changes as durable. Returns the one that is to be torn, or NULL. */
static Change *mark_listed(Unsynced *log, const char *list) {
  Change *torn = NULL;
  for (size_t i = 0; i < log->count; i++)
    log->changes[i].is_durable = !strcmp(list, "all") || is_written_back(&log->changes[i]);
  for (char *rest = (char *)list; *(rest += strcspn(rest, "123456789"));) {
    size_t first = strtoul(rest, &rest, 10);
    size_t last = *rest == '-' ? strtoul(rest + 1, &rest, 10) : first;
    if (!strncmp(rest, " torn", 5) && last >= first && last <= log->count)
      torn = &log->changes[--last];
    for (size_t i = first; i <= last && i <= log->count; i++) log->changes[i - 1].is_durable = true;
  }
  return torn && find_tear(torn) ? torn : NULL;
}

static void mark_needed(Unsynced *log, const Change *torn) {
  for (size_t i = log->count; i-- > 0;) {
    const Change *change = &log->changes[i];
    if (!change->is_durable && change != torn) continue;
    for (Change *older = log->changes; older < change; older++) {
      older->is_durable = older->is_durable || needs(log->rules, change, older);
      /* The file keeps its size, so an earlier append that is lost leaves a hole. */
      if (log->rules == POSIX && is_append(change) && is_append(older) &&
          older->file == change->file)
        older->old_size = KEEPS_SIZE;
    }
  }
  mark_required_names(log);
}

__attribute__((format(printf, 2, 3))) static void print(Bytes *text, const char *format, ...) {
  char part[100];
  va_list arguments;
  va_start(arguments, format);
  append(text, part, vsnprintf(part, sizeof part, format, arguments));
  va_end(arguments);
}

/* Adds a column with the path of a file, or with that of a name in a folder. */
static void print_path(Bytes *text, PathCache *last, const DataFile *file, const char *name) {
  if (last->file != file) last->path = name_on_disk(last->disk, file->fd, last->buffer);
  last->file = file;
  const char *path = last->path;
  print(text, "\t");
  size_t start = text->size;
  append(text, path, strlen(path));
  if (name && *path) print(text, "/");
  if (name) append(text, name, strlen(name));
  for (char *at = text->data + start; at < text->data + text->size; at++)
    if ((unsigned char)*at < ' ') *at = '?';
}

/* Adds three columns: the action, the path, and the page or size or new path. */
void print_action(Bytes *text, PathCache *paths, const Change *change) {
  const Entry *from = change->entries, *to = from + 1;
  if (change->kind != NAMING) {
    print(text, change->kind == WRITE ? "write" : "resize");
    print_path(text, paths, change->file, NULL);
    return print(text, "\t%ld", change->offset / (change->kind == WRITE ? PAGE : 1));
  }
  print(text, to->folder ? "rename" : from->after ? "create" : "remove");
  print_path(text, paths, from->folder, from->name);
  if (to->folder) print_path(text, paths, to->folder, to->name);
  else print(text, "\t");
}

/* Prints the positions that a change needs, without those that it needs through others. */
static void print_needs(Bytes *text, Rules rules, const Change *changes, size_t index,
                        size_t skipped, uint64_t needed[MAX_DESCRIBED]) {
  needed[index] = 0;
  print(text, "\t");
  for (size_t older = index; older-- > 0;) {
    if (needed[index] >> older & 1 || !needs(rules, &changes[index], &changes[older])) continue;
    print(text, "%zu ", skipped + older + 1);
    needed[index] |= needed[older] | 1UL << older;
  }
}

/*
 * Replaces `text` by one line for each of the newest changes. crash-states.ts reads its columns:
 * position, action, path, page or size or new path, needed positions, and flags.
 */
static void describe(Bytes *text, const Disk *disk, const Change *changes, size_t count,
                     const Change *torn) {
  bool is_settled = text == &disk->last_loss;
  size_t skipped = count - earlier(count, is_settled ? MAX_SETTLED : MAX_DESCRIBED);
  uint64_t needed[MAX_DESCRIBED];
  PathCache paths = {disk};
  text->size = 0;
  for (size_t i = skipped; i < count; i++) {
    const Change *change = &changes[i];
    print(text, "%zu\t", i + 1);
    print_action(text, &paths, change);
    if (is_settled) print(text, "\t");
    else print_needs(text, disk->log.rules, changes + skipped, i - skipped, skipped, needed);
    print(text, "\t%s%s%s%s\n", change->is_durable ? "kept " : "", change == torn ? "torn " : "",
          find_tear(change) ? "long " : "", change->number <= disk->sent_after ? "sent " : "");
  }
}

/* Describes the changes that a power failure would find now. It does not change the log. */
void describe_unsynced(Bytes *text, const Disk *disk) {
  const Unsynced *log = &disk->log;
  Bytes stores = preview_stores(log), all = {0};
  if (stores.size == 0) return describe(text, disk, log->changes, log->count, NULL);
  if (log->count > 0) append(&all, log->changes, log->count * sizeof(Change));
  append(&all, stores.data, stores.size);
  describe(text, disk, (Change *)all.data, all.size / sizeof(Change), NULL);
  free(stores.data);
  free(all.data);
}

/* Cuts the power so that the listed changes survive, and describes that in `last_loss`. */
Loss cut_power_keeping(Disk *disk, const char *list) {
  Unsynced *log = &disk->log;
  record_all_stores(log);
  forget_mappings(log);
  Change *torn = mark_listed(log, list);
  mark_needed(log, torn);
  if (torn && torn->is_durable) torn = NULL;
  describe(&disk->last_loss, disk, log->changes, log->count, torn);
  if (torn) tear(log, torn);
  drop_durable_changes(log);
  return lose_all_changes(log);
}
