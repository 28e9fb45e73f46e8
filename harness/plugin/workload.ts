/** Workloads: what clients do in a run, and which checkers judge the history. */

import type { Checker } from '../../checkers/core/checker.ts'
import type { Call, HistoryEvent, Key } from '../../checkers/core/history/history.ts'
import type { AtomicSettings } from '../../checkers/data-types/invariants/visits/atomic.ts'
import type { CallChoices, Observation } from '../../checkers/shared/fault-events.ts'
import type { LogSettings } from './capabilities/logs.ts'
import type { Client, OpenClient } from './client.ts'
import type { DataType } from './data-types.ts'
import type { Generator } from './generator.ts'
import type { Options, OptionTexts, OptionValues } from './options.ts'
import type { Body } from './program.ts'
import type { Random } from './random.ts'
import type { Claim, Promised } from './system.ts'

/** Calls that look at the whole state in the middle of a run. */
export interface Checkpoint<C extends Call = Call> {
  readonly calls: Generator<C>
  /** Is asked after the calls. False if only the final phase can tell whether the system is sound. */
  hasPassed?(): boolean
}

export interface Plan<C extends Call = Call> {
  /** The calls during the main phase, while faults are injected. */
  readonly generator: Generator<C>
  /**
   * The final reads, after all faults are healed and the cluster is ready: they show the final state of every node. A
   * function gets the keys that clients used, in the order of their first use.
   */
  readonly final?: Generator<C> | ((keys: readonly Key[]) => Generator<C>)
  /**
   * Lets the checkers see the damage of a fault before later calls can repair it. It gets the keys so far.
   * @param mustSettle the next fault may drop work that the system has put off, such as a late retry
   */
  checkpoint?(keys: readonly Key[], mustSettle?: boolean): Checkpoint<C>
  /**
   * Set if the clients hold something, such as a lock. The final calls then use the same clients, even if some nodes
   * have none.
   */
  readonly keepsClients?: true
  /**
   * Set if nothing may follow the final calls. Otherwise, clients then go on with the workload to see whether the
   * system serves.
   */
  readonly endsWithFinalCalls?: true
  /** Set if the clients may get their credentials only once. When those expire, any call may fail in any way. */
  readonly mayLogIn?: boolean
  /** The kinds of calls whose effect is meant to expire. */
  readonly expiring?: readonly string[]
  /** Set if the system promises when its effects are there. No connection is then reset before its keepalive is due. */
  readonly hasDeadline?: boolean
  /** Called with every client event, for final reads that depend on which writes were acknowledged. */
  observe?(event: HistoryEvent<C>): void
  /**
   * Wraps each client, for example so that it refuses calls that the generator would never make. A minimized or
   * handwritten plan can contain such calls, and the system must not be blamed for how its client handles them.
   */
  guard?(client: Client<C>): Client<C>
  /** The operations that read the whole final state. They get five times the usual timeout. */
  readonly slowReads?: ReadonlySet<string>
  /** For inputs that depend on earlier results. Plans then store the choices behind a call, and not only its value. */
  readonly choices?: {
    /** Is called as a call begins. Returns undefined if its value does not come from choices. */
    record(call: C, invocation: HistoryEvent<C>): CallChoices | undefined
    /** Returns the call that these choices give now; undefined if they give none. */
    replay(f: string, choices: CallChoices): C | undefined
  }
  /**
   * Returns the calls that show whether each kind of operation has recovered. They follow the final reads, and stay out
   * of the history. Thread n calls the nth of the `servers`.
   * @param timeoutMs how long the system has to recover; 0 in a run without faults
   */
  probe?(timeoutMs: number): Generator<C>
  /**
   * For a user's application: the texts that its clients have sent. A report shows only these of traffic that it cannot
   * mask.
   */
  listSentTexts?(): readonly string[]
  /** Present if references judge the run: the same calls, one at a time and without faults. */
  readonly visit?: AtomicSettings
  /** Returns what the history should record when all calls have ended. */
  conclude?(): Promise<readonly Observation[]>
  /** The checkers, keyed by their names in the verdict. */
  readonly checkers: Readonly<Record<string, Checker<C>>>
}

/**
 * Maps each consistency level that a workload can check, strongest first, to the promised models that are checked at
 * that level. If several levels list a model, the first one applies.
 * @example { linearizable: atLeast('linearizable'), eventual: ['eventual', 'best-effort'] }
 */
export type PromiseLevels<L extends string = string> = Readonly<Record<L, readonly Promised[]>>

export interface PlanContext<O extends Options = Options, L extends string = string> {
  readonly random: Random
  /** Number of client threads. Process numbers start as 0 … threads-1. */
  readonly threads: number
  /** The names of the nodes that clients connect to. */
  readonly servers?: readonly string[]
  readonly options: OptionValues<O>
  /** The promise of the run: the system's claim for the data type, or `--promise`. */
  readonly claimed: string
  /**
   * The key of the workload's `promises` that lists `claimed`. If the workload has no `promises`, this equals
   * `claimed`.
   */
  readonly level: L
  /** The `timestampOrder` of the system's claim. */
  readonly timestampOrder?: 'session' | 'replica' | undefined
}

/** A workload. `C` is the call type of its data type, or any call if the harness does not know the data type. */
export interface Workload<
  T extends DataType = DataType,
  O extends Options = Options,
  C extends Call = Call,
  L extends string = string,
> {
  /** One line for `schism list`. */
  readonly summary: string
  /** The data type whose client it uses. */
  readonly client: T
  /** The operations (`f`) without side effects. If one is indeterminate, it completes as `fail`, not `info`. */
  readonly safe: readonly C['f'][]
  readonly options: O
  /**
   * The consistency models that the workload can check. Promising any other model is a usage error. Default: all
   * models.
   */
  readonly promises?: PromiseLevels<L>
  /** Draws options for a run of a hunt, where the `drawn` values of an option cannot say which systems they suit. */
  drawOptions?(claim: Claim<Promised>, random: Random): OptionTexts
  /** Set if the workload generates no calls, so that they must come from a plan file (`--plan`). */
  readonly needsPlan?: true
  /** Set if its calls are a few steps in order, so that only the systematic search has runs for it. */
  readonly isVisit?: true
  /** Adds to the system's settings for logs. */
  readonly logs?: LogSettings
  /** The user's file that it was loaded from; schism sets it. */
  readonly file?: string
  plan(context: PlanContext<O, NoInfer<L>>): Plan<C>
}

/** A workload for programs that speak Maelstrom's protocol. It defines the messages, and so brings its own client. */
export interface ProgramWorkload extends Workload {
  readonly claim: Claim
  readonly open: OpenClient
  /** For each response type, the type-specific fields that Maelstrom allows. */
  readonly answerFields: Readonly<Record<string, readonly string[]>>
  /** Requests that each node gets after `init`. */
  setUp?(nodes: readonly string[], options: OptionValues): readonly Body[]
}
