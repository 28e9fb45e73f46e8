/*
 * Snapshots of a whole run. A snapshot is only data: the supervisor's own variables, the sandbox's
 * files, and a description of each process and of each kernel object behind a descriptor. A restore
 * kills all processes and builds new ones, with the same IDs and parents. So a branch may kill
 * nodes and close whatever it likes. The method is that of CRIU, without its need for root.
 *
 * A frozen `fork` would be a cheaper copy of a process, but it would die with process 1 of its
 * jail. Instead, a restored process maps its saved pages privately, and copies only those that it
 * changes.
 *
 * A state that cannot be built again exactly is refused, and the run goes on as if nothing had
 * happened. A restore that goes wrong ends the supervisor. schism then replays from the start.
 */
#pragma once
#include "files/files.h"
#include "jails/jails.h"
#include "network/network.h"
#include "snapshot/obstacles.h"
#include <dirent.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <termios.h>

/* A restore rewinds all variables except those with this mark. */
#define LASTING __attribute__((section("lasting")))

/* AddressSanitizer must be told which bytes of the supervisor's own allocators are in use. */
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#define POISON ASAN_POISON_MEMORY_REGION
#define UNPOISON ASAN_UNPOISON_MEMORY_REGION
#define RED_ZONE 32
static inline char *find_shadow(const char *address) {
  size_t scale, offset;
  __asan_get_shadow_mapping(&scale, &offset);
  return (char *)(((uintptr_t)address >> scale) + offset);
}
#else
#define POISON(start, size) (void)0
#define UNPOISON(start, size) (void)0
#define RED_ZONE 0
#endif
#define UNSANITIZED __attribute__((no_sanitize_address))

/* store.c */

/* Memory outside the heap, which is freed all at once. */
typedef struct Pool Pool;
extern Pool *pool; /* from which `allot` takes */
void *allot(size_t size);
char *allot_text(const char *text);
void *extend(void *items, size_t *count, size_t size);
void free_pool(Pool *chunks);

#define LIST(Type)                                                                                 \
  struct {                                                                                         \
    Type *items;                                                                                   \
    size_t count;                                                                                  \
  }
/* Appends an item of zeros. The earlier items may move. */
#define ADD(list)                                                                                  \
  ((list).items = extend((list).items, &(list).count, sizeof *(list).items),                       \
   &(list).items[(list).count - 1])
#define EACH(item, list)                                                                           \
  for (typeof(*(list).items) *item = (list).items; item < (list).items + (list).count; item++)

/* A part of the store, a sparse file in memory with the pages and contents of all snapshots. */
typedef struct {
  long offset, size;
} Region;

extern int store;
bool open_store(void);
Region reserve_region(long size);
Region grow_region(Region old, long size);
void keep_region(Region region);
void free_region(Region region);
bool is_zero(const char *data, long size);
void save_bytes(long offset, const char *data, long size);
void load_bytes(Region region, char *data);
Region save_content(int fd);
void restore_content(int fd, Region content);

/* script.c */

/* The scratch page of `push_scratch`, and the unused end of the vDSO before it. */
#define SCRATCH_ADDRESS (VDSO_ADDRESS + VDSO_SIZE)
#define INTERPRETER_ADDRESS (SCRATCH_ADDRESS - 128)
/* Where a process has its scripts while it is being restored. */
#define WORK_ADDRESS (VDSO_ADDRESS + 0x10000)
#define WORK_SIZE (16L << 20)

/* System calls for a stopped thread to make, with the data that they point to. */
typedef struct {
  pid_t tid; /* 0 for the supervisor itself */
  long interpreter, area, capacity;
  Bytes data, calls;
  long first_result; /* what `script_result` holds before the first call */
} Script;

Script start_script(pid_t tid);
Script start_long_script(pid_t tid);
void install_interpreter(pid_t pid, long address);
long add_data(Script *script, const void *data, size_t size);
void add_call(Script *script, long number, const long arguments[6]);
long try_script(Script *script);
long run_script(Script *script);
void read_result(const Script *script, long address, void *data, size_t size);
#define CALL(script, name, ...) add_call(script, SYS_##name, (long[6]){__VA_ARGS__})
int await_tracee(pid_t tid);
uint64_t block_signals(pid_t tid);
void place_thread(pid_t tid, const Registers *registers, uint64_t mask);
int open_proc(pid_t pid, const char *name, int flags);
char *read_proc(pid_t pid, const char *format, ...) __attribute__((format(printf, 2, 3)));
unsigned long read_stat_field(const char *text, int number);

