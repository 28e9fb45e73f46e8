/** Committed versions of keys, in the order of their timestamps. Old versions are dropped. */
import type { Json } from '../../../../harness/index.ts'
import { isRow, partitionOf } from './messages.ts'

export interface Version {
  readonly value: Json
  readonly at: number
}

export interface History<V extends Version> {
  /** The retained versions of one key, oldest first. */
  readonly versions: readonly V[]
  readonly isTruncated: boolean
}

export class Versions<V extends Version> {
  latestAt = 0
  private keys = new Map<string, History<V>>()
  private partitions = new Map<string, Set<string>>()

  /** @param keep returns the versions of a key that are still needed */
  constructor(private readonly keep: (versions: readonly V[]) => readonly V[]) {}

  latest(key: string): V | undefined {
    return this.keys.get(key)?.versions.at(-1)
  }

  /** The latest version at or before `at`; `truncated` if that version has been dropped. */
  asOf(key: string, at: number): V | 'truncated' | undefined {
    const { versions = [], isTruncated = false } = this.keys.get(key) ?? {}
    return versions.findLast((one) => one.at <= at) ?? (isTruncated ? 'truncated' : undefined)
  }

  /** The rows of a partition that were ever written. */
  rowsOf(partition: string): readonly string[] {
    return [...(this.partitions.get(partition) ?? [])]
  }

  add(key: string, version: V): void {
    const { versions = [], isTruncated = false } = this.keys.get(key) ?? {}
    this.latestAt = Math.max(this.latestAt, version.at)
    const all = [...versions, version].sort((a, b) => a.at - b.at)
    const kept = this.keep(all)
    this.put(key, { versions: kept, isTruncated: isTruncated || kept.length < all.length })
  }

  snapshot() {
    return [...this.keys]
  }

  restore(snapshot: ReturnType<Versions<V>['snapshot']>): void {
    this.keys = new Map()
    this.partitions = new Map()
    for (const [key, history] of snapshot) {
      this.put(key, history)
      this.latestAt = Math.max(this.latestAt, history.versions.at(-1)?.at ?? 0)
    }
  }

  private put(key: string, history: History<V>): void {
    this.keys.set(key, history)
    if (!isRow(key)) return
    const partition = partitionOf(key)
    this.partitions.set(partition, (this.partitions.get(partition) ?? new Set()).add(key))
  }
}
