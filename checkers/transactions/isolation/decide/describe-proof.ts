/** Formats a proof as a one-sentence summary, plus numbered steps if one conclusion depends on another. */
import { PASS } from '../../../shared/relations.ts'
import { elideMiddle } from '../describe.ts'
import { transactionName } from './constraints.ts'
import type { EventNumbering } from './levels.ts'
import type { ProofClaim, RefutationProof } from './refute.ts'

/** Whether to print the claim. A PASS claim says only that a transaction begins before it commits, which is obvious. */
const isWorthPrinting = ({ relation }: ProofClaim): boolean => relation !== PASS

const countCases = (proof: RefutationProof): number =>
  'cycle' in proof ? 1 : proof.cases.reduce((sum, one) => sum + countCases(one.proof), 0)

export const summarizeProof = (proof: RefutationProof | undefined, moments: EventNumbering): string => {
  const general = 'no order of commits explains what these transactions read'
  if (proof === undefined) return general
  if ('cases' in proof) {
    const count = countCases(proof)
    if (count === 0) return proof.question
    return count === 1 ? general : `${general}: each of ${count} cases ends in a contradiction`
  }
  const nameAt = (moment: number): string => transactionName(moments.transaction(moment))
  const steps = proof.cycle
    .filter(isWorthPrinting)
    .map(({ from, to, why }) => `${nameAt(from)} < ${nameAt(to)}, because ${why}`)
  return `${elideMiddle(steps, 0).join('; ')}: a contradiction`
}

/**
 * Formats the proof as the numbered steps of `Anomaly.reasoning`. Returns no steps if the summary already holds the
 * entire proof.
 */
export const listReasoning = (proof: RefutationProof | undefined, moments: EventNumbering): readonly string[] => {
  if (proof === undefined || countCases(proof) === 0) return []
  if ('cycle' in proof && proof.cycle.every((claim) => !claim.since().some(isWorthPrinting))) return []
  const writer = new ProofWriter(moments)
  writer.write(proof, [], new Map())
  return writer.lines
}

class ProofWriter {
  readonly lines: string[] = []
  private steps = 0

  constructor(private readonly moments: EventNumbering) {}

  /**
   * @param path the numbers of the enclosing cases
   * @param numbers the step number of each claim already printed in these cases
   */
  write(proof: RefutationProof, path: readonly number[], numbers: Map<ProofClaim, number>): void {
    const indent = '  '.repeat(path.length)
    if ('cycle' in proof) {
      const cycle = this.printClaims(proof.cycle, indent, numbers)
      this.lines.push(`${indent}${cycle} form a cycle: a contradiction.`)
      return
    }
    this.lines.push(`${indent}${proof.question}${proof.cases.length === 0 ? ': a contradiction' : ''}.`)
    for (const [at, { assumption, proof: rest }] of proof.cases.entries()) {
      const inner = [...path, at + 1]
      const order = assumption.from === assumption.to ? '' : `, so ${this.describeOrder(assumption)}`
      this.lines.push(`${indent}Case ${inner.join('.')}:`)
      this.lines.push(`${indent}  (${++this.steps}) Suppose that ${assumption.why}${order}.`)
      this.write(rest, inner, new Map([...numbers, [assumption, this.steps]]))
    }
  }

  /** Prints each claim once, after its premises. @returns the step numbers of the claims */
  private printClaims(claims: readonly ProofClaim[], indent: string, numbers: Map<ProofClaim, number>): string {
    const references = [...new Set(claims)].filter(isWorthPrinting).map((claim) => {
      if (!numbers.has(claim)) {
        const premises = this.printClaims(claim.since(), indent, numbers)
        const by = premises === '' ? '' : `, by ${premises}`
        numbers.set(claim, ++this.steps)
        this.lines.push(`${indent}(${this.steps}) ${this.describeOrder(claim)}: ${claim.why}${by}.`)
      }
      return `(${numbers.get(claim)})`
    })
    return references.join(', ')
  }

  private describeOrder({ from, to }: ProofClaim): string {
    const { moments } = this
    const [one, other] = [moments.transaction(from), moments.transaction(to)]
    if (moments.begin(one) === moments.commit(one)) return `${transactionName(one)} < ${transactionName(other)}`
    const verb = (moment: number, of: number) => (moment === moments.begin(of) ? 'begins' : 'commits')
    return `${transactionName(one)} ${verb(from, one)} before ${transactionName(other)} ${verb(to, other)}`
  }
}
