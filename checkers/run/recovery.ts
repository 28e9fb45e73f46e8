/**
 * Checks that the system is serving at the end of a run, after all faults are healed. The evidence is the system's own
 * readiness check, and the probe: clients resume the workload after the final reads until one of their writes is
 * answered, and until every node and every kind of operation whose last attempt failed has succeeded again.
 *
 * `no-progress`: the system answered earlier in the run, and for the whole recovery timeout either it answered no
 * client, or its readiness check failed and some node answered no client. On virtual time, no load can slow a node
 * down, so it is enough that one node stays silent.
 *
 * Weaker evidence gives unknown, and so does a failure on a starved host or after a fault that harmed data.
 */

import type { Anomaly, Checker, Verdict } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { runRules } from '../rules/run.ts'
import { isAnswered } from '../shared/answered.ts'
import { findObservations, formatEpisodeName, readEpisodes, type TimedObservation } from '../shared/fault-events.ts'
import { formatTime, pluralize } from '../shared/format.ts'
import { findIdleTime, formatAge } from './expiry.ts'
import { findPhaseStart } from './phases.ts'
import { MIN_FAILED_ATTEMPTS } from './progress.ts'
import { excuseStoppedActions, listStoppedActions } from './stopped-actions.ts'
import { findTornWriteFault, isHarmfulToData, makeBeyondToleranceVerdict } from './tolerance.ts'

type Probe = TimedObservation<'probe'>

/**
 * The host counts as overloaded if schism's own timers were late for this share of the time, or the load per core was
 * this high.
 */
const STARVED = { lateShare: 0.25, loadPerCore: 16 }

export interface RecoveryOptions {
  readonly isVirtualTime: boolean
}

export const createRecoveryChecker = ({ isVirtualTime }: RecoveryOptions): Checker =>
  withRules([runRules['no-progress']], (history) => {
    const begunAt = findPhaseStart(history, 'recovery')
    if (begunAt === undefined)
      return {
        valid: 'unknown',
        code: 'incomplete-run',
        reason: 'the run ended before the recovery',
      }
    const probe = findObservations(history, 'probe').find(hasCounts)
    const [unready] = findObservations(history, 'unrecovered')
    if (unready !== undefined) return judgeUnready(history, unready, probe)
    const last = findLastAnswer(history)
    if (probe !== undefined) {
      const whole = (isVirtualTime ? judgeGap(history, probe) : undefined) ?? judgeProbe(history, probe, last)
      const excuses = whole.valid === true ? excuseStoppedActions(history) : []
      if (whole.valid !== false) return judgeActions(history) ?? { ...whole, ...(excuses[0] && { excuses }) }
      return hasOnlyWorkingQueries(history)
        ? (judgeActions(history) ?? notRecovered('no action has ever been answered'))
        : whole
    }
    return last !== undefined && history.columns.time[last]! >= begunAt
      ? { valid: true }
      : notRecovered('nothing shows that the system answered after the last heal')
  })

/** An action that was never answered may be wrong itself. Its failures then do not show that the system has stopped. */
const hasOnlyWorkingQueries = (history: History): boolean => {
  const [probe] = findObservations(history, 'action-probe')
  if (!Array.isArray(probe?.actions)) return false
  const actions = new Set(probe.actions.map(({ action }) => action))
  for (let position = 0; position < history.length; position++) {
    const isAction = isCallAt(history, position) && actions.has(history.fs[history.columns.f[position]!])
    if (isAction && isAnswered(history, position)) return false
  }
  return actions.size > 0
}

/** Whether the probe has its counts of attempts. A corrupt history may lack them, and such a probe is ignored. */
const hasCounts = ({ nodes }: Probe): boolean =>
  nodes instanceof Object && Object.values(nodes).every((node) => Number.isInteger(node?.attempts))

const notRecovered = (reason: string): Verdict => ({
  valid: 'unknown',
  code: 'not-recovered',
  reason,
})

const judgeProbe = (history: History, probe: Probe, last: number | undefined): Verdict => {
  const nodes = Object.entries(probe.nodes)
  const attempts = nodes.reduce((sum, [, node]) => sum + node.attempts, 0)
  // A fully scripted workload sends no probing operations, so rely on the readiness check, which has passed.
  if (attempts === 0 && last !== undefined) return { valid: true }
  const error = probe.error === undefined ? '' : ` (${probe.error})`
  if (nodes.some(([, { answers }]) => answers > 0)) {
    const gap = describeGap(probe)
    return gap === undefined ? { valid: true } : notRecovered(`at the end of the run, ${gap}${error}`)
  }
  if (last === undefined) return { valid: 'unknown', code: 'too-few-operations', reason: 'the system never answered' }
  const failure = `the system answered no client for ${formatTime(probe.silentMs * 1e6)}${error}`
  const isCertain = probe.silentMs >= probe.timeoutMs && attempts >= MIN_FAILED_ATTEMPTS
  return isCertain ? judgeFailure(history, failure, Object.keys(probe.nodes)) : notRecovered(failure)
}

