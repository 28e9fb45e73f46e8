"""A durable store on asyncio. ../README.md describes its interface and its bug."""

import asyncio
import json
import os
from contextlib import closing, suppress
from http import HTTPStatus
from pathlib import Path

FILE = Path("/data/store")
lock = asyncio.Lock()
values: dict[str, int] = json.loads(FILE.exists() and FILE.read_text() or "{}")


def sync_folder() -> None:
    folder = os.open(FILE.parent, os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def save(text: str) -> None:
    path = FILE.with_suffix(".new") if os.environ.get("FIXED") else FILE
    with path.open("w") as file:
        file.write(text)
        file.flush()
        os.fsync(file)
    if path != FILE:
        path.replace(FILE)
    sync_folder()


async def store(key: str, value: int) -> tuple[int, object]:
    try:
        await asyncio.to_thread(save, json.dumps(values | {key: value}))
    except OSError as error:
        return 500, str(error)
    values[key] = value
    return 200, value


async def serve(method: str, key: str, body: object) -> tuple[int, object]:
    match method, key, body:
        case "GET", "/set", _:
            return 200, [value for key, value in values.items() if key.startswith("/set/")]
        case "GET", _, _:
            return 200 if key in values else 404, values.get(key)
        case "PUT", _, int(value):
            return await store(key, value)
        case "POST", _, {"from": int(old), "to": int(new)}:
            return await store(key, new) if values.get(key) == old else (409, values.get(key))
    return 400, None


async def converse(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with closing(writer), suppress(asyncio.IncompleteReadError, OSError):
        while True:
            request, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().splitlines()
            method, key, _ = request.split()
            headers = dict(line.lower().split(": ", 1) for line in lines)
            body = await reader.readexactly(int(headers.get("content-length", 0)))
            async with lock:
                status, answer = await serve(method, key, json.loads(body or "null"))
            text = json.dumps(answer)
            head = f"HTTP/1.1 {status} {HTTPStatus(status).phrase}\r\nContent-Length: {len(text)}"
            writer.write(f"{head}\r\n\r\n{text}".encode())
            await writer.drain()


async def main() -> None:
    sync_folder()
    server = await asyncio.start_server(converse, "0.0.0.0", 8080)
    await server.serve_forever()


asyncio.run(main())
