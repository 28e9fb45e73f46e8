/**
 * Checks that sagas end atomically: "either all the transactions in a saga are successfully completed or compensating
 * transactions are run to amend a partial execution" (Garcia-Molina and Salem, "Sagas", 1987). Each key is one saga. A
 * read asks the coordinator for the state, and afterwards each service how often it has done and undone its step.
 *
 * - `incomplete`: the saga is completed, but a step is not done, is undone, or had to be refused.
 * - `uncompensated`: the saga is compensated, but a step is still done; or a step is done, and the coordinator has no
 *   such saga.
 * - `duplicated`: a step was done twice, or undone more often than done.
 * - `changed-outcome`: one read found the saga completed, and another one compensated.
 * - `lost`, `phantom`, `unfinished`: as in job-output.ts.
 *
 * O(reads × steps).
 */

import type { Checker, CheckerPlugin } from '../core/checker.ts'
import type { Key } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { sagaRules } from '../rules/work.ts'
import { defineOptions } from '../shared/checker-options.ts'
import { checkWorkLifecycle, graceOption } from '../shared/lifetime.ts'
import { defineRuleChecker, GRACE_MS, type KeyOperation, type RuleContext } from '../shared/rules.ts'

const states = ['unknown', 'running', 'completed', 'compensated'] as const

export interface SagaStatus {
  readonly state: (typeof states)[number]
  readonly steps: readonly (readonly [done: number, undone: number])[]
}

export type SagaCall =
  /** `refusedAt` is the index of a step that its service will reject. The saga must then be compensated. */
  | {
      readonly f: 'start'
      readonly key?: Key
      readonly value: { readonly refusedAt: number | null }
    }
  | { readonly f: 'read'; readonly key?: Key; readonly value: SagaStatus | null }

const isStatus = ({ state, steps }: SagaStatus): boolean =>
  states.includes(state) && Array.isArray(steps) && steps.every(Array.isArray)

/** Whether any step of the saga has been done and not compensated. */
export const hasUncompensatedStep = ({ steps }: SagaStatus): boolean => steps.some(([done, undone]) => done > undone)

/**
 * The verdict is unknown if no saga completes and at least this many are compensated needlessly. Compensating every
 * saga is legal, but such a run tests nothing.
 */
const MAX_NEEDLESS_COMPENSATIONS = 20

export const createSagaOutcomeChecker = (graceMs: number): Checker =>
  withRules(sagaRules, (history, limits) => {
    const verdict = checkSagas(graceMs)(history, limits)
    const { completed = 0, givenUp = 0 } = verdict.stats ?? {}
    if (verdict.valid !== true || completed !== 0 || Number(givenUp) < MAX_NEEDLESS_COMPENSATIONS) return verdict
    const reason = `no saga completed; ${givenUp} were compensated although no service had to refuse`
    return { ...verdict, valid: 'unknown', reason, code: 'vacuous' }
  })

const checkSagas = (graceMs: number): Checker =>
  defineRuleChecker<SagaCall>(
    'saga-outcome',
    { start: ['any value', () => true], read: ['{state, steps: [[done, undone], …]}', isStatus] },
    (saga) => {
      const { reads, updates, report, name, isOverdue, count } = saga
      for (const read of reads) checkSteps(saga, read)
      const [completed, compensated] = states.slice(2).map((state) => reads.find(({ value }) => value.state === state))
      count('completed', completed !== undefined)
      count('compensated', compensated !== undefined)
      count('ended', (completed ?? compensated) !== undefined)
      if (compensated)
        count(
          'givenUp',
          updates.every(({ value }) => value.refusedAt === null),
        )
      if (completed && compensated)
        report(
          'changed-outcome',
          `${name(completed)} found the saga completed, and ${name(compensated)} compensated`,
          completed,
          compensated,
        )
      const [first, last] = [reads.find(({ value }) => hasUncompensatedStep(value)), reads.at(-1)]
      const isOrphan = last?.value.state === 'unknown' && hasUncompensatedStep(last.value)
      if (isOrphan && isOverdue(first!, last, graceMs))
        report(
          'uncompensated',
          `${name(last)} still found a step done, and the coordinator has no such saga`,
          ...updates,
          first,
          last,
        )
      return checkWorkLifecycle(saga, 'saga', graceMs) ?? (isOrphan ? 'no read shows how the saga ended' : undefined)
    },
  )

const checkSteps = ({ updates, report, name, meter }: RuleContext<SagaCall>, read: KeyOperation<SagaStatus>): void => {
  const { state, steps } = read.value
  for (const [nth, [done, undone]] of steps.entries()) {
    meter.step()
    const reportStep = (type: string): void =>
      report(
        type,
        `${name(read)} found the saga ${state}, and step ${nth} done ${done}× and undone ${undone}×`,
        ...updates,
        read,
      )
    if (done > 1 || undone > done) reportStep('duplicated')
    else if (state === 'completed' && (done === undone || updates.some(({ value }) => value.refusedAt === nth)))
      reportStep('incomplete')
    else if (state === 'compensated' && done > undone) reportStep('uncompensated')
  }
}

export default {
  summary: 'every saga ends with all its steps done, or with all of them compensated',
  check: createSagaOutcomeChecker(GRACE_MS),
  configurable: defineOptions(graceOption, (given) => createSagaOutcomeChecker(given.settle)),
} satisfies CheckerPlugin
