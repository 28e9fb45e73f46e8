/**
 * Reads the nemesis events of a history. An episode is one fault from injection to heal: it is requested, installed and
 * healed, and the last two events carry evidence that they worked. Observations, such as leader changes and phases of
 * the run, are separate events.
 */

import type { History } from '../core/history/history.ts'
import type { CrashSite } from './crash-site.ts'
import type { Departure } from './departures.ts'
import type { FaultEffects } from './fault-effects.ts'
import type { ProbedAction, Settling } from './final-events.ts'
import { inferEffects } from './implied-effects.ts'
import type { LogObservation } from './log-events.ts'

export type Json = string | number | boolean | null | readonly Json[] | { readonly [k: string]: Json }

/** An observation of the system or its kernel that shows whether a fault, or its heal, took effect. */
export interface Evidence {
  /** Whether the observation confirms that the fault or heal took effect. */
  readonly held: boolean
  /** One line a person can read: "6 of 6 cut links dropped a probe; 6 of 6 open links passed it". */
  readonly summary: string
  readonly details?: Json
  /** The fault is in place as planned, but has no effect: a partition that cuts no link, for example. */
  readonly changesNothing?: true
}

/**
 * The harm that a fault may do even to a correct system. Process exits that this harm explains are not reported as
 * crashes.
 * - `may-end-targets`: a process on a target node may exit when it hits the fault, as many do after a disk error.
 * - `may-end-any-node`: a system may declare that it stops after this clock or membership fault.
 * - `tears-data`: like `may-end-targets`, and a server may later refuse to start on a torn file, as Redis does.
 * - `damages-data`, `deletes-data`: the target nodes may stay down for the rest of the run.
 */
export type FaultHarm = 'may-end-targets' | 'may-end-any-node' | 'tears-data' | 'damages-data' | 'deletes-data'

/** Records that a node's process exited although schism did not stop it. */
export interface Exit {
  readonly kind: 'exit'
  readonly node: string
  /** The exit code or signal. Both are absent if a simulated program threw an error. */
  readonly exitCode?: number
  readonly signal?: string
  /** Both are also absent for a process on a user's host that schism has not started. */
  readonly isStatusUnknown?: true
  /** Only virtual time records it. Without `signal`, a child has crashed, and `exitCode` passes that on. */
  readonly site?: CrashSite
  /** How long the process had run. */
  readonly upMs?: number
  /** The exception in the process's log or, if there is none, the log's last line. */
  readonly logLine?: string
  /** The function that has thrown that exception, by its stack trace. */
  readonly thrownIn?: string
  /** Set if the process's log shows a panic, a failed assertion or an uncaught exception. */
  readonly hasFatalError?: true
  /** This kind of node (a simulated or Maelstrom program) never exits on purpose. */
  readonly isNeverIntended?: true
  /** In production a supervisor restarts the node, so it may exit in order to be restarted. */
  readonly isSupervised?: true
  /** A fault has killed the node before, and nothing says that it may run twice. */
  readonly mayBeJob?: true
  /** The node has ended with code 0, and nothing says that it must keep running. */
  readonly hasFinished?: true
  readonly killedBy?: 'lack-of-memory' | 'outsider'
}

/** Records that an assertion inside the system failed. */
export interface FailedAssertion {
  readonly kind: 'assertion'
  readonly node: string
  readonly message: string
  /** The values that the system reported with it, as JSON text that may be cut short. */
  readonly details?: string
  /**
   * Set if a real process reported it through an Antithesis SDK. The event's time is then when schism read the record.
   */
  readonly isFromSdk?: true
}

/**
 * The result of the liveness probe. After the final reads, clients resume the workload to test whether the system
 * serves requests.
 */
