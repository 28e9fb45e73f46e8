/**
 * Finds the steps that a fault has hit, and those that differ because of it. The passing run is the same as the failing
 * one up to the fault, so whatever only one of them has after that moment is an effect of the fault.
 */

import type { UnsyncedChange } from '../../../checkers/shared/fault-effects.ts'
import { tally } from '../../tally.ts'
import { isClient } from '../message-lines.ts'
import type { FaultView } from '../run-events.ts'
import { isHitByFault, isRequest, isSessionSetUp, OUTSIDE, type Step, toStepPattern } from './steps.ts'

/** The logs round their times, and a fault is recorded just after it has acted; ns. */
const SLACK_NS = 1e5
/** Two requests of a node that are closer than this probably belong to one piece of work, ns. */
const SAME_WORK_NS = 3e8
/** What the neighbours of a hit request get, by their distance from it. */
const BEFORE_HIT = [1, 0.7]
const AFTER_HIT = [1, 0.8, 0.6]
/** What a step gets if it overtakes a held one, and if only the failing run has it. */
const WEIGHT = { overtakes: 0.9, differs: 0.8, lostWrite: 1.5, namedFile: 2.5 }

type AddWeight = (step: Step, weight: number) => void

/** Returns the request at which a fault has acted, if the log has it. */
export const findHitRequest = ({ link, fromNs, actedNs }: FaultView, steps: readonly Step[]): Step | undefined => {
  if (link === undefined) return undefined
  const isEnd = (name = '', end = '') => name === end || (isClient(end) && (isClient(name) || name === OUTSIDE))
  const requests = steps.filter(
    ({ from, to, sentAt }) =>
      isEnd(from, link.from) && isEnd(to, link.to) && fromNs - SLACK_NS <= sentAt && sentAt <= actedNs + SLACK_NS,
  )
  return requests.find((one) => [one, one.partner ?? one].some(isHitByFault)) ?? requests.at(-1)
}

/** The next request of the same shape is a retry, or that of a rival call. It may come from another replica. */
export const findRepetition = (hit: Step, steps: readonly Step[]): Step | undefined => {
  const toShape = (step: Step): string => toStepPattern({ ...step, from: '' })
  return steps.find((one) => one.sentAt > hit.sentAt && toShape(one) === toShape(hit))
}

/** The requests whose answers a node has awaited before it sent this one, the last one first. */
const listAwaited = (step: Step, left = BEFORE_HIT.length): readonly Step[] => {
  const request = step.causes.find(({ partner }) => partner?.from === step.from && isRequest(partner))?.partner
  return request === undefined || left === 0 ? [] : [request, ...listAwaited(request, left - 1)]
}

/** Weighs the work that a hit request belongs to, and the work that overtakes it. */
const weighAroundHit = (hit: Step, requests: readonly Step[], add: AddWeight): void => {
  const endNs = (hit.partner ?? hit).at
  const own = requests.filter(({ from }) => from === hit.from)
  const recent = own.filter(({ sentAt }) => sentAt < hit.sentAt && hit.sentAt - sentAt < SAME_WORK_NS).toReversed()
  const before = [...new Set([...listAwaited(hit), ...recent])]
  const after = own.filter((one) => one !== hit && one.sentAt >= endNs - SLACK_NS)
  for (const [nth, weight] of BEFORE_HIT.entries()) if (before[nth]) add(before[nth], weight)
  for (const [nth, weight] of AFTER_HIT.entries()) if (after[nth]) add(after[nth], weight)
  for (const step of requests) if (hit.sentAt < step.sentAt && step.at < endNs) add(step, WEIGHT.overtakes)
}

/** Weighs the last steps of the nodes that a fault has crashed or held. */
const weighInterrupted = ({ nodes, actedNs }: FaultView, steps: readonly Step[], add: AddWeight): void => {
  const before = steps.filter(({ from, at }) => nodes.includes(from) && at <= actedNs && actedNs - at < SAME_WORK_NS)
  for (const [nth, step] of before.toReversed().entries()) add(step, BEFORE_HIT[nth] ?? 0)
}

/** The requests that the passing run has too, but less often. A duplicate is only clear beside its original. */
const listDuplicated = (requests: readonly Step[], extra: readonly Step[]): readonly Step[] => {
  const [surplus, keys] = [new Set(extra), new Set(extra.map(toKey))]
  return requests.filter((step) => !surplus.has(step) && keys.has(toKey(step)))
}

const splitWords = (text: string): readonly string[] => text.match(/[\p{L}\d]{3,}/gu) ?? []

/**
 * Says how much each step has to do with the faults, from 0 up. O(faults × steps).
 * @param extra the steps that the passing run lacks
 * @param isRoutine whether a step is a poll or a heartbeat
 * @param summary that of the anomaly
 */
