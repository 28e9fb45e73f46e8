"""An error skips the release of a lock that never expires. From then on, every write is refused."""
from service import FIXED, Refusal, connect_redis, serve

redis = connect_redis()


def publish(body):
    if not redis.set('lock', body['id'], nx=True, px=1000 if FIXED else None):
        raise Refusal('locked')
    redis.rpush('events', body['id'])
    redis.delete('lock')
    return True


serve({'POST /events': publish, 'GET /events': lambda _: redis.lrange('events', 0, -1)})
