"""Another team's service, which keeps notes in memory."""
import asyncio

from notes import serve

notes = {}


async def write(key, text):
    notes[key] = text


async def read(key):
    return notes.get(key)


asyncio.run(serve(write, read))
