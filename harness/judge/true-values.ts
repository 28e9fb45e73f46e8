/**
 * Lets a user's checker judge the values that the system has really sent. A mask keeps the equality of its secret,
 * which is all that schism's own checkers need. A user's code may also read the order or the content.
 */
import type { Checker, Verdict } from '../../checkers/core/checker.ts'
import { History } from '../../checkers/core/history/history.ts'
import { withRules } from '../../checkers/core/rule.ts'
import { isFromSystem } from '../../checkers/shared/log-events.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { mapStrings } from '../base/foreign-text.ts'
import { TextSet } from '../base/text-set.ts'
import { findRun, findStoredVerdict, type JudgeInput, type TrueValues } from './input.ts'

type Checkers = Readonly<Record<string, Checker>>

/** Wraps a checker that has code of the user. */
export type Unmask = (check: Checker, name: string) => Checker

export const unmaskAll = (checkers: Checkers, unmask: Unmask): Checkers =>
  Object.fromEntries(Object.entries(checkers).map(([name, check]) => [name, unmask(check, name)]))

/** A history from another tool has no masks of ours. */
export const chooseUnmask = async (input: JudgeInput): Promise<Unmask> => {
  if (input.trueValues !== undefined) return withTrueValues(input.trueValues)
  return (await findRun(input.path)) ? withMasksOnly(await findStoredVerdict(input)) : (check) => check
}

export const withTrueValues =
  ({ events, masks }: TrueValues): Unmask =>
  (check) => {
    if (events.size === 0) return check
    // Its model is left out, because an explanation would apply that to the masks.
    return withRules(check.rules, (history, limits) => {
      const revealed = Array.from(history, (event) => ({ ...event, ...JSON.parse(events.get(event.index) ?? '{}') }))
      const mask = createTextMasker(masks)
      try {
        return mapStrings(check(History.from(revealed), limits), mask)
      } catch (error) {
        if (error instanceof Error) Object.assign(error, { message: mask(error.message), stack: mask(error.stack!) })
        throw error
      }
    })
  }

/** Also masks both ends of a long secret that a proof has shortened with an ellipsis. */
const createTextMasker = (masks: TrueValues['masks']): ((text: string) => string) => {
  const secrets = new TextSet()
  for (const secret of masks.keys()) secrets.add(secret)
  const maskEnd = (found: string, end: string): string => (masks.keys().some((one) => one.endsWith(end)) ? '…' : found)
  return (text) =>
    secrets
      .replaceBeginnings(
        secrets.replace(text, (secret) => masks.get(secret)!),
        (_, whole) => masks.get(whole)!,
      )
      .replaceAll(/…([\w+/=.~%|-]{6,})/g, maskEnd)
}

const MASK = /\*{3}\d+\*{3}|\{env:[\w:]+\}/

const hasMasks = (history: History): boolean =>
  Iterator.from(history).some((event) => isFromSystem(event) && MASK.test(JSON.stringify([event.key, event.value])))

const repeats = (verdict: Verdict, name: string, stored: VerdictRecord | undefined): boolean => {
  const proofs = (anomalies: Pick<VerdictRecord['anomalies'][number], 'type' | 'ops'>[]): string =>
    JSON.stringify(anomalies.map(({ type, ops }) => [type, ops]))
  return (
    verdict.valid === false &&
    proofs([...verdict.anomalies]) === proofs(stored?.anomalies.filter(({ checker }) => checker === name) ?? [])
  )
}

/**
 * For a later check, which has only the masks. A violation counts if the true values have given the same proof. A pass
 * never counts, because the checker may have become stricter since the run.
 */
const withMasksOnly =
  (stored: VerdictRecord | undefined): Unmask =>
  (check, name) =>
    Object.assign<Checker, Checker>((history, limits) => {
      const verdict = check(history, limits)
      if (repeats(verdict, name, stored) || !hasMasks(history)) return verdict
      const reason = `the history has masks in place of secrets, and your checker ${name} may need the true values`
      return { valid: 'unknown', code: 'masked-values', reason }
    }, check)
