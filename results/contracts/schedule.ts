/**
 * Fault schedules as data: the planned schedule (`run.json`, `--plan FILE`) and the executed one (`executed.json`). A
 * planned episode begins at a time or on a trigger, and may target a role. The executed schedule has the actual times
 * and nodes instead, plus the evidence, so replaying it depends on no random choice or trigger.
 */

import { z } from 'zod'
import type { Evidence, Json } from '../../checkers/shared/fault-events.ts'
import { storedVersions } from './versions.ts'

const json: z.ZodType<Json> = z.json()
const count = z.number().int().positive()

/** `plus` is the delay after the trigger fires; `within` is the timeout for the trigger. Both are in seconds. */
const triggerTiming = {
  plus: z.number().nonnegative().exactOptional(),
  within: z.number().positive().exactOptional(),
}

/** An event that an episode can wait for. For `when`, counting begins with the main phase. */
export const trigger = z.union([
  /** Fires when this many operations have been acknowledged, counted over all clients. */
  z.strictObject({ after: z.strictObject({ ok: count }), ...triggerTiming }),
  z.discriminatedUnion(
    'on',
    [
      /** The leader changes for the nth time (default 1). */
      z.strictObject({
        on: z.literal('leader-change'),
        nth: count.exactOptional(),
        ...triggerTiming,
      }),
      /** A node logs a line that matches the regular expression, for the nth time (default 1). */
      z.strictObject({
        on: z.literal('log'),
        pattern: z.string().min(1),
        nth: count.exactOptional(),
        node: z.string().exactOptional(),
        role: z.string().exactOptional(),
        ...triggerTiming,
      }),
      /**
       * A node sends a message, or has handled one, for the nth time (default 1). The other fields select the messages
       * that count.
       */
      z.strictObject({
        on: z.enum(['send', 'receive']),
        type: z.string().min(1).exactOptional(),
        /** Between nodes only: the process has not sent (or received) this type for half a second, or ever. */
        rare: z.literal(true).exactOptional(),
        /** The node sends while a sync is in progress, or the received message has caused unsynced writes. */
        unsynced: z.literal(true).exactOptional(),
        nth: count.exactOptional(),
        node: z.string().exactOptional(),
        role: z.string().exactOptional(),
        ...triggerTiming,
      }),
      /** Another episode, given by its name or its index (from 0), was installed or healed. */
      z.strictObject({
        on: z.enum(['installed', 'healed']),
        episode: z.union([z.string(), z.number().int().nonnegative()], {
          error: 'expected the name of an episode or its place in the list (from 0)',
        }),
        ...triggerTiming,
      }),
    ],
    { error: 'expected one of leader-change, log, send, receive, installed, healed' },
  ),
])
export type Trigger = z.infer<typeof trigger>
export type MessageTrigger = Extract<Trigger, { on: 'send' | 'receive' }>

/** Names the event, as in `the receipt of a rare message by n1 with unsynced writes`. */
export const describeMessageTrigger = (wanted: MessageTrigger): string =>
  [
    wanted.on === 'send' ? 'the sending of' : 'the receipt of',
    wanted.nth === undefined ? 'a' : undefined,
    wanted.rare && 'rare',
    wanted.type,
    wanted.nth === undefined ? 'message' : `message number ${wanted.nth}`,
    (wanted.node ?? wanted.role) && `by ${wanted.node ?? wanted.role}`,
    wanted.unsynced && 'with unsynced writes',
  ]
    .filter(Boolean)
    .join(' ')

/** One planned fault. It begins at `at` (seconds from the start of the main phase) or on the trigger `when`. */
export const plannedEpisode = z
  .strictObject({
    /** Lets triggers of other episodes refer to this one, and labels it for people. */
    name: z.string().min(1).exactOptional(),
    at: z.number().nonnegative().exactOptional(),
    when: trigger.exactOptional(),
    /** The duration in seconds from the installation; with `until`, the maximum duration. */
    for: z.number().positive(),
    /** A trigger that ends the episode early. It counts only events after the fault was injected. */
    until: trigger.exactOptional(),
    /**
     * Aims the fault at an event. It then begins at the first such event after `at`, and still ends at `at` + `for`.
     * The plan may target `$node`, where the event happened, and `$peer`, the other end of its message.
     */
    aim: trigger.exactOptional(),
    /** The maximum duration of an aimed fault, in seconds from its injection. */
    lasts: z.number().positive().exactOptional(),
    fault: z.string(),
    plan: json,
    /** The clients of the targets make no new calls until this many seconds after the start of the episode. */
    idleClients: z.number().positive().exactOptional(),
  })
  .refine(({ at, aim }) => aim === undefined || at !== undefined, {
    error: 'found "aim" without "at": expected the time (s) from which to wait for the event',
  })
  .refine(({ aim, lasts }) => lasts === undefined || aim !== undefined, {
    error: 'found "lasts" without "aim": expected only "for"',
  })
  .refine(({ at, when }) => (at === undefined) !== (when === undefined), {
    error: 'expected exactly one of "at" (s) and "when" (a trigger)',
  })
