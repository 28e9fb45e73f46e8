/**
 * Clock faults under the supervisor. Each node has its own wall clock (`supervisor/clocks/skew.c`), which all its
 * processes read.
 */

import { milliseconds } from '../../base/clock.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { ClockReading, Clocks, Skew } from '../../plugin/capabilities/clocks.ts'
import { type ActiveSkew, sumSkewsMs } from '../shared/simulated/skews.ts'
import { findNodeIndex, type SupervisedNodes } from './nodes.ts'
import { whyClockScopeUnsupported } from './support.ts'

const NO_SKEW = {
  jump: { kind: 'jump', ms: 0 },
  drift: { kind: 'drift', ppm: 0 },
  strobe: { kind: 'strobe', ms: 0, periodMs: 0 },
} as const

/** @param ask asks the tested system for its time; omit it if the system cannot report it */
export const createSupervisedClocks = (nodes: SupervisedNodes, ask: Clocks['ask'] = async () => undefined): Clocks => {
  const { supervisor, clock, processes } = nodes
  const active = nodes.names.map(() => new Map<Skew['kind'], ActiveSkew>())
  const toNs = (ms: number): number => Math.round(milliseconds(ms))

  const install = (node: number, skew: Skew): void => {
    if (skew.kind === 'jump') supervisor.setClockOffset(node, toNs(skew.ms))
    else if (skew.kind === 'drift') supervisor.send('set_drift', { node, rate: Math.round((skew.ppm / 1e6) * 2 ** 32) })
    else supervisor.send('set_strobe', { node, offset: toNs(skew.ms), period: toNs(skew.periodMs) })
  }
  const clear = (kind: Skew['kind']): void => {
    for (const [index, skews] of active.entries()) if (skews.delete(kind)) install(index, NO_SKEW[kind])
  }
  const read = async (name: string): Promise<readonly ClockReading[]> => {
    const index = findNodeIndex(nodes, name)
    const { pid } = await processes.state(name)
    if (pid === undefined) return []
    const { offset } = await supervisor.ask('read_clock', { node: index })
    const skews = active[index]!
    const wantedMs = sumSkewsMs(skews.values(), clock.now())
    return [{ pid, process: name, offsetMs: offset / 1e6, wantedMs, isSkewed: skews.size > 0 }]
  }

  return {
    set: async (names, skew, scope = {}) => {
      const refusal = whyClockScopeUnsupported(scope)
      if (refusal !== undefined) throw new EnvironmentError(`virtual time ${refusal}`)
      clear(skew.kind)
      // The supervisor counts the periods of a strobe from the start of the run.
      const since = skew.kind === 'strobe' ? 0 : clock.now()
      for (const index of names.map((name) => findNodeIndex(nodes, name))) {
        active[index]!.set(skew.kind, { skew, since })
        install(index, skew)
      }
    },
    clear: async (kind) => clear(kind),
    read: async (names) => Object.fromEntries(await Promise.all(names.map(async (name) => [name, await read(name)]))),
    ask,
  }
}
