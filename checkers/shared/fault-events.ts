/**
 * The events about faults in a history. Each episode is requested, installed with evidence, and healed with evidence.
 * Observations, such as leader changes and phases of the run, are events of their own.
 */
import type { History } from '../core/history/history.ts'

export type Json =
  | string
  | number
  | boolean
  | null
  | readonly Json[]
  | { readonly [k: string]: Json }

/** An observation of the system under test or its kernel, and whether it confirms that the fault (or its heal) took effect. */
export interface Evidence {
  readonly held: boolean
  /** One line a person can read: "6 of 6 cut links dropped a probe; 6 of 6 open links passed it". */
  readonly summary: string
  readonly details?: Json
  /** The fault is in place as planned, but has no effect: a partition that cuts no link, for example. */
  readonly changesNothing?: true
}

/**
 * The harm that a fault may do even to a correct system. A process exit that it explains is not reported as a crash.
 * - `may-end-targets`: a process on a target node may stop when it hits the fault, as many do after a disk error.
 * - `may-end-any-node`: the same for all nodes, because the fault is relative: clocks differ, or members change.
 * - `tears-data`: as `may-end-targets`; and a server may later refuse to start on a torn file, as Redis does.
 * - `damages-data`, `deletes-data`: its targets may refuse to run for the rest of the run.
 */
export type Harm =
  | 'may-end-targets'
  | 'may-end-any-node'
  | 'tears-data'
  | 'damages-data'
  | 'deletes-data'

/** A process of a node has ended, and schism did not end it. */
export interface Exit {
  readonly kind: 'exit'
  readonly node: string
  /** Both are absent for a simulated program that threw an error. */
  readonly exitCode?: number
  readonly signal?: string
  /** How long the process had run. */
  readonly upMs?: number
  /** The exception in its log, or else the last line. */
  readonly logLine?: string
  /** Its log has a panic, a failed assertion or an uncaught exception. */
  readonly hasFatalError?: true
  /** This kind of node (a simulated or Maelstrom program) never exits on purpose. */
  readonly isNeverIntended?: true
  /** In production a supervisor restarts the node, so it may exit in order to be restarted. */
  readonly isSupervised?: true
  readonly killedBy?: 'lack-of-memory' | 'outsider'
}

/** The result of the probe: after the final reads, clients resume the workload to test whether the system is serving. */
export interface Probe {
  readonly kind: 'probe'
  /** Counts, keyed by the node that the clients connect to. */
  readonly nodes: Readonly<Record<string, { readonly attempts: number; readonly answers: number }>>
  /** The workload has writes, but no write in the probe was answered. */
  readonly lacksWrite: boolean
  /** Nodes at which operations timed out until the end. */
  readonly silentNodes?: readonly string[]
  /** Kinds of operations (`f`) that got answers earlier in the run, and none at the end. */
  readonly failedKinds?: readonly string[]
  /** The time since the last answer, or since the last heal if that came later. */
  readonly silentMs: number
  /** The time that the system has to recover. */
  readonly timeoutMs: number
  /** The last error. */
  readonly error?: string
}

/** How much later than planned the host has delivered messages. */
export interface Lateness {
  readonly meanMs: number
  readonly maxMs: number
}

/** `value` of the nemesis' events about a fault; `f` is the fault's name. */
export type FaultRecord =
  /** type `invoke`: about to be injected. `planned` is the plan, before roles were resolved. */
  | {
      readonly phase: 'inject'
      readonly episode: number
      readonly planned: Json
      readonly harm?: Harm
    }
  /** type `ok` (it took effect) or `fail` (it did not). `done` is what was really done, roles resolved. */
  | {
      readonly phase: 'injected'
      readonly episode: number
      readonly targets: readonly string[]
      readonly done: Json
      /** From the request until the fault was installed, and from then until the evidence was in; ms. */
      readonly installMs: number
      readonly observeMs: number
      readonly evidence: Evidence
    }
  /** type `invoke`. */
  | { readonly phase: 'heal'; readonly episode: number }
  /** type `ok` or `fail`. */
  | {
      readonly phase: 'healed'
      readonly episode: number
      readonly healMs: number
      readonly observeMs: number
      readonly evidence: Evidence
    }
  /** type `info`: the episode was never injected; `reason` says why. */
  | {
      readonly phase: 'skipped'
      readonly episode: number
      readonly planned: Json
      readonly reason: string
    }

