/** The invariant of a visit, and the parts of a plan in which a visit differs from other tests. */
import type { Key } from '../../../../checkers/core/history/history.ts'
import { quoteValue } from '../../../../checkers/data-types/invariants/calls.ts'
import {
  BACKGROUND_WORK,
  createAtomicChecker,
  type VisitAllowance,
} from '../../../../checkers/data-types/invariants/visits/atomic.ts'
import { visitRules } from '../../../../checkers/rules/visits.ts'
import { milliseconds } from '../../../base/clock.ts'
import { UsageError } from '../../../base/errors.ts'
import type { Generator } from '../../../plugin/generator.ts'
import type { Plan } from '../../../plugin/workload.ts'
import { later, once, sequence } from '../../../run/generators/index.ts'
import { chooseLatePauseNs } from '../../../run/generators/patience.ts'
import { formatSettle, listQueries, type Waits } from '../final-queries.ts'
import type { Invariant, TestWithActions } from '../types.ts'

export interface AtomicOptions {
  /** Fields that do not count: a name such as `views`, or the end of a path such as `teams.owner.seen`. */
  readonly ignore?: readonly string[]
  /**
   * The rules that the application does not promise, such as `partial-effect`. With `background-work`, a step that
   * overtakes a job may have another result than one that waits.
   */
  readonly allow?: readonly VisitAllowance[]
}

/**
 * The steps of the test's `visit` act one at a time, and fully or not at all. schism lets each step meet itself, the
 * other steps and each fault. The answers and the final `reads` must then equal those of the same calls, made one after
 * the other without faults. It learns from such runs which values vary. It needs virtual time.
 * @throws UsageError for an unknown option or rule
 * @example
 * ```ts
 * import { atomic, defineTest } from 'schism/test'
 *
 * export default defineTest({
 *   compose: 'compose.yaml',
 *   visit: {
 *     team: (app) => app.post('/teams', { name: 'red' }),
 *     join: (app, { team }) => app.post(`/teams/${team.id}/members`, { user: 'ada' }),
 *   },
 *   reads: { teams: (app) => app.get('/teams') },
 *   invariants: { 'calls are atomic': atomic({ ignore: ['views'], allow: ['partial-effect'] }) },
 * })
 * ```
 */
export const atomic = ({ ignore = [], allow = [], ...rest }: AtomicOptions = {}): Invariant => {
  const refuse = (expected: string, found: unknown) =>
    new UsageError(`atomic: expected ${expected}, found ${quoteValue(found)}`)
  if (Object.keys(rest).length > 0) throw refuse('the options ignore and allow', Object.keys(rest))
  if (!Array.isArray(ignore) || ignore.some((one) => typeof one !== 'string')) throw refuse('a list of fields', ignore)
  const allowances = [...Object.keys(visitRules), BACKGROUND_WORK]
  if (!Array.isArray(allow) || allow.some((rule) => !allowances.includes(rule)))
    throw refuse(`a list with some of ${allowances.join(', ')}`, allow)
  return {
    actions: [],
    // The client makes the reads of the test in its place.
    query: () => null,
    comparison: { ignore, allow },
    createChecker: ({ name, actions, settleMs }) =>
      createAtomicChecker({ name, steps: actions, ignore, allow, settle: formatSettle(settleMs) }),
  }
}

const GAP_MS = 50

/** Makes the steps in their order, until one does not succeed. */
const generateSteps = (plan: Plan, steps: readonly string[], done = 0, dueAt = 0): Generator => ({
  step({ free, time }) {
    if (done === steps.length) return { kind: 'done' }
    if (!free.includes(0)) return { kind: 'pending', next: this }
    const call = plan.choices!.replay(steps[done]!, { id: done + 1 })!
    return { kind: 'call', call, thread: 0, at: Math.max(time, dueAt), next: this }
  },
  update({ time }, { type }) {
    if (type === 'invoke') return this
    return generateSteps(plan, steps, type === 'ok' ? done + 1 : steps.length, time + milliseconds(GAP_MS))
  },
})

/** Reads in rounds, from now until the extra time of the run or the deadline of the test is over. */
const watchReads = (round: Generator, { settleMs, deadlineMs = Infinity }: Waits, begun?: number): Generator => ({
  step(context) {
    const { time, free, threads, patience } = context
    if (free.length < threads.length) return { kind: 'pending', next: this }
    const waitedNs = time - (begun ?? time)
    const leftNs = Math.min(patience!.extraNs, (deadlineMs - settleMs) * 1e6) - waitedNs
    if (begun !== undefined && leftNs <= 0) return { kind: 'done' }
    const pauseNs = Math.min(leftNs, chooseLatePauseNs(waitedNs + milliseconds(settleMs)))
    const rest = watchReads(round, { settleMs, deadlineMs }, begun ?? time)
    return sequence(begun === undefined ? round : later(pauseNs, round), rest).step(context)
  },
  update() {
    return this
  },
})

export const planVisit = (plan: Plan, test: TestWithActions, waits: Waits, servers: readonly string[]): Plan => {
  const steps = Object.keys(test.actions)
  const [name, { comparison }] = Object.entries(test.invariants!).find(([, one]) => one.comparison)!
  const reads = listQueries(test, [], servers).filter(({ invariant }) => invariant.comparison)
  const round = sequence(...reads.map(({ call }) => once(call)))
  const chooseFinal = (keys: readonly Key[]): Generator => ({
    step(context) {
      const usual = typeof plan.final === 'function' ? plan.final(keys) : plan.final!
      return (context.patience?.isForced ? watchReads(round, waits) : usual).step(context)
    },
    update() {
      return this
    },
  })
  return {
    ...plan,
    visit: { name, steps, ...comparison! },
    generator: generateSteps(plan, steps),
    checkpoint: () => ({ calls: round }),
    // A read may count its visitors, so each run makes it equally often: once, when late effects have had their time.
    final: (keys) => later(milliseconds(waits.settleMs), chooseFinal(keys)),
    slowReads: new Set([...plan.slowReads!, name]),
    endsWithFinalCalls: true,
  }
}
