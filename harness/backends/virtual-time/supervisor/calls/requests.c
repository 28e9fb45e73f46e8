/*
 * Linux's asynchronous I/O (io_submit(2)). The kernel would complete requests in the background, so
 * the supervisor runs them itself, after the time that a disk needs.
 */
#include "calls/calls.h"
#include "faults/faults.h"
#include "waits/waits.h"
#include <linux/aio_abi.h>
#include <sys/mman.h>
#include <sys/uio.h>

#define MAX_REQUEST_SIZE (256L << 20)
#define RETRY_INTERVAL MILLISECOND

typedef struct Request {
  struct Request *next;
  struct iocb block;
  long address; /* of the block, in the process */
  int file, eventfd;
  long due, result;
  long last_change; /* the number of the last change to the disk that a sync covers */
  bool is_done;
} Request;

/* What the kernel calls a context. */
typedef struct Queue {
  struct Queue *next;
  Process *process;
  long id, capacity, length;
  Request *requests; /* oldest first */
} Queue;

static Queue *queues;

static Queue *find_queue(const Thread *thread) {
  FOR_EACH(Queue, queue, queues)
    if (queue->process == thread->process && queue->id == argument(thread, 0)) return queue;
  return NULL;
}

/*
 * The ID is the address of a ring of results, at which libaio looks. It makes the system call if it
 * finds only zeros there.
 */
void handle_io_setup(Thread *thread) {
  long capacity = (int)argument(thread, 0), id;
  if (!peek(thread, argument(thread, 1), &id, sizeof id)) return answer(thread, -EFAULT);
  if (capacity <= 0 || id != 0) return answer(thread, -EINVAL);
  Registers mapping = thread->registers;
  mapping.call = SYS_mmap;
  long arguments[] = {0, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0};
  for (int i = 0; i < 6; i++) set_argument(&mapping, i, arguments[i]);
  if ((id = run_call(thread, mapping)) < 0) return;

  Queue *queue = resize(NULL, sizeof *queue);
  /* Linux makes room for at least twice as many, and programs depend on that. */
  *queue = (Queue){queues, thread->process, id, later(2 * capacity, 128)};
  queues = queue;
  poke(thread, argument(thread, 1), &id, sizeof id);
  answer(thread, 0);
}

static void close_descriptors(Request *request) {
  close(request->file);
  close(request->eventfd);
  request->file = request->eventfd = -1;
}

static void remove_queue(Queue *queue) {
  Queue **link = &queues;
  while (*link != queue) link = &(*link)->next;
  *link = queue->next;
  for (Request *request; (request = queue->requests); free(request)) {
    queue->requests = request->next;
    close_descriptors(request);
  }
  free(queue);
}

/* Requests that are under way when their process ends have no effect. */
void remove_request_queues(const Process *process) {
  for (Queue *queue = queues, *next; queue; queue = next) {
    next = queue->next;
    if (queue->process == process) remove_queue(queue);
  }
}

static void wake_readers(const Queue *queue) {
  FOR_EACH(Thread, thread, threads) {
    long call = thread->registers.call;
    bool reads = thread->is_in_call && (call == SYS_io_getevents || call == SYS_io_pgetevents);
    if (reads && thread->process == queue->process) wake(thread);
  }
}

/* MariaDB ends its reader of events in this way. */
void handle_io_destroy(Thread *thread) {
  Queue *queue = find_queue(thread);
  if (!queue) return answer(thread, -EINVAL);
  FOR_EACH(Request, request, queue->requests)
    if (!request->is_done) return hold_until(thread, request->due);
  wake_readers(queue);
  remove_queue(queue);
  answer(thread, 0);
}

/* Linux cannot cancel a request on a regular file either. */
void handle_io_cancel(Thread *thread) { answer(thread, -EINVAL); }

static bool is_sync(const struct iocb *block) {
  return block->aio_lio_opcode == IOCB_CMD_FSYNC || block->aio_lio_opcode == IOCB_CMD_FDSYNC;
}

static bool is_write(const struct iocb *block) {
  return block->aio_lio_opcode == IOCB_CMD_PWRITE || block->aio_lio_opcode == IOCB_CMD_PWRITEV;
}

