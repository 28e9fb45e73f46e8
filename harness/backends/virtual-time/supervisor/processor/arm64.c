/*
 * The functions of processor.h for arm64. Those for the counter are in arm64-patches.c.
 *
 * At the end of a call, ptrace shows a marker in place of x7, and ignores a new value. So no thread
 * may stand there when its turn ends.
 */
#include "processor/processor.h"
#include <elf.h>
#include <stddef.h>
#include <sys/auxv.h>
#include <sys/uio.h>

/* Older headers lack these. */
#define SVE_REGISTERS 0x405
#define GENERIC_KEY 0x408
#define ENABLED_KEYS 0x40a
#define THIRD_FEATURES 29
#define FOURTH_FEATURES 30
#define HAS_ADDRESS_KEYS (1UL << 30)

static bool read_set(pid_t tid, long set, void *data, size_t size) {
  struct iovec place = {data, size};
  return !ptrace(PTRACE_GETREGSET, tid, set, &place) && place.iov_len == size;
}

static bool write_set(pid_t tid, long set, const void *data, size_t size) {
  return !ptrace(PTRACE_SETREGSET, tid, set, &(struct iovec){(void *)data, size});
}

/* This also fails for a program of 32 bits, which the filter kills at its first call. */
bool read_registers(pid_t tid, Registers *registers) {
  if (!read_set(tid, NT_PRSTATUS, registers, offsetof(Registers, call))) return false;
  int call = -1;
  read_set(tid, NT_ARM_SYSTEM_CALL, &call, sizeof call);
  registers->call = call;
  return true;
}

bool write_registers(pid_t tid, const Registers *registers) {
  return write_set(tid, NT_PRSTATUS, registers, offsetof(Registers, call)) &&
         write_set(tid, NT_ARM_SYSTEM_CALL, &(int){registers->call}, sizeof(int));
}

unsigned long *locate_argument(Registers *registers, int index) { return &registers->x[index]; }

/*
 * Each program gets random keys for pointer authentication. They would show in the return addresses
 * on its stack, and a restored process could not return.
 */
void reset_processor(pid_t tid) {
  if (!(getauxval(AT_HWCAP) & HAS_ADDRESS_KEYS)) return;
  if (!write_set(tid, ENABLED_KEYS, &(long){0}, sizeof(long)) && errno != ESRCH)
    fail("cannot switch off pointer authentication, which needs Linux 5.13");
  write_set(tid, GENERIC_KEY, (uint64_t[2]){0}, sizeof(uint64_t[2]));
}

/*
 * The features that a program may see, by their bits in AT_HWCAP. The others include the registers
 * that identify the processor, SVE, whose registers no snapshot has, and the random numbers of
 * RNDR.
 */
static const char *const features[] = {
    "fp",     "asimd",   NULL,       "aes",     "pmull", "sha1",     "sha2",
    "crc32",  "atomics", "fphp",     "asimdhp", NULL,    "asimdrdm", "jscvt",
    "fcma",   "lrcpc",   "dcpop",    "sha3",    "sm3",   "sm4",      "asimddp",
    "sha512", NULL,      "asimdfhm", "dit",     "uscat", "ilrcpc",   "flagm"};

uint64_t hide_features(uint64_t type, uint64_t value) {
  if (type == AT_HWCAP2 || type == THIRD_FEATURES || type == FOURTH_FEATURES) return 0;
  if (type != AT_HWCAP) return value;
  uint64_t shown = 0;
  for (size_t bit = 0; bit < LENGTH(features); bit++)
    if (features[bit]) shown |= value & 1UL << bit;
  return shown;
}

void print_model(FILE *out, const char *real) {
  uint64_t shown = hide_features(AT_HWCAP, getauxval(AT_HWCAP));
  fputs("Features\t:", out);
  for (size_t bit = 0; bit < LENGTH(features); bit++)
    if (shown >> bit & 1) fprintf(out, " %s", features[bit]);
  fputc('\n', out);
  const char *kept[] = {"CPU implementer", "CPU architecture", "CPU variant", "CPU part",
                        "CPU revision"};
  for (size_t i = 0; i < LENGTH(kept); i++) copy_line(out, real, kept[i]);
}

/* Returns 0, which is no valid instruction, if the address is not mapped. */
static Opcode read_instruction(const Thread *thread, long address) {
  Opcode code = 0;
  peek(thread, address, &code, sizeof code);
  return code;
}

/* LDXR and STXR, in all their forms. A pair of less than 64 bits would be CASP. */
static bool is_exclusive(Opcode code) {
  return (code & 0x3fa00000) == 0x08000000 || (code & 0xbfa00000) == 0x88200000;
}

static bool is_exclusive_store(Opcode code) { return is_exclusive(code) && !(code >> 22 & 1); }

/* SVC and BRK. */
static bool enters_kernel(Opcode code) { return code >> 24 == 0xd4; }

bool can_step(const Thread *thread, long address) {
  Opcode code = read_instruction(thread, address);
  return code && !enters_kernel(code) && !is_exclusive(code);
}

/*
 * Any stop after LDXR makes STXR fail, so a loop of single steps would retry for ever. No other
 * thread has run in between, so the store may succeed.
 */
