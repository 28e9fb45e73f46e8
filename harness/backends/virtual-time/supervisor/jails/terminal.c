/*
 * The terminal of a node with `tty: true`. It is a real pseudo-terminal, so programs can ask for
 * its settings and use job control. The kernel would pass its bytes on at a time of its own choice.
 * So the supervisor takes over all writes, as it does for a pipe, and nobody ever types into it.
 */
#include "jails/jails.h"
#include <linux/major.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>

/* `devices` is the folder that the jail sees as /dev. The terminal lasts as long as the jail. */
void create_terminal(Jail *jail, const char *devices) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/pts/ptmx", devices);
  jail->terminal = open(path, O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
  if (jail->terminal < 0 || unlockpt(jail->terminal)) fail("cannot create a terminal");
}

/* Called in a child of `fork_into`. Only process 1 gets the terminal, and no health check. */
bool starts_with_terminal(const Node *node) {
  return node->jail && node->jail->settings.has_terminal && !node->jail->first;
}

/* Called in the leader of a new session, whose controlling terminal it becomes. */
int open_terminal(void) {
  int fd = open(TERMINAL, O_RDWR);
  if (fd < 0) fail("cannot open a terminal");
  return fd;
}

/* Whether a descriptor of a process in the jail is its terminal, also by the name /dev/tty. */
bool is_terminal_of(const Jail *jail, int copy) {
  unsigned device;
  return jail && jail->settings.has_terminal && !ioctl(copy, TIOCGDEV, &device) &&
         device == makedev(UNIX98_PTY_SLAVE_MAJOR, 0);
}
