/**
 * Infers a partial version order for each register. The initial version comes first. The other sources are Elle's options:
 * - `wfr-keys`: the version that a transaction reads precedes the version that it then writes.
 * - `sequential-keys`: each process observes the versions of a key in order.
 * - `linearizable-keys`: the versions of a key follow real time.
 *
 * Sources are added one at a time. If one creates a cycle on a register, that is a `cyclic-versions` anomaly, and the source
 * is ignored for that register. For example, if one process runs w(x, 1), w(x, 2) and r(x) = 1 as three transactions,
 * `sequential-keys` gives both 1 < 2 and 2 < 1.
 */
import { FAIL, NONE } from '../../../core/history/history.ts'
import { findCyclicComponents } from '../../../shared/components.ts'
import { buildDigraph, EdgeList } from '../../../shared/graph.ts'
import type { Meter } from '../../../shared/limits.ts'
import { Ranges } from '../ranges.ts'
import { indexVersions, type VersionIndex } from './shown-versions.ts'
import { eachInteraction, keyOfVersion, type Versions } from './versions.ts'
import { Zones } from './zones.ts'

/** The optional sources of version order, in order of priority. */
export const sources = ['wfr-keys', 'sequential-keys', 'linearizable-keys'] as const
export type Source = (typeof sources)[number]

export interface Order {
  readonly versions: Versions
  readonly shown: VersionIndex
  /** The version pairs ordered by `wfr-keys` and `sequential-keys`. */
  readonly pairs: readonly (readonly [before: number, after: number])[]
  /** The real-time order, if `linearizable-keys` was chosen. `timed` says whether it applies to a register. */
  readonly zones: Zones | undefined
  readonly timed: (key: number) => boolean
  readonly contradictions: readonly Contradiction[]
}

/** Versions of one register that form a cycle in the version order. */
export interface Contradiction {
  readonly key: number
  readonly versions: readonly number[]
  readonly sources: readonly string[]
}

/** O(n log n) for n versions. @throws OutOfLimits */
export const orderOf = (versions: Versions, chosen: readonly Source[], meter: Meter): Order => {
  const shown = indexVersions(versions)
  meter.hold(shown.all.length * 8 + shown.reads.length * 4 + versions.size * 8)
  const claims = sources
    .filter((source) => chosen.includes(source))
    .map((source) => claimOf(source, versions, shown))
  const every = tangled(versions, shown, claims)
  const contradictions: Contradiction[] = []
  const accepted: Claim[] = []
  for (const claim of every.length === 0 ? [] : claims) {
    meter.poll()
    const wrong = tangled(versions, shown, [...accepted, claim])
    const named = ['initial-state', ...accepted.map(({ source }) => source), claim.source]
    contradictions.push(...wrong.map((tangle) => ({ ...tangle, sources: named })))
    const keys = new Set(wrong.map(({ key }) => key))
    accepted.push(without(versions, claim, keys))
  }
  const valid = every.length === 0 ? claims : accepted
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

/** The orderings that one source implies. */
interface Claim {
  readonly source: Source
  readonly pairs: readonly (readonly [before: number, after: number])[]
  readonly zones?: Zones
  /** The registers for which the source is ignored. */
  readonly except: ReadonlySet<number>
}

const claimOf = (source: Source, versions: Versions, shown: VersionIndex): Claim => {
  const except = new Set<number>()
  if (source === 'wfr-keys') return { source, pairs: updates(versions, shown), except }
  if (source === 'sequential-keys') return { source, pairs: sequences(versions), except }
  return { source, pairs: [], zones: new Zones(versions), except }
}

const without = (versions: Versions, claim: Claim, except: ReadonlySet<number>): Claim => ({
  ...claim,
  pairs: claim.pairs.filter(([before]) => !except.has(keyOfVersion(versions, before))),
  except,
})

const updates = ({ version }: Versions, { update }: VersionIndex): [number, number][] => {
  const pairs: [number, number][] = []
  for (let read = 0; read < update.length; read++) {
    const [found, left] = [version[read]!, update[read]!]
    if (left !== NONE && found !== NONE && found !== left) pairs.push([found, left])
  }
  return pairs
}

/** Orders the version that a process left in a register before the version that it next found there. */
const sequences = (versions: Versions): [number, number][] => {
  const { size, process, outcome, keys } = versions.transactions
  const pairs: [number, number][] = []
  const last = new Map<number, number>()
  const number = new Map<number, number>()
  for (let one = 0; one < size; one++) {
    if (outcome[one] === FAIL) continue
    const who = number.get(process[one]!) ?? number.size
    number.set(process[one]!, who)
    eachInteraction(versions, one, (found, left) => {
      const place = who * keys + keyOfVersion(versions, found)
      const before = last.get(place)
      if (before !== undefined && before !== found) pairs.push([before, found])
      last.set(place, left)
    })
  }
  return pairs
}

const BEFORE = 1

/** The cyclic components of the version order that the claims imply together. */
const tangled = (
  versions: Versions,
  shown: VersionIndex,
  claims: readonly Claim[],
): readonly Omit<Contradiction, 'sources'>[] => {
  if (claims.length === 0) return []
  const { all, start, place } = shown
  const edges = new EdgeList(all.length)
  for (let key = 0; key + 1 < start.length; key++) {
    const initial = start[key]!
    if (start[key + 1]! === initial || all[initial]! < versions.transactions.owner.length) continue
    for (let at = initial + 1; at < start[key + 1]!; at++) edges.add(initial, at, BEFORE)
  }
  for (const { pairs, zones, except } of claims) {
    for (const [before, after] of pairs) edges.add(place[before]!, place[after]!, BEFORE)
    const found = zones?.found(() => true)
    if (zones === undefined || found === undefined) continue
    for (let key = 0; key + 1 < start.length; key++) {
      if (except.has(key)) continue
      const targets = found.of(key).map((one) => place[one]!)
      const ranges = new Ranges(edges, targets)
      zones.eachLeft(shown, key, found, (one, low) =>
        ranges.linkWithout(place[one]!, BEFORE, low, found.placesOf(one)),
      )
    }
  }
  const found = findCyclicComponents(buildDigraph(edges)).map(({ nodes }) => {
    const members = [...nodes].filter((node) => node < all.length).map((node) => all[node]!)
    const key = keyOfVersion(versions, members[0]!)
    return { key, versions: members.sort((a, b) => a - b) }
  })
  return found.sort((a, b) => a.versions[0]! - b.versions[0]!)
}
