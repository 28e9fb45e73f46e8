/** Finds the run that is nearest to a finding and has no violation. Reports show where the two part. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import { VACUOUS } from '../../results/report/findings.ts'
import { MESSAGE_LOG, OMITTED_EPISODE } from '../../results/report/message-lines.ts'
import { files } from '../../results/store.ts'
import { formatMessageLine } from '../backends/shared/message-log.ts'
import { ask, type Experiment } from './experiments.ts'

interface Neighbour {
  /** The episode that it lacks. */
  readonly omitted?: number
  readonly run: RunRecord
}

/** Each neighbour starts a cluster. */
const MAX_TRIES = 2
/** A call of a healthy system ends within this time, s. */
const CALL_GAP_S = 0.2

/** A quiet window takes the place of a last fault. Otherwise the final reads would begin before the fault has acted. */
const withoutFault = (run: RunRecord, omitted: number): Neighbour => {
  const { quiet = [] } = run.schedule
  const episodes = run.schedule.episodes.toSpliced(omitted, 1)
  const { at: fromS, for: length } = run.schedule.episodes[omitted]!
  const at = Math.max(fromS ?? Infinity, ...episodes.map((other) => (other.at ?? Infinity) + other.for))
  const leftS = (fromS ?? 0) + length - at
  const schedule = { ...run.schedule, episodes, ...(leftS > 0 && { quiet: [...quiet, { at, for: leftS }] }) }
  return { omitted, run: { ...run, schedule } }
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
  return [{ run: { ...run, timeLimitS, schedule } }]
}

/** The last fault goes first, because that run shares most with the finding. */
const listNeighbours = (run: RunRecord): readonly Neighbour[] => [
  ...run.schedule.episodes.map((_, nth) => withoutFault(run, nth)).toReversed(),
  ...withoutOverlap(run),
]

interface Stored {
  readonly verdict: VerdictRecord
  readonly folder?: string
}

/** Undefined unless the run has passed. Its `messages` are absent if the backend logs none. */
const readPassing = ({ verdict, folder }: Stored): { readonly messages?: string } | undefined => {
  // So small a run often tests too little to be valid. It is enough that its checkers have ended without an anomaly.
  if (verdict.valid === false || !verdict.reasons.every(({ code }) => VACUOUS.includes(code))) return undefined
  const log = folder && join(folder, files.logs, MESSAGE_LOG)
  return log && existsSync(log) ? { messages: readFileSync(log, 'utf8') } : {}
}

/** Returns the text of `PASSING_LOG`, or undefined if no neighbour of the run passes. */
export function* findPassingLog(
  finding: RunRecord,
  isPossible: (run: RunRecord) => boolean,
): Experiment<Stored, string | undefined> {
  const neighbours = listNeighbours(finding).filter(({ run }) => isPossible(run))
  for (const { omitted, run } of neighbours.slice(0, MAX_TRIES)) {
    const passing = yield* ask({ run, purpose: 'a similar run that may pass', read: readPassing })
    if (passing === undefined) continue
    const note = omitted === undefined ? '' : formatMessageLine(0, `schism : ${OMITTED_EPISODE} ${omitted}`)
    return passing.messages === undefined ? undefined : note + passing.messages
  }
  return undefined
}
