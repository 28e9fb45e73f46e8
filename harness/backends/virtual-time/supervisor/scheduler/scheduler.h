/* Starts process trees, and decides which thread runs when. */
#pragma once
#include "tracee/tracee.h"

/* turn.c */
extern FILE *trace;
void open_trace(const char *path);
void take_turn(Thread *thread);

/* watchdog.c */
void start_watchdog(long limit);
void check_progress(Thread *thread);
void check_missed_tick(Thread *thread);

/* launch.c */
void reset_process(void);
void enter_node(const Node *node);
void note_proc_of(pid_t pid);
void set_trace_options(pid_t pid);
void end_all_trees(void);
void feed_trees(void);
bool report_ended_trees(void);

/* fatal.c */
void report_fatal_signal(Thread *thread, int signal);

/* exec.c */
void prepare_program(Thread *thread);
