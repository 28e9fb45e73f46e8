/*
 * The faults that act on system calls: those of a node's disk, and breakpoints. They are off until
 * schism asks for them.
 */
#pragma once
#include "files/files.h"

#define SECTOR 512L

/* What a sync promises. unsynced.c explains both. */
typedef enum { EXT4, POSIX } Rules;

/* A file or folder that has unsynced changes, or is mapped. */
typedef struct DataFile {
  struct DataFile *next;
  int fd; /* the supervisor's own; it keeps the content of a deleted file */
  dev_t device;
  ino_t inode;
  mode_t mode;
  /* Of a mapped file, or else -1: the content at the time of the last look (mappings.c). */
  int shadow;
  long stale_start, stale_end; /* the bytes of the shadow that a recorded write has outdated */

  /* The meaning of these is up to each pass over the changes. */
  bool is_marked;
  long size, last_kept, first_lost, torn;
  uint64_t seed;
} DataFile;

/* A name in a folder, and the files that it had before and after a change. Both may be NULL. */
typedef struct {
  DataFile *folder;
  char *name;
  DataFile *before, *after;
  long previous; /* the number of the last change of the same name */
} Entry;

#define KEEPS_SIZE (-1)

/* A change that has not reached the disk, with all that is needed to undo it. */
typedef struct {
  enum { WRITE, RESIZE, NAMING } kind; /* a write stays within one page */
  long number, time;
  DataFile *file;                /* that is written or resized */
  long offset, length, old_size; /* a resize has the new size as its offset */
  Bytes old;                     /* the earlier content at `offset` */
  Entry entries[2];              /* a rename has both */
  bool is_durable;
} Change;

typedef struct {
  Rules rules;
  Change *changes; /* oldest first */
  size_t count, old_bytes, file_count;
  long last_number;
  DataFile *files;
} Unsynced;

typedef struct {
  long files, bytes;
} Loss;

/* unsynced.c */
DataFile *find_data_file(Unsynced *log, int fd);
DataFile *keep_file(Unsynced *log, int fd);
void mark_required_names(Unsynced *log);
void drop_durable_changes(Unsynced *log);
void sync_file(Unsynced *log, DataFile *file, long last_number);
void sync_range(Unsynced *log, DataFile *file, long start, long end, long last_number);
void sync_all(Unsynced *log, long last_number);
bool is_written_back(const Change *change);
void write_back_old_changes(Unsynced *log);
long count_unsynced_bytes(const Unsynced *log, const DataFile *file);
void record_page(Unsynced *log, Change write);
void record_write(Unsynced *log, int fd, long offset, long length);
void record_resize(Unsynced *log, int fd, long size);
void record_naming(Unsynced *log, Entry first, Entry second);

/* mappings.c */
bool follow_mapping(Unsynced *log, int fd);
void record_stores(Unsynced *log, DataFile *file, long start, long end);
Bytes preview_stores(const Unsynced *log);
void record_all_stores(Unsynced *log);
void forget_mappings(Unsynced *log);
void sync_mapped_range(const Thread *thread, Unsynced *log, bool is_done);

/* power.c */
Loss lose_all_changes(Unsynced *log);
Loss cut_power(Unsynced *log, uint64_t seed);
void test_power_failure(int folder, bool *has_lost_unsynced, bool *has_kept_synced);

/* restore.c */
bool remove_recursively(int parent, const char *name);
void restore_names(Unsynced *log);

