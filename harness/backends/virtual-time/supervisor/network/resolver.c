/*
 * The name server of the jails, for programs that have their own resolver. It knows the addresses
 * of the nodes, and their names in reverse (RFC 1035).
 */
#include "network/network.h"
#include <arpa/inet.h>
#include <arpa/nameser.h>

#define TIME_TO_LIVE 600 /* s, as in Docker */
#define IS_RESPONSE 0x80
#define WANTS_RECURSION 0x01
#define OFFERS_RECURSION 0x80

typedef struct Host {
  struct Host *next;
  char name[NS_MAXCDNAME];
  const Node *node;
} Host;

static Host *hosts;
static bool hides_stopped_nodes;

SERVE(hide_stopped_nodes) { hides_stopped_nodes = true; }

/* Docker knows a name only while its container runs. */
static bool is_hidden(const Host *host) { return hides_stopped_nodes && !host->node->jail->first; }

/* The first name of a node is the one that a reverse query gets. */
SERVE(add_host_name) {
  Host **last = &hosts;
  while (*last) last = &(*last)->next;
  *last = resize(NULL, sizeof **last);
  **last = (Host){.node = in.node};
  snprintf((*last)->name, sizeof(*last)->name - 1, "%s", in.name);
}

/* Reads the name of the question as text. Returns the size of the header and the question, or 0. */
static size_t read_question(const uint8_t *query, size_t size, char name[NS_MAXDNAME]) {
  size_t at = NS_HFIXEDSZ, length = 0;
  *name = 0;
  for (; at < size && query[at] != 0; at += 1 + query[at]) {
    if (query[at] > NS_MAXLABEL || at + query[at] >= size || length > NS_MAXCDNAME) return 0;
    length += sprintf(name + length, "%s%.*s", length ? "." : "", query[at], query + at + 1);
  }
  bool is_complete = at + 1 + NS_QFIXEDSZ <= size && at < NS_PACKETSZ;
  return is_complete ? at + 1 + NS_QFIXEDSZ : 0;
}

/* Returns the size of the name in the form of DNS. */
static size_t encode_name(const char *name, uint8_t *out) {
  size_t size = 0;
  for (size_t length; (length = strcspn(name, ".")) > 0; name += length + (name[length] == '.')) {
    out[size] = length;
    memcpy(out + size + 1, name, length);
    size += 1 + length;
  }
  out[size] = 0;
  return size + 1;
}

/* Appends an answer, and returns the new size of the reply. */
static size_t add_answer(uint8_t *reply, size_t size, int type, const void *data, size_t length) {
  /* The name is a pointer to the question. */
  uint16_t fields[] = {htons(0xc000 | NS_HFIXEDSZ), htons(type),  htons(ns_c_in), 0,
                       htons(TIME_TO_LIVE),         htons(length)};
  if (size + sizeof fields + length > MAX_DNS_MESSAGE) return size;
  memcpy(reply + size, fields, sizeof fields);
  memcpy(reply + size + sizeof fields, data, length);
  reply[7]++;
  return size + sizeof fields + length;
}

/* Returns the size of the reply, or 0 if the query is malformed. */
size_t resolve(const Node *asker, const uint8_t *query, size_t query_size,
               uint8_t reply[MAX_DNS_MESSAGE], bool *is_held) {
  char name[NS_MAXDNAME], reverse[32];
  size_t size = read_question(query, query_size, name);
  if (size == 0) return 0;
  int type = query[size - NS_QFIXEDSZ] << 8 | query[size - NS_QFIXEDSZ + 1];
  memcpy(reply, query, size);
  memset(reply + 6, 0, NS_HFIXEDSZ - 6);

  size_t question_size = size;
  bool exists = false, is_known = false, is_forward = false;
  FOR_EACH(Host, host, hosts) {
    uint8_t encoded[NS_MAXCDNAME + 1];
    uint32_t address = address_of(host->node);
    snprintf(reverse, sizeof reverse, "%d.0.0.10.in-addr.arpa", address & 0xff);
    bool is_name = !strcasecmp(name, host->name), is_reverse = !strcasecmp(name, reverse);
    is_known |= is_name || is_reverse;
    is_forward |= is_name;
    if (is_hidden(host)) continue;
    if (is_name && type == ns_t_a)
      size = add_answer(reply, size, type, &(uint32_t){htonl(address)}, sizeof(uint32_t));
    if (is_reverse && type == ns_t_ptr && !exists)
      size = add_answer(reply, size, type, encoded, encode_name(host->name, encoded));
    exists |= is_name || is_reverse;
  }
  if (!is_known && type == ns_t_a) SEND(unknown_host, .node = asker - nodes, .host = name);
  LookupFate fate = exists && is_forward ? note_lookup(asker, name, type) : ANSWER_LOOKUP;
  *is_held = fate == HOLD_LOOKUP;
  /* Docker fails for a name that it does not know, unless another server denies it. */
  bool fails = fate == FAIL_LOOKUP || (is_known && !exists);
  if (fails) reply[7] = 0;
  reply[2] = IS_RESPONSE | (query[2] & WANTS_RECURSION);
  reply[3] = OFFERS_RECURSION | (fails ? ns_r_servfail : exists ? ns_r_noerror : ns_r_nxdomain);
  return fails ? question_size : size;
}
