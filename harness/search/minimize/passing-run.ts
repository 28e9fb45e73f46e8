/** Finds the run that is nearest to a finding and has no violation. Reports show where the two part. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { VACUOUS } from '../../../results/report/findings.ts'
import { MESSAGE_LOG } from '../../../results/report/message-lines.ts'
import type { RunRecord } from '../../../results/run.ts'
import { files } from '../../../results/store.ts'
import { formatMessageLine } from '../../backends/shared/message-log.ts'
import type { Executor } from '../../executor/executor.ts'

interface Neighbour {
  /** Completes "the same run shows no violation …". */
  readonly change: string
  readonly run: RunRecord
}

/** Each neighbour starts a cluster. */
const MAX_TRIES = 2
/** A call of a healthy system ends within this time, s. */
const CALL_GAP_S = 0.2

const withoutFault = (run: RunRecord, nth: number): Neighbour => {
  const { episodes } = run.schedule
  return {
    change: `without the fault ${episodes[nth]!.fault}${episodes.length > 1 ? ` #${nth + 1}` : ''}`,
    run: { ...run, schedule: { ...run.schedule, episodes: episodes.toSpliced(nth, 1) } },
  }
}

const withoutOverlap = (run: RunRecord): readonly Neighbour[] => {
  const { calls = [] } = run.schedule
  let freeAt = 0
  const spaced = calls.map((call) => {
    const at = Math.max(call.at, freeAt)
    freeAt = at + CALL_GAP_S
    return { ...call, at }
  })
  if (spaced.every(({ at }, nth) => at === calls[nth]!.at)) return []
  const timeLimitS = Math.max(run.timeLimitS, Math.ceil(freeAt))
  const schedule = { ...run.schedule, calls: spaced }
  return [{ change: 'if its calls do not overlap', run: { ...run, timeLimitS, schedule } }]
}

/** The last fault goes first, because that run shares most with the finding. */
const listNeighbours = (run: RunRecord): readonly Neighbour[] => [
  ...run.schedule.episodes.map((_, nth) => withoutFault(run, nth)).toReversed(),
  ...withoutOverlap(run),
]

/** Returns the text of `PASSING_LOG`, or undefined if no neighbour of the run passes. */
export const findPassingLog = async (
  finding: RunRecord,
  runner: Pick<Executor, 'run'> & { isPossible(run: RunRecord): boolean },
  signal: AbortSignal,
): Promise<string | undefined> => {
  const neighbours = listNeighbours(finding).filter(({ run }) => runner.isPossible(run))
  for (const { change, run } of neighbours.slice(0, MAX_TRIES)) {
    const { verdict, folder } = await runner.run({ spec: run, keep: 'always' }, signal)
    const log = join(folder ?? '', files.logs, MESSAGE_LOG)
    // So small a run often tests too little to be valid. It is enough that its checkers have ended without an anomaly.
    const isJudged = verdict.reasons.every(({ code }) => VACUOUS.includes(code))
    if (verdict.valid === false || !isJudged) continue
    if (folder === undefined || !existsSync(log)) return undefined
    const note = formatMessageLine(0, `schism : note the same run shows no violation ${change}`)
    return note + readFileSync(log, 'utf8')
  }
  return undefined
}
