/* Saves a process, and fills a bare one from spawn.c with what was saved. */
#include "snapshot/snapshot.h"
#include <linux/capability.h>
#include <linux/kcmp.h>
#include <linux/membarrier.h>
#include <sys/personality.h>
#include <sys/prctl.h>

#define SIGNAL_COUNT 64
#define PROTECTION_KEYS 16
#define THREAD_FLAGS                                                                               \
  (CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM)

/* A process must register for each of these barriers, with the next higher command. */
static const int barriers[] = {MEMBARRIER_CMD_PRIVATE_EXPEDITED,
                               MEMBARRIER_CMD_PRIVATE_EXPEDITED_SYNC_CORE};

typedef struct Attributes {
  SignalAction actions[SIGNAL_COUNT]; /* from signal 1 on */
  struct prctl_mm_map layout;
  char auxiliary_vector[512];
  uint64_t effective, permitted, inheritable, bounding; /* capabilities */
  int umask, is_dumpable, is_subreaper, key_count;
  bool has_barrier[LENGTH(barriers)];
} Attributes;

/* The last number in such a line is the one that the process sees. */
static Id read_id(const char *status, const char *field) {
  Id id = {0};
  const char *line = find_line(status, field);
  if (line && sscanf(line + strlen(field), "%d %d", &id.outer, &id.inner) < 2) id.inner = id.outer;
  return id;
}

static void describe_family(SavedProcess *saved, pid_t pid, const char *status, const char *stat) {
  saved->id = read_id(status, "NSpid:");
  saved->group = read_id(status, "NSpgid:");
  saved->session = read_id(status, "NSsid:");
  saved->parent = find_field(status, "PPid:", 10);
  if (read_stat_field(stat, 38) != SIGCHLD ||
      syscall(SYS_kcmp, pid, saved->parent, KCMP_VM, 0, 0) == 0)
    refuse(DROP_SANDBOX, "a process is no ordinary child");
  /* A restore gives the terminal to the group of process 1. */
  if (read_stat_field(stat, 7) && read_stat_field(stat, 8) != read_stat_field(stat, 6))
    refuse("remove `tty: true` from the service", "a job has the terminal");
}

static const char *read_path(const Process *process, const char *name) {
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/%d/%s", process->pid, name);
  if (readlink(link, path, sizeof path - 1) < 0 || strstr(path, " (deleted)"))
    refuse("leave both in place while the process runs",
           "the program or the folder of a process is gone");
  /* The process itself will use this path. */
  const char *inner = process->tree->node->jail ? path : skip_sandbox(path);
  return allot_text(*inner ? inner : "/");
}

static void check_confinement(const Process *process, const char *status) {
  char *own = read_proc(getpid(), "status"), *personality = read_proc(process->pid, "personality");
  if (find_field(status, "Seccomp_filters:", 10) > find_field(own, "Seccomp_filters:", 10) + 1)
    refuse(DROP_SANDBOX, "a process has its own seccomp filter");
  if (strcmp(read_path(process, "root"), "/"))
    refuse(DROP_SANDBOX, "a process has changed its root");
  if (strtoul(personality, NULL, 16) != ADDR_NO_RANDOMIZE)
    refuse("start the program without `setarch`", "a process has another personality");
  if (find_field(status, "CapAmb:", 16) || find_field(status, "Uid:", 10))
    refuse(DROP_SANDBOX, "a process has changed its rights");
  free(own);
  free(personality);
}

static struct prctl_mm_map read_layout(const char *stat) {
  return (struct prctl_mm_map){.start_code = read_stat_field(stat, 26),
                               .end_code = read_stat_field(stat, 27),
                               .start_stack = read_stat_field(stat, 28),
                               .start_data = read_stat_field(stat, 45),
                               .end_data = read_stat_field(stat, 46),
                               .start_brk = read_stat_field(stat, 47),
                               .arg_start = read_stat_field(stat, 48),
                               .arg_end = read_stat_field(stat, 49),
                               .env_start = read_stat_field(stat, 50),
                               .env_end = read_stat_field(stat, 51),
                               .exe_fd = -1};
}