/* files.c */

/* A path, as the processes of a jail see it. Without a jail, it is the supervisor's path. */
typedef struct {
  const Jail *jail;
  const char *path;
} JailPath;

typedef struct SavedFile {
  char *name;
  struct stat status;
  size_t rank;        /* in the listing of its folder */
  bool is_mount;      /* then only the name counts, unless it is the root of a jail */
  bool is_from_image; /* the node has not changed it, so only the name counts */
  Region content;
  char *target;                 /* of a symbolic link */
  LIST(struct SavedFile) files; /* by name */
} SavedFile;

int open_place(JailPath place, int flags);
bool leads_to(JailPath place, const struct stat *wanted);
void save_files(SavedFile *root);
void restore_files(const SavedFile *root);
const char *find_saved_path(const SavedFile *folder, const struct stat *status);

/* contents.c */
const Region *find_content(const struct stat *status);
void note_content(const struct stat *status, Region content);
void end_contents(void);
void doubt_content(int fd);
void forget_contents(void);
void await_later_times(void);

/* shared.c */

/* A file without a name, or shared memory. */
typedef struct Nameless {
  struct Nameless *next;
  dev_t device;
  ino_t inode;
  mode_t mode;
  JailPath place; /* with the name that the kernel shows */
  Region content;
  bool is_complete; /* otherwise the content has only the parts that processes have mapped */
  bool may_be_sealed;
  int fd; /* during a restore */
} Nameless;

/* A segment of System V shared memory. */
typedef struct {
  const Jail *jail;
  int key, id, mode;
  Region content;
} Segment;

Nameless *save_nameless_file(int fd, const struct stat *status, JailPath place);
Nameless *save_nameless_memory(pid_t pid, Nameless wanted, long start, long end, long offset,
                               bool is_swapped);
void restore_nameless(Nameless *file);
void save_segments(const Jail *jail);
void check_leftovers(void);
void restore_segments(const Jail *jail);

/* memory.c */

#define STORE_NAME "schism-snapshots"

typedef struct {
  long address;
  Region content;
} Piece;

typedef struct {
  long start, end, offset;
  enum { ANONYMOUS, MAPPED_FILE, SEGMENT } kind;
  int protection, flags, key;
  int source; /* the index of its file, or the ID of its segment */
  bool may_write, is_not_forked, is_wiped_on_fork;
  LIST(Piece) pieces; /* the pages that differ from the file, or from zero */
} Mapping;

typedef struct {
  JailPath place;
  Nameless *nameless;
  bool is_writable;
} MappedFile;

typedef struct {
  LIST(Mapping) mappings;
  LIST(MappedFile) files;
  long vdso; /* the address of the kernel's own */
} Memory;

/* A line of /proc/PID/maps. */
typedef struct {
  long start, end, offset;
  int protection;
  bool is_shared;
  dev_t device;
  ino_t inode;
  char path[PATH_MAX];
} MapsLine;

bool parse_maps_line(const char *text, MapsLine *line);
void save_memory(Memory *memory, const Process *process);
void clear_memory(pid_t pid, const Memory *memory);
void restore_memory(pid_t pid, const Memory *memory);

/* descriptors.c */
/* What a socket is connected to, and its options (sockets.c). */
typedef struct Socket Socket;

/* A descriptor that an epoll watches. */
typedef struct {
  int fd;
  uint32_t events;
  uint64_t data;
  int rank;       /* among the ready events, from 1; or 0 */
  bool has_fired; /* with EPOLLONESHOT */
  const struct Object *empty_pipe;
} Interest;

/* An open file description. Several descriptors may refer to one. */
typedef struct Object {
  struct Object *next;
  enum { PERMANENT, NAMED, NAMELESS, PIPE, SOCKET, EVENTFD, SIGNALFD, PIDFD, EPOLL } kind;
  int fd; /* the supervisor's copy, while it saves or restores */
  int flags, holder_fd;
  struct stat status;
  const Jail *jail; /* of its first holder */
  const char *root; /* of that holder */
  pid_t holder;     /* the first process that has it, or 0 for the supervisor */
  uint64_t value;   /* a position, a capacity, a count, a mask or a process ID */
  long eventfd_id;
  bool is_semaphore;
  JailPath place;
  Nameless *nameless;
  Bytes unread;
  struct termios *terminal; /* the settings, if it is the terminal of its jail */
  Socket *socket;
  LIST(Interest) interests;
} Object;

