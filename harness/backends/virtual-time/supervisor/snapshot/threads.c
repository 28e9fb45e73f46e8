/* The registers of a thread, its signals, and what else the kernel keeps for each thread. */
#include "snapshot/snapshot.h"
#include <elf.h>
#include <linux/kcmp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/uio.h>

#define MAX_SET_SIZE (4 * PAGE)

static const long register_sets[] = {OTHER_REGISTER_SETS};

/* Returns the event of ptrace at which a thread stands, or 0 for a signal or the end of a call. */
static int read_event(pid_t tid) {
  siginfo_t info;
  if (ptrace(PTRACE_GETSIGINFO, tid, 0, &info)) return -1;
  return info.si_signo == SIGTRAP && (info.si_code & 0xff) == SIGTRAP ? info.si_code >> 8 : 0;
}

/* A thread must stand at the entry of a call, or between two instructions with nothing to do. */
static bool stands_plainly(const Thread *thread) {
  if (thread->signal || thread->state >= EXITED || thread->state == WAITS_FOR_VFORK) return false;
  int event = read_event(thread->tid);
  if (event != 0) return event == PTRACE_EVENT_SECCOMP;
  Registers registers;
  read_registers(thread->tid, &registers);
  return !thread->is_in_call && !has_hidden_state(thread->tid, &registers);
}

/* A restored thread inherits these from the main thread. */
static bool has_own_rights(const Thread *thread) {
  const char *fields[] = {
      "Seccomp_filters:", "CapInh:", "CapPrm:", "CapEff:", "CapBnd:", "CapAmb:"};
  char *own = read_proc(thread->tid, "status"), *main = read_proc(thread->process->pid, "status");
  bool differs = false;
  for (size_t i = 0; i < LENGTH(fields); i++)
    differs |= find_field(own, fields[i], 16) != find_field(main, fields[i], 16);
  free(own);
  free(main);
  return differs;
}

void check_thread(const Thread *thread) {
  pid_t pid = thread->process->pid;
  suspect(thread->process);
  if (!stands_plainly(thread))
    refuse(BECOME_IDLE, "a thread is in the middle of a signal, a fork or its end");
  if (syscall(SYS_kcmp, pid, thread->tid, KCMP_FILES, 0, 0) ||
      syscall(SYS_kcmp, pid, thread->tid, KCMP_FS, 0, 0))
    refuse(DROP_SANDBOX, "a thread has its own descriptors or folders");
  if (has_own_rights(thread)) refuse(DROP_SANDBOX, "a thread has its own seccomp filter or rights");
}

static void save_registers(SavedThread *saved) {
  static char set[MAX_SET_SIZE];
  pid_t tid = saved->tid;
  if (!read_registers(tid, &saved->registers)) fail("cannot read the registers of thread %d", tid);
  if (read_event(tid) != PTRACE_EVENT_SECCOMP) saved->registers.call = -1;
  for (size_t i = 0; i < LENGTH(register_sets); i++) {
    struct iovec place = {set, sizeof set};
    if (ptrace(PTRACE_GETREGSET, tid, register_sets[i], &place))
      fail("cannot read the registers of thread %d", tid);
    *ADD(saved->other_registers) =
        (Bytes){memcpy(allot(place.iov_len), set, place.iov_len), place.iov_len};
  }
}

/* It leaves the thread ready for scripts. `place_thread` undoes that. */
void save_thread(SavedThread *saved, const Thread *thread) {
  pid_t tid = saved->tid = thread->tid;
  saved->inner_tid = thread->inner_tid;
  saved->spin = thread->spin;
  save_registers(saved);
  saved->mask = block_signals(tid);
  saved->nice = getpriority(PRIO_PROCESS, tid);
  syscall(SYS_get_robust_list, tid, &saved->robust_list, &saved->robust_size);

  Script script = start_script(tid);
  long asked = add_data(&script, NULL, sizeof saved->asked);
  CALL(&script, sigaltstack, 0, asked + offsetof(ThreadSettings, signal_stack));
  CALL(&script, prctl, PR_GET_TID_ADDRESS, asked + offsetof(ThreadSettings, tid_address));
  CALL(&script, prctl, PR_GET_PDEATHSIG, asked + offsetof(ThreadSettings, death_signal));
  CALL(&script, prctl, PR_GET_NAME, asked + offsetof(ThreadSettings, name));
  if (try_script(&script) < 0)
    refuse(UPGRADE_KERNEL, "this kernel does not tell the settings of a thread");
  read_result(&script, asked, &saved->asked, sizeof saved->asked);
  saved->asked.signal_stack.ss_flags &= ~SS_ONSTACK;
}

/* The thread must exist, and gets all but its main registers and its mask. */
void restore_thread(const SavedThread *saved, pid_t inner_pid) {
  pid_t tid = saved->tid;
  const ThreadSettings *settings = &saved->asked;
  Script script = start_long_script(tid);
  CALL(&script, sigaltstack, add_data(&script, &settings->signal_stack, sizeof(stack_t)));
  CALL(&script, set_tid_address, settings->tid_address);
  CALL(&script, prctl, PR_SET_PDEATHSIG, settings->death_signal);
  CALL(&script, prctl, PR_SET_NAME, add_data(&script, settings->name, sizeof settings->name));
  if (saved->robust_list) CALL(&script, set_robust_list, saved->robust_list, saved->robust_size);
  /* Only a thread itself may choose the details of its signals. */
  EACH(info, saved->signals)
    CALL(&script, rt_tgsigqueueinfo, inner_pid, saved->inner_tid, info->si_signo,
         add_data(&script, info, sizeof *info));
  run_script(&script);

  if (getpriority(PRIO_PROCESS, tid) != saved->nice) setpriority(PRIO_PROCESS, tid, saved->nice);
  for (size_t i = 0; i < LENGTH(register_sets); i++) {
    Bytes set = saved->other_registers.items[i];
    if (ptrace(PTRACE_SETREGSET, tid, register_sets[i], &(struct iovec){set.data, set.size}))
      fail("cannot set the registers of thread %d", tid);
  }
  const Spin *spin = &saved->spin;
  if (spin->loop_count > 0) set_hardware_breakpoints(tid, spin->loops, spin->loop_count);
}
