/*
 * The calls that move bytes from one descriptor to another. The thread is held until both are
 * ready, and then the kernel runs the call without blocking.
 */
#include "calls/calls.h"
#include "faults/faults.h"
#include "network/network.h"
#include "waits/waits.h"
#include <sys/ioctl.h>

#define NONE (-1)

/* The indexes of a call's arguments. The offsets are pointers, which may be NULL. */
typedef struct {
  int in, in_offset, out, out_offset, length, flags;
} Layout;

static Layout find_layout(long call) {
  if (call == SYS_sendfile) return (Layout){1, 2, 0, NONE, 3, NONE};
  if (call == SYS_tee) return (Layout){0, NONE, 1, NONE, 2, 3};
  return (Layout){0, 1, 2, 3, 4, call == SYS_splice ? 5 : NONE};
}

static long find_offset(const Thread *thread, int index, const Target *file) {
  long offset = lseek(file->copy, 0, SEEK_CUR);
  if (index != NONE) peek(thread, argument(thread, index), &offset, sizeof offset);
  return offset;
}

/* Returns whether the call can go on. Otherwise it is complete, or the thread is held. */
static bool await_side(Thread *thread, Layout layout, const Target *side, short events) {
  bool is_told_not_to_wait = layout.flags != NONE && S_ISFIFO(side->file.st_mode) &&
                             argument(thread, layout.flags) & SPLICE_F_NONBLOCK;
  if (is_told_not_to_wait || !may_block(thread, side) || is_ready(side, events)) return true;
  wait_for_target(thread, side, events);
  return false;
}

static bool admit_on_disk(Thread *thread, Layout layout, const Target *in, const Target *out) {
  Disk *disk = find_disk(thread->process->tree->node);
  if (disk->is_failing && is_on_disk(disk, in->copy)) return admit_call(thread, disk, 0);
  if (!S_ISREG(out->file.st_mode) || !is_on_disk(disk, out->copy)) return true;
  int waiting = 0;
  ioctl(in->copy, FIONREAD, &waiting);
  long available = S_ISREG(in->file.st_mode)
                       ? in->file.st_size - find_offset(thread, layout.in_offset, in)
                       : waiting;
  size_t wanted = argument(thread, layout.length);
  long length = available < 0 || wanted > (size_t)available ? available : (long)wanted;
  return admit_write(
      thread, disk,
      describe_write(out->copy, find_offset(thread, layout.out_offset, out), length, 0));
}

static void move_bytes(Thread *thread, Layout layout, const Target *in, const Target *out) {
  /* The supervisor must see these bytes. */
  bool is_special = (S_ISCHR(in->file.st_mode) || is_in_proc(in->copy) || is_udp(out->copy));
  if (is_special) return refuse_call(thread, DIFFERS(special_splice), 4);
  bool may_wait = thread->registers.call != SYS_copy_file_range;
  if (may_wait &&
      !(await_side(thread, layout, in, POLLIN) && await_side(thread, layout, out, POLLOUT)))
    return;
  if (!admit_on_disk(thread, layout, in, out)) return;
  if (S_ISREG(out->file.st_mode)) note_file_write(&out->file);

  int flags = fcntl(in->copy, F_GETFL);
  fcntl(in->copy, F_SETFL, flags | O_NONBLOCK);
  if (run_without_blocking(thread, out) > 0) thread->vain_polls = 0;
  fcntl(in->copy, F_SETFL, flags);
  forward_output(thread, out);
}

void handle_splice(Thread *thread) {
  Layout layout = find_layout(thread->registers.call);
  Target in = {borrow(thread->process, argument(thread, layout.in))},
         out = {borrow(thread->process, argument(thread, layout.out))};
  if (!fstat(in.copy, &in.file) && !fstat(out.copy, &out.file))
    move_bytes(thread, layout, &in, &out);
  close(in.copy);
  close(out.copy);
}
