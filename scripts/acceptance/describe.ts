/** What the listing and the catalog say about the records. */
import { pluralize } from '../../results/report/text.ts'
import type { Part } from './part.ts'
import { readRecord, type Status } from './records.ts'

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

/** The day of a part's oldest result, whatever its engine, and the number of its checks that failed last. */
export const describeLastRun = ({ name, checks }: Part): string => {
  const record = readRecord(name)
  const results = checks.flatMap((check) => record[check.name]?.at(-1) ?? [])
  if (results.length < checks.length) return 'not yet'
  const failed = results.filter(({ passed }) => !passed).length
  const day = results.map(({ at }) => at.slice(0, 10)).toSorted()[0]
  return failed === 0 ? `${day}` : `${day} (${failed} of ${checks.length} checks failed)`
}
