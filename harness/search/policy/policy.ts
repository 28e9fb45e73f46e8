/**
 * A policy says how one kind of subject is searched: the shares of the strategies, the least search, and what earns a
 * finding the word "fixed". The search asks the policy, and never which kind it has before it.
 */

import type { RunSpec } from '../../../results/contracts/run.ts'
import type { RecordedOperation, Recording } from '../../plugin/recording.ts'
import type { System } from '../../plugin/system.ts'
import type { Plan, Workload } from '../../plugin/workload.ts'
import type { Level } from '../sweep/agenda.ts'
import type { CallSet } from '../sweep/call-sets.ts'

/** What a hunt or a run tests. */
export interface Subject {
  readonly spec: Pick<RunSpec, 'system' | 'backend' | 'userSystem'> & Partial<Pick<RunSpec, 'nodes' | 'workload'>>
  readonly system: System
  readonly workload: Workload | undefined
  /** Known only for a single run. */
  readonly plan: Plan | undefined
}

/** Returns where the policy of a subject differs from that of an application, or false if it is of another kind. */
export type Kind = (subject: Subject) => Partial<Policy> | false

export interface Policy extends Choices, LeastRules, SweepRules, FindingRules {}

/** Which runs a hunt chooses. */
interface Choices {
  /** The shares of the work: for short runs of configurations, for the sweep, and for rounds. */
  readonly configurationShare: number
  readonly sweepShare: number
  readonly roundShare: number
  /** Replaces `sweepShare` in a hunt that goes level by level. @param asked the level with which the hunt ends */
  shareOfLevel(open: Level, asked: Level | 0 | undefined): number
  /** Whether the sweep can try everything, so that a hunt can end. */
  readonly canEnd: boolean
  /** Whether it begins with a cut of each link and a kill of each service (`../sweep/breadth.ts`). */
  readonly hasLevelZero: boolean
  /** Whether the first round waits, as if there had already been one. */
  readonly areRoundsLate: boolean
  /** Whether races among the user's own threads get many runs. */
  readonly seeksDataRaces: boolean
  /** Whether faults aim at an inferred leader, under bursts of load and on slow links. */
  readonly seeksFailovers?: boolean
  /** Whether one node alone is searched too. Its faults say nothing about the cluster. */
  readonly triesOneNode?: boolean
  /** Whether only a recording can show that it keeps data, and so has anything to sweep. */
  readonly mayBeStateless?: boolean
  /** Whether every node gets a client. */
  readonly spreadsClients?: boolean
  /** The faults that are placed only if the user names them. */
  readonly unusualFaults?: readonly string[]
  /** Whether no short run has slow links or slow disks. */
  readonly keepsSpeed?: boolean
  /** The share of a short run that passes before its threads are paused. */
  readonly calmShare?: number
}

/** What a hunt must have searched to pass (`../hunt/least.ts`). */
interface LeastRules {
  readonly leastLevel: 0 | 1
  /** Whether the usual faults must hit it even after level 1. */
  readonly needsUsualFaults?: boolean
  /** Whether a fault of a full run can hit it. Otherwise the hunt ends with its sweep. */
  readonly hasFullRuns: boolean
}

/** How a sample is swept (`../sweep/explorer.ts`). */
interface SweepRules {
  /** Whether a sample without a verdict counts as failed. */
  readonly needsValidSample?: boolean
  /** How much longer a sample lasts, for the calls that follow a recovery; s. */
  readonly reserveS?: number
  /** Whether each crash state gets its runs (`../sweep/stores.ts`), from the first call on. */
  readonly triesCrashStates?: boolean
  /** Whether a fault at a system call stays, as a plain kill, if the user leaves power failures out. */
  readonly keepsPlainKills?: boolean
  /** What is added to the rank of a fault at a request. */
  readonly requestPenalty?: number
  /** Replaces the chosen sets, their packs and the whole sample. Each set gets all its places, and all its rivals. */
  readonly listCallSets?: (calls: readonly RecordedOperation[], events: Recording['events']) => readonly CallSet[]
  /** Whether it never idles for a long time (`../sweep/ageing.ts`). */
  readonly staysYoung?: boolean
  /** Whether a recording goes on until the final reads, and so has the work of late timers. */
  readonly watchesLateTimers?: boolean
}

/** How a finding is treated, and what earns it the word "fixed" (`../guard/check.ts`). */
interface FindingRules {
  /** Why no sweep of its calls can prove a fix. */
  readonly whyNoSweep?: string
  /** Whether the whole workload must first work without faults. */
  readonly needsWorkingCalls?: boolean
  /** Whether the variants of a plan differ only in their seed. */
  readonly variesOnlySeed?: boolean
  /** The number of variants that a check executes in any case. Default: as many as the backend affords. */
  readonly leastVariants?: number
  /** Whether garbage that is read after a disk fault may be a symptom of the same bug (`../guard/causes.ts`). */
  readonly readsDamagedFiles?: boolean
  /** Where a finding of virtual time is confirmed in real time (`../minimize/confirmation.ts`). */
  readonly confirmsOn: 'docker' | 'programs'
}
