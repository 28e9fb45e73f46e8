/** Builds the histories of whole runs, with phases, faults and observations. Times are in seconds. */

import { type EventInput, History } from '../core/history/history.ts'
import type { FaultEffects } from '../shared/fault-effects.ts'
import type { Evidence, FaultHarm, Observation } from '../shared/fault-events.ts'

export type Events = readonly EventInput[]

export const buildRunHistory = (...parts: readonly Events[]): History =>
  History.from(parts.flat().toSorted((a, b) => a.time! - b.time!))

export const observationEvents = (at: number, value: Observation): Events => [
  { time: at * 1e9, process: 'nemesis', type: 'info', f: 'observe', value },
]

export const phase = (at: number, name: 'main' | 'recovery' | 'final' | 'end'): Events =>
  observationEvents(at, { kind: 'phase', phase: name })

interface ReadSettings {
  readonly node?: string
  readonly key?: number
  /** If set, the read fails with this error. */
  readonly error?: string
}

export const read = (at: number, { node = 'n1', key = 0, error }: ReadSettings = {}): Events => {
  const call = { process: 0, f: 'read', key, value: null, node }
  const outcome = error === undefined ? { type: 'ok' as const } : { type: 'fail' as const, error }
  return [
    { ...call, time: at * 1e9, type: 'invoke' },
    { ...call, time: at * 1e9 + 1, ...outcome },
  ]
}

export interface EpisodeSettings {
  readonly fault?: string
  readonly episode?: number
  readonly targets?: readonly string[]
  readonly harm?: FaultHarm
  readonly effects?: FaultEffects
  readonly evidence?: Evidence
  readonly isHealed?: boolean
}

export const episode = (from: number, to: number, settings: EpisodeSettings = {}): Events => {
  const { episode = 0, targets = ['n1'], harm, effects = {}, isHealed = true } = settings
  const { evidence = { held: true, summary: 'in place' } } = settings
  const event = (at: number, type: EventInput['type'], value: object): EventInput => ({
    time: at * 1e9,
    process: 'nemesis',
    type,
    f: settings.fault ?? 'harm',
    value: { episode, ...value },
  })
  return [
    event(from, 'invoke', { phase: 'inject', planned: {}, harm, effects }),
    event(from, evidence.held ? 'ok' : 'fail', { phase: 'injected', targets, evidence }),
    event(to, 'invoke', { phase: 'heal' }),
    event(to, isHealed ? 'ok' : 'fail', { phase: 'healed', evidence: { held: isHealed } }),
  ]
}
