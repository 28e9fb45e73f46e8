/*
 * Prepares a program between `execve` and its first instruction: it gets the virtual clock and
 * seeded random bytes.
 */
#include "scheduler/scheduler.h"
#include "calls/calls.h"
#include "clocks/clocks.h"
#include "jails/jails.h"
#include "probes/probes.h"
#include <elf.h>
#include <sys/mman.h>

#define CALL_AND_BREAKPOINT (CALL_INSTRUCTION | BREAKPOINT << 8 * CALL_INSTRUCTION_SIZE)
#define AT_RANDOM_SIZE 16

/* Makes the thread run one system call. CALL_AND_BREAKPOINT must stand at `start.pc`. */
static long inject_call(Thread *thread, Registers start, long number, const long arguments[6]) {
  Registers registers = start;
  registers.next_call = number;
  registers.call = -1;
  for (int i = 0; i < 6; i++) set_argument(&registers, i, arguments[i]);
  write_registers(thread->tid, &registers);
  for (;;) {
    ptrace(PTRACE_CONT, thread->tid, 0, 0);
    int status = await_stop(thread);
    if (!WIFSTOPPED(status)) return -ESRCH;
    if (status >> 8 == SIGTRAP) break;
    if (WSTOPSIG(status) != SIGTRAP) thread->signal = WSTOPSIG(status);
  }
  read_registers(thread->tid, &registers);
  return registers.result;
}

static bool map_clock(Thread *thread, Registers start) {
  long path = start.sp - sizeof CLOCK_FILE;
  poke(thread, path, CLOCK_FILE, sizeof CLOCK_FILE);
  long first_instruction = ptrace(PTRACE_PEEKTEXT, thread->tid, start.pc, 0);
  ptrace(PTRACE_POKETEXT, thread->tid, start.pc, CALL_AND_BREAKPOINT);

  long fd = inject_call(thread, start, SYS_openat, (long[6]){AT_FDCWD, path, O_RDWR});
  long clock[6] = {CLOCK_ADDRESS, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED_NOREPLACE,
                   fd};
  bool is_mapped = inject_call(thread, start, SYS_mmap, clock) == CLOCK_ADDRESS;
  inject_call(thread, start, SYS_close, (long[6]){fd});
  /* Each process has its own copy of the code. With a shared one, a node could take over the
   * others. */
  long code[6] = {VDSO_ADDRESS, VDSO_SIZE + PAGE, PROT_READ | PROT_WRITE,
                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1};
  is_mapped &= inject_call(thread, start, SYS_mmap, code) == VDSO_ADDRESS &&
               poke(thread, VDSO_ADDRESS, vdso_code, VDSO_SIZE);
  inject_call(thread, start, SYS_mprotect,
              (long[6]){VDSO_ADDRESS, VDSO_SIZE, PROT_READ | PROT_EXEC});

  ptrace(PTRACE_POKETEXT, thread->tid, start.pc, first_instruction);
  write_registers(thread->tid, &start);
  return is_mapped;
}

/* Returns the address behind a list of pointers that ends with NULL. */
static long skip_list(const Thread *thread, long address) {
  for (long pointer = 1; pointer && peek(thread, address, &pointer, sizeof pointer);)
    address += sizeof pointer;
  return address;
}

/*
 * The stack of a new program holds argc, the arguments, the environment and the auxiliary vector
 * (getauxval(3)).
 */
static void edit_auxiliary_vector(Thread *thread, long stack) {
  long address = skip_list(thread, skip_list(thread, stack + sizeof(long)));
  Elf64_auxv_t entry;
  for (; peek(thread, address, &entry, sizeof entry) && entry.a_type; address += sizeof entry) {
    if (entry.a_type == AT_RANDOM) write_random_bytes(thread, entry.a_un.a_val, AT_RANDOM_SIZE);
    if (entry.a_type == AT_ENTRY) thread->process->code.entry = entry.a_un.a_val;
    uint64_t real = entry.a_un.a_val;
    entry.a_un.a_val =
        entry.a_type == AT_SYSINFO_EHDR ? VDSO_ADDRESS : hide_features(entry.a_type, real);
    if (entry.a_un.a_val != real) poke(thread, address, &entry, sizeof entry);
  }
}

static uint32_t identify_program(const Process *process) {
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/%d/exe", process->pid);
  const char *name = readlink(link, path, sizeof path - 1) > 0 ? basename(path) : "";
  return hash(1, name, strlen(name));
}

void prepare_program(Thread *thread) {
  /* Let `execve` return first, because it would overwrite the registers. */
  ptrace(PTRACE_SYSCALL, thread->tid, 0, 0);
  await_stop(thread);
  Registers start;
  if (!read_registers(thread->tid, &start)) return;
  thread->process->code = (Code){0};
  thread->process->has_had_threads = false;
  reset_processor(thread->tid);
  if (map_clock(thread, start)) edit_auxiliary_vector(thread, start.sp);
  else give_up(thread, "started a program that cannot map the virtual clock");
  patch_program(thread);
  thread->process->counter_action = (SignalAction){0};
  thread->process->program = identify_program(thread->process);
  thread->spin = (Spin){0};
  keep_identity_after_exec(&thread->identity);
  remove_timers(thread->process, true);
  remove_request_queues(thread->process);
  end_vfork(thread->tid);
  notice_program(thread->process);
}
