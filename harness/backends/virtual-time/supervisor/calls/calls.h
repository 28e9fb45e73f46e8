/* The table of trapped calls, and the handlers that need several of the lower parts. */
#pragma once
#include "tracee/tracee.h"

/* calls.c */
typedef struct {
  const char *name;
  Handler *handle;
  bool (*is_file_call)(const Thread *thread); /* whether it is no step; without it, it is one */
  Difference difference;                      /* of a refused call */
  int argument_count;
} Call;
const Call *find_call(long number);

/* filter.c */
void install_filter(bool is_restored);
bool was_refused(Thread *thread);

/* transfer.c */
Handler handle_read, handle_write;
bool is_on_file(const Thread *thread);
void forward_output(const Thread *thread, const Target *target);

/* splice.c */
Handler handle_splice;

/* requests.c */
Handler handle_io_setup, handle_io_destroy, handle_io_cancel, handle_io_submit, handle_io_getevents;
void remove_request_queues(const Process *process);
long complete_requests(void);

/* procfs.c */
bool read_proc_file(Thread *thread, int copy);

/* host.c */
Handler handle_getrandom, handle_host_query, handle_affinity;
void draw_random_bytes(Tree *tree, char *bytes, size_t size);
long write_random_bytes(Thread *thread, long address, size_t size);

/* processes.c */
Handler handle_exit, handle_mmap, handle_refused, handle_clone;
