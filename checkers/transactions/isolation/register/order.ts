/**
 * Infers a partial version order for each register. The initial version comes first. The other sources are Elle's
 * options:
 * - `wfr-keys`: the version that a transaction reads precedes the version that it then writes.
 * - `sequential-keys`: each process observes the versions of a key in order.
 * - `linearizable-keys`: the versions of a key follow real time.
 *
 * Sources are added one at a time. If one creates a cycle on a register, that is a `cyclic-versions` anomaly, and the
 * source is ignored for that register. For example, if one process runs w(x, 1), w(x, 2) and r(x) = 1 as three
 * transactions, `sequential-keys` gives both 1 < 2 and 2 < 1.
 */
import { FAIL, NONE } from '../../../core/history/history.ts'
import { findCyclicComponents } from '../../../shared/components.ts'
import { buildDigraph, EdgeList } from '../../../shared/graph.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { Ranges } from '../ranges.ts'
import { indexVersions, type VersionIndex } from './shown-versions.ts'
import { forEachVersionAccess, keyOfVersion, type RegisterVersions } from './versions.ts'
import { VersionZones } from './zones.ts'

/** The assumptions from which a version order can be inferred. If they conflict, earlier entries win. */
export const versionOrderSources = ['wfr-keys', 'sequential-keys', 'linearizable-keys'] as const
export type VersionOrderSource = (typeof versionOrderSources)[number]

export interface RegisterVersionOrder {
  readonly versions: RegisterVersions
  readonly shown: VersionIndex
  /** The version pairs ordered by `wfr-keys` and `sequential-keys`. */
  readonly pairs: readonly (readonly [before: number, after: number])[]
  /**
   * The real-time order of versions, if `linearizable-keys` was chosen. `timed` is false for registers where that order
   * caused a cycle.
   */
  readonly zones: VersionZones | undefined
  readonly timed: (key: number) => boolean
  readonly contradictions: readonly VersionOrderCycle[]
}

/** Versions of one register that form a cycle in the version order. */
export interface VersionOrderCycle {
  readonly key: number
  readonly versions: readonly number[]
  readonly sources: readonly string[]
}

/**
 * Infers the version order of all registers from the chosen sources. O(n log n) for n versions.
 * @throws LimitExceededError
 */
export const inferRegisterVersionOrder = (
  versions: RegisterVersions,
  chosen: readonly VersionOrderSource[],
  meter: ResourceMeter,
): RegisterVersionOrder => {
  const shown = indexVersions(versions)
  meter.hold(shown.all.length * 8 + shown.reads.length * 4 + versions.size * 8)
  const sourceOrders = versionOrderSources
    .filter((source) => chosen.includes(source))
    .map((source) => inferFromSource(source, versions, shown))
  const allCycles = findVersionCycles(versions, shown, sourceOrders)
  const contradictions: VersionOrderCycle[] = []
  const accepted: SourceOrder[] = []
  for (const sourceOrder of allCycles.length === 0 ? [] : sourceOrders) {
    meter.poll()
    const cycles = findVersionCycles(versions, shown, [...accepted, sourceOrder])
    const named = ['initial-state', ...accepted.map(({ source }) => source), sourceOrder.source]
    contradictions.push(...cycles.map((cycle) => ({ ...cycle, sources: named })))
    const keys = new Set(cycles.map(({ key }) => key))
    accepted.push(excludeKeys(versions, sourceOrder, keys))
  }
  const valid = allCycles.length === 0 ? sourceOrders : accepted
  const time = valid.find(({ zones }) => zones !== undefined)
  return {
    versions,
    shown,
    pairs: valid.flatMap(({ pairs }) => pairs),
    zones: time?.zones,
    timed: (key) => time !== undefined && !time.except.has(key),
    contradictions,
  }
}

