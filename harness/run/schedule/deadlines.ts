/** Limits the time of each step of a fault. */
import { type Clock, withDeadline } from '../../base/clock.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { Cluster } from '../../plugin/cluster.ts'

/** Default deadlines for each step of a fault, ms. */
export const DEADLINES_MS = { injection: 120_000, evidence: 60_000, heal: 60_000 } as const

export class StepTimeout extends EnvironmentError {}

/** Runs a step of a fault. @throws EnvironmentError if it exceeds its deadline; the step is not stopped */
export const withFaultDeadline = <T>(
  clock: Clock,
  what: keyof typeof DEADLINES_MS,
  work: () => Promise<T>,
  ms: number = DEADLINES_MS[what],
): Promise<T> => withDeadline(clock, ms, work, () => new StepTimeout(`its ${what} timed out after ${ms / 1000} s`))

/**
 * Makes every later use of an episode's copy of the cluster throw. An injection that has timed out may still be
 * waiting, for example for a leader. If it acted after its heal, the fault would stay, and the system would get the
 * blame.
 */
export const revoke = (cluster: Cluster, reason: unknown): void => {
  const get = (): never => {
    throw reason
  }
  for (const name of Object.keys(cluster)) Object.defineProperty(cluster, name, { get })
}
