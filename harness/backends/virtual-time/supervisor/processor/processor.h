/*
 * The registers, memory and instructions of a stopped thread. Each processor has a file with the
 * functions after those of memory.c, and the version of its vDSO's symbols.
 */
#pragma once
#include "base/base.h"

/* memory.c */
long argument(const Thread *thread, int index);
void set_argument(Registers *registers, int index, long value);
bool peek(const Thread *thread, long address, void *data, size_t size);
bool poke(const Thread *thread, long address, const void *data, size_t size);
void poke_zeros(const Thread *thread, long address, size_t size);
void replace_opcode(const Thread *thread, long address, Opcode before, Opcode after);
long push_scratch(const Thread *thread, const void *data, size_t size);

/* Registers. The functions that take a thread's ID return false if it is gone. */

bool read_registers(pid_t tid, Registers *registers);
bool write_registers(pid_t tid, const Registers *registers);
unsigned long *locate_argument(Registers *registers, int index);

/* What a program sees of the processor */

/* Called in a new process tree before `execve`. */
void trap_counter(void);
/* Call this after each `execve`. It removes the randomness that the kernel has just set up. */
void reset_processor(pid_t tid);
/* Returns the value that a program gets for an entry of its auxiliary vector. */
uint64_t hide_features(uint64_t type, uint64_t value);
/* Prints the lines of /proc/cpuinfo that describe the model. `real` is the kernel's text. */
void print_model(FILE *out, const char *real);
/* These make new code raise COUNTER_SIGNAL where the processor cannot. They close `fd`. */
void patch_program(const Thread *thread);
bool needs_patches(int fd);
/* Call this when the thread's `mmap` has returned `start`. */
void patch_library(const Thread *thread, int fd, long start);
/* Returns whether a trapped instruction has raised COUNTER_SIGNAL, and then applies its effect. */
bool emulate_instruction(const Thread *thread, Registers *registers, uint64_t counter);

/* Single steps and hardware breakpoints */

/* Whether a single step here stays in the program, and leaves no trace. */
bool can_step(const Thread *thread, long address);
/* Runs an instruction that would fail in a single step. Returns false for any other. */
bool emulate_step(const Thread *thread, Registers *registers);
/* Whether a thread has come back from the function that it was about to call. */
bool has_returned(const Registers *at_call, const Registers *registers);
/* Whether the instruction is atomic, or tells the processor that the thread is waiting. */
bool synchronizes(const Thread *thread, long address);
void set_hardware_breakpoints(pid_t tid, const long *addresses, int count);
typedef int AwaitStop(Thread *thread);
/*
 * Call this before a thread continues from a hardware breakpoint, so that it does not stop there
 * again. Returns 0, or the status of a stop that has come first.
 */
int pass_hardware_breakpoint(Thread *thread, AwaitStop *await);

/* Snapshots */

/*
 * Makes the `script_count` calls at `script_calls` until one fails, and then calls `sched_yield`.
 * The last result is in `script_result`.
 */
extern const char interpreter[], interpreter_end[];
/* Whether a thread that stands at no call's entry has state that a snapshot would lose. */
bool has_hidden_state(pid_t tid, const Registers *registers);
