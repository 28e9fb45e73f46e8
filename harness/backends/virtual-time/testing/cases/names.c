/*
 * The calls that only disk faults act on. disks.virtual-time.test.ts also runs them on a disk that
 * can lose power.
 */
#include "cases.h"

static long size_of(const char *path) {
  struct stat file;
  return stat(path, &file) ? -errno : file.st_size;
}

/* Needs the files 1 to 6, and makes only changes that a power failure can undo. */
SOLO_CASE(change_files_by_each_call) {
  int folder = open(".", O_RDONLY);
  CHECK(SYS(open, "1", O_WRONLY | O_TRUNC) > 0 && size_of("1") == 0);
  int fd = SYS(openat, folder, "new", O_WRONLY | O_CREAT | O_EXCL, 0600);
  EQUAL(SYS(openat, folder, "new", O_WRONLY | O_CREAT | O_EXCL, 0600), -EEXIST);
  EQUAL(SYS(ftruncate, fd, 9L), 0);
  fd = SYS(creat, "2", 0600);
  EQUAL(SYS(writev, fd, &(struct iovec){"ab", 2}, 1), 2);
  EQUAL(SYS(pwritev, open("3", O_WRONLY), &(struct iovec){"ab", 2}, 1, 1L, 0L), 2);
  EQUAL(SYS(truncate, "3", 2L), 0);
  EQUAL(SYS(rename, "new", "./4"), 0);
  EQUAL(SYS(renameat, folder, "4", AT_FDCWD, "5"), 0);
  EQUAL(SYS(renameat2, folder, "5", folder, "6", RENAME_NOREPLACE), -EEXIST);
  EQUAL(SYS(renameat2, folder, "5", folder, "7", RENAME_NOREPLACE), 0);
  EQUAL(SYS(unlink, "6"), 0);
  EQUAL(SYS(unlinkat, folder, "2", 0), 0);
  EQUAL(SYS(unlink, "2"), -ENOENT);
  EQUAL(SYS(unlink, 8L), -EFAULT);
  CHECK(size_of("7") == 9 && size_of("3") == 2);
}

CASE(files_can_be_created_truncated_renamed_and_removed) {
  EQUAL(SYS(mkdir, "numbers", 0700), 0);
  chdir("numbers");
  for (char name[] = "1"; *name <= '6'; ++*name) write(creat(name, 0600), "old", 3);
  change_files_by_each_call();
}

CASE(folders_and_links_can_be_created) {
  EQUAL(SYS(mkdirat, AT_FDCWD, "empty", 0700), 0);
  EQUAL(SYS(rmdir, "empty/"), 0);
  int fd = open("first", O_RDWR | O_CREAT, 0600);
  EQUAL(SYS(fallocate, fd, 0, 0L, 5L), 0);
  long map = SYS(mmap, NULL, 5L, PROT_READ, MAP_SHARED, fd, 0L);
  EQUAL(SYS(msync, map, 5L, MS_SYNC), 0);
  EQUAL(SYS(link, "first", "second"), 0);
  EQUAL(SYS(linkat, AT_FDCWD, "second", AT_FDCWD, "third", 0), 0);
  EQUAL(SYS(symlink, "third", "fourth"), 0);
  EQUAL(SYS(symlinkat, "fourth", AT_FDCWD, "fifth"), 0);
  EQUAL(size_of("fifth"), 5);
  char target[8];
  EQUAL(SYS(readlink, "fourth", target, sizeof target), 5);
  EQUAL(SYS(readlinkat, AT_FDCWD, "fifth", target, sizeof target), 6);
  EQUAL(SYS(chdir, "."), 0);
  EQUAL(SYS(access, "fifth", R_OK), 0);
  EQUAL(SYS(faccessat, AT_FDCWD, "fifth", R_OK), 0);
  EQUAL(SYS(faccessat2, AT_FDCWD, "fifth", R_OK, 0), 0);
}