/** The version orderings that follow from one source, such as `wfr-keys`. */
interface SourceOrder {
  readonly source: VersionOrderSource
  readonly pairs: readonly (readonly [before: number, after: number])[]
  readonly zones?: VersionZones
  /** The registers for which the source is ignored. */
  readonly except: ReadonlySet<number>
}

const inferFromSource = (source: VersionOrderSource, versions: RegisterVersions, shown: VersionIndex): SourceOrder => {
  const except = new Set<number>()
  if (source === 'wfr-keys') return { source, pairs: readWritePairs(versions, shown), except }
  if (source === 'sequential-keys') return { source, pairs: processOrderPairs(versions), except }
  return { source, pairs: [], zones: new VersionZones(versions), except }
}

const excludeKeys = (
  versions: RegisterVersions,
  sourceOrder: SourceOrder,
  except: ReadonlySet<number>,
): SourceOrder => ({
  ...sourceOrder,
  pairs: sourceOrder.pairs.filter(([before]) => !except.has(keyOfVersion(versions, before))),
  except,
})

const readWritePairs = ({ version }: RegisterVersions, { update }: VersionIndex): [number, number][] => {
  const pairs: [number, number][] = []
  for (let read = 0; read < update.length; read++) {
    const [found, left] = [version[read]!, update[read]!]
    if (left !== NONE && found !== NONE && found !== left) pairs.push([found, left])
  }
  return pairs
}

/**
 * Infers version order from `sequential-keys`. The last version that a process read or wrote precedes the next version
 * that it accesses on the same register.
 */
const processOrderPairs = (versions: RegisterVersions): [number, number][] => {
  const { size, process, outcome, keys } = versions.transactions
  const pairs: [number, number][] = []
  const last = new Map<number, number>()
  const number = new Map<number, number>()
  for (let one = 0; one < size; one++) {
    if (outcome[one] === FAIL) continue
    const processNumber = number.get(process[one]!) ?? number.size
    number.set(process[one]!, processNumber)
    forEachVersionAccess(versions, one, (found, left) => {
      const place = processNumber * keys + keyOfVersion(versions, found)
      const before = last.get(place)
      if (before !== undefined && before !== found) pairs.push([before, found])
      last.set(place, left)
    })
  }
  return pairs
}

const BEFORE = 1

/** Combines the orderings of several sources, and returns each set of versions that forms a cycle. */
const findVersionCycles = (
  versions: RegisterVersions,
  shown: VersionIndex,
  sourceOrders: readonly SourceOrder[],
): readonly Omit<VersionOrderCycle, 'sources'>[] => {
  if (sourceOrders.length === 0) return []
  const { all, start, place } = shown
  const edges = new EdgeList(all.length)
  for (let key = 0; key + 1 < start.length; key++) {
    const initial = start[key]!
    if (start[key + 1]! === initial || all[initial]! < versions.transactions.owner.length) continue
    for (let at = initial + 1; at < start[key + 1]!; at++) edges.add(initial, at, BEFORE)
  }
  for (const { pairs, zones, except } of sourceOrders) {
    for (const [before, after] of pairs) edges.add(place[before]!, place[after]!, BEFORE)
    const found = zones?.found(() => true)
    if (zones === undefined || found === undefined) continue
    for (let key = 0; key + 1 < start.length; key++) {
      if (except.has(key)) continue
      const targets = found.of(key).map((one) => place[one]!)
      const ranges = new Ranges(edges, targets)
      zones.eachLeft(shown, key, found, (one, low) => ranges.linkWithout(place[one]!, BEFORE, low, found.placesOf(one)))
    }
  }
  const found = findCyclicComponents(buildDigraph(edges)).map(({ nodes }) => {
    const members = [...nodes].filter((node) => node < all.length).map((node) => all[node]!)
    const key = keyOfVersion(versions, members[0]!)
    return { key, versions: members.sort((a, b) => a - b) }
  })
  return found.sort((a, b) => a.versions[0]! - b.versions[0]!)
}
