/**
 * Describes a minimal contradiction: what each process did and, if the order of blocks contradicts itself, the
 * cycle with the reason for each edge.
 */
import type { Anomaly, Edge } from '../../core/checker.ts'
import { type History, NONE } from '../../core/history/history.ts'
import { type Model, show } from '../../core/model.ts'
import type { RestrictedHistory } from '../../shared/minimize.ts'
import { NEVER } from '../../shared/part.ts'
import type { RegisterBlocks } from './blocks.ts'
import type { Contradiction } from './decide-sequential.ts'
import type { ProofStep } from './order-blocks.ts'
import { groupByProcess, type ProcessOrderedHistory } from './program.ts'

const MAX_SHOWN = 12

/**
 * Builds the anomaly for a minimized violation of sequential consistency.
 * @param original the complete history, which supplies the times of the operations
 */
export const explainContradiction = <S, O>(
  original: History,
  { history, from }: RestrictedHistory,
  model: Model<S, O>,
  refuted: Contradiction['refuted'],
): Anomaly => {
  const program = groupByProcess(history, model)
  const formatter = new ProcessFormatter(history, program, (position) => original.moment(from[position]!))
  const ops = [...program.start].map((position) => history.columns.index[position]!)
  if (program.ops.length === 1 && model.registers !== undefined)
    return { type: 'thin-air-read', summary: formatter.describeThinAirRead(), ops }
  if (refuted?.refutation.steps === undefined)
    return { type: nameAnomaly(program, undefined), summary: formatter.all(), ops }
  const edges = new EdgeFormatter(history, refuted.blocks, formatter).of(refuted.refutation.steps)
  return {
    type: nameAnomaly(program, edges),
    summary: `${formatter.all()}: ${formatCycle(edges.cycle)}`,
    ops,
    edges: edges.all,
  }
}

const formatCycle = (cycle: readonly Edge[]): string => {
  const shown = cycle.slice(0, MAX_SHOWN).map(({ why }) => why)
  const more = cycle.length - shown.length
  return `${shown.join('; ')}${more > 0 ? `; and ${more} more steps` : ''}; so each would come before itself`
}

/** Returns the anomaly's name in the literature, based only on the proof. */
const nameAnomaly = <S, O>(program: ProcessOrderedHistory<S, O>, edges: ExplainedEdges | undefined): string => {
  if (edges?.cycle.length === 2 && edges.cycle.every(({ relation }) => relation === 'rw')) return 'lost-update'
  const objects = new Set(program.object)
  return objects.size === 1 && program.model.registers !== undefined ? 'incoherent' : 'nonsequential'
}

interface ExplainedEdges {
  readonly cycle: readonly Edge[]
  /** The edges of the cycle, followed by the edges that justify them. */
  readonly all: readonly Edge[]
}

class ProcessFormatter<S, O> {
  private readonly opAt = new Map<number, number>()

  constructor(
    private readonly history: History,
    private readonly program: ProcessOrderedHistory<S, O>,
    private readonly moment: (position: number) => string,
  ) {
    program.start.forEach((position, op) => {
      this.opAt.set(position, op)
    })
  }

  /** Describes the operation invoked at a position, such as `read 7 (key x)`. */
  describeAction(position: number): string {
    const op = this.opAt.get(position)!
    const key = this.program.keys[this.program.object[op]!]
    const description = this.program.model.describe(this.program.ops[op]!)
    return key === undefined ? description : `${description} (key ${key})`
  }

  process(position: number): string {
    return `process ${this.history.columns.process[position]!}`
  }

  describeThinAirRead(): string {
    const [at] = this.program.start
    return (
      `${this.process(at!)} ${this.describeAction(at!)} at ${this.moment(at!)}, ` +
      'although nothing that can have happened left this value there'
    )
  }

  all(): string {
    const { program } = this
    const { length } = program.ops
    let left = MAX_SHOWN
    const perProcess = program.chains.flatMap((chain) => {
      if (left <= 0) return []
      const shown = chain.slice(0, left)
      left -= shown.length
      const actions = shown.map((op) => {
        const at = program.start[op]!
        const unknown = program.end[op] === NEVER ? ', outcome unknown' : ''
        return `${this.describeAction(at)} at ${this.moment(at)}${unknown}`
      })
      return `${this.process(program.start[chain[0]!]!)} ${actions.join(', then ')}`
    })
    const more = length > MAX_SHOWN ? `; and ${length - MAX_SHOWN} more operations` : ''
    return `${perProcess.join('; ')}${more} – no single order that keeps the order of each process explains them all`
  }
}

