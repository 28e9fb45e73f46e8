/*
 * Gives restored processes their old parents, sessions and groups.
 *
 * A process can only inherit a session, so a daemon must be born as it was the first time. The
 * leader of its session creates a go-between, which creates the daemon and ends. The kernel then
 * lets the old parent adopt it. If the leader of a session or a group is gone, a stand-in takes its
 * ID until all members have joined.
 */
#include "snapshot/snapshot.h"
#include <sys/prctl.h>

typedef struct {
  Id id;
  pid_t parent;
} StandIn;

static LASTING LIST(StandIn) stand_ins;

static bool leads_session(const SavedProcess *saved) {
  return saved->session.outer == saved->id.outer;
}

/* Whether the supervisor can start it, as it starts the first process of a tree. */
bool is_first(const SavedProcess *saved) {
  return saved->parent == getpid() && leads_session(saved);
}

/* Whether it cannot get its session from its parent. */
static bool is_orphan(const SavedProcess *saved) {
  const SavedProcess *parent = find_saved(saved->parent);
  return !leads_session(saved) && (!parent || saved->session.outer != parent->session.outer);
}

/* Returns the leader of an orphan's session, or else the process that creates its stand-in. */
static const SavedProcess *find_founder(const SavedProcess *orphan) {
  const SavedProcess *leader = find_saved(orphan->session.outer);
  if (leader) return leader;
  const SavedProcess *oldest = snapshot->processes.items;
  while (oldest->session.outer != orphan->session.outer) oldest++;
  return find_saved(oldest->parent) ?: find_saved(oldest->process->tree->first_pid);
}

/* Process 1 adopts every orphan of its jail. Any other process adopts only its descendants. */
static bool can_adopt(const SavedProcess *parent, const SavedProcess *founder) {
  if (!parent || is_process_1(parent->process)) return founder != NULL;
  while (founder && founder != parent) founder = find_saved(founder->parent);
  return founder != NULL;
}

/* Refuses the families that `spawn_processes` cannot build. */
void check_family(const SavedProcess *saved) {
  const SavedProcess *parent = find_saved(saved->parent), *leader = find_saved(saved->group.outer);
  suspect(saved->process ?: parent->process);
  if (parent && parent > saved) refuse(START_FEWER, "the process IDs have wrapped around");
  else if (is_orphan(saved) && !can_adopt(parent, find_founder(saved)))
    refuse("let the parent call setsid before it starts other processes",
           "the parent of a process has left their session");
  else if (leader && leader->group.outer != leader->id.outer)
    refuse("run the program without job control", "the leader of a process group has left it");
}

/* Ends a process that `clone_as` has created. Its parent can then wait for it. */
static void end_child(pid_t pid, int status) {
  Registers registers;
  read_registers(pid, &registers);
  /* It stands behind the instruction of a system call. */
  registers.pc -= CALL_INSTRUCTION_SIZE;
  registers.next_call = SYS_exit_group;
  registers.call = -1;
  set_argument(&registers, 0, WEXITSTATUS(status));
  write_registers(pid, &registers);
  if (WIFEXITED(status)) ptrace(PTRACE_CONT, pid, 0, 0);
  else kill(pid, SIGKILL);
  TEMP_FAILURE_RETRY(waitpid(pid, NULL, __WALL));
}

static void create_child(pid_t parent, const Node *node, Id id) {
  Script script = start_long_script(parent);
  clone_as(&script, node, id, SIGCHLD);
}

#define RUN(pid, name, ...) run_call_in(pid, SYS_##name, (long[6]){__VA_ARGS__})

static void run_call_in(pid_t pid, long number, const long arguments[6]) {
  Script script = start_long_script(pid);
  add_call(&script, number, arguments);
  run_script(&script);
}

static void remove_child(pid_t parent, Id id) {
  end_child(id.outer, SIGKILL);
  RUN(parent, wait4, id.inner);
}

/* Returns false if a process has the ID already. */
static bool add_stand_in(pid_t parent, const Node *node, Id id) {
  if (find_saved(id.outer)) return false;
  EACH(other, stand_ins)
    if (other->id.outer == id.outer) return false;
  create_child(parent, node, id);
  *ADD(stand_ins) = (StandIn){id, parent};
  return true;
}

static void create_orphan(const SavedProcess *saved) {
  const Node *node = saved->node;
  pid_t leader = saved->session.outer;
  if (add_stand_in(find_founder(saved)->id.outer, node, saved->session)) RUN(leader, setsid, 0);
  /* The agents of spawn.c have the IDs before these. */
  pid_t unused = snapshot->last_id + MAX_NODES + 1;
  Id go_between = {unused, node->jail ? snapshot->last_inner_ids[node - nodes] + 2 : unused};
  create_child(leader, node, go_between);
  create_child(go_between.outer, node, saved->id);
  bool has_parent = saved->parent != getpid();
  if (has_parent) RUN(saved->parent, prctl, PR_SET_CHILD_SUBREAPER, 1);
  remove_child(leader, go_between);
  if (has_parent) RUN(saved->parent, prctl, PR_SET_CHILD_SUBREAPER, 0);
}

/* Creates a process in its session. Returns its parent, if it is a copy of that. */
const SavedProcess *create_in_family(const SavedProcess *saved) {
  if (is_orphan(saved)) {
    create_orphan(saved);
    return NULL;
  }
  create_child(saved->parent, saved->node, saved->id);
  if (leads_session(saved)) RUN(saved->id.outer, setsid, 0);
  return find_saved(saved->parent);
}

/* Call this when all processes exist. Zombies end last, because they may lead others. */
void complete_families(void) {
  EACH(saved, snapshot->processes)
    if (saved->group.outer == saved->id.outer && !leads_session(saved))
      RUN(saved->id.outer, setpgid, 0, 0);
  EACH(saved, snapshot->processes) {
    pid_t pid = saved->id.outer;
    if (getpgid(pid) == saved->group.outer) continue;
    if (add_stand_in(pid, saved->node, saved->group)) RUN(saved->group.outer, setpgid, 0, 0);
    RUN(pid, setpgid, 0, saved->group.inner);
  }
  EACH(stand_in, stand_ins) remove_child(stand_in->parent, stand_in->id);
  stand_ins = (typeof(stand_ins)){0};
  EACH(saved, snapshot->processes)
    if (!saved->process) end_child(saved->id.outer, saved->status);
}
