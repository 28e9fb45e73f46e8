/* Crashes in the way that its argument names. */
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FUNCTION __attribute__((noipa)) void

static char *volatile nowhere;
static sigjmp_buf recovery;

FUNCTION replay_log(void) { *nowhere = 1; }

FUNCTION copy_page(const char *page) {
  memcpy(nowhere, page, strlen(page));
  _exit(0);
}

FUNCTION give_up(void) { abort(); }

static void recover(int signal) { siglongjmp(recovery, signal); }

static void raise_again(int number) {
  signal(number, SIG_DFL);
  raise(number);
  nowhere = NULL;
}

static void handle(void (*handler)(int), int flags) {
  sigaction(SIGSEGV, &(struct sigaction){.sa_handler = handler, .sa_flags = flags}, NULL);
}

int main(int count, char **arguments) {
  const char *way = arguments[count - 1];
  if (!strcmp(way, "memcpy")) copy_page(way);
  if (!strcmp(way, "abort")) give_up();
  if (!strcmp(way, "wait")) pause();
  if (!strcmp(way, "read") && read(0, &(char){0}, 1) == 1) give_up();
  if (!strcmp(way, "raise-in-handler")) handle(raise_again, SA_NODEFER);
  if (!strcmp(way, "raise-after-handler")) handle(raise_again, 0);
  if (!strcmp(way, "survive")) handle(recover, SA_RESETHAND);
  if (!sigsetjmp(recovery, 1)) replay_log();
  raise(SIGSEGV);
  return 0;
}
