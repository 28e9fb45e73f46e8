/** Extracts updates and replica snapshots from a history, and assigns each update ID a number. */

import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { fieldsOf } from '../../core/js-values.ts'
import { canonical, type Primitive, primitive, UnsupportedOperationError } from '../../core/model.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import type { CompletedRead } from '../../shared/quiescence.ts'
import type { CrdtDefinition, CrdtUpdate } from './crdts.ts'

/** A successful read of one replica: its state, and the updates that it had received. */
export interface ReplicaSnapshot extends CompletedRead {
  readonly state: unknown
  /** The numbers of the updates that the read lists, sorted and distinct; undefined for a version vector. */
  readonly ids: Int32Array | undefined
  /**
   * A canonical string for the set of updates. It is equal for two snapshots if and only if they list the same updates.
   */
  readonly version: string
}

export class ReplicaHistory {
  readonly snapshots: ReplicaSnapshot[] = []
  updates = 0
  private readonly numbers = new Map<string, number>()
  private readonly names: Primitive[] = []
  /** For each update number: the position of its invocation, or NONE if the update failed or does not exist. */
  private readonly starts: number[] = []
  /** Maps the position of an update's invocation to its update number. */
  private readonly ids = new Map<number, number>()
  /** Caches the results of `updateOf` by update number. null stands for undefined. */
  private readonly known: (CrdtUpdate | null)[] = []

  constructor(
    readonly history: History,
    private readonly meter: ResourceMeter,
    private readonly crdt: CrdtDefinition | undefined,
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

  /** The position of an update's invocation, or NONE if the update failed or does not exist. */
  startOf(id: number): number {
    return this.starts[id]!
  }

  /**
   * Finds a phantom in a read: a listed update that failed, does not exist, or was invoked only after the read
   * completed.
   */
  phantomOf({ ids, end }: ReplicaSnapshot): number | undefined {
    return ids?.find((id) => this.starts[id] === NONE || this.starts[id]! > end)
  }

  /** Lists the numbers of all acknowledged updates. */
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
  knownUpdates(read: ReplicaSnapshot): readonly CrdtUpdate[] | undefined {
    if (read.ids === undefined || this.phantomOf(read) !== undefined) return undefined
    const updates: CrdtUpdate[] = []
    for (const id of read.ids) {
      this.meter.step()
      const update = this.updateOf(id)
      if (update === undefined) return undefined
      updates.push(update)
    }
    return updates
  }

  /** The number of the update that was invoked at a history position. */
  idAt(start: number): number | undefined {
    return this.ids.get(start)
  }

  /**
   * Looks up an update by number. Undefined if it lacks a field that the CRDT needs, such as the timestamp of an
   * indeterminate write.
   */
  updateOf(id: number): CrdtUpdate | undefined {
    if (this.starts[id] === NONE) return undefined
    const known = this.known[id] ?? this.parseUpdate(id) ?? null
    this.known[id] = known
    return known ?? undefined
  }

  private parseUpdate(id: number): CrdtUpdate | undefined {
    const start = this.starts[id]!
    const { value, partner, type, f } = this.history.columns
    const completion = partner[start]!
    const given = completion !== NONE && type[completion] === OK ? fieldsOf(value.at(completion)) : {}
    const fields = { ...fieldsOf(value.at(start)), ...given }
    const name = this.history.fs[f[start]!]!
    const needed = this.crdt?.updates[name] ?? []
    return needed.every((field) => Object.hasOwn(fields, field)) ? { id: this.names[id]!, f: name, fields } : undefined
  }

  /** The number of the update with this ID, whether or not it exists. */
  intern(id: unknown): number {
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
      throw new UnsupportedOperationError(
        `operation ${index[position]}: f ${JSON.stringify(name)}: expected read, ` +
          Object.keys(this.crdt.updates).join(', '),
      )
    const given = value.at(position)
    const id = typeof given === 'object' && given !== null ? (given as { id?: unknown }).id : given
    if (id === undefined || id === null)
      throw new UnsupportedOperationError(`operation ${index[position]}: ${name} without an id`)
    const number = this.intern(id)
    if (this.starts[number] !== NONE)
      throw new UnsupportedOperationError(
        `operation ${index[position]}: the id ${canonical(id)} is that of operation ` +
          `${index[this.starts[number]!]} as well`,
      )
    this.starts[number] = position
    this.ids.set(position, number)
    this.updates++
  }

  private read(start: number, end: number): void {
    const value = fieldsOf(this.history.columns.value.at(end))
    const { updates, state } = value
    if (!Object.hasOwn(value, 'state') || typeof updates !== 'object' || updates === null)
      throw new UnsupportedOperationError(
        `the read ${this.history.columns.index[start]} completed without {"updates", "state"}`,
      )
    const ids = Array.isArray(updates) ? this.internAll(updates) : undefined
    const version = ids === undefined ? canonical(updates) : ids.join()
    this.meter.bytes += version.length + (ids?.byteLength ?? 0)
    this.snapshots.push({ start, end, key: 0, state, ids, version })
  }

  private internAll(updates: readonly unknown[]): Int32Array {
    const ids = new Set<number>()
    for (const update of updates) {
      this.meter.step()
      ids.add(this.intern(update))
    }
    return Int32Array.from(ids).sort()
  }
}
