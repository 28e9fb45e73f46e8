/** Drives the clients during the main phase. */

import { once } from 'node:events'
import type { Call, Key } from '../../checkers/core/history/history.ts'
import { type Ending, looksLikeCrash } from '../../checkers/run/exit-excuses.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { PlannedCall } from '../../results/contracts/schedule.ts'
import type { RunningCluster } from '../backends/cluster.ts'
import type { Idling } from '../backends/idling.ts'
import { type Clock, seconds, sleep } from '../base/clock.ts'
import { random } from '../base/random.ts'
import type { Recorder } from '../base/recorder.ts'
import { isStore } from '../judge/plan-workload.ts'
import type { Generator } from '../plugin/generator.ts'
import type { Plan } from '../plugin/workload.ts'
import { Bursts } from './bursts.ts'
import { withReadsAfterCrashes } from './crash-reads.ts'
import { type Gate, withIdleThreads } from './gate.ts'
import { script, stream } from './generators/index.ts'
import { staggerInBursts } from './generators/limits.ts'
import { findMainIdleTime, passIdleTime, withIdleAsCheckpoint } from './idle.ts'
import type { Interpreter, InterpreterOptions } from './interpreter.ts'
import type { Injector } from './schedule/injector.ts'
import type { Triggers } from './schedule/triggers.ts'
import { routeSessions } from './sessions.ts'

export interface ClientsContext {
  readonly run: RunRecord
  readonly plan: Plan
  readonly clock: Clock
  readonly interpreter: Interpreter<Call>
  readonly injector: Injector
  readonly triggers: Triggers
  readonly cluster: RunningCluster & Idling
  readonly recorder: Recorder
  /** The keys that clients have used so far. */
  readonly keys: ReadonlySet<Key>
  /** The processes that have ended by themselves so far. */
  readonly exits: readonly Ending[]
  /** Ends the main phase early. */
  readonly signal: AbortSignal
}

/**
 * Makes the calls of the schedule if it lists any, otherwise those of the workload at the requested rate.
 * @returns the rest of the workload's calls; undefined if it made none
 */
export const runClients = async (context: ClientsContext): Promise<Generator | undefined> => {
  const { run, clock, interpreter } = context
  if (run.sessions === 'moving') interpreter.route = routeSessions(run, clock)
  try {
    if (run.schedule.calls === undefined) return await runWorkload(context)
    await (run.schedule.inTurn ? runInTurn : runScript)(context)
    return undefined
  } finally {
    // The final reads need a client on each node.
    interpreter.route = undefined
  }
}

/** Records the choices behind calls, malformed answers and the statements of operations as observations. */
export const recordClientReports = (
  recorder: Recorder,
  plan?: Plan,
): Pick<InterpreterOptions<Call>, 'onInvoke' | 'onMalformed' | 'onSent'> => ({
  onInvoke: (call, invocation) => {
    const choices = plan?.choices?.record(call, invocation)
    if (choices) recorder.recordObservation({ kind: 'choices', operation: invocation.index, choices })
  },
  onMalformed: ({ index: operation, f, node = '' }, message) =>
    recorder.recordObservation({ kind: 'malformed-answer', operation, f, node, message }),
  onSent: ({ index: operation }, statements) => recorder.recordObservation({ kind: 'sent', operation, statements }),
})

const runWorkload = async (context: ClientsContext): Promise<Generator> => {
  const { run, plan, clock, interpreter, injector, signal } = context
  if (run.rate === 0) {
    await sleep(clock, seconds(run.timeLimitS), signal)
    return plan.generator
  }
  if (plan.visit) return interpreter.run(plan.generator, signal)
  const until = clock.now() + seconds(run.timeLimitS)
  const chance = stream(random(run.seed).fork('rate').seed)
  const paced = staggerInBursts(seconds(1 / run.rate), chance, plan.generator)
  const gate = createGate(context)
  const generator = gate ? withIdleThreads(paced, gate) : paced
  const rest = await interpreter.run(
    isStore(run, plan) ? withReadsAfterCrashes(generator, context) : generator,
    signal,
    { until },
  )
  // Keep the clients running for late fault episodes, unless the workload ran out of calls before the time limit.
  const late = clock.now() >= until ? injector.findLateEpisodes(signal) : undefined
  return late === undefined ? rest : interpreter.run(rest, late)
}

type CheckingContext = Pick<ClientsContext, 'plan' | 'clock' | 'interpreter' | 'keys' | 'signal'>

const passCheckpoint = async ({ plan, interpreter, keys, signal }: CheckingContext, mustSettle = false) => {
  const checkpoint = plan.checkpoint?.([...keys], mustSettle)
  if (checkpoint) await interpreter.run(checkpoint.calls, signal)
  return !signal.aborted && (checkpoint?.hasPassed?.() ?? true)
}

/** Runtimes put off some work of their start. V8, for one, collects all garbage after 8 s. */
const WARM_UP_S = 10

/** Does the work that happens only once, such as loading and compiling, so that branches need not repeat it. */
export const warmUp = async (context: CheckingContext, cluster: RunningCluster): Promise<void> => {
  if (cluster.parkSpares) await cluster.parkSpares()
  else {
    await passCheckpoint(context)
    await sleep(context.clock, seconds(WARM_UP_S), context.signal)
    await passCheckpoint(context)
  }
  await cluster.awaitIdle?.()
}