/* Returns the number of a request's buffers, and sets `size` to their total. */
static size_t list_buffers(pid_t pid, const struct iocb *block, struct iovec *buffers, long *size) {
  bool is_vector =
      block->aio_lio_opcode == IOCB_CMD_PREADV || block->aio_lio_opcode == IOCB_CMD_PWRITEV;
  size_t count = !is_vector ? 1 : block->aio_nbytes < IOV_MAX ? block->aio_nbytes : IOV_MAX;
  struct iovec here = {buffers, count * sizeof *buffers},
               there = {(void *)block->aio_buf, here.iov_len};
  if (!is_vector) *buffers = (struct iovec){there.iov_base, block->aio_nbytes};
  else if (process_vm_readv(pid, &here, 1, &there, 1, 0) != (ssize_t)here.iov_len) count = 0;
  *size = 0;
  for (size_t i = 0; i < count; i++)
    *size += buffers[i].iov_len < (size_t)(MAX_REQUEST_SIZE - *size) ? (long)buffers[i].iov_len
                                                                     : MAX_REQUEST_SIZE - *size;
  return count;
}

static bool is_eventfd(int fd) {
  char path[PATH_MAX];
  return find_path(fd, path) && !strcmp(path, "anon_inode:[eventfd]");
}

/* Returns 0 or a negative error number. */
static int check_request(Thread *thread, const Request *request) {
  struct stat file;
  bool lacks_eventfd = request->block.aio_flags & IOCB_FLAG_RESFD && !is_eventfd(request->eventfd);
  if (fstat(request->file, &file) || lacks_eventfd) return -EBADF;
  int opcode = request->block.aio_lio_opcode;
  bool is_read = opcode == IOCB_CMD_PREAD || opcode == IOCB_CMD_PREADV;
  bool is_known = is_read || is_write(&request->block) || is_sync(&request->block);
  /* Excludes /proc, where the supervisor could access files that the node may not. */
  if (is_known && (S_ISREG(file.st_mode) || S_ISDIR(file.st_mode)) && !is_in_proc(request->file))
    return 0;
  note_call(thread, DIFFERS(asynchronous_poll), 3);
  return -EINVAL;
}

static void schedule(const Thread *thread, Request *request) {
  struct iovec buffers[IOV_MAX];
  long size;
  list_buffers(thread->tid, &request->block, buffers, &size);
  Disk *disk = find_disk(thread->process->tree->node);
  request->due = now() + draw_sync_time(next_random(&schedule_random));
  if (!is_on_disk(disk, request->file)) return;
  if (is_sync(&request->block)) request->last_change = begin_sync(disk, request->file, &size);
  if (is_sync(&request->block) || is_write(&request->block))
    request->due = later(request->due, reserve_transfer(disk, size));
}

/* Returns 0 or a negative error number. */
static int submit(Thread *thread, Queue *queue, long pointer) {
  Request request = {0};
  if (!peek(thread, pointer, &request.address, sizeof request.address) ||
      !peek(thread, request.address, &request.block, sizeof request.block))
    return -EFAULT;
  if (queue->length >= queue->capacity) return -EAGAIN;
  request.file = borrow(thread->process, request.block.aio_fildes);
  request.eventfd = request.block.aio_flags & IOCB_FLAG_RESFD
                        ? borrow(thread->process, request.block.aio_resfd)
                        : -1;
  int error = check_request(thread, &request);
  if (error) {
    close_descriptors(&request);
    return error;
  }
  schedule(thread, &request);
  Request **last = &queue->requests;
  while (*last) last = &(*last)->next;
  *last = memcpy(resize(NULL, sizeof request), &request, sizeof request);
  queue->length++;
  return 0;
}

void handle_io_submit(Thread *thread) {
  Queue *queue = find_queue(thread);
  long count = 0, error = queue && argument(thread, 1) >= 0 ? 0 : -EINVAL;
  while (!error && count < argument(thread, 1))
    if (!(error = submit(thread, queue, argument(thread, 2) + count * sizeof(long)))) count++;
  answer(thread, count > 0 ? count : error);
}

