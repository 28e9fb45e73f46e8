/**
 * Checks that a consumer receives every committed change and nothing else. This is the guarantee of a transactional
 * outbox (Richardson, "Microservices Patterns", 2018, section 3.3.7) and of change data capture. Each key is one
 * aggregate. A read first asks the consumer what it has processed, and then asks the database what is committed.
 *
 * - `phantom`: a change was delivered but is not committed, or is committed although its transaction failed.
 * - `lost`: a change was acknowledged or read, but a later read does not find it committed.
 * - `undelivered`: a committed change is still not delivered a grace period after the last fault.
 * - `reordered`: the consumer first saw two changes in the opposite order of their commits.
 * - `duplicated`: the consumer processed a change twice. This is allowed if delivery is at-least-once.
 *
 * O(reads × changes).
 */

import type { Checker, CheckerPlugin } from '../core/checker.ts'
import type { Key } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { deliveryRules } from '../rules/messages.ts'
import { defineOptions } from '../shared/checker-options.ts'
import { graceOption } from '../shared/lifetime.ts'
import { defineRuleChecker, GRACE_MS, type KeyOperation, type RuleContext } from '../shared/rules.ts'

/**
 * The result of a read: the IDs of the changes that the consumer has processed and the database has committed, in
 * order.
 */
export interface Deliveries {
  readonly delivered: readonly number[]
  readonly committed: readonly number[]
}

export type DeliveryCall =
  /**
   * One transaction that writes a change and its outbox message. With `rollsBack`, it rolls back at the end and fails.
   */
  | {
      readonly f: 'commit'
      readonly key?: Key
      readonly value: { readonly id: number; readonly rollsBack?: true }
    }
  | { readonly f: 'read'; readonly key?: Key; readonly value: Deliveries | null }

export interface DeliveryOptions {
  readonly delivery: 'at-least-once' | 'exactly-once'
  readonly graceMs: number
}

export const createDeliveryChecker = (options: DeliveryOptions): Checker =>
  withRules(
    Object.values(deliveryRules),
    defineRuleChecker<DeliveryCall>(
      'delivery',
      {
        commit: ['{id}', ({ id }) => id !== undefined],
        read: [
          '{delivered: […], committed: […]}',
          ({ delivered, committed }) => [delivered, committed].every(Array.isArray),
        ],
      },
      (aggregate) => {
        const { reads, updates, report, name, precedes, isOverdue } = aggregate
        const commits = new Map(updates.map((one) => [one.value.id, one]))
        if (commits.size < updates.length) return 'two commits have the same id'
        const known = findCommitEvidence(aggregate)
        aggregate.count('committed', known.length)
        aggregate.count('failed', updates.filter(({ outcome }) => outcome === 'fail').length)
        for (const read of reads) {
          checkRead(aggregate, read, commits, options)
          const committed = new Set(read.value.committed)
          const [id, since] = known.find(([id, since]) => !committed.has(id) && precedes(since, read)) ?? []
          if (since)
            report(
              'lost',
              `change ${id} was committed after ${name(since)}, and is missing from ${name(read)}`,
              commits.get(id!),
              since,
              read,
            )
        }
        const last = reads.at(-1)
        const delivered = new Set(reads.flatMap((read) => (precedes(read, last!) ? [] : read.value.delivered)))
        const waiting = known.filter(([id]) => !delivered.has(id))
        const [id, since] = waiting.find(([, since]) => last && isOverdue(since, last, options.graceMs)) ?? []
        if (since) {
          const late = `more than ${options.graceMs / 1000} s after its commit and the last fault`
          report(
            'undelivered',
            `${name(last!)} found change ${id} still not delivered, ${late}`,
            commits.get(id!),
            since,
            last,
          )
        }
        return waiting.length === 0 ? undefined : `no read shows whether change ${waiting[0]![0]} was delivered`
      },
    ),
  )

type Aggregate = RuleContext<DeliveryCall>

/**
 * Pairs the ID of each committed change with its earliest evidence: the acknowledged commit, or a read that returned
 * it.
 */
const findCommitEvidence = ({ reads, updates }: Aggregate): readonly (readonly [number, KeyOperation])[] => {
  const first = new Map<number, KeyOperation>(
    updates.flatMap((one) => (one.outcome === 'ok' ? [[one.value.id, one]] : [])),
  )
  for (const read of reads)
    for (const id of read.value.committed) if (read.end < (first.get(id)?.end ?? Infinity)) first.set(id, read)
  return [...first]
}

const checkRead = (
  { report, name, meter, precedes }: Aggregate,
  read: KeyOperation<Deliveries>,
  commits: ReadonlyMap<number, Aggregate['updates'][number]>,
  { delivery }: DeliveryOptions,
): void => {
  const { committed } = read.value
  const reportChange = (type: string, text: string, ...ids: readonly number[]): void =>
    report(type, `${name(read)} found change ${ids[0]} ${text}`, read, ...ids.map((id) => commits.get(id)))
  const commitOrder = new Map<number, number>()
  let latestCommit: Aggregate['updates'][number] | undefined
  for (const [index, id] of committed.entries()) {
    meter.step()
    const commit = commits.get(id)
    if (!commit || commit.outcome === 'fail' || commit.value.rollsBack || commit.start > read.end)
      reportChange('phantom', 'committed, although its transaction had failed or not begun', id)
    else if (commitOrder.has(id)) reportChange('duplicated', 'committed twice', id)
    else if (latestCommit && precedes(commit, latestCommit))
      reportChange(
        'reordered',
        `committed after ${latestCommit.value.id}, which began later`,
        id,
        latestCommit.value.id,
      )
    else if (commit.start > (latestCommit?.start ?? -1)) latestCommit = commit
    commitOrder.set(id, index)
  }
  checkDelivered(read.value, commitOrder, delivery, reportChange)
}

const checkDelivered = (
  { committed, delivered }: Deliveries,
  commitOrder: ReadonlyMap<number, number>,
  delivery: DeliveryOptions['delivery'],
  reportChange: (type: string, text: string, ...ids: readonly number[]) => void,
): void => {
  const seen = new Set<number>()
  let latest = -1
  for (const id of delivered) {
    const index = commitOrder.get(id)
    if (index === undefined) reportChange('phantom', 'delivered, but not committed', id)
    else if (!seen.has(id) && index < latest)
      reportChange(
        'reordered',
        `delivered after ${committed[latest]}, which was committed later`,
        id,
        committed[latest]!,
      )
    if (seen.has(id) && delivery === 'exactly-once') reportChange('duplicated', 'processed twice', id)
    seen.add(id)
    latest = Math.max(latest, index ?? -1)
  }
}

export default {
  summary: 'every committed change is announced, in order, and nothing else is',
  check: createDeliveryChecker({ delivery: 'exactly-once', graceMs: GRACE_MS }),
  configurable: defineOptions(
    {
      delivery: {
        type: 'choice',
        summary: 'whether a consumer may process a change twice',
        choices: ['exactly-once', 'at-least-once'],
        default: 'exactly-once',
      },
      ...graceOption,
    },
    (given) =>
      createDeliveryChecker({
        delivery: given.delivery,
        graceMs: given.settle,
      }),
  ),
} satisfies CheckerPlugin
