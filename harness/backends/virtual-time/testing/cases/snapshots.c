/* Snapshots of memory, processes, files and events. */
#include "snapshots.h"
#include <dirent.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/auxv.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/timerfd.h>
#include <sys/xattr.h>

#define PAGE 4096L

static char *map(long pages, int flags, int fd) {
  return mmap(NULL, pages * PAGE, PROT_READ | PROT_WRITE, flags | (fd < 0 ? MAP_ANONYMOUS : 0), fd,
              0);
}

static void write_file(const char *path, const char *text) {
  int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0640);
  EQUAL(write(fd, text, strlen(text)), strlen(text));
  close(fd);
}

SOLO_CASE(saved_memory) {
  char *dropped = map(4, MAP_PRIVATE, -1), *grown = map(4, MAP_PRIVATE, -1);
  char *hidden = map(1, MAP_PRIVATE | MAP_NORESERVE, -1), *heap = sbrk(PAGE);
  memset(dropped, 1, 4 * PAGE);
  memset(grown, 2, 4 * PAGE);
  *hidden = *heap = 3;
  mprotect(hidden, PAGE, PROT_NONE);
  checkpoint();
  EQUAL(reap(CHILD(madvise(dropped, PAGE, MADV_DONTNEED); _exit(*dropped))), 0);
  EQUAL(madvise(dropped + PAGE, PAGE, MADV_DONTNEED) + madvise(dropped + 3 * PAGE, PAGE, MADV_FREE),
        0);
  CHECK(dropped[0] == 1 && dropped[PAGE] == 0 && dropped[2 * PAGE] == 1);
  grown = mremap(grown, 4 * PAGE, 64 * PAGE, MREMAP_MAYMOVE);
  for (long at = 0; at < 64 * PAGE; at += PAGE) EQUAL(grown[at], at < 4 * PAGE ? 2 : 0);
  mprotect(hidden, PAGE, PROT_READ);
  EQUAL(*hidden + (*heap)++, 6);
  /* The stack can still grow. */
  *(volatile char *)alloca(4 << 20) = 1;
  printf("%p %p %p\n", grown, map(1, MAP_PRIVATE, -1), sbrk(PAGE));
}

SOLO_CASE(saved_sparse_memory) {
  char *sparse = map(64, MAP_PRIVATE, -1);
  sparse[32 * PAGE] = 1;
  checkpoint();
  sparse[0] = sparse[63 * PAGE] = 2;
  EQUAL(madvise(sparse + 32 * PAGE, PAGE, MADV_DONTNEED), 0);
  sparse = mremap(sparse, 64 * PAGE, 128 * PAGE, MREMAP_MAYMOVE);
  CHECK(sparse != MAP_FAILED && sparse[0] == 2 && sparse[32 * PAGE] == 0 && sparse[63 * PAGE] == 2);
}

SOLO_CASE(saved_shared_memory) {
  int nameless = memfd_create("nameless", MFD_ALLOW_SEALING),
      named = open("mapped", O_RDWR | O_CREAT, 0600);
  EQUAL(ftruncate(nameless, PAGE) + ftruncate(named, PAGE), 0);
  char *all[] = {map(1, MAP_SHARED, -1), map(1, MAP_SHARED, nameless), map(1, MAP_SHARED, named)};
  for (int i = 0; i < 3; i++) *all[i] = 'a';
  pid_t child = CHILD(sleep(1); for (int i = 0; i < 3; i++)++ * all[i]);
  checkpoint();
  EQUAL(reap(child), 0);
  for (int i = 0; i < 3; i++) EQUAL(*all[i], 'b');
  char byte;
  CHECK(read(nameless, &byte, 1) == 1 && byte == 'b');
  EQUAL(fcntl(nameless, F_ADD_SEALS, F_SEAL_GROW), 0);
}

SOLO_CASE(saved_shared_memory_in_parts) {
  char *memory = map(6, MAP_SHARED, -1);
  for (int i = 1; i < 6; i += 2) memory[i * PAGE] = i;
  EQUAL(mprotect(memory + 2 * PAGE, 2 * PAGE, PROT_READ), 0);
  pid_t child = CHILD(sleep(1); memory[4 * PAGE] += 4);
  checkpoint();
  EQUAL(reap(child), 0);
  for (int i = 0; i < 6; i++) EQUAL(memory[i * PAGE], i == 2 ? 0 : i);
}

SOLO_CASE(saved_segment) {
  shmctl(shmget(1, PAGE, IPC_CREAT | 0600), IPC_RMID, NULL);
  int id = shmget(2, PAGE, IPC_CREAT | 0600);
  char *memory = shmat(id, NULL, 0);
  *memory = 1;
  checkpoint();
  struct shmid_ds state;
  EQUAL(shmget(2, 0, 0), id);
  CHECK((*memory)++ == 1 && !shmctl(id, IPC_STAT, &state) && state.shm_nattch == 1);
  shmctl(id, IPC_RMID, NULL);
}

static __thread int own_value;

