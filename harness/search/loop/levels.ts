/** Measures and describes what a systematic search has covered. */

import type { LevelCoverage, SweepScope, UnitCoverage } from '../../../results/archive/documents.ts'
import { pluralize, printableLine } from '../../../results/report/text.ts'
import { tally } from '../../../results/tally.ts'
import { describeAge } from '../sweep/age.ts'
import { LEVELS, type Level, type SweepQueue, toGoalKey } from '../sweep/agenda.ts'
import { WATCH_S } from '../sweep/explorer.ts'
import type { Sweep } from '../sweep/sweep.ts'

export type { LevelCoverage, UnitCoverage }

const LEVEL_NAMES = {
  0: 'each link and service',
  1: 'basic faults',
  2: 'all single faults',
  3: 'second faults',
} as const

export interface SweepCoverage {
  readonly units: readonly UnitCoverage[]
  readonly levels: readonly LevelCoverage[]
  readonly scope: SweepScope
}

type Tasks = ReturnType<SweepQueue['list']>

/** Undefined if no sample has given anything to search. @param lacksSamples whether a sample is still missing */
export const measureSweep = (sweep: Sweep, lacksSamples = false): SweepCoverage | undefined => {
  if (sweep.calls.length === 0) return undefined
  const tasks = sweep.agenda.list()
  let isComplete = !lacksSamples
  const levels = LEVELS.map((level) => {
    const measured = measureLevel(sweep, tasks, level)
    isComplete &&= measured.isComplete
    return { ...measured, isComplete }
  })
  const units = measureUnits(tasks.filter(({ level }) => level > 0))
  // A search that has found no place for a fault has shown nothing.
  if (sweep.hasEnded() && units.every(({ unit }) => unit === 'set of calls')) return undefined
  return { units, levels, scope: describeScope(sweep, units) }
}

/** Undefined if level 0 has no case. It needs none of the faults that the later levels need. */
export const measureBreadth = (sweep: Sweep): LevelCoverage | undefined => {
  const tasks = sweep.agenda.list()
  return tasks.some(({ level }) => level === 0) ? measureLevel(sweep, tasks, 0) : undefined
}

/** The levels that a hunt shows, with level 0 if it has one. */
export const listLevels = (search: {
  readonly least?: { readonly breadth?: LevelCoverage | undefined }
  readonly sweep?: SweepCoverage | undefined
}): readonly LevelCoverage[] => [
  ...(search.least?.breadth ? [search.least.breadth] : []),
  ...(search.sweep?.levels ?? []),
]

const measureLevel = (sweep: Sweep, tasks: Tasks, level: Level): LevelCoverage => {
  const count = (state: string) => tasks.filter((task) => task.level === level && task.state === state).length
  const [done, waiting, undecided] = [count('covered') + count('impossible'), count('waiting'), count('undecided')]
  const leftMs = Math.round(estimateLeftMs(sweep, tasks, level, true) + estimateLeftMs(sweep, tasks, level, false))
  const missed = tasks.filter((one) => one.level === level && one.state === 'undecided' && one.isSound).length
  const isComplete = waiting + undecided === 0
  return { level, name: LEVEL_NAMES[level], isComplete, done, waiting, undecided, missed, leftMs }
}

/** Cases that share a run cost a fraction of the others, and come first. So each kind has its own pace. */
const estimateLeftMs = (sweep: Sweep, tasks: Tasks, level: Level, isPacked: boolean): number => {
  const count = (wanted: Level, ...states: string[]): number =>
    tasks.filter((one) => one.level === wanted && Boolean(one.isPacked) === isPacked && states.includes(one.state))
      .length
  const tookMs = sweep.tookMs[isPacked ? 'packed' : 'alone']
  const paces = LEVELS.filter((one) => one <= level).map((one) => tookMs[one] / count(one, 'covered', 'impossible'))
  return count(level, 'waiting') * (paces.findLast((ms) => ms > 0 && ms < Infinity) ?? 0)
}

const measureUnits = (tasks: Tasks): readonly UnitCoverage[] => {
  const goals = new Map<string, Tasks[number]>()
  for (const task of tasks)
    if (task.state !== 'impossible' && goals.get(toGoalKey(task.goal))?.state !== 'covered')
      goals.set(toGoalKey(task.goal), task)
  return [...new Set([...goals.values()].map(({ goal }) => goal.unit))].map((unit) => {
    const own = [...goals.values()].filter(({ goal }) => goal.unit === unit)
    const ways = own.flatMap(({ goal, state }) => (state === 'covered' ? (goal.way ?? 'tried') : []))
    const places = new Set(own.map(({ goal }) => goal.place)).size
    const left = tasks.filter(({ goal, isLeft }) => goal.unit === unit && isLeft).length
    return { unit, places, tried: Object.fromEntries(tally(ways)), left }
  })
}

