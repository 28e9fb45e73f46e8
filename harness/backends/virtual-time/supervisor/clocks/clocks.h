/* The clocks that programs see, their skew, and timers. */
#pragma once
#include "tracee/tracee.h"

/* page.c */
extern volatile ClockPage *shared_clock;
extern char vdso_code[VDSO_SIZE];
void create_clock(void);
void show_clock(void);
void read_shared_clock(Thread *thread);

/* time.c */
Handler handle_clock_gettime, handle_adjtimex, handle_gettimeofday, handle_time, handle_nanosleep,
    handle_yield;
long read_duration(const Thread *thread, long address, long fraction_unit);
void write_duration(const Thread *thread, long address, long ns, long fraction_unit);
long deadline_after(const Thread *thread, long duration);
long deadline_at(clockid_t clock, long time);
long read_clock(clockid_t clock);

/* skew.c */
void select_node_clock(const Node *node);

/* timers.c */
extern bool has_eventfd_semaphores;
Handler handle_alarm, handle_itimer, handle_timer_create, handle_timer_delete, handle_timer_time,
    handle_eventfd, handle_timerfd_create, handle_timerfd_time;
void remove_timers(const Process *process, bool keeps_those_that_survive_exec);
void renew_timers(long (*renew_eventfd)(long id));
long fire_timers(void);
void append_due_time(Bytes *list, const Process *process, long due);
void append_timers(Bytes *list);

/* counter.c */
Handler handle_sigaction;
bool emulate_counter(Thread *thread);
