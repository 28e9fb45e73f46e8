/** For tests: the store of each workload, and the test that its mutants break their rules. */

import { loadCatalog } from '../../../harness/base/catalog.ts'
import type { ConsistencyModel, Generator, Key, Workload } from '../../../harness/index.ts'
import { done } from '../../../harness/run/generators/index.ts'
import type { RunRequest } from '../../../harness/run/request.ts'
import type { JudgedRule } from '../../../results/contracts/rules.ts'
import type { VerdictRecord } from '../../../results/contracts/run.ts'
import { runStore, type TimeMode } from '../whole-run.ts'
import { jobQueues } from './job-queue.ts'
import * as messages from './messages.ts'
import * as objects from './objects.ts'
import type { Store } from './store.ts'
import * as transactions from './transactions.ts'
import * as work from './work.ts'

/** The stores by data type, and those of Maelstrom's workloads by name. */
const stores: Readonly<Record<string, Store>> = {
  register: objects.registers,
  'read-write': objects.registers,
  session: objects.registers,
  object: objects.registers,
  'watched-register': objects.watchedRegisters,
  set: objects.sets,
  'removable-set': objects.removableSets,
  queue: objects.queues,
  id: objects.ids,
  leader: objects.elections,
  lock: objects.locks,
  directory: objects.directories,
  file: objects.files,
  commands: objects.commands,
  antithesis: work.templates,
  'list-append': transactions.lists,
  'rw-register': transactions.rows,
  'multi-register': transactions.registerGroups,
  bank: transactions.banks,
  predicate: transactions.predicates,
  log: messages.logs,
  broadcast: messages.broadcasts,
  watch: messages.watches,
  delivery: messages.outboxes,
  crdt: messages.crdts,
  job: work.batchJobs,
  saga: work.sagas,
  workflow: work.workflows,
  'job-queue': jobQueues,
  'program broadcast': objects.sets,
  'program echo': objects.echoes,
  'program g-counter': objects.counters,
  'program g-set': objects.sets,
  'program kafka': messages.logs,
  'program lin-kv': objects.registers,
  'program pn-counter': objects.counters,
  'program txn-list-append': transactions.lists,
  'program txn-rw-register': transactions.rows,
  'program unique-ids': objects.ids,
}

export interface Row {
  readonly name: string
  readonly workload: Workload
  readonly store: Store
  readonly request: Partial<RunRequest>
  /** The mutants to run. Default: one for each rule of the workload that the correct store's run has tested. */
  readonly rules?: readonly string[]
}

const catalog = await loadCatalog()

/**
 * All options have their defaults, but a run ends after this many calls, where a default run makes 12,000. That gives a
 * mutant fewer chances to show, and as many on a slow host as on a fast one.
 */
const CALLS = Number(process.env.SCHISM_MUTANT_CALLS ?? 1000)

/** Most mutants show much sooner. Those of `LATE_MUTANTS` need a full run. */
const MUTANT_CALLS = CALLS / 4
const LATE_MUTANTS = ['causal-reverse', 'read-skew', 'stale-read', 'vanishing-transaction']

const shorten = (workload: Workload, calls: number): Workload => ({
  ...workload,
  plan(context) {
    const plan = workload.plan(context)
    const { final = done } = plan
    let isOver = false
    // After the final reads, the run goes on with the generator to see whether the store still serves.
    const pause = (inner: Generator, left: number): Generator => ({
      step(now) {
        const step = left > 0 || isOver ? inner.step(now) : { kind: 'done' as const }
        return step.kind === 'done' ? step : { ...step, next: pause(step.next, left - Number(step.kind === 'call')) }
      },
      update: (now, event) => pause(inner.update(now, event), left),
    })
    const readFinalState = (keys: readonly Key[]): Generator => {
      isOver = true
      return typeof final === 'function' ? final(keys) : final
    }
    return { ...plan, generator: pause(plan.generator, calls), final: readFinalState }
  },
})

const toRow = (name: string, workload: Workload): Row => {
  const store = stores[name.startsWith('program ') ? name : workload.client]
  if (store === undefined) throw new Error(`the workload ${name} has no store with mutants`)
  const calls = [{ at: 0, thread: 0, f: 'command', value: { send: 'agree', expect: 'yes' } }]
  return {
    name,
    workload,
    store,
    request: workload.needsPlan ? { schedule: { episodes: [], calls } } : {},
  }
}

