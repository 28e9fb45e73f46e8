/** The parts of `schism hunt` that differ in containers: which faults are possible, minimizing, and what is saved. */

import type { RunRecord } from '../../results/run.ts'
import type { Catalog } from '../catalog.ts'
import { monotonicMs } from '../clock.ts'
import { dockerCluster } from '../cluster/docker/docker.ts'
import { defaultsOf } from '../define.ts'
import { EnvironmentError } from '../errors.ts'
import { wilsonInterval } from '../judge/violation-share.ts'
import { abilities } from '../plugin/capabilities/abilities.ts'
import type { System } from '../plugin/system.ts'
import type { ResolvedSystem } from '../user-systems/resolve.ts'
import type { ContainerPlayers } from './container-players.ts'
import { changeRun } from './guide.ts'
import { type KeptRun, keepStored, type MinimizedViolation } from './keep.ts'
import { minimizeByRepeating } from './repeat.ts'
import { shrinkExactly } from './shrink-exactly.ts'
import type { ContainerTarget, HuntTarget } from './trial.ts'
import type { Violation } from './violation.ts'

/** Finds out which faults the system and this machine support. @param ofWorkers the abilities of other machines instead */
export const findContainerTarget = async (
  { system, words, variables, cluster }: ResolvedSystem,
  faults?: readonly string[],
  isMachine = false,
  ofWorkers?: readonly string[],
): Promise<ContainerTarget> => {
  if (cluster !== undefined)
    return {
      abilities: faults === undefined ? cluster.usualAbilities : cluster.abilities,
      words,
      variables,
      isOwn: true,
    }
  const support = isMachine || ofWorkers ? [] : await dockerCluster.support()
  const lacking = support.flatMap(({ name, state }) => (state === 'ok' ? [] : [name]))
  if (!hasData(system)) lacking.push('files', 'volume', 'disk-rate')
  const usable = ((!isMachine && ofWorkers) || Object.keys(abilities)).filter(
    (ability) => !lacking.includes(ability),
  )
  return { abilities: usable, words, variables, ...(isMachine && { isMachine }) }
}

/** Whether every node has a data folder, which disk faults need. */
const hasData = (system: System): boolean => {
  // An address reserved for documentation: nothing starts here.
  const peers = system
    .members(system.sizes.default)
    .map((member) => ({ ...member, address: '192.0.2.1' }))
  const options = defaultsOf(system.options)
  return peers.every((peer) => system.spec(peer, peers, options).dataFolder !== undefined)
}

export interface ContainerMinimizeOptions {
  readonly target: HuntTarget
  readonly catalog: Catalog
  readonly players: ContainerPlayers
  /** Time limit for minimizing, ms. No run starts after it. */
  readonly shrinkMs: number
  /** Findings folder to which to add this finding, if any. */
  readonly findings: string | undefined
  readonly printLine: (line: string) => void
  readonly signal: AbortSignal
}

/** Plays a changed run once. Undefined if it is impossible, is interrupted, or does not show the anomaly. */
export const playVariant = async (
  run: RunRecord,
  anomaly: string,
  { target, catalog, players, signal }: ContainerMinimizeOptions,
): Promise<Violation | undefined> => {
  const { quietTimeS: _, template: __, expect: ___, ...variant } = run
  const planned = changeRun(variant, {}, target, catalog)
  try {
    const played = planned && (await players.findViolation(planned, anomaly))
    return typeof played === 'string' ? undefined : played
  } catch (error) {
    if (signal.aborted) return undefined
    throw error
  }
}

/** Minimizes a violation whose runs are exact, and keeps only the smallest of the candidates in the store. */
export const minimizeExactly = async (
  hunted: MinimizedViolation['hunted'],
  first: Violation,
  options: ContainerMinimizeOptions,
): Promise<KeptRun> => {
  const { players, shrinkMs, findings, printLine, signal } = options
  const begun = monotonicMs()
  const isLate = (): boolean => monotonicMs() - begun >= shrinkMs
  let hasFailed = false
  const smallest = await shrinkExactly(first, {
    threads: players.threads,
    isOver: () => hasFailed || signal.aborted || isLate(),
    play: (run) =>
      playVariant(run, first.proof.anomaly.type, options).catch((error: unknown) => {
        if (!(error instanceof EnvironmentError)) throw error
        // The players have printed the reason. The smallest run so far is still worth keeping.
        hasFailed = true
        return undefined
      }),
  })
  players.removeCandidatesExcept(smallest)
  const found = { hunted, first, smallest, shrinkMs: monotonicMs() - begun }
  const kept = keepStored(found, players.resultOf(smallest), findings)
  if (isLate())
    printLine(`minimizing ran out of time (--shrink); to continue: schism shrink ${kept.folder}`)
  return kept
}

/** Minimizes a violation and saves the smallest run. An interrupt ends this; what was found by then is saved. */
export const minimizeInContainers = async (
  hunted: MinimizedViolation['hunted'],
  first: Violation,
  { target, catalog, players, shrinkMs, findings, signal }: ContainerMinimizeOptions,
): Promise<KeptRun> => {
  const begun = monotonicMs()
  const { smallest, violations, runs } = await minimizeByRepeating(first, {
    elapsed: () => (signal.aborted ? 1 : (monotonicMs() - begun) / shrinkMs),
    change: (run, changes) => changeRun(run, changes, target, catalog),
    play: async (run) => {
      try {
        return await players.findViolation(run, first.proof.anomaly.type)
      } catch (error) {
        if (signal.aborted) return 'invalid'
        throw error
      }
    },
  })
  const found = { hunted, first, smallest, shrinkMs: monotonicMs() - begun }
  const kept = keepStored(found, players.resultOf(smallest), findings)
  return { ...kept, repeated: { violations, runs, interval: wilsonInterval(violations, runs) } }
}
