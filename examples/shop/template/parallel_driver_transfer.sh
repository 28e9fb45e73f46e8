#!/bin/bash
# Makes a few transfers at once. A request may fail during a fault, which is no violation.
RANDOM=${SCHISM_RANDOM_SEED:-$$}
for _ in 1 2 3; do
  transfer="{\"from\": $((RANDOM % 3)), \"to\": $((RANDOM % 3)), \"amount\": $((RANDOM % 20 + 1))}"
  curl -s -m 3 -H 'content-type: application/json' -d "$transfer" http://api:3000/transfers &
done
wait
