/** Describes findings in sentences that a reader can verify against the operations. */
import type { Anomaly, Edge } from '../../core/checker.ts'
import { show } from '../../core/model.ts'
import { PROCESS, relationName, WR } from '../../shared/relations.ts'
import { describeAction, describeProcess, formatKeySuffix } from './describe-operation.ts'
import type { SessionViolation } from './finding.ts'
import type { ProofEdge } from './session-history.ts'
import { isIndeterminate, type RegisterSessions } from './sessions.ts'

/** Converts a finding to an anomaly. `sessions` must contain only the operations of its proof. */
export const describeFinding = (sessions: RegisterSessions, finding: SessionViolation): Anomaly => {
  const text = new FindingText(sessions)
  const ops = Array.from({ length: sessions.size }, (_, op) => text.index(op))
  return {
    type: finding.type,
    summary: text.summary(finding) + text.explainIndeterminate(),
    ops: ops.sort((a, b) => a - b),
    ...(finding.steps.length === 0 ? {} : { edges: finding.steps.map((step) => text.edge(step)) }),
  }
}

class FindingText {
  constructor(private readonly sessions: RegisterSessions) {}

  /** The history index of the operation's invocation. */
  index(op: number): number {
    const { registers, row } = this.sessions
    return registers.history.columns.index[registers.start[row[op]!]!]!
  }

  edge(step: ProofEdge): Edge {
    return {
      from: this.index(step.from),
      to: this.index(step.to),
      relation: relationName(step.relation),
      why: this.why(step),
    }
  }

  summary({ type, steps, read, by }: SessionViolation): string {
    const chain = steps.map((step) => this.why(step)).join('; ')
    switch (type) {
      case 'thin-air-read':
        return `${this.describe(read!)}, which was never written`
      case 'write-co-init-read':
        return `${this.describe(read!)}, the initial value, although ${this.describe(by!)} before that: ${chain}`
      case 'write-co-read':
        return `${this.describe(read!)}, although ${this.describe(by!)} after that value and before this read: ${chain}`
      case 'cyclic-co':
        return `what each operation followed leads back to itself: ${chain}`
      case 'cyclic-cf':
        return `no order of the writes explains all reads: ${chain}`
      case 'non-monotonic-read':
        return `${this.describe(read!)} after it ${this.action(by!)}: ${chain}`
      case 'future-read':
        return `${this.describe(read!)}, which it only wrote afterwards: ${chain}`
      case 'read-your-writes':
        return `${this.describe(read!)}, although the same process ${this.action(by!)} before: ${chain}`
      case 'monotonic-writes':
      case 'writes-follow-reads':
        if (read === undefined) return `no order of the writes explains what was read: ${chain}`
        return `${this.describe(read!)}, although it had to see what ${this.describe(by!)}: ${chain}`
      case 'write-hb-init-read':
      case 'cyclic-hb':
      case 'pram':
        return `no order of the writes explains all reads of one process: ${chain}`
    }
  }

  /** Explains why each indeterminate operation in the proof must have taken effect; empty if there are none. */
  explainIndeterminate(): string {
    const { size, source } = this.sessions
    return Array.from({ length: size }, (_, op) => op)
      .filter((op) => isIndeterminate(this.sessions, op))
      .map((op) => {
        const witness = this.describe(source.indexOf(op))
        return `; what ${this.name(op)} ${this.action(op)} has no known outcome, but ${witness}`
      })
      .join('')
  }

  private why(step: ProofEdge): string {
    const { from, to } = step
    switch (step.relation) {
      case PROCESS:
        return `${this.describe(from)} before it ${this.action(to)}`
      case WR:
        return `${this.describe(to)} from ${this.name(from)}, which ${this.action(from)}`
      default:
        return (
          `${this.value(from)} came before ${this.value(to)}` +
          `${formatKeySuffix(this.sessions.registers, this.sessions.transactions.key[to]!)}, for ` +
          `${this.describe(step.read)} when ${this.value(from)} was already visible to it`
        )
    }
  }

  /** Describes an operation with its process, e.g. "process 3 read 7 of key x (12.410 s)". */
  private describe(op: number): string {
    return `${this.name(op)} ${this.action(op)}`
  }

  private name(op: number): string {
    return describeProcess(this.sessions.registers, this.sessions.row[op]!)
  }

  private action(op: number): string {
    return describeAction(this.sessions.registers, this.sessions.row[op]!)
  }

  /** Formats the value that a write installed. */
  private value(write: number): string {
    const { registers, row } = this.sessions
    return show(registers.versions.value(registers.installed[row[write]!]!))
  }
}
