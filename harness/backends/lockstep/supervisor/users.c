/*
 * Users in a jail. Without privileges, a user namespace has only one user. So the supervisor
 * pretends: a process remembers the IDs that it has set, and every file seems to belong to the
 * process that looks at it. No permission is ever denied.
 */
#include "jails.h"

static bool has_jail(const Thread *thread) { return thread->process->tree->node->jail; }

static bool is_about_group(long call) {
  return call == SYS_getgid || call == SYS_getegid || call == SYS_getresgid || call == SYS_setgid ||
         call == SYS_setregid || call == SYS_setresgid;
}

static uid_t *find_id(const Thread *thread) {
  Process *process = thread->process;
  return is_about_group(thread->registers.orig_rax) ? &process->group : &process->user;
}

void handle_get_id(Thread *thread) {
  long call = thread->registers.orig_rax;
  if (!has_jail(thread)) return;
  if (call == SYS_getgroups) return answer(thread, 0);
  if (call != SYS_getresuid && call != SYS_getresgid) return answer(thread, *find_id(thread));
  for (int i = 0; i < 3; i++) poke(thread, argument(thread, i), find_id(thread), sizeof(uid_t));
  answer(thread, 0);
}

/* Only the effective ID counts. */
void handle_set_id(Thread *thread) {
  long call = thread->registers.orig_rax;
  if (!has_jail(thread)) return;
  uid_t id = argument(thread, call == SYS_setuid || call == SYS_setgid ? 0 : 1);
  if (call != SYS_setgroups && id != (uid_t)-1) *find_id(thread) = id;
  answer(thread, 0);
}

/* The kernel still reports a missing file. */
void handle_chown(Thread *thread) {
  if (!has_jail(thread)) return;
  int first = thread->registers.orig_rax == SYS_fchownat ? 2 : 1;
  Registers registers = thread->registers;
  set_argument(&registers, first, -1);
  set_argument(&registers, first + 1, -1);
  run_call(thread, registers);
}

void show_owner(const Thread *thread, uid_t *user, gid_t *group) {
  if (!has_jail(thread)) return;
  *user = thread->process->user;
  *group = thread->process->group;
}
