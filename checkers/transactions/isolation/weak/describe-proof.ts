/** Formats weak-level proofs as sentences that a reader can check against the transactions. */

import type { Anomaly, Edge } from '../../../core/checker.ts'
import { NONE } from '../../../core/history/typed-arrays.ts'
import { PROCESS, relationName, WR, WW } from '../../../shared/relations.ts'
import { INITIAL, type ProofEdge } from '../../../weak-consistency/causality/session-history.ts'
import { APPEND, getInvocationIndex, listMicroOperationsOfKind } from '../columns.ts'
import { formatKey, formatRead, formatValue, operation } from '../describe.ts'
import type { WeakLevelProof } from './proof.ts'

/**
 * Formats a proof as an anomaly. Its `edges` list the cycle first, and then the paths by which each reader saw the
 * write that it missed.
 */
export const describeProof = (proof: WeakLevelProof): Omit<Anomaly, 'type'> => {
  const text = new ProofText(proof)
  const { finding, seen, found } = proof
  const { transactions } = found.dependencies
  const all = Array.from({ length: transactions.size }, (_, one) => one)
  const names = all.map((one) => `${text.name(one)} is ${operation(transactions, one)}`)
  const steps = [...finding, ...[...seen.values()].flat()]
  return {
    summary: `${text.summary(finding)} (${names.join(', ')})`,
    ops: all.map((one) => getInvocationIndex(transactions, one)),
    edges: steps.filter(({ to }) => to !== INITIAL).map((step) => text.edge(step)),
  }
}

class ProofText {
  constructor(private readonly proof: WeakLevelProof) {}

  /** Transactions are named T1, T2, … within the proof. */
  name(one: number): string {
    return `T${one + 1}`
  }

  summary(finding: readonly ProofEdge[]): string {
    if (finding[0]!.to === INITIAL) return this.why(finding[0]!)
    const claims = finding.map((step) => `${this.name(step.from)} < ${this.name(step.to)}, because ${this.why(step)}`)
    return `${claims.join('; ')}: a contradiction`
  }

  edge(step: ProofEdge): Edge {
    const { transactions } = this.dependencies
    const { from, to, relation } = step
    return {
      from: getInvocationIndex(transactions, from),
      to: getInvocationIndex(transactions, to),
      relation: relationName(relation),
      why: this.why(step),
    }
  }

  private why(step: ProofEdge): string {
    const { from, to, relation, read } = step
    switch (relation) {
      case PROCESS:
        return `process ${this.dependencies.transactions.process[from]} performed ${this.name(from)} before ${this.name(to)}`
      case WR:
        return this.dependencies.source[read] === from
          ? `${this.describeExternalRead(read)} from ${this.name(from)}`
          : `${this.describeExternalRead(read)}, which holds what ${this.name(from)} appended`
      case WW:
        return this.explainAppendOrder(step)
      default:
        return this.explainMissedWrite(step)
    }
  }

  /** Explains a ww edge by finding a read that shows the order of the two transactions' appends. */
  private explainAppendOrder({ from, to }: ProofEdge): string {
    const { transactions } = this.dependencies
    const { owner, length, names, value } = transactions
    for (let read = 0; read < owner.length; read++) {
      if (owner[read] === NONE || length[read]! < 1) continue
      const codes = names.lists.codes(value[read]!, length[read]!)
      for (const one of this.appends(from, read))
        for (const other of this.appends(to, read)) {
          const [place, behind] = [one, other].map((at) => codes.indexOf(value[at]!))
          if (place === -1 || (behind !== -1 && behind! < place!)) continue
          const [first, second] = [one, other].map((at) => formatValue(transactions, value[at]!))
          return (
            `${this.read(read)}: ${this.name(from)}'s append of ${first} is there, and ${this.name(to)}'s ` +
            `of ${second} ${behind === -1 ? 'was never read' : 'stands behind it'}`
          )
        }
    }
    throw new Error(`no list shows ${from} in front of ${to}`)
  }

  /** The appends of transaction `one` to the key that `read` reads. */
  private appends(one: number, read: number): readonly number[] {
    const { transactions } = this.dependencies
    const { key } = transactions
    return listMicroOperationsOfKind(transactions, one, APPEND).filter((at) => key[at] === key[read])
  }

  /** Explains an implied edge, e.g. "T3 read x = 1 from T1 although it had seen T2, which wrote 2 to x (…)". */
  private explainMissedWrite(step: ProofEdge): string {
    const { from, to, read } = step
    const { transactions } = this.dependencies
    const source = to === INITIAL ? 'the initial state' : this.name(to)
    const at = this.write(from, this.dependencies.read[read]!)!
    const wrote = transactions.kind[at] === APPEND ? 'appended' : 'wrote'
    const value = formatValue(transactions, transactions.value[at]!)
    const key = formatKey(transactions, transactions.key[at]!)
    const chain = this.proof.seen.get(step)!.map((one) => this.why(one))
    return (
      `${this.describeExternalRead(read)} from ${source} although it had seen ${this.name(from)}, ` +
      `which ${wrote} ${value} to ${key} (${chain.join('; ')})`
    )
  }

  private describeExternalRead(read: number): string {
    return this.read(this.dependencies.read[read]!)
  }

  /** Describes a read, e.g. "T3 read x = [1 2]". */
  private read(at: number): string {
    const { transactions } = this.dependencies
    const key = formatKey(transactions, transactions.key[at]!)
    return `${this.name(transactions.owner[at]!)} read ${key} = ${formatRead(transactions, at)}`
  }

  /** The last write of transaction `one` to the key that `read` reads. */
  private write(one: number, read: number): number | undefined {
    const { transactions, firstWrite, write } = this.dependencies
    const own = write.subarray(firstWrite[one]!, firstWrite[one + 1]!)
    return own.find((at) => transactions.key[at] === transactions.key[read])
  }

  private get dependencies() {
    return this.proof.found.dependencies
  }
}
