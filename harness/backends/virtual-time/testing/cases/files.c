/* The times and inode numbers of files, and syncing. */
#include "cases.h"
#include <dirent.h>

static int create(const char *path) { return open(path, O_RDWR | O_CREAT | O_TRUNC, 0600); }

static struct stat describe(const char *path) {
  struct stat file;
  EQUAL(SYS(stat, path, &file), 0);
  return file;
}

static long read_mtime(const char *path) {
  struct timespec time = describe(path).st_mtim;
  return time.tv_sec * SECOND + time.tv_nsec;
}

/*
 * Checks that a statement gives a file the current time. The kernel stamps files with a clock that
 * lags by a tick.
 */
#define STAMPS(path, statement)                                                                    \
  do {                                                                                             \
    long old = read_mtime(path);                                                                   \
    sleep_ms(2 * BRIEF);                                                                           \
    statement;                                                                                     \
    long stamp = read_mtime(path), after = read_ns(CLOCK_REALTIME);                                \
    CHECK(stamp > old && stamp <= after);                                                          \
    CHECK(!is_virtual || stamp > after - MS);                                                      \
  } while (0)

CASE(all_forms_of_stat_agree) {
  struct stat files[3];
  struct statx extended;
  int fd = create("a");
  struct stat first = describe("a");
  sleep_ms(1);
  EQUAL(SYS(lstat, "a", &files[0]), 0);
  EQUAL(SYS(fstat, fd, &files[1]), 0);
  EQUAL(SYS(newfstatat, AT_FDCWD, "a", &files[2], 0), 0);
  for (int i = 0; i < 3; i++) CHECK(!memcmp(&first, &files[i], sizeof first));
  EQUAL(SYS(statx, AT_FDCWD, "a", 0, STATX_BASIC_STATS, &extended), 0);
  CHECK(extended.stx_ino == first.st_ino && extended.stx_mtime.tv_nsec == first.st_mtim.tv_nsec);
  EQUAL(SYS(stat, "missing", &first), -ENOENT);
}

CASE(each_kind_of_change_stamps_a_file) {
  struct iovec vector = {"b", 1};
  char text[3] = "";
  int fd = create("b");
  STAMPS("b", write(fd, "x", 1));
  STAMPS("b", EQUAL(SYS(pwrite64, fd, "a", 1L, 0L), 1));
  STAMPS("b", EQUAL(SYS(pwritev, fd, &vector, 1, 1L, 0L), 1));
  EQUAL(SYS(pread64, fd, text, 1L, 0L), 1);
  EQUAL(SYS(preadv, fd, &(struct iovec){text + 1, 1}, 1, 1L, 0L), 1);
  CHECK(!strcmp(text, "ab"));
  STAMPS("b", ftruncate(fd, 1));
  STAMPS("b", truncate("b", 0));
  STAMPS("b", EQUAL(SYS(utimensat, AT_FDCWD, "b", NULL, 0), 0));
  STAMPS("b", futimens(fd, NULL));
}

CASE(a_change_of_names_stamps_its_folder) {
  mkdir("folder", 0700);
  STAMPS("folder", create("folder/entry"));
  STAMPS("folder", rename("folder/entry", "folder/other"));
  STAMPS("folder", symlink("other", "folder/link"));
  STAMPS("folder", unlink("folder/other"));
  STAMPS("folder", mkdir("folder/inner", 0700));

  long stamp = read_mtime("folder");
  CHECK(mkdir("folder/inner", 0700) && unlink("folder/missing"));
  EQUAL(read_mtime("folder"), stamp);
}

CASE(a_file_shows_when_it_was_created_and_not_when_it_was_first_seen) {
  create("lock");
  long created = read_ns(CLOCK_REALTIME);
  sleep_ms(BRIEF);
  CHECK(read_mtime("lock") <= created);
}

