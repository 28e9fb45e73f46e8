/* What keeps programs from the host: the sandbox of a run, and a jail for each node with its own
 * users. */
#pragma once
#include "tracee/tracee.h"

/* sandbox.c */
extern long mount_count;
void become_root(const char *own_proc);
void make_read_only(const char *path);
void enter_namespaces(char **argv);
void bind_path(const char *source, const char *path);
void bind_read_only(const char *source, const char *path);
void protect_proc(const char *proc);
void create_devices(const char *folder);
void create_sandbox(void);

/* jails.c */
int open_mount_point(const char *root_path, const char *path, bool is_folder);
bool mount_overlay(const char *folder, const char *image);

/* layers.c */
const char *find_lower_folder(const char *root);
void note_reading(const Thread *thread);

/* confine.c */
pid_t fork_into(const Node *node);
void enter_jail(const Node *node);
void enforce_memory_limit(Thread *thread);

/* terminal.c */
/* Each jail has its own /dev/pts, and its terminal is the first in it. */
#define TERMINAL "/dev/pts/0"
void create_terminal(Jail *jail, const char *devices);
bool starts_with_terminal(const Node *node);
int open_terminal(void);
bool is_terminal_of(const Jail *jail, int copy);

/* users.c */
Handler handle_keepcaps, handle_get_id, handle_set_id, handle_getgroups, handle_setgroups,
    handle_chown;
void keep_identity_after_exec(Identity *identity);
