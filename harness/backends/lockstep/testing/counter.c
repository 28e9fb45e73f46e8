/*
 * Usage: counter STYLE correct|broken. Keeps a counter in the working folder, in one of the usual
 * ways. It prints the value that it has recovered, and then stores and prints the next ones. The
 * broken mode leaves out one sync.
 */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* A record repeats its value. It spans two sectors, so it can be torn. */
#define WORDS 175
#define SIZE (WORDS * (long)sizeof(int))
static int record[WORDS];
static int is_correct;

static int recover(void) {
  int newest = 0;
  DIR *folder = opendir(".");
  for (struct dirent *entry; (entry = readdir(folder));) {
    if (entry->d_name[0] == '.') continue;
    int fd = open(entry->d_name, O_RDONLY);
    while (read(fd, record, SIZE) == SIZE)
      if (!memcmp(record, record + 1, SIZE - sizeof(int)) && record[0] > newest) newest = record[0];
    close(fd);
  }
  return newest;
}

static void sync_path(const char *path) { fsync(open(path, O_RDONLY)); }

static int append(int flags) {
  int fd = open("log", O_WRONLY | O_CREAT | O_APPEND | flags, 0644);
  long size = lseek(fd, 0, SEEK_END);
  if (size % SIZE) ftruncate(fd, size - size % SIZE);
  write(fd, record, SIZE);
  return fd;
}

static void store(const char *style, int value) {
  for (int i = 0; i < WORDS; i++) record[i] = value;
  if (!strcmp(style, "append")) {
    int fd = append(0);
    if (is_correct) fsync(fd);
  } else if (!strcmp(style, "dsync")) append(is_correct ? O_DSYNC : 0);
  else if (!strcmp(style, "overwrite")) {
    int fd = open("slots", O_WRONLY | O_CREAT, 0644);
    pwrite(fd, record, SIZE, value % 2 * SIZE);
    /* The sync of another file does not help. */
    fdatasync(is_correct ? fd : open(".other", O_WRONLY | O_CREAT, 0644));
  } else if (!strcmp(style, "rename")) {
    write(creat(".new", 0644), record, SIZE);
    sync_path(".new");
    rename(".new", "state");
    if (is_correct) sync_path(".");
  } else if (!strcmp(style, "mmap")) {
    int fd = open("map", O_RDWR | O_CREAT, 0644);
    ftruncate(fd, value * SIZE);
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
  int first = recover();
  /* The recovered value may be unsynced, and printing it acknowledges it. */
  sync();
  dprintf(1, "%d\n", first);
  for (int value = first + 1; value <= first + 4; value++) {
    store(argv[1], value);
    dprintf(1, "%d\n", value);
  }
}