export interface LivenessProbe {
  readonly kind: 'probe'
  /** The number of attempted and of answered operations at each node. */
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

/** How much later than scheduled the host delivered messages. */
export interface DeliveryDelay {
  readonly meanMs: number
  readonly maxMs: number
}

/** The `value` of a nemesis event about a fault. The event's `f` is the fault's name. */
export type FaultRecord =
  /**
   * An `invoke` event: the fault is about to be injected. `planned` holds its parameters, before roles such as `leader`
   * are resolved to nodes.
   */
  | {
      readonly phase: 'inject'
      readonly episode: number
      readonly planned: Json
      readonly harm?: FaultHarm
      readonly effects?: FaultEffects
    }
  /**
   * An `ok` event if the fault took effect, otherwise `fail`. `done` holds the actual parameters, with roles resolved
   * to nodes.
   */
  | {
      readonly phase: 'injected'
      readonly episode: number
      readonly targets: readonly string[]
      readonly done: Json
      /** How long the fault has waited for a leader before it began to act, in ms. */
      readonly waitMs?: number
      /** The time it took to install the fault, and then to collect the evidence, in ms. */
      readonly installMs: number
      readonly observeMs: number
      readonly evidence: Evidence
    }
  /** An `invoke` event: the fault is about to be healed. */
  | { readonly phase: 'heal'; readonly episode: number }
  /** An `ok` event if the heal took effect, otherwise `fail`. */
  | {
      readonly phase: 'healed'
      readonly episode: number
      readonly healMs: number
      readonly observeMs: number
      readonly evidence: Evidence
    }
  /** An `info` event: the fault was never injected, and `reason` says why. */
  | {
      readonly phase: 'skipped'
      readonly episode: number
      readonly planned: Json
      readonly reason: string
    }

/** All that decides the input of a call, beside the results of earlier calls. */
export type CallChoices = {
  /** The call's number. A retry has that of the call which it repeats. */
  readonly id: number
  /** The random values, in order. One that has picked an earlier call comes with the `id` of that call. */
  readonly random?: (number | [value: number, picked: number])[]
  /** The `id` of the last call without which the input would have been another. */
  readonly after?: number
}

/** `value` of a nemesis `info` event with `f: 'observe'`. */
export type Observation =
  /** The nodes that report themselves as leader. Recorded whenever this set changes. */
  /** `isInferred`: the system has not reported these leaders; schism has inferred them from the traffic. */
  | {
      readonly kind: 'primaries'
      readonly primaries: readonly string[]
      readonly isInferred?: true
    }
  /** A node was observed to be the leader of a term. The `election-safety` checker reads these. */
  | { readonly kind: 'leader'; readonly term: string | number; readonly leader: string }
  /** How far nodes' clocks are ahead of the host's, in ms, sampled in runs that may inject clock faults. */
  | { readonly kind: 'clock'; readonly offsets: Readonly<Record<string, number>> }
  | { readonly kind: 'phase'; readonly phase: 'main' | 'recovery' | 'final' | 'end' }
  /** The main phase ends before its time limit, because a check of the history so far found this anomaly. */
  | { readonly kind: 'stopped'; readonly anomaly: string }
  /** The system has passed a checkpoint of the plan. */
  | { readonly kind: 'checkpoint' }
  /** The whole cluster serves again after the last heal. */
  | { readonly kind: 'recovered'; readonly afterMs: number }
  /** The cluster did not report that it was ready before the wait timed out. */
  | { readonly kind: 'unrecovered'; readonly afterMs: number; readonly reason: string }
  /** In a simulation: the nodes exchanged messages endlessly, so simulated time stopped advancing. */
  | { readonly kind: 'storm'; readonly events: number; readonly withinMs: number }
  /**
   * The number of messages sent so far, and the number of error replies from services by kind. A run records this after
   * the main phase and again after the final reads.
   */
  | {
      readonly kind: 'messages'
      readonly refusals?: Readonly<Record<string, number>>
      readonly all: number
      readonly betweenServers: number
      /** The delivery delay since the previous `messages` observation, or since the start of the run. */
      readonly late?: DeliveryDelay
      readonly loadPerCore?: number
      /** The last read that a service answered with a stale value. */
      readonly staleRead?: string
    }
  | Exit
  | FailedAssertion
  /**
   * On virtual time: the supervisor has refused a call that Linux would have run, so it may be the cause of a later
   * failure.
   */
  | {
      readonly kind: 'difference'
      readonly node: string
      readonly message: string
      /** The node first met it while it started, and got ready all the same. */
      readonly isSurvived?: true
    }
  /** The file with the records of a node's Antithesis SDK could not be read completely. */
  | { readonly kind: 'unread-assertions'; readonly node: string; readonly reason: string }
  | LivenessProbe
  /** The operation with this `index` got an answer that is malformed or contains a value that no client wrote. */
  | {
      readonly kind: 'malformed-answer'
      readonly operation: number
      readonly f: string
      readonly node: string
      readonly message: string
    }
  /** The objects that the system has created for this run, such as random tables: the definition of each name. */
  | { readonly kind: 'setup'; readonly definitions: Readonly<Record<string, string>> }
  /** The statements that the client sent for the operation with this `index`. */
  | { readonly kind: 'sent'; readonly operation: number; readonly statements: readonly string[] }
  /** What has decided the input of the operation with this `index`. */
  | { readonly kind: 'choices'; readonly operation: number; readonly choices: CallChoices }
  /** What the check of an invariant has said during the run. Each number is the `index` of an operation. */
  | {
      readonly kind: 'checked'
      readonly invariant: string
      /** Its verdicts in the process of the actions, where it sees their variables. */
      readonly right: readonly number[]
      readonly wrong: readonly number[]
      /** Its query has returned nothing, and has passed on all the wrong answers that schism tried. */
      readonly cannotFail?: true
      /** Present if the history masks secrets: why each true answer is wrong, or null if it is right. */
      readonly unmasked?: readonly (readonly [operation: number, problem: string | null])[]
      /**
       * Present if it masks secrets that a key function or a model reads: the key of each true input, or the model's
       * verdict.
       */
      readonly keys?: readonly (readonly [operation: number, key: string])[]
      readonly verdict?: Json
    }
  | ({ readonly kind: 'settling' } & Settling)
  /** Each call of this query or action has made only requests such as this one, and has got 404 for all. */
  | { readonly kind: 'not-found'; readonly f: string; readonly request: string }
  /** This read-only action only asserts. Its result of null stands for no result, and not for an empty answer. */
  | { readonly kind: 'no-result'; readonly f: string }
  /** At the end of a test, clients have called each action until it succeeded, or was refused and may run out. */
  | { readonly kind: 'action-probe'; readonly actions: readonly ProbedAction[]; readonly runOut?: readonly string[] }
  /** The same run without its faults has ended, and these actions and queries worked then. `finished` are its jobs. */
  | {
      readonly kind: 'control'
      readonly working: readonly string[]
      readonly finished?: readonly string[]
    }
  /** What the calls of a visit have given one at a time (`data-types/invariants/visits/references.ts`). */
  | { readonly kind: 'reference'; readonly request: unknown; readonly result: unknown }
  /** A node has looked up a name or connected to an address, and neither a service nor the test answers for it. */
  | { readonly kind: 'unknown-host'; readonly node: string; readonly host: string }
  | Departure
  | LogObservation
  /** A job of the deployment has a schedule. With `ended`, one of its runs has just ended. */
  | {
      readonly kind: 'scheduled-job'
      readonly node: string
      readonly ended?: { readonly hasSucceeded: boolean; readonly upMs: number }
    }
  /** A storage engine has declared that a power failure may take back a write that it has only shown. */
  | { readonly kind: 'shows-unsynced' }
  /** A Maelstrom program printed something that is not a valid message. */
  | { readonly kind: 'protocol-error'; readonly node: string; readonly message: string }
  /** The system did not recover, and the log of a node that still runs has this error. */
  | { readonly kind: 'logged-error'; readonly node: string; readonly logLine: string }
  /** While the system failed to recover: the fraction of time that schism's timers fired late, and the CPU load. */
  | { readonly kind: 'host'; readonly lateShare: number; readonly loadPerCore: number }
  /** The controller could not reach its containers for the last `forMs`. If `isFinal` is set, the run ends. */
  | { readonly kind: 'outage'; readonly forMs: number; readonly isFinal?: true }
  | {
      readonly kind: 'warning'
      readonly message: string
      /** The number of an episode that the system has not met, such as a partition of idle links. */
      readonly unnoticedEpisode?: number
      /** Set if that fault declares that it may miss by chance. */
      readonly mayMiss?: true
      /** Set if that fault waited for something that came never or too late, such as a call of `fsync`. */
      readonly hasNotFired?: true
    }

/** An observation of the given kind, with its time in ns. */
export type TimedObservation<Kind extends Observation['kind']> = Extract<Observation, { readonly kind: Kind }> & {
  readonly time: number
}

/** One fault from request to heal, as it was executed. Times are ns since the run began. */
export interface Episode {
  readonly episode: number
  readonly fault: string
  readonly planned: Json
  /** If the fault has waited for a leader, this is the end of that wait. */
  readonly requestedAt: number
  readonly installedAt: number | undefined
  readonly healedAt: number | undefined
  /** When the attempt to heal the fault ended, whether or not it succeeded. */
  readonly endedAt: number | undefined
  readonly harm: FaultHarm | undefined
  readonly effects: FaultEffects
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
        effects: record.effects ?? inferEffects(event.f, record.planned),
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
      if (typeof record.waitMs === 'number')
        draft.requestedAt = Math.min(event.time, draft.requestedAt + Math.round(record.waitMs * 1e6))
      draft.evidence = record.evidence
      if (event.type === 'ok') draft.installedAt = event.time
    }
    if (record.phase === 'healed') {
      draft.healEvidence = record.evidence
      draft.endedAt = event.time
      if (event.type === 'ok') draft.healedAt = event.time
    }
  }
  return [...byNumber.values()].sort((a, b) => a.requestedAt - b.requestedAt)
}

type Observations = readonly (Observation & { readonly time: number })[]

/** Dozens of rules ask each history for its observations. */
const observations = new WeakMap<History, Observations>()

/** All observations of a history with their times in ns. O(events) for the first call. */
export const readObservations = (history: History): Observations => {
  const found =
    observations.get(history) ??
    [...history.nemesis()].flatMap((event) =>
      event.f === 'observe' ? [{ ...(event.value as Observation), time: event.time }] : [],
    )
  observations.set(history, found)
  return found
}

/** The observations of one kind. O(events). */
export const findObservations = <Kind extends Observation['kind']>(
  history: History,
  kind: Kind,
): readonly TimedObservation<Kind>[] =>
  readObservations(history).filter((one): one is TimedObservation<Kind> => one.kind === kind)

/** Returns the name that reports use for a fault episode, such as `kill #1` for the first episode of a run. */
export const formatEpisodeName = ({ fault, episode }: { readonly fault: string; readonly episode: number }): string =>
  `${fault} #${episode + 1}`
