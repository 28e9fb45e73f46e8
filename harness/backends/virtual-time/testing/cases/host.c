/* Random bytes, /proc, and questions about the machine. */
#include "cases.h"
#include <sched.h>
#include <sys/auxv.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/times.h>

#define IDLE "0.00 0.00 0.00 1/100 100\n"

/* In random-device.cc. */
unsigned draw_from_random_device(void);

CASE(random_bytes_fill_exactly_their_buffer) {
  char first[16] = "", second[16] = "";
  EQUAL(SYS(getrandom, first, 13L, 0), 13);
  EQUAL(read(open("/dev/urandom", O_RDONLY), second, 13), 13);
  CHECK(memcmp(first, second, 13) && !first[13] && !second[13]);
  EQUAL(SYS(getrandom, 8L, 13L, 0), -EFAULT);
}

CASE(proc_describes_the_process_also_after_exec) {
  int pid, parent;
  EQUAL(sscanf(read_file("/proc/self/stat"), "%d (cases) %*c %d", &pid, &parent), 2);
  CHECK(pid == getpid() && parent == getppid());
  CHECK(strstr(read_file("/proc/self/status"), "\nThreads:\t1\n"));
  EQUAL(system("grep -q '^Name:.grep' /proc/self/status"), 0);
}

VIRTUAL_CASE(every_kind_of_read_sees_the_replaced_proc) {
  char text[64] = "";
  struct iovec halves[] = {{text, 5}, {text + 5, 50}};
  int fd = open("/proc/loadavg", O_RDONLY);
  EQUAL(pread(fd, text, sizeof text, 15), strlen(IDLE + 15));
  CHECK(!strcmp(text, IDLE + 15));
  EQUAL(preadv(fd, halves, 2, 0), strlen(IDLE));
  CHECK(!strcmp(text, IDLE));
  EQUAL(read(fd, text, 15), 15);
  EQUAL(readv(fd, halves, 2), strlen(IDLE + 15));
  CHECK(!strncmp(text, IDLE + 15, 10));
  EQUAL(read(fd, text, 1), 0);
}

VIRTUAL_CASE(the_machine_is_idle_and_has_two_processors_and_8_gb) {
  struct rusage usage = {.ru_maxrss = 1};
  struct tms used = {.tms_utime = 1};
  struct sysinfo info;
  unsigned processor = 9;
  uint64_t mask = 2;
  CHECK(SYS(getrusage, RUSAGE_SELF, &usage) == 0 && usage.ru_maxrss == 32 << 10);
  CHECK(SYS(times, &used) / 100 == read_ns(CLOCK_MONOTONIC) / SECOND && used.tms_utime == 0);
  CHECK(SYS(sysinfo, &info) == 0 && info.totalram * info.mem_unit == 8L << 30 &&
        info.loads[0] == 0);
  CHECK(SYS(getcpu, &processor, NULL, NULL) == 0 && processor == 0);
  CHECK(SYS(sched_getaffinity, 0, sizeof mask, &mask) == sizeof mask && mask == 3);
  EQUAL(sysconf(_SC_NPROCESSORS_ONLN), 2);
  EQUAL(SYS(sched_setaffinity, 0, sizeof mask, &(uint64_t){6}), 0);
  CHECK(SYS(sched_getaffinity, 0, sizeof mask, &mask) == sizeof mask && mask == 2);
  EQUAL(SYS(sched_setaffinity, 0, sizeof mask, &(uint64_t){4}), -EINVAL);
}

CASE(proc_has_the_flags_of_the_processor) {
  EQUAL(system("grep -q '" COMMON_FEATURE "' /proc/cpuinfo"), 0);
}

/* Prints one line for each source that differs between two runs on a real machine. */
SOLO_CASE(print_sources_of_chance) {
  const char *files[] = {"/proc/sys/kernel/random/uuid",
                         "/proc/uptime",
                         "/proc/stat",
                         "/proc/meminfo",
                         "/proc/self/stat",
                         "/proc/self/status",
                         "/proc/self/schedstat"};
  long words[3];
  struct stat file;
  int device = open("/dev/urandom", O_RDONLY);
  SYS(getrandom, words, 8L, 0);
  readv(device, &(struct iovec){words + 1, 8}, 1);
  pread(device, words + 2, 8, 0);
  printf("%lx\n%lx\n%lx\n%lx\n", words[0], words[1], words[2], *(long *)getauxval(AT_RANDOM));
  printf("%x\n", draw_from_random_device());
  fstat(open("/tmp/new", O_CREAT | O_WRONLY, 0600), &file);
  printf("%lu %ld\n", file.st_ino, file.st_mtim.tv_nsec);
  printf("%d %p %p %lu\n", getpid(), (void *)&file, malloc(1), read_counter());
  for (size_t i = 0; i < sizeof files / sizeof *files; i++) fputs(read_file(files[i]), stdout);
}
