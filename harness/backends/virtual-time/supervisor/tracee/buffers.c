/*
 * Copies bytes from and to the buffers of a call that reads or writes, whichever way the call lists
 * them.
 */
#include "tracee/tracee.h"
#include <limits.h>
#include <sys/socket.h>
#include <sys/uio.h>

/* Lists the buffers of the thread's call, and returns their number. */
static size_t list_buffers(const Thread *thread, struct iovec buffers[IOV_MAX]) {
  struct msghdr message = {.msg_iov = (void *)argument(thread, 1),
                           .msg_iovlen = argument(thread, 2)};
  switch (thread->registers.call) {
  case SYS_sendmsg:
  case SYS_recvmsg:
    if (!peek(thread, argument(thread, 1), &message, sizeof message)) return 0;
    break;
  case SYS_readv:
  case SYS_writev:
  case SYS_preadv:
  case SYS_pwritev:
  case SYS_preadv2:
  case SYS_pwritev2: break;
  default: buffers[0] = (struct iovec){(void *)argument(thread, 1), argument(thread, 2)}; return 1;
  }
  size_t count = message.msg_iovlen > IOV_MAX ? IOV_MAX : message.msg_iovlen;
  return peek(thread, (long)message.msg_iov, buffers, count * sizeof *buffers) ? count : 0;
}

/* Returns the offset that the call names, or -1 if it uses the position of the descriptor. */
long find_position(const Thread *thread) {
  long call = thread->registers.call;
  bool has_offset = call == SYS_pread64 || call == SYS_preadv || call == SYS_preadv2 ||
                    call == SYS_pwrite64 || call == SYS_pwritev || call == SYS_pwritev2;
  return has_offset ? argument(thread, 3) : -1;
}

/* Returns how many bytes the call wants to read or write. */
size_t measure_buffers(const Thread *thread) {
  struct iovec buffers[IOV_MAX];
  size_t count = list_buffers(thread, buffers), size = 0;
  for (size_t i = 0; i < count; i++) size += buffers[i].iov_len;
  return size;
}

static size_t copy(const Thread *thread, size_t offset, struct iovec here,
                   typeof(process_vm_readv) move) {
  struct iovec buffers[IOV_MAX];
  size_t count = list_buffers(thread, buffers), first = 0;
  while (first < count && offset >= buffers[first].iov_len) offset -= buffers[first++].iov_len;
  if (first == count) return 0;
  buffers[first].iov_base = (void *)((uintptr_t)buffers[first].iov_base + offset);
  buffers[first].iov_len -= offset;
  ssize_t size = move(thread->tid, &here, 1, buffers + first, count - first, 0);
  return size < 0 ? 0 : size;
}

/*
 * Copies at most `size` bytes, which start `offset` bytes into the buffers. Returns how many it has
 * copied.
 */
size_t read_buffers(const Thread *thread, size_t offset, void *data, size_t size) {
  return copy(thread, offset, (struct iovec){data, size}, process_vm_readv);
}

size_t fill_buffers(const Thread *thread, size_t offset, const void *data, size_t size) {
  return copy(thread, offset, (struct iovec){(void *)data, size}, process_vm_writev);
}
