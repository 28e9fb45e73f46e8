/**
 * A checker is a pure function from a history to a verdict. The types require evidence for an invalid verdict and a reason
 * for an unknown one. Checkers never read the clock: the caller passes the limits as a function, so the same history and the
 * same limits give the same verdict.
 */

import type { Call, History } from './history/history.ts'
import type { Model } from './model.ts'
import type { DeclaredValues, OptionDeclarations } from './options.ts'

/** A proven violation of the property that was checked. */
export interface Anomaly {
  /** The literature's name for it, in kebab-case: `lost`, `stale-read`, `nonlinearizable`, `G1c`. */
  readonly type: string
  /** One sentence that a person can verify against the operations named. */
  readonly summary: string
  /** The proof: the `index` fields of the smallest set of invocations that shows the violation. */
  readonly ops: readonly number[]
  /** The affected elements, up to the first thousand. */
  readonly elements?: readonly (string | number)[]
  /** If the proof is a cycle of dependencies: its edges, those of the cycle first. */
  readonly edges?: readonly Edge[]
  /** If the summary cannot hold the whole proof: its steps, a line each. The lines of a case are indented. */
  readonly reasoning?: readonly string[]
  /** The node that misbehaved, if the anomaly is about one. */
  readonly node?: string
  /** When it happened, in ns of the history, if no operation shows it: a crash, for example. */
  readonly time?: number
}

/** An edge of a proof: `from` must come before `to`. Operations are identified by the `index` of their invocations. */
export interface Edge {
  readonly from: number
  readonly to: number
  /** The type of dependency, as in Elle: `process`, `realtime`, `wr`, `ww`, `rw`. */
  readonly relation: string
  /** A human-readable explanation of the edge. */
  readonly why: string
}

export type Stats = Readonly<Record<string, number | string>>

/** Why a checker has no verdict. Code reads these, and never the sentence in `reason`. */
export const unknownCodes = [
  /** Nothing in the history could have broken the promise: no client ever read, for example. */
  'vacuous',
  /** A kind of operation never succeeded. */
  'too-few-operations',
  /** The final reads did not start, did not complete, or were not answered. */
  'no-final-reads',
  /** A planned fault was not injected, or changed nothing. */
  'fault-without-effect',
  /** A fault was in place, but the system could not notice it: no cut link carried traffic. */
  'fault-unnoticed',
  /** The checker needs unique values, and one was written more than once. */
  'duplicate-writes',
  /** The history lacks the end of the run: the run was killed or interrupted, it failed, or the file was cut off. */
  'incomplete-run',
  /** The system did not fully serve after the last heal, but the evidence is too weak for a violation. */
  'not-recovered',
  /** The system failed after faults that it does not claim to survive, such as the loss of most disks. */
  'faults-beyond-tolerance',
  /** The system failed while the host lacked processor time or memory. */
  'starved-host',
  /** A node was killed, and neither by a fault nor for lack of memory. */
  'killed-from-outside',
  /** The system seemed to fail while the controller had no contact with its containers. */
  'lost-contact',
] as const
export type UnknownCode = (typeof unknownCodes)[number]

export type Verdict = {
  readonly stats?: Stats
  /** Remarks that do not change the result, such as "12 write skews, allowed at snapshot isolation". */
  readonly notes?: readonly string[]
} & (
  | { readonly valid: true }
  | { readonly valid: false; readonly anomalies: readonly [Anomaly, ...Anomaly[]] }
  | {
      readonly valid: 'unknown'
      readonly reason: string
      /** The kind of reason, for advice and for programs; absent: `undecided`. */
      readonly code?: UnknownCode
    }
)

/** The time and memory budget of a check. A checker polls it between steps and returns `unknown` once it is exceeded. */
export interface Limits {
  /**
   * Returns the reason why the checker must stop, or undefined if it may continue.
   * @param bytes the current size of the checker's own tables
   */
  readonly exceeded: (bytes: number) => string | undefined
  /** The caller ignores the proof of a violation, so the checker need not minimize it. */
  readonly isProofUnread?: true
}