export type PlannedEpisode = z.infer<typeof plannedEpisode>

/** An interval without faults, in seconds from the start of the main phase. */
const quietWindow = z.strictObject({ at: z.number().nonnegative(), for: z.number().positive() })
export type QuietWindow = z.infer<typeof quietWindow>

/**
 * A call that a client thread makes at `at` (seconds from the start of the main phase), or as soon as it is free after
 * that.
 */
const plannedCall = z.strictObject({
  at: z.number().nonnegative(),
  /** The call is left out if its thread is still busy this long after `at`; s. */
  maxWait: z.number().nonnegative().exactOptional(),
  thread: z.number().int().nonnegative().lt(10_000),
  f: z.string(),
  key: z.union([z.string(), z.number()]).exactOptional(),
  // Reject a field named `toString`. It would hide the method, so clients and checkers could not convert the value to
  // text.
  value: json.refine((value) => !JSON.stringify(value).includes('"toString":'), {
    error: 'found a field "toString": expected another name',
  }),
  /**
   * Present for an action of a test. The run computes the input from these, and `value` only shows what it once was.
   */
  choices: z
    .strictObject({
      id: count,
      random: z.array(z.union([z.number(), z.tuple([z.number(), count])])).exactOptional(),
      after: count.exactOptional(),
    })
    .exactOptional(),
})
export type PlannedCall = z.infer<typeof plannedCall>

/** Copies a call for a plan, without the fields that only a record of it has. */
export const toPlannedCall = ({ thread, f, key, value, choices }: PlannedCall, at: number): PlannedCall => ({
  at,
  thread,
  f,
  ...(key !== undefined && { key }),
  value,
  ...(choices && { choices }),
})

/** Thirty days. Times in ns are exact for a hundred. */
export const MAX_IDLE_S = 30 * 86_400

/** A fault schedule, as `--plan FILE` reads it and `run.json` keeps it. */
export const schedule = z.strictObject({
  system: z.string().exactOptional(),
  /** What goes wrong if the plan finds its bug. It becomes the headline of the violation. */
  title: z.string().exactOptional(),
  quiet: z.array(quietWindow).exactOptional(),
  /**
   * In a simulation, latencies and timeouts depend on the seed and the time, not on earlier events. The minimizer sets
   * this.
   */
  randomness: z.literal('by-time').exactOptional(),
  /** Clients call at the full rate only around faults and after a change of leader, and are nearly idle in between. */
  load: z.literal('bursts').exactOptional(),
  /**
   * On virtual time, the main phase begins once all nodes are idle, so that runs can share a snapshot. With `warm`, an
   * application has served each action before that, and a program has a spare process.
   */
  start: z.enum(['idle', 'warm']).exactOptional(),
  /**
   * For a plan with `calls`. At each of these times (s), its clock stops until the workload has found the system sound.
   * If it does not, the main phase ends there.
   */
  checkpoints: z.array(z.number().positive()).exactOptional(),
  /**
   * For a plan with `calls`. At `at`, its clock stops, the clients disconnect, and the system idles for `for`; s. On
   * virtual time, a system that polls is suspended for a part of that, unless it `staysAwake`. With `beforeSetup`,
   * `at` is 0, and the test's setup waits for the end of the idle time, so that its login is fresh.
   */
  idle: z
    .strictObject({
      at: z.number().nonnegative(),
      for: z.number().positive().max(MAX_IDLE_S),
      staysAwake: z.literal(true).exactOptional(),
      beforeSetup: z.literal(true).exactOptional(),
    })
    .exactOptional(),
  /** For a plan with `calls`: its clock stops during each of them, so that none overlaps another. */
  inTurn: z.literal(true).exactOptional(),
  /** Calls whose thread is busy until the time limit are made after it. `--plan` sets this. */
  makesAllCalls: z.literal(true).exactOptional(),
  /** On virtual time, the run ends after this many system calls, beyond those that ten starts of its cluster take. */
  maxSystemCalls: count.exactOptional(),
  /** On virtual time, final reads wait ten more minutes if an effect is missing, unless this says otherwise. */
  extraWait: z.enum(['never', 'always']).exactOptional(),
  /** On virtual time, half-open connections are reset when the faults end, or the system then idles this long; s. */
  halfOpen: z.union([z.literal('reset'), z.number().positive().max(MAX_IDLE_S)]).exactOptional(),
  /**
   * Each `for` includes the time that its fault needs to be installed. A plan that repeats the times of a run has this.
   */
  lengthsFrom: z.literal('request').exactOptional(),
  episodes: z.array(plannedEpisode),
  /** Explicit client calls, which replace those that the workload would generate. */
  calls: z.array(plannedCall).exactOptional(),
})
export type Schedule = z.infer<typeof schedule>

