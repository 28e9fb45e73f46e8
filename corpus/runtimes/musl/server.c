/* A durable store with a thread for each connection. ../README.md describes its interface and its bug. */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STORE "/data/store"

typedef struct Entry {
  struct Entry *next;
  char key[128];
  long value;
} Entry;

static Entry *entries;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int folder;

static Entry *find(const char *key) {
  Entry *entry = entries;
  while (entry && strcmp(entry->key, key)) entry = entry->next;
  return entry;
}

static void remember(const char *key, long value) {
  Entry *entry = find(key);
  if (!entry) {
    if (!(entry = calloc(1, sizeof *entry))) err(1, "calloc");
    snprintf(entry->key, sizeof entry->key, "%s", key);
    entry->next = entries;
    entries = entry;
  }
  entry->value = value;
}

static int store(const char *key, long value) {
  const char *fixed = getenv("FIXED");
  bool is_fixed = fixed && *fixed;
  const char *path = is_fixed ? STORE ".new" : STORE;
  FILE *file = fopen(path, "w");
  if (!file) return 500;
  fprintf(file, "%s %ld\n", key, value);
  for (const Entry *entry = entries; entry; entry = entry->next)
    if (strcmp(entry->key, key)) fprintf(file, "%s %ld\n", entry->key, entry->value);
  bool has_failed = fflush(file) || ferror(file) || fsync(fileno(file));
  if (fclose(file) || has_failed || (is_fixed && rename(path, STORE)) || fsync(folder)) return 500;
  remember(key, value);
  return 200;
}

static int serve(const char *method, const char *key, const char *body, FILE *answer) {
  long from, to;
  if (!strcmp(method, "PUT")) return sscanf(body, "%ld", &to) == 1 ? store(key, to) : 400;
  if (!strcmp(key, "/set")) {
    int count = 0;
    fputc('[', answer);
    for (const Entry *entry = entries; entry; entry = entry->next)
      if (!strncmp(entry->key, "/set/", 5)) fprintf(answer, count++ ? ",%ld" : "%ld", entry->value);
    fputc(']', answer);
    return 200;
  }
  const Entry *entry = find(key);
  if (entry) fprintf(answer, "%ld", entry->value);
  else fputs("null", answer);
  if (!strcmp(method, "GET")) return entry ? 200 : 404;
  if (sscanf(body, "{\"from\":%ld,\"to\":%ld}", &from, &to) != 2) return 400;
  return entry && entry->value == from ? store(key, to) : 409;
}

static void *converse(void *connection) {
  char line[512], method[8], key[128];
  while (fgets(line, sizeof line, connection) && sscanf(line, "%7s %127s", method, key) == 2) {
    char body[128] = "", *text;
    size_t size = 0;
    while (fgets(line, sizeof line, connection) && *line != '\r')
      if (!strncasecmp(line, "content-length:", 15)) size = atol(line + 15);
    if (*line != '\r' || size >= sizeof body || fread(body, 1, size, connection) < size) break;
    FILE *answer = open_memstream(&text, &size);
    pthread_mutex_lock(&mutex);
    int status = serve(method, key, body, answer);
    pthread_mutex_unlock(&mutex);
    fclose(answer);
    dprintf(fileno(connection), "HTTP/1.1 %d \r\nContent-Length: %zu\r\n\r\n%s", status, size, text);
    free(text);
  }
  fclose(connection);
  return nullptr;
}

int main() {
  signal(SIGPIPE, SIG_IGN);
  FILE *file = fopen(STORE, "r");
  if (!file && errno != ENOENT) err(1, STORE);
  for (Entry one; file && fscanf(file, "%127s %ld", one.key, &one.value) == 2;)
    remember(one.key, one.value);
  if (file && (ferror(file) || fclose(file))) err(1, STORE);
  folder = open("/data", O_RDONLY);
  if (folder < 0 || fsync(folder)) err(1, "/data");

  int listener = socket(AF_INET, SOCK_STREAM, 0);
  if (listener < 0) err(1, "socket");
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8080)};
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  if (bind(listener, (void *)&address, sizeof address) || listen(listener, 128)) err(1, "listen");
  for (;;) {
    pthread_t thread;
    int accepted = accept(listener, nullptr, nullptr);
    FILE *connection = accepted < 0 ? nullptr : fdopen(accepted, "r");
    if (!connection) continue;
    if (pthread_create(&thread, nullptr, converse, connection)) fclose(connection);
    else pthread_detach(thread);
  }
}
