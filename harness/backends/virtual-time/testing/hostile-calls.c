/*
 * Makes system calls with hostile arguments, and prints how many. Usage: hostile-calls BATCHES.
 * The supervisor's seed decides everything. CALLS lists the numbers of the calls that it traps.
 *
 * Each batch has a process of its own with two threads, and descriptors of every kind. An argument
 * is a descriptor, a small number, a limit, a path or a pointer. Pointers lead to more such
 * arguments, to the end of a mapping, or to nothing. Run it only in a jail that has no file of the
 * host.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/sem.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define PICK(list) (list)[draw(sizeof(list) / sizeof *(list))]
#define PAGE 4096
#define CALLS_PER_THREAD 250
#define PORT 7000

static const long numbers[] = {CALLS};
static const char *const paths[] = {"/data/a",
                                    "/data/b",
                                    "/data/folder",
                                    "/data/folder/a",
                                    "/data/fifo",
                                    "/data",
                                    "a",
                                    "..",
                                    "",
                                    "/",
                                    "/tmp/a",
                                    "/dev/urandom",
                                    "/dev/tty",
                                    "/proc/self/stat",
                                    "/proc/self/fd/4",
                                    "/proc/meminfo",
                                    "/proc/net/tcp"};
static const long limits[] = {-1,       -2,       INT_MAX,  INT_MIN,   UINT_MAX,   LONG_MAX,
                              LONG_MIN, 1L << 32, 1L << 62, 999999999, 1000000000, 1024,
                              1025,     PAGE,     65536,    65537,     AT_FDCWD};

static long *count;  /* shared by all processes */
static long *memory; /* two pages between two that are not mapped */
static long last_fd, last_result;
static unsigned long context; /* of asynchronous I/O */
static __thread uint64_t state;

static long draw(long limit) {
  state = state * 6364136223846793005UL + 1442695040888963407UL;
  return (state >> 33) % limit;
}

static long draw_address(void) {
  static struct sockaddr_in address;
  const in_addr_t hosts[] = {0x0a000001, 0x0a000002, 0x0a000063, 0x0a0000ff,
                             0x7f000001, 0x7f00000b, 0};
  const int ports[] = {PORT, PORT, 53, 0, 65535};
  address = (struct sockaddr_in){AF_INET, htons(PICK(ports)), {htonl(PICK(hosts))}};
  return (long)&address;
}

static long draw_argument(void) {
  switch (draw(16)) {
  case 0: return PICK(limits);
  case 1: return 1L << draw(32) | 1L << draw(12);
  case 2: return (long)PICK(paths);
  case 3: return draw(2) ? draw_address() : (long)sizeof(struct sockaddr_in);
  case 4: return (long)memory + 2 * PAGE - draw(40);
  case 5: return draw(2) ? last_result : (long)context;
  case 6:
  case 7: return draw(last_fd + 2);
  case 8:
  case 9:
  case 10: return (long)&memory[8 * draw(8)];
  case 11:
  case 12: return 0;
  default: return draw(draw(4) ? 8 : 200);
  }
}

static void *make_calls(void *unused) {
  getrandom(&state, sizeof state, 0);
  for (int call = 0; call < CALLS_PER_THREAD; call++) {
    for (int i = 0; i < 64; i++) memory[i] = draw(2) ? draw_argument() : 0;
    long number = PICK(numbers), a[6];
    for (int i = 0; i < 6; i++) a[i] = draw_argument();
    if (draw(3) == 0) a[0] = draw(last_fd + 1);
    if ((number == SYS_exit || number == SYS_clone) && draw(8) > 0) continue;
    ++*count;
    long result = syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]);
    if (number == SYS_clone && result == 0) _exit(0);
    if (result > 0) last_result = result;
  }
  return unused;
}

static int open_socket(int type, in_addr_t host) {
  int fd = socket(AF_INET, type | SOCK_NONBLOCK, 0);
  struct sockaddr_in address = {AF_INET, htons(PORT), {htonl(host)}};
  if (host) connect(fd, (struct sockaddr *)&address, sizeof address);
  else if (!bind(fd, (struct sockaddr *)&address, sizeof address)) listen(fd, 8);
  fcntl(fd, F_SETFL, 0);
  return fd;
}

static void open_descriptors(void) {
  int pair[2];
  sigset_t signals = {1 << (SIGUSR2 - 1)};
  dup2(open("/data/a", O_RDWR | O_CREAT, 0644), 1);
  dup2(open("/data", O_RDONLY), 2);
  open("/proc/self/stat", O_RDONLY);
  open("/dev/urandom", O_RDONLY);
  pipe(pair);
  socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
  write(pair[0], paths, sizeof paths);
  for (in_addr_t host = 0x0a000001; host <= 0x0a000002; host++) {
    open_socket(SOCK_STREAM, host);
    open_socket(SOCK_DGRAM, host);
  }
  socket(AF_INET, SOCK_STREAM, 0);
  socket(AF_INET, SOCK_DGRAM, 0);
  eventfd(0, 0);
  timerfd_create(CLOCK_MONOTONIC, 0);
  signalfd(-1, &signals, 0);
  syscall(SYS_pidfd_open, getpid(), 0);
  last_fd = epoll_create1(0);
  epoll_ctl(last_fd, EPOLL_CTL_ADD, pair[0], &(struct epoll_event){EPOLLIN});
  syscall(SYS_io_setup, 8, &context);
}

static void ignore(int signal) { (void)signal; }

static _Noreturn void run_batch(void) {
  setsid();
  open_descriptors();
  for (int signal = 1; signal < NSIG; signal++)
    if (signal != SIGSEGV && signal != SIGBUS && signal != SIGILL)
      sigaction(signal, &(struct sigaction){.sa_handler = ignore}, NULL);
  /* The ticks end the calls that wait. */
  timer_t ticks;
  timer_create(CLOCK_MONOTONIC, NULL, &ticks);
  timer_settime(ticks, 0, &(struct itimerspec){{0, 1000000}, {0, 1000000}}, NULL);
  pthread_t other;
  pthread_create(&other, NULL, make_calls, NULL);
  make_calls(NULL);
  _exit(0);
}

int main(int argc, char **argv) {
  /* The host must not pay for a call that succeeds. */
  setrlimit(RLIMIT_AS, &(struct rlimit){256 << 20, 256 << 20});
  setrlimit(RLIMIT_FSIZE, &(struct rlimit){1 << 20, 1 << 20});
  count = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  char *pages = mmap(NULL, 4 * PAGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  memory = (long *)(pages + PAGE);
  mprotect(memory, 2 * PAGE, PROT_READ | PROT_WRITE);
  chdir("/data");
  mkfifo("fifo", 0644);
  semget(IPC_PRIVATE, 4, 0600);
  msgget(IPC_PRIVATE, 0600);
  open_socket(SOCK_STREAM, 0);
  open_socket(SOCK_DGRAM, 0);
  for (int left = argc > 1 ? atoi(argv[1]) : 0; left > 0; left--) {
    *count = 0;
    if (fork() == 0) run_batch();
    usleep(100000);
    kill(-1, SIGKILL);
    while (wait(NULL) > 0) continue;
    /* A hostile call may have overwritten the count. */
    dprintf(1, "%ld\n", *count >= 0 && *count <= 2 * CALLS_PER_THREAD ? *count : 0);
  }
  return 0;
}
