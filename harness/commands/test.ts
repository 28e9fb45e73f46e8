/** Plans the runs of a test. */

import { type ClusterName, MAX_SEED } from '../../results/run-parameters.ts'
import { testsProgram } from '../../results/user-system.ts'
import { UsageError } from '../base/errors.ts'
import type { Job, RunResult } from '../executor/executor.ts'
import { planRun } from '../run/plan.ts'
import { makeRequest, readFinding } from '../run/request.ts'
import type { ViolationPolicy } from '../run/run.ts'
import { chooseCluster, listRemarks } from '../targets/resolve.ts'
import type { Batch, BatchReview } from './batch.ts'
import { type CommandContext, hasContainerEngine } from './execution.ts'
import { loadGivenSystem, type SystemRequest } from './system.ts'

export interface TestRequest extends SystemRequest {
  /** The number of runs. Default: 1. */
  readonly runs?: number | undefined
  readonly budgetMs?: number | undefined
  readonly stopOnViolation?: boolean | undefined
  readonly keepCluster?: boolean | undefined
}

/** Loads the system and plans the batch of runs for `schism test`. @throws UsageError */
export const planTest = async (asked: TestRequest, context: CommandContext): Promise<Batch> => {
  const { parameters, options, planFile, runs: count = 1, budgetMs } = asked
  const { queueAddress, printLine, warn } = context
  const system = await loadGivenSystem(asked)
  const isOfMachine = planFile !== undefined && readFinding(planFile)?.machine !== undefined
  const wanted = parameters.cluster ?? (isOfMachine ? 'vm' : undefined)
  const cluster = await chooseCluster(
    system,
    wanted,
    async () => !(await hasContainerEngine(queueAddress)),
  )
  const onViolation = chooseOnViolation(asked, cluster, context)
  const request = makeRequest({ system, cluster, parameters, options, planFile, warn })
  const planNth = (nth: number) =>
    planRun({ ...request, seed: (request.seed + nth) % (MAX_SEED + 1) }, system.catalog)
  const run = planNth(0)
  for (const fault of testsProgram(run) ? (parameters.faults ?? []) : [])
    if (run.nodes === 1 && !run.faults.includes(fault))
      warn(`${fault} is left out: a single node has no links to other nodes`)
  const jobs = function* (): Generator<Job> {
    for (let nth = 0; nth < count; nth++) {
      const spec = planNth(nth)
      yield { spec, keep: 'always', command: spec.command, ...(onViolation && { onViolation }) }
    }
  }
  for (const remark of await listRemarks(system, wanted)) printLine(remark)
  return { command: 'test', run, jobs: jobs(), count, budgetMs, review: describeKept }
}

/** Decides what a run does when it finds a violation. @throws UsageError if the backend does not support the request */
const chooseOnViolation = (
  request: TestRequest,
  cluster: ClusterName,
  { queueAddress }: CommandContext,
): ViolationPolicy | undefined => {
  const { stopOnViolation: stops = false, keepCluster: keepsCluster = false, runs = 1 } = request
  if (!stops && !keepsCluster) return undefined
  if (queueAddress !== undefined)
    throw new UsageError(
      `--${stops ? 'stop-on-violation' : 'keep-cluster'}: cannot be combined with --queue`,
    )
  if (stops && cluster === 'vm')
    throw new UsageError(
      '--stop-on-violation: does not work with --cluster vm, whose runs must repeat exactly; use "schism replay --stop-at" afterwards',
    )
  if (keepsCluster && cluster !== 'docker')
    throw new UsageError(
      `--keep-cluster: only works with containers, and this cluster is ${cluster}`,
    )
  if (keepsCluster && runs > 1)
    throw new UsageError(
      '--keep-cluster: cannot be combined with --runs, because each run would leave a cluster',
    )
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
