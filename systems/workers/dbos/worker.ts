/**
 * A worker of DBOS. Each node has its own executor ID, so a restarted process recovers the workflows of its
 * predecessor.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { StepResults, WorkflowCall, WorkflowOutcome } from '../../../harness/index.ts'
import type { WorkerProgram } from '../shared/program.ts'
import { createWorkflowBody, serveWorkflows, type WorkflowInput } from '../shared/workflows.ts'

type Workflow = (input: WorkflowInput) => Promise<StepResults>

interface Dbos {
  setConfig(config: object): void
  launch(): Promise<void>
  shutdown(): Promise<void>
  registerWorkflow(body: Workflow, config: { name: string }): Workflow
  registerQueue(name: string, options: object): Promise<unknown>
  startWorkflow(
    workflow: Workflow,
    parameters: object,
  ): (input: WorkflowInput) => Promise<{ getResult(): Promise<StepResults> }>
  runStep(run: () => Promise<number>, config: object): Promise<number>
  sleep(ms: number): Promise<void>
  getWorkflowStatus(id: string): Promise<{ status: string; output?: StepResults; error?: Error } | null>
}

const QUEUE = 'children'
const RETRIES = { retriesAllowed: true, intervalSeconds: 0.1, maxAttempts: 10 }
const RUNNING = ['PENDING', 'ENQUEUED', 'DELAYED']

const program: WorkerProgram<WorkflowCall> = async (context) => {
  const { DBOS } = await context.load<{ DBOS: Dbos }>('@dbos-inc/dbos-sdk')
  const runStages = createWorkflowBody(context)
  const workflow: Workflow = DBOS.registerWorkflow(
    (input) =>
      runStages(input, {
        asksBeforeEachStep: true,
        runSteps: (steps) => Promise.all(steps.map(({ name, run }) => DBOS.runStep(run, { name, ...RETRIES }))),
        sleep: (_, ms) => DBOS.sleep(ms),
        runChild: async (_, child, isQueued) => {
          const handle = await DBOS.startWorkflow(workflow, isQueued ? { queueName: QUEUE } : {})(child)
          return handle.getResult()
        },
      }),
    { name: 'stages' },
  )
  DBOS.setConfig({
    name: 'schism',
    systemDatabaseUrl: context.postgres(),
    executorID: context.node,
  })
  // Workers that create the schema at once can damage it for good (decocms/studio#6435), so w1 goes first.
  while (context.node !== 'w1' && context.effects('launches').length === 0) await sleep(100)
  await DBOS.launch()
  context.record('launches', 'launch')
  await DBOS.registerQueue(QUEUE, { minPollingIntervalMs: 200 })
  const read = async (id: string): Promise<WorkflowOutcome> => {
    const found = await DBOS.getWorkflowStatus(id)
    if (found === null) return { state: 'unknown' }
    if (RUNNING.includes(found.status)) return { state: 'running' }
    if (found.status === 'SUCCESS') return { state: 'completed', output: found.output ?? {} }
    return { state: 'failed', error: found.error?.message ?? found.status }
  }
  return serveWorkflows(context, {
    start: (workflowID, input) => DBOS.startWorkflow(workflow, { workflowID })(input),
    read,
    ready: () => read('ready'),
    stop: () => DBOS.shutdown(),
  })
}

export default program