const evidence: z.ZodType<Evidence> = z.object({
  held: z.boolean(),
  summary: z.string(),
  details: json.exactOptional(),
  changesNothing: z.literal(true).exactOptional(),
})

/** The event that has fired a trigger, as far as it is known. */
const firedTrigger = z.object({
  node: z.string().exactOptional(),
  peer: z.string().exactOptional(),
  /** The type of the message. */
  type: z.string().exactOptional(),
  /** The number of unsynced writes. */
  unsynced: z.number().exactOptional(),
})
export type FiredTrigger = z.infer<typeof firedTrigger>

const common = {
  /** The episode's index in the planned schedule, from 0. */
  episode: z.number().int().nonnegative(),
  fault: z.string(),
  planned: plannedEpisode,
}

/** The result of one planned episode. */
export const executedEpisode = z.union([
  z.object({
    ...common,
    /** `at` is when the fault was requested, and `for` is the time until its healing was requested; in seconds. */
    at: z.number(),
    for: z.number(),
    /** The fault's settings, with roles such as `leader` replaced by node names. */
    plan: json,
    /** The event that an aimed fault has hit. */
    event: firedTrigger.exactOptional(),
    targets: z.array(z.string()),
    done: json,
    installMs: z.number(),
    evidence,
    healMs: z.number(),
    healEvidence: evidence,
  }),
  /** The episode never began; `skipped` is the reason. */
  z.object({ ...common, skipped: z.string() }),
])
export type ExecutedEpisode = z.infer<typeof executedEpisode>

/** `executed.json` in a run's folder. */
export const executedSchedule = z.object({
  version: z.literal(storedVersions.executed),
  run: z.string(),
  system: z.string(),
  seed: z.number().int(),
  timeLimitS: z.number(),
  load: schedule.shape.load,
  executed: z.array(executedEpisode),
})
export type ExecutedSchedule = z.infer<typeof executedSchedule>

export const toExecutedSchedule = (
  run: Pick<ExecutedSchedule, 'system' | 'seed' | 'timeLimitS'> & { readonly id: string; readonly schedule: Schedule },
  executed: Readonly<ExecutedSchedule['executed']>,
): ExecutedSchedule => {
  const { id, system, seed, timeLimitS } = run
  const { load } = run.schedule
  return { version: 1, run: id, system, seed, timeLimitS, ...(load && { load }), executed: [...executed] }
}

/**
 * An aimed episode keeps its planned times, but the one before it may have ended late. Episodes of one fault cannot
 * overlap.
 */
export const fitAimedEpisodes = (episodes: readonly PlannedEpisode[]): PlannedEpisode[] =>
  episodes.flatMap((episode) => {
    const { at = 0, for: length, aim, fault } = episode
    if (aim === undefined) return episode
    const ends = episodes.flatMap((other) =>
      other.fault === fault && other.aim === undefined && other.at! < at + length ? other.at! + other.for : [],
    )
    const start = Math.max(at, ...ends)
    if (start === at) return episode
    return start < at + length ? { ...episode, at: start, for: at + length - start } : []
  })

/** What a schedule needs if it takes its times from these episodes, whose lengths include their installation. */
export const keepLengths = (executed: readonly ExecutedEpisode[]): Pick<Schedule, 'lengthsFrom'> =>
  executed.some((one) => 'installMs' in one && one.installMs > 0) ? { lengthsFrom: 'request' } : {}

/**
 * A schedule that replays the executed one with its actual times and nodes. Episodes that had no effect are omitted.
 * Aimed episodes stay as they were planned, because a rounded time would miss the event.
 */
export const toReplaySchedule = ({ system, timeLimitS, load, executed }: ExecutedSchedule): Schedule => ({
  system,
  ...(load && { load }),
  ...keepLengths(executed),
  episodes: fitAimedEpisodes(
    executed.flatMap((episode) => {
      if ('skipped' in episode || !episode.evidence.held) return []
      const { at, fault, plan, planned } = episode
      if (planned.aim !== undefined) return [planned]
      // A fault that lasted to the end of the main phase was healed slightly later, so clamp its length.
      const length = Math.min(episode.for, Math.round(100 * (timeLimitS - at)) / 100)
      const name = planned.name === undefined ? {} : { name: planned.name }
      const idle = planned.idleClients === undefined ? {} : { idleClients: planned.idleClients }
      return length > 0 ? [{ ...name, at, for: length, fault, plan, ...idle }] : []
    }),
  ),
})
