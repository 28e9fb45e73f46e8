// A parent workflow sleeps for a year if one connection breaks just after its child has completed.
// Needs `npm install openworkflow postgres@3`, and the URL of an empty PostgreSQL database without TLS as its argument.
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { OpenWorkflow } from 'openworkflow'
import { BackendPostgres } from 'openworkflow/postgres'

// A proxy breaks one connection: the first one that carries the statement of wakeParentWorkflowRun.
const url = new URL(process.argv[2])
const database = { host: url.hostname, port: Number(url.port || 5432) }
let isBroken = false
createServer((client) => {
  const server = connect(database).on('error', () => {})
  server.pipe(client.on('error', () => {}))
  client.on('data', (bytes) => {
    if (isBroken || !bytes.includes('sa."child_workflow_run_namespace_id" = $'))
      return server.write(bytes)
    isBroken = true
    for (const socket of [client, server]) socket.destroy()
  })
}).listen(7304, '127.0.0.1')
url.host = '127.0.0.1:7304'

const backend = await BackendPostgres.connect(url.href)
const engine = new OpenWorkflow({ backend })
const retryPolicy = { maximumAttempts: 0 }
const child = engine.defineWorkflow({ name: 'child', retryPolicy }, ({ step }) =>
  step.run({ name: 'work' }, () => sleep(500, 1)),
)
const parent = engine.defineWorkflow({ name: 'parent', retryPolicy }, ({ step }) =>
  step.runWorkflow(child.workflow.spec),
)
await engine.newWorker({ concurrency: 2 }).start()
await parent.run()

await sleep(45_000) // longer than the lease
for (const { workflowName, status, availableAt } of (await backend.listWorkflowRuns({})).data)
  console.log(workflowName, status, availableAt)
process.exit()