static void *keep_own_state(void *unused) {
  char name[16];
  volatile double third = 1;
  double kept = third / 3;
  own_value = 7;
  prctl(PR_SET_NAME, "keeper");
  sigset_t set = block_signal(SIGUSR2);
  raise(SIGUSR2);
  sleep(1);
  prctl(PR_GET_NAME, name);
  CHECK(own_value++ == 7 && kept == third / 3 && !strcmp(name, "keeper"));
  EQUAL(sigtimedwait(&set, NULL, BRIEF_TIMESPEC), SIGUSR2);
  printf("%ld\n", SYS(gettid));
  return unused;
}

SOLO_CASE(saved_threads_and_signals) {
  static char stack[1 << 16];
  sigaltstack(&(stack_t){stack, 0, sizeof stack}, NULL);
  catch_signal(SIGUSR1, SA_ONSTACK);
  sigset_t set = block_signal(SIGRTMIN);
  for (int i = 1; i <= 2; i++) sigqueue(getpid(), SIGRTMIN, (union sigval){i});
  pthread_t keeper = start_thread(keep_own_state);
  checkpoint();
  siginfo_t info;
  stack_t found;
  for (int i = 1; i <= 2; i++) CHECK(sigwaitinfo(&set, &info) > 0 && info.si_value.sival_int == i);
  CHECK(!raise(SIGUSR1) && caught == 1 && !sigaltstack(NULL, &found) && found.ss_sp == stack);
  EQUAL(pthread_join(keeper, NULL), 0);
  signal(SIGUSR1, SIG_DFL);
}

/* The kernel restarts the read with the arguments that it has seen at the start of the call. */
SOLO_CASE(saved_call_that_restarts) {
  int ends[2];
  pipe(ends);
  catch_signal(SIGUSR1, SA_RESTART);
  pid_t reader = CHILD(expect_text(ends[0], "a"); EQUAL(caught, 1));
  checkpoint();
  kill(reader, SIGUSR1);
  sleep_ms(BRIEF);
  EQUAL(write(ends[1], "a", 1), 1);
  EQUAL(reap(reader), 0);
}

static void report_family(void) {
  sleep(1);
  dprintf(1, "%d %d %d %d\n", getpid(), getppid(), getpgrp(), getsid(0));
}

SOLO_CASE(saved_family) {
  mkdir("folder", 0700);
  EQUAL(chdir("folder") + setrlimit(RLIMIT_NOFILE, &(struct rlimit){50, 60}), 0);
  umask(027);
  pid_t zombie = CHILD(_exit(5)), leader = CHILD(setsid(); reap(CHILD(report_family())));
  pid_t other = CHILD(setpgid(0, 0); execlp("sleep", "sleep", "2", NULL)),
        stopped = CHILD(report_family());
  kill(stopped, SIGSTOP);
  /* Outside a jail, the supervisor would adopt the daemon. */
  if (getpid() == 1) reap(CHILD(setsid(); CHILD(report_family())));
  checkpoint();
  struct rlimit files;
  kill(stopped, SIGCONT);
  CHECK(reap(zombie) == 5 && getpgid(other) == other && !reap(leader) && !reap(other) &&
        !reap(stopped));
  CHECK(!getrlimit(RLIMIT_NOFILE, &files) && files.rlim_cur == 50 && umask(0) == 027);
  printf("%d %s %s\n", CHILD(), getcwd(NULL, 0), read_file("/proc/self/cmdline"));
}

SOLO_CASE(saved_order_of_children) {
  pid_t older = CHILD(), younger = CHILD(sleep(1));
  checkpoint();
  sleep(2);
  CHECK(wait(NULL) == older && wait(NULL) == younger);
}

SOLO_CASE(saved_files) {
  const char *names[] = {"changed", "removed", "renamed", "link", "folder", "folder/inner", "gone"};
  mkdir("folder", 0750);
  symlink("changed", "link");
  for (int i = 0; i < 7; i++)
    if (i != 3 && i != 4) write_file(names[i], names[i]);
  int changed = open("changed", O_RDWR), copy = dup(changed), gone = open("gone", O_RDONLY);
  EQUAL(lseek(changed, 3, SEEK_SET) + unlink("gone"), 3);
  checkpoint();
  for (int i = 0; i < 6; i++) print_status(names[i]);
  CHECK(!strcmp(read_file("removed"), "removed") && !strcmp(read_file("link"), "changed") &&
        access("new", F_OK));
  expect_text(copy, "nged");
  expect_text(changed, "");
  expect_text(gone, "gone");
  write_file("new", "new");
  EQUAL(pwrite(changed, "XX", 2, 0) + unlink("removed") + rename("renamed", "link"), 2);
  EQUAL(chmod("changed", 0) + unlink("folder/inner") + rmdir("folder") + symlink("/", "folder"), 0);
}

SOLO_CASE(saved_order_of_names) {
  char name[16], batch[256];
  for (int i = 0; i < 50; i++) write_file((sprintf(name, "%d", i), name), "");
  checkpoint();
  int folder = open(".", O_RDONLY);
  while (SYS(getdents64, folder, batch, sizeof batch) > 0) puts(((struct dirent64 *)batch)->d_name);
  for (int i = 0; i < 50; i += 7) unlink((sprintf(name, "%d", i), name));
}

