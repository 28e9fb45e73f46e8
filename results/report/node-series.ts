/**
 * Per-node time series for the charts: clock offsets, and the number of elements that each replica's reads returned.
 * They are downsampled, so their size does not depend on the length of the run.
 */

import { type History, NEMESIS, OK } from '../../checkers/core/history/history.ts'
import { readObservations } from '../../checkers/shared/fault-events.ts'
import { findQuiescence } from '../../checkers/shared/quiescence.ts'
import type { VerdictRecord } from '../contracts/run.ts'
import { printableLine } from './text.ts'

export interface NodeSeries {
  /** The time of each point, in seconds since the run began. */
  readonly x: readonly number[]
  /** One value per entry of `x`; null if unknown. */
  readonly nodes: readonly { readonly name: string; readonly values: readonly (number | null)[] }[]
}

const toSeconds = (ns: number): number => Number((ns / 1e9).toFixed(3))

/**
 * Returns each node's clock offset in ms, or undefined if no clock was sampled. Downsamples to at most `limit` points,
 * keeping the largest offset (by magnitude) of each group of samples.
 */
export const clockOffsets = (history: History, limit: number): NodeSeries | undefined => {
  const samples = readObservations(history).flatMap((one) =>
    one.kind === 'clock' && typeof one.offsets === 'object' && one.offsets !== null
      ? [{ time: one.time, offsets: new Map(Object.entries(one.offsets)) }]
      : [],
  )
  if (samples.length === 0) return undefined
  const names = [...new Set(samples.flatMap(({ offsets }) => [...offsets.keys()]))].toSorted()
  const size = Math.ceil(samples.length / limit)
  const groups = Array.from({ length: Math.ceil(samples.length / size) }, (_, n) =>
    samples.slice(n * size, (n + 1) * size),
  )
  return {
    x: groups.map(([first]) => toSeconds(first!.time)),
    nodes: names.map((name) => ({
      name: printableLine(name, 40),
      values: groups.map((group) => furthest(group.map(({ offsets }) => offsets.get(name)))),
    })),
  }
}

/** Returns the finite number with the largest magnitude, or null if there is none. */
const furthest = (values: readonly unknown[]): number | null =>
  values
    .filter((value): value is number => typeof value === 'number' && Number.isFinite(value))
    .reduce<number | null>((most, ms) => (Math.abs(ms) >= Math.abs(most ?? 0) ? ms : most), null)

export interface Convergence extends NodeSeries {
  /** When the last update or fault ended, in seconds. */
  readonly restS?: number
  /** When the last read that missed the final state began, in seconds. Comes from the `eventual` checker. */
  readonly agreedS?: number
}

/**
 * Plots, per node, the size of its latest read of each key, summed over the keys. Undefined if reads do not return
 * lists of elements or updates, or if only one node was read.
 */
export const buildConvergenceSeries = (
  history: History,
  { checkers }: VerdictRecord,
  limit: number,
): Convergence | undefined => {
  const reads = readSizes(history)
  const sizes = new Map(reads.map(({ node }) => [node, new Map<number, number>()]))
  if (sizes.size < 2) return undefined
  const names = [...sizes.keys()].toSorted()
  const step = Math.ceil(reads.length / limit)
  const x: number[] = []
  const values = names.map((): (number | null)[] => [])
  reads.forEach(({ timeNs, node, key, size }, at) => {
    sizes.get(node)!.set(key, size)
    if (at % step !== step - 1 && at < reads.length - 1) return
    x.push(toSeconds(timeNs))
    names.forEach((name, number) => {
      const known = [...sizes.get(name)!.values()]
      values[number]!.push(known.length === 0 ? null : known.reduce((sum, one) => sum + one, 0))
    })
  })
  const rest = findQuiescence(history)
  const restS = rest < 0 ? undefined : toSeconds(history.columns.time[rest]!)
  const convergenceMs = checkers.eventual?.stats?.convergenceMs
  return {
    x,
    nodes: names.map((name, number) => ({ name: printableLine(name, 40), values: values[number]! })),
    ...(restS === undefined ? {} : { restS }),
    ...(restS === undefined || typeof convergenceMs !== 'number' ? {} : { agreedS: restS + convergenceMs / 1e3 }),
  }
}

interface ReadSize {
  readonly timeNs: number
  readonly node: string
  readonly key: number
  readonly size: number
}

const readSizes = (history: History): readonly ReadSize[] => {
  const { type, process, f, key, partner, value, time } = history.columns
  const read = history.fs.indexOf('read')
  const reads: ReadSize[] = []
  for (let position = 0; position < history.length; position++) {
    if (f[position] !== read || type[position] !== OK || process[position] === NEMESIS) continue
    const node = history.servedBy.at(position) ?? history.nodeName(partner[position]!) ?? history.nodeName(position)
    const result = value.at(position) as { readonly updates?: unknown } | null
    const list = Array.isArray(result) ? result : result?.updates
    if (node !== undefined && Array.isArray(list))
      reads.push({ timeNs: time[position]!, node, key: key[position]!, size: list.length })
  }
  return reads
}
