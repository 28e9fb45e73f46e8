"""Marks an event as handled before it credits it. After a failure between the two, it drops the redelivery."""
from service import FIXED, connect_redis, serve

CREDIT_ONCE = "if redis.call('SADD', 'seen', ARGV[1]) == 1 then redis.call('RPUSH', 'credits', ARGV[1]) end"
redis = connect_redis()


def receive(body):
    if FIXED:
        redis.eval(CREDIT_ONCE, 0, body['id'])
    elif redis.sadd('seen', body['id']):
        redis.rpush('credits', body['id'])
    return True


serve({'POST /events': receive, 'GET /events': lambda _: redis.lrange('credits', 0, -1)})
