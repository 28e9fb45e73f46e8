/** Pauses the threads of a node between two instructions (`supervisor/probes/pauses.c`). */
import { milliseconds } from '../../base/clock.ts'
import type { CodePlace, Preemption, ThreadPause } from '../../plugin/capabilities/preemption.ts'
import type { Random } from '../../plugin/random.ts'
import { findPlaceTable } from './code/place-tables.ts'
import { findNodeIndex, type SupervisedNodes } from './nodes.ts'

/** The number of integers in a row of the supervisor's log. */
const LOG_FIELDS = 6

const encodeIntegers = (integers: readonly number[]): Buffer => Buffer.from(BigInt64Array.from(integers, BigInt).buffer)

const decodeIntegers = (bytes: Buffer): readonly number[] =>
  Array.from({ length: bytes.length / 8 }, (_, nth) => Number(bytes.readBigInt64LE(8 * nth)))

/** @param start when the pauses began, ns */
const decodeLog = (log: Buffer, start: number): readonly ThreadPause[] => {
  const integers = decodeIntegers(log)
  return Array.from({ length: integers.length / LOG_FIELDS }, (_, nth) => {
    const row = integers.slice(LOG_FIELDS * nth, LOG_FIELDS * (nth + 1))
    const [time = 0, length = 0, thread = 0, table = 0, index = 0, steps = 0] = row
    const place = { ...findPlaceTable(table)?.describe(index), ...(steps > 0 && { steps }) }
    return { atMs: (time - start) / 1e6, ms: length / 1e6, thread, place }
  })
}

/** @param random decides which places pause, and for how long */
export const createSupervisedPreemption = (nodes: SupervisedNodes, random: Random): Preemption => {
  const { supervisor, clock } = nodes
  const starts = new Map<string, number>()
  const active = new Set<string>()
  /** Returns a `Choice` for each matching place in the programs that the node runs. */
  const choose = async (node: number, places: readonly CodePlace[]) => {
    const { ids } = await supervisor.ask('list_place_tables', { node })
    return [...new Set(decodeIntegers(ids))].flatMap((id) =>
      places.flatMap((place) =>
        (findPlaceTable(id)?.find(place) ?? []).flatMap((index) => [id, index, place.steps ?? 0]),
      ),
    )
  }
  return {
    start: async (names, { ms, places }) => {
      for (const name of names) {
        const node = findNodeIndex(nodes, name)
        const seed = random.int(0, 2 ** 31 - 1)
        const choices = places === undefined ? [] : await choose(node, places)
        starts.delete(name)
        if (places !== undefined && choices.length === 0) continue
        const longest = Math.round(milliseconds(ms))
        supervisor.send('start_pauses', { node, longest, seed, choices: encodeIntegers(choices) })
        starts.set(name, clock.now())
        active.add(name)
      }
    },
    stop: async () => {
      for (const name of active) supervisor.send('stop_pauses', { node: findNodeIndex(nodes, name) })
      active.clear()
    },
    read: async (name) => {
      const start = starts.get(name)
      if (start === undefined) return { breakpoints: 0, count: 0, pauses: [] }
      const node = findNodeIndex(nodes, name)
      const { probes, count, log } = await supervisor.ask('read_pauses', { node })
      return { breakpoints: probes, count, pauses: decodeLog(log, start) }
    },
  }
}