bool emulate_step(const Thread *thread, Registers *registers) {
  enum { ZERO_OR_STACK = 31 };
  Opcode code = read_instruction(thread, registers->pc);
  if (!is_exclusive_store(code)) return false;
  int sources[] = {code & 31, code >> 10 & 31}, base = code >> 5 & 31, status = code >> 16 & 31;
  size_t size = 1 << (code >> 30), count = 1 + (code >> 21 & 1);
  char bytes[2 * sizeof(long)] = {0};
  for (size_t i = 0; i < count; i++)
    if (sources[i] != ZERO_OR_STACK) memcpy(bytes + i * size, &registers->x[sources[i]], size);
  if (!poke(thread, base == ZERO_OR_STACK ? registers->sp : registers->x[base], bytes,
            count * size))
    return false;
  if (status != ZERO_OR_STACK) registers->x[status] = 0;
  registers->pc += sizeof code;
  return write_registers(thread->tid, registers);
}

bool has_returned(const Registers *at_call, const Registers *registers) {
  return registers->sp == at_call->sp && registers->pc == at_call->pc + sizeof(Opcode);
}

bool synchronizes(const Thread *thread, long address) {
  const Opcode yield = 0xd503203f, wfe = 0xd503205f, isb = 0xd5033fdf;
  Opcode code = read_instruction(thread, address);
  bool compares_and_swaps = (code & 0x3f207c00) == 0x08207c00;
  bool is_other_atomic = (code & 0x3f200c00) == 0x38200000;
  return code == yield || code == wfe || code == isb || is_exclusive(code) || compares_and_swaps ||
         is_other_atomic;
}

static void write_breakpoints(pid_t tid, const long *addresses, int count, bool are_enabled) {
  enum { FOUR_BYTES_IN_USER_MODE = 0xf << 5 | 2 << 1 };
  struct {
    uint64_t information;
    struct {
      uint64_t address, control;
    } slots[MAX_LOOPS];
  } state = {0};
  for (int i = 0; i < count; i++) {
    state.slots[i].address = addresses[i];
    state.slots[i].control = FOUR_BYTES_IN_USER_MODE | are_enabled;
  }
  write_set(tid, NT_ARM_HW_BREAK, &state, sizeof state.information + count * sizeof *state.slots);
}

void set_hardware_breakpoints(pid_t tid, const long *addresses, int count) {
  write_breakpoints(tid, addresses, count, true);
}

/* Returns 0, or the status of a stop for another reason. */
static int step(Thread *thread, Opcode code, AwaitStop *await) {
  /* After a single step through a call, the kernel's signal would seem to come from outside. */
  ptrace(code == CALL_INSTRUCTION ? PTRACE_SYSCALL : PTRACE_SINGLESTEP, thread->tid, 0, 0);
  int status = await(thread);
  siginfo_t info;
  bool has_stepped = status == W_STOPCODE(SIGTRAP) &&
                     !ptrace(PTRACE_GETSIGINFO, thread->tid, 0, &info) &&
                     info.si_code == TRAP_TRACE;
  if (has_stepped || status == W_STOPCODE(SIGTRAP | 0x80)) return 0;
  /* The status of a thread that has exited with the code 0 would be 0 too. */
  return status ?: W_EXITCODE(0, SIGKILL);
}

/* Steps from LDXR through its STXR, unless the thread branches away before that. */
static int finish_exclusive(Thread *thread, unsigned long load, AwaitStop *await) {
  enum { MAX_INSTRUCTIONS = 16 };
  Registers registers;
  for (unsigned long last = load; read_registers(thread->tid, &registers); last = registers.pc) {
    bool is_inside = registers.pc > last && registers.pc < load + MAX_INSTRUCTIONS * sizeof(Opcode);
    if (!is_inside || emulate_step(thread, &registers) || !can_step(thread, registers.pc)) break;
    int status = step(thread, 0, await);
    if (status) return status;
  }
  return 0;
}

/* The kernel leaves it to the tracer to step over the breakpoint. */
int pass_hardware_breakpoint(Thread *thread, AwaitStop *await) {
  const Spin *spin = &thread->spin;
  Opcode code = read_instruction(thread, thread->registers.pc);
  write_breakpoints(thread->tid, spin->loops, spin->loop_count, false);
  int status = step(thread, code, await);
  if (!status && is_exclusive(code)) status = finish_exclusive(thread, thread->registers.pc, await);
  write_breakpoints(thread->tid, spin->loops, spin->loop_count, true);
  return status;
}

/* The last result is also the first argument of `sched_yield`, for `place_thread`. */
__asm__(".pushsection .rodata\n"
        ".globl interpreter, interpreter_end\n"
        ".balign 4\n"
        "interpreter:\n"
        "0: subs x20, x20, 1; b.mi 1f\n"
        "ldp x8, x0, [x19]; ldp x1, x2, [x19, 16]; ldp x3, x4, [x19, 32]; ldr x5, [x19, 48]\n"
        "svc 0\n"
        "mov x21, x0; cmn x0, 4095; b.hs 1f\n"
        "add x19, x19, 56; b 0b\n"
        "1: mov x0, x21; mov x8, 124; svc 0\n"
        "interpreter_end:\n"
        ".popsection");

/* A program may use SVE without asking. Any call clears those registers. */
static bool uses_sve(pid_t tid) {
  struct {
    uint32_t size, max_size;
    uint16_t length, max_length, is_in_use, reserved;
  } header;
  return read_set(tid, SVE_REGISTERS, &header, sizeof header) && header.is_in_use & 1;
}

/*
 * Before it reports a signal, the kernel forgets an interrupted call, and puts the thread back to
 * its instruction. It has yet to decide whether the call fails instead.
 */
bool has_hidden_state(pid_t tid, const Registers *registers) {
  return (long)registers->result == -EINTR ||
         read_instruction(&(Thread){.tid = tid}, registers->pc) == CALL_INSTRUCTION ||
         uses_sve(tid);
}
