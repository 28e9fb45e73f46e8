/** Small random test histories of registers, in which a read may return any value written to its key. */
import * as fc from 'fast-check'
import { type EventInput, History } from '../core/history/history.ts'

interface Shape {
  readonly operations: number
  /** Whether written values are unique. */
  readonly unique: boolean
  /** How many operations in twenty are indeterminate, on average. */
  readonly indeterminate: number
  /**
   * If true, reads return future writes as freely as past ones, and a failed compare-and-set may omit the value that it
   * found.
   */
  readonly isTimeless?: boolean
}

const f = fc.constantFrom('read', 'read', 'read', 'read', 'write', 'write', 'cas')

export const weakHistories = (shape: Shape): fc.Arbitrary<History> =>
  fc
    .array(fc.record({ session: fc.nat(2), key: fc.nat(2), f, pick: fc.nat(1000), fate: fc.nat(19) }), {
      minLength: 2,
      maxLength: shape.operations,
    })
    .map((steps) => History.from(toEvents(steps, shape)))

interface Step {
  readonly session: number
  readonly key: number
  readonly f: string
  readonly pick: number
  readonly fate: number
}

const toEvents = (steps: readonly Step[], { unique, indeterminate, isTimeless }: Shape): EventInput[] => {
  const pickKey = ({ key }: Step): string => (key === 0 ? 'y' : 'x')
  const newValue = (at: number): number => (unique ? at + 1 : (steps[at]!.pick % 2) + 1)
  const written = (key: string, until: number): (number | null)[] =>
    steps.slice(0, until).flatMap((step, at) => (step.f !== 'read' && pickKey(step) === key ? [newValue(at)] : []))
  const processes = [0, 1, 2]
  return steps.flatMap((step, at): EventInput[] => {
    const key = pickKey(step)
    // A few operations observe a future write, a stale initial value, or a value that was never written.
    const past = written(key, isTimeless || step.pick % 10 === 0 ? steps.length : at)
    const seen = past.length === 0 || step.pick % 7 === 0 ? [null, ...past] : past
    const picked = step.pick >= 995 ? 99 : seen[step.pick % seen.length]!
    // With unique values, a compare-and-set never expects the value that it writes.
    const observed = unique && step.f === 'cas' && picked === newValue(at) ? null : picked
    const process = processes[step.session]!
    const value = step.f === 'read' ? null : step.f === 'write' ? newValue(at) : [observed, newValue(at)]
    const event = { process, key, f: step.f }
    const invoke: EventInput = { ...event, type: 'invoke', value }
    if (step.fate < indeterminate) {
      processes[step.session]! += 3
      return step.fate % 2 === 0 ? [invoke] : [invoke, { ...event, type: 'info', value }]
    }
    if (step.f === 'read') return [invoke, { ...event, type: 'ok', value: observed }]
    const reportsFoundValue = !isTimeless || step.fate === 18
    if (step.f === 'cas' && step.fate >= 18)
      return [invoke, { ...event, type: 'fail', value: reportsFoundValue ? [-1, newValue(at), observed] : value }]
    return [invoke, { ...event, type: 'ok', value }]
  })
}
