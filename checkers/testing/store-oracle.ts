/**
 * A brute-force test oracle for serializability and snapshot isolation on registers.
 *
 * It searches for an execution of an abstract store that produces the history. A transaction reads the state when it
 * begins, and applies its writes when it commits. Under serializability, it does both in one step. Under snapshot
 * isolation, transactions may overlap unless they write the same key.
 *
 * Example: one transaction reads x=null and writes y, another reads y=null and writes x. Both must begin before either
 * commits, which only snapshot isolation allows.
 *
 * The search is exponential, and is practical up to about ten transactions. Values may repeat, writing null deletes a
 * key, and `["rp", ["mod", 2, remainder], rows]` is a predicate read.
 */
import type { History } from '../core/history/history.ts'
import type { TransactionStep } from './databases.ts'

type State = Readonly<Record<string, unknown>>

export const storeLevels = {
  'snapshot-isolation': { hasSnapshots: true, order: 'none' },
  'strong-session-snapshot-isolation': { hasSnapshots: true, order: 'session' },
  'strong-snapshot-isolation': { hasSnapshots: true, order: 'real time' },
  serializable: { hasSnapshots: false, order: 'none' },
  'strong-session-serializable': { hasSnapshots: false, order: 'session' },
  'strict-serializable': { hasSnapshots: false, order: 'real time' },
} as const
export type StoreLevel = keyof typeof storeLevels

const [WAITING, RUNNING, COMMITTED] = [0, 1, 2]

const hasMatchingReads = (steps: readonly TransactionStep[], snapshot: State): boolean => {
  const state = { ...snapshot }
  return steps.every(([f, key, value]) => {
    if (f === 'w') state[String(key)] = value
    if (f !== 'rp') return (state[String(key)] ?? null) === value
    const rows = Object.entries(state).filter(
      ([, one]) => typeof one === 'number' && one % 2 === (key as readonly number[])[2],
    )
    return String(rows.sort()) === String(Object.entries(value as State).sort())
  })
}

export const hasValidExecution = (history: History, level: StoreLevel): boolean => {
  const { hasSnapshots, order } = storeLevels[level]
  const all = [...history.operations()]
    .filter(({ outcome }) => outcome !== 'fail')
    .map(({ invoke, completion, outcome }) => {
      const isOk = outcome === 'ok'
      const steps = (isOk ? completion! : invoke).value as readonly TransactionStep[]
      const writes = steps.filter(([f]) => f === 'w').map(([, key, value]) => [key, value])
      const end = isOk ? completion!.index : Number.POSITIVE_INFINITY
      return { invoke, isOk, steps, end, writes: Object.fromEntries(writes) as State }
    })
  const mustWait = (one: (typeof all)[number], phases: readonly number[]): boolean =>
    all.some((other, at) => {
      if (phases[at] === RUNNING && Object.keys(one.writes).some((key) => key in other.writes)) return true
      const isOrdered = order === 'real time' || (order === 'session' && other.invoke.process === one.invoke.process)
      return isOrdered && other.end < one.invoke.index && phases[at] !== COMMITTED
    })
  const tried = new Set<string>()
  const canEnd = (phases: readonly number[], state: State): boolean => {
    if (all.every(({ isOk }, at) => !isOk || phases[at] === COMMITTED)) return true
    const name = `${phases} ${Object.entries(state).sort()}`
    if (tried.has(name)) return false
    tried.add(name)
    return all.some((one, at) => {
      const commit = () => canEnd(phases.with(at, COMMITTED), { ...state, ...one.writes })
      if (phases[at] !== WAITING) return phases[at] === RUNNING && commit()
      if (mustWait(one, phases) || (one.isOk && !hasMatchingReads(one.steps, state))) return false
      return hasSnapshots ? canEnd(phases.with(at, RUNNING), state) : commit()
    })
  }
  return canEnd(
    all.map(() => WAITING),
    {},
  )
}
