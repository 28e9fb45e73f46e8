/**
 * A checker is a pure function from a history to a verdict. The types require evidence for an invalid verdict and a
 * reason for an unknown one. Checkers never read the clock: the caller passes the limits as a function, so the same
 * history and the same limits give the same verdict.
 */

import type { Cause } from './cause.ts'
import type { UsedExcuse } from './excuses.ts'
import type { Call, History } from './history/history.ts'
import type { Mistake } from './mistakes.ts'
import type { Model } from './model.ts'
import type { DeclaredValues, OptionDeclarations } from './options.ts'

/** A proven violation of the property that was checked. */
export interface Anomaly {
  /** The anomaly's name in the literature: `lost`, `stale-read`, `nonlinearizable`, `G1c`. */
  readonly type: string
  /** One sentence that describes the violation. A reader can verify it against the operations in `ops`. */
  readonly summary: string
  /** The proof: the `index` fields of the smallest set of invocations that shows the violation. */
  readonly ops: readonly number[]
  /** The affected elements, up to the first thousand. */
  readonly elements?: readonly (string | number)[]
  /**
   * The dependency edges, if the proof is a cycle. The edges of the cycle come first, then the edges that justify them.
   */
  readonly edges?: readonly Edge[]
  /**
   * The steps of the proof, one per line, if it is too long for the summary. Steps inside a case distinction are
   * indented.
   */
  readonly reasoning?: readonly string[]
  /** The report in the node's log that shows it, with the beginning of its stack trace. */
  readonly log?: readonly string[]
  /** The node that misbehaved, if the anomaly is about one. */
  readonly node?: string
  /**
   * The time of the anomaly, in ns since the run began. Set for anomalies that involve no operation, such as a crash.
   */
  readonly time?: number
  /** What tells this bug from others of the same rule, as far as the checker knows it. */
  readonly cause?: Cause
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

/** Named counters and measurements that a checker reports along with its verdict. */
export type Stats = Readonly<Record<string, number | string>>

/**
 * The reasons for an `unknown` verdict that say that something is wrong, in the system or in its test. The others say
 * "not tested".
 */
export const suspiciousCodes = [
  /** An invariant could not read an answer, or its check threw a `TypeError`. */
  'unexpected-answer',
  /** A query failed, or most calls of an action did, before any fault. */
  'unexpected-error',
  /** An action or a query no longer worked at the end of the run, and nothing shows that a fault has caused that. */
  'stopped-working',
  /** A check depends on variables that the actions change, so the history does not decide it. */
  'shared-state',
  /** A check or a model would accept any answer. */
  'check-cannot-fail',
  /** Runs of the same calls without faults differ in more than noise, so they cannot judge a disturbed one. */
  'references-disagree',
  /** Such a run is missing, or has not reached its end. */
  'no-reference',
  'background-work',
  /** A process stopped in an orderly way after a clock or membership fault, and something else may be the cause. */
  'undeclared-stop',
] as const

/** Machine-readable reasons for an `unknown` verdict. Programs should test these codes instead of parsing `reason`. */
export const unknownCodes = [
  /** The history could not have shown a violation, for example because no client ever read. */
  'vacuous',
  /** The run never reached the situation that tests one of its main rules. */
  'rule-not-tested',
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
  /** A stored history has masks in place of secrets, and a user's checker may need the true values. */
  'masked-values',
  /** The history lacks the end of the run: the run was killed or interrupted, it failed, or the file was cut off. */
  'incomplete-run',
  /** The system did not fully serve after the last heal, but the evidence is too weak for a violation. */
  'not-recovered',
  /** The system failed after faults that it does not claim to survive, such as the loss of most disks. */
  'faults-beyond-tolerance',
  /** The system failed while the host was short of CPU or memory. */
  'starved-host',
  /** Something outside the test killed a node: it was neither a fault nor the out-of-memory killer. */
  'killed-from-outside',
  /** The system failed after a fault had made a job run twice, which its deployment would not do. */
  'repeated-job',
  'differs-from-linux',
  /** A program has started from data in the user's files, which no client of the run has written. */
  'inherited-data',
  /** The system seemed to fail while the controller had no contact with its containers. */
  'lost-contact',
  ...suspiciousCodes,
] as const
export type UnknownCode = (typeof unknownCodes)[number]

/** The result of a check: valid, invalid with at least one anomaly, or unknown with a reason. */
export type Verdict = {
  readonly stats?: Stats
  /** Remarks that do not change the result, such as "12 write skews, allowed at snapshot isolation". */
  readonly notes?: readonly string[]
  /** What has passed only with an excuse. */
  readonly excuses?: readonly UsedExcuse[]
} & (
  | { readonly valid: true }
  | { readonly valid: false; readonly anomalies: readonly [Anomaly, ...Anomaly[]] }
  | {
      readonly valid: 'unknown'
      readonly reason: string
      /** The machine-readable form of `reason`. If it is absent, the checker simply could not decide. */
      readonly code?: UnknownCode
      /** The mistake in a test file that explains it. */
      readonly mistake?: Mistake
    }
)

/** Something that must happen in a history before the history can show that a rule holds. */
export interface Situation {
  /** A noun phrase: "a compare-and-set whose condition was false". */
  readonly text: string
  /** The options of the workload that bring it about. A hunt tries them if a run has lacked it. */
  readonly options?: Readonly<Record<string, string>>
  /**
   * Set if it takes two clients. A run with one client does not require it, unless that is the workload's whole
   * purpose.
   */
  readonly needsTwoClients?: true
  /**
   * Counts how often it occurred. Undefined if the rule does not apply to such a history, as a rule about removes does
   * not apply to registers.
   * @param stats the numbers in the checker's verdict
   */
  count(history: History, stats: Stats): number | undefined
  /** Whether `count` examines only a part of this history. Absent if it is always exact. */
  isLowerBound?(history: History): boolean
}

/** One sentence of a promise. */
export interface Rule {
  /** Unique among the rules of its checker. */
  readonly name: string
  /** What the rule promises: "a cancelled job does not run again". */
  readonly says: string
  /** The headline of a violation, without its subject, which is the system: "ran a cancelled job". */
  readonly broken: string | ((anomaly: Anomaly, stats: Stats) => string)
  /** The paper, specification or analysis that states the rule. */
  readonly source: string
  readonly situation: Situation
  /**
   * The types of the anomalies that break it, or a test. The first rule that fits gets an anomaly. Default: its name.
   */
  readonly anomalies?: readonly string[] | ((anomaly: Anomaly, history: History) => boolean)
  /** A run that never tested a main rule is unknown. */
  readonly isMain?: true
  /** Set if the rule follows from the promised consistency model. Only then does a violation quote that promise. */
  readonly isOfModel?: true
}

/**
 * The time and memory budget of a check. A checker polls it between steps and returns `unknown` once it is exceeded.
 */
export interface Limits {
  /**
   * Returns the reason why the checker must stop, or undefined if it may continue.
   * @param bytes the current size of the checker's own tables
   */
  readonly exceeded: (bytes: number) => string | undefined
  /** Set if the caller needs only the verdict. The checker may then skip minimizing the proof. */
  readonly isProofUnread?: true
}

/** Limits that never stop a check. Use them for small histories and in tests. */
export const unlimited: Limits = { exceeded: () => undefined }

/**
 * Judges one history. Pure and deterministic; never throws on a well-formed history.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { type Checker, History, unlimited } from 'schism'
 *
 * const noNegativeRead: Checker = (history) => {
 *   const reads = [...history.operations()].filter(({ invoke, outcome }) => invoke.f === 'read' && outcome === 'ok')
 *   if (reads.length === 0) return { valid: 'unknown', reason: 'no read succeeded' }
 *   const wrong = reads.find(({ completion }) => !(Number(completion?.value) >= 0))
 *   if (wrong === undefined) return { valid: true }
 *   const anomaly = { type: 'negative', summary: 'a read was negative', ops: [wrong.invoke.index] }
 *   return { valid: false, anomalies: [anomaly] }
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
  /** The rules that it checks. A verdict lists each of them as held, broken or not tested. */
  readonly rules?: readonly Rule[]
}

