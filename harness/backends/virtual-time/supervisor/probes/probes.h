/* Breakpoints in unmodified programs. They pause threads, end loops that spin, and show which
 * functions run. */
#pragma once
#include "tracee/tracee.h"

/* An instruction that may get a breakpoint. code/place-tables.ts writes this layout. */
typedef struct {
  int32_t offset;    /* from the entry point of the program */
  uint32_t original; /* its `Opcode` */
  bool is_call;
} Place;

typedef struct PlaceTable {
  struct PlaceTable *next;
  long id;
  long count;
  Place *places;    /* sorted by offset */
  bool *is_reached; /* for each place; only a table FOR_COVERAGE uses it */
} PlaceTable;

/* probes.c */
const PlaceTable *load_places(Process *process, Purpose purpose);
void write_probes(const Process *process, const PlaceTable *table, const bool *is_wanted);
void set_probe(const Process *process, const Place *place);
void restore_coverage_probes(const Process *process);
void notice_program(Process *process);
void notice_thread(Process *process);
long find_place(const Process *process, Purpose purpose, long address);
bool has_run_probe(const Thread *thread, const Registers *registers);
bool lift_probe(Thread *thread, long address);
bool meet_probe(Thread *thread, int status);

/* pauses.c */
void offer_pauses(Process *process);
void notice_place(Thread *thread, long place);
bool continue_pauses(Thread *thread);
void begin_pause(Thread *thread);

/* spin.c */
void require_dead_ends(Thread *thread);
void avoid_dead_ends(Thread *thread);
bool is_at_loop(const Thread *thread);
bool count_pass(Thread *thread);
void end_spin(Thread *thread);
int leave_loop_address(Thread *thread);
void look_for_dead_end(Thread *thread, bool is_overdue);
