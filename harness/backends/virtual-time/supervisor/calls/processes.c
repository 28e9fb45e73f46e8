/* The calls that end a thread or map memory, and those that the supervisor refuses. */
#include "calls/calls.h"
#include "waits/waits.h"
#include <sys/prctl.h>

/*
 * A main thread that exits before the other threads stays at its call, because `pidfd_getfd` needs
 * it alive. The supervisor clears the word on which `pthread_join` waits, as the kernel would.
 */
static void park_main_thread(Thread *thread) {
  long address = 0, scratch = push_scratch(thread, &address, sizeof address);
  Registers registers = thread->registers;
  registers.call = SYS_prctl;
  set_argument(&registers, 0, PR_GET_TID_ADDRESS);
  set_argument(&registers, 1, scratch);
  if (run_call(thread, registers) != 0 || !peek(thread, scratch, &address, sizeof address))
    return give_up(thread, "ends its main thread first, which this kernel cannot emulate");
  poke_zeros(thread, address, sizeof(pid_t));
  hold(thread, EXITED, NEVER);
  wake_changed_futexes(thread->process);
}

void handle_exit(Thread *thread) {
  if (!has_other_threads(thread)) {
    /* The last thread takes a parked main thread along. */
    Registers registers = thread->registers;
    registers.call = SYS_exit_group;
    write_registers(thread->tid, &registers);
  } else if (thread->tid == thread->process->pid) park_main_thread(thread);
  else {
    ptrace(PTRACE_CONT, thread->tid, 0, 0);
    await_stop(thread);
    /* The kernel has cleared the word on which `pthread_join` waits. */
    wake_changed_futexes(thread->process);
  }
}

/* The filter traps only shared mappings, and those of code that may need patches. */
void handle_mmap(Thread *thread) {
  if (argument(thread, 3) & MAP_SHARED) return on_shared_mapping(thread);
  int fd = argument(thread, 4);
  if (argument(thread, 3) & MAP_ANONYMOUS || !needs_patches(borrow(thread->process, fd))) return;
  long start = run_call(thread, thread->registers);
  if (start >= 0) patch_library(thread, borrow(thread->process, fd), start);
}

static bool runs_program(const Process *process, const char *name) {
  return process->program == (uint32_t)hash(1, name, strlen(name));
}

/*
 * Node's libuv asks for a ring of this size for each event loop, only to batch `epoll_ctl`, and no
 * variable turns that off (`uv__platform_loop_init`).
 */
static bool is_ring_of_node(const Thread *thread) {
  return thread->registers.call == SYS_io_uring_setup && argument(thread, 0) == 256 &&
         (runs_program(thread->process, "node") || runs_program(thread->process, "nodejs"));
}

void handle_refused(Thread *thread) {
  const Call *call = find_call(thread->registers.call);
  Difference difference = is_ring_of_node(thread) ? DIFFERS(node_ring) : call->difference;
  refuse_call(thread, difference, call->argument_count);
}

/* The filter traps `clone` only with these flags. */
void handle_clone(Thread *thread) {
  bool is_untraced = argument(thread, 0) & CLONE_UNTRACED;
  refuse_call(thread, is_untraced ? DIFFERS(debugger) : DIFFERS(namespaces), 1);
}
