/** The checker and final reads of the grow-only set workloads, for each level of `promiseLevelsByWorkload.set`. */

import { withMainRule } from '../../checkers/core/rule.ts'
import { createSetChecker } from '../../checkers/data-types/set/index.ts'
import { type OrderRule, orderRulesByPromise } from '../../checkers/data-types/set/order.ts'
import { type ConsistencyModel, implies, isSessionGuarantee } from '../../checkers/shared/promises.ts'
import type { Checker, Generator, Plan, SetCall } from '../../harness/index.ts'
import { milliseconds, readByAll, unorderedKey, untilAgreed } from '../../harness/run/generators/index.ts'
import type { promiseLevelsByWorkload } from './promise-table.ts'

type SetLevel = keyof typeof promiseLevelsByWorkload.set

const orders: Readonly<Record<SetLevel, readonly OrderRule[]>> = {
  // The set checker already rejects stale reads at this level, which implies the remaining ordering rules.
  linearizable: ['long-fork', 'causal-reverse', 'writes-follow-reads'],
  ...orderRulesByPromise,
  // A listing is no snapshot: it may show a new element and miss one that was added just before, while the listing ran.
  'read-after-write': [],
  serializable: ['long-fork'],
  eventual: [],
}

export const selectSetChecker = (level: SetLevel, claimed: string): Checker => {
  const check = createSetChecker({
    linearizable: level === 'linearizable',
    readAfterWrite: level === 'read-after-write',
    // A best-effort promise is weaker still, so it cannot forbid what at-least-once allows.
    duplicates: implies('at-least-once', claimed as ConsistencyModel) ? 'allowed' : 'refused',
    order: orders[level],
  })
  return isSessionGuarantee(level) ? withMainRule(orders[level].at(-1)!, check) : check
}

/**
 * Every thread rereads the set until all reads agree and contain every acknowledged element, or cease to change.
 */
export const planFinalReads = (
  level: SetLevel,
  settleMs: number,
  readRound: (reads: readonly SetCall[]) => Generator<SetCall> = readByAll,
): Required<Pick<Plan<SetCall>, 'observe'>> & { readonly final: Generator<SetCall> } => {
  const acknowledged = new Set<number>()
  return {
    observe: ({ type, f, value }) => {
      if (type === 'ok' && f === 'add') acknowledged.add(value)
    },
    final: untilAgreed<SetCall>({
      reads: [{ f: 'read', value: null }],
      seen: (elements) => unorderedKey(elements as readonly number[]),
      countMissing: (elements) => countMissing(acknowledged, elements as readonly number[]),
      withinNs: milliseconds(settleMs),
      readRound,
      isLateWrong: level === 'linearizable' || level === 'read-after-write',
    }),
  }
}

/** How many of the expected elements a list lacks. */
export const countMissing = (expected: Iterable<number>, list: readonly number[]): number => {
  const found = new Set(list)
  return [...expected].filter((element) => !found.has(element)).length
}
