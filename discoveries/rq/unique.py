from app import Api, ThreadingHTTPServer, queue, timedelta
from rq.exceptions import DuplicateJobError


class UniqueApi(Api):
    def do_POST(self):
        try:
            queue.enqueue_in(timedelta(minutes=30), 'app.work', job_id='only', unique=True)
            self.answer('accepted')
        except DuplicateJobError:
            self.answer('duplicate')


ThreadingHTTPServer(('', 8000), UniqueApi).serve_forever()
