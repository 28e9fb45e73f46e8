/**
 * The checker assumes that a violation of a weak level, such as read atomic, also violates certain Adya levels. This
 * test confirms that on register histories by trying every version order.
 */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../../../core/checker.ts'
import type { History } from '../../../core/history/history.ts'
import { listPermutations } from '../../../testing/causal-oracle.ts'
import { transactionalHistories } from '../../../testing/isolation-histories.ts'
import { assertWithCoverage, propertyRuns } from '../../../testing/runs.ts'
import { createRwRegisterChecker } from '../../rw-register.ts'

const numRuns = propertyRuns(60)

type Step = readonly [f: string, key: string, value: unknown]
type Txn = readonly Step[]

/**
 * A read of another transaction's write. `by` is the reader, `at` is the micro-operation, and `from` is the writer (-1
 * for the initial state).
 */
interface Read {
  readonly by: number
  readonly at: number
  readonly key: string
  readonly from: number
}

/**
 * Lists every possible set of committed transactions, since each indeterminate transaction may or may not have
 * committed. Reads of indeterminate transactions are dropped.
 */
const possibleCommittedSets = (history: History): readonly (readonly Txn[])[] => {
  let all: (readonly Txn[])[] = [[]]
  for (const { invoke, completion, outcome } of history.operations()) {
    if (outcome === 'fail') continue
    const ok = outcome === 'ok'
    const steps = (ok ? completion! : invoke).value as Txn
    const happened = all.map((txns) => [...txns, ok ? steps : steps.filter(([f]) => f !== 'r')])
    all = ok ? happened : [...all, ...happened]
  }
  return all
}

/**
 * Lists the external reads with their writers. Returns undefined if a read saw a value that is not another
 * transaction's final write.
 */
const readsOf = (txns: readonly Txn[]): readonly Read[] | undefined => {
  const finalValue = (txn: Txn, key: string) => txn.findLast(([f, other]) => f === 'w' && other === key)?.[2]
  const reads: Read[] = []
  for (const [by, txn] of txns.entries())
    for (const [at, [f, key, value]] of txn.entries()) {
      const own = txn.slice(0, at).some((one) => one[0] === 'w' && one[1] === key && one[2] === value)
      if (f !== 'r' || own) continue
      const from = value === null ? -1 : txns.findIndex((other) => finalValue(other, key) === value)
      if (from === by || (from === -1 && value !== null)) return undefined
      reads.push({ by, at, key, from })
    }
  return reads
}

/** The transitive closure of the edges. */
const transitiveClosure = (size: number, edges: readonly (readonly [number, number])[]): boolean[][] => {
  const reaches = Array.from({ length: size }, () => new Array<boolean>(size).fill(false))
  for (const [from, to] of edges) reaches[from]![to] = true
  for (let by = 0; by < size; by++)
    for (const row of reaches)
      if (row[by])
        reaches[by]!.forEach((on, to) => {
          if (on) row[to] = true
        })
  return reaches
}

/** Adya's levels that hold under one given version order. */
const levelsUnderVersionOrder = (
  size: number,
  reads: readonly Read[],
  versions: ReadonlyMap<string, readonly number[]>,
): readonly string[] => {
  const ww = [...versions.values()].flatMap((writers) =>
    writers.slice(1).map((to, index) => [writers[index]!, to] as const),
  )
  const wr = reads.flatMap(({ from, by }) => (from === -1 ? [] : [[from, by] as const]))
  const rw = reads.flatMap(({ by, at, key, from }) => {
    const writers = versions.get(key) ?? []
    const later = writers.slice(writers.indexOf(from) + 1).filter((to) => to !== by)
    return later.map((to) => ({ by, at, to }))
  })
  const along = transitiveClosure(size, [...ww, ...wr])
  const every = transitiveClosure(size, [...ww, ...wr, ...rw.map(({ by, to }) => [by, to] as const)])
  const cyclic = (reaches: readonly boolean[][]): boolean => reaches.some((row, one) => row[one])
  if (cyclic(along)) return []
  const sawBefore = (by: number, at: number, to: number): boolean =>
    reads.some(
      ({ by: reader, at: earlier, from }) =>
        reader === by && earlier < at && from !== -1 && (from === to || along[to]![from]!),
    )
  return [
    ...(rw.some(({ by, at, to }) => sawBefore(by, at, to)) ? [] : ['monotonic-view']),
    ...(rw.some(({ by, to }) => along[to]![by]) ? [] : ['consistent-view']),
    ...(cyclic(every) ? [] : ['repeatable-read']),
  ]
}

/** Adya's levels that hold under at least one version order. */
const satisfiedAdyaLevels = (history: History): ReadonlySet<string> => {
  const found = new Set<string>()
  for (const txns of possibleCommittedSets(history)) {
    const reads = readsOf(txns)
    if (reads === undefined) continue
    const keys = new Set(txns.flat().map(([, key]) => key))
    const writers = (key: string): readonly number[] =>
      txns.flatMap((txn, one) => (txn.some(([f, other]) => f === 'w' && other === key) ? [one] : []))
    let all: ReadonlyMap<string, readonly number[]>[] = [new Map()]
    for (const key of keys)
      all = all.flatMap((some) => listPermutations(writers(key)).map((one) => new Map([...some, [key, one]])))
    for (const versions of all)
      for (const level of levelsUnderVersionOrder(txns.length, reads, versions)) found.add(level)
  }
  return found
}

test('an Adya level that the checker reports as violated is violated under every version order', async () => {
  let checkedHistories = 0
  await assertWithCoverage(
    fc.property(transactionalHistories('rw-register', 5), (history) => {
      const { stats = {} } = createRwRegisterChecker('causal')(history, unlimited)
      const broken = `${stats.not}, ${stats.alsoNot}`.split(', ')
      const levels = ['monotonic-view', 'consistent-view', 'repeatable-read']
      const wrong = broken.filter((level) => levels.includes(level))
      if (wrong.length === 0) return
      checkedHistories++
      const holds = satisfiedAdyaLevels(history)
      expect(wrong.filter((level) => holds.has(level))).toEqual([])
    }),
    { numRuns },
    () => expect(checkedHistories).toBeGreaterThan(0),
  )
})
