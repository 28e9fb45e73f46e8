/** The references of a visit, and the same run with a longer wait (`checkers/data-types/invariants/visits/`). */
import type { History } from '../../checkers/core/history/history.ts'
import { type AtomicSettings, judgeVisit } from '../../checkers/data-types/invariants/visits/atomic.ts'
import { readLateReads, readView } from '../../checkers/data-types/invariants/visits/orders.ts'
import { CLOCK_SHIFT_S } from '../../checkers/data-types/invariants/visits/patterns.ts'
import { NOT_RUN, type ReferenceResult } from '../../checkers/data-types/invariants/visits/references.ts'
import { type ReferenceRequest, SHIFTED_SEED } from '../../checkers/data-types/invariants/visits/variants.ts'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import { MAX_SEED } from '../../results/contracts/run-parameters.ts'
import { SHIFT_COUNTERS } from '../plugin/test.ts'
import { allowsExtraWait } from '../run/generators/patience.ts'
import { builtIn } from '../run/schedule/built-in.ts'
import { ask, type Experiment, toPlan } from './experiments.ts'

const SLOW_LINKS = builtIn.slowLinks({ links: { of: 'all', with: 'all' }, ms: 5, jitterMs: 2 })
/** A reference must not time out. */
const TIMEOUT_MS = 60_000
const TIME_LIMIT_S = 600

const planReference = ({ quietTimeS: _, ...run }: RunRecord, request: ReferenceRequest): RunRecord => {
  const { calls, pausesS, seedOffset } = request
  const isShifted = seedOffset === SHIFTED_SEED
  const servers = run.members.flatMap(({ name, serves }) => (serves ? name : []))
  let at = isShifted ? pausesS[0]! : 0
  const shift = isShifted ? [{ f: SHIFT_COUNTERS, value: null, thread: 0, at }] : []
  const steps = calls.map(({ node, ...call }, nth) => {
    at += pausesS[nth]!
    return { ...call, thread: Math.max(0, servers.indexOf(node)), at }
  })
  const quiet = [{ at, for: pausesS.at(-1)! }]
  const episodes = isShifted ? [{ at: 0, for: TIME_LIMIT_S, ...SLOW_LINKS }] : []
  const later = new Date(Date.parse(run.startDate!) + 1000 * CLOCK_SHIFT_S).toISOString().replace('.000', '')
  return {
    ...run,
    ...(isShifted && { startDate: later }),
    seed: (run.seed + seedOffset) % (MAX_SEED + 1),
    concurrency: servers.length,
    placement: 'spread',
    timeLimitS: TIME_LIMIT_S,
    operationTimeoutMs: TIMEOUT_MS,
    lenientFaults: true,
    faults: episodes.map(({ fault }) => fault),
    schedule: { start: 'idle', inTurn: true, quiet, episodes, calls: [...shift, ...steps] },
  }
}

/** An executed run. `reasons` says what has gone wrong around it. */
export interface Executed {
  /** Only the runs that explain an idle time have checkers. */
  readonly verdict: VerdictRecord
  readonly history: History
  readonly reasons: readonly Reason[]
}

/** Executes what the checker of visits asks for, until it has a verdict. */
export function* observeReferences(
  run: RunRecord,
  history: History,
  visit: AtomicSettings,
): Experiment<Executed, Observation[]> {
  const used = new Map<string, Observation>()
  const judging = judgeVisit(history, visit)
  for (let next = judging.next(); !next.done;) {
    const request = next.value
    const result = yield* askForReference(run, visit, request)
    used.set(JSON.stringify(request), { kind: 'reference', request, result })
    next = judging.next(result)
  }
  return [...used.values()]
}

function* askForReference(
  run: RunRecord,
  visit: AtomicSettings,
  request: ReferenceRequest,
): Experiment<Executed, ReferenceResult> {
  const isOwn = request.watch === 'own-run'
  if (isOwn && !allowsExtraWait(run)) return NOT_RUN
  const planned = isOwn ? run : planReference(run, request)
  const { userSystem, variables, seed, startDate, nodes, options, image } = run
  return yield* ask({
    run: request.watch ? withExtraWait(planned) : planned,
    purpose: `the same calls ${request.watch ? 'and waiting longer' : 'one at a time, without faults'}`,
    // Runs with other faults share their references.
    key: [request, isOwn ? toPlan(run) : [userSystem, variables, seed, startDate, nodes, options, image]],
    read: (executed: Executed) => readResult(executed, visit, request),
  })
}

const withExtraWait = (run: RunRecord): RunRecord => ({ ...run, schedule: { ...run.schedule, extraWait: 'always' } })

const readResult = (
  { history, reasons }: Executed,
  visit: AtomicSettings,
  { watch }: ReferenceRequest,
): ReferenceResult => {
  const view = readView(history, visit)
  if (watch && view && reasons.length === 0) return { answers: [], reads: {}, ...readLateReads(history, visit) }
  return reasons[0]?.message ?? (view && Object.keys(view.reads).length > 0 ? view : 'its reads got no answer')
}
