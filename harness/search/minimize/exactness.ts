/**
 * Checks that a finding on virtual time replays exactly. The supervisor runs programs that it has never seen, and any
 * of them may read something that it does not control.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { describeMachine } from '../../../results/contracts/machine.ts'
import { listErrorReasons } from '../../../results/contracts/outcome.ts'
import { TRACE_FILE } from '../../../results/store.ts'
import { describeResult, type Executor, type RunResult } from '../../executor/executor.ts'
import { describeDivergence } from './divergence.ts'
import { compareTraces } from './traces.ts'
import type { Violation } from './violation.ts'

export interface DeterminismResult {
  /** Absent if an interrupt prevented the check. */
  readonly isExact?: boolean
  /** The line for the report. */
  readonly message: string
}

/**
 * Replays a violation from the start, to check that it repeats byte for byte. If it does, the result includes that
 * replay, because the original run may lack its files or the nodes' messages.
 *
 * The original run had another start, and its digest covers every step and all output. So it serves as the second
 * replay. Only if the two differ does the cluster start once more, because two traces show where.
 */
export const checkReplayDeterminism = async (
  violation: Violation,
  executor: Pick<Executor, 'run'>,
  signal: AbortSignal,
  passingLog?: string,
): Promise<DeterminismResult & { readonly replay?: RunResult }> => {
  const job = { kind: 'replay', spec: violation.run, keep: 'always', isTraced: true } as const
  const replay = await executor.run({ ...job, passingLog }, signal)
  const isSame = replay.digest !== undefined && replay.digest === violation.result.digest
  const replays = isSame ? [replay] : [replay, await executor.run({ ...job, withoutReport: true }, signal)]
  if (signal.aborted) return { message: 'not checked whether it replays exactly: interrupted' }
  const difference = findDifference(violation, replays)
  if (difference !== undefined) return { isExact: false, message: `not exact: ${difference}` }
  rmSync(join(replay.folder!, TRACE_FILE))
  const machine = describeMachine(replay.run!.environment)
  const message = `exact: 2 of 2 replays gave the same history, byte for byte, on ${machine}`
  return { isExact: true, message, replay }
}

const findDifference = ({ result, anomaly }: Violation, replays: readonly RunResult[]): string | undefined => {
  const failed = replays.find(({ folder, verdict }) => !folder || listErrorReasons(verdict)[0])
  if (failed !== undefined) return `a replay failed: ${describeResult(failed)}`
  // A run in memory has no history to compare, but the replays must have its anomaly.
  const { folder: first = replays[0]!.folder! } = result
  const isLost = replays.some(({ verdict }) => verdict.anomalies.every(({ type }) => type !== anomaly.type))
  return (
    compareTraces(replays.map(({ folder }) => folder!)) ??
    replays.flatMap((one) => describeDivergence(first, one) ?? [])[0] ??
    (isLost ? `a run from the start does not show ${anomaly.type}` : undefined)
  )
}