/** Reports the nodes that the probe has tried in vain until the recovery timeout, while the rest answered. */
const judgeGap = (history: History, probe: Probe): Verdict | undefined => {
  const { nodes, silentNodes, timeoutMs, time } = probe
  const silent = (Array.isArray(silentNodes) ? silentNodes : []).filter(
    (name) => nodes[name]?.answers === 0 && nodes[name].attempts >= MIN_FAILED_ATTEMPTS,
  )
  const answers = Object.values(nodes).reduce((sum, node) => sum + node.answers, 0)
  const [recovered] = findObservations(history, 'recovered')
  const hasWaited = recovered !== undefined && time - recovered.time >= timeoutMs * 1e6
  if (!hasWaited || answers === 0 || findLastAnswer(history) === undefined) return undefined
  if (silent.length === 0) return undefined
  return judgeFailure(history, `${silent.join(', ')} answered no client for ${formatTime(timeoutMs * 1e6)}`, silent)
}

/**
 * Judges the actions and queries of a test that no longer work. Undefined if all do, or if a correct system may
 * stop them, and does so without faults too.
 */
const judgeActions = (history: History): Verdict | undefined => {
  const stopped = listStoppedActions(history)
  const [young] = findObservations(history, 'young-control')
  const control = young ?? findObservations(history, 'control')[0]
  const faults = readEpisodes(history).length
  const working = Array.isArray(control?.working) ? control.working : []
  const broken = stopped.find(({ name }) => working.includes(name))
  const found = broken ?? stopped.find(({ mayBeIntended }) => !mayBeIntended || (faults > 0 && !control))
  if (found === undefined) return undefined
  const description = `${found.description}${quoteLog(history, [])}`
  const excuse = findExcuse(history, description)
  if (excuse !== undefined) return excuse
  if (broken === undefined || broken.isDoubtful)
    return { valid: 'unknown', code: 'stopped-working', reason: description }
  const calls = [...history.operations()].filter(({ invoke }) => invoke.f === broken.f)
  const lastOk = calls.findLastIndex(({ outcome }) => outcome === 'ok')
  const proof = new Set([calls[lastOk], calls[lastOk + 1], calls.at(-1)])
  const ops = [...proof].flatMap((call) => call?.invoke.index ?? [])
  const [cause, lack] = young
    ? [`${formatAge(findIdleTime(history)?.forS ?? 0)} of idling`, 'that']
    : [pluralize(faults, 'healed fault'), 'faults']
  const summary = `after ${cause}, ${description}. In the same run without ${lack}, it still works`
  return { valid: false, anomalies: [{ type: 'no-progress', summary, ops }] }
}

/** Describes the operations or nodes that still fail in a partially recovered system. */
const describeGap = ({ lacksWrite, silentNodes, failedKinds }: Probe): string | undefined => {
  if (lacksWrite) return 'the system answered reads but no write'
  if (Array.isArray(silentNodes)) return `${silentNodes.join(', ')} answered no client`
  return Array.isArray(failedKinds) ? `the system answered no ${failedKinds.join(' and no ')}` : undefined
}

const judgeUnready = (
  history: History,
  { afterMs, reason }: TimedObservation<'unrecovered'>,
  probe: Probe | undefined,
): Verdict => {
  const unready = `the system was not ready after ${formatTime(afterMs * 1e6)} (${reason})`
  const silent = Object.entries(probe?.nodes ?? {}).flatMap(([name, { attempts, answers }]) =>
    attempts >= MIN_FAILED_ATTEMPTS && answers === 0 ? [name] : [],
  )
  const hasWaited = probe !== undefined && afterMs >= probe.timeoutMs
  if (hasWaited && silent.length > 0 && findLastAnswer(history) !== undefined)
    return judgeFailure(history, `${silent.join(', ')} answered no client`, silent, unready)
  const lastExit = findObservations(history, 'exit').at(-1)
  const tearing = lastExit && findTornWriteFault(readEpisodes(history), lastExit)
  if (tearing !== undefined) return makeBeyondToleranceVerdict(tearing, unready)
  return findExcuse(history, unready) ?? notRecovered(`${unready}${quoteLog(history, silent)}`)
}

