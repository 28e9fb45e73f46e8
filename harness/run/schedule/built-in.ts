/**
 * The built-in faults that the engine creates itself, and the fields of their plans that it changes. No other code of
 * the engine knows such a field. `built-in.test.ts` checks all of this against the faults' schemas.
 */

import { z } from 'zod'
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { CrashState } from '../../plugin/capabilities/disks.ts'
import type { Targets } from './targets.ts'

export type PlannedFault = Pick<PlannedEpisode, 'fault' | 'plan'>

/** The names with which a user allows or forbids these faults. */
export const faultNames = {
  kill: 'kill',
  loss: 'loss',
  partition: 'partition',
  pause: 'pause',
  powerFailure: 'lose-unsynced',
  slowDisks: 'disk-slow',
  slowLinks: 'slow',
  wipe: 'wipe',
} as const

type Latency = {
  /** `with: 'all'` adds the links of the clients. */
  readonly links: { readonly of: Targets; readonly with?: 'all'; readonly way?: 'in' }
  readonly ms: number
  readonly jitterMs: number
  readonly distribution?: 'uniform'
}

const named = (name: keyof typeof faultNames, plan: Json): PlannedFault => ({ fault: faultNames[name], plan })

export const builtIn = {
  kill: (targets: Targets) => named('kill', { targets }),
  pause: (targets: Targets) => named('pause', { targets }),
  isolate: (targets: Targets, shape: 'isolate' | 'mute' | 'deaf' = 'isolate') => named('partition', { shape, targets }),
  /** Drops the packets in this one direction. */
  cut: (from: string, to: string) => named('partition', { shape: 'link', from, to, way: 'one' }),
  loss: (of: Targets, percent: number) => named('loss', { links: { of }, percent }),
  slowLinks: (latency: Latency) => named('slowLinks', latency),
  slowDisks: (targets: Targets, bytesPerSecond: number) => named('slowDisks', { targets, bytesPerSecond }),
  /** All nodes lose all their unsynced changes. */
  powerFailure: () => named('powerFailure', { targets: 'all', keeps: {} }),
  wipeAll: () => named('wipe', { targets: 'all', force: true }),
}

const requestPlan = z.object({ from: z.string(), to: z.string(), request: z.string(), times: z.int() }).partial()

/** The link and the first words of the request at which a plan acts, and how often it acts. */
export type RequestPlan = Readonly<z.infer<typeof requestPlan>>

/** Returns no field for a plan that names neither a request nor a link. */
export const readRequestPlan = (plan: Json | undefined): RequestPlan => requestPlan.safeParse(plan).data ?? {}

/** Replaces fields that `readRequestPlan` has found in an episode. */
export const withRequestPlan = (episode: PlannedEpisode, fields: { request: string } | { times: number }) =>
  ({ ...episode, plan: { ...(episode.plan as object), ...fields } }) satisfies PlannedEpisode

/**
 * A kill leaves the same files as a power failure that keeps every change, but the changes are still not durable. A
 * recovery that does not sync them lets later writes depend on them. Undefined if the failure loses anything.
 */
export const toKill = (episode: PlannedEpisode): PlannedEpisode | undefined => {
  const { losesUnsynced, keeps = {}, ...plan } = episode.plan as { losesUnsynced?: true; keeps?: CrashState }
  const states = new Set(Object.values(keeps))
  return losesUnsynced && states.size === 1 && states.has('all') ? { ...episode, plan } : undefined
}

/** The same fault for every packet, in place of a share of them. Undefined if it has no share. */
export const withAllPackets = (episode: PlannedEpisode): PlannedEpisode | undefined => {
  const { percent = 100 } = fieldsOf(episode.plan)
  return percent === 100 ? undefined : { ...episode, plan: { ...(episode.plan as object), percent: 100 } }
}
