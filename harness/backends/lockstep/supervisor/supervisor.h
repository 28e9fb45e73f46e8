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
#include "processor.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* The headers of Debian 11 and Ubuntu 20.04 lack these calls. */
#ifndef SYS_futex_waitv
#undef SYS_close_range
#undef SYS_pidfd_getfd
#undef SYS_epoll_pwait2
#undef SYS_openat2
#define SYS_openat2 437
#define SYS_close_range 436
#define SYS_pidfd_getfd 438
#define SYS_epoll_pwait2 441
#define SYS_futex_waitv 449
#endif

#define MICROSECOND 1000L
#define MILLISECOND 1000000L
#define NEVER (1L << 62)
#define MAX_NODES 256
/* The supervisor knows the system calls with lower numbers. */
#define MAX_CALLS 450
#define PAGE 4096L
#ifndef MADV_DONTNEED_LOCKED
#define MADV_DONTNEED_LOCKED 24
#endif

/*
 * The folder that process trees see as `/`. It is a tmpfs that covers /sys, in this run's mount
 * namespace only.
 */
#define SANDBOX "/sys"
/* The file behind the clock page, as process trees see it. */
#define CLOCK_FILE "/dev/.clock"

#define LENGTH(array) (sizeof(array) / sizeof *(array))
#define FOR_EACH(Type, item, list) for (Type *item = (list); item; item = item->next)

#include "state.h"

#include "protocol.h"

/* support.c */
#define FAILURE_CODE 125
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
void *resize(void *memory, size_t size);
void append(Bytes *bytes, const void *data, size_t size);
uint64_t next_random(uint64_t *state);
size_t read_text(char *text, size_t capacity, const char *path_format, ...)
    __attribute__((format(printf, 3, 4)));
const char *find_line(const char *text, const char *name);
void copy_line(FILE *out, const char *text, const char *name);
uint64_t find_field(const char *text, const char *name, int base);
int poll_now(struct pollfd *descriptors, size_t count);
uint64_t hash(uint64_t state, const void *data, size_t size);
static inline long earlier(long a, long b) { return a < b ? a : b; }
static inline long later(long a, long b) { return a > b ? a : b; }

/* sandbox.c */
extern ClockPage *const clock_page;
extern volatile ClockPage *shared_clock;
extern Node nodes[MAX_NODES];
extern long mount_count;
extern char vdso_code[VDSO_SIZE];
void write_text(const char *path, const char *text);
void become_root(const char *own_proc);
void create_parents(const char *path);
void enter_namespaces(char **argv);
void make_read_only(const char *path);
void protect_proc(const char *proc);
void create_devices(const char *folder);
void create_sandbox(void);
void bind_into_sandbox(const char *source, const char *target);
static inline long now(void) { return clock_page->now; }

/* trees.c */
extern Tree *trees;
void reset_process(void);
void enter_node(const Node *node);
void set_trace_options(pid_t pid);
void note_proc_of(pid_t pid);
void start_tree(int id, Node *node, char *const argv[], char *const env[], const char *folder);
Tree *find_tree(int id);
void signal_tree(Tree *tree, int signal);
void feed_trees(void);
bool report_ended_trees(void);
void end_all_trees(void);
void give_up_after_turn(Tree *tree, const char *reason);
void give_up(Thread *thread, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* release.c */
void release_trees(void);

/* snapshot/ */
int pass_memory_calls(Thread *thread, int status);
void doubt_mapped_content(const Thread *thread);

/* threads.c */
extern Thread *threads;
extern Process *processes;
Thread *add_thread(pid_t tid, const Thread *creator, Tree *tree);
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
void replace_opcode(const Thread *thread, long address, Opcode before, Opcode after);
long push_scratch(const Thread *thread, const void *data, size_t size);
int borrow(const Process *process, int fd);
void answer(Thread *thread, long result);
long run_call(Thread *thread, Registers registers);
bool rewind_call(Thread *thread);
void repeat_call(Thread *thread);

/* target.c */
typedef struct {
  int copy;
  struct stat file;
} Target;
const Target *find_target(const Thread *thread);
void forget_target(void);

/* buffers.c */
long find_position(const Thread *thread);
size_t measure_buffers(const Thread *thread);
size_t read_buffers(const Thread *thread, size_t offset, void *data, size_t size);
size_t fill_buffers(const Thread *thread, size_t offset, const void *data, size_t size);

/* exec.c */
void prepare_program(Thread *thread);
void handle_mmap(Thread *thread);

/* scheduler.c */
typedef enum { HELD, TIMED_OUT, INTERRUPTED } WaitResult;
extern uint64_t schedule_random;
WaitResult wait_for(Thread *thread, ThreadState what, long deadline);
void hold_until(Thread *thread, long deadline);
void watch(Thread *thread, int copy, short events);
void wake(Thread *thread);
void pause_after_turn(void);
long run_until(long limit);

/* turn.c */
extern uint64_t digest;
extern long steps, stops;
extern FILE *trace;
void add_to_digest(const void *data, size_t size);
void take_turn(Thread *thread);

/* watchdog.c */
extern long spin_limit;
void start_watchdog(void);
void check_progress(Thread *thread);
void check_missed_tick(Thread *thread);

/* spin.c */
void avoid_dead_ends(Thread *thread);
void require_dead_ends(Thread *thread);
bool is_at_loop(const Thread *thread);
bool count_pass(Thread *thread);
int leave_loop_address(Thread *thread);
void look_for_dead_end(Thread *thread, bool is_overdue);

/* probes.c and pauses.c; probes.h has the rest */
void notice_program(Process *process);
void notice_thread(Process *process);
bool meet_probe(Thread *thread, int status);
bool has_run_probe(const Thread *thread, const Registers *registers);
void begin_pause(Thread *thread);
bool continue_pauses(Thread *thread);

/* differences.c */
#define DIFFERS(name) DIFFERENCE_##name
#define REFUSED_CALL(name, argument_count, difference)
#define DIFFERENCE(name, kind, error, text) DIFFERS(name),
typedef enum {
#include "differences.def"
  DIFFERENCE_COUNT
} Difference;
#undef REFUSED_CALL
#undef DIFFERENCE
void note_difference(Tree *tree, Difference difference, const char *cause);
void note_call(const Thread *thread, Difference difference, int argument_count);
void refuse_call(Thread *thread, Difference difference, int argument_count);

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
  Difference difference; /* of a refused call */
  int argument_count;
} Call;
const Call *find_call(long number);

