/**
 * The rules shared by jobs, sagas and workflows: work exists only if a client started it, is never lost, and eventually
 * finishes.
 */
import type { Call } from '../core/history/history.ts'
import { GRACE_MS, type KeyOperation, type RuleContext } from './rules.ts'

export const graceOption = {
  settle: {
    type: 'duration',
    summary: 'how long work may go on after the last fault',
    unit: 'ms',
    min: 0,
    max: 86_400_000,
    default: GRACE_MS,
  },
} as const

type Work = Omit<RuleContext<Call>, 'reads' | 'updates'> & {
  readonly reads: readonly KeyOperation<{ readonly state: string }>[]
  readonly updates: readonly KeyOperation[]
}

/**
 * Reports work that nobody started (`phantom`), that disappeared (`lost`) or that never ended (`unfinished`).
 * @returns the reason for an unknown verdict, if no read shows how the work ended
 */
export const checkWorkLifecycle = (work: Work, noun: string, graceMs: number): string | undefined => {
  const { reads, updates, precedes, isOverdue, report, name, count } = work
  const seen = reads.filter(({ value }) => value.state !== 'unknown')
  for (const read of seen)
    if (!updates.some(({ outcome, start }) => outcome !== 'fail' && start < read.end))
      report('phantom', `${name(read)} found a ${noun} that nobody had started`, read, ...updates)
  const [known] = [...updates.filter(({ outcome }) => outcome === 'ok'), ...seen].sort((a, b) => a.end - b.end)
  count('started', known !== undefined)
  count('refused', reads.length > 0 && updates.every(({ outcome }) => outcome === 'fail'))
  if (known === undefined) return undefined
  const forgetting = reads.find((read) => read.value.state === 'unknown' && precedes(known, read))
  if (forgetting !== undefined)
    report(
      'lost',
      `${name(forgetting)} found no ${noun}, although it existed after ${name(known)}`,
      ...updates,
      known,
      forgetting,
    )
  const last = reads.at(-1)
  if (last?.value.state === 'running' && isOverdue(known, last, graceMs)) {
    const summary = `${name(last)} found the ${noun} still running, more than ${graceMs / 1000} s after its start and the last fault`
    report('unfinished', summary, ...updates, known, last)
  }
  return seen.some(({ value }) => value.state !== 'running') ? undefined : `no read shows how the ${noun} ended`
}
