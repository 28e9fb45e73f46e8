/*
 * The supervisor runs unmodified Linux programs one thread at a time, on a virtual clock. The same
 * seed and the same commands give the same run, byte for byte.
 *
 * A seccomp filter stops a thread at each system call that can sleep, or that tells the time or a
 * random number (calls.c). The kernel still does the work on files, pipes, sockets and memory. The
 * supervisor only makes sure that no call sleeps in the kernel: it holds the thread until the call
 * can complete at once. When all threads are held, the clock jumps to the next deadline
 * (scheduler.c). So `sleep 3600` takes a millisecond, and the load of the host changes nothing.
 *
 * Each stop costs about 10 µs of the processor. The idea of a user-space scheduler over ptrace is
 * that of rr (O'Callahan et al., "Engineering Record and Replay for Deployability", 2017) and
 * DetTrace (Navarro Leija et al., "Reproducible Containers", 2020).
 *
 * schism controls the supervisor through its standard input and output (protocol.def). All times
 * are in ns.
 */
#pragma once
#define _GNU_SOURCE
#include "guest/clock-page.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <unistd.h>

/* The headers of Debian 11 and Ubuntu 20.04 lack these calls. */
#ifndef SYS_futex_waitv
#undef SYS_close_range
#undef SYS_pidfd_getfd
#undef SYS_epoll_pwait2
#define SYS_close_range 436
#define SYS_pidfd_getfd 438
#define SYS_epoll_pwait2 441
#define SYS_futex_waitv 449
#endif

#define MICROSECOND 1000L
#define MILLISECOND 1000000L
#define NEVER (1L << 62)
#define MAX_NODES 256

/*
 * The folder that process trees see as `/`. It is a tmpfs that covers /sys, in this run's mount
 * namespace only.
 */
#define SANDBOX "/sys"
/* The file behind the shared memory, as process trees see it. */
#define CLOCK_FILE "/dev/.clock"

#define LENGTH(array) (sizeof(array) / sizeof *(array))
#define FOR_EACH(Type, item, list) for (Type *item = (list); item; item = item->next)

typedef struct user_regs_struct Registers;

typedef struct {
  char *data;
  size_t size;
} Bytes;

/* The error of a wall clock. */
typedef struct {
  long offset;                       /* how far it is ahead */
  long drift_rate, drift_start;      /* as in `ClockPage` */
  long strobe_offset, strobe_period; /* it is that much further ahead in every other period */
} Skew;

/* A node of the cluster. */
typedef struct {
  Skew skew;
  struct Jail *jail; /* NULL for programs, which share the sandbox (jails.h) */
} Node;

/*
 * A process tree: a command that schism has started, with all its descendants. It ends when its
 * first process ends, as a container does.
 */
typedef struct Tree {
  struct Tree *next;
  int id;
  Node *node;
  pid_t first_pid;
  int status; /* of the first process as from `waitpid`, or -1 while it runs */
  bool is_paused;
  uint64_t random; /* the state of the generator behind `getrandom` and /dev/urandom */
  int input;       /* the write end of its standard input, or -1 */
  Bytes backlog;   /* input that does not fit into the pipe yet */
  size_t reported_backlog;
  int outputs[2]; /* the read ends of its standard output and error, to keep the pipes open */
  ino_t output_inodes[2];
} Tree;

/* The kernel's form of `struct sigaction`. */
typedef struct {
  uint64_t handler, flags, restorer, mask;
} SignalAction;

typedef struct Process {
  struct Process *next;
  pid_t pid;
  int pidfd;
  Tree *tree;
  bool has_ended;
  bool is_stopped; /* by SIGSTOP */
  bool has_signalfd;
  SignalAction segv_action;
  bool is_killed;    /* by SIGKILL from the supervisor or a process tree, and not from outside */
  bool is_signalled; /* by the `kill` that is running */
  uid_t user;        /* as the process believes (users.c) */
  gid_t group;
} Process;

typedef enum {
  RUNNABLE,
  WAITS_FOR_FILES,
  WAITS_FOR_FUTEX,
  WAITS_FOR_CHILD,
  WAITS_FOR_VFORK,
  WAITS_FOR_TIME, /* or for a signal, which ends every wait but that for a vfork */
  EXITED,         /* a main thread that has called `exit` before the other threads */
  DEAD,
} ThreadState;

