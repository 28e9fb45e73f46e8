/**
 * Times the checkers: `npm run bench -- checkers [MAX_OPERATIONS] [CHECKER…]`.
 *
 * `cpu ms` is the median CPU time of five rounds in a warm process, excluding loading. The baseline, measured in the
 * same run, is the minimum work of any checker: one scan of each event's type, process and value.
 */

import { unlimited } from '../checkers/core/checker.ts'
import { type History, HistoryBuilder, INVOKE } from '../checkers/core/history/history.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import {
  createQueueService,
  createRegisterService,
  type LoadOptions,
  type Random,
  type SimulatedService,
  simulateClients,
} from './histories.ts'
import { formatTable, measureCpuRounds, median } from './measure.ts'

const ROUNDS = 5
const sizes = [10_000, 100_000, 1_000_000]

interface Subject {
  readonly name: string
  readonly service: (random: Random) => SimulatedService
  readonly load: Omit<LoadOptions, 'operations'>
  readonly model?: string
  readonly checkers: readonly string[]
}

const subjects: readonly Subject[] = [
  {
    name: 'registers, unique values',
    service: createRegisterService({ keys: 100 }),
    load: { clients: 20, unknownPerMille: 10 },
    checkers: ['linearizable', 'sequential', 'bounded-staleness', 'availability', 'latency', 'stats'],
  },
  {
    name: 'registers, 5 values',
    service: createRegisterService({ keys: 10, values: 5 }),
    load: { clients: 20 },
    checkers: ['linearizable'],
  },
  {
    name: 'registers, late replicas',
    service: createRegisterService({ keys: 1000, lag: 200 }),
    load: { clients: 20 },
    checkers: [
      'read-your-writes',
      'monotonic-reads',
      'monotonic-writes',
      'writes-follow-reads',
      'causal',
      'causal-convergence',
      'causal-memory',
      'pram',
      'sequential',
    ],
  },
  {
    name: 'queue',
    service: createQueueService,
    load: { clients: 10 },
    model: 'queue',
    checkers: ['linearizable', 'total-queue'],
  },
]

const generateHistory = ({ service, load }: Subject, operations: number): History => {
  const builder = new HistoryBuilder()
  simulateClients({ ...load, operations }, service, (event) => builder.add(event))
  return builder.build()
}

const scan = (history: History): number => {
  const { type, process: processes, value } = history.columns
  let invoked = 0
  for (let at = 0; at < history.length; at++)
    if (type[at] === INVOKE && processes[at]! >= 0 && value.at(at) !== undefined) invoked++
  return invoked
}

const { checkers, models } = await loadCatalog()
const [maxOperations = '1000000', ...requested] = process.argv.slice(3)
for (const operations of sizes.filter((size) => size <= Number(maxOperations))) {
  const rows = subjects.flatMap((subject) => {
    const names = subject.checkers.filter((name) => requested.length === 0 || requested.includes(name))
    if (names.length === 0) return []
    const history = generateHistory(subject, operations)
    const base = median(measureCpuRounds(ROUNDS, () => scan(history)))
    return names.map((name) => {
      const { check, against } = checkers.get(name)!
      const judge = subject.model === undefined ? check : against?.(models.get(subject.model)!)
      const chosen = typeof judge === 'function' ? judge : check
      const verdict = String(chosen(history, unlimited).valid)
      const seconds = median(measureCpuRounds(ROUNDS, () => chosen(history, unlimited)))
      return [subject.name, name, verdict, seconds * 1e3, (seconds / operations) * 1e9, seconds / base]
    })
  })
  console.log(`${operations} operations`)
  console.log(`${formatTable(['history', 'checker', 'valid', 'cpu ms', 'ns/op', '÷ scan'], rows)}\n`)
}
