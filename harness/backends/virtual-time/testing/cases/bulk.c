/* The calls that move bytes without `read` and `write`, or in the background. */
#include "cases.h"
#include <linux/aio_abi.h>
#include <sys/eventfd.h>

static int create_file(const char *name, const char *text) {
  int fd = open(name, O_RDWR | O_CREAT | O_TRUNC, 0600);
  EQUAL(pwrite(fd, text, strlen(text), 0), strlen(text));
  return fd;
}

CASE(bytes_move_between_files_pipes_and_sockets) {
  int file = create_file("page", "abcd"), copy = create_file("copy", ""), ends[2], a[2], b[2];
  CHECK(!socketpair(AF_UNIX, SOCK_STREAM, 0, ends) && !pipe(a) && !pipe(b));
  TAKES(BRIEF, LATER(EQUAL(SYS(sendfile, ends[0], file, &(off_t){1}, 9L), 3));
        EQUAL(SYS(splice, ends[1], NULL, a[1], NULL, 9L, 0), 3));
  EQUAL(SYS(tee, a[0], b[1], 9L, 0), 3);
  EQUAL(SYS(splice, b[0], NULL, copy, NULL, 9L, 0), 3);
  EQUAL(SYS(splice, b[0], NULL, copy, NULL, 9L, SPLICE_F_NONBLOCK), -EAGAIN);
  EQUAL(SYS(copy_file_range, file, NULL, copy, NULL, 2L, 0), 2);
  CHECK(!strcmp(read_file("copy"), "bcdab"));
}

SOLO_CASE(send_file_to_output) { SYS(sendfile, 1, create_file("page", "abcd"), NULL, 9L); }

CASE(reads_and_writes_can_have_flags) {
  char text[4] = "";
  int file = create_file("flags", "a"), ends[2];
  EQUAL(SYS(pwritev2, file, &(struct iovec){"b", 1}, 1, 0L, 0L, RWF_APPEND | RWF_DSYNC), 1);
  EQUAL(SYS(preadv2, file, &(struct iovec){text, 3}, 1, -1L, 0L, 0), 2);
  CHECK(!strcmp(text, "ab") && !pipe(ends));
  TAKES(BRIEF, LATER(write(ends[1], "x", 1));
        EQUAL(SYS(preadv2, ends[0], &(struct iovec){text, 3}, 1, -1L, 0L, 0), 1));
}

static aio_context_t context;

static long run_request(struct iocb block) {
  struct io_event event;
  block.aio_data = 7;
  EQUAL(SYS(io_submit, context, 1L, (struct iocb *[]){&block}), 1);
  EQUAL(SYS(io_getevents, context, 1L, 1L, &event, NULL), 1);
  CHECK(event.data == 7 && event.obj == (uintptr_t)&block);
  return event.res;
}

static void *wait_for_events(void *unused) {
  EQUAL(SYS(io_getevents, context, 1L, 1L, &(struct io_event){0}, NULL), -EINVAL);
  return unused;
}

CASE(asynchronous_requests_write_sync_and_read) {
  char text[4] = "";
  eventfd_t completed;
  struct io_event event;
  int file = create_file("log", ""), done = eventfd(0, 0);
  EQUAL(SYS(io_setup, 4, &context), 0);
  struct iocb block = {.aio_fildes = file, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = done};
  block.aio_lio_opcode = IOCB_CMD_FSYNC;
  EQUAL(run_request(block), 0);
  block.aio_lio_opcode = IOCB_CMD_PWRITEV;
  block.aio_buf = (uintptr_t)(struct iovec[]){{"a", 1}, {"bc", 2}};
  block.aio_nbytes = 2;
  EQUAL(run_request(block), 3);
  block.aio_lio_opcode = IOCB_CMD_PREAD;
  block.aio_buf = (uintptr_t)text;
  block.aio_offset = 1;
  EQUAL(run_request(block), 2);
  CHECK(!strcmp(text, "bc") && !eventfd_read(done, &completed) && completed >= 2);
  TAKES(BRIEF, EQUAL(SYS(io_pgetevents, context, 1L, 1L, &event, BRIEF_TIMESPEC, NULL), 0));
  EQUAL(SYS(io_cancel, context, &block, &event), -EINVAL);
  pthread_t reader = start_thread(wait_for_events);
  sleep_ms(BRIEF);
  EQUAL(SYS(io_destroy, context), 0);
  pthread_join(reader, NULL);
  EQUAL(SYS(io_submit, context, 1L, (struct iocb *[]){&block}), -EINVAL);
}
