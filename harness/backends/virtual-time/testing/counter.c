/*
 * Usage: counter STYLE correct|broken. Keeps a counter in the working folder, in one of the usual
 * ways. It prints the value that it has recovered, and then stores and prints the next ones. The
 * broken mode leaves out one sync.
 */
#include <dirent.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A record repeats its value. It spans two sectors, so it can be torn. */
#define WORDS 175
#define SIZE (WORDS * (long)sizeof(int))
static int record[WORDS];
static int is_correct;

static int is_whole(void) { return !memcmp(record, record + 1, SIZE - sizeof(int)); }

/* The first page of the file names another page, which must hold the same value. */
static int recover_by_header(void) {
  int value = 0, fd = open(".pages", O_RDONLY);
  pread(fd, &value, sizeof value, 0);
  return pread(fd, record, SIZE, value * 4096L) == SIZE && record[0] == value && is_whole() ? value
                                                                                            : 0;
}

static int recover(const char *path) {
  int newest = 0;
  DIR *folder = opendir(path);
  for (struct dirent *entry; (entry = readdir(folder));) {
    if (entry->d_name[0] == '.') continue;
    int inner = entry->d_type == DT_DIR ? recover(entry->d_name) : 0;
    if (inner > newest) newest = inner;
    int fd = openat(dirfd(folder), entry->d_name, O_RDONLY);
    while (read(fd, record, SIZE) == SIZE)
      if (is_whole() && record[0] > newest) newest = record[0];
    close(fd);
  }
  return newest;
}

static void sync_path(const char *path) { fsync(open(path, O_RDONLY)); }

/* Opens a file whose name is durable. */
static int open_durably(const char *name, int flags) {
  int fd = open(name, O_RDWR | O_CREAT | flags, 0644);
  sync_path(".");
  return fd;
}

static int append(int flags) {
  int fd = open_durably("log", O_APPEND | flags);
  long size = lseek(fd, 0, SEEK_END);
  if (size % SIZE) ftruncate(fd, size - size % SIZE);
  write(fd, record, SIZE);
  return fd;
}

/* One sync is too few, because the header may reach the disk before its page. */
static void store_with_header(int value) {
  int fd = open_durably(".pages", 0);
  ftruncate(fd, 1 << 20);
  fsync(fd);
  pwrite(fd, record, SIZE, value * 4096L);
  if (is_correct) fsync(fd);
  pwrite(fd, &value, sizeof value, 0);
  fsync(fd);
}

/* As hashicorp/raft writes a snapshot. */
static void store_in_folder(const char *name) {
  mkdir(".unfinished", 0755);
  write(creat(".unfinished/state", 0644), record, SIZE);
  if (is_correct) sync_path(".unfinished/state");
  sync_path(".unfinished");
  rename(".unfinished", name);
  sync_path(".");
}

static void store_asynchronously(int value) {
  aio_context_t context = 0;
  struct iocb write = {
      .aio_lio_opcode = IOCB_CMD_PWRITE, .aio_buf = (long)record, .aio_nbytes = SIZE};
  write.aio_fildes = open_durably("slots", is_correct ? O_DSYNC : 0);
  write.aio_offset = value % 2 * SIZE;
  syscall(SYS_io_setup, 1, &context);
  syscall(SYS_io_submit, context, 1, (struct iocb *[]){&write});
  syscall(SYS_io_getevents, context, 1, 1, &(struct io_event){0}, NULL);
}

static void store(const char *style, int value) {
  char name[16];
  sprintf(name, "%d", value);
  for (int i = 0; i < WORDS; i++) record[i] = value;
  if (!strcmp(style, "header")) store_with_header(value);
  else if (!strcmp(style, "folder")) store_in_folder(name);
  else if (!strcmp(style, "aio")) store_asynchronously(value);
  else if (!strcmp(style, "name")) {
    write(creat(name, 0644), record, SIZE);
    sync_path(name);
    if (is_correct) sync_path(".");
  } else if (!strcmp(style, "fallocate")) {
    int fd = append(0);
    posix_fallocate(fd, 0, lseek(fd, 0, SEEK_END) + SIZE);
    if (is_correct) fsync(fd);
  } else if (!strcmp(style, "append")) {
    int fd = append(0);
    if (is_correct) fsync(fd);
  } else if (!strcmp(style, "dsync")) append(is_correct ? O_DSYNC : 0);
  else if (!strcmp(style, "overwrite")) {
    int fd = open_durably("slots", 0);
    pwrite(fd, record, SIZE, value % 2 * SIZE);
    /* The sync of another file does not help. */
    fdatasync(is_correct ? fd : open(".other", O_WRONLY | O_CREAT, 0644));
  } else if (!strcmp(style, "rename")) {
    write(creat(".new", 0644), record, SIZE);
    sync_path(".new");
    rename(".new", "state");
    if (is_correct) sync_path(".");
  } else if (!strcmp(style, "mmap")) {
    int fd = open_durably("map", 0);
    ftruncate(fd, value * SIZE);
    fsync(fd);
    char *map = mmap(NULL, value * SIZE, PROT_WRITE, MAP_SHARED, fd, 0);
    memcpy(map + (value - 1) * SIZE, record, SIZE);
    if (is_correct) msync(map, value * SIZE, MS_SYNC);
  } else {
    const char *names[] = {"even", "odd"};
    write(open(names[value % 2], O_WRONLY | O_CREAT | O_TRUNC, 0644), record, SIZE);
    if (is_correct) sync_path(names[value % 2]);
    sync_path(".");
    unlink(names[1 - value % 2]);
  }
}

int main(int argc, char **argv) {
  is_correct = !strcmp(argv[2], "correct");
  int first = strcmp(argv[1], "header") ? recover(".") : recover_by_header();
  /* The recovered value may be unsynced, and printing it acknowledges it. */
  sync();
  dprintf(1, "%d\n", first);
  for (int value = first + 1; value <= first + 4; value++) {
    store(argv[1], value);
    dprintf(1, "%d\n", value);
  }
}
