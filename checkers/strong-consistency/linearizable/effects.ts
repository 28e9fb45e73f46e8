/**
 * Computes which operation classes each class may explain (`Model.explains`): a write of 1 explains a read of 1. If the
 * model reports observed and installed values, an index by value avoids comparing all pairs of classes.
 */
import { appendTo } from '../../core/maps.ts'
import type { Model, Primitive } from '../../core/model.ts'
import type { OperationClasses } from '../../shared/part.ts'

export class Effects<S, O> {
  private readonly found = new Map<number, readonly number[]>()
  private readonly all: readonly number[]
  private readonly byObserved = new Map<Primitive, number[]>()
  /** Pure classes that observe no particular value, so any write may explain them. */
  private readonly loose: number[] = []

  constructor(
    private readonly classes: OperationClasses<O>,
    private readonly model: Model<S, O>,
  ) {
    this.all = Array.from(classes.ops.keys())
    if (model.observed !== undefined) this.index()
  }

  /** The classes that operations of a class may explain. */
  of(cause: number): readonly number[] {
    const known = this.found.get(cause)
    if (known !== undefined) return known
    const { classes, model } = this
    const op = classes.ops[cause]!
    const effects =
      classes.pure[cause] === 1
        ? []
        : this.candidates(op).filter((effect) => model.explains?.(op, classes.ops[effect]!) ?? true)
    this.found.set(cause, effects)
    return effects
  }

  private candidates(cause: O): readonly number[] {
    const installed = this.model.installed?.(cause)
    if (installed === undefined || this.model.explains === undefined) return this.all
    return [...(this.byObserved.get(installed.value) ?? []), ...this.loose]
  }

  private index(): void {
    for (const cls of this.all) {
      const seen = this.model.observed?.(this.classes.ops[cls]!)
      if (seen === undefined) {
        if (this.classes.pure[cls] === 1) this.loose.push(cls)
        continue
      }
      appendTo(this.byObserved, seen.value, cls)
    }
  }
}
