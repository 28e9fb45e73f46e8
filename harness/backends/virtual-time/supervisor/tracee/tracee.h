/* Threads under ptrace: their lists, states and signals, and the ways to complete their calls. */
#pragma once
#include "processor/processor.h"
#include "protocol/protocol.h"

/*
 * A handler runs when a thread enters the call, and again each time that the thread wakes.
 * It does one of three things: it calls `answer` or `run_call` to complete the call, it holds the
 * thread with `wait_for`, or it does nothing, and the kernel runs the call.
 */
typedef void Handler(Thread *thread);

/* tracee.c */
int borrow(const Process *process, int fd);
void answer(Thread *thread, long result);
long run_call(Thread *thread, Registers registers);
void repeat_call(Thread *thread);
bool rewind_call(Thread *thread);

/* holds.c */
typedef enum { HELD, TIMED_OUT, INTERRUPTED } WaitResult;
void hold(Thread *thread, ThreadState what, long deadline);
void watch(Thread *thread, int copy, short events);
void wake(Thread *thread);
WaitResult wait_for(Thread *thread, ThreadState what, long deadline);
void hold_until(Thread *thread, long deadline);
void mark_dead(Thread *thread);
void check_thread_state(const Thread *thread);

/* threads.c */
extern Thread *threads;
extern Process *processes;
Thread *find_thread(pid_t tid);
Thread *add_thread(pid_t tid, const Thread *creator, Tree *tree);
void enforce_thread_limits(Thread *thread);
bool has_other_threads(const Thread *thread);
void end_vfork(pid_t child);
int await_stop(Thread *thread);
void await_end(Process *process);
void forget_dead_threads(void);

/* trees.c */
extern Tree *trees;
Tree *add_tree(int id, Node *node);
void remove_tree(Tree *tree);
Tree *find_tree(int id);
void signal_tree(Tree *tree, int signal);
void give_up(Thread *thread, const char *format, ...) __attribute__((format(printf, 2, 3)));
void give_up_after_turn(Tree *tree, const char *reason);

/* ids.c */
pid_t read_inner_id(const Node *node, pid_t tid, const char *field);
bool shares_ids(const Process *a, const Process *b);
Thread *find_inner_thread(const Thread *viewer, pid_t id);
bool is_process_1(const Process *process);
bool is_shielded(const Process *process);
bool is_shutting_down(const Node *node);
Identity create_identity(const Node *node);

/* signals.c */
#define NO_JOB_CONTROL                                                                             \
  "uses job control (SIGTSTP or WUNTRACED), which the supervisor does not emulate"
bool waits_for_stop(const Thread *thread);
void notice_signal(Process *process, int signal);
void send_signal(Process *process, int signal);
bool end_process_1(Thread *thread, int signal);
void check_signal_stop(const Thread *thread, int signal);
bool peek_signal(pid_t tid, bool is_shared, int nth, siginfo_t *info);
void check_pending_signals(const Thread *thread);
bool has_signal(Thread *thread);
bool may_have_signalfd_input(const Thread *thread);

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

/* differences.c */
#define DIFFERS(name) DIFFERENCE_##name
#define REFUSED_CALL(name, argument_count, difference)
#define DIFFERENCE(name, kind, error, text) DIFFERS(name),
typedef enum {
#include "tracee/differences.def"
  DIFFERENCE_COUNT
} Difference;
#undef REFUSED_CALL
#undef DIFFERENCE
void note_difference(Tree *tree, Difference difference, const char *cause);
void note_call(const Thread *thread, Difference difference, int argument_count);
void refuse_call(Thread *thread, Difference difference, int argument_count);
