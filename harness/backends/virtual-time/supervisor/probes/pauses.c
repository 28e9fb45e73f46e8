/*
 * Pauses threads between two instructions, so that data races show. Linux may do that anywhere, so
 * a correct program must survive it. The idea of sampling the places with breakpoints is that of
 * DataCollider (Erickson et al., "Effective Data-Race Detection for the Kernel", 2010).
 *
 * At first each place has a probe, which shows whether it runs at all. Some of these first hits
 * pause, because code that runs only once has races too. From then on, the supervisor keeps
 * drawing one of the places that have run, and the next thread that reaches it pauses. So a rare
 * place pauses about as often as one in a hot loop.
 *
 * At a call, the thread may first go some instructions further. That reaches the code of libraries,
 * such as a hash table, at a moment when it works for the program.
 */
#include "probes/probes.h"

/*
 * At first, one of 1, 2, 4 or 8 first hits pauses: if all do, the other threads often queue up at a
 * lock before the race begins. That number grows by one after so many first hits.
 */
#define FIRST_HITS_PER_LEVEL 32
#define MAX_START_DOUBLINGS 3
/* How many places are drawn in the time of the longest pause, while no thread pauses. */
#define DRAWS_PER_PAUSE 8
#define MAX_DRAWS_PER_TURN 16
#define MAX_HALVINGS 3 /* of the longest pause */
#define MAX_STEPS 128
#define MAX_LOGGED 5000

typedef enum { NOT_CHOSEN, UNSEEN, IDLE, ARMED } PlaceState;

/* The state of each place of one program on one node. */
typedef struct Pool {
  struct Pool *next;
  const PlaceTable *table;
  uint8_t *states;
} Pool;

typedef struct {
  Pool *pool;
  long place;
} Spot;

/* A place that the plan names. preemption.ts writes this layout. */
typedef struct {
  long table, place, steps;
} Choice;

typedef struct {
  bool is_on;
  long longest;
  uint64_t random;
  Bytes choices; /* if there are none, every place may pause */
  Pool *pools;
  Bytes idle; /* the spots that have run, and have no probe */
  long probes, first_odds, first_hits, count;
  long last_draw; /* or the end of the last pause, if that is later */
  Bytes log;
} Pauses;

static Pauses *find_pauses(const Node *node) {
  static Pauses all[MAX_NODES];
  return &all[node - nodes];
}

static long draw(Pauses *pauses, long count) { return next_random(&pauses->random) % count; }

static long count_choices(const Pauses *pauses) { return pauses->choices.size / sizeof(Choice); }

static Pool *find_pool(const Pauses *pauses, const PlaceTable *table) {
  FOR_EACH(Pool, pool, pauses->pools)
    if (pool->table == table) return pool;
  return NULL;
}

static Pool *add_pool(Pauses *pauses, const PlaceTable *table) {
  Pool *pool = resize(NULL, sizeof *pool);
  *pool = (Pool){pauses->pools, table, resize(NULL, table->count)};
  memset(pool->states, count_choices(pauses) > 0 ? NOT_CHOSEN : UNSEEN, table->count);
  const Choice *choices = (Choice *)pauses->choices.data;
  for (long i = 0; i < count_choices(pauses); i++)
    if (choices[i].table == table->id) pool->states[choices[i].place] = UNSEEN;
  return pauses->pools = pool;
}

/* A pause in a process with one thread would only be a delay. */
static bool can_race(const Process *process) {
  return process->has_had_threads && !process->has_ended;
}

/* Sets the probes in a process, if its node has pauses. */
void offer_pauses(Process *process) {
  Pauses *pauses = find_pauses(process->tree->node);
  const PlaceTable *table = pauses->is_on ? load_places(process, FOR_PAUSES) : NULL;
  if (!table) return;
  const Pool *pool = find_pool(pauses, table) ?: add_pool(pauses, table);
  bool *is_wanted = resize(NULL, table->count);
  for (long i = 0; i < table->count; i++) {
    is_wanted[i] = pool->states[i] == UNSEEN || pool->states[i] == ARMED;
    pauses->probes += is_wanted[i];
  }
  write_probes(process, table, is_wanted);
  free(is_wanted);
  restore_coverage_probes(process);
}

