/*
 * The faults that act on system calls: those of a node's disk, and breakpoints. They are off until
 * schism asks for them.
 */
#pragma once
#include "supervisor.h"
#include <limits.h>

/* A file that has unsynced changes. */
typedef struct DataFile {
  struct DataFile *next;
  int fd; /* the supervisor's own; it keeps the content of a deleted file */
  dev_t device;
  ino_t inode;
  bool is_marked; /* the meaning is up to each pass over the changes */
  long last_kept; /* the number of the last write that survives this power failure */
} DataFile;

/* A change that has not reached the disk, with all that is needed to undo it. */
typedef struct {
  enum { WRITE, TRUNCATE, CREATE, RENAME, UNLINK } kind;
  long number, time;
  DataFile *file;    /* the written or truncated file, or the one that replaces another */
  DataFile *removed; /* the file that has lost its name */
  char *path, *from; /* the name that has changed, and the old name in a rename */
  long offset, length, old_size;
  Bytes old; /* the earlier content at `offset` */
  bool is_durable;
} Change;

typedef struct {
  Change *changes; /* oldest first */
  size_t count, old_bytes, file_count;
  long last_number;
  DataFile *files;
} Unsynced;

typedef struct {
  long files, bytes;
} Loss;

/* unsynced.c */
DataFile *find_data_file(Unsynced *log, const struct stat *file);
void record_write(Unsynced *log, int fd, long offset, long length);
void record_truncate(Unsynced *log, int fd, long size);
void record_create(Unsynced *log, const char *path);
void record_unlink(Unsynced *log, const char *path, int removed);
void record_rename(Unsynced *log, const char *from, const char *to, int moved, int removed);
long count_unsynced_bytes(const Unsynced *log, const DataFile *file);
void sync_file(Unsynced *log, DataFile *file, long last_number);
void sync_all(Unsynced *log, long last_number);
void drop_durable_changes(Unsynced *log);
int reopen(int fd, int flags);

/* power.c */
Loss cut_power(Unsynced *log, uint64_t seed);
void test_power_failure(const char *folder, bool *has_lost_unsynced, bool *has_kept_synced);

/* disk.c */
#define MUST_WAIT (-1)
typedef struct {
  char *folder; /* as the supervisor sees it; NULL if the node's disk has no faults */
  Unsynced log;
  bool is_stalled, is_failing, is_full;
  long room;       /* the bytes that were freed since the disk became full */
  long rate;       /* bytes per second; 0 if there is no limit */
  long busy_until; /* when the syncs so far are done, at that rate */
} Disk;
Disk *find_disk(const Node *node);
bool is_on_disk(const Disk *disk, int fd);
int check_disk(const Disk *disk, long growth);
long find_transfer_time(const Disk *disk, long bytes);
bool admit_call(Thread *thread, Disk *disk, long growth);
void handle_on_disk(Thread *thread, Disk *disk, Handler *handle);

/* names.c */
bool find_path(int fd, char path[PATH_MAX]);
int open_parent(const Thread *thread, int index, bool is_at, char last[NAME_MAX + 2]);
bool handle_name_call(Thread *thread, Disk *disk);

/* breakpoints.c */
typedef enum { NO_ACTION, CRASH, POWER_FAILURE, HOLD } Action;
typedef struct {
  Action action;
  enum { ANY_CALL, WRITE_CALL, SYNC_CALL, SEND_CALL } call;
  long nth, count;
  uint64_t seed; /* of the power failure */
  pid_t tid;     /* the thread that has reached it, or 0 */
} Breakpoint;
Breakpoint *find_breakpoint(const Node *node);
bool stop_at_breakpoint(Thread *thread);

/* faults.c */
void hold_for_fault(Thread *thread, long deadline);
static inline long later(long a, long b) { return a > b ? a : b; }
static inline bool is_write_call(long call) {
  return call == SYS_write || call == SYS_writev || call == SYS_pwrite64 || call == SYS_pwritev;
}
bool is_sync_call(const Thread *thread);
