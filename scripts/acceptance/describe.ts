/** What the listing says about the records. */
import { pluralize } from '../../results/report/text.ts'
import type { Status } from './records.ts'

/** @example 'stale    etcd: conformance (passed on 2026-12-29, commit 1820e616)' */
export const describeStatus = ({ part, check, state, last, failures }: Status): string => {
  const before = state === 'stale' ? `${last!.passed ? 'passed' : 'failed'} ` : ''
  const after = state === 'passed' && failures > 0 ? `, after ${pluralize(failures, 'failure')}` : ''
  const when = last ? ` (${before}on ${last.at.slice(0, 10)}, commit ${last.commit}${after})` : ''
  return `${state.padEnd(9)}${part.name}: ${check.name}${when}`
}

/** Says how many results are of this engine, and how many parts have passed all their checks on it. */
export const describeTotals = (statuses: readonly Status[]): readonly string[] => {
  const count = (wanted: Status['state']): number => statuses.filter(({ state }) => state === wanted).length
  const [passed, failed] = [count('passed'), count('failed')]
  const parts = new Set(statuses.map(({ part }) => part))
  const open = new Set(statuses.flatMap(({ part, state }) => (state === 'passed' ? [] : [part])))
  return [
    `${passed + failed} of ${statuses.length} results are of this engine: ${passed} passed, ${failed} failed. ` +
      `${count('stale')} are stale, and ${count('missing')} missing`,
    `${parts.size - open.size} of ${parts.size} parts are accepted`,
  ]
}