/* Call this when a thread reaches a probe. Decides whether it pauses. */
void notice_place(Thread *thread, long place) {
  Pauses *pauses = find_pauses(thread->process->tree->node);
  Pool *pool = find_pool(pauses, thread->process->code.tables[FOR_PAUSES]);
  PlaceState state = pool ? pool->states[place] : NOT_CHOSEN;
  /* A forked process has inherited the probes of its parent. */
  if (state == NOT_CHOSEN || state == IDLE || !can_race(thread->process)) return;
  pool->states[place] = IDLE;
  append(&pauses->idle, &(Spot){pool, place}, sizeof(Spot));
  long odds = pauses->first_odds + pauses->first_hits / FIRST_HITS_PER_LEVEL;
  pauses->first_hits += state == UNSEEN;
  if (state == UNSEEN && draw(pauses, odds) > 0) return;
  thread->pause = (Pause){.is_due = true, .place = place};
}

static void arm_idle_place(Pauses *pauses, const Node *node) {
  Spot *spots = (Spot *)pauses->idle.data;
  long count = pauses->idle.size / sizeof *spots, index = draw(pauses, count);
  Spot spot = spots[index];
  spots[index] = spots[count - 1];
  pauses->idle.size -= sizeof *spots;
  spot.pool->states[spot.place] = ARMED;
  const PlaceTable *table = spot.pool->table;
  FOR_EACH(Process, process, processes)
    if (process->tree->node == node && can_race(process) &&
        process->code.tables[FOR_PAUSES] == table)
      set_probe(process, &table->places[spot.place]);
}

/*
 * Call this before each turn. Returns whether the thread is still paused: a signal wakes all
 * threads of its process, and Go sends one to each thread that runs for 10 ms.
 */
bool continue_pauses(Thread *thread) {
  const Node *node = thread->process->tree->node;
  Pauses *pauses = find_pauses(node);
  if (!pauses->is_on) return false;
  /* Nothing is drawn during a pause, so the pauses cannot pile up and stop the node for good. */
  long gap = pauses->longest / DRAWS_PER_PAUSE, draws = (now() - pauses->last_draw) / gap;
  if (draws > 0) pauses->last_draw += draws * gap;
  for (draws = earlier(draws, MAX_DRAWS_PER_TURN); draws > 0 && pauses->idle.size > 0; draws--)
    arm_idle_place(pauses, node);
  if (thread->pause.end <= now()) return false;
  hold(thread, WAITS_FOR_TIME, thread->pause.end);
  return true;
}

static long choose_steps(Pauses *pauses, const PlaceTable *table, long place) {
  if (count_choices(pauses) == 0)
    return table->places[place].is_call && draw(pauses, 4) > 0 ? 1 + draw(pauses, MAX_STEPS) : 0;
  const Choice *choices = (Choice *)pauses->choices.data;
  long steps = 0, matches = 0;
  for (long i = 0; i < count_choices(pauses); i++)
    if (choices[i].table == table->id && choices[i].place == place && draw(pauses, ++matches) == 0)
      steps = choices[i].steps;
  return steps;
}

/* A single step must not read the clock, because the clock would go back when the thread continues.
 */
static bool prepare_step(Thread *thread) {
  long address = thread->registers.pc;
  if (address >= VDSO_ADDRESS && address < VDSO_ADDRESS + VDSO_SIZE) return false;
  Opcode code;
  if (!peek(thread, address, &code, sizeof code)) return false;
  return code == BREAKPOINT ? lift_probe(thread, address) : can_step(thread, address);
}

/*
 * Runs at most this many instructions of the call at which the thread stands, and returns how many.
 * If they lead to another place, the thread pauses there instead, because that has the better name.
 */
