/** Measures whether the host had processor time to spare. On a starved host, a correct system may seem to hang. */
import { cpus, loadavg } from 'node:os'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import type { RunningCluster } from '../backends/cluster.ts'
import { type Clock, milliseconds } from '../base/clock.ts'

type HostLoad = Extract<Observation, { readonly kind: 'host' }>

const INTERVAL_NS = milliseconds(100)

/** Starts to measure on a real clock. @returns a function that ends it and returns the result */
export const measureHostLoad = (clock: Clock): (() => HostLoad) => {
  const begun = clock.now()
  let due = begun
  let lateNs = 0
  let cancel = (): void => {}
  const addLateness = (): void => {
    lateNs += Math.max(0, clock.now() - due)
  }
  const tick = (): void => {
    addLateness()
    due = clock.now() + INTERVAL_NS
    cancel = clock.after(INTERVAL_NS, tick)
  }
  tick()
  return () => {
    cancel()
    addLateness()
    const lateShare = roundToHundredths(lateNs / Math.max(1, clock.now() - begun))
    return {
      kind: 'host',
      lateShare,
      loadPerCore: roundToHundredths(loadavg()[0]! / Math.max(1, cpus().length)),
    }
  }
}

/**
 * Adds the load of the Docker host to a measurement. That may be another machine, which can be overloaded while this
 * one is idle.
 */
export const addDockerHostLoad = async (
  own: HostLoad,
  cluster: Pick<RunningCluster, 'readLoad'>,
): Promise<HostLoad> => {
  // Errors are ignored here, because other code reports an unreachable Docker engine.
  const load = (await cluster.readLoad?.().catch(() => 0)) ?? 0
  return { ...own, loadPerCore: Math.max(own.loadPerCore, roundToHundredths(load)) }
}

const roundToHundredths = (value: number): number => Math.round(100 * value) / 100
