/** Compares two runs in tables with one column per run. The console and the server's page share these tables. */
import type { RunDifference } from '../archive/difference.ts'
import { formatCount, formatDuration, formatRate, pluralize, printableLine } from './text.ts'

/** Each row holds a label, followed by its value in each run. */
export const buildDifferenceTables = (found: RunDifference) =>
  [
    {
      title: 'found',
      rows: [
        ...found.anomalies.map(({ type, checker, counts }) => [
          `${printableLine(type, 60)} (${printableLine(checker, 60)})`,
          ...counts.map((n) => pluralize(n, 'anomaly', 'anomalies')),
        ]),
        ...found.checkers.map(({ checker, valid }) => [
          printableLine(checker, 60),
          ...valid.map((verdict) => verdicts[verdict ?? ''] ?? verdict ?? ''),
        ]),
      ],
    },
    {
      title: 'plan',
      rows: found.plan.map(({ field, values }) => [
        printableLine(nameField(field), 40),
        ...values.map((value) => printableLine(value ?? '-', 400)),
      ]),
    },
    { title: 'operations', rows: operationRows(found) },
    {
      title: 'faults',
      rows: found.faults.map(({ fault, planned, held }) => [
        printableLine(fault, 40),
        ...planned.map((n, at) => (n === 0 ? '-' : `${held[at]} of ${n} installed`)),
      ]),
    },
  ].filter(({ rows }) => rows.length > 0)

/** @example nameField('timeLimitS') // 'time limit (s)' */
const nameField = (field: string): string =>
  field.includes('.')
    ? field.replace(/^options\./, 'option ').replace(/^environment\./, '')
    : field
        .replace(/(?<=[a-z])(S|Ms)$/, ' ($1)')
        .replaceAll(/(?<=[a-z])[A-Z]/g, ' $&')
        .toLowerCase()

const verdicts: Readonly<Record<string, string>> = {
  true: 'valid',
  false: 'VIOLATION',
  unknown: 'unknown',
  '': 'not used',
}

const operationRows = ({ kinds, totals }: RunDifference) => {
  const total = (name: string, describe: (run: NonNullable<(typeof totals)[0]>) => string) => [
    name,
    ...totals.map((run) => (run === null ? '-' : describe(run))),
  ]
  return [
    ...kinds.map(({ f, values }) => [printableLine(f, 40), ...values.map(describeKind)]),
    total('ok per second', ({ okPerSecond }) => formatRate(okPerSecond)),
    total('leader changes', ({ leaderChanges }) =>
      leaderChanges === undefined ? 'unknown' : formatCount(leaderChanges),
    ),
    total('recovery', ({ recoveryMs }) => (recoveryMs === undefined ? '-' : formatDuration(recoveryMs))),
  ]
}

const describeKind = (value: RunDifference['kinds'][number]['values'][0]): string => {
  if (value === null) return '-'
  const { ok, fail, info, latencyMs } = value
  const counts = `${formatCount(ok)} ok, ${formatCount(fail)} fail, ${formatCount(info)} info`
  if (latencyMs === undefined) return counts
  const { p50, p99, max } = latencyMs
  return `${counts}; p50 ${formatDuration(p50)}, p99 ${formatDuration(p99)}, max ${formatDuration(max)}`
}
