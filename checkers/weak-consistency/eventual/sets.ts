/**
 * Eventual consistency for sets, with one cell per element. An element may end up absent if no add of it was
 * acknowledged, or if a remove could have come after every acknowledged add. It may end up present if an add could have
 * come after every acknowledged remove.
 *
 * A remove must cancel every add that finished before it began. If a remove cancels only the adds that its replica had
 * observed, use `strong-eventual` with `or-set` instead.
 */
import { FAIL, type History, NONE, OK } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import { toElements } from '../../shared/format.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { NEVER } from '../../shared/part.ts'
import type { CompletedRead, ReplicaReads } from '../../shared/quiescence.ts'
import type { VersionTable } from '../../shared/registers/versions.ts'
import { readSetHistory } from '../../shared/set-history.ts'
import { CellHistory, type IllegalCellState, UNSETTLED, type UpdateOrder } from './cells.ts'

/** Numbers the two states of an element: 2n for absent and 2n + 1 for present. */
const absent = (cell: number): number => cell * 2
const present = (cell: number): number => cell * 2 + 1
const isPresent = (state: number): boolean => state % 2 === 1

export class SetCells extends CellHistory {
  readonly reads: readonly CompletedRead[]
  private readonly elements: VersionTable
  private readonly held: Int32Array[]
  private readonly cellsByKey: readonly number[][]
  /** Elements with at least one failed add. */
  private readonly failed = new Set<number>()
  /** For each selected replica and each element: how many of the replica's last reads contain the element. */
  private counts: Int32Array[] = []
  private replicas: readonly ReplicaReads[] = []
  /** The size of the set that the selected replicas agree on. */
  private agreed = 0
  private readonly meter: ResourceMeter

  constructor(history: History, quiescentFrom: number, order: UpdateOrder, meter: ResourceMeter) {
    const { elements, updates, reads } = readSetHistory(history, ['add', 'remove'], meter)
    const { size } = elements
    const cells = Array.from({ length: size }, (_, cell) => cell)
    super(history, order, size, size * 2, cells.map(absent))
    this.meter = meter
    this.elements = elements
    this.reads = reads
    this.held = reads.map((read) => read.elements)
    meter.bytes += size * 60
    for (const { element, start } of updates) this.readUpdate(element, start)
    this.noteReads(quiescentFrom)
    this.cellsByKey = Array.from({ length: this.keys }, (): number[] => [])
    for (const cell of cells) this.cellsByKey[elements.key(cell)]!.push(cell)
  }

  cellsOf(key: number): readonly number[] {
    return this.cellsByKey[key]!
  }

  visit(key: number, replicas: readonly ReplicaReads[]): void {
    this.replicas = replicas
    while (this.counts.length < replicas.length) {
      this.counts.push(new Int32Array(this.elements.size))
      this.meter.hold(this.elements.size * 4)
    }
    const cells = this.cellsOf(key)
    replicas.forEach(({ last }, at) => {
      const count = this.counts[at]!
      for (const cell of cells) count[cell] = 0
      for (const read of last)
        for (const cell of this.held[read]!) {
          this.meter.step()
          count[cell]!++
        }
    })
    this.agreed = 0
    for (const cell of cells) if (this.state(cell, 0) === present(cell)) this.agreed++
  }

  state(cell: number, replica: number): number {
    const holding = this.counts[replica]![cell]!
    if (holding === 0) return absent(cell)
    return holding === this.replicas[replica]!.last.length ? present(cell) : UNSETTLED
  }

  protected mayRecur(cell: number): boolean {
    return this.updates[absent(cell)]! > 0
  }

  differs(_: number, read: number): boolean {
    const held = this.held[read]!
    if (held.length !== this.agreed) return true
    return held.some((cell) => this.state(cell, 0) !== present(cell))
  }

  name(cell: number): string {
    const key = this.history.keys[this.elements.key(cell)]
    return `element ${show(this.elements.value(cell))}${key === undefined ? '' : ` of ${key}`}`
  }

  label(cell: number): string | number {
    return toElements([this.elements.value(cell)])[0]!
  }

  describeState(cell: number, state: number): string {
    return `${isPresent(state) ? 'holds' : 'lacks'} ${this.name(cell)}`
  }

  contradiction(cell: number, state: number): IllegalCellState | undefined {
    if (isPresent(state) && this.first[state] === NONE) return undefined
    const { process, partner } = this.history.columns
    const start = this.acked[cell]!
    const [undo, redo] = isPresent(state) ? ['remove', 'add'] : ['add', 'remove']
    const follows = this.first[state] === NONE ? '' : `, after every ${redo} of it was over`
    const why =
      `process ${process[start]}'s ${undo}, begun at ${this.history.moment(start)}` +
      `${follows}, was acknowledged at ${this.history.moment(partner[start]!)}`
    return isPresent(state)
      ? { type: 'resurrected', updates: [this.first[state]!, start], why }
      : { type: 'lost', updates: [start], why }
  }

  private readUpdate(cell: number, start: number): void {
    this.meter.step()
    const { type, partner, f } = this.history.columns
    const completion = partner[start]!
    const outcome = completion === NONE ? NONE : type[completion]!
    const isAdd = this.history.fs[f[start]!] === 'add'
    if (outcome === FAIL) {
      this.attempted++
      if (isAdd) this.failed.add(cell)
      return
    }
    const state = isAdd ? present(cell) : absent(cell)
    const end = outcome === OK ? completion : NEVER
    this.noteUpdate(this.elements.key(cell), cell, state, start, end)
  }

  /** Records phantom and duplicate elements in the reads, and removes the duplicates from `held`. */
  private noteReads(quiescentFrom: number): void {
    const seenBy = new Int32Array(this.elements.size).fill(NONE)
    this.held.forEach((cells, read) => {
      const { end } = this.reads[read]!
      let kept = 0
      for (const cell of cells) {
        this.meter.step()
        if (seenBy[cell] === read) {
          this.duplicates.push({ cell, read })
          continue
        }
        seenBy[cell] = read
        cells[kept++] = cell
        const state = present(cell)
        if (end <= quiescentFrom) this.early[state] = 1
        const first = this.first[state]!
        if (first !== NONE && first <= end) continue
        const never = this.failed.has(cell) ? 'every add of it failed' : 'nobody ever added it'
        const why = first === NONE ? never : 'its add began only later'
        this.phantoms.push({ cell, state, read, why })
      }
      this.held[read] = cells.subarray(0, kept)
    })
  }
}
