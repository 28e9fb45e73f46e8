/* One-shot breakpoints in unmodified programs. They pause threads, and show which functions run. */
#pragma once
#include "supervisor.h"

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
long find_place(const Process *process, Purpose purpose, long address);
bool lift_probe(Thread *thread, long address);

/* pauses.c */
void offer_pauses(Process *process);
void notice_place(Thread *thread, long place);
