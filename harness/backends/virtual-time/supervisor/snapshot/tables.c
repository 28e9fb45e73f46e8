/* Gives a restored process its descriptors, with their numbers and their locks. */
#include "snapshot/snapshot.h"
#include <sys/file.h>

/* Linux takes at most 253 in one message. */
#define DESCRIPTORS_PER_MESSAGE 250

/* The supervisor writes to the first. All new processes have the second as `snapshot->channel`. */
static int channel[2];

int open_channel(void) {
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, channel))
    fail("cannot create a socket");
  return channel[1];
}

void close_channel(void) {
  close(channel[0]);
  close(channel[1]);
}

/* Runs the script, and gives its process copies of the descriptors, at the lowest free numbers. */
void send_descriptors(Script *script, const int *fds, size_t count) {
  for (size_t first = 0; first < count; first += DESCRIPTORS_PER_MESSAGE) {
    size_t size = earlier(DESCRIPTORS_PER_MESSAGE, count - first) * sizeof *fds;
    struct {
      struct cmsghdr header;
      int fds[DESCRIPTORS_PER_MESSAGE];
    } control = {{CMSG_LEN(size), SOL_SOCKET, SCM_RIGHTS}};
    memcpy(control.fds, fds + first, size);
    struct msghdr message = {.msg_control = &control, .msg_controllen = CMSG_SPACE(size)};
    if (TEMP_FAILURE_RETRY(sendmsg(channel[0], &message, 0)) < 0) fail("cannot send descriptors");
    message.msg_control = (void *)add_data(script, NULL, sizeof control);
    long address = add_data(script, &message, sizeof message);
    CALL(script, recvmsg, snapshot->channel, address, MSG_DONTWAIT);
    run_script(script);
    read_result(script, address, &message, sizeof message);
    if (message.msg_flags & MSG_CTRUNC) fail("cannot pass descriptors to process %d", script->tid);
  }
}

void save_locks(Slot *slot, const char *info) {
  const char *locks = find_line(info, "lock:");
  if (!locks) return;
  if (strstr(locks, "LEASE") || strstr(locks, "DELEG"))
    refuse("turn off leases and oplocks", "a process has a lease on a file");
  slot->locks = allot_text(locks);
}

/* A line looks like "lock: 1: POSIX ADVISORY WRITE 12 00:2d:7 0 EOF". */
static void add_locks(Script *script, const Slot *slot) {
  for (const char *line = slot->locks; line && (line = find_line(line, "lock:")); line++) {
    char kind[16], access[16], last[24];
    long start;
    if (sscanf(line, "lock: %*d: %15s %*s %15s %*d %*s %ld %23s", kind, access, &start, last) != 4)
      fail("cannot read a lock");
    bool writes = !strcmp(access, "WRITE");
    struct flock lock = {writes ? F_WRLCK : F_RDLCK, SEEK_SET, start,
                         strcmp(last, "EOF") ? atol(last) - start + 1 : 0};
    if (!strcmp(kind, "FLOCK"))
      CALL(script, flock, slot->fd, (writes ? LOCK_EX : LOCK_SH) | LOCK_NB);
    else
      CALL(script, fcntl, slot->fd, strcmp(kind, "POSIX") ? F_OFD_SETLK : F_SETLK,
           add_data(script, &lock, sizeof lock));
  }
}

/* The process must have no descriptor but the channel. */
void restore_table(pid_t pid, const Table *table) {
  int *fds = allot(table->count * sizeof *fds);
  for (size_t i = 0; i < table->count; i++) fds[i] = table->items[i].object->fd;
  Script script = start_long_script(pid);
  send_descriptors(&script, fds, table->count);
  CALL(&script, close, snapshot->channel);
  /* The table is sorted, so moving the last one first overwrites none. */
  for (int i = table->count; i-- > 0;) {
    const Slot *slot = &table->items[i];
    if (slot->fd != i) {
      CALL(&script, dup3, i, slot->fd);
      CALL(&script, close, i);
    }
    if (slot->closes_on_exec) CALL(&script, fcntl, slot->fd, F_SETFD, FD_CLOEXEC);
  }
  /* Closing any descriptor of a file would release its locks. */
  EACH(slot, *table) {
    add_locks(&script, slot);
    claim_listener(&script, slot);
  }
  run_script(&script);
}
