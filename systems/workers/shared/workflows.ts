/**
 * The workflow that the `workflows` workload runs, written once for all engines. An engine supplies the durable
 * operations.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type {
  Effect,
  Key,
  StageKind,
  StepResults,
  StepRun,
  WorkflowCall,
  WorkflowOutcome,
} from '../../../harness/index.ts'
import type { RunningWorker, WorkerContext } from './program.ts'

/** The argument of a workflow. An engine stores it and passes it to `runStages` unchanged. */
export interface WorkflowInput {
  readonly key: Key
  readonly stages: readonly StageKind[]
  /** Only for a child: the number of its stage in the parent, and the results that the parent holds. */
  readonly parent?: { readonly stage: number; readonly saw: StepResults }
}

export interface Step {
  /** Unique within the workflow. */
  readonly name: string
  run(): Promise<number>
}

/** What an engine offers to one execution of a workflow. */
export interface DurableOperations {
  /** Runs the steps at once, and retries each one that throws. @returns their results in the same order */
  runSteps(steps: readonly Step[]): Promise<readonly number[]>
  sleep(name: string, ms: number): Promise<unknown>
  /**
   * Runs a child workflow and returns its output. `isQueued` asks for the engine's queue, if a child can also bypass
   * it.
   */
  runChild(name: string, input: WorkflowInput, isQueued: boolean): Promise<StepResults>
  /**
   * Set if the engine asks its database before each step. Otherwise an execution that was replaced may still run
   * finished steps, and the checker blames only a process that started after the step had finished.
   */
  readonly asksBeforeEachStep?: true
}

export interface WorkflowEngine extends Omit<RunningWorker, 'invoke'> {
  /** Starts the workflow with this ID unless it exists, and returns when the engine has accepted it. */
  start(id: string, input: WorkflowInput): Promise<unknown>
  read(id: string): Promise<WorkflowOutcome>
}

/** A step takes a while, so that faults can hit it. */
const STEP_MS = 30
const SLEEP_MS = 200

/** The checker expects these names. A worker can import only types from it. */
const listStepNames = (kind: StageKind, stage: number): readonly string[] => {
  if (kind === 'sleep') return []
  return kind === 'parallel' ? [`${stage}a`, `${stage}b`] : [`${stage}`]
}

type StepEffect = Effect<'step', Pick<StepRun, 'step' | 'since' | 'saw'>>

/**
 * Returns the body of the workflow. Call this once, before the engine starts.
 * @example const runStages = createWorkflowBody(context); engine.register((input) => runStages(input, operations))
 */
export const createWorkflowBody = (context: Pick<WorkerContext, 'record' | 'effects'>) => {
  const processStart = context.record('workflows', 'process')
  return async (input: WorkflowInput, operations: DurableOperations): Promise<StepResults> => {
    const { key, stages, parent } = input
    const executionStart = context.record(key, 'execution')
    const since = operations.asksBeforeEachStep ? executionStart : processStart
    const createStep = (step: string, kind: StageKind, saw: StepResults): Step => ({
      name: step,
      run: async () => {
        const isFirst = !context.effects(key).some(({ type, value }) => type === 'throw' && value === step)
        if (kind === 'retry' && isFirst) throw new Error(`planned error ${context.record(key, 'throw', step)}`)
        return sleep(STEP_MS, context.record(key, 'step', { step, since, saw }))
      },
    })
    let saw = parent?.saw ?? {}
    for (const [index, kind] of stages.entries()) {
      const stage = parent?.stage ?? index
      const names = listStepNames(kind, stage)
      let results: readonly (number | null | undefined)[] = []
      if (kind === 'sleep') await operations.sleep(`${stage}`, SLEEP_MS)
      else if (kind === 'child' || kind === 'queued') {
        const child: WorkflowInput = { key, stages: ['step'], parent: { stage, saw } }
        const output = await operations.runChild(`${stage}`, child, kind === 'queued')
        results = names.map((name) => output?.[name])
      } else results = await operations.runSteps(names.map((name) => createStep(name, kind, saw)))
      saw = {
        ...saw,
        ...Object.fromEntries(names.map((name, nth) => [name, results[nth] ?? null])),
      }
    }
    return saw
  }
}

/** Answers the calls of the `workflows` workload with an engine. */
export const serveWorkflows = (
  context: Pick<WorkerContext, 'record' | 'effects'>,
  { start, read, ...lifecycle }: WorkflowEngine,
): RunningWorker<WorkflowCall> => ({
  ...lifecycle,
  async invoke(call) {
    const { key = 0 } = call
    if (call.f === 'start') return start(`${key}`, { key, stages: call.value.stages }).then(() => call.value)
    const outcome = await read(`${key}`)
    const end = outcome.state === 'completed' && { completedBy: context.record(key, 'completed') }
    const steps = context.effects(key).filter(({ type }) => type === 'step') as unknown as readonly StepEffect[]
    return { ...outcome, ...end, runs: steps.map(({ seq, by, value }) => ({ seq, by, ...value })) }
  },
})
