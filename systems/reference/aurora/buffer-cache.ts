/**
 * A database's buffer cache (SIGMOD 2017, section 4.2.3). A missing page is fetched from storage as of a durable point
 * of the log. Any single node that has the log up to there can build it, so no quorum is needed. Nodes in the same zone
 * are asked first.
 */
import type { Body, Json, World } from '../../../harness/index.ts'
import { evaluate } from '../shared/store.ts'
import { randomRequestId } from '../shared/world.ts'
import { getZone, type LogRecord } from './volume.ts'

/** Timeout before the fetch moves on to the next storage node, ms. */
const TIMEOUT_MS = 60
/** Attempts per storage node. After that the fetch is dropped and the reader gets no answer. */
const ATTEMPTS = 3

interface Fetch {
  readonly page: string
  readonly at: number | undefined
  readonly nodes: readonly string[]
  readonly done: (value: Json) => void
  asked: number
  cancelTimeout: () => void
}

export class BufferCache {
  private readonly pages = new Map<string, Json>()
  /** For each page, the LSN of its last change since the cache was cleared. */
  private readonly changedAt = new Map<string, number>()
  private readonly fetches = new Map<number, Fetch>()
  private lastFetch: number
  private clears = 0

  constructor(
    private readonly world: World,
    private readonly storage: readonly string[],
  ) {
    this.lastFetch = randomRequestId(world)
  }

  /** Returns a cached page, or null if the page is not cached or was never written. */
  get(page: string): Json {
    return this.pages.get(page) ?? null
  }

  apply({ lsn, redo }: LogRecord): void {
    const { key } = redo
    this.changedAt.set(key, lsn)
    if (this.pages.has(key)) this.pages.set(key, evaluate(redo, this.get(key)).after!)
  }

  /** Empties the cache. Fetches in flight still answer their readers, but their pages are not cached. */
  clear(): void {
    this.clears++
    this.pages.clear()
    this.changedAt.clear()
  }

  /** Cancels all fetches without calling back. */
  close(): void {
    for (const { cancelTimeout } of this.fetches.values()) cancelTimeout()
    this.fetches.clear()
  }

  /**
   * Calls back with the named pages as of the LSN `readPoint`. The caller must have applied all records up to that LSN.
   * Uncached pages are fetched as of `fetchAt`, or in their latest version if `fetchAt` is undefined. If storage does
   * not answer, `done` is never called.
   */
  read(
    names: readonly string[],
    { readPoint, fetchAt }: { readonly readPoint: number; readonly fetchAt: number | undefined },
    done: (pages: ReadonlyMap<string, Json>) => void,
  ): void {
    const { clears } = this
    const found = new Map<string, Json>()
    const missing = new Set(names)
    const add = (page: string, value: Json): void => {
      found.set(page, value)
      missing.delete(page)
      if (missing.size === 0) done(found)
    }
    const cached = names.filter((page) => this.pages.has(page))
    for (const page of names)
      if (!cached.includes(page))
        this.fetch(page, fetchAt, (value) => {
          const isCurrent = this.clears === clears && (this.changedAt.get(page) ?? 0) <= readPoint
          if (isCurrent && !this.pages.has(page)) this.pages.set(page, value)
          add(page, value)
        })
    for (const page of cached) add(page, this.get(page))
  }

  /** Handles a storage node's reply: the page, or `behind` if the node lacks part of the log. */
  receive({ type, fetch: id, value }: Body): void {
    const fetch = this.fetches.get(id as number)
    if (fetch === undefined) return
    fetch.cancelTimeout()
    if (type === 'behind') this.askNext(id as number, fetch)
    else {
      this.fetches.delete(id as number)
      fetch.done(value as Json)
    }
  }

  private fetch(page: string, at: number | undefined, done: (value: Json) => void): void {
    const isNear = (node: string): boolean => getZone(node) === getZone(this.world.self)
    const nodes = this.storage
      .map((name) => ({ name, turn: this.world.random() + (isNear(name) ? 0 : 1) }))
      .sort((one, other) => one.turn - other.turn)
      .map(({ name }) => name)
    const id = ++this.lastFetch
    const fetch: Fetch = { page, at, nodes, done, asked: 0, cancelTimeout: () => {} }
    this.fetches.set(id, fetch)
    this.askNext(id, fetch)
  }

  private askNext(id: number, fetch: Fetch): void {
    const { page, at, nodes } = fetch
    if (fetch.asked === nodes.length * ATTEMPTS) {
      this.fetches.delete(id)
      return
    }
    this.world.send(nodes[fetch.asked++ % nodes.length]!, { type: 'page', page, fetch: id, at })
    fetch.cancelTimeout = this.world.after(TIMEOUT_MS, () => this.askNext(id, fetch))
  }
}
