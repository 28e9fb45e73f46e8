// Exposes the job queue as a set: PUT /set/7 adds a job for the number 7, and GET /set lists the numbers whose jobs have run.
import { createServer } from 'node:http'
import { Queue } from 'bullmq'
import Redis from 'ioredis'

const connection = new Redis({ host: 'redis' })
const queue = new Queue('jobs', { connection }).on('error', (error) => console.log(error.message))

const answer = async ({ method, url }) => {
  if (method === 'GET') return (await connection.smembers('done')).map(Number)
  await queue.add('job', Number(url.split('/').at(-1)))
  return null
}

createServer((request, response) =>
  answer(request).then(
    (value) => response.end(JSON.stringify(value)),
    // Answer 503, because the job may have been added. schism would read a 4xx status as "certainly not added".
    (error) => response.writeHead(503).end(error.message),
  ),
).listen(8080)