/**
 * Reports `no-progress` for a system that stopped answering, unless a fault or an overloaded host excuses it.
 * @param silent the nodes that did not answer
 */
const judgeFailure = (history: History, failure: string, silent: readonly string[], detail?: string): Verdict => {
  const description = `${failure}${quoteLog(history, silent)}${detail === undefined ? '' : `; ${detail}`}`
  const excuse = findExcuse(history, description) ?? excuseFullDisk(history, description, silent)
  if (excuse !== undefined) return excuse
  const faults = readEpisodes(history).length
  const when = faults === 0 ? 'without any fault' : `after ${pluralize(faults, 'healed fault')}`
  const last = findLastAnswer(history, silent)
  const proof = [last ?? findLastAnswer(history)!, ...findFailures(history, last ?? -1, silent)]
  const anomaly: Anomaly = {
    type: 'no-progress',
    summary: `${when}, ${description}`,
    ops: proof.map((at) => history.columns.index[at]!),
    ...(silent.length === 1 ? { node: silent[0]! } : {}),
  }
  return { valid: false, anomalies: [anomaly] }
}

/** Returns an unknown verdict if even a correct system might fail to recover in this run; otherwise undefined. */
const findExcuse = (history: History, failure: string): Verdict | undefined => {
  const episodes = readEpisodes(history)
  const harmful = episodes.find((episode) => isHarmfulToData(episode) || episode.effects.isForced)
  if (harmful !== undefined) return makeBeyondToleranceVerdict(harmful, failure)
  const open = episodes.find(({ healedAt }) => healedAt === undefined)
  if (open !== undefined) return notRecovered(`the fault ${formatEpisodeName(open)} was not healed, and ${failure}`)
  const [host] = findObservations(history, 'host')
  if (host === undefined) return undefined
  const { lateShare, loadPerCore } = host
  if (lateShare < STARVED.lateShare && loadPerCore < STARVED.loadPerCore) return undefined
  const measured = `a load of ${loadPerCore} per core, timers late ${Math.round(100 * lateShare)} % of the time`
  const reason = `the host was starved (${measured}), and ${failure}`
  return { valid: 'unknown', code: 'starved-host', reason }
}

/**
 * A replica may exit when its disk is full. It may just as well stop serving until a restart, as OVSDB does, if the
 * others go on.
 */
const excuseFullDisk = (history: History, failure: string, silent: readonly string[]): Verdict | undefined => {
  const probe = findObservations(history, 'probe').find(hasCounts)
  const doOthersServe = Object.values(probe?.nodes ?? {}).some(({ answers }) => answers > 0)
  const fullDisks = readEpisodes(history).filter(({ effects }) => effects.diskError === 'full')
  const hasStoppedAtFullDisk = (node: string): boolean => {
    const last = findLastAnswer(history, [node])
    const lastAt = last === undefined ? 0 : history.columns.time[last]!
    return fullDisks.some(({ targets, healedAt = 0 }) => targets.includes(node) && lastAt <= healedAt)
  }
  return doOthersServe && silent.every(hasStoppedAtFullDisk)
    ? notRecovered(`a replica may need a restart after the fault ${fullDisks[0]!.fault}, and ${failure}`)
    : undefined
}

/**
 * Quotes an error from the log of one of these nodes, or else of any node. Returns an empty string if no error was
 * logged.
 */
const quoteLog = (history: History, nodes: readonly string[]): string => {
  const errors = findObservations(history, 'logged-error')
  const error = errors.find(({ node }) => nodes.includes(node)) ?? errors[0]
  return error === undefined ? '' : `; the log of ${error.node} says: ${error.logLine}`
}

const isCallAt = (history: History, position: number, nodes?: readonly string[]): boolean =>
  history.columns.type[position] === INVOKE &&
  history.columns.process[position] !== NEMESIS &&
  (nodes === undefined || nodes.includes(history.nodeName(position)!))

/** The position of the last invocation that was answered. */
const findLastAnswer = (history: History, nodes?: readonly string[]): number | undefined => {
  for (let position = history.length - 1; position >= 0; position--)
    if (isCallAt(history, position, nodes) && isAnswered(history, position)) return position
  return undefined
}

/**
 * Returns the positions of the first and the last operation that these nodes left unanswered after their last answer.
 */
const findFailures = (history: History, answer: number, nodes: readonly string[]) => {
  const failures: number[] = []
  for (let position = answer + 1; position < history.length; position++)
    if (isCallAt(history, position, nodes)) failures[Math.min(failures.length, 1)] = position
  return failures
}
