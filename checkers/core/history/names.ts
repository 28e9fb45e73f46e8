/** A column of a history that holds an optional name for each event. It takes no memory if no event has a name. */
import { internKey } from '../maps.ts'
import { growArray } from './typed-arrays.ts'

export class NameColumn {
  constructor(
    /** For each event, 1 plus the index of its name in `names`, or 0. Events beyond the end have no name. */
    private readonly codes: Int32Array,
    readonly names: readonly string[],
  ) {}

  at(position: number): string | undefined {
    const code = this.codes[position] ?? 0
    return code === 0 ? undefined : this.names[code - 1]
  }

  /** The column of the events at these positions. It shares `names` with this one. */
  pick(positions: Int32Array): NameColumn {
    if (this.names.length === 0) return this
    const codes = new Int32Array(positions.length)
    for (let place = 0; place < codes.length; place++) codes[place] = this.codes[positions[place]!] ?? 0
    return new NameColumn(codes, this.names)
  }
}

const EMPTY = new Int32Array(0)

export class NameColumnBuilder {
  private codes = EMPTY
  private readonly ids = new Map<string, number>()

  /** Sets the name of an event, in amortised O(1). */
  set(position: number, name: string | undefined): void {
    if (name === undefined) return
    if (position >= this.codes.length) this.codes = growArray(this.codes, Int32Array, position + 32)
    this.codes[position] = internKey(this.ids, name) + 1
  }

  build(length: number): NameColumn {
    return new NameColumn(this.codes.subarray(0, length), [...this.ids.keys()])
  }
}