/* Saves what can be read from outside, and checks that the rest can be saved. */
void describe_process(SavedProcess *saved, Process *process) {
  pid_t pid = process->pid;
  *saved = (SavedProcess){process, process->tree->node};
  suspect(process);
  if (!process->program || process->tree->status >= 0)
    return refuse(BECOME_IDLE, "a process is starting or ending");
  char *status = read_proc(pid, "status"), *stat = read_proc(pid, "stat");
  describe_family(saved, pid, status, stat);
  check_confinement(process, status);
  saved->program = read_path(process, "exe");
  saved->folder = read_path(process, "cwd");
  for (int resource = 0; resource < RLIM_NLIMITS; resource++)
    prlimit(pid, resource, NULL, &saved->limits[resource]);
  Attributes *attributes = saved->attributes = allot(sizeof *attributes);
  *attributes = (Attributes){.layout = read_layout(stat),
                             .effective = find_field(status, "CapEff:", 16),
                             .permitted = find_field(status, "CapPrm:", 16),
                             .inheritable = find_field(status, "CapInh:", 16),
                             .bounding = find_field(status, "CapBnd:", 16),
                             .umask = find_field(status, "Umask:", 8)};
  attributes->layout.auxv_size = read_text(
      attributes->auxiliary_vector, sizeof attributes->auxiliary_vector, "/proc/%d/auxv", pid);
  free(status);
  free(stat);
  list_descriptors(&saved->table, pid);
}

/* Returns the saved process with this outer ID, or NULL. */
const SavedProcess *find_saved(pid_t pid) {
  EACH(saved, snapshot->processes)
    if (saved->id.outer == pid) return saved;
  return NULL;
}

/* The supervisor forgets a process when it ends, but its parent may not have waited for it yet. */
void describe_zombies(void) {
  DIR *folder = opendir("/proc");
  for (struct dirent *entry; !obstacle && (entry = readdir(folder));) {
    pid_t pid = atoi(entry->d_name);
    if (pid <= 1 || find_saved(pid)) continue;
    char *status = read_proc(pid, "status"), *stat = read_proc(pid, "stat");
    SavedProcess zombie = {.status = read_stat_field(stat, 52)};
    const SavedProcess *parent = find_saved(find_field(status, "PPid:", 10));
    suspect(parent ? parent->process : NULL);
    describe_family(&zombie, pid, status, stat);
    if (!strstr(status, "State:\tZ") || (!WIFEXITED(zombie.status) && zombie.status != SIGKILL))
      refuse("let the parent wait for its children, or give the service `init: true`",
             "a signal has ended a process, and its parent does not know yet");
    /* The supervisor's own children need no wait. */
    if (parent) zombie.node = parent->node;
    if (parent) *ADD(snapshot->processes) = zombie;
    free(status);
    free(stat);
  }
  closedir(folder);
}

static void save_signals(Signals *signals, pid_t tid, bool is_shared) {
  for (siginfo_t info; peek_signal(tid, is_shared, signals->count, &info);) *ADD(*signals) = info;
}

static long ask(pid_t pid, long number, const long arguments[6]) {
  Script script = start_script(pid);
  add_call(&script, number, arguments);
  return try_script(&script);
}

#define ASK(pid, name, ...) ask(pid, SYS_##name, (long[6]){__VA_ARGS__})

static void save_actions(SignalAction *actions, pid_t pid) {
  enum { BATCH = SIGNAL_COUNT / 2 };
  for (int first = 0; first < SIGNAL_COUNT; first += BATCH) {
    Script script = start_script(pid);
    long results = add_data(&script, NULL, BATCH * sizeof *actions);
    for (int i = 0; i < BATCH; i++)
      CALL(&script, rt_sigaction, first + i + 1, 0, results + i * sizeof *actions,
           sizeof(uint64_t));
    run_script(&script);
    read_result(&script, results, actions + first, BATCH * sizeof *actions);
  }
}

/* The kernel tells only by an error which protection keys and barriers a process has. */
static void save_attributes(Attributes *attributes, pid_t pid) {
  save_actions(attributes->actions, pid);
  attributes->layout.brk = ASK(pid, brk, 0);
  attributes->is_dumpable = ASK(pid, prctl, PR_GET_DUMPABLE);
  Script script = start_script(pid);
  long result = add_data(&script, NULL, sizeof(int));
  CALL(&script, prctl, PR_GET_CHILD_SUBREAPER, result);
  run_script(&script);
  read_result(&script, result, &attributes->is_subreaper, sizeof(int));
  for (size_t i = 0; i < LENGTH(barriers); i++)
    attributes->has_barrier[i] = ASK(pid, membarrier, barriers[i]) == 0;
  /* Nothing is mapped at this address, so a valid key gives another error. */
  while (attributes->key_count + 1 < PROTECTION_KEYS &&
         ASK(pid, pkey_mprotect, WORK_ADDRESS, PAGE, PROT_NONE, attributes->key_count + 1) ==
             -ENOMEM)
    attributes->key_count++;
}