CASE(a_file_keeps_its_inode_and_time_when_it_is_renamed) {
  write(create("old"), "a", 1);
  create("new");
  struct stat before = describe("old");
  CHECK(before.st_ino != describe("new").st_ino);
  sleep_ms(BRIEF);
  rename("old", "new");
  struct stat after = describe("new");
  CHECK(after.st_ino == before.st_ino && after.st_mtim.tv_nsec == before.st_mtim.tv_nsec);
}

CASE(a_file_keeps_a_time_that_the_program_has_set) {
  futimens(create("c"), (struct timespec[]){{1000}, {2000}});
  EQUAL(read_mtime("c"), 2000 * SECOND);
}

CASE(a_listing_has_the_inodes_of_stat_and_on_virtual_time_a_fixed_order) {
  char names[16] = "";
  mkdir("listed", 0700);
  chdir("listed");
  for (const char *letter = "caebd"; *letter; letter++) create((char[]){*letter, 0});
  DIR *folder = opendir(".");
  for (struct dirent *entry; (entry = readdir(folder));) {
    if (entry->d_name[0] == '.') continue;
    strcat(names, entry->d_name);
    EQUAL(entry->d_ino, describe(entry->d_name).st_ino);
  }
  CHECK(is_virtual ? !strcmp(names, "abcde") : strlen(names) == 5);
  EQUAL(SYS(getdents64, dirfd(folder), (long[64]){0}, 512), 0);
}

CASE(a_program_can_set_both_times_of_a_file) {
  struct stat file;
  int fd = creat("timed", 0600);
  EQUAL(SYS(utime, "timed", (time_t[]){1, 2}), 0);
  CHECK(!fstat(fd, &file) && file.st_atime == 1 && file.st_mtime == 2);
  EQUAL(SYS(utimes, "timed", (struct timeval[]){{3}, {4}}), 0);
  CHECK(!fstat(fd, &file) && file.st_atime == 3 && file.st_mtime == 4);
  EQUAL(SYS(futimesat, AT_FDCWD, "timed", (struct timeval[]){{5}, {6}}), 0);
  EQUAL(futimens(fd, (struct timespec[]){{0, UTIME_OMIT}, {0, UTIME_NOW}}), 0);
  CHECK(!fstat(fd, &file) && file.st_atime == 5 && labs(file.st_mtime - time(NULL)) < 60);
  close(fd);
  EQUAL(SYS(fsync, fd), -EBADF);
}

VIRTUAL_CASE(a_new_file_inherits_nothing_from_a_removed_one) {
  int fd = create("d");
  write(fd, "a", 1);
  close(fd);
  ino_t removed = describe("d").st_ino;
  STAMPS("d", unlink("d"); create("d"));
  CHECK(describe("d").st_ino != removed);
}

VIRTUAL_CASE(a_sync_takes_time_and_ignores_signals) {
  int fd = create("e");
  keep_interrupting(0);
  long start = read_ns(CLOCK_MONOTONIC);
  for (int i = 0; i < 10; i++)
    CHECK(!SYS(fsync, fd) && !SYS(fdatasync, fd) && !SYS(syncfs, fd) && !SYS(sync));
  CHECK(caught > 0 && read_ns(CLOCK_MONOTONIC) - start >= 8 * MS);
}

CASE(fallocate_extends_a_file_without_filling_memory) {
  char text[3] = "";
  int fd = create("c");
  write(fd, "x", 1);
  EQUAL(SYS(fallocate, fd, 0, 1L << 20, 1L << 20), 0);
  EQUAL(describe("c").st_size, 2 << 20);
  CHECK(!is_virtual || describe("c").st_blocks < 100);
  EQUAL(pread(fd, text, 2, 0), 2);
  CHECK(!strcmp(text, "x"));
  EQUAL(SYS(fallocate, fd, 0, 0L, 10L), 0);
  EQUAL(SYS(fallocate, fd, FALLOC_FL_KEEP_SIZE, 2L << 20, 10L), 0);
  EQUAL(SYS(fallocate, open("c", O_RDONLY), 0, 2L << 20, 10L), -EBADF);
  EQUAL(describe("c").st_size, 2 << 20);
}
