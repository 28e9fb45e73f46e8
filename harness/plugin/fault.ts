/** Faults: how they are planned, injected, verified and healed. */
import type { z } from 'zod'
import type { FaultEffects } from '../../checkers/shared/fault-effects.ts'
import type { Evidence, FaultHarm, Json } from '../../checkers/shared/fault-events.ts'
import type { Ability, CapabilityFor } from './capabilities/abilities.ts'
import type { Cluster, ClusterWith } from './cluster.ts'
import type { Random } from './random.ts'
import type { FaultPoint, RecordedRun } from './recording.ts'
import type { Topology } from './topology.ts'

export type { FaultEffects, PowerLosses, RequestHit } from '../../checkers/shared/fault-effects.ts'

/** The actual effect of an injection. */
export interface Injection<D extends Json = Json> {
  readonly targets: readonly string[]
  /** What the fault actually did: its plan, with roles such as `leader` replaced by node names. */
  readonly done: D
}

/** What one episode has done in a run with a violation. */
export interface FaultOutcome {
  /** The result of `healed`. */
  readonly healEvidence: Evidence
  /** When the calls that prove the violation began, in seconds from the start of the episode. Empty for a crash. */
  readonly suspectTimesS: readonly number[]
}

/**
 * Where the short form of a fault aims: at a node, a service or a word such as `one`; or at the link between two of
 * them.
 */
export type FaultPlace =
  /** `targets` is the same as `name`, as the plan of a fault writes it. */
  | { readonly name: string; readonly targets: string | readonly string[] }
  | { readonly from: string; readonly to: string; readonly isOneWay: boolean }

/** Each effect is a constant, or a function of the plan that returns undefined for plans without the effect. */
export type DeclaredEffects<P extends Json> = {
  // The type of a method, so that a `Fault<P>` is still a `Fault`.
  readonly [E in Exclude<keyof FaultEffects, 'onlyDelays'>]?: FaultEffects[E] | { of(plan: P): FaultEffects[E] }['of']
}

/**
 * A fault. `P` is its plan: plain JSON, generated from the seed before the run, recorded and replayable. `D`
 * describes what an injection actually did.
 */
