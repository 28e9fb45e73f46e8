/** Finds the first place where a run with a violation parts from the nearest run without one. */
import { tally } from '../../tally.ts'
import { isClient } from '../message-lines.ts'
import { isHitByFault, type Step } from './steps.ts'

export interface RunDivergence {
  readonly step: Step
  /** What the passing run has in its place, if anything. */
  readonly instead: Step | undefined
}

/** Times, random IDs and the numbers of messages differ between any two runs. */
const dropIncidentals = (text: string): string =>
  text
    .replaceAll(/"(msg_id|in_reply_to)":\d+/g, '')
    .replaceAll(/[\w.-]{10,}/g, (word) => (/^[\da-f.-]+$/.test(word) ? '' : word))

const toLink = ({ from, to }: Step): string => [from, to ?? ''].map((name) => (isClient(name) ? '' : name)).join()

const toKey = (step: Step): string => `${toLink(step)} ${isHitByFault(step)} ${dropIncidentals(step.text)}`

/** Returns the steps that are left if each step of `others` cancels the first equal one. */
const subtract = (steps: readonly Step[], others: readonly Step[]): readonly Step[] => {
  const left = new Map(tally(others.map(toKey)))
  return steps.filter((step) => {
    const key = toKey(step)
    const count = left.get(key) ?? 0
    left.set(key, count - 1)
    return count <= 0
  })
}

/**
 * Compares the runs by what their nodes say, and not by when. Any change moves all later times a little, so the first
 * difference of the two logs would be a heartbeat. O(steps).
 * @param shown the steps of `failing` that concern the proof
 */
export const findFirstDivergence = (
  shown: readonly Step[],
  failing: readonly Step[],
  passing: readonly Step[],
): RunDivergence | undefined => {
  const extra = new Set(subtract(failing, passing))
  // A late message has left the common path when it was sent.
  const [step] = shown.filter((one) => extra.has(one)).toSorted((a, b) => a.sentAt - b.sentAt)
  if (step === undefined) return undefined
  const distance = ({ sentAt }: Step): number => Math.abs(sentAt - step.sentAt)
  const request = step.causes.find((cause) => cause === step.partner)
  const answersSame = ({ partner }: Step) => !request || partner?.text === request.text
  // A retry may have cancelled the message that a fault has hit.
  const same = isHitByFault(step) ? passing.filter(({ text }) => text === step.text) : []
  const [instead] = (same.length > 0 ? same : subtract(passing, failing))
    .filter((other) => toLink(other) === toLink(step) && answersSame(other))
    .toSorted((a, b) => distance(a) - distance(b))
  return { step, instead }
}
