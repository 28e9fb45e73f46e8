/** Plans the runs of a test. */

import type { BackendName } from '../../results/contracts/backends.ts'
import { testsProgram } from '../../results/contracts/backends.ts'
import { MAX_SEED } from '../../results/contracts/run-parameters.ts'
import { labelled } from '../../results/report/render/lines.ts'
import { planOnBackend, toRunRequirements } from '../backends/choose.ts'
import { backends } from '../backends/index.ts'
import { UsageError } from '../base/errors.ts'
import type { RunResult } from '../executor/executor.ts'
import type { Job, TestJob } from '../executor/job.ts'
import { planRun } from '../run/plan.ts'
import { deriveRunRequirements, makeRequest, parseParameters } from '../run/request.ts'
import { listVisitOptions } from '../targets/test-file.ts'
import type { Batch, BatchReview } from './batch.ts'
import { type CommandContext, hasContainerEngine } from './execution.ts'
import { loadGivenSystem, type SystemRequest } from './system.ts'
import { findFallback, isScriptInEngine } from './trial.ts'

export interface TestRequest extends SystemRequest {
  /** The number of runs. Default: 1. */
  readonly runs?: number | undefined
  readonly budgetMs?: number | undefined
  readonly stopOnViolation?: boolean | undefined
  readonly keepCluster?: boolean | undefined
}

/** Loads the system and plans the batch of runs for `schism test`. @throws UsageError */
export const planTest = async (asked: TestRequest, context: CommandContext): Promise<Batch> => {
  const { options, planFile, runs: count = 1, budgetMs } = asked
  const { queueAddress, printLine, warn, signal } = context
  const system = await loadGivenSystem(asked)
  const parameters = parseParameters(asked.parameters, system.catalog)
  const preferences = {
    asked: parameters.backend,
    prefersSimulation: async () => !(await hasContainerEngine(queueAddress)),
    remark: printLine,
    building: { progress: printLine, signal },
  }
  const demand = deriveRunRequirements(system, parameters)
  const plan = (backend: BackendName, warn = context.warn) => {
    const request = makeRequest({ system, backend, parameters, options, planFile, warn })
    return { request, run: planRun(request, system.catalog) }
  }
  const first = await planOnBackend(demand, preferences, plan)
  const needsTrial =
    parameters.backend === undefined && !queueAddress && (await isScriptInEngine(system, first.run.backend))
  const fallback = needsTrial ? await findFallback(first.run, toRunRequirements(first.run, system), context) : undefined
  const { request, run } = fallback === undefined ? first : plan(fallback, () => {})
  const onViolation = chooseOnViolation(asked, run.backend, context)
  // A plan names the steps of one visit.
  const visits = planFile ? [{}] : listVisitOptions(system.catalog.workloads.get(run.workload)!, options)
  const planNth = (nth: number) => {
    const seed = (request.seed + Math.floor(nth / visits.length)) % (MAX_SEED + 1)
    return planRun(
      { ...request, seed, options: { ...request.options, ...visits[nth % visits.length] } },
      system.catalog,
    )
  }
  for (const name of parameters.faults ?? [])
    if (testsProgram(run) && run.nodes === 1 && !run.faults.includes(name))
      warn(`${name} is left out: a single node has no links to other nodes`)
  const jobs = function* (): Generator<Job> {
    for (let nth = 0; nth < count * visits.length; nth++) {
      const spec = nth === 0 && visits.length === 1 ? run : planNth(nth)
      yield {
        kind: 'test',
        spec,
        isPlanned: true,
        keep: 'always',
        command: spec.command,
        ...(onViolation && { onViolation }),
      }
    }
  }
  for (const remark of system.remarks) printLine(remark)
  const batch = { command: 'test', run, jobs: jobs(), count: count * visits.length, budgetMs } as const
  return visits.length > 1 ? { ...batch, isExact: true, review: describeVisits } : { ...batch, review: describeKept }
}

/** The report shows only the worst run. */
const describeVisits = (results: readonly RunResult[]): BatchReview => {
  const lines = [...Map.groupBy(results, ({ verdict }) => verdict.outcome)].map(
    ([outcome, runs]) => `${outcome}: ${[...new Set(runs.flatMap(({ run }) => run?.options.visit ?? []))].join(', ')}`,
  )
  return { lines: labelled('visits', lines), json: {}, reasons: [] }
}

/** Decides what a run does when it finds a violation. @throws UsageError if the backend does not support the request */
const chooseOnViolation = (
  request: TestRequest,
  backend: BackendName,
  { queueAddress }: CommandContext,
): TestJob['onViolation'] => {
  const { stopOnViolation: stops = false, keepCluster: keepsCluster = false, runs = 1 } = request
  if (!stops && !keepsCluster) return undefined
  if (queueAddress !== undefined)
    throw new UsageError(`--${stops ? 'stop-on-violation' : 'keep-cluster'}: cannot be combined with --queue`)
  if (keepsCluster && !backends[backend].canKeepCluster)
    throw new UsageError(`--keep-cluster: only works with containers, and the backend is ${backend}`)
  if (keepsCluster && runs > 1)
    throw new UsageError('--keep-cluster: cannot be combined with --runs, because each run would leave a cluster')
  return { stops, keepsCluster }
}

/** Tells the user how to reach a cluster that was left running after a violation, and how to remove it. */
const describeKept = ([result]: readonly RunResult[]): BatchReview => {
  const kept = result?.kept
  if (kept === undefined) return { lines: [], json: {}, reasons: [] }
  const lines = [
    'The cluster still runs, with all faults healed:',
    ...kept.map(({ node, address, shell }) => `  ${node}  ${address}  ${shell}`),
    'Later runs leave it alone. To remove it: schism clean',
  ]
  return { lines, json: { kept }, reasons: [] }
}