void save_process(SavedProcess *saved) {
  pid_t pid = saved->id.outer;
  size_t count = 0;
  suspect(saved->process);
  install_interpreter(pid, INTERPRETER_ADDRESS);
  save_signals(&saved->signals, pid, true);
  FOR_EACH(Thread, thread, threads)
    if (thread->process == saved->process) count = ADD(saved->threads) - saved->threads.items + 1;
  FOR_EACH(Thread, thread, threads) {
    if (thread->process != saved->process) continue;
    SavedThread *place = &saved->threads.items[--count];
    save_signals(&place->signals, thread->tid, false);
    save_thread(place, thread);
  }
  if (saved->threads.items->tid != pid)
    refuse("keep the main thread alive", "a process has lost its main thread");
  save_attributes(saved->attributes, pid);
  save_ready_events(pid);
  save_memory(&saved->memory, saved->process);
  EACH(thread, saved->threads) place_thread(thread->tid, &thread->registers, thread->mask);
}

static void add_capabilities(Script *script, const Attributes *saved) {
  struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3};
  struct __user_cap_data_struct sets[] = {
      {saved->effective, saved->permitted, saved->inheritable},
      {saved->effective >> 32, saved->permitted >> 32, saved->inheritable >> 32}};
  char *status = read_proc(script->tid, "status");
  uint64_t dropped = find_field(status, "CapBnd:", 16) & ~saved->bounding;
  free(status);
  for (int number = 0; number < 64; number++)
    if (dropped >> number & 1) CALL(script, prctl, PR_CAPBSET_DROP, number);
  CALL(script, capset, add_data(script, &header, sizeof header),
       add_data(script, sets, sizeof sets));
}

static void restore_attributes(const SavedProcess *saved) {
  const Attributes *attributes = saved->attributes;
  Script script = start_long_script(saved->id.outer);
  struct prctl_mm_map layout = attributes->layout;
  layout.auxv = (void *)add_data(&script, attributes->auxiliary_vector, layout.auxv_size);
  CALL(&script, prctl, PR_SET_MM, PR_SET_MM_MAP, add_data(&script, &layout, sizeof layout),
       sizeof layout);
  CALL(&script, chdir, add_data(&script, saved->folder, strlen(saved->folder) + 1));
  CALL(&script, umask, attributes->umask);
  CALL(&script, prctl, PR_SET_CHILD_SUBREAPER, attributes->is_subreaper);
  /* This drops the SIGCHLD that restoring a zombie or an orphan has caused. */
  CALL(&script, rt_sigaction, SIGCHLD, add_data(&script, NULL, sizeof(SignalAction)), 0,
       sizeof(uint64_t));
  for (int signal = 1; signal <= SIGNAL_COUNT; signal++) {
    const SignalAction *action = &attributes->actions[signal - 1];
    if (memcmp(action, &(SignalAction){0}, sizeof *action))
      CALL(&script, rt_sigaction, signal, add_data(&script, action, sizeof *action), 0,
           sizeof(uint64_t));
  }
  for (size_t i = 0; i < LENGTH(barriers); i++)
    if (attributes->has_barrier[i]) CALL(&script, membarrier, barriers[i] << 1);
  for (int i = 0; i < attributes->key_count; i++) CALL(&script, pkey_alloc, 0);
  add_capabilities(&script, attributes);
  CALL(&script, prctl, PR_SET_DUMPABLE, attributes->is_dumpable == 1);
  run_script(&script);
}

void restore_process(const SavedProcess *saved) {
  pid_t pid = saved->id.outer;
  restore_attributes(saved);
  restore_memory(pid, &saved->memory);
  restore_table(pid, &saved->table);
  Script script = start_long_script(pid);
  EACH(thread, saved->threads)
    if (thread->tid != pid)
      clone_as(&script, saved->node, (Id){thread->tid, thread->inner_tid}, THREAD_FLAGS);
  EACH(thread, saved->threads) restore_thread(thread, saved->id.inner);
  EACH(info, saved->signals)
    CALL(&script, rt_sigqueueinfo, saved->id.inner, info->si_signo,
         add_data(&script, info, sizeof *info));
  run_script(&script);
  restore_interests(pid);
  ASK(pid, munmap, WORK_ADDRESS, WORK_SIZE);
  for (int resource = 0; resource < RLIM_NLIMITS; resource++)
    if (prlimit(pid, resource, &saved->limits[resource], NULL))
      fail("cannot set the limits of process %d", pid);
  EACH(thread, saved->threads) place_thread(thread->tid, &thread->registers, thread->mask);
  saved->process->is_restored = true;
  free(saved->process->lazy_ranges.data);
  saved->process->lazy_ranges = (Bytes){0};
}