class EdgeFormatter<S, O> {
  constructor(
    private readonly history: History,
    private readonly blocks: RegisterBlocks,
    private readonly formatter: ProcessFormatter<S, O>,
  ) {}

  of(steps: readonly ProofStep[]): ExplainedEdges {
    const paths = steps.map(({ nodes, claim }) => this.toPairs(nodes, claim === undefined))
    const [cycle] = paths
    const edges = paths.map((pairs) => pairs.map(([from, to]) => this.edge(from, to, steps)))
    return { cycle: edges[0]!.slice(0, cycle!.length), all: edges.flat() }
  }

  /**
   * Turns a path into pairs of operations. It skips the nodes that mark a block's end, and merges consecutive steps of
   * one process.
   */
  private toPairs(nodes: readonly number[], cycle: boolean): [number, number][] {
    const operations = this.blocks.block.length
    let ops = nodes.filter((node) => node < operations)
    if (cycle) {
      if (nodes[0]! < operations) ops.pop()
      ops = this.rotateCycle(ops)
      ops.push(ops[0]!)
    }
    const stops = ops.filter(
      (op, at) => at === 0 || at === ops.length - 1 || !this.areInProgramOrder(ops[at - 1]!, op, ops[at + 1]!),
    )
    return stops.slice(1).map((to, at) => [stops[at]!, to])
  }

  /** Rotates the cycle to start at an operation whose predecessor belongs to another process. */
  private rotateCycle(ops: readonly number[]): number[] {
    const { of } = this.blocks.chains
    const begin = ops.findIndex((op, at) => of[op] !== of[ops.at(at - 1)!])
    return begin <= 0 ? [...ops] : [...ops.slice(begin), ...ops.slice(0, begin)]
  }

  private areInProgramOrder(before: number, op: number, after: number): boolean {
    return this.precedes(before, op) && this.precedes(op, after)
  }

  private precedes(one: number, other: number): boolean {
    const { of, place } = this.blocks.chains
    return of[one] === of[other] && place[one]! < place[other]!
  }

  private edge(from: number, to: number, steps: readonly ProofStep[]): Edge {
    const { index } = this.history.columns
    const { start } = this.blocks.registers
    const [relation, why] = this.explainEdge(from, to, steps)
    return { from: index[start[from]!]!, to: index[start[to]!]!, relation, why }
  }

  private explainEdge(from: number, to: number, steps: readonly ProofStep[]): [string, string] {
    const { registers, installed, producer, block, head } = this.blocks
    const { observed, start, versions } = registers
    const process = (op: number): string => this.formatter.process(start[op]!)
    const action = (op: number): string => this.formatter.describeAction(start[op]!)
    if (this.precedes(from, to)) return ['process', `${process(from)} ${action(from)} before it ${action(to)}`]
    const value = (version: number): string => show(versions.value(version))
    if (observed[to] !== NONE && producer[observed[to]!] === from)
      return ['wr', `${process(to)} ${action(to)} after ${process(from)} had left ${value(observed[to]!)} there`]
    const left = installed[from] === NONE ? observed[from]! : installed[from]!
    const observes = installed[from] === NONE || observed[from] === observed[to]
    const relation = observes && observed[from] !== NONE ? 'rw' : 'ww'
    const order = `${process(from)} ${action(from)} before ${process(to)} ${action(to)}`
    if (head[block[to]!] !== to) return [relation, `${order}, which took ${value(observed[to]!)} away`]
    if (block[from]! < this.blocks.keys)
      return [relation, `${order}, for ${value(left)} was there before the first write`]
    const claim = steps.find(({ claim: pair }) => pair?.before === block[from] && pair?.after === block[to])
    const chain = claim?.nodes.filter((node) => node < block.length) ?? []
    const [first, last] = [chain[0], chain.at(-1)]
    const because =
      first === undefined || last === undefined || (first === from && last === to)
        ? ''
        : `, because ${process(first)} ${action(first)} before ${process(last)} ${action(last)}`
    return [relation, `${order}${because}`]
  }
}
