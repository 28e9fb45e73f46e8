#!/usr/bin/env python3
"""Runs after the last fault: each acknowledged order is charged, and no order twice."""
import collections, json, os, sys, time, urllib.request

acknowledged = set(os.listdir("/tmp/acknowledged"))
settled = 0
for _ in range(15):
    charges = collections.Counter(charge["order"] for charge in json.load(urllib.request.urlopen("http://payments:9000/charges")))
    missing = acknowledged - charges.keys()
    # Wait a little longer after the last order has arrived, because a retry may still charge one again.
    settled = 0 if missing else settled + 1
    if settled == 3:
        break
    time.sleep(1)

twice = [order for order, count in charges.items() if count > 1]
if missing or twice:
    sys.exit(f"never charged: {sorted(missing)[:5]}, charged twice: {twice[:5]}")
