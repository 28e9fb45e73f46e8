/*
 * Users in a jail. Without privileges, a user namespace has only one user. So the supervisor
 * pretends: each thread has the IDs that it has set, by the rules of credentials(7). The kernel
 * still takes it for root, and denies no permission.
 */
#include "jails/jails.h"
#include "files/files.h"

#define UNCHANGED ((uid_t) - 1)

static bool has_jail(const Thread *thread) { return thread->process->tree->node->jail; }

void keep_identity_after_exec(Identity *identity) {
  identity->user.saved = identity->user.effective;
  identity->group.saved = identity->group.effective;
  identity->keeps_capabilities = false;
}

static bool is_privileged(const Identity *identity) {
  return identity->user.effective == 0 || identity->keeps_capabilities;
}

/* Tools such as setpriv change their user first, and then their group. */
void handle_keepcaps(Thread *thread) {
  Identity *identity = &thread->identity;
  if (argument(thread, 1)) identity->keeps_capabilities = is_privileged(identity);
}

static Ids *find_ids(Thread *thread) {
  long call = thread->registers.call;
  bool is_about_group = call == SYS_getgid || call == SYS_getegid || call == SYS_getresgid ||
                        call == SYS_setgid || call == SYS_setregid || call == SYS_setresgid;
  return is_about_group ? &thread->identity.group : &thread->identity.user;
}

void handle_get_id(Thread *thread) {
  if (!has_jail(thread)) return;
  long call = thread->registers.call;
  Ids ids = *find_ids(thread);
  if (call == SYS_getuid || call == SYS_getgid) return answer(thread, ids.real);
  if (call == SYS_geteuid || call == SYS_getegid) return answer(thread, ids.effective);
  bool is_stored = poke(thread, argument(thread, 0), &ids.real, sizeof(uid_t)) &&
                   poke(thread, argument(thread, 1), &ids.effective, sizeof(uid_t)) &&
                   poke(thread, argument(thread, 2), &ids.saved, sizeof(uid_t));
  answer(thread, is_stored ? 0 : -EFAULT);
}

/* Returns the IDs that the call asks for. */
static Ids read_wanted_ids(const Thread *thread, Ids old) {
  long call = thread->registers.call;
  Ids wanted = {argument(thread, 0), argument(thread, 1), argument(thread, 2)};
  if (call == SYS_setuid || call == SYS_setgid) {
    uid_t others = is_privileged(&thread->identity) ? wanted.real : UNCHANGED;
    wanted = (Ids){others, wanted.real, others};
  }
  if (call == SYS_setreuid || call == SYS_setregid) {
    uid_t effective = wanted.effective == UNCHANGED ? old.effective : wanted.effective;
    bool saves =
        wanted.real != UNCHANGED || (wanted.effective != UNCHANGED && effective != old.real);
    wanted.saved = saves ? effective : UNCHANGED;
  }
  return (Ids){wanted.real == UNCHANGED ? old.real : wanted.real,
               wanted.effective == UNCHANGED ? old.effective : wanted.effective,
               wanted.saved == UNCHANGED ? old.saved : wanted.saved};
}

static bool is_among(uid_t id, Ids ids) {
  return id == ids.real || id == ids.effective || id == ids.saved;
}

void handle_set_id(Thread *thread) {
  if (!has_jail(thread)) return;
  Ids *ids = find_ids(thread), wanted = read_wanted_ids(thread, *ids);
  bool has_them = is_among(wanted.real, *ids) && is_among(wanted.effective, *ids) &&
                  is_among(wanted.saved, *ids);
  if (!has_them && !is_privileged(&thread->identity)) return answer(thread, -EPERM);
  if (!has_them) note_call(thread, DIFFERS(users), 1);
  *ids = wanted;
  answer(thread, 0);
}

void handle_getgroups(Thread *thread) {
  if (!has_jail(thread)) return;
  const Identity *identity = &thread->identity;
  int room = argument(thread, 0), count = identity->group_count;
  if (room != 0 && room < count) return answer(thread, -EINVAL);
  bool is_stored =
      room == 0 || poke(thread, argument(thread, 1), identity->groups, count * sizeof(gid_t));
  answer(thread, is_stored ? count : -EFAULT);
}

void handle_setgroups(Thread *thread) {
  if (!has_jail(thread)) return;
  Identity *identity = &thread->identity;
  size_t count = earlier((unsigned)argument(thread, 0), LENGTH(identity->groups));
  if (!is_privileged(identity)) return answer(thread, -EPERM);
  if (!peek(thread, argument(thread, 1), identity->groups, count * sizeof(gid_t)))
    return answer(thread, -EFAULT);
  identity->group_count = count;
  answer(thread, 0);
}

static bool may_give_away(const Identity *identity, uid_t user, gid_t group) {
  bool is_member = group == UNCHANGED || group == identity->group.effective;
  for (int i = 0; i < identity->group_count; i++) is_member |= identity->groups[i] == group;
  return is_privileged(identity) ||
         (is_member && (user == UNCHANGED || user == identity->user.effective));
}

static int open_changed_file(const Thread *thread) {
  long call = thread->registers.call;
  if (call == SYS_fchown) return borrow(thread->process, argument(thread, 0));
  bool is_at = call == SYS_fchownat;
  bool follows = is_at ? !(argument(thread, 4) & AT_SYMLINK_NOFOLLOW) : call == SYS_chown;
  return open_name(thread, (NameArgument){is_at, is_at}, follows ? 0 : O_NOFOLLOW);
}

/* The kernel still reports a missing file. */
void handle_chown(Thread *thread) {
  if (!has_jail(thread)) return;
  int first = thread->registers.call == SYS_fchownat ? 2 : 1;
  uid_t user = argument(thread, first), group = argument(thread, first + 1);
  Registers registers = thread->registers;
  set_argument(&registers, first, -1);
  set_argument(&registers, first + 1, -1);
  if (run_call(thread, registers) != 0) return;
  if (!may_give_away(&thread->identity, user, group)) return answer(thread, -EPERM);
  struct stat file;
  int fd = open_changed_file(thread);
  if (!fstat(fd, &file)) note_owner(thread, &file, user, group);
  close(fd);
  note_call(thread, DIFFERS(owners), first + 2);
}
