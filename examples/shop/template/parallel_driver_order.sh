#!/bin/sh
# Places an order, and notes it if the shop has acknowledged it.
key=order-${SCHISM_RANDOM_SEED:-$$}
if curl -sf -m 3 -H 'content-type: application/json' -H "idempotency-key: $key" -d '{"amount": 5}' http://api:3000/orders; then
  touch "/tmp/acknowledged/$key"
fi