typedef struct {
  int fd;
  Object *object;
  bool closes_on_exec;
  char *locks; /* the lines of its fdinfo, if it holds any */
} Slot;

typedef LIST(Slot) Table;

void list_descriptors(Table *table, pid_t pid);
void save_table(Table *table, const Process *process);
void suspect_holder(const Object *object);
void save_places(void);
void close_copies(void);
void clear_own_table(const Table *table);
void restore_objects(void);
void restore_own_table(const Table *table);

/* tables.c */
int open_channel(void);
void close_channel(void);
void send_descriptors(Script *script, const int *fds, size_t count);
void save_locks(Slot *slot, const char *info);
void restore_table(pid_t pid, const Table *table);

/* epoll.c */
void save_interests(Object *epoll, const char *info);
void check_epolls(const Table *table, const Process *process);
void save_ready_events(pid_t pid);
void restore_interests(pid_t pid);

/* sockets.c */
void save_socket(Object *object);
void check_sockets(void);
bool take_from_sockets(void);
void restore_sockets(void);
void claim_listener(Script *script, const Slot *slot);

/* threads.c */
typedef LIST(siginfo_t) Signals;

/* What only a thread itself can ask the kernel for. */
typedef struct {
  stack_t signal_stack;
  long tid_address;
  int death_signal;
  char name[16];
} ThreadSettings;

typedef struct {
  pid_t tid, inner_tid;
  Registers registers;
  LIST(Bytes) other_registers; /* for each of OTHER_REGISTER_SETS */
  Spin spin;
  uint64_t mask;
  Signals signals;
  ThreadSettings asked;
  long robust_list, robust_size;
  int nice;
} SavedThread;

void check_thread(const Thread *thread);
void save_thread(SavedThread *saved, const Thread *thread);
void restore_thread(const SavedThread *saved, pid_t inner_pid);

/* processes.c */

/* A process has one ID for the supervisor, and one for its node (ids.c). */
typedef struct {
  pid_t outer, inner;
} Id;

typedef struct {
  Process *process; /* NULL for a zombie */
  const Node *node;
  Id id, group, session;
  pid_t parent;
  int status;                   /* of a zombie */
  const char *program, *folder; /* as the process sees them */
  Table table;
  Memory memory;
  LIST(SavedThread) threads; /* the main thread is the first */
  Signals signals;
  struct Attributes *attributes;
  struct rlimit limits[RLIM_NLIMITS];
} SavedProcess;

void describe_process(SavedProcess *saved, Process *process);
void describe_zombies(void);
const SavedProcess *find_saved(pid_t pid);
void save_process(SavedProcess *saved);
void restore_process(const SavedProcess *saved);

/* spawn.c and families.c */
void check_family(const SavedProcess *saved);
bool is_first(const SavedProcess *saved);
const SavedProcess *create_in_family(const SavedProcess *saved);
void complete_families(void);
void save_last_ids(void);
void spawn_processes(void);
void clone_as(Script *script, const Node *node, Id id, long flags);
void restore_last_ids(void);

/* heap.c */
typedef struct {
  Region variables, heap;
  Region shadow; /* what AddressSanitizer knows about the heap */
} OwnState;

bool has_own_heap(void);
OwnState save_own_state(void);
void restore_own_state(OwnState state);

/* snapshot.c */

typedef struct Snapshot {
  struct Snapshot *next;
  long id;
  bool is_complete, is_forgotten;
  Pool *pool;
  LIST(Region) regions;
  long mount_count;
  pid_t last_id, last_inner_ids[MAX_NODES];
  int channel; /* a descriptor that is free in every process */
  OwnState own_state;
  Table own_table;
  SavedFile files;
  Object *objects;
  Nameless *nameless;
  LIST(Segment) segments;
  LIST(SavedProcess) processes; /* oldest first, with the zombies */
} Snapshot;

/* The one that is being saved or restored. */
extern Snapshot *snapshot;
void note_renewal(const struct stat *old, const struct stat *new);

/* For the hooks: lazy.c and contents.c */
int pass_memory_calls(Thread *thread, int status);
void doubt_mapped_content(const Thread *thread);