static long step_into_call(Thread *thread, long steps) {
  Registers at_call = thread->registers;
  for (long done = 0; done < steps; done++) {
    if ((done > 0 && has_returned(&at_call, &thread->registers)) || !prepare_step(thread))
      return done;
    ptrace(PTRACE_SINGLESTEP, thread->tid, 0, 0);
    int status = await_stop(thread);
    if (!read_registers(thread->tid, &thread->registers)) return done;
    /* No other thread has run, so the instruction has faulted. It will do so again. */
    if (status != W_STOPCODE(SIGTRAP)) return done;
    long place = find_place(thread->process, FOR_PAUSES, thread->registers.pc);
    if (place < 0) continue;
    thread->pause.place = place;
    return 0;
  }
  return steps;
}

/* Call this when `pause.is_due` is set, and the thread's registers are known. */
void begin_pause(Thread *thread) {
  Pauses *pauses = find_pauses(thread->process->tree->node);
  const PlaceTable *table = thread->process->code.tables[FOR_PAUSES];
  long steps = step_into_call(thread, choose_steps(pauses, table, thread->pause.place));
  long place = thread->pause.place;
  if (thread->state == DEAD) return;
  long halvings = count_choices(pauses) == 1 ? 0 : draw(pauses, MAX_HALVINGS + 1);
  long length = pauses->longest >> halvings;
  thread->pause = (Pause){.end = now() + length};
  hold(thread, WAITS_FOR_TIME, thread->pause.end);
  pauses->last_draw = later(pauses->last_draw, thread->pause.end);
  if (++pauses->count > MAX_LOGGED) return;
  long row[] = {now(), length, thread->inner_tid, table->id, place, steps};
  append(&pauses->log, row, sizeof row);
}

static void end_pauses(const Node *node) {
  Pauses *pauses = find_pauses(node);
  if (!pauses->is_on) return;
  FOR_EACH(Process, process, processes) {
    if (process->tree->node != node || !process->code.tables[FOR_PAUSES]) continue;
    write_probes(process, process->code.tables[FOR_PAUSES], NULL);
    restore_coverage_probes(process);
  }
  FOR_EACH(Thread, thread, threads) {
    if (thread->process->tree->node != node || thread->pause.end <= now()) continue;
    thread->pause.end = 0;
    wake(thread);
  }
  for (Pool *pool; (pool = pauses->pools); free(pool)) {
    pauses->pools = pool->next;
    free(pool->states);
  }
  free(pauses->choices.data);
  free(pauses->idle.data);
  /* The log stays, as evidence. */
  *pauses = (Pauses){.count = pauses->count, .log = pauses->log};
}

SERVE(stop_pauses) { end_pauses(in.node); }

SERVE(start_pauses) {
  end_pauses(in.node);
  Pauses *pauses = find_pauses(in.node);
  free(pauses->log.data);
  *pauses = (Pauses){.is_on = true, .longest = in.longest, .random = in.seed, .last_draw = now()};
  append(&pauses->choices, in.choices.data, in.choices.size);
  pauses->first_odds = count_choices(pauses) == 1 ? 1 : 1 << draw(pauses, MAX_START_DOUBLINGS + 1);
  FOR_EACH(Process, process, processes)
    if (process->tree->node == in.node && can_race(process)) offer_pauses(process);
}

ANSWER(list_place_tables) {
  static Bytes ids;
  ids.size = 0;
  FOR_EACH(Process, process, processes) {
    if (process->tree->node != in.node || !can_race(process)) continue;
    const PlaceTable *table = load_places(process, FOR_PAUSES);
    if (table) append(&ids, &table->id, sizeof table->id);
  }
  out->ids = ids;
}

ANSWER(read_pauses) {
  const Pauses *pauses = find_pauses(in.node);
  *out = (struct read_pauses_answer){pauses->probes, pauses->count, pauses->log};
}
