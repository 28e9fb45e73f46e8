/** What `schism test` does at a violation. These options are no parameters of a run: `run.json` does not have them. */
import type { ClusterName } from '../../results/run-parameters.ts'
import { UsageError } from '../errors.ts'
import type { RunResult } from '../executor/executor.ts'
import type { OnViolation } from '../run/run.ts'
import type { Arguments } from './command.ts'
import type { Review } from './run-jobs.ts'
import { queueAddressOf, type queueOption } from './shared-options.ts'

export const stopOptions = {
  'stop-on-violation': {
    type: 'flag',
    summary: 'check the run as it goes, and end it at the first violation',
  },
  'keep-cluster': {
    type: 'flag',
    summary: 'after a violation, leave the containers running until "schism clean"',
  },
} as const

/** @throws UsageError if the options do not work on this cluster */
export const readStopOptions = (
  args: Arguments<typeof stopOptions & typeof queueOption>,
  cluster: ClusterName,
  runs: number,
): OnViolation | undefined => {
  const { 'stop-on-violation': stops = false, 'keep-cluster': keepsCluster = false } = args
  if (!stops && !keepsCluster) return undefined
  if (queueAddressOf(args) !== undefined)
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

/** Says how to reach a cluster that was kept, and how to remove it. */
export const describeKept = ([result]: readonly RunResult[]): Review => {
  const kept = result?.kept
  if (kept === undefined) return { lines: [], json: {}, reasons: [] }
  const lines = [
    'The cluster still runs, with all faults healed:',
    ...kept.map(({ node, address, shell }) => `  ${node}  ${address}  ${shell}`),
    'Later runs leave it alone. To remove it: schism clean',
  ]
  return { lines, json: { kept }, reasons: [] }
}
