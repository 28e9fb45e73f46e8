/**
 * Computes which operations may depend on which (`Model.explains`): a read of 1 depends on a write of 1. It works on
 * classes of identical operations. If the model reports observed and installed values, an index by value avoids
 * comparing all pairs.
 */
import { appendTo } from '../../core/maps.ts'
import type { Model, Primitive } from '../../core/model.ts'
import type { OperationClasses } from '../../shared/part.ts'

const NO_CLASSES: readonly number[] = []

export class OperationDependencies<S, O> {
  private readonly found = new Map<number, readonly number[]>()
  private readonly all: readonly number[]
  private readonly byObserved = new Map<Primitive, number[]>()
  /** The classes of read-only operations that observe no particular value. They may depend on any write. */
  private readonly unspecific: number[] = []

  constructor(
    private readonly classes: OperationClasses<O>,
    private readonly model: Model<S, O>,
  ) {
    this.all = Array.from(classes.ops.keys())
    if (model.observed !== undefined) this.index()
  }

  /** Returns the operation classes that may depend on the class `cause`. Causes may share one list. */
  of(cause: number): readonly number[] {
    const known = this.found.get(cause)
    if (known !== undefined) return known
    const { classes, model } = this
    const op = classes.ops[cause]!
    if (classes.pure[cause] === 1) return NO_CLASSES
    if (model.explains === undefined) return this.all
    const effects = this.candidates(op).filter((effect) => model.explains!(op, classes.ops[effect]!))
    this.found.set(cause, effects)
    return effects
  }

  private candidates(cause: O): readonly number[] {
    const installed = this.model.installed?.(cause)
    if (installed === undefined) return this.all
    return [...(this.byObserved.get(installed.value) ?? []), ...this.unspecific]
  }

  private index(): void {
    for (const cls of this.all) {
      const seen = this.model.observed?.(this.classes.ops[cls]!)
      if (seen === undefined) {
        if (this.classes.pure[cls] === 1) this.unspecific.push(cls)
        continue
      }
      appendTo(this.byObserved, seen.value, cls)
    }
  }
}
