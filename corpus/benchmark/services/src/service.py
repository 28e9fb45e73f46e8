"""What the services in Python share. The variable FIXED corrects the mistake of each."""
import json
import os
import time
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

FIXED = bool(os.environ.get('FIXED'))


class Refusal(Exception):
    """The request has changed nothing."""


def serve(routes):
    """Each route maps a request's JSON to that of its answer. A Refusal is a 409, any other error a 503."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = 'HTTP/1.1'
        wbufsize = -1

        def answer(self):
            body = json.loads(self.rfile.read(int(self.headers['content-length'] or 0)) or 'null')
            route = routes.get(f'{self.command} {self.path}')
            try:
                status, value = (200, route(body)) if route else (404, 'no such route')
            except Exception as error:
                status, value = 409 if isinstance(error, Refusal) else 503, repr(error)
            text = json.dumps(value).encode()
            self.send_response_only(status)
            self.send_header('content-type', 'application/json')
            self.send_header('content-length', len(text))
            self.end_headers()
            self.wfile.write(text)

        do_GET = do_POST = answer

    ThreadingHTTPServer.request_queue_size = 128
    ThreadingHTTPServer(('', 8080), Handler).serve_forever()


def connect_redis():
    from redis import Redis

    return Redis('redis', socket_timeout=2, decode_responses=True)


def notify_sink(event):
    connection = HTTPConnection('sink', 8080, timeout=1)
    try:
        connection.request('POST', '/events', json.dumps({'id': event}))
        status = connection.getresponse().status
    finally:
        connection.close()
    if status != 200:
        raise ConnectionError(status)


def retry(step):
    while True:
        try:
            return step()
        except Exception:
            time.sleep(0.5)


def repeat(step):
    while True:
        retry(step)
