"""Each event is a task of Celery, with Redis as its broker."""
import sys

from celery import Celery
from service import connect_redis, serve

app = Celery('events', broker='redis://redis')


@app.task(name='record')
def record(event):
    print(event)


if sys.argv[1:] == ['worker']:
    app.worker_main(['worker', '--concurrency', '1'])
else:
    redis = connect_redis()
    serve({'POST /events': lambda body: record.delay(body['id']).id, 'GET /waiting': lambda _: redis.llen('celery')})