/* What the faults know about the call at which a thread stands. */
typedef struct {
  bool is_step, has_begun, is_held;
  long last_change; /* the number of the last change to the node's disk before the call */
  long done_at;     /* when a slow disk completes the call */
} CallFaults;

typedef struct Thread {
  struct Thread *next;
  pid_t tid;
  Process *process;
  ThreadState state;
  long deadline; /* when a held thread wakes at the latest */

  /* The system call at which the thread stands. */
  Registers registers;
  bool is_in_call; /* whether the handler must run (again) before the thread continues */
  long entered;    /* when the call began; relative timeouts count from here */
  uint64_t jitter; /* a random number for this call */
  size_t written;  /* the progress of a long write, or of a read with MSG_WAITALL */
  CallFaults faults;

  struct pollfd *watched; /* copies of the descriptors that it waits for */
  size_t watched_count;
  struct {
    long address, ticket;
    uint32_t value, mask;
    bool is_shared, was_woken;
  } futex;
  pid_t vfork_child;

  int signal;           /* to deliver when it continues */
  bool may_have_signal; /* false only if no signal is pending */
  bool is_urgent;       /* it gets the next turn */
  bool yields;          /* its turn ends after this call */
  int vain_polls;       /* since it last waited or wrote */
  int file_calls;       /* since its last step */
  struct {
    long end, used; /* a virtual time, and the thread's processor time when the window began */
  } window;         /* in which the watchdog measures its speed */
} Thread;

#include "protocol.h"

/* support.c */
#define FAILURE_CODE 125
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
void *resize(void *memory, size_t size);
void append(Bytes *bytes, const void *data, size_t size);
uint64_t next_random(uint64_t *state);
size_t read_text(char *text, size_t capacity, const char *path_format, ...)
    __attribute__((format(printf, 3, 4)));
uint64_t find_field(const char *text, const char *name, int base);
int poll_now(struct pollfd *descriptors, size_t count);
static inline long earlier(long a, long b) { return a < b ? a : b; }

/* sandbox.c */
extern volatile ClockPage *clock_page;
extern Node nodes[MAX_NODES];
void write_text(const char *path, const char *text);
void become_root(void);
void create_parents(const char *path);
void enter_namespaces(void);
void create_sandbox(void);
void bind_into_sandbox(const char *source, const char *target);
static inline long now(void) { return clock_page->now; }

