/* Records the lookups of names that exist, and lets a fault fail or hold them. */
#include "network/network.h"
#include <arpa/nameser.h>

typedef struct {
  bool from[MAX_NODES];
  char name[NS_MAXCDNAME]; /* empty for any name */
  bool has_hit;
} LookupFault;

static LookupFault faults[2];
static bool records_lookups;
Link held_lookups;

SERVE(record_lookups) { records_lookups = true; }

SERVE(disturb_lookups) {
  LookupFault *fault = &faults[in.fate == HOLD_LOOKUP];
  *fault = (LookupFault){0};
  for (size_t i = 0; i < in.from.size; i++) fault->from[(uint8_t)in.from.data[i]] = true;
  snprintf(fault->name, sizeof fault->name, "%s", in.name);
  if (in.fate == HOLD_LOOKUP) held_lookups.is_held = in.from.size > 0;
}

/* A resolver asks for both families of addresses, which counts as one lookup. */
LookupFate note_lookup(const Node *asker, const char *name, int type) {
  long node = asker - nodes;
  if (records_lookups && type == ns_t_a) SEND(lookup, .node = node, .name = name);
  for (LookupFate fate = FAIL_LOOKUP; fate <= HOLD_LOOKUP; fate++) {
    LookupFault *fault = &faults[fate];
    if (!fault->from[node] || (*fault->name && strcasecmp(name, fault->name))) continue;
    if (!fault->has_hit) {
      SEND(lookup_hit, .fate = fate, .node = node, .name = name);
      pause_after_turn();
    }
    fault->has_hit = true;
    return fate;
  }
  return ANSWER_LOOKUP;
}