const BOUNDS: Readonly<Record<string, string>> = {
  'kind of request': `one request of each kind, within ${WATCH_S.usual} s of a call (${WATCH_S.longest} s while new kinds appear)`,
  'changed file': 'up to 8 locks and changes of each kind of file in a step; no races within memory or a mapped file',
  'crash state': 'one sync of each kind after the first start, with up to 20 of its crash states',
}

const describeScope = (sweep: Sweep, units: readonly UnitCoverage[]): SweepScope => {
  const { faults, withoutFaults } = sweep.knowledge.hunt
  const names = [...new Set(sweep.calls)].toSorted()
  const calls = names.filter((name) => sweep.searchedCalls.has(name))
  const bounds = [
    pluralize(sweep.calls.length, 'sampled call'),
    ...units.flatMap(({ unit }) => BOUNDS[unit] ?? []),
    ...((faults ?? withoutFaults) ? [`only ${sweep.faults.join(', ')}`] : []),
  ]
  return { calls, otherCalls: names.filter((name) => !calls.includes(name)), bounds, age: sweep.age.summarize() }
}

/** @example '34 kinds of requests' */
export const countPlaces = ({ unit, places }: Pick<UnitCoverage, 'unit' | 'places'>): string => {
  const [noun = '', ...rest] = unit.split(' of ')
  return [pluralize(places, noun), ...rest.map((one) => (/ |s$/.test(one) ? one : `${one}s`))].join(' of ')
}

/** The ways of an order are the pairs of calls, which soon fill a screen. The page of the hunt shows them all. */
const MAX_LISTED_WAYS = 24

const describeWays = (tried: UnitCoverage['tried']): string => {
  const ways = Object.entries(tried)
  if (ways.length <= MAX_LISTED_WAYS) return ways.map(([way, count]) => `${count} ${way}`).join(', ') || 'none tried'
  return `${ways.reduce((sum, [, count]) => sum + count, 0)} tried, in ${ways.length} ways`
}

/**
 * Says what a systematic search has covered, with one line for each unit.
 * @example '  34 kinds of requests: 34 lost, 30 with a lost answer; 12 cases left'
 */
export const describeSweep = (units: readonly UnitCoverage[]): readonly string[] =>
  units.map(({ unit, places, tried, left }) => {
    const name = countPlaces({ unit, places })
    return `  ${name}: ${describeWays(tried)}; ${left === 0 ? 'none left' : `${pluralize(left, 'case')} left`}`
  })

const nameLevel = ({ level, name }: LevelCoverage): string => `level ${level} (${name})`

export const formatEffort = (ms: number): string =>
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

/** @example 'the search is complete up to level 1 (basic faults)' */
export const describeLevelReached = (levels: readonly LevelCoverage[]): string => {
  const last = levels.findLast(({ isComplete }) => isComplete)
  if (last) return `the search is complete up to ${nameLevel(last)}`
  return `${nameLevel(levels[0]!)} is incomplete: ${describeProgress(levels[0]!)}`
}

/** A part of a line of progress, if a level has cases left. */
export const describeOpenLevel = (levels: readonly LevelCoverage[]): readonly string[] => {
  const open = levels.find(({ waiting }) => waiting > 0)
  return open ? [`level ${open.level}: ${open.done} of ${open.done + open.waiting + open.undecided}`] : []
}

export const describeLevel = (one: LevelCoverage): string => `${nameLevel(one)}: ${describeProgress(one)}`

export const describeLevels = (levels: readonly LevelCoverage[], scope: SweepScope): readonly string[] => [
  ...levels.map((one) => `  ${describeLevel(one)}`),
  `  on the calls: ${printableLine(scope.calls.join(', ') || 'none', 500)}`,
  ...(scope.otherCalls.length > 0
    ? [
        `  not on these, which have not succeeded in a small run so far: ${printableLine(scope.otherCalls.join(', '), 500)}`,
      ]
    : []),
  `  bounds: ${scope.bounds.join('; ')}`,
  ...(scope.age ? [`  age: ${describeAge(scope.age)}`] : []),
]
