/*
 * TCP_USER_TIMEOUT and keepalives (tcp(7)). The kernel gets each acknowledgement from the
 * supervisor at once, so it never gives a connection up by itself.
 */
#include "network/network.h"
#include <netinet/tcp.h>

/* The default of Linux, with tcp_retries2 at 15. */
#define RETRANSMISSION_TIME (924 * SECOND)

/* The inodes of the sockets whose next call fails with ETIMEDOUT. Old ones are forgotten. */
static ino_t timed_out[256];
static size_t timeout_count;

static int borrow_own_socket(Side side) {
  return borrow_connected_socket(side.node, side.port, read_own_end(side.socket));
}

Patience read_patience(Side side) {
  int socket = borrow_own_socket(side);
  long limit = read_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT) * MILLISECOND;
  long idle = read_option(socket, IPPROTO_TCP, TCP_KEEPIDLE) * SECOND;
  long interval = read_option(socket, IPPROTO_TCP, TCP_KEEPINTVL) * SECOND;
  long probes = read_option(socket, IPPROTO_TCP, TCP_KEEPCNT);
  Patience patience = {limit > 0 ? limit : RETRANSMISSION_TIME, NEVER, NEVER, interval};
  if (read_option(socket, SOL_SOCKET, SO_KEEPALIVE) > 0) {
    patience.silence = limit > 0 ? later(limit, idle + interval) : idle + probes * interval;
    patience.idle = idle;
  }
  close(socket);
  return patience;
}

/* Ends the connection for this side. The supervisor can only reset it, and corrects the error
 * later. */
void time_out(Side side) {
  struct stat file;
  int socket = borrow_own_socket(side);
  if (!fstat(socket, &file)) timed_out[timeout_count++ % LENGTH(timed_out)] = file.st_ino;
  close(socket);
  if (connect(side.socket, &(struct sockaddr){AF_UNSPEC}, sizeof(struct sockaddr)))
    fail("cannot reset a connection");
}

/* Call this after a restore, which has created new sockets. */
void renew_timeouts(ino_t (*renew_socket)(ino_t inode)) {
  for (size_t i = 0; i < timeout_count && i < LENGTH(timed_out); i++)
    timed_out[i] = renew_socket(timed_out[i]);
}

/* Lets a read or write fail if its connection has timed out. Returns whether it has done so. */
bool report_timeout(Thread *thread, const Target *target) {
  for (size_t i = 0; i < timeout_count && i < LENGTH(timed_out); i++) {
    if (timed_out[i] != target->file.st_ino) continue;
    timed_out[i] = 0;
    if (read_option(target->copy, SOL_SOCKET, SO_ERROR) <= 0) return false;
    answer(thread, -ETIMEDOUT);
    return true;
  }
  return false;
}
