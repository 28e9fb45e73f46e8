/*
 * Usage: cases native|virtual SUBJECT.c, or cases solo NAME. Each case runs in its own process.
 * Only failures are printed.
 */
#include "cases.h"

bool is_virtual;
volatile sig_atomic_t caught;

static struct {
  const char *file, *name;
  Kind kind;
  void (*run)(void);
} cases[256];
static int case_count;

void add_case(const char *file, const char *name, Kind kind, void (*run)(void)) {
  cases[case_count++] = (typeof(*cases)){basename(file), name, kind, run};
}

long with_errno(long result) { return result == -1 ? -errno : result; }

void check_equal(const char *file, int line, const char *text, long actual, long expected) {
  if (actual == expected) return;
  dprintf(2, "%s:%d: %s is %ld, not %ld\n", basename(file), line, text, actual, expected);
  _exit(1);
}

long read_ns(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return time.tv_sec * SECOND + time.tv_nsec;
}

void sleep_ms(long ms) {
  struct timespec left = {ms / 1000, ms % 1000 * MS};
  while (nanosleep(&left, &left)) continue;
}

int reap(pid_t child) {
  int status;
  EQUAL(TEMP_FAILURE_RETRY(waitpid(child, &status, 0)), child);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

pthread_t start_thread(void *(*run)(void *)) {
  pthread_t thread;
  EQUAL(pthread_create(&thread, NULL, run, NULL), 0);
  return thread;
}

static void count_signal(int signal) { caught += signal > 0; }

void catch_signal(int signal, int flags) {
  sigaction(signal, &(struct sigaction){.sa_handler = count_signal, .sa_flags = flags}, NULL);
}

sigset_t block_signal(int signal) {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, signal);
  pthread_sigmask(SIG_BLOCK, &set, NULL);
  return set;
}

void keep_interrupting(int flags) {
  catch_signal(SIGALRM, flags);
  setitimer(ITIMER_REAL, &(struct itimerval){{0, 3000}, {0, 3000}}, NULL);
}

int create_epoll(int watched) {
  int epoll = epoll_create1(0);
  EQUAL(epoll_ctl(epoll, EPOLL_CTL_ADD, watched, &(struct epoll_event){EPOLLIN}), 0);
  return epoll;
}

char *read_file(const char *path) {
  static char text[4096];
  int fd = open(path, O_RDONLY);
  ssize_t size = read(fd, text, sizeof text - 1);
  CHECK(size >= 0);
  text[size] = 0;
  close(fd);
  return text;
}

/* A case that hangs must fail, and not hold up the others. */
static int run_with_time_limit(void (*run)(void)) {
  pid_t child = CHILD(run());
  pid_t guard = CHILD(sleep_ms(60000); kill(child, SIGKILL));
  int exit = reap(child);
  kill(guard, SIGKILL);
  reap(guard);
  return exit;
}

int main(int argc, char **argv) {
  if (argc != 3) return 2;
  is_virtual = strcmp(argv[1], "native");
  bool is_solo = !strcmp(argv[1], "solo");
  int passed = 0;
  for (int i = 0; i < case_count; i++) {
    if (is_solo && !strcmp(cases[i].name, argv[2])) {
      cases[i].run();
      return 0;
    }
    if (strcmp(cases[i].file, argv[2]) || cases[i].kind > (is_virtual ? VIRTUAL : EVERYWHERE))
      continue;
    int exit = run_with_time_limit(cases[i].run);
    if (exit != 0) dprintf(2, "%s ended with %d\n", cases[i].name, exit);
    passed += exit == 0;
  }
  return passed == 0;
}