/* trees.c */
extern Tree *trees;
void start_tree(int id, Node *node, char *const argv[], char *const env[], const char *folder);
Tree *find_tree(int id);
void signal_tree(Tree *tree, int signal);
void feed_trees(void);
bool report_ended_trees(void);
void give_up_after_turn(Tree *tree, const char *reason);
void give_up(Thread *thread, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* release.c */
void release_trees(void);

/* threads.c */
extern Thread *threads;
extern Process *processes;
Thread *add_thread(pid_t tid, Process *parent, Tree *tree);
Thread *find_thread(pid_t tid);
int await_stop(Thread *thread);
void await_end(Process *process);
bool has_other_threads(const Thread *thread);
void enforce_thread_limits(Thread *thread);
void end_vfork(pid_t child);
void forget_dead_threads(void);

/* tracee.c */
long argument(const Thread *thread, int index);
void set_argument(Registers *registers, int index, long value);
bool peek(const Thread *thread, long address, void *data, size_t size);
bool poke(const Thread *thread, long address, const void *data, size_t size);
void poke_zeros(const Thread *thread, long address, size_t size);
long push_scratch(const Thread *thread, const void *data, size_t size);
int borrow(const Process *process, int fd);
void answer(Thread *thread, long result);
long run_call(Thread *thread, Registers registers);
bool rewind_call(Thread *thread);

/* target.c */
typedef struct {
  int copy;
  struct stat file;
} Target;
const Target *find_target(const Thread *thread);
void forget_target(void);

/* buffers.c */
size_t measure_buffers(const Thread *thread);
size_t read_buffers(const Thread *thread, size_t offset, void *data, size_t size);
size_t fill_buffers(const Thread *thread, size_t offset, const void *data, size_t size);

/* exec.c */
void prepare_program(Thread *thread);

/* scheduler.c */
typedef enum { HELD, TIMED_OUT, INTERRUPTED } WaitResult;
extern uint64_t schedule_random;
WaitResult wait_for(Thread *thread, ThreadState what, long deadline);
void watch(Thread *thread, int copy, short events);
void wake(Thread *thread);
void pause_after_turn(void);
long run_until(long limit);

/* turn.c */
extern uint64_t digest;
extern long steps;
extern FILE *trace;
void add_to_digest(const void *data, size_t size);
void take_turn(Thread *thread);

/* watchdog.c */
extern long spin_limit;
void start_watchdog(void);
void check_progress(Thread *thread);

/*
 * calls.c. A handler runs when a thread enters the call, and again each time that the thread wakes.
 * It does one of three things: it calls `answer` or `run_call` to complete the call, it holds the
 * thread with `wait_for`, or it does nothing, and the kernel runs the call.
 */
typedef void Handler(Thread *thread);
typedef struct {
  const char *name;
  Handler *handle;
  bool (*is_file_call)(const Thread *thread);
} Call;
const Call *find_call(long number);
void install_filter(void);

/* threads.c */
Handler handle_exit;

/* transfer.c */
Handler handle_read, handle_write;
bool is_on_file(const Thread *thread);

/* faults.c; faults.h has the rest */
void handle_with_faults(Thread *thread, Handler *handle);

/* polling.c */
Handler handle_epoll_wait, handle_poll, handle_select;

/* futex.c */
Handler handle_futex;
void wake_changed_futexes(const Process *process);

/* time.c */
Handler handle_clock_gettime, handle_gettimeofday, handle_time, handle_nanosleep, handle_yield;
long read_duration(const Thread *thread, long address, long fraction_unit);
void write_duration(const Thread *thread, long address, long ns, long fraction_unit);
long deadline_after(const Thread *thread, long duration);
long deadline_at(clockid_t clock, long time);

/* rdtsc.c */
Handler handle_sigaction;
bool emulate_rdtsc(Thread *thread);

/* skew.c */
void select_node_clock(const Node *node);
void set_clock_offset(Node *node, long offset);
void set_clock_drift(Node *node, long rate);
void set_clock_strobe(Node *node, long offset, long period);
long measure_clock_offset(const Node *node);

/* timers.c */
Handler handle_alarm, handle_itimer, handle_timer_create, handle_timer_delete, handle_timer_time,
    handle_eventfd, handle_timerfd_create, handle_timerfd_time;
long fire_timers(void);
void remove_timers(const Process *process, bool keeps_those_that_survive_exec);

/* signals.c */
Handler handle_kill, handle_signalfd, handle_signal_wait;
void send_signal(Process *process, int signal);
void notice_signal(Process *process, int signal);
void check_signal_stop(const Thread *thread, int signal);
void check_pending_signals(const Thread *thread);
bool peek_signal(pid_t tid, bool is_shared, int nth, siginfo_t *info);
bool has_signal(Thread *thread);
bool may_have_signalfd_input(const Thread *thread);

/* retry.c */
#define NO_JOB_CONTROL                                                                             \
  "uses job control (SIGTSTP or WUNTRACED), which the supervisor does not emulate"
bool waits_for_stop(const Thread *thread);
Handler handle_child_wait, handle_lock, handle_semop;

/* files.c */
Handler handle_stat, handle_fallocate, handle_sync;
ino_t find_shown_inode(dev_t device, ino_t inode);
void note_file_write(const struct stat *file);
void note_new_file(const struct stat *file, long wall_time);

/* listing.c */
Handler handle_getdents;

/* stamps.c */
void stamp_files(const Thread *thread);
void finish_creation(void);

/* host.c */
#define PROCESSORS 2
#define MEMORY_KB (8L << 20)
#define FREE_KB (6L << 20)
Handler handle_getrandom, handle_host_query;
void draw_random_bytes(Tree *tree, char *bytes, size_t size);
long write_random_bytes(Thread *thread, long address, size_t size);

/* procfs.c */
bool read_proc_file(Thread *thread, int copy);
