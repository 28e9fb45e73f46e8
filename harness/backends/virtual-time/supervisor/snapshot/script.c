/*
 * Makes a stopped thread run system calls for the supervisor. A few instructions in the process
 * work through a list of calls, so a thousand calls cost one stop. The last one is `sched_yield`,
 * at which the filter stops the thread. From there, it can continue with any registers.
 */
#include "snapshot/snapshot.h"
#include <stdarg.h>
#include <sys/uio.h>

#define MAX_ERROR 4095

typedef struct {
  long number, arguments[6];
} ScriptCall;

int open_proc(pid_t pid, const char *name, int flags) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
  int fd = open(path, flags | O_CLOEXEC);
  if (fd < 0) fail("cannot open %s", path);
  return fd;
}

/* Reads a file of /proc/PID, which is empty if it is missing. The caller frees the text. */
char *read_proc(pid_t pid, const char *format, ...) {
  char path[96], part[4 * PAGE];
  int length = sprintf(path, "/proc/%d/", pid);
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(path + length, sizeof path - length, format, arguments);
  va_end(arguments);
  Bytes text = {0};
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  for (ssize_t size; (size = TEMP_FAILURE_RETRY(read(fd, part, sizeof part))) > 0;)
    append(&text, part, size);
  close(fd);
  append(&text, "", 1);
  return text.data;
}

/* Returns a field of /proc/PID/stat, by its number in proc_pid_stat(5). */
unsigned long read_stat_field(const char *text, int number) {
  const char *field = strrchr(text, ')');
  for (int at = 2; field && at < number; at++) field = strchr(field + 1, ' ');
  return field ? strtoul(field, NULL, 10) : 0;
}

void install_interpreter(pid_t pid, long address) {
  int memory = open_proc(pid, "mem", O_WRONLY);
  if (pwrite(memory, interpreter, interpreter_end - interpreter, address) < 0)
    fail("cannot write to process %d", pid);
  close(memory);
}

/* A script for a complete process. Its calls and data must fit into a page. */
Script start_script(pid_t tid) {
  static char own_area[PAGE];
  return (Script){tid, INTERPRETER_ADDRESS, tid ? SCRATCH_ADDRESS : (long)own_area, PAGE};
}

/* A script for a process that is being restored. */
Script start_long_script(pid_t tid) {
  return (Script){tid, WORK_ADDRESS, WORK_ADDRESS + PAGE, WORK_SIZE - PAGE};
}

/* Returns the address that the data will have in the process. With NULL, they are zeros. */
long add_data(Script *script, const void *data, size_t size) {
  size_t start = script->data.size;
  script->data.size += (size + 7) & -8UL;
  script->data.data = resize(script->data.data, script->data.size);
  memset(script->data.data + start, 0, script->data.size - start);
  if (data) memcpy(script->data.data + start, data, size);
  return script->area + start;
}

void add_call(Script *script, long number, const long arguments[6]) {
  append(&script->calls, &number, sizeof number);
  append(&script->calls, arguments, 6 * sizeof *arguments);
}

/* Reads what the calls of a script have written. */
void read_result(const Script *script, long address, void *data, size_t size) {
  if (!script->tid) memcpy(data, (void *)address, size);
  else if (!peek(&(Thread){.tid = script->tid}, address, data, size))
    fail("cannot read from thread %d", script->tid);
}

/* Returns the status of the thread's next stop. */
int await_tracee(pid_t tid) {
  int status;
  if (TEMP_FAILURE_RETRY(waitpid(tid, &status, __WALL)) != tid || !WIFSTOPPED(status))
    fail("has lost thread %d", tid);
  return status;
}

/* A script must not run a signal's handler. Returns the mask that the thread had. */
uint64_t block_signals(pid_t tid) {
  uint64_t mask = 0, all = ~0UL;
  ptrace(PTRACE_GETSIGMASK, tid, sizeof mask, &mask);
  ptrace(PTRACE_SETSIGMASK, tid, sizeof all, &all);
  return mask;
}

static long run_here(const Script *script, const ScriptCall *calls, size_t count, long *last) {
  long result = 0;
  memcpy((void *)script->area, script->data.data, script->data.size);
  for (const ScriptCall *call = calls; call < calls + count && result >= 0; call++) {
    const long *a = call->arguments;
    result = TEMP_FAILURE_RETRY(syscall(*last = call->number, a[0], a[1], a[2], a[3], a[4], a[5]));
  }
  return result < 0 ? -errno : result;
}

/* After `execve`, this returns at once, and the thread stands in its new program. */
static long run_there(const Script *script, const ScriptCall *calls, size_t count, long *last) {
  pid_t tid = script->tid;
  long end = script->area + script->data.size;
  Registers registers;
  if (!poke(&(Thread){.tid = tid}, script->area, script->data.data, script->data.size) ||
      !read_registers(tid, &registers))
    fail("cannot write to thread %d", tid);
  registers.pc = script->interpreter;
  registers.call = -1;
  registers.script_calls = end - count * sizeof *calls;
  registers.script_count = count;
  registers.script_result = script->first_result;
  write_registers(tid, &registers);
  bool has_taken_stop = false;
  for (bool is_done = false; !is_done;) {
    ptrace(PTRACE_CONT, tid, 0, 0);
    int status = await_tracee(tid), event = status >> 16;
    if (event == PTRACE_EVENT_EXEC) return 0;
    if (!event && WSTOPSIG(status) != SIGSTOP)
      fail("thread %d got signal %d in a script", tid, WSTOPSIG(status));
    has_taken_stop |= !event;
    read_registers(tid, &registers);
    is_done = event == PTRACE_EVENT_SECCOMP && registers.call == SYS_sched_yield;
  }
  /* No mask blocks this signal. */
  if (has_taken_stop) kill(tid, SIGSTOP);
  size_t left = (end - registers.script_calls) / sizeof *calls;
  if (left > 0 && left <= count) *last = calls[count - left].number;
  return registers.script_result;
}

/* Call this after a script. With `call` set, the thread stands at the entry of that call. */
void place_thread(pid_t tid, const Registers *registers, uint64_t mask) {
  /* The kernel has copied the argument of the script's last call, so that call must come again. */
  if (RESTARTS_FROM_COPY && registers->call >= 0) {
    Script empty = start_script(tid);
    empty.first_result = *locate_argument((Registers *)registers, 0);
    run_there(&empty, NULL, 0, NULL);
  }
  if (!write_registers(tid, registers) || ptrace(PTRACE_SETSIGMASK, tid, sizeof mask, &mask))
    fail("cannot set the registers of thread %d", tid);
}

static long execute(Script *script, long *last) {
  size_t count = script->calls.size / sizeof(ScriptCall);
  if (count == 0) return 0;
  add_data(script, script->calls.data, script->calls.size);
  if (script->data.size > (size_t)script->capacity) fail("a script is too long");
  long result =
      (script->tid ? run_there : run_here)(script, (void *)script->calls.data, count, last);
  free(script->data.data);
  free(script->calls.data);
  script->data = script->calls = (Bytes){0};
  return result;
}

/* Runs the calls and empties the script. Returns the last result, or the first error. */
long try_script(Script *script) { return execute(script, &(long){0}); }

/* The same for calls that must not fail. */
long run_script(Script *script) {
  long last = -1, result = execute(script, &last);
  if (result >= 0 || result < -MAX_ERROR) return result;
  errno = -result;
  fail("system call %ld has failed in thread %d", last, script->tid);
}
