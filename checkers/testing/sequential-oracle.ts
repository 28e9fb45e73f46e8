/** A brute-force test oracle for sequential consistency (Lamport 1979). */
import type { History, Key } from '../core/history/history.ts'
import { getObjectModel, type Model } from '../core/model.ts'
import { toModelOperation } from './histories.ts'

interface Op<O> {
  readonly op: O
  readonly object: unknown
  readonly optional: boolean
}

/**
 * Whether the model accepts some interleaving of the processes' operations. An indeterminate operation is the last of
 * its process, and may be left out.
 *
 * Example: process 0 writes x and reads y, while process 1 writes y and reads x. Every interleaving starts with a
 * write, so the two reads cannot both return the initial value. The search is exponential, and is practical up to about
 * 10 operations.
 */
export const bruteForceSequential = <S, O>(history: History, model: Model<S, O>): boolean => {
  const processes = new Map<unknown, Op<O>[]>()
  for (const operation of history.operations()) {
    const op = toModelOperation(model, operation)
    if (op === undefined) continue
    const { process, key } = operation.invoke
    const object = model.partition?.(op, key)
    const program = processes.get(process) ?? []
    processes.set(process, [...program, { op, object, optional: operation.outcome === 'info' }])
  }
  return hasLegalInterleaving(new Map(), [...processes.values()], model)
}

const hasLegalInterleaving = <S, O>(
  states: ReadonlyMap<unknown, S>,
  processes: readonly (readonly Op<O>[])[],
  model: Model<S, O>,
): boolean => {
  if (processes.every((program) => program.every(({ optional }) => optional))) return true
  return processes.some((program, number) => {
    const [next, ...rest] = program
    if (next === undefined) return false
    const object = getObjectModel(model, next.object as Key | undefined)
    const state = states.has(next.object) ? states.get(next.object)! : object.init
    const after = object.step(state as S, next.op)
    if (after === undefined) return false
    const others = processes.with(number, rest)
    return hasLegalInterleaving(new Map(states).set(next.object, after), others, model)
  })
}
