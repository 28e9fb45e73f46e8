"""Collects usage under today's date, and bills it every second. What is left at midnight is never billed."""
import time
from threading import Thread

from service import FIXED, connect_redis, repeat, serve

redis = connect_redis()


def name_list():
    return 'usage' if FIXED else time.strftime('usage:%F')


def bill():
    time.sleep(1)
    while redis.lmove(name_list(), 'billed'):
        pass


Thread(target=repeat, args=(bill,), daemon=True).start()
serve({
    'POST /events': lambda body: redis.rpush(name_list(), body['id']) > 0,
    'GET /events': lambda _: redis.lrange('billed', 0, -1),
})
