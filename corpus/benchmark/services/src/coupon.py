"""A coupon may be claimed 20 times. The count and the claim are two requests."""
from service import FIXED, Refusal, connect_redis, serve

redis = connect_redis()


def claim(body):
    used = redis.incr('used') - 1 if FIXED else redis.llen('claims')
    if used >= 20:
        raise Refusal('used up')
    redis.rpush('claims', body['id'])
    return True


serve({'POST /events': claim, 'GET /events': lambda _: redis.lrange('claims', 0, -1)})
