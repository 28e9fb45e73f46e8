/**
 * Eventual consistency (Vogels, "Eventually Consistent", CACM 2009; Burckhardt, "Principles of Eventual Consistency",
 * 2014): once all faults are healed and no update is pending, all replicas agree on a state that includes every
 * acknowledged update. The checker compares the final reads of the replicas. A replica is a node, or a process if the
 * history names no nodes.
 *
 * - `divergence`: two replicas show different states in the end.
 * - `lost`: they agree, and an acknowledged update is missing.
 * - `resurrected`: they agree on an element whose adds had all completed before an acknowledged remove was invoked.
 * - `phantom`: a read returned a value that no update could have produced.
 * - `duplicated`: a read returned an element twice.
 *
 * The verdict is `unknown` if concurrent last reads of one replica differ, if an update of unknown outcome may explain
 * a difference, if a fault was not healed, or if a replica has no final read.
 *
 * Jepsen's `set` and `set-full` check only the last of all reads, whichever node it came from. O(n log n) in operations
 * and elements of reads, and O(nodes) for each element.
 */

import type { Checker, CheckerPlugin, Stats } from '../../core/checker.ts'
import { type History, NEMESIS, OK } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { withRules } from '../../core/rule.ts'
import { convergenceRules, replicationRule } from '../../rules/collections.ts'
import { defineOptions } from '../../shared/checker-options.ts'
import {
  defineChecker,
  explainMissingFinalReads,
  makeVerdict,
  type UnknownReason,
} from '../../shared/define-checker.ts'
import { abbreviateList } from '../../shared/format.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { roundToThousandths } from '../../shared/quantiles.ts'
import {
  explainMissingQuiescence,
  findFinalReads,
  findQuiescence,
  listNodes,
  type ReplicaReads,
} from '../../shared/quiescence.ts'
import { EventualAnomalies, type ReplicaState } from './anomalies.ts'
import { type CellHistory, UNSETTLED, type UpdateOrder } from './cells.ts'
import { RegisterCells, type RegisterOptions } from './registers.ts'
import { SetCells } from './sets.ts'

export interface EventualOptions extends RegisterOptions {
  /** How long the system may take to converge; earlier reads do not count. Defaults to 0. */
  readonly graceMs?: number | undefined
  /**
   * Which orders of the updates are legal. `realtime` (the default): updates that did not overlap keep their order.
   * `any`: all orders, as when replica clocks decide. `session`: a register write must follow only the values that its
   * own process had seen.
   */
  readonly order?: UpdateOrder | undefined
}

export const createEventualChecker = ({ graceMs = 0, order = 'realtime', ...options }: EventualOptions): Checker =>
  withRules(
    options.mayDisagree ? [replicationRule, convergenceRules.phantom] : Object.values(convergenceRules),
    defineChecker('eventual', (history, meter) => {
      const quiescentFrom = findQuiescence(history)
      const cells: CellHistory = isSet(history)
        ? new SetCells(history, quiescentFrom, order, meter)
        : new RegisterCells(history, quiescentFrom, order, meter, options)
      const { time } = history.columns
      const from = (quiescentFrom < 0 ? 0 : time[quiescentFrom]!) + graceMs * 1e6
      const replicas = findFinalReads(
        history,
        cells.reads,
        ({ start }) => start > quiescentFrom && time[start]! >= from,
      )
      const findings = new EventualAnomalies(cells)
      const unsettledReason = explainMissingQuiescence(history)
      const comparison = new ReplicaComparison(cells, listNodes(history), findings, meter, options.mayDisagree === true)
      if (unsettledReason === undefined)
        for (let key = 0; key < cells.keys; key++) comparison.visit(key, replicas.get(key))
      const stats = {
        ...makeStats(cells, findings),
        ...measureConvergence(cells, comparison.agreeing, quiescentFrom),
      }
      const vacuous = cells.reads.length === 0 ? 'nothing was ever read' : undefined
      return makeVerdict(findings.formatAnomalies(), [unsettledReason, ...comparison.reasons()], stats, vacuous)
    }),
  )

export const eventualChecker: Checker = createEventualChecker({})

/**
 * Whether the history is about sets rather than registers. The update types decide; without updates, it is a set if
 * reads return lists.
 */
const isSet = ({ fs, columns: { type, value, process } }: History): boolean =>
  fs.includes('add') ||
  fs.includes('remove') ||
  (!fs.includes('write') &&
    !fs.includes('cas') &&
    type.some((one, at) => one === OK && process[at] !== NEMESIS && Array.isArray(value.at(at))))

class ReplicaComparison {
  /** Keys on which all replicas agree. */
  readonly agreeing = new Map<number, readonly ReplicaReads[]>()
  private readonly unread: string[] = []
  private readonly unsettled: string[] = []
  private readonly unresolved: string[] = []

  constructor(
    private readonly cells: CellHistory,
    private readonly nodes: readonly string[],
    private readonly findings: EventualAnomalies,
    private readonly meter: ResourceMeter,
    private readonly mayDisagree: boolean,
  ) {}

  visit(key: number, replicas: readonly ReplicaReads[] | undefined): void {
    const { cells } = this
    this.noteUnread(key, replicas ?? [])
    if (replicas === undefined) return
    cells.visit(key, replicas)
    let agree = true
    for (const cell of cells.cellsOf(key)) {
      this.meter.step()
      if (!this.compare(cell, replicas)) agree = false
    }
    if (agree) this.agreeing.set(key, replicas)
  }

