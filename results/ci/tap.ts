/** Renders the cases as a TAP 14 stream, for runners that read no other format. A case without a verdict is a skip. */
import { stringify } from 'yaml'
import type { Reason } from '../outcome.ts'
import { printableLine } from '../report/text.ts'
import { describeRepeats } from './describe.ts'
import type { CaseRecord, CiRecord } from './record.ts'

export const formatTap = ({ cases, problems }: CiRecord): string => {
  const points = [...problems.map(problemOf), ...cases.map(pointOf)]
  const lines = points.flatMap(({ ok, name, skip, more }, at) => [
    `${ok ? 'ok' : 'not ok'} ${at + 1} - ${escaped(name)}${skip === undefined ? '' : ` # SKIP ${escaped(skip)}`}`,
    ...(more === undefined ? [] : blockOf(more)),
  ])
  return `${['TAP version 14', `1..${points.length}`, ...lines].join('\n')}\n`
}

interface Point {
  readonly ok: boolean
  readonly name: string
  readonly skip?: string
  readonly more?: object
}

const pointOf = (one: CaseRecord): Point => {
  const { name, result, says, proofFaults, command, seed, run } = one
  if (result === 'passed') return { ok: true, name }
  if (result === 'unknown' || result === 'not-run') return { ok: true, name, skip: says }
  const again = describeRepeats(one)
  const more = {
    message: printableLine(says),
    ...(proofFaults === undefined ? {} : { faults: printableLine(proofFaults) }),
    severity: result === 'violation' ? 'fail' : 'error',
    seed,
    command: printableLine(command, 2000),
    ...(run === undefined ? {} : { run: printableLine(run) }),
    ...(again === '' ? {} : { again }),
  }
  return { ok: false, name, more }
}

const problemOf = ({ message }: Reason): Point => ({ ok: false, name: message })

/** Escapes `#` and backslashes, because TAP reads the text after an unescaped `#` as a directive. */
const escaped = (text: string): string => printableLine(text).replaceAll(/[\\#]/g, '\\$&')

/** Formats the details of a test point as a YAML block, indented by two spaces. */
const blockOf = (more: object): readonly string[] => [
  '  ---',
  ...stringify(more, { lineWidth: 0 })
    .trimEnd()
    .split('\n')
    .map((row) => `  ${row}`),
  '  ...',
]
