/**
 * One node's storage: the objects of its partitions, and the hinted writes that it holds for unreachable home replicas
 * (hinted handoff: Dynamo, section 4.6). Reads and acknowledgements cover only durable data.
 */
import type { Storage, World } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import {
  type ClockComparison,
  dominates,
  hasLargerSum,
  merge,
  type ObjectsByKey,
  type VersionedObject,
  versionTag,
} from './versions.ts'

/** Tombstones are kept for longer than any node stays unreachable, ms. */
const TOMBSTONE_MS = 3_600_000
/** DY6 keeps them for this time, ms. */
const SHORT_TOMBSTONE_MS = 300

export class Replica {
  private readonly objects: ObjectFile
  private readonly hints: ObjectFile
  /** The durable version of each object, which would survive a power failure. */
  private readonly durable = new Map<string, VersionedObject>()
  /** Objects written since the last sync began. */
  private unsynced: Map<string, VersionedObject>
  /** For each disk sync in flight, the objects that it will make durable. */
  private syncing: ReadonlyMap<string, VersionedObject>[] = []
  private syncs = 0
  private isLoaded = false
  private readonly awaitingLoad: (() => void)[] = []
  private readonly supersedes: ClockComparison

  constructor(
    private readonly world: World,
    private readonly bug: Bug | 'none',
  ) {
    this.supersedes = bug === 'DY5' ? hasLargerSum : dominates
    this.objects = new ObjectFile(world.storage, 'object')
    this.hints = new ObjectFile(world.storage, 'hint')
    for (const [key, stored] of this.objects.all) this.expireTombstone(key, stored)
    // Writes from before a restart may not be durable yet.
    this.unsynced = new Map(this.objects.all)
    this.objects.isDirty = true
    this.sync(() => {
      this.isLoaded = true
      for (const then of this.awaitingLoad.splice(0)) then()
    })
  }

  /** Calls back once the data from before the restart is durable. Until then, reads would miss it. */
  whenLoaded(then: () => void): void {
    if (this.isLoaded) then()
    else this.awaitingLoad.push(then)
  }

  /** Reads the durable version of a key, or of all keys of a partition. */
  read(key: string): ObjectsByKey {
    const single = this.durable.get(key)
    if (single !== undefined) return { [key]: single }
    const prefix = `${key}/`
    const objects: Record<string, VersionedObject> = {}
    for (const [one, stored] of this.durable) if (one.startsWith(prefix)) objects[one] = stored
    return objects
  }

  get all(): ReadonlyMap<string, VersionedObject> {
    return this.objects.all
  }

  /** Hinted writes held for other nodes. */
  get hinted(): ReadonlyMap<string, VersionedObject> {
    return this.hints.all
  }

  /** Merges objects in, and calls back when they are durable. */
  put(objects: ObjectsByKey, then: () => void): void {
    for (const [key, stored] of Object.entries(objects))
      if (this.merge(this.objects, key, stored, true)) {
        this.unsynced.set(key, this.all.get(key)!)
        this.expireTombstone(key, stored)
      }
    this.sync(then)
  }

  /** Stores a hinted write, and calls back when it is durable. */
  putHint(key: string, stored: VersionedObject, then: () => void): void {
    this.merge(this.hints, key, stored, this.bug !== 'DY3')
    this.sync(then)
  }

  /** Drops a hint that all home replicas have received, unless it has changed since. */
  dropHint(key: string, stored: VersionedObject): void {
    if (versionTag(this.hinted.get(key)) === versionTag(stored)) this.hints.drop(key)
  }

  /** Calls back when everything written so far is durable. */
  sync(then: () => void): void {
    if (!this.objects.isDirty && !this.hints.isDirty && this.syncs === 0) {
      then()
      return
    }
    this.objects.isDirty = false
    this.hints.isDirty = false
    this.syncs++
    // A sync also covers the writes of earlier syncs, and may finish before them.
    this.syncing.push(this.unsynced)
    const covered = [...this.syncing]
    this.unsynced = new Map()
    this.world.storage.sync(() => {
      this.syncs--
      this.syncing = this.syncing.filter((batch) => !covered.includes(batch))
      for (const batch of covered)
        for (const [key, stored] of batch) this.durable.set(key, merge(this.durable.get(key), stored, this.supersedes))
      then()
    })
  }

  /** Merges a version into `file`, and returns whether the stored object changed. */
  private merge(file: ObjectFile, key: string, stored: VersionedObject, toDisk: boolean): boolean {
    const before = file.all.get(key)
    const after = merge(before, stored, this.supersedes)
    if (versionTag(before) === versionTag(after)) return false
    file.put(key, after, toDisk)
    return true
  }

  private expireTombstone(key: string, stored: VersionedObject): void {
    if (stored.kind !== 'latest' || stored.value !== null) return
    this.world.after(this.bug === 'DY6' ? SHORT_TOMBSTONE_MS : TOMBSTONE_MS, () => {
      if (versionTag(this.all.get(key)) !== versionTag(stored)) return
      this.objects.drop(key)
      this.durable.delete(key)
    })
  }
}

/** Stores each object under its own name, plus a log of all keys ever written, to find them after a restart. */
class ObjectFile {
  readonly all = new Map<string, VersionedObject>()
  /** Whether there are writes since the last sync began. */
  isDirty = false
  private readonly keys: Set<string>

  constructor(
    private readonly storage: Storage,
    private readonly name: string,
  ) {
    this.keys = new Set(storage.entries(name) as readonly string[])
    for (const key of this.keys) {
      const stored = storage.get(`${name}/${key}`) as VersionedObject | null | undefined
      if (stored) this.all.set(key, stored)
    }
  }

  put(key: string, stored: VersionedObject, toDisk: boolean): void {
    this.all.set(key, stored)
    if (toDisk) this.write(key, stored)
  }

  drop(key: string): void {
    this.all.delete(key)
    this.write(key, null)
  }

  private write(key: string, value: unknown): void {
    this.storage.put(`${this.name}/${key}`, value)
    if (!this.keys.has(key)) this.storage.append(this.name, key)
    this.keys.add(key)
    this.isDirty = true
  }
}
