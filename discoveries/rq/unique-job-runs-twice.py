"""Shows that enqueue_in ignores unique=True. The control is enqueue. Needs rq and redis-server."""
import subprocess, tempfile, time
from datetime import timedelta
from functools import partial
from redis import Redis
from rq import Queue, SimpleWorker
from rq.exceptions import DuplicateJobError

socket = f'{tempfile.mkdtemp()}/redis'
server = subprocess.Popen(['redis-server', '--port', '0', '--unixsocket', socket, '--save', ''], stdout=subprocess.DEVNULL)
time.sleep(3)
try:
    queue = Queue(connection=Redis(unix_socket_path=socket))
    for name, add in ('enqueue', queue.enqueue), ('enqueue_in', partial(queue.enqueue_in, timedelta(0))):
        rejected = 0
        for _ in range(2):
            try:
                job = add('time.time', job_id=name, unique=True)
            except DuplicateJobError:
                rejected += 1
            SimpleWorker([queue], connection=queue.connection).work(burst=True, with_scheduler=True, logging_level='ERROR')
        print(f'{name}: rejected {rejected}, runs {len(job.results())}')
finally:
    server.terminate()
