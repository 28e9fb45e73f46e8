// Usage: npm install pg-workflows@0.15.0 pg @opentelemetry/api && node never-completes.mjs POSTGRES_URL
// The last step of a workflow has a computed ID. The control adds a last step with a literal ID.
import { setTimeout as sleep } from 'node:timers/promises'
import { WorkflowEngine, workflow } from 'pg-workflows'

const workflows = [
  workflow('computed', async ({ step }) => {
    for (const id of [1, 2]) await step.run(`process-${id}`, async () => id)
    return { processed: 2 }
  }),
  workflow('control', async ({ step }) => {
    for (const id of [1, 2]) await step.run(`process-${id}`, async () => id)
    await step.run('last', async () => 3)
    return { processed: 2 }
  }),
]
const logger = { log: () => {}, error: console.error }
const engine = new WorkflowEngine({ connectionString: process.argv[2], workflows, logger })
await engine.start()
const runs = await Promise.all(
  workflows.map(({ id }) => engine.startWorkflow({ workflowId: id, input: {} })),
)
await sleep(10_000)
for (const { id, workflowId } of runs) {
  const { status, timeline } = await engine.getRun({ runId: id })
  console.log(`${workflowId}: ${status} after ${Object.keys(timeline).length} steps`)
}
process.exit(0)
