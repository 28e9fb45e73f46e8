/* Paths, and what programs see of files. */
#pragma once
#include "clocks/clocks.h"

/* What a call does with a name. */
typedef enum {
  OPENS = 1,
  ADDS = 2,       /* a missing name */
  CREATES = 4,    /* a file for that name */
  REMOVES = 8,    /* or replaces an existing name */
  TRUNCATES = 16, /* an existing file */
} Effect;

typedef struct {
  int index;  /* of the argument */
  bool is_at; /* whether the argument before it is the descriptor of a folder */
  Effect effect;
} NameArgument;

/* A file that a restore has created again (snapshot/). */
typedef struct {
  dev_t old_device, new_device;
  ino_t old_inode, new_inode;
} Renewal;

/* paths.c */
bool find_path(int fd, char path[PATH_MAX]);
int reopen(int fd, int flags);
int open_in_root(int root, const char *path, int flags, mode_t mode);
int open_without_links(int root, const char *path, int flags, mode_t mode);
int open_subfolder(int parent, const char *name);
int read_open_flags(const Thread *thread);
size_t list_names(const Thread *thread, NameArgument names[2]);
int open_name(const Thread *thread, NameArgument name, int flags);
int open_nearest(const Thread *thread, NameArgument name);
int open_parent(const Thread *thread, NameArgument name, char last[NAME_MAX + 1]);
bool is_in_proc(int fd);

/* files.c */
Handler handle_stat, handle_utime, handle_fallocate, handle_sync;
void note_new_device(dev_t device);
void renew_files(const Renewal *renewals, size_t count);
ino_t find_shown_inode(dev_t device, ino_t inode);
void note_file_write(const struct stat *file);
void note_new_file(const struct stat *file, long wall_time);
void note_owner(const Thread *thread, const struct stat *status, uid_t user, gid_t group);
long draw_sync_time(uint64_t random);

/* listing.c */
Handler handle_getdents;

/* stamps.c */
void finish_creation(void);
void stamp_files(const Thread *thread);

/* fifos.c */
Handler handle_mknod, handle_open;
void leave_fifo(Thread *thread);
