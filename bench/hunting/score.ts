/** The results of the benchmark, and their tables. */
import { tally } from '../../results/tally.ts'
import { formatTable } from '../measure.ts'
import type { Bug } from './bug.ts'

/** One hunt of a subject or a control. All times are processor seconds. */
export interface Hunted {
  readonly subject: string
  readonly seed: number
  readonly usedS: number
  readonly runs: number
  /** When it first showed each bug, by name. */
  readonly foundS: Readonly<Record<string, number>>
  /** The strategies whose runs had a violation. */
  readonly finders: readonly string[]
  /** The violations that no bug explains, one for each type of anomaly. */
  readonly unexplained: readonly string[]
}

export interface Measurement {
  /** The commit of the measured schism. */
  readonly commit: string
  readonly processor: string
  /** A hunt is stopped after this time, and a miss counts as this time. */
  readonly capS: number
  readonly hunts: readonly Hunted[]
}

/** The time to detection in each hunt of the bug's subject, by seed; undefined for a miss. */
const listTimes = ({ hunts, capS }: Measurement, { name, subject }: Bug): readonly (number | undefined)[] =>
  hunts
    .filter((hunt) => hunt.subject === subject.name)
    .toSorted((a, b) => a.seed - b.seed)
    .map(({ foundS }) => (foundS[name]! <= capS ? foundS[name] : undefined))

/** Counts the pairs of a bug and a seed, and those that were found. `meanS` is the score: less is better. */
export const score = (measurement: Measurement, bugs: readonly Bug[]) => {
  const times = bugs.flatMap((bug) => listTimes(measurement, bug))
  const sumS = times.reduce<number>((sum, time) => sum + (time ?? measurement.capS), 0)
  return { tried: times.length, found: times.filter((time) => time !== undefined).length, meanS: sumS / times.length }
}

/** One line for each violation in a control of these bugs. */
export const listControlViolations = ({ hunts }: Pick<Measurement, 'hunts'>, bugs: readonly Bug[]): readonly string[] =>
  hunts
    .filter(({ subject }) => bugs.some(({ control }) => control.name === subject))
    .flatMap(({ subject, seed, unexplained }) => unexplained.map((text) => `${subject}, seed ${seed}: ${text}`))

/** A table of the bugs that may be used for tuning, and one of the scores. The others count only in the scores. */
export const formatScores = (measurement: Measurement, bugs: readonly Bug[], heldBack: ReadonlySet<string>): string => {
  const tuning = bugs.filter(({ name }) => !heldBack.has(name))
  const groups = {
    'for tuning': tuning,
    'held back': bugs.filter(({ name }) => heldBack.has(name)),
    real: bugs.filter(({ isReal }) => isReal),
    replicated: bugs.filter(({ area }) => area === 'replicated'),
    all: bugs,
  }
  const formatTimes = (bug: Bug) => listTimes(measurement, bug).map((time) => (time?.toFixed(0) ?? '-').padStart(3))
  const scores = Object.entries(groups).flatMap(([name, members]) => {
    const { tried, found, meanS } = score(measurement, members)
    return tried === 0 ? [] : [[name, `${members.length}`, `${found} of ${tried}`, meanS]]
  })
  return [
    formatTable(
      ['bug', 'found after, s'],
      tuning.map((bug) => [bug.name, formatTimes(bug).join(' ')]),
    ),
    formatTable(['', 'bugs', 'found', `mean, s (at most ${measurement.capS})`], scores),
    formatTable(
      ['strategy', 'hunts in which it showed a violation'],
      [...tally(measurement.hunts.flatMap(({ finders }) => finders))].map(([name, count]) => [name, `${count}`]),
    ),
  ].join('\n\n')
}