/** Combines the idle clients of episodes with the bursts of the schedule. Undefined if the run has neither. */
const createGate = (context: ClientsContext): Gate | undefined => {
  const { run, clock, interpreter, injector, triggers, signal } = context
  const { episodes, load } = run.schedule
  const serving = run.members.filter(({ serves }) => serves)
  const bursts = load === 'bursts' ? new Bursts(episodes, clock.now(), serving.length) : undefined
  if (!bursts && episodes.every(({ idleClients }) => idleClients === undefined)) return undefined
  if (bursts) {
    injector.onTriggered = (time) => {
      bursts.noteFault(time)
      interpreter.wake()
    }
    triggers.followElections({
      leaderChange: () => {
        bursts.noteLeaderChange(clock.now())
        interpreter.wake()
      },
      candidate: (node) => {
        if (node !== bursts.candidate) interpreter.wake()
        bursts.candidate = node
      },
    })
  }
  return {
    idleUntil: (thread, now) => {
      // The final phase goes on with this generator, and needs all clients.
      if (signal.aborted) return 0
      const node = interpreter.findNode(thread)
      return Math.max(injector.idleUntil.get(node) ?? 0, bursts?.findOpening(thread, node, now) ?? 0)
    },
    handleEvent: ({ type }, { time }) => {
      if (type === 'invoke') bursts?.noteCall(time)
    },
  }
}

/** Computes the input of each planned call when it is due, from the results that this run has had so far. */
const withReplayedChoices = (inner: Generator, plan: Plan): Generator => ({
  step(context) {
    const step = inner.step(context)
    if (step.kind === 'done') return step
    const next = withReplayedChoices(step.next, plan)
    if (step.kind === 'pending' || step.at > context.time) return { ...step, next }
    const { choices, ...literal } = step.call as Call & Pick<PlannedCall, 'choices'>
    const call = choices && plan.choices ? plan.choices.replay(literal.f, choices) : literal
    return call ? { ...step, call, next } : { kind: 'pending', until: context.time, next }
  },
  update() {
    return this
  },
})

/** Makes the planned calls between two times of the plan, s. */
const runSection = ({ run, plan, clock, interpreter, signal }: ClientsContext, fromS: number, toS: number) => {
  const calls = run.schedule.calls!.filter(({ at }) => at >= fromS && at < toS)
  // Times are rounded to whole nanoseconds, so that a replayed call starts at exactly its recorded time.
  const steps = calls.map(({ at, maxWait = Infinity, thread, ...call }) => ({
    at: Math.round(seconds(at - fromS)),
    maxWait: seconds(maxWait),
    thread,
    call,
  }))
  const until = run.schedule.makesAllCalls ? Infinity : clock.now() + seconds(run.timeLimitS - fromS)
  return interpreter.run(withReplayedChoices(script(steps), plan), signal, { until })
}

const runInTurn = async (context: ClientsContext): Promise<void> => {
  const { run, plan, clock, interpreter, signal } = context
  let lastS = 0
  let idle = findMainIdleTime(run.schedule)
  for (const { at, maxWait: _, thread, ...call } of run.schedule.calls!) {
    if (idle && at >= idle.at) {
      await passIdleTime(context)
      idle = undefined
    }
    const step = { at: Math.round(seconds(at - lastS)), thread, call }
    await interpreter.run(withReplayedChoices(script([step]), plan), signal)
    lastS = at
  }
  if (idle) await passIdleTime(context)
  const endS = Math.max(lastS, ...(run.schedule.quiet ?? []).map((one) => one.at + one.for))
  await sleep(clock, Math.ceil(seconds(endS - lastS)), signal)
}

const runScript = async (context: ClientsContext): Promise<void> => {
  const { run, clock, injector, exits, signal } = context
  let fromS = 0
  for (const checkpoint of withIdleAsCheckpoint(run.schedule).checkpoints ?? []) {
    const due = sleep(clock, Math.ceil(seconds(checkpoint - fromS)), signal)
    await Promise.all([runSection(context, fromS, checkpoint), injector.awaitEpisodesBefore(checkpoint), due])
    fromS = checkpoint
    if (run.schedule.idle) {
      await passIdleTime(context)
      continue
    }
    // A restarted service passes the checkpoint, and the later faults would only hide which one has crashed it.
    const isSound =
      !exits.some(looksLikeCrash) && (await passCheckpoint(context, injector.mayDropWorkAfter(checkpoint)))
    if (!isSound || exits.some(looksLikeCrash)) return
    injector.resume(checkpoint)
  }
  const begun = clock.now() - seconds(fromS)
  await runSection(context, fromS, Infinity)
  const faultsEnd = begun + seconds(findEndOfPlannedFaults(run))
  if (clock.now() < faultsEnd) await sleep(clock, Math.ceil(faultsEnd - clock.now()), signal)
  const late = injector.findLateEpisodes(signal)
  if (late?.aborted === false) await once(late, 'abort')
}

/**
 * When the last timed fault or quiet window ends, s. A script may have faults after its last call, such as a crash that
 * loses that write.
 */
const findEndOfPlannedFaults = ({ schedule, timeLimitS }: RunRecord): number => {
  const timed = schedule.episodes.filter(({ at, until }) => at !== undefined && !until)
  const ends = [...timed, ...(schedule.quiet ?? [])].map(({ at = 0, for: length }) => at + length)
  return Math.min(timeLimitS, Math.max(0, ...ends))
}