/* disk.c */
#define MUST_WAIT (-1)
typedef struct {
  const Node *node;
  char *folder; /* as the node sees it; NULL if the node's disk has no faults */
  Unsynced log;
  long next_write_back;
  bool is_stalled, is_failing, is_full;
  long room;            /* the bytes that were freed since the disk became full */
  long rate;            /* bytes per second; 0 if there is no limit */
  long busy_until;      /* when the syncs so far are done, at that rate */
  long refused, slowed; /* the node's calls since the last such fault began */
  unsigned power_failures;
  Bytes last_loss; /* describes the last power failure, if a plan has chosen its state */

  bool is_captured; /* see capture.c */

  /* For disk-events.c. */
  bool is_recorded;
  bool records_file_changes;
  bool has_run;      /* since the last report */
  bool has_crashed;  /* at a breakpoint, since the node's last start */
  long sent_after;   /* the number of the last change after which the node has sent something */
  uint64_t reported; /* a hash of the last report */
} Disk;
typedef struct {
  int fd;
  long offset, length;
  bool is_synced, is_direct;
} Write;
Disk *find_disk(const Node *node);
bool is_on_disk(const Disk *disk, int fd);
const char *name_on_disk(const Disk *disk, int fd, char buffer[PATH_MAX]);
int open_on_disk(const Disk *disk, const char *path);
int open_own_view(const Disk *disk, int folder);
int check_disk(const Disk *disk, long growth);
bool admit_call(Thread *thread, Disk *disk, long growth);
long find_transfer_time(const Disk *disk, long bytes);
long reserve_transfer(Disk *disk, long bytes);
bool is_sync_call(const Thread *thread);
long begin_sync(Disk *disk, int fd, long *bytes);
void end_sync(Disk *disk, int fd, long last_change);
Write describe_write(int fd, long offset, long length, int flags);
int begin_write(Disk *disk, Write write);
bool admit_write(Thread *thread, Disk *disk, Write write);
void handle_on_disk(Thread *thread, Disk *disk, Handler *handle);

/* capture.c */
void capture_write(Thread *thread, const Disk *disk, Write write);
void capture_failure(Thread *thread, const Disk *disk, int error);
void capture_sync(const Disk *disk, int fd);
void capture_change(const Unsynced *log, const Change *change);

/* crash-states.c */
/* The path that was printed last. A run of changes usually belongs to one file. */
typedef struct {
  const Disk *disk;
  const DataFile *file;
  const char *path;
  char buffer[PATH_MAX];
} PathCache;
void print_action(Bytes *text, PathCache *paths, const Change *change);
void describe_unsynced(Bytes *text, const Disk *disk);
Loss cut_power_keeping(Disk *disk, const char *list);

/* disk-events.c */
void note_call_for_disk(const Thread *thread, Disk *disk);
void report_sync(Disk *disk, const char *call, int fd);
const char *find_changed_file(const Thread *thread, char name[NAME_MAX + 1]);
void report_file_change(const Thread *thread);
void report_unsynced(void);
void report_boot(const Node *node);

/* names.c */
bool handle_name_call(Thread *thread, Disk *disk, Handler *handle);

/* breakpoints.c */
typedef enum { NO_ACTION, CRASH, POWER_FAILURE, HOLD, FAIL } Action;
typedef struct {
  Action action;
  enum { ANY_CALL, WRITE_CALL, SYNC_CALL, SEND_CALL, END_OF_SYNC, FILE_CHANGE } call;
  const Node *caller; /* whose calls count */
  long nth, count;
  char *keeps;   /* the changes that survive the power failure, or "" */
  uint64_t seed; /* decides that otherwise */
  pid_t tid;     /* the thread that has reached it, or 0 */
  char *file;    /* that this thread was syncing */
  enum { NOT_FAILED, CUT_SHORT, FAILED } failure; /* how far the action FAIL has got */
} Breakpoint;
Breakpoint *find_breakpoint(const Node *node);
bool is_send(const Thread *thread);
bool is_due_to_fail(const Node *node, int call);
bool stop_at_breakpoint(Thread *thread);
bool stop_at_end_of_sync(const Thread *thread, int fd);

/* spares.c */
bool park_spare(Thread *thread);

/* faults.c */
static inline bool is_write_call(long call) {
  return call == SYS_write || call == SYS_writev || call == SYS_pwrite64 || call == SYS_pwritev ||
         call == SYS_pwritev2;
}
void hold_for_fault(Thread *thread, long deadline);
void wake_held_threads(const Node *node);
bool is_running(const Node *node);
void handle_with_faults(Thread *thread, Handler *handle);
Loss fail_power(Disk *disk, const char *keeps, uint64_t seed);
