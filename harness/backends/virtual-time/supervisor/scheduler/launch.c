/* Starts process trees, feeds their input, and reports their end. */
#include "scheduler/scheduler.h"
#include "calls/calls.h"
#include "faults/faults.h"
#include "jails/jails.h"
#include "network/network.h"
#include <sys/personality.h>
#include <sys/resource.h>

static void set_soft_limit(int resource, rlim_t value) {
  struct rlimit limit;
  getrlimit(resource, &limit);
  limit.rlim_cur = value < limit.rlim_max ? value : limit.rlim_max;
  setrlimit(resource, &limit);
}

/*
 * Undoes what a process inherits from the user's shell, and switches off the randomness of the
 * kernel and the processor.
 */
void reset_process(void) {
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  set_soft_limit(RLIMIT_STACK, 8 << 20);
  set_soft_limit(RLIMIT_NOFILE, 4096);
  set_soft_limit(RLIMIT_CORE, 0);
  setsid();
  if (personality(ADDR_NO_RANDOMIZE) < 0) fail("cannot switch off address randomization");
  trap_counter();
}

/* Called in a child of `fork_into`. It stops first, so that the supervisor can set its options. */
void enter_node(const Node *node) {
  if (ptrace(PTRACE_TRACEME, 0, 0, 0)) fail("cannot use ptrace");
  kill(getpid(), SIGSTOP);
  if (node->jail) enter_jail(node);
  else if (chroot(find_root(node))) fail("cannot enter the sandbox");
}

static _Noreturn void become_tree(Node *node, char *const argv[], char *const env[],
                                  const char *folder) {
  enter_node(node);
  /* The supervisor's copies would keep the pipes and sockets of other process trees open. */
  if (syscall(SYS_close_range, 3, ~0U, 0)) fail("cannot close descriptors, which needs Linux 5.9");
  if (chdir(folder)) fail("cannot enter %s", folder);
  reset_process();
  install_filter(false);
  sched_yield();
  if (starts_with_terminal(node)) {
    int terminal = open_terminal();
    for (int fd = 0; fd < 3; fd++) dup2(terminal, fd);
    close(terminal);
  }
  /* `execvp` searches the PATH of `environ`. */
  environ = (char **)env;
  execvp(argv[0], argv);
  fprintf(stderr, "cannot run %s: %s\n", argv[0], strerror(errno));
  _exit(127);
}

/* Creates the pipes of a process tree, and returns the ends for its descriptors 0 to 2. */
static void create_pipes(Tree *tree, int standard[3]) {
  for (int fd = 0; fd < 3; fd++) {
    int ends[2];
    struct stat pipe;
    if (pipe2(ends, O_CLOEXEC) || fstat(ends[0], &pipe)) fail("cannot create a pipe");
    standard[fd] = ends[fd == 0 ? 0 : 1];
    if (fd == 0) tree->input = ends[1];
    else {
      tree->outputs[fd - 1] = ends[0];
      tree->output_inodes[fd - 1] = pipe.st_ino;
      tree->pipe_device = pipe.st_dev;
      fcntl(ends[0], F_SETFL, O_NONBLOCK);
    }
  }
  fcntl(tree->input, F_SETFL, O_NONBLOCK);
}

/* The kernel reuses the device numbers of /proc, depending on what else runs on the host. */
void note_proc_of(pid_t pid) {
  char path[32];
  struct stat proc;
  snprintf(path, sizeof path, "/proc/%d/root", pid);
  int root = open(path, O_PATH | O_CLOEXEC), folder = open_in_root(root, "/proc", O_PATH, 0);
  if (!fstat(folder, &proc)) note_new_device(proc.st_dev);
  close(folder);
  close(root);
}

void set_trace_options(pid_t pid) {
  long options = PTRACE_O_TRACESECCOMP | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
                 PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC | PTRACE_O_TRACESYSGOOD |
                 PTRACE_O_EXITKILL;
  if (ptrace(PTRACE_SETOPTIONS, pid, 0, options)) fail("cannot use ptrace");
}

