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
 * Replays a violation twice, with traces, to check that it repeats byte for byte. If it does, the result includes one
 * of the replays, because the original run did not capture the nodes' messages.
 */
export const checkReplayDeterminism = async (
  violation: Violation,
  executor: Pick<Executor, 'run'>,
  signal: AbortSignal,
  passingLog?: string,
): Promise<DeterminismResult & { readonly replay?: RunResult }> => {
  const job = { kind: 'replay', spec: violation.run, keep: 'always', isTraced: true } as const
  const replays = await Promise.all([
    executor.run({ ...job, passingLog }, signal),
    executor.run({ ...job, withoutReport: true }, signal),
  ])
  if (signal.aborted) return { message: 'not checked whether it replays exactly: interrupted' }
  const difference = findDifference(violation, replays)
  if (difference !== undefined) return { isExact: false, message: `not exact: ${difference}` }
  rmSync(join(replays[0].folder!, TRACE_FILE))
  const machine = describeMachine(replays[0].run!.environment)
  const message = `exact: 2 of 2 replays gave the same history, byte for byte, on ${machine}`
  return { isExact: true, message, replay: replays[0] }
}

const findDifference = ({ result }: Violation, replays: readonly RunResult[]): string | undefined => {
  const failed = replays.find(({ folder, verdict }) => !folder || listErrorReasons(verdict)[0])
  if (failed !== undefined) return `a replay failed: ${describeResult(failed)}`
  return (
    compareTraces(replays.map(({ folder }) => folder!)) ??
    replays.flatMap((one) => describeDivergence(result.folder!, one) ?? [])[0]
  )
}
