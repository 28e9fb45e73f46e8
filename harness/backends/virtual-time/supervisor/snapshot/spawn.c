/*
 * Creates the processes of a snapshot with their old IDs. Each one runs its old executable, so that
 * the kernel lays out its memory as before, and then unmaps it.
 */
#include "snapshot/snapshot.h"
#include "calls/calls.h"
#include "scheduler/scheduler.h"

#define LAST_ID "/proc/sys/kernel/ns_last_pid"

/* The arguments of `clone3`. The headers of Ubuntu 20.04 lack the last two. */
typedef struct {
  uint64_t flags, pidfd, child_tid, parent_tid, exit_signal, stack, stack_size, tls, ids, id_count;
} CloneRequest;

/*
 * Only a process inside a PID namespace can set the next ID there, and no process of a jail has the
 * right. So a child of the supervisor joins each jail for the time of a save or a restore.
 */
static struct {
  pid_t pid;
  int socket;
} agents[MAX_NODES];

static void set_last_id(pid_t id) {
  char text[16];
  sprintf(text, "%d", id);
  write_text(LAST_ID, text);
}

static _Noreturn void serve_as_agent(int socket) {
  for (pid_t id; read(socket, &id, sizeof id) > 0; (void)!write(socket, &id, sizeof id))
    set_last_id(id);
  _exit(0);
}

/* The agent gets this inner ID, or with 0 the next one. Returns that ID. */
static pid_t start_agent(const Node *node, pid_t id) {
  int ends[2], own = open_proc(getpid(), "ns/pid", O_RDONLY);
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) ||
      setns(node->jail->first->pidfd, CLONE_NEWPID))
    fail("cannot enter a PID namespace");
  CloneRequest request = {.exit_signal = SIGCHLD, .ids = id ? (long)&id : 0, .id_count = id != 0};
  pid_t pid = syscall(SYS_clone3, &request, sizeof request);
  if (pid == 0) serve_as_agent(ends[1]);
  if (pid < 0 || setns(own, CLONE_NEWPID)) fail("cannot start a process in a jail");
  close(own);
  close(ends[1]);
  agents[node - nodes] = (typeof(*agents)){pid, ends[0]};
  return read_inner_id(node, pid, "NSpid:");
}

static void set_last_inner_id(const Node *node, pid_t id) {
  int socket = agents[node - nodes].socket;
  if (write(socket, &id, sizeof id) < 0 || TEMP_FAILURE_RETRY(read(socket, &id, sizeof id)) <= 0)
    fail("cannot choose an ID in a jail");
}

/* Ends the agents. The next process gets the same IDs as without the snapshot. */
void restore_last_ids(void) {
  for (int i = 0; i < MAX_NODES; i++) {
    if (!agents[i].pid) continue;
    set_last_inner_id(&nodes[i], snapshot->last_inner_ids[i]);
    kill(agents[i].pid, SIGKILL);
    TEMP_FAILURE_RETRY(waitpid(agents[i].pid, NULL, __WALL));
    close(agents[i].socket);
    agents[i].pid = 0;
  }
  set_last_id(snapshot->last_id);
}

void save_last_ids(void) {
  char text[16];
  if (!read_text(text, sizeof text, LAST_ID) || access(LAST_ID, W_OK))
    return refuse(UPGRADE_KERNEL, "this kernel cannot choose IDs");
  snapshot->last_id = atoi(text);
  /* The agents take the IDs after the last one. */
  FOR_EACH(Thread, thread, threads)
    if (thread->tid > snapshot->last_id)
      return refuse(START_FEWER, "the process IDs have wrapped around");
  for (int i = 0; i < MAX_NODES; i++)
    if (nodes[i].jail && nodes[i].jail->first)
      snapshot->last_inner_ids[i] = start_agent(&nodes[i], 0) - 1;
  restore_last_ids();
}

static void choose_id(const Node *node, Id id) {
  if (agents[node - nodes].pid) set_last_inner_id(node, id.inner - 1);
  set_last_id(id.outer - 1);
}

/* Runs the script, and then lets its thread create a thread or a process. */
void clone_as(Script *script, const Node *node, Id id, long flags) {
  choose_id(node, id);
  CALL(script, clone, flags);
  if (run_script(script) != id.inner) fail("cannot get the ID %d again", id.outer);
  await_tracee(id.outer);
}

static _Noreturn void become_process(const SavedProcess *saved, int channel) {
  enter_node(saved->node);
  int own = snapshot->channel;
  if (dup2(channel, own) < 0 || fcntl(own, F_SETFD, 0) || syscall(SYS_close_range, 0, own - 1, 0) ||
      syscall(SYS_close_range, own + 1, ~0U, 0))
    _exit(FAILURE_CODE);
  reset_process();
  if (starts_with_terminal(saved->node)) close(open_terminal());
  setrlimit(RLIMIT_STACK, &saved->limits[RLIMIT_STACK]);
  install_filter(true);
  execve(saved->program, (char *[]){(char *)saved->program, NULL}, (char *[]){NULL});
  _exit(FAILURE_CODE);
}

static void open_pidfd(const Process *process) {
  int pidfd = syscall(SYS_pidfd_open, process->pid, 0);
  if (pidfd < 0 || dup3(pidfd, process->pidfd, O_CLOEXEC) < 0) fail("cannot open a pidfd");
  close(pidfd);
}

static void spawn_first(const SavedProcess *saved, int channel) {
  const Node *node = saved->node;
  bool starts_jail = is_process_1(saved->process);
  if (starts_jail) node->jail->first = NULL;
  choose_id(node, saved->id);
  pid_t pid = fork_into(node);
  if (pid == 0) become_process(saved, channel);
  if (pid != saved->id.outer) fail("cannot get the ID %d again", saved->id.outer);
  await_tracee(pid);
  set_trace_options(pid);
  do ptrace(PTRACE_CONT, pid, 0, 0);
  while (await_tracee(pid) >> 16 != PTRACE_EVENT_EXEC);
  block_signals(pid);
  clear_memory(pid, &saved->memory);
  /* The descriptors come before the limits. */
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  prlimit(pid, RLIMIT_NOFILE, &files, NULL);
  open_pidfd(saved->process);
  if (!starts_jail) return;
  node->jail->first = saved->process;
  note_proc_of(pid);
  restore_segments(node->jail);
  set_last_id(snapshot->last_id);
  start_agent(node, snapshot->last_inner_ids[node - nodes] + 1);
}

static void spawn_child(const SavedProcess *saved) {
  pid_t pid = saved->id.outer;
  const SavedProcess *original = create_in_family(saved);
  if (!saved->process) return;
  open_pidfd(saved->process);
  if (original && !strcmp(saved->program, original->program) &&
      saved->memory.vdso == original->memory.vdso)
    return;
  Script script = start_long_script(pid);
  prlimit(pid, RLIMIT_STACK, &saved->limits[RLIMIT_STACK], NULL);
  long argv[] = {add_data(&script, saved->program, strlen(saved->program) + 1), 0};
  CALL(&script, execve, argv[0], add_data(&script, argv, sizeof argv));
  run_script(&script);
  clear_memory(pid, &saved->memory);
}

/* Leaves each process ready for long scripts, with all signals blocked. */
void spawn_processes(void) {
  int channel = open_channel();
  EACH(saved, snapshot->processes) {
    if (is_first(saved)) spawn_first(saved, channel);
    else spawn_child(saved);
  }
  complete_families();
}