static void start_tree(int id, Node *node, char *const argv[], char *const env[],
                       const char *folder) {
  Tree *tree = add_tree(id, node);
  int standard[3];
  create_pipes(tree, standard);
  tree->first_pid = fork_into(node);
  if (tree->first_pid < 0) fail("cannot fork");
  if (tree->first_pid == 0) {
    for (int fd = 0; fd < 3; fd++) dup2(standard[fd], fd);
    become_tree(node, argv, env, folder);
  }
  for (int fd = 0; fd < 3; fd++) close(standard[fd]);

  Thread *thread = add_thread(tree->first_pid, NULL, tree);
  if (node->jail && !node->jail->first) node->jail->first = thread->process;
  await_stop(thread);
  set_trace_options(tree->first_pid);
  /* It is confined when it reaches its first trapped call. No other thread may see it before. */
  ptrace(PTRACE_CONT, thread->tid, 0, 0);
  await_stop(thread);
  if (thread->state != DEAD && is_process_1(thread->process)) note_proc_of(thread->tid);
}

/* Kills all processes, and leaves the lists as they are. */
void end_all_trees(void) {
  /* The supervisor is process 1 of its namespace, so this reaches only its process trees. */
  kill(-1, SIGKILL);
  while (waitpid(-1, NULL, __WALL) > 0 || errno == EINTR) continue;
}

/* Moves waiting input into the pipes, as far as it fits. */
void feed_trees(void) {
  FOR_EACH(Tree, tree, trees) {
    Bytes *backlog = &tree->backlog;
    if (backlog->size == 0) continue;
    ssize_t size = write(tree->input, backlog->data, backlog->size);
    if (size > 0) {
      backlog->size -= size;
      memmove(backlog->data, backlog->data + size, backlog->size);
    }
    if (backlog->size == tree->reported_backlog) continue;
    tree->reported_backlog = backlog->size;
    SEND(backlog, .tree = tree, .size = backlog->size);
  }
}

/*
 * If the host refuses a namespace or a filter, `become_tree` fails, and that must not look like a
 * crash of the program. Only its message can be in the pipe, because the supervisor takes over all
 * writes once the filter is installed.
 */
static void report_failed_start(Tree *tree) {
  char text[256] = "could not be started: ";
  size_t length = strlen(text);
  ssize_t size = read(tree->outputs[1], text + length, sizeof text - length);
  if (size <= 0) return;
  text[length + size - strlen("\n")] = 0;
  SEND(stuck, .tree = tree, .reason = text);
}

/* Removes the process trees whose first process has ended. Returns whether there were any. */
bool report_ended_trees(void) {
  bool found = false;
  for (Tree *tree = trees, *next; tree; tree = next) {
    next = tree->next;
    if (tree->status < 0) continue;
    signal_tree(tree, SIGKILL);
    forget_dead_threads();
    int code = WIFSIGNALED(tree->status) ? -WTERMSIG(tree->status) : WEXITSTATUS(tree->status);
    if (code == FAILURE_CODE) report_failed_start(tree);
    SEND(exit, .tree = tree, .code = code);
    close(tree->input);
    close(tree->outputs[0]);
    close(tree->outputs[1]);
    remove_tree(tree);
    found = true;
  }
  return found;
}

SERVE(start) {
  report_boot(in.node);
  if (!is_running(in.node)) plug_in(in.node);
  start_tree(in.id, in.node, in.argv, in.env, in.folder);
  find_tree(in.id)->is_spare = in.is_spare;
}

SERVE(input) {
  if (in.tree && in.tree->input >= 0) append(&in.tree->backlog, in.bytes.data, in.bytes.size);
}

SERVE(close_input) {
  if (!in.tree) return;
  close(in.tree->input);
  in.tree->input = -1;
  in.tree->backlog.size = 0;
}
