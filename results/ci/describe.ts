/** What the reports of a CI run have in common: counts in words, and text cut to what a place can take. */
import { counted } from '../report/text.ts'
import { type CaseRecord, type CiRecord, countsOf } from './record.ts'

/** `1 violation, 2 errors, 40 passed`: what there is none of is left out, but for what passed. */
export const describeCounts = (cases: readonly CaseRecord[]): string => {
  const counts = countsOf(cases)
  const parts = [
    counts.violation > 0 ? counted(counts.violation, 'violation') : '',
    counts.error > 0 ? counted(counts.error, 'error') : '',
    counts.unknown > 0 ? `${counts.unknown} unknown` : '',
    counts['not-run'] > 0 ? `${counts['not-run']} not run` : '',
    `${counts.passed} passed`,
  ]
  return parts.filter((part) => part !== '').join(', ')
}

/** `shard 2 of 3`; empty where there is one. */
export const describeShard = ({ shard }: CiRecord): string =>
  shard === undefined ? '' : `shard ${shard.index} of ${shard.of}`

/** The verdict, the faults that belong to its proof, and how it compares with what was expected. */
export const describeVerdict = ({
  says,
  proofFaults = '',
  expected = '',
}: CaseRecord): readonly string[] => [says, proofFaults, expected].filter((part) => part !== '')

/** What was found when the same schedule was played again; empty where it was not. */
export const describeRepeats = ({ again, cluster }: CaseRecord): string => {
  if (again === undefined || again.runs === 0) return ''
  const [low, high] = again.interval.map((share) => `${Math.round(100 * share)} %`)
  const seeds = cluster === 'sim' || cluster === 'vm' ? ' with other seeds' : ''
  return `again in ${again.violations} of ${again.runs} runs of the same schedule${seeds} (95 % interval: ${low} to ${high})`
}

/** Text of at most so many bytes of UTF-8; says that it was cut. */
export const truncateBytes = (text: string, bytes: number): string => {
  const all = Buffer.from(text)
  if (all.length <= bytes) return text
  const mark = Buffer.byteLength('…') > bytes ? '' : '…'
  let end = bytes - Buffer.byteLength(mark)
  // Never within a character: bytes that go on begin with the bits 10.
  while (end > 0 && (all[end]! & 0xc0) === 0x80) end--
  return all.subarray(0, end).toString() + mark
}

/** Cases that were not run, told together by why (there may be thousands), and the budget that would do for all. */
export const describeSkippedCases = ({ cases, shard, neededMs }: CiRecord): readonly string[] => {
  const names = new Map<string, string[]>()
  for (const { result, says, name } of cases) {
    if (result !== 'not-run') continue
    const some = names.get(says) ?? []
    some.push(name)
    names.set(says, some)
  }
  const all = shard === undefined ? 'all cases need' : 'all cases of this shard need'
  const needed = neededMs === undefined ? '' : ` (${all} a budget of about ${budgetText(neededMs)})`
  return [...names].map(([says, some]) => {
    const more = some.length > NAMED ? ` and ${some.length - NAMED} more` : ''
    const named = some.slice(0, NAMED).join('; ')
    return `${counted(some.length, 'case')} ${says}${needed}: ${named}${more}`
  })
}

/** As `--budget` takes it, rounded up: `50s`, `12m`. */
const budgetText = (ms: number): string =>
  ms <= 120_000 ? `${Math.ceil(ms / 10_000) * 10}s` : `${Math.ceil(ms / 60_000)}m`

/** So many cases are named one by one. */
const NAMED = 20
