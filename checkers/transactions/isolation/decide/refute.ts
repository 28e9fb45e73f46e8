/** Explains why a problem has no order, if one conclusion after another leads to a cycle of moments. */
import { PASS, PROCESS, REALTIME, RW, WR, WW } from '../../../shared/relations.ts'
import { formatKey, formatRead, formatValue } from '../describe.ts'
import type { Dependencies } from '../weak/dependencies.ts'
import { PartialOrder } from './partial-order.ts'
import type { Choice, Pair, Problem } from './problem.ts'

/** One moment comes before another one. */
export interface Claim extends Pair {
  /** In words; transactions are called T1, T2, … in their order. */
  readonly why: string
  /** What it was concluded from. */
  readonly since: readonly Claim[]
}

/** The claims of a cycle; undefined where only trying both ways of some choice shows that there is no order. */
export const refutation = (
  problem: Problem,
  dependencies: Dependencies,
): readonly Claim[] | undefined => new Refutation(problem, dependencies).find()

class Refutation {
  private readonly order: PartialOrder
  private readonly claims: Claim[] = []

  constructor(
    private readonly problem: Problem,
    private readonly dependencies: Dependencies,
  ) {
    this.order = new PartialOrder(problem.moments)
  }

  find(): readonly Claim[] | undefined {
    for (const pair of this.problem.pairs) {
      const cycle = this.add({ ...pair, why: this.known(pair), since: [] })
      if (cycle !== undefined) return cycle
    }
    for (let before = -1; before !== this.claims.length; ) {
      before = this.claims.length
      for (const choice of this.problem.choices) {
        const cycle = this.conclude(choice)
        if (cycle !== undefined) return cycle
      }
    }
    return undefined
  }

  /** @returns the cycle that the claim closes */
  private add(claim: Claim): readonly Claim[] | undefined {
    const { from, to } = claim
    if (this.order.precedes(from, to)) return undefined
    if (!this.order.add(from, to)) return [claim, ...this.path(to, from)]
    this.claims.push(claim)
    return undefined
  }

  private conclude(choice: Choice): readonly Claim[] | undefined {
    const { first, second, read } = choice
    if (this.order.decides(choice)) return undefined
    const forced = this.order.forced(choice, this.problem)
    if (forced === undefined) return undefined
    if (forced === 'first') {
      const since = this.path(second[1], second[0])
      if (first !== undefined) return this.add(this.claim(first, WW, choice, since))
      return [this.claim(second, RW, choice, []), ...since]
    }
    const since = first === undefined ? [] : this.path(first[1], first[0])
    return this.add(this.claim(second, read === undefined ? WW : RW, choice, since))
  }

  private claim(
    [from, to]: readonly [number, number],
    relation: number,
    { read, second }: Choice,
    since: readonly Claim[],
  ): Claim {
    const why =
      read === undefined
        ? this.bothWrote(from, to)
        : relation === WW
          ? `${this.did(read)} although it had seen ${this.wrote(second[1], read)}`
          : `${this.did(read)} and had not seen ${this.wrote(second[1], read)}`
    return { from, to, relation, why, since: since.filter((one) => one.relation !== PASS) }
  }

  /** The shortest way from one moment to a later one. */
  private path(from: number, to: number): readonly Claim[] {
    const by = new Map<number, Claim>()
    const reached = [from]
    for (const moment of reached)
      for (const claim of this.claims) {
        if (claim.from !== moment || by.has(claim.to) || claim.to === from) continue
        by.set(claim.to, claim)
        reached.push(claim.to)
      }
    const path: Claim[] = []
    for (let at = to; at !== from; at = path[0]!.from) path.unshift(by.get(at)!)
    return path
  }

  private known({ from, to, relation }: Pair): string {
    const [one, other] = [this.name(from), this.name(to)]
    const { process } = this.dependencies.transactions
    if (relation === PROCESS)
      return `process ${process[this.problem.of(from)]} performed ${one} before ${other}`
    if (relation === REALTIME) return `${one} had ended before ${other} began`
    if (relation === WW) return `a list shows ${one}'s append before ${other}'s`
    return relation === WR ? this.seen(from, to) : ''
  }

  private seen(from: number, to: number): string {
    const { firstRead, source } = this.dependencies
    const [writer, reader] = [this.problem.of(from), this.problem.of(to)]
    let read = firstRead[reader]!
    while (source[read] !== writer) read++
    return this.did(read)
  }

  /** "T3 read x = 1 from T1". */
  private did(read: number): string {
    const { transactions, read: at, source } = this.dependencies
    const own = at[read]!
    const key = formatKey(transactions, transactions.key[own]!)
    const from = source[read]! < 0 ? 'the initial state' : `T${source[read]! + 1}`
    return `T${transactions.owner[own]! + 1} read ${key} = ${formatRead(transactions, own)} from ${from}`
  }

  /** "T2's x = 2". */
  private wrote(moment: number, read: number): string {
    const { transactions, read: at, firstWrite, write } = this.dependencies
    const one = this.problem.of(moment)
    const key = transactions.key[at[read]!]!
    const own = write.subarray(firstWrite[one], firstWrite[one + 1])
    const value = transactions.value[own.find((place) => transactions.key[place] === key)!]!
    return `${this.name(moment)}, which wrote ${formatValue(transactions, value)} to ${formatKey(transactions, key)}`
  }

  private bothWrote(from: number, to: number): string {
    const { transactions, firstWrite, write } = this.dependencies
    const keys = [from, to].map((moment) => {
      const one = this.problem.of(moment)
      return [...write.subarray(firstWrite[one], firstWrite[one + 1])].map(
        (at) => transactions.key[at]!,
      )
    })
    const key = formatKey(transactions, keys[0]!.find((one) => keys[1]!.includes(one))!)
    return (
      `both wrote ${key}, so that one of them had to see the other, ` +
      `and ${this.name(from)} did not see ${this.name(to)}`
    )
  }

  private name(moment: number): string {
    return `T${this.problem.of(moment) + 1}`
  }
}
