"""Accepts the events that a worker delivers."""
from service import connect_redis, serve

redis = connect_redis()
serve({
    'POST /events': lambda body: redis.lpush('todo', body['id']) > 0,
    'GET /events': lambda _: sorted(redis.smembers('done')),
})
