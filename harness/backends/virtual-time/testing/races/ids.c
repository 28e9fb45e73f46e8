/*
 * A Maelstrom node for the workload unique-ids, with a pool of threads. No race has a system call
 * inside it.
 *
 * Usage: ids lost-update|early-flag|correct|spin-lock|fork. Only the first two have a race.
 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define THREADS 4

static const char *mode;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static atomic_flag spin_lock;
static volatile long last_id;
static volatile bool has_counter;
static volatile long *volatile counter;

static bool is_mode(const char *name) { return !strcmp(mode, name); }

static __attribute__((noinline)) long count_up(void) {
  long id = last_id + 1;
  last_id = id; /* lost-update */
  return id;
}

static __attribute__((noinline)) void create_counter(void) {
  pthread_mutex_lock(&mutex);
  if (!has_counter) {
    has_counter = is_mode("early-flag");
    counter = calloc(1, sizeof *counter); /* early-flag */
    has_counter = true;
  }
  pthread_mutex_unlock(&mutex);
}

/* The child inherits the breakpoints, and would die of one that nobody expects. */
static void count_in_child(void) {
  int status;
  pid_t child = fork();
  if (child == 0) _exit(count_up() != 1);
  if (waitpid(child, &status, 0) != child || status != 0) abort();
}

static long generate(void) {
  if (is_mode("fork")) count_in_child();
  if (is_mode("lost-update")) return count_up();
  if (is_mode("spin-lock")) {
    while (atomic_flag_test_and_set(&spin_lock)) continue;
    long id = count_up();
    atomic_flag_clear(&spin_lock);
    return id;
  }
  if (!has_counter) create_counter();
  return __atomic_add_fetch(counter, 1, __ATOMIC_SEQ_CST);
}

static void read_field(const char *line, const char *name, char value[32]) {
  sscanf(strstr(line, name) + strlen(name), "%*[\": ]%31[^\",}]", value);
}

static void *serve(void *unused) {
  for (char line[1024], from[32], to[32], type[32], request[32]; fgets(line, sizeof line, stdin);) {
    read_field(line, "\"src", from);
    read_field(line, "\"dest", to);
    read_field(line, "\"type", type);
    read_field(line, "\"msg_id", request);
    long id = strcmp(type, "generate") ? 0 : generate();
    printf("{\"src\":\"%s\",\"dest\":\"%s\",\"body\":"
           "{\"type\":\"%s_ok\",\"in_reply_to\":%s,\"id\":\"%s-%ld\"}}\n",
           to, from, type, request, to, id);
    fflush(stdout);
  }
  return unused;
}

int main(int argc, char **argv) {
  mode = argv[argc - 1];
  pthread_t thread;
  for (int i = 1; i < THREADS; i++) pthread_create(&thread, NULL, serve, NULL);
  serve(NULL);
}
