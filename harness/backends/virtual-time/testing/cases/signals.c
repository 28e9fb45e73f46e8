/* Sending signals, and waiting for them. */
#include "cases.h"
#include <sys/signalfd.h>

static int ends[2];

static void *sleep_for_ever(void *unused) {
  for (;;) pause();
  return unused;
}

static long send_usr1(int way, pid_t pid) {
  siginfo_t info = {.si_code = SI_QUEUE};
  switch (way) {
  case 0: return SYS(kill, pid, SIGUSR1);
  case 1: return SYS(kill, -pid, SIGUSR1);
  case 2: return SYS(tkill, pid, SIGUSR1);
  case 3: return SYS(tgkill, pid, pid, SIGUSR1);
  case 4: return SYS(rt_sigqueueinfo, pid, SIGUSR1, &info);
  default: return SYS(rt_tgsigqueueinfo, pid, pid, SIGUSR1, &info);
  }
}

CASE(each_way_to_send_a_signal_wakes_its_target) {
  for (int way = 0; way < 6; way++) {
    pid_t child = CHILD(SYS(pause));
    setpgid(child, child);
    sleep_ms(2);
    EQUAL(send_usr1(way, child), 0);
    EQUAL(reap(child), -SIGUSR1);
  }
}

CASE(a_read_fails_with_eintr_unless_the_handler_has_sa_restart) {
  char byte;
  pipe(ends);
  keep_interrupting(0);
  EQUAL(with_errno(read(ends[0], &byte, 1)), -EINTR);
  keep_interrupting(SA_RESTART);
  LATER(write(ends[1], "a", 1));
  EQUAL(with_errno(read(ends[0], &byte, 1)), 1);
}

CASE(sigsuspend_and_sigtimedwait_wait_for_a_blocked_signal) {
  sigset_t none, set = block_signal(SIGUSR1);
  sigemptyset(&none);
  catch_signal(SIGUSR1, 0);
  TAKES(BRIEF, EQUAL(SYS(rt_sigtimedwait, &set, NULL, BRIEF_TIMESPEC, 8L), -EAGAIN));
  TAKES(BRIEF, LATER(kill(getppid(), SIGUSR1));
        EQUAL(SYS(rt_sigtimedwait, &set, NULL, NULL, 8L), SIGUSR1));
  EQUAL(caught, 0);
  TAKES(BRIEF, LATER(kill(getppid(), SIGUSR1)); EQUAL(SYS(rt_sigsuspend, &none, 8L), -EINTR));
  EQUAL(caught, 1);
}

CASE(a_signalfd_wakes_read_epoll_and_select) {
  struct signalfd_siginfo info;
  sigset_t set = block_signal(SIGUSR1);
  int fd = SYS(signalfd4, -1, &set, 8L, 0), epoll = create_epoll(fd);
  fd_set readable;
  FD_ZERO(&readable);
  FD_SET(fd, &readable);
  for (int way = 0; way < 3; way++)
    TAKES(BRIEF, LATER(kill(getppid(), SIGUSR1));
          if (way == 1) EQUAL(epoll_wait(epoll, &(struct epoll_event){0}, 1, -1), 1);
          if (way == 2) EQUAL(select(fd + 1, &readable, NULL, NULL, NULL), 1);
          EQUAL(read(fd, &info, sizeof info), sizeof info));
}

static void *read_signalfd(void *unused) {
  struct signalfd_siginfo info;
  EQUAL(read(ends[0], &info, sizeof info), sizeof info);
  return unused;
}

CASE(a_new_thread_reads_a_signal_that_is_already_pending) {
  sigset_t set = block_signal(SIGUSR1);
  ends[0] = SYS(signalfd, -1, &set, 8L);
  kill(getpid(), SIGUSR1);
  pthread_join(start_thread(read_signalfd), NULL);
}

CASE(a_process_with_a_signalfd_still_gets_eintr) {
  struct signalfd_siginfo info;
  sigset_t set = block_signal(SIGUSR1);
  int fd = signalfd(-1, &set, 0);
  keep_interrupting(0);
  EQUAL(with_errno(epoll_wait(create_epoll(fd), &(struct epoll_event){0}, 1, -1)), -EINTR);
  EQUAL(with_errno(read(fd, &info, sizeof info)), -EINTR);
}

CASE(a_fatal_signal_ends_all_threads) {
  EQUAL(reap(CHILD(start_thread(sleep_for_ever); *(volatile int *)8 = 1)), -SIGSEGV);
  EQUAL(reap(CHILD(start_thread(sleep_for_ever); abort())), -SIGABRT);
  EQUAL(reap(CHILD(start_thread(sleep_for_ever); raise(SIGKILL))), -SIGKILL);
  EQUAL(reap(CHILD(pthread_kill(start_thread(sleep_for_ever), SIGTERM); pause())), -SIGTERM);
}

CASE(a_stopped_process_runs_again_after_sigcont) {
  struct pollfd request = {.events = POLLIN};
  sigset_t set = block_signal(SIGUSR1);
  pipe(ends);
  request.fd = ends[0];
  pid_t child = CHILD(while (sigwaitinfo(&set, NULL) < 0) continue; write(ends[1], "a", 1));
  kill(child, SIGSTOP);
  while (!is_virtual && waitpid(child, NULL, WUNTRACED) != child) continue;
  kill(child, SIGUSR1);
  EQUAL(poll(&request, 1, 2 * BRIEF), 0);
  kill(child, SIGCONT);
  EQUAL(poll(&request, 1, -1), 1);
}

/* The test sends SIGTERM from the host when it sees the ID. */
static void print_id_and_sleep(void) {
  dprintf(1, "%d", getpid());
  sleep(1);
}

SOLO_CASE(die_of_sigterm) { print_id_and_sleep(); }

SOLO_CASE(catch_sigterm) {
  catch_signal(SIGTERM, 0);
  print_id_and_sleep();
}

SOLO_CASE(wait_for_sigterm) {
  sigset_t set = block_signal(SIGTERM);
  print_id_and_sleep();
  sigwaitinfo(&set, NULL);
}

SOLO_CASE(read_sigterm) {
  sigset_t set = block_signal(SIGTERM);
  int fd = signalfd(-1, &set, SFD_NONBLOCK);
  print_id_and_sleep();
  read(fd, &(struct signalfd_siginfo){0}, sizeof(struct signalfd_siginfo));
}

SOLO_CASE(wait_for_a_stop) { waitpid(LATER(raise(SIGSTOP)), NULL, WUNTRACED); }

/* Linux discards SIGTSTP in the process tree's first group, because that group is an orphan. */
SOLO_CASE(stop_with_sigtstp) { reap(CHILD(setpgid(0, 0); raise(SIGTSTP))); }

SOLO_CASE(kill_all) {
  pid_t child = CHILD(pause());
  EQUAL(kill(-1, SIGKILL), 0);
  EQUAL(reap(child), -SIGKILL);
  EQUAL(with_errno(kill(-1, SIGKILL)), -ESRCH);
}
