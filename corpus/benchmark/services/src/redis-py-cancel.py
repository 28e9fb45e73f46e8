"""Keeps notes in Redis. A request has a deadline."""
import asyncio

from notes import serve
from redis.asyncio import Redis

redis = Redis(host='redis')
asyncio.run(serve(
    lambda key, text: asyncio.wait_for(redis.set(key, text), 1),
    lambda key: asyncio.wait_for(redis.get(key), 1),
))
