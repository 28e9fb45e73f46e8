/* The calls in which a thread waits for another one, or for a descriptor. */
#pragma once
#include "clocks/clocks.h"

/* descriptors.c */
int message_flags(const Thread *thread);
bool may_block(const Thread *thread, const Target *target);
bool is_ready(const Target *target, short events);
long find_socket_deadline(const Thread *thread, int socket, int option);
WaitResult wait_for_target(Thread *thread, const Target *target, short events);
long run_without_blocking(Thread *thread, const Target *target);

/* polling.c */
Handler handle_epoll_wait, handle_poll, handle_select;

/* futex.c */
Handler handle_futex;
void wake_changed_futexes(const Process *process);

/* signals.c */
Handler handle_signalfd, handle_kill, handle_signal_wait;

/* retry.c */
Handler handle_child_wait, handle_lock, handle_semop, handle_message, handle_queue;
void retry_later(Thread *thread, long deadline);
