/**
 * A history in the form that sequential consistency needs: each process's operations in program order, on independent
 * objects. Real time only affects which operation the search tries first.
 */
import type { History, Key } from '../../core/history/history.ts'
import { appendTo, internKey } from '../../core/maps.ts'
import { getObjectModel, type Model } from '../../core/model.ts'
import { classifyOperations, type OperationClasses, readOperations } from '../../shared/part.ts'
import { OperationDependencies } from '../linearizable/effects.ts'
import { InternedModel } from '../linearizable/machine.ts'

/** The operations of a history that matter to the model, numbered in invocation order and grouped by process. */
export interface ProcessOrderedHistory<S, O> {
  readonly model: Model<S, O>
  readonly ops: readonly O[]
  readonly start: Int32Array
  /** Position of the completion; NEVER if the outcome is unknown. */
  readonly end: Int32Array
  /** The number of the object that each operation accesses. */
  readonly object: Int32Array
  /** The key of each object. */
  readonly keys: readonly (Key | undefined)[]
  readonly classes: OperationClasses<O>
  readonly machines: readonly InternedModel<S, O>[]
  /** `chain` holds the process number of each operation, and `chains` lists the operations of each process. */
  readonly chain: Int32Array
  readonly chains: readonly (readonly number[])[]
}

/** Parses a history with the model, and groups its operations by process. @throws UnsupportedOperationError */
export const groupByProcess = <S, O>(history: History, model: Model<S, O>): ProcessOrderedHistory<S, O> => {
  const { whole, group, keys } = readOperations(history, model)
  const { ops, start, end } = whole
  const classes = classifyOperations(whole, model)
  const numbers = new Map<number, number>()
  const chains: number[][] = []
  const chain = start.map((position, op) => {
    const number = internKey(numbers, history.columns.process[position]!)
    if (number === chains.length) chains.push([])
    chains[number]!.push(op)
    return number
  })
  // All objects share one interned model, unless their initial states differ.
  const shared = new InternedModel(model, classes.ops)
  const machines = keys.map((key) =>
    model.ofKey === undefined ? shared : new InternedModel(getObjectModel(model, key), classes.ops),
  )
  return { model, ops, start, end, object: group, keys, classes, machines, chain, chains }
}

/** Finds the operations that may depend on dropped operations, so that minimization can drop them too. */
export class DependentOperations<S, O> {
  private readonly effects: OperationDependencies<S, O>
  private readonly byClass = new Map<number, number[]>()

  constructor(private readonly program: ProcessOrderedHistory<S, O>) {
    this.effects = new OperationDependencies(program.classes, program.model)
    program.classes.of.forEach((cls, op) => {
      appendTo(this.byClass, cls, op)
    })
  }

  /**
   * Removes `dropped` from `kept`, along with all operations that may depend on them. An operation cannot depend on an
   * operation on another object, or on a later operation of its own process.
   */
  without(kept: readonly number[], dropped: readonly number[]): number[] {
    const { classes, object, chain } = this.program
    const gone = new Set(dropped)
    const left = new Set(kept)
    for (const cause of gone)
      for (const cls of this.effects.of(classes.of[cause]!))
        for (const effect of this.byClass.get(cls)!) {
          if (!left.has(effect) || object[effect] !== object[cause]) continue
          if (chain[effect] !== chain[cause] || effect > cause) gone.add(effect)
        }
    return kept.filter((op) => !gone.has(op))
  }
}