/* filter.c */
void install_filter(bool is_restored);
bool was_refused(Thread *thread);

/* differences.c */
Handler handle_refused, handle_clone;

/* threads.c */
Handler handle_exit;

/* transfer.c */
Handler handle_read, handle_write;
bool is_on_file(const Thread *thread);
bool may_block(const Thread *thread, const Target *target);
bool is_ready(const Target *target, short events);
WaitResult wait_for_target(Thread *thread, const Target *target, short events);
long find_socket_deadline(const Thread *thread, int socket, int option);
long run_without_blocking(Thread *thread, const Target *target);
void forward_output(const Thread *thread, const Target *target);

/* disk-events.c */
void report_unsynced(void);
void report_boot(const Node *node);

/* faults.c; faults.h has the rest */
void handle_with_faults(Thread *thread, Handler *handle);

/* polling.c */
Handler handle_epoll_wait, handle_poll, handle_select;

/* futex.c */
Handler handle_futex;
void wake_changed_futexes(const Process *process);

/* time.c */
Handler handle_clock_gettime, handle_gettimeofday, handle_time, handle_nanosleep, handle_yield,
    handle_adjtimex;
long read_clock(clockid_t clock);
long read_duration(const Thread *thread, long address, long fraction_unit);
void write_duration(const Thread *thread, long address, long ns, long fraction_unit);
long deadline_after(const Thread *thread, long duration);
long deadline_at(clockid_t clock, long time);

/* counter.c */
Handler handle_sigaction;
bool emulate_counter(Thread *thread);

/* skew.c */
extern long wall_at_start;
void select_node_clock(const Node *node);
void set_clock_offset(Node *node, long offset);
void set_clock_drift(Node *node, long rate);
void set_clock_strobe(Node *node, long offset, long period);
long measure_clock_offset(const Node *node);

/* timers.c */
Handler handle_alarm, handle_itimer, handle_timer_create, handle_timer_delete, handle_timer_time,
    handle_eventfd, handle_timerfd_create, handle_timerfd_time;
extern bool has_eventfd_semaphores;
long fire_timers(void);
void renew_timers(long (*renew_eventfd)(long id));
void remove_timers(const Process *process, bool keeps_those_that_survive_exec);

/* signals.c */
Handler handle_kill, handle_signalfd, handle_signal_wait;
void send_signal(Process *process, int signal);
void notice_signal(Process *process, int signal);
bool end_process_1(Thread *thread, int signal);
void check_signal_stop(const Thread *thread, int signal);
void check_pending_signals(const Thread *thread);
bool peek_signal(pid_t tid, bool is_shared, int nth, siginfo_t *info);
bool has_signal(Thread *thread);
bool may_have_signalfd_input(const Thread *thread);

/* retry.c */
#define NO_JOB_CONTROL                                                                             \
  "uses job control (SIGTSTP or WUNTRACED), which the supervisor does not emulate"
bool waits_for_stop(const Thread *thread);
void retry_later(Thread *thread, long deadline);
Handler handle_child_wait, handle_lock, handle_semop, handle_message, handle_queue;

/* host.c */
#define PROCESSORS 2
#define MEMORY_KB (8L << 20)
#define FREE_KB (6L << 20)
#define RESIDENT_KB (32L << 10) /* of each process */
#define TICK (10 * MILLISECOND) /* the unit of times in /proc */
#define ALL_PROCESSORS ((1UL << PROCESSORS) - 1)
Handler handle_getrandom, handle_host_query, handle_affinity;
void draw_random_bytes(Tree *tree, char *bytes, size_t size);
long write_random_bytes(Thread *thread, long address, size_t size);
