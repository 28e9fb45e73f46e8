/* What all parts share about a run: its nodes, its clock, its random numbers and its digest. */
#include "base/base.h"

Node nodes[MAX_NODES];
ClockPage *const clock_page = &(ClockPage){0};
uint64_t schedule_random;
uint64_t digest = 0xcbf29ce484222325;
long steps, stops;

/* Two runs with the same digest took the same steps at the same times, and printed the same bytes.
 */
void add_to_digest(const void *data, size_t size) { digest = hash(digest, data, size); }
