/** A worker of OpenWorkflow. The workflow's ID is its idempotency key. */
import type { StepResults, WorkflowCall, WorkflowOutcome } from '../../../harness/index.ts'
import type { WorkerProgram } from '../shared/program.ts'
import { createWorkflowBody, serveWorkflows, type WorkflowInput } from '../shared/workflows.ts'

interface Steps {
  run(config: object, run: () => Promise<number>): Promise<number>
  sleep(name: string, duration: string): Promise<void>
  runWorkflow(spec: object, input: WorkflowInput, options: { name: string }): Promise<StepResults>
}

interface Client {
  implementWorkflow(spec: object, body: (given: { input: WorkflowInput; step: Steps }) => Promise<StepResults>): void
  runWorkflow(spec: object, input: WorkflowInput, options: { idempotencyKey: string }): Promise<unknown>
  newWorker(options: { concurrency: number }): { start(): Promise<void>; stop(): Promise<void> }
}

interface Library {
  OpenWorkflow: new (options: { backend: unknown }) => Client
}
interface Backends {
  BackendPostgres: { connect(url: string): Promise<unknown> }
}
type Row = {
  readonly status: string
  readonly output: StepResults
  readonly error: { readonly message: string } | null
}
type Sql = (text: TemplateStringsArray, ...values: unknown[]) => Promise<readonly Row[]>

/** 0 attempts means no limit. */
const retryPolicy = { initialInterval: '100ms', maximumInterval: '1s', maximumAttempts: 0 }

const program: WorkerProgram<WorkflowCall> = async (context) => {
  // The driver leaves a rejection unhandled if a new connection breaks (porsager/postgres#1192). The crash would end
  // the run.
  process.on('unhandledRejection', (error) => console.log(`ignored a rejection: ${String(error)}`))
  const { OpenWorkflow } = await context.load<Library>('openworkflow')
  const { BackendPostgres } = await context.load<Backends>('openworkflow/postgres')
  const { default: connect } = await context.load<{ default: (url: string) => Sql }>('postgres')
  const client = new OpenWorkflow({ backend: await BackendPostgres.connect(context.postgres()) })
  const spec = { name: 'stages', ...(context.options.retries === 'on' && { retryPolicy }) }
  const runStages = createWorkflowBody(context)
  client.implementWorkflow(spec, ({ input, step }) =>
    runStages(input, {
      asksBeforeEachStep: true,
      runSteps: (steps) => Promise.all(steps.map(({ name, run }) => step.run({ name, retryPolicy }, run))),
      sleep: (name, ms) => step.sleep(name, `${ms}ms`),
      runChild: (name, child) => step.runWorkflow(spec, child, { name }),
    }),
  )
  const worker = client.newWorker({ concurrency: 5 })
  await worker.start()
  // The library finds a run only by its own ID, which a client lacks if its start timed out.
  const sql = connect(context.postgres())
  const read = async (id: string): Promise<WorkflowOutcome> => {
    const [row] = await sql`
      SELECT status, output, error FROM openworkflow.workflow_runs
      WHERE namespace_id = 'default' AND workflow_name = ${spec.name} AND idempotency_key = ${id} ORDER BY created_at`
    if (row === undefined) return { state: 'unknown' }
    if (row.status === 'pending' || row.status === 'running') return { state: 'running' }
    if (row.status === 'completed') return { state: 'completed', output: row.output }
    return { state: 'failed', error: row.error?.message ?? row.status }
  }
  return serveWorkflows(context, {
    start: (idempotencyKey, input) => client.runWorkflow(spec, input, { idempotencyKey }),
    read,
    ready: () => read('ready'),
    stop: () => worker.stop(),
  })
}

export default program