/** A row for rules that no run with default options has, or that all workloads share. */
const toExtraRow = (name: string, rules: readonly string[], options: Record<string, string> = {}): Row => {
  const row = toRow(name, catalog.workloads.get(name)!)
  return {
    ...row,
    name: `${name}: ${rules.join(', ')}`,
    request: { ...row.request, options },
    rules,
  }
}

export const rows: readonly Row[] = [
  ...[...catalog.workloads].map(([name, workload]) => toRow(name, workload)),
  ...[...catalog.programWorkloads].map(([name, workload]) => toRow(`program ${name}`, workload)),
  toExtraRow('read-write', ['malformed-answer', 'no-progress']),
  toExtraRow('register', ['too-stale'], { 'stale-ms': '50' }),
  toExtraRow('log', ['lost-commit'], { commits: 'yes' }),
  toExtraRow('objects', ['conditional-delete'], { deletes: 'conditional' }),
  toExtraRow('watch', ['after-progress'], { progress: 'yes' }),
  toExtraRow('watch', ['after-compaction', 'unreadable'], { compact: '2' }),
]

const describeVerdict = ({ outcome, anomalies, reasons }: VerdictRecord): string =>
  [
    outcome,
    ...anomalies.slice(0, 3).map(({ rule, summary }) => `${rule}: ${summary}`),
    ...reasons.map(({ message }) => message),
  ].join('; ')

/**
 * Runs the correct store at each level of the workload. For each rule that held, it then runs that rule's mutant at the
 * weakest level that has the rule.
 * @returns the rules that their mutants broke, and what went wrong
 */
export const testRow = async ({ workload, store, request, rules }: Row, time: TimeMode) => {
  // A control is as long as the run of a mutant, unless its rules need rare situations. With jitter, each store has a
  // long run.
  const isControlLong = time !== 'virtual' || [stores['list-append'], stores['rw-register']].includes(store)
  const run = (promise: ConsistencyModel, bug?: string) =>
    runStore({
      time,
      catalog,
      workload: shorten(
        workload,
        (bug === undefined ? isControlLong : LATE_MUTANTS.includes(bug)) ? CALLS : MUTANT_CALLS,
      ),
      promise: promise === 'bounded-staleness' ? 'bounded-staleness:50ms' : promise,
      request,
      open: (world) => store(world, bug),
    })
  const all = Object.keys(workload.promises ?? { linearizable: [] }) as ConsistencyModel[]
  const isTransactional = ['list-append', 'rw-register'].includes(workload.client)
  // A long fork also breaks the order of real time, so its mutant needs a promise without that order.
  if (isTransactional && !all.includes('snapshot-isolation')) all.splice(-1, 0, 'snapshot-isolation')
  const levels = rules === undefined ? all : all.slice(0, 1)
  const problems: string[] = []
  const held = new Map<string, readonly [ConsistencyModel, JudgedRule]>()
  for (const [nth, verdict] of (await Promise.all(levels.map((level) => run(level)))).entries()) {
    if (verdict.outcome !== 'valid') problems.push(`the correct store, ${levels[nth]}: ${describeVerdict(verdict)}`)
    for (const rule of verdict.rules ?? [])
      if (rule.status === 'held' && (rules?.includes(rule.name) ?? !rule.checker.startsWith('run-')))
        held.set(isTransactional ? rule.name : `${rule.checker} ${rule.name}`, [levels[nth]!, rule])
  }
  // Several checkers of one run may have the same rule, such as one for each channel.
  const runs = new Map<string, Promise<VerdictRecord>>()
  const caught: JudgedRule[] = []
  const testMutant = async ([level, rule]: readonly [ConsistencyModel, JudgedRule]): Promise<void> => {
    const mutant = `the mutant ${rule.name}, ${level}`
    const isCaught = ({ anomalies }: VerdictRecord): boolean =>
      anomalies.some((one) => one.checker === rule.checker && one.rule === rule.name)
    if (!runs.has(mutant)) runs.set(mutant, run(level, rule.name))
    const verdict = await runs.get(mutant)!
    if (isCaught(verdict)) caught.push(rule)
    else problems.push(`${mutant}, checker ${rule.checker}: ${describeVerdict(verdict)}`)
    const unnamed = verdict.anomalies.find((one) => one.rule === undefined)
    if (unnamed !== undefined) problems.push(`${mutant}: the anomaly ${unnamed.type} has no rule`)
  }
  await Promise.all([...held.values()].map(testMutant))
  return { caught, mutants: runs.size, problems }
}
