/** Derives the generators and checkers of a run from its record. */

import type { Checker } from '../../checkers/core/checker.ts'
import { formatOption } from '../../checkers/core/options.ts'
import { withRules } from '../../checkers/core/rule.ts'
import { malformedResponseChecker } from '../../checkers/run/answers.ts'
import { assertionChecker } from '../../checkers/run/assertions.ts'
import { completionChecker } from '../../checkers/run/completion.ts'
import { excuseRefusedSyscalls } from '../../checkers/run/differences.ts'
import { withDurabilityRule } from '../../checkers/run/durability.ts'
import type { StopCause } from '../../checkers/run/exit-excuses.ts'
import { createFaultEffectChecker } from '../../checkers/run/faults.ts'
import { doubtInheritedData } from '../../checkers/run/inherited-data.ts'
import { countLeftOut } from '../../checkers/run/left-out.ts'
import { createLogChecker } from '../../checkers/run/logs.ts'
import { excuseOutages } from '../../checkers/run/outage.ts'
import { createPerformanceChecker } from '../../checkers/run/performance.ts'
import { createCrashChecker } from '../../checkers/run/processes.ts'
import { createProgressChecker } from '../../checkers/run/progress.ts'
import { createRecoveryChecker } from '../../checkers/run/recovery.ts'
import { excuseRepeatedJobs } from '../../checkers/run/repeated-jobs.ts'
import { relaxForScript } from '../../checkers/run/script.ts'
import { withLateRecovery, withSettlingLimit } from '../../checkers/run/settling.ts'
import { excuseShownWrites } from '../../checkers/run/shown-writes.ts'
import type { RequestedLoad } from '../../checkers/run/slow-host.ts'
import { excuseForcedDataLoss } from '../../checkers/run/tolerance.ts'
import { backendTraits, testsHosts, testsProgram } from '../../results/contracts/backends.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import { parseLatencyGoals } from '../../results/contracts/run-parameters.ts'
import { isSshSystem } from '../../results/contracts/system-kinds.ts'
import { omitUndefined } from '../../results/defined.ts'
import { UsageError } from '../base/errors.ts'
import { readDeclaredOptions } from '../base/options.ts'
import { random } from '../base/random.ts'
import type { Plan, Workload } from '../plugin/workload.ts'
import { findJudgedPromise, findLevel, noteAllowedAnomalies } from './promise.ts'
import { requireMainRules } from './rules.ts'

type Checkers = Plan['checkers']

/**
 * Plans the workload at the level that checks the claimed consistency model.
 * @throws UsageError if the workload cannot check that model
 */
const planForPromise = (run: RunRecord, workload: Workload, claimed: string): Plan => {
  const level = findLevel(workload, claimed)
  if (level === undefined)
    throw new UsageError(`workload ${run.workload} cannot judge the promise ${claimed}: choose a checker with --model`)
  return workload.plan({
    random: random(run.seed).fork('workload'),
    threads: run.concurrency,
    servers: run.members.flatMap(({ name, serves }) => (serves ? [name] : [])),
    options: readDeclaredOptions(workload, run.options),
    claimed,
    level,
    timestampOrder: run.claim.timestampOrder,
  })
}

/**
 * Returns the checkers for a stored run. Beyond the checkers of `planWorkload`, they add notes about anomalies that the
 * promised model allows.
 */
export const planCheckersWithNotes = (run: RunRecord, workload: Workload): Plan['checkers'] => {
  const { checkers } = planWorkload(run, workload)
  const promise = findJudgedPromise(run.claim)
  const [strongest] = Object.keys(workload.promises ?? {})
  if (strongest === undefined || strongest === findLevel(workload, promise)) return checkers
  const own = Object.keys(planForPromise(run, workload, promise).checkers)
  const promised = Object.fromEntries(own.map((name) => [name, checkers[name]!]))
  const stronger = planForPromise(run, workload, strongest).checkers
  return { ...checkers, ...noteAllowedAnomalies(promised, stronger, run.claim.model) }
}

const withoutClients: Checker = () => ({
  valid: 'unknown',
  reason: "--rate 0 makes no operations to judge; the nodes' logs are in the run's logs/",
})

const describeRequested = (run: RunRecord): RequestedLoad => ({
  // Scripted calls have no target rate.
  rate: run.schedule.calls === undefined ? run.rate : 0,
  timeLimitS: run.timeLimitS,
  concurrency: run.concurrency,
  latencyMs: Number(run.options.latency ?? 0),
  timeoutMs: run.operationTimeoutMs,
})

/** A program that keeps keys on a single node is a storage engine. Nothing but its disk can make writes durable. */
export const isStore = (run: RunRecord, plan: Plan): boolean =>
  testsProgram(run) && run.nodes === 1 && plan.checkpoint !== undefined