export const weighEffects = (
  steps: readonly Step[],
  faults: readonly FaultView[],
  extra: readonly Step[],
  isRoutine: (step: Step) => boolean,
  summary: string,
): ReadonlyMap<Step, number> => {
  const weights = new Map<Step, number>()
  const add = (step: Step, weight: number): void => void weights.set(step, (weights.get(step) ?? 0) + weight)
  const requests = steps.filter((step) => isRequest(step) && !isRoutine(step) && !isSessionSetUp(step))
  for (const fault of faults) {
    const hit = findHitRequest(fault, steps)
    if (hit !== undefined) weighAroundHit(hit, requests, add)
    else if (fault.isAtOnePlace || fault.tearsData) weighInterrupted(fault, steps, add)
  }
  for (const step of extra) if (!isRoutine(step)) add(step, WEIGHT.differs)
  for (const step of listDuplicated(requests, extra)) add(step, WEIGHT.differs)
  const lost = steps.filter(({ loss }) => loss !== undefined)
  for (const step of new Set([...lost, ...lost.flatMap(({ renamedBy }) => renamedBy ?? [])]))
    add(step, WEIGHT.lostWrite)
  // An application may name a file after the thing that is now missing.
  const quoted = new Set(summary.match(/"[^"]*":?/g)?.flatMap((text) => (text.endsWith(':') ? [] : splitWords(text))))
  for (const step of lost) {
    const file = /^disk write (.*?), /.exec(step.text)?.[1] ?? ''
    if (splitWords(file).some((word) => quoted.has(word))) add(step, WEIGHT.namedFile)
  }
  return weights
}

/** Times, random IDs and the numbers of messages differ between any two runs. */
const dropIncidentals = (text: string): string =>
  text
    .replaceAll(/"(msg_id|in_reply_to)":\d+/g, '')
    .replaceAll(/[\w.-]{10,}/g, (word) => (/^[\da-f.-]+$/.test(word) ? '' : word))

const toKey = ({ from, to = '', text, isLost }: Step): string =>
  `${[from, to].map((name) => (isClient(name) ? '' : name))} ${isLost} ${dropIncidentals(text)}`

/**
 * Returns the steps that are left if each step of `others` cancels the first equal one. It compares what the nodes say,
 * and not when, because a fault moves all later times a little. O(steps).
 */
export const subtractSteps = (steps: readonly Step[], others: readonly Step[]): readonly Step[] => {
  const left = new Map(tally(others.map(toKey)))
  return steps.filter((step) => {
    const key = toKey(step)
    const count = left.get(key) ?? 0
    left.set(key, count - 1)
    return count <= 0
  })
}

const PAGE_BYTES = 4096

/** The changes of a disk that a line of the log stands for, as `write log 0` for the first page of that file. */
const listChangeKeys = ({ text }: Step, lastNames: ReadonlyMap<string, string>): readonly string[] => {
  const [, file, size, offset] = /^disk write (.*?), (\d+) bytes? at (\d+)/.exec(text) ?? []
  if (file === undefined) return [/^disk ((?:create|remove|rename) \S+)/.exec(text)?.[1] ?? '']
  const [first = 0, last = 0] = [+offset!, +offset! + +size! - 1].map((byte) => Math.floor(byte / PAGE_BYTES))
  const name = lastNames.get(file) ?? file
  return Array.from({ length: Math.min(last - first + 1, 256) }, (_, nth) => `write ${name} ${first + nth}`)
}

/** Sets `loss` of the disk calls that a power failure has undone. Its changes are the newest of their node. */
export const markLostWrites = ({ losses, actedNs }: FaultView, steps: readonly Step[]): void => {
  const toChangeKey = ({ action, file, detail }: UnsyncedChange): string =>
    action === 'write' ? `write ${file} ${detail}` : `${action} ${file}`
  for (const { node, changes } of losses) {
    const left = [...changes]
    // A lost write names its file as it was called when the power failed. A replaced file has no name then.
    const lastNames = new Map<string, string>()
    const renames = new Map<string | undefined, Step>()
    const takeFate = (key: string): readonly string[] => {
      const at = left.findLastIndex((change) => toChangeKey(change) === key)
      return at < 0 ? [] : [left.splice(at, 1)[0]!.fate]
    }
    for (const step of steps
      .filter(({ from, type, at }) => from === node && type === 'disk' && at <= actedNs)
      .reverse()) {
      const [, from, to = ''] = /^disk rename (\S+) to (\S+)/.exec(step.text) ?? []
      if (from !== undefined) lastNames.set(from, lastNames.get(to) ?? to).set(to, '')
      if (from !== undefined) renames.set(from, step)
      step.renamedBy ??= renames.get(/^disk write (.*?), /.exec(step.text)?.[1])
      const fates = listChangeKeys(step, lastNames).flatMap(takeFate)
      if (fates.some((fate) => fate !== 'kept'))
        step.loss = fates.every((fate) => fate === 'lost') ? 'lost' : 'partly lost'
    }
  }
}