export interface Fault<P extends Json = Json, D extends Json = Json> {
  /** One line for `schism list`. */
  readonly summary: string
  /** Other names that users may give. Results show only the fault's own name. */
  readonly aliases?: readonly string[]
  /** Validates a plan from a file. */
  readonly schema: z.ZodType<P>
  /**
   * Returns the node names in the plan that the cluster lacks. A plan with such names is rejected before the run
   * starts.
   */
  unknownNodes(plan: P, topology: Topology): readonly string[]
  /**
   * Returns a one-line reason to reject the plan on this cluster, such as a `wipe` of a majority. Undefined if the plan
   * is allowed. Called before the run starts.
   */
  refuses?(plan: P, topology: Topology): string | undefined
  /**
   * What the fault affects. `node` means that its targets stop altogether or leave the cluster. Generated schedules and
   * hunts let two faults overlap if they affect different things. During a `node` fault, only link faults begin on the
   * same nodes, because a stopped node has no clock to shift. Absent: the fault is combined like a `node` fault.
   */
  readonly acts?: 'links' | 'clock' | 'disk' | 'resources' | 'node'
  /**
   * What the fault may do to a correct system, such as make a process stop. Absent: a process that ends by itself
   * during this fault has crashed.
   */
  readonly harm?: FaultHarm
  /** What the fault does, such as a power failure. Hunts, checkers and reports read this, and never its name. */
  readonly effects?: DeclaredEffects<NoInfer<P>>
  /** Set if the fault holds something back until it is healed, and loses nothing. */
  readonly onlyDelays?: true
  /**
   * Each injection fully replaces the previous one (`partition`: exactly the new cuts), so that consecutive episodes
   * need no heal between them.
   */
  readonly replaces?: true
  /** Like `replaces`, for the injections of only some plans. */
  replacesFor?(plan: P): boolean
  /**
   * How often a hunt picks this fault, relative to others; default 1. Faults that cause more failures in published bug
   * studies weigh more.
   */
  readonly weight?: number
  /** Set if random runs use this fault only when the user names it. The systematic search still does (`listPoints`). */
  readonly isOnlyIfNamed?: true
  /** Abilities that every plan needs. A machine that lacks one is reported before the cluster starts. */
  readonly needs: readonly Ability[]
  /** Further abilities that this plan needs. */
  needsFor?(plan: P): readonly Ability[]
  /** How the fault's effect is verified, for the documentation. */
  readonly evidence: string
  /**
   * Generates a plan. `nth` is the number of plans of this fault that the schedule already has: the most productive
   * plans according to bug studies (isolate one node, isolate the leader) come first.
   */
  plan(topology: Topology, random: Random, nth: number): P
  /**
   * The fields of a plan for the place in a short form, such as `slow:api-db`. Default: `{ targets }`, and links are
   * refused.
   */
  planAt?(place: FaultPlace, topology: Topology): Readonly<Record<string, Json>>
  /**
   * Lists each distinct point of a recorded run at which this fault can act. A hunt on virtual time then tries them
   * all.
   */
  listPoints?(run: RecordedRun): readonly FaultPoint<P>[]
  /**
   * Returns plans that do only a part of what this one has done, the likeliest to keep the violation first. On virtual
   * time, the minimizer repeats this with the first plan that keeps it. So each plan must be smaller than the last.
   */
  narrow?(plan: P, outcome: FaultOutcome): readonly P[]
  /** The maximum number of injections per run. Default: no limit. */
  maxEpisodes?(topology: Topology): number
  /** The timeout for injecting and for healing, ms. Default: one or two minutes. */
  deadlineMs?(cluster: Cluster): number
  /** Injects the fault and returns once it is installed. */
  inject(cluster: Cluster, plan: P): Promise<Injection<D>>
  /** Whether the fault took effect, read from the system or its kernel. */
  observe(cluster: Cluster, injection: Injection<D>): Promise<Evidence>
  /**
   * Returns a warning if the system cannot have noticed this episode, for example because the cut links carried no
   * traffic. Called just before the heal. Such an episode does not count, and a hunt tries it again.
   */
  remark?(cluster: Cluster, injection: Injection<D>): Promise<string | undefined>
  /**
   * Set if `inject` only arms the fault, and `remark` means that it never fired. It then has no effect on any backend.
   */
  readonly firesLater?: true
  /**
   * Set if a system may escape a well-aimed episode by chance, as with a loss of few packets. A run in which it has
   * met other faults then keeps its verdict.
   */
  readonly mayMiss?: true
  /** Undoes everything that `inject` can do. Idempotent, and independent of any state that `inject` kept. */
  heal(cluster: Cluster): Promise<void>
  /** Whether the fault is gone. */
  healed(cluster: Cluster, injection: Injection<D>): Promise<Evidence>
}

/** A fault with a parameter. `damage:bitflip` names one kind of `damage`, and `damage` alone means all its kinds. */
export interface FaultFamily {
  /** One line for `schism list`. */
  readonly summary: string
  readonly kinds: Readonly<Record<string, Fault>>
}

/** The cluster that a fault with these `needs` receives. */
export type ClusterFor<A extends Ability> = ClusterWith<CapabilityFor<A>>

/**
 * A fault as its author writes it for `defineFault`. Its cluster has the capabilities for the abilities in `needs`.
 * Those for `needsFor` stay optional, because only some plans have them.
 */
export interface FaultDeclaration<P extends Json, D extends Json, A extends Ability>
  extends Omit<Fault<P, D>, 'needs' | 'deadlineMs' | 'inject' | 'observe' | 'remark' | 'heal' | 'healed'> {
  readonly needs: readonly A[]
  // These are properties, because the compiler checks the parameters of methods less strictly.
  readonly deadlineMs?: (cluster: ClusterFor<NoInfer<A>>) => number
  readonly inject: (cluster: ClusterFor<NoInfer<A>>, plan: P) => Promise<Injection<D>>
  readonly observe: (cluster: ClusterFor<NoInfer<A>>, injection: Injection<D>) => Promise<Evidence>
  readonly remark?: (cluster: ClusterFor<NoInfer<A>>, injection: Injection<D>) => Promise<string | undefined>
  readonly heal: (cluster: ClusterFor<NoInfer<A>>) => Promise<void>
  readonly healed: (cluster: ClusterFor<NoInfer<A>>, injection: Injection<D>) => Promise<Evidence>
}
