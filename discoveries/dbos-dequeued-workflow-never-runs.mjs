// A queued workflow stays PENDING if the answer to the COMMIT that dequeues it is lost. It then blocks its queue.
// Needs `npm install @dbos-inc/dbos-sdk`, and the URL of an empty PostgreSQL database without TLS as its argument.
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { DBOS } from '@dbos-inc/dbos-sdk'

// A proxy breaks one connection: it passes the first COMMIT of a dequeue to the server, and drops the answer.
const url = new URL(process.argv[2])
const database = { host: url.hostname, port: Number(url.port || 5432) }
let isBroken = false
createServer((client) => {
  const server = connect(database).on('error', () => {})
  let isDequeuing = false
  client.on('error', () => {}).pipe(server)
  client.on('data', (bytes) => {
    isDequeuing ||= bytes.includes('recovery_attempts = recovery_attempts + 1')
  })
  server.on('data', (bytes) => {
    if (isBroken || !isDequeuing || !bytes.includes('COMMIT')) return client.write(bytes)
    isBroken = true
    for (const socket of [client, server]) socket.destroy()
  })
}).listen(7305, '127.0.0.1')
url.host = '127.0.0.1:7305'

const work = DBOS.registerWorkflow(async () => console.log(`${DBOS.workflowID} runs`), {
  name: 'work',
})
DBOS.setConfig({ name: 'example', systemDatabaseUrl: url.href })
await DBOS.launch()
await DBOS.registerQueue('queue', { globalConcurrency: 1 })
for (const workflowID of ['first', 'second'])
  await DBOS.startWorkflow(work, { workflowID, queueName: 'queue' })()

await sleep(60_000)
for (const { workflowID, status } of await DBOS.listWorkflows({})) console.log(workflowID, status)
process.exit()
