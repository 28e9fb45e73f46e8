/* What real servers need beyond programs: a jail for each node, with its own users. */
#pragma once
#include "supervisor.h"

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

typedef struct Jail {
  JailSettings settings;
  char root[64];
  Process *first;           /* process 1, or NULL while the node is down */
  int network;              /* its namespace */
  const Node *network_node; /* whose network its processes use: its own, or that of its pod */
  int relay_listener, raw_socket;
  int terminal; /* its master side, if the jail has one */
  PortRedirect *redirects;
} Jail;

/* jails.c */
void create_jail(Node *node, JailSettings settings);
void mount_into_jail(const Node *node, const char *name, const char *target);
void write_into_jail(const Node *node, const char *path, mode_t mode, Bytes content);
int open_mount_point(const char *root, const char *path, bool is_folder);
const char *list_processes(const Tree *tree);
void signal_process(pid_t pid, int signal);

/* confine.c */
pid_t fork_into(const Node *node);
void enter_jail(const Node *node);
void enforce_memory_limit(Thread *thread);

/* terminal.c. Each jail has its own /dev/pts, and its terminal is the first in it. */
#define TERMINAL "/dev/pts/0"
void create_terminal(Jail *jail, const char *devices);
bool starts_with_terminal(const Node *node);
int open_terminal(void);
bool is_terminal_of(const Jail *jail, int copy);

/* ids.c */
pid_t read_inner_id(const Node *node, pid_t tid, const char *field);
bool shares_ids(const Process *a, const Process *b);
Thread *find_inner_thread(const Thread *viewer, pid_t id);
bool is_process_1(const Process *process);
bool is_shielded(const Process *process);
bool is_shutting_down(const Node *node);

/* users.c */
Handler handle_get_id, handle_set_id, handle_getgroups, handle_setgroups, handle_keepcaps,
    handle_chown;
Identity create_identity(const Node *node);
void keep_identity_after_exec(Identity *identity);
