/*
 * Nodes, jails, process trees, processes and threads. base.h includes this file. Some fields belong
 * to a higher part, whose file they name.
 */
#pragma once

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

typedef struct {
  const char *hostname;
  const char *image; /* a folder of the host; if it is empty, the jail has the sandbox's files */
  uid_t user;        /* of a new process tree */
  gid_t group;
  bool has_init; /* whether signals end process 1 as they end any other process */
  long memory;   /* the limit in bytes */
  bool has_open_input, has_terminal, is_read_only;
} JailSettings;

/* Connections from other nodes to the port `from` arrive at the port `to`. */
typedef struct PortRedirect {
  struct PortRedirect *next;
  int from, to;
} PortRedirect;

/* A node of the cluster. */
typedef struct Node {
  Skew skew;
  struct Jail *jail; /* NULL for programs, which share the sandbox (jails/) */
  const char *view;  /* a program's root folder, or NULL if that is the sandbox itself */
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
  int status;       /* of the first process as from `waitpid`, or -1 while it runs */
  int fatal_signal; /* the last that fatal.c has reported, or 0 */
  bool is_paused;
  bool is_spare;   /* see faults/spares.c */
  uint64_t random; /* the state of the generator behind `getrandom` and /dev/urandom */
  int input;       /* the write end of its standard input, or -1 */
  Bytes backlog;   /* input that does not fit into the pipe yet */
  size_t reported_backlog;
  int outputs[2]; /* the read ends of its standard output and error, to keep the pipes open */
  ino_t output_inodes[2];
  dev_t pipe_device;
  /* The differences that schism knows of, as bits: for each call, and then for other causes. */
  uint64_t reported[MAX_CALLS + 1];
} Tree;

/* The kernel's form of `struct sigaction`. */
typedef struct {
  uint64_t handler, flags, restorer, mask;
} SignalAction;

typedef enum { FOR_PAUSES, FOR_COVERAGE } Purpose;

/* The program of a process, as far as probes need it (probes.c). */
typedef struct {
  long entry;                         /* the address of its entry point */
  const struct PlaceTable *tables[2]; /* by `Purpose`; NULL if it has never had such probes */
} Code;

typedef struct Process {
  struct Process *next;
  pid_t pid, inner_pid; /* ids.c explains both */
  int pidfd;
  Tree *tree;
  bool has_ended;
  bool is_stopped; /* by SIGSTOP */
  bool has_signalfd;
  SignalAction counter_action; /* of COUNTER_SIGNAL */
  bool is_killed;       /* by SIGKILL from the supervisor or a process tree, and not from outside */
  bool is_signalled;    /* by the `kill` that is running */
  uint64_t own_signals; /* that the supervisor has sent, as bits */
  int fatal_signal;     /* for which SIGKILL has stood in (`end_process_1`), or 0 */
  uint32_t program;     /* a hash of the name of its executable */
  long used;            /* its processor time */
  bool is_restored;     /* from a snapshot; or it descends from such a process */
  Bytes lazy_ranges;    /* snapshot/lazy.c */
  Code code;
  bool has_had_threads; /* more than one, since its last `execve` */
} Process;

/* The root folder and the network of a node. */
typedef struct Jail {
  JailSettings settings;
  char root[64];
  Process *first;           /* process 1, or NULL while the node is down */
  int network;              /* its namespace */
  const Node *network_node; /* whose network its processes use: its own, or that of its pod */
  uint32_t new_address;     /* 0 unless a fault has changed its address */
  int relay_listener, raw_socket;
  int terminal; /* its master side, if the jail has one */
  PortRedirect *redirects;
} Jail;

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
  bool is_syncing;
  long last_change, bytes; /* what a sync covers: up to which change of the disk, and how much */
  long done_at;            /* when a slow disk completes the call */
} CallFaults;

typedef struct {
  uid_t real, effective, saved;
} Ids;

/* Who a thread in a jail believes to be (users.c). */
typedef struct {
  Ids user, group;
  gid_t groups[32];
  int group_count;
  bool keeps_capabilities;
} Identity;

/* The FIFO that a thread is opening (fifos.c). */
typedef struct {
  ino_t inode; /* 0 if there is none */
  int end;     /* which the supervisor keeps open meanwhile */
  bool reads, has_partner;
} FifoWait;

#define MAX_LOOPS 4 /* x86-64 has that many hardware breakpoints */

/* The loops in which a thread may spin (spin.c). */
typedef struct {
  size_t known_dead_ends;
  long loops[MAX_LOOPS]; /* the addresses of its hardware breakpoints */
  int loop_count;
  bool stands_at_loop; /* it has stopped at one of them, and has not gone on yet */
  long passes, rested; /* since its last system call */
} Spin;

/* A pause between two instructions (pauses.c). */
typedef struct {
  bool is_due; /* the thread has just reached `place`, and must pause there */
  long place, end;
} Pause;

typedef struct Thread {
  struct Thread *next;
  pid_t tid, inner_tid;
  Process *process;
  Identity identity;
  uint64_t processors; /* its affinity */
  long used;           /* its processor time */
  ThreadState state;
  long deadline; /* when a held thread wakes at the latest */

  /* The system call at which the thread stands. */
  Registers registers;
  const char *call_name; /* NULL if only the program's own filter has trapped it */
  bool is_in_call;       /* whether the handler must run (again) before the thread continues */
  long entered;          /* when the call began; relative timeouts count from here */
  uint64_t jitter;       /* a random number for this call */
  size_t written;        /* the progress of a long write, or of a read with MSG_WAITALL */
  CallFaults faults;

  struct pollfd *watched; /* copies of the descriptors that it waits for */
  size_t watched_count;
  struct {
    long address, ticket;
    uint32_t value, mask;
    bool is_shared, was_woken;
  } futex;
  pid_t vfork_child;
  FifoWait fifo;
  Spin spin;
  Pause pause;
  struct {
    long pc;
    bool is_fault;
  } handled; /* where it last got a signal that only a handler kept from being fatal (fatal.c) */

  int signal;           /* to deliver when it continues */
  bool may_have_signal; /* false only if no signal is pending */
  bool runs_freely;     /* the supervisor waits for its next stop, and not for the end of a call */
  bool is_urgent;       /* it gets the next turn */
  bool yields;          /* its turn ends after this call */
  int vain_polls;       /* since it last waited or wrote */
  int file_calls;       /* since its last step */
  struct {
    long end, used; /* a virtual time, and the thread's processor time when the window began */
  } window;         /* in which the watchdog measures its speed */
} Thread;
