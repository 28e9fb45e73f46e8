import { expect, test } from 'vitest'
import type { RecordedOperation } from '../../plugin/recording.ts'
import { listVisitSets } from '../policy/visit.ts'
import { withTwins } from './twins.ts'

const step = { at: 0, endS: 0, thread: 0, value: null, outcome: 'ok', choices: { id: 1 } } as const
const describeCall = ({ f, value, choices }: RecordedOperation): string =>
  choices ? f : `${f} ${JSON.stringify(value)}`

test('only a step with an idempotency key meets two twins, in its race and as its retry', () => {
  const steps = [
    { ...step, f: 'login' },
    { ...step, f: 'order', hasIdempotencyKey: true },
  ] as const
  const sets = listVisitSets(steps).flatMap(withTwins)
  const others = sets.map(({ call, rivals, after }) => [
    call.f,
    [...rivals.map((one) => one.call), ...after].map(describeCall),
  ])
  expect(others).toEqual([
    ['login', ['login', 'order']],
    ['login', ['login']],
    ['order', ['login', 'order {"key":"new"}', 'order {"key":"same"}']],
    ['order', ['order {"key":"new"}']],
    ['order', ['order {"key":"same"}']],
  ])
})
