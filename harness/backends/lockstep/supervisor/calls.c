/*
 * The table of trapped system calls, and the seccomp filter that follows from it. The kernel runs
 * all other calls unseen.
 */
#include "jails.h"
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>

static void let_pass(Thread *thread) { (void)thread; }

static bool always(const Thread *thread) {
  (void)thread;
  return true;
}

static bool never_waits(const Thread *thread) {
  return argument(thread, 1) != F_SETLKW && argument(thread, 1) != F_OFD_SETLKW;
}

#define CALL(name, ...) [SYS_##name] = {#name, __VA_ARGS__}

static const Call calls[] = {
    CALL(read, handle_read, is_on_file),
    CALL(readv, handle_read, is_on_file),
    CALL(pread64, handle_read, is_on_file),
    CALL(preadv, handle_read, is_on_file),
    CALL(recvfrom, handle_read),
    CALL(recvmsg, handle_read),
    CALL(recvmmsg, handle_read),
    CALL(accept, handle_read),
    CALL(accept4, handle_read),
    CALL(write, handle_write, is_on_file),
    CALL(writev, handle_write, is_on_file),
    CALL(pwrite64, handle_write, is_on_file),
    CALL(pwritev, handle_write, is_on_file),
    CALL(sendto, handle_write),
    CALL(sendmsg, handle_write),

    CALL(epoll_wait, handle_epoll_wait),
    CALL(epoll_pwait, handle_epoll_wait),
    CALL(poll, handle_poll),
    CALL(ppoll, handle_poll),
    CALL(select, handle_select),
    CALL(pselect6, handle_select),
    CALL(futex, handle_futex),

    CALL(clock_gettime, handle_clock_gettime),
    CALL(gettimeofday, handle_gettimeofday),
    CALL(time, handle_time),
    CALL(nanosleep, handle_nanosleep),
    CALL(clock_nanosleep, handle_nanosleep),
    CALL(sched_yield, handle_yield),

    CALL(alarm, handle_alarm),
    CALL(setitimer, handle_itimer),
    CALL(getitimer, handle_itimer),
    CALL(timer_create, handle_timer_create),
    CALL(timer_delete, handle_timer_delete),
    CALL(timer_settime, handle_timer_time),
    CALL(timer_gettime, handle_timer_time),
    CALL(timer_getoverrun, handle_timer_time),
    CALL(eventfd, handle_eventfd),
    CALL(eventfd2, handle_eventfd),
    CALL(timerfd_create, handle_timerfd_create),
    CALL(timerfd_settime, handle_timerfd_time),
    CALL(timerfd_gettime, handle_timerfd_time),

    CALL(kill, handle_kill),
    CALL(tkill, handle_kill),
    CALL(tgkill, handle_kill),
    CALL(rt_sigqueueinfo, handle_kill),
    CALL(rt_tgsigqueueinfo, handle_kill),
    CALL(rt_sigaction, handle_sigaction, always),
    CALL(signalfd, handle_signalfd),
    CALL(signalfd4, handle_signalfd),
    CALL(pause, handle_signal_wait),
    CALL(rt_sigsuspend, handle_signal_wait),
    CALL(rt_sigtimedwait, handle_signal_wait),

    CALL(wait4, handle_child_wait),
    CALL(waitid, handle_child_wait),
    CALL(flock, handle_lock),
    CALL(fcntl, handle_lock, never_waits),
    CALL(semop, handle_semop),
    CALL(semtimedop, handle_semop),

    CALL(stat, handle_stat, always),
    CALL(lstat, handle_stat, always),
    CALL(fstat, handle_stat, always),
    CALL(newfstatat, handle_stat, always),
    CALL(statx, handle_stat, always),
    CALL(getdents64, handle_getdents, always),
    CALL(fallocate, handle_fallocate, always),
    CALL(fsync, handle_sync),
    CALL(fdatasync, handle_sync),
    CALL(syncfs, handle_sync),
    CALL(sync, handle_sync),

    CALL(bind, handle_bind, always),
    CALL(connect, handle_connect),
    CALL(getpeername, handle_getpeername, always),
    CALL(sendmmsg, handle_sendmmsg, always),
    CALL(setsockopt, handle_group_join, always),

    CALL(getuid, handle_get_id, always),
    CALL(geteuid, handle_get_id, always),
    CALL(getresuid, handle_get_id, always),
    CALL(getgid, handle_get_id, always),
    CALL(getegid, handle_get_id, always),
    CALL(getresgid, handle_get_id, always),
    CALL(getgroups, handle_get_id, always),
    CALL(setuid, handle_set_id, always),
    CALL(setreuid, handle_set_id, always),
    CALL(setresuid, handle_set_id, always),
    CALL(setgid, handle_set_id, always),
    CALL(setregid, handle_set_id, always),
    CALL(setresgid, handle_set_id, always),
    CALL(setgroups, handle_set_id, always),
    CALL(chown, handle_chown, always),
    CALL(lchown, handle_chown, always),
    CALL(fchown, handle_chown, always),
    CALL(fchownat, handle_chown, always),

    /* Only disk faults (disk.c, names.c) and the times of files (stamps.c) depend on these. */
    CALL(utimensat, let_pass, always),
    CALL(msync, let_pass, always),
    CALL(open, let_pass, always),
    CALL(openat, let_pass, always),
    CALL(creat, let_pass, always),
    CALL(truncate, let_pass, always),
    CALL(ftruncate, let_pass, always),
    CALL(rename, let_pass, always),
    CALL(renameat, let_pass, always),
    CALL(renameat2, let_pass, always),
    CALL(unlink, let_pass, always),
    CALL(unlinkat, let_pass, always),
    CALL(rmdir, let_pass, always),
    CALL(mkdir, let_pass, always),
    CALL(mkdirat, let_pass, always),
    CALL(link, let_pass, always),
    CALL(linkat, let_pass, always),
    CALL(symlink, let_pass, always),
    CALL(symlinkat, let_pass, always),

    CALL(getrandom, handle_getrandom),
    CALL(getrusage, handle_host_query),
    CALL(times, handle_host_query),
    CALL(getcpu, handle_host_query),
    CALL(sysinfo, handle_host_query),
    CALL(sched_getaffinity, handle_host_query),
    CALL(sched_setaffinity, handle_host_query),

    CALL(exit, handle_exit),
};