static long transfer_bytes(pid_t pid, const Request *request, struct iovec *buffers, size_t count,
                           long size) {
  /* O_DIRECT needs the alignment. */
  struct iovec here = {aligned_alloc(PAGE, (size / PAGE + 1) * PAGE), size};
  long result, offset = request->block.aio_offset;
  if (!is_write(&request->block)) {
    here.iov_len = result = pread(request->file, here.iov_base, size, offset);
    if (result > 0) result = process_vm_writev(pid, &here, 1, buffers, count, 0);
  } else if ((result = process_vm_readv(pid, &here, 1, buffers, count, 0)) >= 0) {
    here.iov_len = result;
    result = pwritev2(request->file, &here, 1, offset, request->block.aio_rw_flags & RWF_APPEND);
  }
  if (result < 0) result = -errno;
  free(here.iov_base);
  return result;
}

/* Returns false if a stalled disk holds the request. */
static bool execute(const Process *process, Request *request) {
  struct iovec buffers[IOV_MAX];
  long size;
  size_t count = list_buffers(process->pid, &request->block, buffers, &size);
  Disk *disk = find_disk(process->tree->node);
  bool uses_disk = is_on_disk(disk, request->file), writes = is_write(&request->block);
  int error = !uses_disk ? 0
              : writes ? begin_write(disk, describe_write(request->file, request->block.aio_offset,
                                                          size, request->block.aio_rw_flags))
                       : check_disk(disk, 0);
  if (error == MUST_WAIT) return false;
  request->result = -error;
  if (error) return true;

  struct stat file;
  select_node_clock(process->tree->node);
  if (writes && !fstat(request->file, &file)) note_file_write(&file);
  if (!is_sync(&request->block))
    request->result = transfer_bytes(process->pid, request, buffers, count, size);
  else if (uses_disk) end_sync(disk, request->file, request->last_change);
  return true;
}

static void complete(const Queue *queue, Request *request) {
  request->is_done = true;
  /* The supervisor must not sleep on a full counter. */
  if (request->eventfd >= 0 && is_ready(&(Target){request->eventfd}, POLLOUT))
    (void)!write(request->eventfd, &(uint64_t){1}, sizeof(uint64_t));
  close_descriptors(request);
  wake_readers(queue);
}

/* Runs the requests that are due, and returns when the next one is. */
long complete_requests(void) {
  long next = NEVER;
  FOR_EACH(Queue, queue, queues)
    FOR_EACH(Request, request, queue->requests) {
      if (!request->is_done && request->due <= now()) {
        if (execute(queue->process, request)) complete(queue, request);
        else request->due = now() + RETRY_INTERVAL;
      }
      if (!request->is_done) next = earlier(next, request->due);
    }
  return next;
}

static long take_events(const Thread *thread, Queue *queue) {
  long count = 0;
  for (Request **link = &queue->requests, *request;
       (request = *link) && count < argument(thread, 2);) {
    if (!request->is_done) {
      link = &request->next;
      continue;
    }
    struct io_event event = {request->block.aio_data, request->address, request->result};
    if (!poke(thread, argument(thread, 3) + count * sizeof event, &event, sizeof event))
      return count ?: -EFAULT;
    count++;
    queue->length--;
    *link = request->next;
    free(request);
  }
  return count;
}

void handle_io_getevents(Thread *thread) {
  Queue *queue = find_queue(thread);
  long minimum = argument(thread, 1), timeout = argument(thread, 4), done = 0;
  if (!queue || minimum < 0 || minimum > argument(thread, 2)) return answer(thread, -EINVAL);
  FOR_EACH(Request, request, queue->requests) done += request->is_done;
  long deadline = timeout ? deadline_after(thread, read_duration(thread, timeout, 1)) : NEVER;
  WaitResult result = done >= minimum ? TIMED_OUT : wait_for(thread, WAITS_FOR_TIME, deadline);
  if (done == 0 && minimum == 0) thread->vain_polls++;
  if (result == HELD) return;
  answer(thread, result == INTERRUPTED && done == 0 ? -EINTR : take_events(thread, queue));
}
