/* Passes the calls of base/hooks.h on to the parts that need to know. */
#include "calls/calls.h"
#include "scheduler/scheduler.h"
#include "snapshot/snapshot.h"
#include "waits/waits.h"

void on_tick(Thread *awaited) { check_progress(awaited); }

void on_thread_end(Thread *thread) { leave_fifo(thread); }

void on_process_end(Process *process) {
  /* The kernel has released the robust mutexes of the process. */
  wake_changed_futexes(process);
  remove_timers(process, false);
  remove_request_queues(process);
}

void on_shared_mapping(const Thread *thread) { doubt_mapped_content(thread); }

int on_restored_stop(Thread *thread, int status) { return pass_memory_calls(thread, status); }
