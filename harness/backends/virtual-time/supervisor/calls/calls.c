/* The table of trapped system calls. filter.c traps some of them only with certain arguments. */
#include "calls/calls.h"
#include "files/files.h"
#include "jails/jails.h"
#include "network/network.h"
#include "waits/waits.h"

static void let_pass(Thread *thread) { (void)thread; }

static bool always(const Thread *thread) {
  (void)thread;
  return true;
}

/* Such a lock stops only so that a fault can hold its thread. */
static bool is_lock_without_wait(const Thread *thread) {
  int command = argument(thread, 1);
  return command == F_SETLK || command == F_OFD_SETLK;
}

#define CALL(name, ...) [SYS_##name] = {#name, __VA_ARGS__}

static const Call calls[MAX_CALLS] = {
    CALL(read, handle_read, is_on_file),
    CALL(readv, handle_read, is_on_file),
    CALL(pread64, handle_read, is_on_file),
    CALL(preadv, handle_read, is_on_file),
    CALL(preadv2, handle_read, is_on_file),
    CALL(recvfrom, handle_read),
    CALL(recvmsg, handle_read),
    CALL(recvmmsg, handle_read),
    CALL(accept, handle_read),
    CALL(accept4, handle_read),
    CALL(write, handle_write, is_on_file),
    CALL(writev, handle_write, is_on_file),
    CALL(pwrite64, handle_write, is_on_file),
    CALL(pwritev, handle_write, is_on_file),
    CALL(pwritev2, handle_write, is_on_file),
    CALL(sendto, handle_write),
    CALL(sendmsg, handle_write),
    CALL(sendmmsg, handle_write),
    CALL(sendfile, handle_splice, is_on_file),
    CALL(splice, handle_splice),
    CALL(tee, handle_splice),
    CALL(copy_file_range, handle_splice, always),

    CALL(io_setup, handle_io_setup),
    CALL(io_destroy, handle_io_destroy),
    CALL(io_submit, handle_io_submit),
    CALL(io_cancel, handle_io_cancel),
    CALL(io_getevents, handle_io_getevents),
    CALL(io_pgetevents, handle_io_getevents),

    CALL(epoll_wait, handle_epoll_wait),
    CALL(epoll_pwait, handle_epoll_wait),
    CALL(epoll_pwait2, handle_epoll_wait),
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
    CALL(adjtimex, handle_adjtimex),
    CALL(clock_adjtime, handle_adjtimex),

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
    CALL(pidfd_send_signal, handle_kill),
    CALL(rt_sigaction, handle_sigaction, always),
    CALL(signalfd, handle_signalfd),
    CALL(signalfd4, handle_signalfd),
    CALL(pause, handle_signal_wait),
    CALL(rt_sigsuspend, handle_signal_wait),
    CALL(rt_sigtimedwait, handle_signal_wait),

    CALL(wait4, handle_child_wait),
    CALL(waitid, handle_child_wait),
    CALL(flock, handle_lock),
    CALL(fcntl, handle_lock, is_lock_without_wait),
    CALL(semop, handle_semop),
    CALL(semtimedop, handle_semop),
    CALL(msgsnd, handle_message),
    CALL(msgrcv, handle_message),
    CALL(mq_timedsend, handle_queue),
    CALL(mq_timedreceive, handle_queue),

    CALL(stat, handle_stat, always),
    CALL(lstat, handle_stat, always),
    CALL(fstat, handle_stat, always),
    CALL(newfstatat, handle_stat, always),
    CALL(statx, handle_stat, always),
    CALL(getdents64, handle_getdents, always),
    CALL(utime, handle_utime, always),
    CALL(utimes, handle_utime, always),
    CALL(futimesat, handle_utime, always),
    CALL(utimensat, handle_utime, always),
    CALL(open, handle_open, always),
    CALL(openat, handle_open, always),
    CALL(openat2, handle_open, always),
    CALL(creat, handle_open, always),
    CALL(mknod, handle_mknod, always),
    CALL(mknodat, handle_mknod, always),
    CALL(fallocate, handle_fallocate, always),
    CALL(fsync, handle_sync),
    CALL(fdatasync, handle_sync),
    CALL(syncfs, handle_sync),
    CALL(sync, handle_sync),

    CALL(bind, handle_bind, always),
    CALL(connect, handle_connect),
    CALL(getpeername, handle_getpeername, always),
    CALL(listen, handle_listen, always),
    CALL(setsockopt, handle_setsockopt, always),
    CALL(getsockopt, handle_getsockopt, always),

    CALL(getuid, handle_get_id, always),
    CALL(geteuid, handle_get_id, always),
    CALL(getresuid, handle_get_id, always),
    CALL(getgid, handle_get_id, always),
    CALL(getegid, handle_get_id, always),
    CALL(getresgid, handle_get_id, always),
    CALL(getgroups, handle_getgroups, always),
    CALL(setuid, handle_set_id, always),
    CALL(setreuid, handle_set_id, always),
    CALL(setresuid, handle_set_id, always),
    CALL(setgid, handle_set_id, always),
    CALL(setregid, handle_set_id, always),
    CALL(setresgid, handle_set_id, always),
    CALL(setgroups, handle_setgroups, always),
    CALL(prctl, handle_keepcaps, always),
    CALL(chown, handle_chown, always),
    CALL(lchown, handle_chown, always),
    CALL(fchown, handle_chown, always),
    CALL(fchownat, handle_chown, always),

    /* Only disk faults (disk.c, names.c) and the times of files (stamps.c) depend on these. */
    CALL(mmap, handle_mmap, always),
    CALL(msync, let_pass, always),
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

    /* Only spare processes (spares.c) depend on these. */
    CALL(access, let_pass, always),
    CALL(faccessat, let_pass, always),
    CALL(faccessat2, let_pass, always),
    CALL(readlink, let_pass, always),
    CALL(readlinkat, let_pass, always),
    CALL(chdir, let_pass, always),

    CALL(getrandom, handle_getrandom),
    CALL(getrusage, handle_host_query),
    CALL(times, handle_host_query),
    CALL(getcpu, handle_host_query),
    CALL(sysinfo, handle_host_query),
    CALL(sched_getaffinity, handle_affinity),
    CALL(sched_setaffinity, handle_affinity),

    CALL(exit, handle_exit),
    CALL(clone, handle_clone, always),

#define DIFFERENCE(name, kind, error, text)
#define REFUSED_CALL(name, argument_count, difference)                                             \
  CALL(name, handle_refused, always, DIFFERS(difference), argument_count),
#include "tracee/differences.def"
};

/* The result has no name if the call is not trapped. A program's own filter can still trap it. */
const Call *find_call(long number) {
  static const Call other = {NULL, let_pass, always};
  static const Call newer = {"newer", handle_refused, always, DIFFERS(newer_call), 3};
  if ((size_t)number >= MAX_CALLS) return &newer;
  return calls[number].name && has_call(number) ? &calls[number] : &other;
}