/**
 * The state before the first operation: `initial` applies to every key, and `initials` overrides it for single keys.
 */
export interface InitialValues {
  readonly initial?: unknown
  readonly initials?: Readonly<Record<string, unknown>>
}

/** The options of a transaction checker, other than the isolation level. */
export interface IsolationOptions extends InitialValues {
  /** Anomaly types that do not count as violations. */
  readonly tolerate?: readonly string[]
}

/** Declares a checker's options and builds the checker from their values. */
export interface Configurable {
  readonly options: OptionDeclarations
  /** Whether `configure` uses its `initial` argument. If not, the command line rejects initial values. */
  readonly acceptsInitialValues: boolean
  /**
   * Builds the checker with these option values.
   * @throws UnsupportedOperationError if an initial value is invalid for the data type
   */
  readonly configure: (values: DeclaredValues, initial?: InitialValues) => Checker
}

/** The default export of a plug-in file in `checkers/`. The file's name is the checker's name. */
export interface CheckerPlugin {
  /** One line for `schism list`. */
  readonly summary: string
  /** The checker with its default settings, as `schism check FILE --model NAME` runs it. */
  readonly check: Checker<Call>
  /** Restricts a user's checker to runs whose workload has this data type. */
  readonly dataType?: string
  /** For a user's checker: the lines of the nodes' logs that a run records for it. */
  readonly logs?: RegExp
  /** Present if the checker has options (`--option NAME=VALUE`). */
  readonly configurable?: Configurable
  /**
   * Present if the checker is a consistency level (`--promise`). Returns the checker for a model, or a sentence that
   * explains why this level cannot be checked with that model.
   */
  readonly against?: (model: Model) => Checker<Call> | string
  /** Present if the checker supports transaction isolation levels. */
  readonly isolation?: {
    /** All levels (`--promise`). */
    readonly levels: readonly string[]
    /** The sources from which the checker can infer the version order of a key (`--version-order`). */
    readonly sources: readonly string[]
    /** The anomaly types that `--tolerate` accepts, without their `-process` and `-realtime` variants. */
    readonly anomalies: readonly string[]
    /**
     * Builds the checker for a level (or an alias of it) and the given version-order sources. Returns undefined for an
     * unknown level.
     * @throws UnsupportedOperationError for an invalid initial state
     */
    at(level: string, sources: readonly string[], choice?: IsolationOptions): Checker<Call> | undefined
  }
}

/** Combines verdicts: false if any is false, otherwise unknown if any is unknown, otherwise true. */
export const combineValidity = (verdicts: readonly Verdict['valid'][]): Verdict['valid'] =>
  verdicts.includes(false) ? false : verdicts.includes('unknown') ? 'unknown' : true