/** `value` of a nemesis `info` event with `f: 'observe'`. */
export type Observation =
  /** Recorded on a change: the nodes that now report themselves as leader. */
  | { readonly kind: 'primaries'; readonly primaries: readonly string[] }
  /** A node that was seen to lead in a term, for `election-safety`. */
  | { readonly kind: 'leader'; readonly term: string | number; readonly leader: string }
  /** How far nodes' clocks are ahead of the host's, in ms, sampled in runs that may inject clock faults. */
  | { readonly kind: 'clock'; readonly offsets: Readonly<Record<string, number>> }
  | { readonly kind: 'phase'; readonly phase: 'main' | 'recovery' | 'final' | 'end' }
  /** The main phase ends before its time limit, because a check of the history so far found this anomaly. */
  | { readonly kind: 'stopped'; readonly anomaly: string }
  /** The whole cluster serves again after the last heal. */
  | { readonly kind: 'recovered'; readonly afterMs: number }
  /** The cluster did not report that it was ready before the wait timed out. */
  | { readonly kind: 'unrecovered'; readonly afterMs: number; readonly reason: string }
  /** In a simulation: the nodes exchanged messages endlessly, so simulated time stopped advancing. */
  | { readonly kind: 'storm'; readonly events: number; readonly withinMs: number }
  /**
   * How many messages were sent so far, and how many errors of each kind the services answered. A run records it after the main
   * phase, and again after the final reads.
   */
  | {
      readonly kind: 'messages'
      readonly refusals?: Readonly<Record<string, number>>
      readonly all: number
      readonly betweenServers: number
      /** Since the start of the run, or since the last observation of this kind. */
      readonly late?: Lateness
      readonly loadPerCore?: number
      /** The last read that a service has answered with an old value. */
      readonly staleRead?: string
    }
  | Exit
  | Probe
  /** The operation with this `index` got an answer that is malformed or contains a value that no client wrote. */
  | {
      readonly kind: 'malformed-answer'
      readonly operation: number
      readonly f: string
      readonly node: string
      readonly message: string
    }
  /** A Maelstrom program printed something that is not a valid message. */
  | { readonly kind: 'protocol-error'; readonly node: string; readonly message: string }
  /** The system did not recover, and the log of a node that still runs has this error. */
  | { readonly kind: 'logged-error'; readonly node: string; readonly logLine: string }
  /** The host's health while the system failed to recover: the fraction of time that schism's timers were late, and the load. */
  | { readonly kind: 'host'; readonly lateShare: number; readonly loadPerCore: number }
  /** The controller could not reach its containers for the last `forMs`. If `isFinal` is set, the run ends. */
  | { readonly kind: 'outage'; readonly forMs: number; readonly isFinal?: true }
  | {
      readonly kind: 'warning'
      readonly message: string
      /** The system could not notice this episode: its cut links carried no traffic, for example. */
      readonly unnoticedEpisode?: number
    }

/** An observation of one kind with its time, ns. */
export type ObservationOf<Kind extends Observation['kind']> = Extract<
  Observation,
  { readonly kind: Kind }
> & { readonly time: number }

/** One fault from request to heal, as it was executed. Times are ns since the run began. */
export interface Episode {
  readonly episode: number
  readonly fault: string
  readonly planned: Json
  readonly requestedAt: number
  readonly installedAt: number | undefined
  readonly healedAt: number | undefined
  /** When its heal ended, also if it failed. */
  readonly endedAt: number | undefined
  readonly harm: Harm | undefined
  readonly targets: readonly string[]
  readonly done: Json
  readonly installMs: number | undefined
  readonly evidence: Evidence | undefined
  readonly healEvidence: Evidence | undefined
  readonly error: string | undefined
}

type Draft = { -readonly [K in keyof Episode]: Episode[K] }

/** All fault episodes of a history in the order of their requests. O(events). */
export const readEpisodes = (history: History): readonly Episode[] => {
  const byNumber = new Map<number, Draft>()
  for (const event of history.nemesis()) {
    const record = event.value as FaultRecord | Observation
    if (typeof record !== 'object' || record === null || !('phase' in record)) continue
    if ('kind' in record) continue
    if (record.phase === 'inject')
      byNumber.set(record.episode, {
        episode: record.episode,
        fault: event.f,
        planned: record.planned,
        requestedAt: event.time,
        installedAt: undefined,
        healedAt: undefined,
        endedAt: undefined,
        harm: record.harm,
        targets: [],
        done: null,
        installMs: undefined,
        evidence: undefined,
        healEvidence: undefined,
        error: undefined,
      })
    const draft = byNumber.get(record.episode)
    if (draft === undefined) continue
    if (event.error !== undefined) draft.error = event.error
    if (record.phase === 'injected') {
      draft.targets = Array.isArray(record.targets) ? record.targets : []
      draft.done = record.done
      draft.installMs = record.installMs
      draft.evidence = record.evidence
      if (event.type === 'ok') draft.installedAt = event.time
    }
    if (record.phase === 'healed') {
      draft.healEvidence = record.evidence
      draft.endedAt = event.time
      if (event.type === 'ok') draft.healedAt = event.time
    }
  }
  return [...byNumber.values()]
}

/** An episode that was never injected, because its trigger did not occur. */
export interface SkippedEpisode {
  readonly episode: number
  readonly fault: string
  readonly reason: string
}

/** All episodes of a history that were planned and never began. O(events). */
export const readSkippedEpisodes = (history: History): readonly SkippedEpisode[] =>
  [...history.nemesis()].flatMap(({ f, value }) => {
    const record = value as FaultRecord | Observation
    if (typeof record !== 'object' || record === null || 'kind' in record) return []
    if (record.phase !== 'skipped') return []
    return [{ episode: record.episode, fault: f, reason: String(record.reason) }]
  })

/** All observations of a history with their times in ns. O(events). */
export const readObservations = (
  history: History,
): readonly (Observation & { readonly time: number })[] =>
  [...history.nemesis()].flatMap((event) =>
    event.f === 'observe' ? [{ ...(event.value as Observation), time: event.time }] : [],
  )

/** The observations of one kind. O(events). */
export const findObservations = <Kind extends Observation['kind']>(
  history: History,
  kind: Kind,
): readonly ObservationOf<Kind>[] =>
  readObservations(history).filter((one): one is ObservationOf<Kind> => one.kind === kind)

/** The episodes that the system could not notice, by number, each with the warning that says why. O(events). */
export const readUnnoticedEpisodes = (history: History): ReadonlyMap<number, string> =>
  new Map(
    findObservations(history, 'warning').flatMap(({ unnoticedEpisode, message }) =>
      unnoticedEpisode === undefined ? [] : [[unnoticedEpisode, message] as const],
    ),
  )

/** `kill #1` for the first episode of a run, as all reports name it. */
export const nameEpisode = ({
  fault,
  episode,
}: {
  readonly fault: string
  readonly episode: number
}): string => `${fault} #${episode + 1}`