const addDurability = (run: RunRecord, plan: Plan): Checkers => {
  if (!isStore(run, plan)) return plan.checkers
  // At a level that allows stale reads, a checker of its own finds lost writes.
  const name = 'durability' in plan.checkers ? 'durability' : Object.keys(plan.checkers)[0]!
  const settings = {
    isMain: run.faults.includes('lose-unsynced'),
    mayRefuseTornFiles: run.acceptFailedRestart === true,
  }
  const own = Object.fromEntries(Object.entries(plan.checkers).map(([one, check]) => [one, excuseShownWrites(check)]))
  return { ...own, [name]: withDurabilityRule(own[name]!, settings) }
}

/** The workload's plan, which depends only on `run.json`. */
export const planWorkload = (run: RunRecord, workload: Workload): Plan => {
  const plan = planForPromise(run, workload, findJudgedPromise(run.claim))
  const progress =
    run.progress && createProgressChecker({ ...run.progress, isEachPartJudged: workload.client !== 'lock' })
  const { expectLatency, expectMessagesPerOp: messagesPerOp, expectAvailability: availability } = run
  const isProgram = testsProgram(run)
  const goals = {
    latencyMs: parseLatencyGoals(expectLatency ?? '') ?? {},
    messagesPerOp,
    availability,
    // Bursts make fewer calls than the rate says, and the host is not to blame for that.
    requested: isProgram && run.schedule.load === undefined ? describeRequested(run) : undefined,
  }
  const isMeasured = isProgram || (expectLatency ?? messagesPerOp ?? availability) !== undefined
  const performance = isMeasured
    ? createPerformanceChecker(goals, isProgram ? plan.checkers.set : undefined)
    : undefined
  const stats = run.rate === 0 ? withoutClients : undefined
  const checkers = { ...addDurability(run, plan), ...omitUndefined({ progress, performance, stats }) }
  const isScripted = run.schedule.calls !== undefined
  const { settle: limit } = workload.options
  const settle = limit && formatOption(limit, readDeclaredOptions(workload, run.options).settle!)
  const mayBeLate = !plan.visit && !/^(linearizable|strict-serializable)$/.test(run.claim.model)
  const wrapped = Object.entries<Checker>(checkers).map(([name, check]) => {
    const isLiveness = check === progress || check === performance
    const complete = isScripted ? relaxForScript(check, workload.safe) : requireMainRules(check, run.concurrency)
    const settled = isLiveness || settle === undefined ? complete : withSettlingLimit(complete, settle, mayBeLate)
    return [
      name,
      excuseOutages(isLiveness ? 'liveness' : 'final reads', doubtInheritedData(excuseForcedDataLoss(settled))),
    ]
  })
  return { ...plan, checkers: withRunCheckers(run, Object.fromEntries(wrapped)) }
}

/**
 * Adds the checkers that apply to every workload. The checkers for crashes and malformed answers come first, because
 * these often cause the other anomalies, and reports headline the first anomaly. Logs and assertions come last, because
 * harm that clients have seen is the stronger proof.
 */
export const withRunCheckers = (run: RunRecord, own: Checkers): Checkers => {
  const { schedule, lenientFaults, backend } = run
  const hasServers = backendTraits[backend].runsImages !== undefined && !testsProgram(run)
  // The built-in systems document what they do about torn files. A user's system must start again, unless the user says
  // otherwise.
  const mayRefuseTornFiles = run.userSystem === undefined || run.acceptFailedRestart === true
  const stopsAfter = (run.stopsAfter?.split(',') ?? []) as readonly StopCause[]
  const crashes = excuseOutages(
    'exits',
    excuseRefusedSyscalls(excuseForcedDataLoss(createCrashChecker({ mayRefuseTornFiles, stopsAfter }))),
  )
  const first = {
    // schism does not see the processes of servers to which it only connects clients.
    'run-processes': testsHosts(run) && !isSshSystem(run.userSystem) ? withRules([], crashes) : crashes,
    'run-answers': doubtInheritedData(malformedResponseChecker),
  }
  const last = {
    'run-recovery': excuseOutages(
      'liveness',
      excuseRefusedSyscalls(createRecoveryChecker({ isVirtualTime: backendTraits[backend].isDeterministic })),
    ),
    'run-completion': countLeftOut(withLateRecovery(completionChecker)),
    'run-faults': createFaultEffectChecker({
      planned: schedule.episodes.length,
      isLenient: lenientFaults,
      mustBeNoticed: hasServers,
      nodes: run.nodes,
    }),
    'run-logs': excuseRefusedSyscalls(excuseForcedDataLoss(createLogChecker({ mayRefuseTornFiles, stopsAfter }))),
    ...(run.assertions === 'on' && { 'run-assertions': excuseForcedDataLoss(assertionChecker) }),
  }
  const all = Object.entries<Checker>({ ...first, ...own, ...last })
  return Object.fromEntries(all.map(([name, check]) => [name, excuseRepeatedJobs(check)]))
}
