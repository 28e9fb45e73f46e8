/** The levels of the systematic search, and what a hunt says about them. */
import { pluralize, printableLine } from '../../../results/report/text.ts'

export const LEVELS = [1, 2, 3] as const
export type Level = (typeof LEVELS)[number]

export const LEVEL_NAMES = { 1: 'basic faults', 2: 'all single faults', 3: 'second faults' } as const

export interface LevelCoverage {
  readonly level: Level
  readonly name: string
  /** Whether all its cases are done, and those of the levels before it. */
  readonly isComplete: boolean
  /** A case is a fault at one place, or a run that looks for places. More can appear until the level is complete. */
  readonly done: number
  readonly waiting: number
  /** The cases whose fault has missed its place, or whose run has no verdict. */
  readonly undecided: number
  /** How long one job would take for the waiting cases, at the pace so far. */
  readonly leftMs: number
}

/** What the levels refer to. */
export interface SweepScope {
  /** The kinds of calls that have succeeded in a small run of their own, and the others of the samples. */
  readonly calls: readonly string[]
  readonly otherCalls: readonly string[]
  /** The limits of the search, as phrases. */
  readonly bounds: readonly string[]
}

const nameLevel = ({ level, name }: LevelCoverage): string => `level ${level} (${name})`

const formatEffort = (ms: number): string =>
  ms < 90_000 ? `${Math.ceil(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`

const describeProgress = ({ isComplete, done, waiting, undecided, leftMs }: LevelCoverage): string => {
  if (done + waiting + undecided === 0) return isComplete ? 'complete, no cases' : 'no cases so far'
  if (isComplete) return `complete, ${pluralize(done, 'case')}`
  return [
    `${done} of ${pluralize(done + waiting + undecided, 'known case')}`,
    ...(undecided > 0 ? [`${undecided} missed their place or had no verdict`] : []),
    ...(waiting > 0 && leftMs > 0 ? [`the known rest takes one job about ${formatEffort(leftMs)}`] : []),
  ].join('; ')
}

/** The first line of a hunt without a violation. There must be levels. */
export const formatHeadline = (levels: readonly LevelCoverage[]): string => {
  const last = levels.findLast(({ isComplete }) => isComplete)
  if (last) return `no violation; the search is complete up to ${nameLevel(last)}`
  return `no violation so far, but ${nameLevel(levels[0]!)} is incomplete: ${describeProgress(levels[0]!)}`
}

/** The end of a line of progress. */
export const formatOpenLevel = (levels: readonly LevelCoverage[]): string => {
  const open = levels.find(({ waiting }) => waiting > 0)
  return open ? `; level ${open.level}: ${open.done} of ${open.done + open.waiting + open.undecided}` : ''
}

export const describeLevels = (levels: readonly LevelCoverage[], scope: SweepScope): readonly string[] => [
  ...levels.map((one) => `  ${nameLevel(one)}: ${describeProgress(one)}`),
  `  on the calls: ${printableLine(scope.calls.join(', ') || 'none', 500)}`,
  ...(scope.otherCalls.length > 0
    ? [
        `  not on these, which have not succeeded in a small run so far: ${printableLine(scope.otherCalls.join(', '), 500)}`,
      ]
    : []),
  `  bounds: ${scope.bounds.join('; ')}`,
]
