"""The HTTP interface of the services in Python that keep notes."""
import asyncio


async def serve(write, read):
    """PUT /notes/ID calls `write`, and GET calls `read`, which returns bytes or None. An error is a 503."""

    async def answer(method, path, body):
        if not path.startswith('/notes/'):
            return 404, b''
        key = path.removeprefix('/notes/')
        try:
            if method == 'PUT':
                await write(key, body)
                return 200, b''
            text = await read(key)
            return (404, b'') if text is None else (200, text)
        except Exception as error:
            return 503, repr(error).encode()

    async def converse(reader, writer):
        try:
            while True:
                first, *lines = (await reader.readuntil(b'\r\n\r\n')).decode().split('\r\n')
                headers = dict(line.lower().split(':', 1) for line in lines if line)
                body = await reader.readexactly(int(headers.get('content-length', 0)))
                status, text = await answer(*first.split()[:2], body)
                head = f'HTTP/1.1 {status} \r\ncontent-type: text/plain\r\ncontent-length: {len(text)}\r\n\r\n'
                writer.write(head.encode() + text)
        except (OSError, asyncio.IncompleteReadError):
            writer.close()

    await (await asyncio.start_server(converse, '0.0.0.0', 8080)).serve_forever()