SOLO_CASE(saved_locks) {
  int whole = open("whole", O_RDWR | O_CREAT, 0600), part = open("part", O_RDWR | O_CREAT, 0600);
  EQUAL(flock(whole, LOCK_EX) + fcntl(part, F_SETLK, &(struct flock){F_WRLCK, SEEK_SET, 2, 3}), 0);
  checkpoint();
  EQUAL(SYS(flock, open("whole", O_RDONLY), LOCK_SH | LOCK_NB), -EAGAIN);
  struct flock found = {F_RDLCK};
  EQUAL(reap(CHILD(fcntl(part, F_GETLK, &found); _exit(10 * found.l_start + found.l_len))), 23);
}

SOLO_CASE(saved_pipes_and_events) {
  int open_pipe[2], closed_pipe[2], events[3], epoll = epoll_create1(0);
  EQUAL(pipe2(open_pipe, O_NONBLOCK | O_CLOEXEC) + pipe(closed_pipe), 0);
  EQUAL(write(open_pipe[1], "a", 1) + write(closed_pipe[1], "b", 1) + close(closed_pipe[1]), 2);
  for (int i = 0; i < 3; i++) {
    events[i] = eventfd(0, 0);
    epoll_ctl(epoll, EPOLL_CTL_ADD, events[i],
              &(struct epoll_event){EPOLLIN | EPOLLET, {.u32 = i}});
  }
  struct epoll_event ready[3];
  eventfd_write(events[0], 1);
  EQUAL(epoll_wait(epoll, ready, 3, 0), 1);
  eventfd_write(events[2], 5);
  eventfd_write(events[1], 1);
  int timer = timerfd_create(CLOCK_MONOTONIC, 0);
  timerfd_settime(timer, 0, &(struct itimerspec){.it_value = {1}}, NULL);
  checkpoint();
  eventfd_t count;
  CHECK(epoll_wait(epoll, ready, 3, 0) == 2 && ready[0].data.u32 == 2 && ready[1].data.u32 == 1);
  CHECK(!eventfd_read(events[2], &count) && count == 5 && !eventfd_read(timer, &count) &&
        count == 1);
  expect_text(open_pipe[0], "a");
  EQUAL(SYS(read, open_pipe[0], &count, 1), -EAGAIN);
  CHECK(fcntl(open_pipe[0], F_GETFD) == FD_CLOEXEC && fcntl(closed_pipe[0], F_GETFD) == 0);
  expect_text(closed_pipe[0], "b");
  expect_text(closed_pipe[0], "");
}

SOLO_CASE(saved_single_events) {
  int pairs[2][2], epoll = epoll_create1(0);
  EQUAL(socketpair(AF_UNIX, SOCK_STREAM, 0, pairs[0]) + pipe(pairs[1]), 0);
  for (int i = 0; i < 2; i++) {
    struct epoll_event event = {EPOLLIN | EPOLLONESHOT, {.u32 = i}};
    EQUAL(write(pairs[i][1], "a", 1) + epoll_ctl(epoll, EPOLL_CTL_ADD, pairs[i][0], &event), 1);
    EQUAL(epoll_wait(epoll, &event, 1, 0), 1);
    expect_text(pairs[i][0], "a");
  }
  checkpoint();
  EQUAL(close(pairs[0][1]) + close(pairs[1][1]), 0);
  EQUAL(epoll_wait(epoll, &(struct epoll_event){0}, 1, 0), 0);
  expect_text(pairs[1][0], "");
}

SOLO_CASE(leftover_segment) {
  checkpoint();
  CHECK(shmget(1, PAGE, IPC_CREAT | IPC_EXCL | 0600) >= 0);
}

SOLO_CASE(leftover_attribute) {
  checkpoint();
  CHECK(!setxattr(".", "user.mark", "", 0, XATTR_CREATE) || errno == ENOTSUP);
}

SOLO_CASE(unsaved_inotify) {
  CHECK(inotify_init() > 0);
  checkpoint();
}

SOLO_CASE(unsaved_hard_link) {
  write_file("first", "");
  EQUAL(link("first", "second"), 0);
  checkpoint();
}

static void *filter_calls(void *unused) {
  struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
  EQUAL(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){1, &allow}), 0);
  sleep(1);
  return unused;
}

SOLO_CASE(unsaved_filter_of_thread) {
  start_thread(filter_calls);
  checkpoint();
}

SOLO_CASE(unsaved_full_pipe) {
  static char page[PAGE];
  int ends[2];
  EQUAL(pipe2(ends, O_NONBLOCK), 0);
  while (write(ends[1], page, PAGE) > 0) continue;
  EQUAL(read(ends[0], page, 1), 1);
  checkpoint();
  EQUAL(SYS(write, ends[1], page, 1), -EAGAIN);
}

/* The supervisor needs the page behind its clock's code to save a process. */
SOLO_CASE(unsaved_scratch_page) {
  EQUAL(munmap((char *)getauxval(AT_SYSINFO_EHDR) + 2 * PAGE, PAGE), 0);
  checkpoint();
}