  reasons(): readonly (UnknownReason | undefined)[] {
    const { unread, unsettled, unresolved } = this
    const list = (names: readonly string[], why: string): string | undefined =>
      names.length === 0 ? undefined : `${why}: ${abbreviateList(names)}`
    return [
      explainMissingFinalReads(unread),
      list(unsettled, 'concurrent last reads of one replica differ'),
      list(unresolved, 'updates of unknown outcome may have come between reads that differ'),
    ]
  }

  private noteUnread(key: number, replicas: readonly ReplicaReads[]): void {
    if (!this.cells.isUpdated(key)) return
    const name = this.cells.history.keys[key]
    const of = name === undefined ? '' : `${name} `
    if (this.nodes.length === 0 && replicas.length === 0) this.unread.push(`${of}at any replica`)
    for (const node of this.nodes)
      if (!replicas.some((replica) => replica.name === node)) this.unread.push(`${of}at ${node}`)
  }

  private compare(cell: number, replicas: readonly ReplicaReads[]): boolean {
    const { cells, findings } = this
    const first = cells.state(cell, 0)
    for (let replica = 0; replica < replicas.length; replica++) {
      const state = cells.state(cell, replica)
      if (state !== UNSETTLED && state === first) continue
      this.compareInPairs(cell, replicas)
      return false
    }
    if (!cells.isLegalFinalState(cell, first)) findings.noteWrongState(cell, first, replicas)
    return true
  }

  /**
   * Compares the settled replicas pairwise, so that an unsettled replica cannot hide a divergence between two others.
   */
  private compareInPairs(cell: number, replicas: readonly ReplicaReads[]): void {
    const { cells, findings } = this
    const settled = replicas
      .map((replica, at): ReplicaState => ({ replica, state: cells.state(cell, at) }))
      .filter(({ state }) => state !== UNSETTLED)
    const pair = this.mayDisagree ? undefined : this.contradictoryPair(cell, settled)
    if (pair !== undefined) {
      findings.noteDivergence(cell, pair)
      return
    }
    const wrong = settled.find(({ state }) => !cells.isLegalFinalState(cell, state))
    if (wrong !== undefined) findings.noteWrongState(cell, wrong.state, [wrong.replica])
    else if (settled.length < replicas.length) this.unsettled.push(cells.name(cell))
    else if (!this.mayDisagree) this.unresolved.push(cells.name(cell))
  }

  /** Finds two replicas whose difference no indeterminate update between their reads can explain. */
  private contradictoryPair(
    cell: number,
    settled: readonly ReplicaState[],
  ): readonly [ReplicaState, ReplicaState] | undefined {
    const { cells } = this
    const isLegalFinalState = ({ state }: ReplicaState): boolean => cells.isLegalFinalState(cell, state)
    const late = ({ state }: ReplicaState): boolean => cells.late(cell, state)
    for (const [at, one] of settled.entries()) {
      const other = settled
        .slice(at + 1)
        .filter(({ state }) => state !== one.state)
        .find((two) => !isLegalFinalState(one) || !isLegalFinalState(two) || !(late(one) || late(two)))
      if (other !== undefined) return [one, other]
    }
    return undefined
  }
}

const makeStats = (cells: CellHistory, findings: EventualAnomalies): Stats => ({
  attempted: cells.attempted,
  acknowledged: cells.acknowledged,
  reads: cells.reads.length,
  ...findings.counts(),
})

export default {
  summary: 'once writes stop, replicas agree on a state that includes every acknowledged update',
  check: eventualChecker,
  configurable: defineOptions(
    {
      settle: {
        type: 'duration',
        summary: 'time for replicas to converge after the last update and fault',
        unit: 'ms',
        min: 0,
        max: 86_400_000,
        default: 0,
      },
      order: {
        type: 'choice',
        summary: 'order in which replicas may apply updates: that of real time, or any',
        choices: ['realtime', 'any'],
        default: 'realtime',
      },
    },
    ({ settle: graceMs, order }) => createEventualChecker({ graceMs, order }),
  ),
} satisfies CheckerPlugin

/**
 * Measures a lower bound on the convergence time. It runs from quiescence until the last stale read began, where stale
 * means different from the final state.
 */
export const measureConvergence = (
  cells: CellHistory,
  agreeing: ReadonlyMap<number, readonly ReplicaReads[]>,
  quiescentFrom: number,
): Stats => {
  const { time } = cells.history.columns
  if (!cells.history.timed || agreeing.size === 0) return {}
  const byKey = new Map<number, number[]>()
  cells.reads.forEach(({ start, key }, read) => {
    if (start <= quiescentFrom || !agreeing.has(key)) return
    appendTo(byKey, key, read)
  })
  const from = quiescentFrom < 0 ? 0 : time[quiescentFrom]!
  let until = from
  for (const [key, reads] of byKey) {
    cells.visit(key, agreeing.get(key)!)
    for (const read of reads) {
      const at = time[cells.reads[read]!.start]!
      if (at > until && cells.differs(key, read)) until = at
    }
  }
  return { convergenceMs: roundToThousandths((until - from) / 1e6) }
}
