/* The only calls that go from a part to a higher one. ../hooks.c passes them on. */
#pragma once

/* Real time passes while the supervisor waits for this thread. */
void on_tick(Thread *awaited);
/* A thread has died. It may be reported twice. */
void on_thread_end(Thread *thread);
void on_process_end(Process *process);
/* A thread is about to call `mmap` with MAP_SHARED. */
void on_shared_mapping(const Thread *thread);
/*
 * A thread from a snapshot has stopped. Returns its first stop that a run from the start has too.
 * If that is at a call, this has read the thread's registers.
 */
int on_restored_stop(Thread *thread, int status);
