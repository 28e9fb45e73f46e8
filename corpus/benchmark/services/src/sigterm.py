"""Delivers each event at least once. But while it shuts down, it acknowledges the event that it is working on."""
import signal
import sys
import time

from service import FIXED, connect_redis, notify_sink, repeat

redis = connect_redis()


def deliver():
    event = redis.lindex('doing', -1) or redis.blmove('todo', 'doing', 1, 'RIGHT', 'LEFT')
    if event is None:
        return
    try:
        time.sleep(0.01)
        notify_sink(event)
    except SystemExit:
        if not FIXED:
            redis.lrem('doing', 1, event)
        raise
    redis.lrem('doing', 1, event)


signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
repeat(deliver)
