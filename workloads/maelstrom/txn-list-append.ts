/** The `list-append` workload for Maelstrom programs. */
import { z } from 'zod'
import type { Checker, Verdict } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { findObservations } from '../../checkers/shared/fault-events.ts'
import { resolveIsolationLevel } from '../../checkers/shared/isolation-lattice.ts'
import {
  type ListAppendCall,
  MalformedAnswer,
  type Plan,
  type PlanContext,
  type ProgramWorkload,
  UsageError,
  type Workload,
} from '../../harness/index.ts'
import listAppend from '../list-append.ts'
import { createMaelstromClaim, defineProgramClient, defineProgramWorkload, withHints } from './shared.ts'

const also = {
  type: 'text',
  summary: 'further isolation levels to check, separated by commas, such as cursor-stability',
  default: 'none',
} as const

/** A valid run gets hints only if it has this many reads. In a shorter run, all reads may be empty by chance. */
const MIN_READS_FOR_HINTS = 20

/**
 * Returns hints about common mistakes in a program. Even a valid run may get one: weak isolation levels allow a node to
 * never replicate its data, or to drop it, but the author rarely intends that.
 */
const listHints = (verdict: Verdict, history: History): readonly string[] => {
  const answered = [...history.operations()].filter(({ outcome }) => outcome === 'ok')
  const reads = answered
    .flatMap(({ completion }) => completion!.value as readonly (readonly unknown[])[])
    .flatMap(([f, , value]) => (f === 'r' ? [value] : []))
  if (verdict.valid === false)
    return reads.includes(0)
      ? ['a read returned 0, which no client writes: return null for a key that nobody wrote']
      : []
  if (verdict.valid !== true || reads.length < MIN_READS_FOR_HINTS) return []
  const nodes = new Set(answered.map(({ invoke }) => invoke.node)).size
  const isSilent = nodes > 1 && findObservations(history, 'messages').at(-1)?.betweenServers === 0
  const isEmpty = reads.every((value) => [value ?? []].flat().length === 0)
  return [
    ...(isSilent ? ['the nodes sent no message to each other, which this level allows'] : []),
    ...(isEmpty ? ['no read returned a value, which this level allows'] : []),
  ]
}

/**
 * Plans the workload, and adds a checker for each isolation level in the option `also`.
 * @throws UsageError for an unknown level
 */
const planLevels = (workload: Workload, context: PlanContext): Plan => {
  const plan = workload.plan(context)
  const { client: name } = workload
  const checkers: Record<string, Checker> = {
    [name]: withHints(plan.checkers[name]!, listHints),
    stats: plan.checkers.stats!,
  }
  const others = context.options.also === 'none' ? [] : String(context.options.also).split(',')
  for (const other of others) {
    const level = resolveIsolationLevel(other)
    if (level === undefined) throw new UsageError(`--option also: unknown isolation level ${JSON.stringify(other)}`)
    checkers[level] = workload.plan({ ...context, level, claimed: level }).checkers[name]!
  }
  if (context.servers?.length === 1) return { ...plan, checkers: { ...plan.checkers, ...checkers } }
  // Maelstrom accepts nodes that never converge, so a level that allows stale reads gets no final reads.
  const mayLag = 'durability' in plan.checkers
  return mayLag ? { generator: plan.generator, checkers } : { ...plan, checkers }
}

/**
 * Adapts a transactional workload to Maelstrom's `txn` messages.
 * @param isResult whether a read may return this value
 * @param empty what a read of null stands for
 */
export const defineTransactionWorkload = (
  workload: Workload,
  isResult: (value: unknown) => boolean,
  empty: unknown,
): ProgramWorkload => {
  // Each branch of a hunt reads all answers of its beginning again, and a union of tuples takes ten times as long.
  const step = z.custom<readonly unknown[]>(
    (found) =>
      Array.isArray(found) &&
      found.length === 3 &&
      (found[0] === 'r' ? found[2] === null || isResult(found[2]) : found[0] === 'w' || found[0] === 'append'),
    'expected an operation of the request, for a read with what it returned',
  )
  const answer = z.object({ txn: z.array(step) })
  const outline = (steps: readonly (readonly unknown[])[]): string => steps.map(([f, key]) => `${f} ${key}`).join()
  const { settle: _, ...options } = workload.options
  return defineProgramWorkload({
    ...workload,
    options: { ...options, also },
    plan: (context) => planLevels(workload, context),
    claim: createMaelstromClaim('strict-serializable', 'the default; choose another level with --promise'),
    open: defineProgramClient<ListAppendCall>(() => async ({ value }, ask) => {
      const { txn } = await ask({ type: 'txn', txn: value }, answer)
      if (outline(txn) !== outline(value))
        throw new MalformedAnswer({ type: 'txn_ok', txn }, `another txn (expected the operations ${outline(value)})`)
      return value.map(([f, key, written], nth) => [f, key, f === 'r' ? (txn[nth]![2] ?? empty) : written])
    }),
  })
}

// Go encodes an empty list as null.
export default defineTransactionWorkload(listAppend, (list) => Array.isArray(list) && list.every(Number.isFinite), [])
