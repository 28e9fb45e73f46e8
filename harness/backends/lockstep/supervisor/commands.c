/*
 * The protocol between schism and the supervisor; supervisor.ts is the other side. A message in either direction is a line
 * "NAME A B C SIZE" with four integers, followed by SIZE bytes. Strings in those bytes end with a zero byte.
 *
 * Commands:
 *   bind                    strings: a path of the host, and its path in the sandbox
 *   start JOB NODE ARGC     strings: the working folder, ARGC arguments, the environment
 *   input JOB               bytes for the job's standard input
 *   signal JOB SIGNAL       to all its processes
 *   pause JOB IS_PAUSED
 *   clock NODE OFFSET
 *   drift NODE RATE         the wall clock gains RATE ns in 2^32 ns
 *   strobe NODE OFFSET PERIOD
 *   read-clock NODE         a question: how far is the wall clock ahead?
 *   seed SEED               the scheduler draws from this seed from now on
 *   release                 stops all jobs for good, so that a debugger can attach
 *   advance TIME            sets the clock forward, to a time before which no thread can run
 *   run LIMIT               runs until that time, or until a job has printed to its standard output or ended
 *   and those of machine-commands.c and faults.c
 *
 * Events, in which C is the time:
 *   output JOB FD           the bytes that the job wrote
 *   backlog JOB SIZE        how much input waits for room in the pipe
 *   stuck JOB               a sentence that says why the job cannot go on; an `exit` follows
 *   crash JOB               a breakpoint kills the job; an `exit` follows
 *   exit JOB CODE           a negative code is the signal that killed the job
 *   answer A B              to the oldest open question
 *   process JOB PID         the answer to `release`, for each process
 *   done NEXT STEPS         the answer to `run`, with the digest so far; no thread runs before NEXT unless a command wakes it
 */
#include "machines.h"

#define MAX_WAITING_EVENTS (1 << 20) /* bytes */

typedef struct {
  char name[16];
  long a, b, c;
  Bytes bytes;
} Command;

/* Events wait here until the end of `run`, so that schism wakes only once. */
static Bytes events;

void send_event(const char *name, long a, long b, const void *data, size_t size) {
  char line[128];
  append(&events, line, snprintf(line, sizeof line, "%s %ld %ld %ld %zu\n", name, a, b, now(), size));
  if (size > 0) append(&events, data, size);
  /* A job that floods its log must not fill the supervisor's memory. */
  if (events.size > MAX_WAITING_EVENTS) pause_after_turn();
}

void send_answer(long a, long b) { send_event("answer", a, b, NULL, 0); }

static void flush_events(void) {
  for (size_t sent = 0; sent < events.size;) {
    ssize_t size = TEMP_FAILURE_RETRY(write(1, events.data + sent, events.size - sent));
    if (size < 0) fail("cannot write to schism");
    sent += size;
  }
  events.size = 0;
}

static ssize_t read_input(void *unused, char *data, size_t size) {
  (void)unused;
  return TEMP_FAILURE_RETRY(read(0, data, size));
}

static bool read_command(FILE *input, Command *command) {
  char line[128];
  if (!fgets(line, sizeof line, input)) return false;
  Bytes *bytes = &command->bytes;
  errno = 0;
  if (sscanf(line, "%15s %ld %ld %ld %zu", command->name, &command->a, &command->b, &command->c,
             &bytes->size) != 5)
    fail("malformed command: %s", line);
  bytes->data = resize(bytes->data, bytes->size);
  return fread(bytes->data, 1, bytes->size, input) == bytes->size;
}

/* Returns the strings of a command as a list that ends with NULL. The caller frees the list. */
static char **split_strings(Bytes bytes) {
  char **strings = resize(NULL, (bytes.size + 1) * sizeof *strings);
  size_t count = 0;
  for (size_t at = 0; at < bytes.size; at += strlen(bytes.data + at) + 1)
    strings[count++] = bytes.data + at;
  strings[count] = NULL;
  return strings;
}

Node *find_node(long index) {
  if (index < 0 || index >= MAX_NODES) fail("there is no node %ld", index);
  return &nodes[index];
}

static void bind_path(const Command *command) {
  char **paths = split_strings(command->bytes);
  bind_into_sandbox(paths[0], paths[1]);
  free(paths);
}

static void start(const Command *command) {
  char **strings = split_strings(command->bytes);
  size_t argc = command->c;
  char **argv = memcpy(resize(NULL, (argc + 1) * sizeof *argv), strings + 1, argc * sizeof *argv);
  argv[argc] = NULL;
  start_job(command->a, find_node(command->b), argv, strings + 1 + argc, strings[0]);
  free(argv);
  free(strings);
}

static void run(const Command *command) {
  long next = run_until(command->a);
  char text[17];
  snprintf(text, sizeof text, "%016lx", digest);
  send_event("done", next, steps, text, strlen(text));
  if (trace) fflush(trace);
  flush_events();
}

static bool is(const Command *command, const char *name) { return !strcmp(command->name, name); }

static void execute(const Command *command) {
  /* A job may have ended while its command was on the way. */
  Job *job = find_job(command->a);
  if (is(command, "run")) run(command);
  else if (is(command, "advance")) clock_page->now = command->a;
  else if (is(command, "input")) {
    if (job) append(&job->backlog, command->bytes.data, command->bytes.size);
  } else if (is(command, "signal")) {
    if (job) signal_job(job, command->b);
  } else if (is(command, "pause")) {
    if (job) job->is_paused = command->b;
  } else if (is(command, "start")) start(command);
  else if (is(command, "bind")) bind_path(command);
  else if (is(command, "clock")) set_clock_offset(find_node(command->a), command->b);
  else if (is(command, "drift")) set_clock_drift(find_node(command->a), command->b);
  else if (is(command, "strobe")) set_clock_strobe(find_node(command->a), command->b, command->c);
  else if (is(command, "read-clock")) send_answer(measure_clock_offset(find_node(command->a)), 0);
  else if (is(command, "seed")) schedule_random = command->a;
  else if (is(command, "release")) release_jobs();
  else if (!execute_fault_command(command->name, command->a, command->b, command->c, command->bytes.data) &&
           !execute_machine_command(command->name, command->a, command->b, command->c, command->bytes))
    fail("unknown command: %s", command->name);
}

/* Returns when the standard input closes. */
void serve_commands(void) {
  Command command = {0};
  /* `stdin` would take the watchdog's tick for an error. */
  FILE *input = fopencookie(NULL, "r", (cookie_io_functions_t){.read = read_input});
  while (read_command(input, &command)) execute(&command);
  fclose(input);
  free(command.bytes.data);
}
