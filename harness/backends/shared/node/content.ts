/** The in-memory contents of a program's disk, and the writes that change them. */

export type DiskWrite =
  | { readonly kind: 'put'; readonly name: string; readonly value: unknown }
  | { readonly kind: 'append'; readonly name: string; readonly value: unknown }
  | { readonly kind: 'truncate'; readonly name: string; readonly length: number }

export class DiskContent {
  readonly values = new Map<string, unknown>()
  readonly logs = new Map<string, unknown[]>()

  apply(write: DiskWrite): void {
    if (write.kind === 'put') this.values.set(write.name, write.value)
    else if (write.kind === 'append') this.log(write.name).push(write.value)
    else this.log(write.name).length = Math.min(write.length, this.log(write.name).length)
  }

  log(name: string): unknown[] {
    return this.logs.getOrInsert(name, [])
  }

  copy(): DiskContent {
    const copy = new DiskContent()
    for (const write of this.writes()) copy.apply(write)
    return copy
  }

  /** The fewest writes that create this content. */
  *writes(): Generator<DiskWrite> {
    for (const [name, value] of this.values) yield { kind: 'put', name, value }
    for (const [name, records] of this.logs) for (const value of records) yield { kind: 'append', name, value }
  }

  get isEmpty(): boolean {
    return this.values.size === 0 && [...this.logs.values()].every(({ length }) => length === 0)
  }
}
