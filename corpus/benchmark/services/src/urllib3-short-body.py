"""Passes notes on to the store, with Requests."""
import asyncio

import requests
from notes import serve


async def call(method, key, text=None):
    response = await asyncio.to_thread(requests.request, method, f'http://store:8080/notes/{key}', data=text, timeout=2)
    response.raise_for_status()
    return response.content


asyncio.run(serve(lambda key, text: call('PUT', key, text), lambda key: call('GET', key)))
