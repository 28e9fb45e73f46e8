import pg from 'pg'
import { WorkflowEngine, workflow } from 'pg-workflows'
import type { WorkflowAdapter } from 'schism/systems'

const log = (error) => console.log(`${error}`)

const adapter: WorkflowAdapter = async ({ postgres, runStages }) => {
  const pool = new pg.Pool({ connectionString: postgres() })
  pool.on('error', log).on('connect', (client) => client.on('error', log))
  const workflowId = 'stages'
  const body = ({ step, input }) =>
    runStages(input, {
      runSteps: async (steps) => {
        const results = []
        for (const { name, run } of steps) results.push(await step.run(name, run))
        return results
      },
      sleep: (timer, ms) => step.delay(timer, `${ms}ms`),
      runChild: (stage, child) => step.invokeChildWorkflow(stage, { workflowId, input: child }),
    })
  const engine = new WorkflowEngine({
    pool,
    workflows: [workflow(workflowId, body, { retries: 20 })],
  })
  await engine.start(true, { heartbeatSeconds: 10 })
  return {
    start: (id, input) =>
      engine.startWorkflow({ workflowId, input, resourceId: id, idempotencyKey: id }),
    read: async (id) => {
      const { items } = await engine.getRuns({ resourceId: id })
      const run = items.find(({ idempotencyKey }) => idempotencyKey === id)
      if (!run) return { state: 'unknown' }
      if (run.status === 'completed') return { state: 'completed', output: run.output }
      return run.status === 'failed' ? { state: 'failed', error: run.error } : { state: 'running' }
    },
    stop: () => engine.stop(),
  }
}

export default adapter
