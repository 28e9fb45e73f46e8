/** Whenever a limit stops a check, the verdict is either correct or unknown, and a violation already found is kept. */
import { expect, test } from 'vitest'
import { type Checker, type Limits, unlimited } from '../../checkers/core/checker.ts'
import { History } from '../../checkers/core/history/history.ts'
import casRegister from '../../checkers/models/cas-register.ts'
import stack from '../../checkers/models/stack.ts'
import { readOperations } from '../../checkers/shared/part.ts'
import { explainViolation } from '../../checkers/strong-consistency/linearizable/explain-violation.ts'
import { linearizable } from '../../checkers/strong-consistency/linearizable/index.ts'
import { boundedStaleness } from '../../checkers/weak-consistency/bounded-staleness/index.ts'
import causalMemory from '../../checkers/weak-consistency/causal-memory.ts'
import monotonicWrites from '../../checkers/weak-consistency/monotonic-writes.ts'
import pram from '../../checkers/weak-consistency/pram.ts'
import { loadPlugIns } from '../base/catalog.ts'
import { DEFAULT_CHECK_LIMITS, startLimits } from './limits.ts'
import { judgeHistory } from './record.ts'

/** Operations one after another, each as "process f key value". */
const serial = (operations: readonly string[]): History =>
  History.from(
    operations.flatMap((text) => {
      const [process, f, key, value] = text.split(' ')
      const call = { process: Number(process), f: f!, key: key!, value: JSON.parse(value!) }
      return [
        { ...call, type: 'invoke' as const },
        { ...call, type: 'ok' as const },
      ]
    }),
  )

const endingAfter = (polls: number): Limits => {
  let left = polls
  return { exceeded: () => (left-- > 0 ? undefined : 'out of time') }
}

const countPolls = (check: Checker, history: History): number => {
  let polls = 0
  check(history, { exceeded: () => void polls++ })
  return polls
}

/** Process 1 observes two writes in both orders. */
const flipFlop = ['0 write x 1', '2 write x 2', '1 read x 1', '1 read x 2', '1 read x 1']
const goingBack = ['0 write x 1', '0 write x 2', '1 read x 2', '1 read x 1']
const harmless = (first: string, second: string): string[] =>
  Array.from({ length: 30 }, (_, nth) => [first, second].map((f) => `${nth + 9} ${f} k${nth} 1`)).flat()

test('no checker reports a violation as valid when it runs out of time', async () => {
  let violated = 0
  for (const [name, { check }] of await loadPlugIns('checkers'))
    for (const history of [flipFlop, goingBack].map(serial)) {
      if (check(history, unlimited).valid !== false) continue
      violated++
      for (let polls = countPolls(check, history); polls >= 0; polls--)
        expect(check(history, endingAfter(polls)).valid, `${name} after ${polls}`).not.toBe(true)
    }
  expect(violated).toBeGreaterThan(12)
})

test.each([
  ['linearizable', linearizable(stack), ['0 push x 1', '0 push x 2', '0 pop x 1'], harmless('push', 'pop')],
  ['pram', pram.check, goingBack, harmless('write', 'read')],
  ['causal-memory', causalMemory.check, flipFlop, harmless('write', 'read')],
  ['monotonic-writes', monotonicWrites.check, goingBack, harmless('write', 'read')],
  ['bounded-staleness', boundedStaleness({ versions: 1 }), goingBack, harmless('write', 'read')],
])('%s still reports a violation if it times out on the remaining keys and sessions', (_, check, wrong, rest) => {
  const needed = (history: History): number => {
    let polls = 0
    while (polls < 1000 && check(history, endingAfter(polls)).valid !== false) polls++
    return polls
  }
  expect(needed(serial([...wrong, ...rest]))).toBeLessThan(needed(serial(wrong)) + 5)
})

test('a proof that was not minimized is described without a long search', () => {
  const pairs = Array.from({ length: 3000 }, (_, nth) => [`0 write x ${nth}`, `0 read x ${nth}`])
  const history = serial(['0 read x -1', ...pairs.flat()])
  const { whole } = readOperations(history, casRegister)
  expect(explainViolation(history, whole, casRegister).type).toBe('nonlinearizable')
})

test('a violation is reported before the next checker starts', () => {
  const handed: unknown[] = []
  const terminated: Checker = () => {
    throw new Error('terminated')
  }
  const checkers = { first: linearizable(casRegister), terminated }
  const judge = () =>
    judgeHistory('h', serial(goingBack), checkers, startLimits(DEFAULT_CHECK_LIMITS), ({ outcome }) =>
      handed.push(outcome),
    )
  expect(judge).toThrow('terminated')
  expect(handed).toEqual(['violation'])
})
