/** Extracts updates and replica snapshots from a history, and assigns each update ID a number. */

import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { canonical, NotInModel, type Primitive, primitive } from '../../core/model.ts'
import type { Meter } from '../../shared/limits.ts'
import type { CompletedRead } from '../../shared/quiescence.ts'
import type { Crdt, Update } from './crdts.ts'

/** An ok read of a replica. */
export interface Snapshot extends CompletedRead {
  readonly state: unknown
  /** The numbers of the updates that the read lists, sorted and distinct; undefined for a version vector. */
  readonly ids: Int32Array | undefined
  /** Two snapshots have the same version exactly when they list the same updates. */
  readonly version: string
}

export class Replicas {
  readonly snapshots: Snapshot[] = []
  updates = 0
  private readonly numbers = new Map<string, number>()
  private readonly names: Primitive[] = []
  /** By id: the invocation of its update, or NONE if the update failed or does not exist. */
  private readonly starts: number[] = []
  /** The ids of updates by the positions of their invocations. */
  private readonly ids = new Map<number, number>()
  /** A cache of `updateOf`, by id; null if a field is unknown. */
  private readonly known: (Update | null)[] = []

  constructor(
    readonly history: History,
    private readonly meter: Meter,
    private readonly crdt: Crdt | undefined,
  ) {
    const { type, process, f, partner } = history.columns
    for (let position = 0; position < history.length; position++) {
      meter.step()
      if (process[position] === NEMESIS) continue
      const isRead = history.fs[f[position]!] === 'read'
      if (isRead && type[position] === OK) this.read(partner[position]!, position)
      if (!isRead && type[position] === INVOKE) this.update(position)
    }
    this.snapshots.sort((a, b) => a.end - b.end)
  }

  /** The original ID of the update with this number. */
  name(id: number): Primitive {
    return this.names[id]!
  }

  /** Invocation of the update with an id, or NONE. */
  startOf(id: number): number {
    return this.starts[id]!
  }

  /** The first id in the read whose update failed, does not exist, or was invoked only after the read completed. */
  phantomOf({ ids, end }: Snapshot): number | undefined {
    return ids?.find((id) => this.starts[id] === NONE || this.starts[id]! > end)
  }

  /** Ids of the acknowledged updates. */
  acknowledged(): readonly number[] {
    const { type, partner } = this.history.columns
    return [...this.starts.keys()].filter((id) => {
      this.meter.step()
      const start = this.starts[id]!
      const completion = start === NONE ? NONE : partner[start]!
      return completion !== NONE && type[completion] === OK
    })
  }

  /** The updates that a read lists; undefined if any is a phantom or lacks a required field. */
  knownUpdates(read: Snapshot): readonly Update[] | undefined {
    if (read.ids === undefined || this.phantomOf(read) !== undefined) return undefined
    const updates: Update[] = []
    for (const id of read.ids) {
      this.meter.step()
      const update = this.updateOf(id)
      if (update === undefined) return undefined
      updates.push(update)
    }
    return updates
  }

  /** The id of the update that was invoked at a position. */
  idAt(start: number): number | undefined {
    return this.ids.get(start)
  }

  /** An update with all fields that its data type needs; undefined while one is unknown. */
  updateOf(id: number): Update | undefined {
    if (this.starts[id] === NONE) return undefined
    const known = this.known[id] ?? this.fieldsOf(id) ?? null
    this.known[id] = known
    return known ?? undefined
  }

  private fieldsOf(id: number): Update | undefined {
    const start = this.starts[id]!
    const { value, partner, type, f } = this.history.columns
    const completion = partner[start]!
    const given =
      completion !== NONE && type[completion] === OK ? objectOf(value.at(completion)) : {}
    const fields = { ...objectOf(value.at(start)), ...given }
    const name = this.history.fs[f[start]!]!
    const needed = this.crdt?.updates[name] ?? []
    return needed.every((field) => Object.hasOwn(fields, field))
      ? { id: this.names[id]!, f: name, fields }
      : undefined
  }

  private number(id: unknown): number {
    const text = canonical(id)
    const known = this.numbers.get(text)
    if (known !== undefined) return known
    const number = this.names.length
    this.numbers.set(text, number)
    this.names.push(primitive(id))
    this.starts.push(NONE)
    this.meter.bytes += 150
    return number
  }

  private update(position: number): void {
    const { type, partner, value, index, f } = this.history.columns
    const completion = partner[position]!
    if (completion !== NONE && type[completion] === FAIL) return
    const name = this.history.fs[f[position]!]!
    if (this.crdt !== undefined && !Object.hasOwn(this.crdt.updates, name))
      throw new NotInModel(
        `operation ${index[position]}: f ${JSON.stringify(name)}: expected read, ` +
          Object.keys(this.crdt.updates).join(', '),
      )
    const given = value.at(position)
    const id = typeof given === 'object' && given !== null ? (given as { id?: unknown }).id : given
    if (id === undefined || id === null)
      throw new NotInModel(`operation ${index[position]}: ${name} without an id`)
    const number = this.number(id)
    if (this.starts[number] !== NONE)
      throw new NotInModel(
        `operation ${index[position]}: the id ${canonical(id)} is that of operation ` +
          `${index[this.starts[number]!]} as well`,
      )
    this.starts[number] = position
    this.ids.set(position, number)
    this.updates++
  }

  private read(start: number, end: number): void {
    const value = objectOf(this.history.columns.value.at(end))
    const { updates, state } = value
    if (!Object.hasOwn(value, 'state') || typeof updates !== 'object' || updates === null)
      throw new NotInModel(
        `the read ${this.history.columns.index[start]} completed without {"updates", "state"}`,
      )
    const ids = Array.isArray(updates) ? this.numbered(updates) : undefined
    const version = ids === undefined ? canonical(updates) : ids.join()
    this.meter.bytes += version.length + (ids?.byteLength ?? 0)
    this.snapshots.push({ start, end, key: 0, state, ids, version })
  }

  private numbered(updates: readonly unknown[]): Int32Array {
    const ids = new Set<number>()
    for (const update of updates) {
      this.meter.step()
      ids.add(this.number(update))
    }
    return Int32Array.from(ids).sort()
  }
}

const objectOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {}