/*
 * These calls fail as on an old kernel, and programs fall back to older ones. They would work in
 * the background, bypass the handlers of `read` and `write`, or show on which processor a thread
 * runs.
 */
static const int missing_calls[] = {
    SYS_io_uring_setup,
    SYS_io_setup,
    SYS_rseq,
    SYS_epoll_pwait2,
    SYS_futex_waitv,
    SYS_pidfd_open,
    SYS_vmsplice,
    SYS_tee,
    SYS_preadv2,
    SYS_pwritev2,
    SYS_copy_file_range,
    SYS_perf_event_open,
    SYS_pidfd_send_signal,
    SYS_openat2,
};

/*
 * The supervisor's child is root on the host if schism is, and these calls would set the host's
 * clock.
 */
static const int forbidden_calls[] = {SYS_settimeofday, SYS_clock_settime, SYS_adjtimex,
                                      SYS_clock_adjtime};

const Call *find_call(long number) {
  static const Call unknown = {"unknown", let_pass, NULL};
  return (size_t)number < LENGTH(calls) && calls[number].name ? &calls[number] : &unknown;
}

typedef struct {
  struct sock_filter instructions[512];
  unsigned short length;
} Filter;

static void add(Filter *filter, struct sock_filter instruction) {
  filter->instructions[filter->length++] = instruction;
}

static void add_rule(Filter *filter, int number, unsigned action) {
  add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 1));
  add(filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, action));
}

static void add_load(Filter *filter, size_t offset) {
  add(filter, (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset));
}

/* Most opens only read, and need not stop. */
static void add_open_rule(Filter *filter, int number, int flags_index) {
  add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 4));
  add_load(filter, offsetof(struct seccomp_data, args) + flags_index * sizeof(uint64_t));
  add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, O_CREAT | O_TRUNC, 0, 1));
  add(filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRACE));
  add(filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
}

/* Of all socket options, only those that join a multicast group need to stop. */
static void add_socket_option_rule(Filter *filter) {
  add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_setsockopt, 0, 6));
  add_load(filter, offsetof(struct seccomp_data, args[2]));
  add_rule(filter, IP_ADD_MEMBERSHIP, SECCOMP_RET_TRACE);
  add_rule(filter, MCAST_JOIN_GROUP, SECCOMP_RET_TRACE);
  add(filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
}

/*
 * Only the handler of SIGSEGV matters (rdtsc.c), and a shell sets dozens of others for each
 * command.
 */
static void add_sigaction_rule(Filter *filter) {
  add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_rt_sigaction, 0, 4));
  add_load(filter, offsetof(struct seccomp_data, args));
  add_rule(filter, SIGSEGV, SECCOMP_RET_TRACE);
  add(filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
}

/* Called in a new process tree before `execve`. Its descendants inherit the filter. */
void install_filter(void) {
  Filter filter = {0};
  add_load(&filter, offsetof(struct seccomp_data, arch));
  add_rule(&filter, AUDIT_ARCH_I386, SECCOMP_RET_KILL_PROCESS);
  add_load(&filter, offsetof(struct seccomp_data, nr));
  add_open_rule(&filter, SYS_open, 1);
  add_open_rule(&filter, SYS_openat, 2);
  add_socket_option_rule(&filter);
  add_sigaction_rule(&filter);
  for (size_t number = 0; number < LENGTH(calls); number++)
    if (calls[number].name) add_rule(&filter, number, SECCOMP_RET_TRACE);
  for (size_t i = 0; i < LENGTH(missing_calls); i++)
    add_rule(&filter, missing_calls[i], SECCOMP_RET_ERRNO | ENOSYS);
  /* Node, Java and Go fall back to `read` and `write` only after this error. */
  add_rule(&filter, SYS_sendfile, SECCOMP_RET_ERRNO | EINVAL);
  add_rule(&filter, SYS_splice, SECCOMP_RET_ERRNO | EINVAL);
  for (size_t i = 0; i < LENGTH(forbidden_calls); i++)
    add_rule(&filter, forbidden_calls[i], SECCOMP_RET_ERRNO | EPERM);
  add(&filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));

  struct sock_fprog program = {filter.length, filter.instructions};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ||
      syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program))
    fail("cannot install a seccomp filter");
}
