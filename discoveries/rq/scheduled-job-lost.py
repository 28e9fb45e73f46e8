"""Shows that RQ loses a scheduled job if the producer's transaction is slow. Needs rq and redis-server.

Usage: python3 scheduled-job-lost.py [control]
The control makes ScheduledJobRegistry.schedule use the pipeline that it gets.
"""
import subprocess, sys, tempfile, time
from datetime import timedelta
from redis import Redis, UnixDomainSocketConnection
from rq import Queue
from rq.registry import ScheduledJobRegistry


class SlowConnection(UnixDomainSocketConnection):
    """Stands for a network that delays each transaction by 3 s."""

    def send_packed_command(self, command, *args, **kwargs):
        if b'MULTI' in command[0]:
            time.sleep(3)
        super().send_packed_command(command, *args, **kwargs)


if 'control' in sys.argv:
    ScheduledJobRegistry.schedule = lambda self, job, at, pipeline: pipeline.zadd(self.key, {job.id: int(at.timestamp())})

socket = f'{tempfile.mkdtemp()}/redis'
url = f'unix://{socket}'
server = subprocess.Popen(['redis-server', '--port', '0', '--unixsocket', socket, '--save', ''], stdout=subprocess.DEVNULL)
time.sleep(3)
worker = subprocess.Popen(['rq', 'worker', '--url', url, '--with-scheduler', '--quiet'])
try:
    queue = Queue(connection=Redis.from_url(url))
    first = queue.enqueue_in(timedelta(0), 'time.time')
    while not first.is_finished:  # Waits for the scheduler.
        time.sleep(0.2)
    slow = Redis.from_url(url)
    slow.connection_pool.connection_class = SlowConnection
    job = Queue(connection=slow).enqueue_in(timedelta(seconds=1), 'time.time')
    time.sleep(10)
    print(f'status: {job.get_status().value}, in the registry: {job in queue.scheduled_job_registry}, in the queue: {job.id in queue.job_ids}')
finally:
    worker.terminate()
    worker.wait()
    server.terminate()