/** Limits that never end a check: for small histories and tests. */
export const unlimited: Limits = { exceeded: () => undefined }

/**
 * Judges one history. Pure and deterministic; never throws on a well-formed history.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { type Checker, History, unlimited } from 'schism/checkers'
 *
 * const noNegativeRead: Checker = (history) => {
 *   const reads = [...history.operations()].filter(({ invoke, outcome }) => invoke.f === 'read' && outcome === 'ok')
 *   if (reads.length === 0) return { valid: 'unknown', reason: 'no read succeeded' }
 *   const wrong = reads.find(({ completion }) => !(Number(completion?.value) >= 0))
 *   if (wrong === undefined) return { valid: true }
 *   return { valid: false, anomalies: [{ type: 'negative', summary: 'a read was negative', ops: [wrong.invoke.index] }] }
 * }
 * const history = History.from([
 *   { process: 0, type: 'invoke', f: 'read', value: null },
 *   { process: 0, type: 'ok', f: 'read', value: -1 },
 * ])
 * assert.equal(noNegativeRead(history, unlimited).valid, false)
 * ```
 */
export interface Checker<C extends Call = Call> {
  (history: History<C>, limits: Limits): Verdict
  /** The sequential model that the checker uses, if it has one. */
  readonly model?: Model
}

/** The state before the first operation: `initial` applies to every key, and `initials` overrides it for single keys. */
export interface InitialValues {
  readonly initial?: unknown
  readonly initials?: Readonly<Record<string, unknown>>
}

/** The options of a transaction checker, other than the isolation level. */
export interface IsolationChoice extends InitialValues {
  /** Anomaly types that do not count as violations. */
  readonly tolerate?: readonly string[]
}

/** The options of a checker, and how to make the checker from them. */
export interface Configurable {
  readonly options: OptionDeclarations
  /** Whether `configure` accepts initial values. */
  readonly begins: boolean
  /**
   * Builds the checker with these option values.
   * @throws NotInModel for an initial value that the objects cannot hold
   */
  readonly configure: (values: DeclaredValues, initial?: InitialValues) => Checker
}

/** What a plug-in file in `checkers/` exports by default; its file name is the checker's name. */
export interface CheckerPlugin {
  /** One line for `schism list`. */
  readonly summary: string
  /** The checker with its default settings, as `schism check FILE --model NAME` runs it. */
  readonly check: Checker<Call>
  /** Restricts a user's checker to runs whose workload has this data type. */
  readonly dataType?: string
  /** Present if the checker has options (`--option NAME=VALUE`). */
  readonly configurable?: Configurable
  /**
   * Present if the checker is a consistency level (`--consistency`). Returns the checker for a model, or a sentence that
   * explains why this level cannot be checked with that model.
   */
  readonly against?: (model: Model) => Checker<Call> | string
  /** Present if the checker supports transaction isolation levels. */
  readonly isolation?: {
    /** All levels (`--consistency`). */
    readonly levels: readonly string[]
    /** The sources from which it can infer the version order of a key (`--version-order`). */
    readonly sources: readonly string[]
    /** The types of anomalies that it knows (`--tolerate`), without `-process` and `-realtime`. */
    readonly anomalies: readonly string[]
    /**
     * Builds the checker for a level (or an alias of it) and the given version-order sources. Returns undefined for an
     * unknown level.
     * @throws NotInModel for an invalid initial state
     */
    at(
      level: string,
      sources: readonly string[],
      choice?: IsolationChoice,
    ): Checker<Call> | undefined
  }
}

/** Worst of several verdicts: a violation beats unknown, unknown beats valid. */
export const worst = (verdicts: readonly Verdict['valid'][]): Verdict['valid'] =>
  verdicts.includes(false) ? false : verdicts.includes('unknown') ? 'unknown' : true
