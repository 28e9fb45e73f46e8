import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { parseHistoryLines } from '../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { listAnomalyTypes } from '../../testing/verdicts.ts'
import { createSetChecker } from './index.ts'
import { type OrderRule, orderRules } from './order.ts'

const add = (process: number, element: number) => [`${process} invoke add ${element}`, `${process} ok add ${element}`]
const read = (process: number, ...elements: number[]) => [
  `${process} invoke read`,
  `${process} ok read ${JSON.stringify(elements)}`,
]

const examples: Readonly<Record<OrderRule, readonly (readonly string[])[]>> = {
  'read-your-writes': [add(0, 1), read(0), add(0, 2)],
  'monotonic-reads': [add(0, 1), read(1, 1), read(1), add(2, 2)],
  'monotonic-writes': [add(0, 1), add(0, 2), read(1, 2)],
  'writes-follow-reads': [add(0, 1), read(1, 1), add(1, 2), read(2, 2)],
  'long-fork': [add(0, 1), add(1, 2), read(2, 1), read(3, 2)],
  'causal-reverse': [add(0, 1), add(1, 2), read(2, 2)],
}

test.each(orderRules)('%s is a violation only if that rule is enabled', (rule) => {
  const history = parseHistoryLines(...examples[rule].flat(), ...[0, 1, 2, 3].flatMap((one) => read(one, 1, 2)))
  expect(listAnomalyTypes(createSetChecker({ order: [rule] })(history, unlimited))).toEqual([rule])
  expect(createSetChecker({})(history, unlimited).valid).toBe(true)
})

/** An add of `element`, or a read of the elements in `mask`. */
interface Step {
  readonly process: number
  readonly element?: number
  readonly mask?: number
}

/**
 * The oracle for sequential consistency: whether the steps have an interleaving in which every read returns the current
 * set.
 */
const isSequential = (steps: readonly Step[], state = 0): boolean =>
  steps.length === 0 ||
  steps.some((step, at) => {
    if (steps.findIndex(({ process }) => process === step.process) !== at) return false
    if (step.mask !== undefined && step.mask !== state) return false
    const added = step.element === undefined ? 0 : 1 << step.element
    return isSequential(steps.toSpliced(at, 1), state | added)
  })

const PROCESSES = [0, 1, 2]

test('the session guarantees plus the long-fork rule are equivalent to sequential consistency', async () => {
  const check = createSetChecker({ order: orderRules.filter((rule) => rule !== 'causal-reverse') })
  const randomStep = fc.record({
    process: fc.constantFrom(...PROCESSES),
    isAdd: fc.boolean(),
    mask: fc.nat(255),
  })
  const outcomes = new Set<boolean>()
  await assertWithCoverage(
    fc.property(fc.array(randomStep, { minLength: 3, maxLength: 8 }), (randomSteps) => {
      let adds = 0
      const steps = randomSteps.map(
        ({ process, isAdd, mask }): Step =>
          isAdd ? { process, element: adds++ } : { process, mask: mask % (1 << adds) },
      )
      steps.push(...PROCESSES.map((process) => ({ process, mask: (1 << adds) - 1 })))
      const events = steps.flatMap(({ process, element, mask }): EventInput[] => {
        const f = mask === undefined ? 'add' : 'read'
        const value = element ?? [...Array(adds).keys()].filter((one) => mask! & (1 << one))
        return [
          { process, type: 'invoke', f, value: element ?? null },
          { process, type: 'ok', f, value },
        ]
      })
      outcomes.add(isSequential(steps))
      expect(check(History.from(events), unlimited).valid).toBe(isSequential(steps))
    }),
    { numRuns: propertyRuns(400) },
    () => expect(outcomes.size).toBe(2),
  )
})

test.each(['read-your-writes', 'monotonic-reads'] as const)(
  'without final reads, %s is judged by its definition',
  async (rule) => {
    const check = createSetChecker({ order: [rule], ignoresLoss: true })
    const randomStep = fc.record({ process: fc.nat(1), isAdd: fc.boolean(), mask: fc.nat(255) })
    await fc.assert(
      fc.property(fc.array(randomStep, { minLength: 3, maxLength: 8 }), (steps) => {
        const known: number[][] = [[], []]
        const lines: string[] = []
        let [adds, isBroken] = [0, false]
        for (const { process, isAdd, mask } of steps) {
          const elements = isAdd ? [adds++] : [...Array(adds).keys()].filter((one) => mask & (1 << one))
          lines.push(...(isAdd ? add(process, elements[0]!) : read(process, ...elements)))
          isBroken ||= !isAdd && known[process]!.some((one) => !elements.includes(one))
          if (isAdd === (rule === 'read-your-writes')) known[process]!.push(...elements)
        }
        expect(check(parseHistoryLines(...lines), unlimited).valid === false).toBe(isBroken)
      }),
      { numRuns: propertyRuns(200) },
    )
  },
)
