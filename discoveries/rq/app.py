import json, time
from datetime import timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from redis import Redis
from rq import Queue, Retry, get_current_job
from rq.job import Dependency

queue = Queue(connection=Redis.from_url('redis://redis'))


def work(flaky=False):
    time.sleep(0.02)
    if flaky and get_current_job().retries_left == 5:
        raise RuntimeError('the first attempt fails')


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        _, kind, number = self.path.split('/')
        options = dict(job_id=f'job-{number}', retry=Retry(max=5, interval=1), unique=kind == 'unique')
        if kind == 'dependent':
            parents = [queue.enqueue('app.work', job_id=f'parent-{number}-{i}') for i in (1, 2)]
            options['depends_on'] = Dependency(jobs=parents, allow_failure=True)
        if kind == 'delayed':
            queue.enqueue_in(timedelta(seconds=1), 'app.work', **options)
        else:
            queue.enqueue('app.work', kind == 'flaky', **options)
        self.answer(True)

    def do_GET(self):
        ids = queue.finished_job_registry.get_job_ids() + queue.failed_job_registry.get_job_ids()
        self.answer(sorted(int(id[4:]) for id in ids if id.startswith('job-')))

    def answer(self, value):
        self.send_response(200)
        self.send_header('content-type', 'application/json')
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())


if __name__ == '__main__':
    ThreadingHTTPServer(('', 8000), Api).serve_forever()
