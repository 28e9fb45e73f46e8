/** The tables of docs/concepts/hunts.md, from the saved results of `npm run bench -- hunts`. */
import { readFileSync } from 'node:fs'
import { bugs, heldBack } from '../../bench/hunting/bugs.ts'
import { listControlViolations, type Measurement, score } from '../../bench/hunting/score.ts'
import { pathInPackage } from '../../harness/base/version.ts'
import { pluralize } from '../../results/report/text.ts'
import { formatTable } from './markdown.ts'

const read = (name: string): Measurement => JSON.parse(readFileSync(pathInPackage(`corpus/benchmark/${name}`), 'utf8'))

/** Keeps the hunts whose subject and seed the other measurement has too. */
const keepCommon = (own: Measurement, other: Measurement): Measurement => ({
  ...own,
  hunts: own.hunts.filter((one) =>
    other.hunts.some(({ subject, seed }) => subject === one.subject && seed === one.seed),
  ),
})

export const describeHuntScores = (): string => {
  const [now, old] = [read('search.json'), read('old-search.json')]
  const tuning = bugs.filter((bug) => !heldBack.has(bug.name) && score(now, [bug]).tried > 0)
  const groups = { 'held back': bugs.filter(({ name }) => heldBack.has(name)), 'used for tuning': tuning }
  const rows = Object.entries(groups).map(([name, some]) => [
    `${some.length} ${name}`,
    ...[score(keepCommon(now, old), some), score(keepCommon(old, now), some)].flatMap(({ found, tried, meanS }) => [
      `${found} of ${tried}`,
      `${Math.round(meanS)} s`,
    ]),
  ])
  const missed = tuning.filter((bug) => score(now, [bug]).found === 0).map(({ name }) => `\`${name}\``)
  const controls = now.hunts.filter(({ subject }) => bugs.some(({ control }) => control.name === subject))
  const runs = controls.reduce((sum, control) => sum + control.runs, 0)
  const violations = pluralize(listControlViolations(now, bugs).length, 'violation')
  return [
    `Each hunt has ${now.capS} processor seconds, and a miss counts as that time. A bug counts once for each measured seed.`,
    '',
    ...formatTable(['bugs', `found (${now.commit})`, 'mean time', `found before (${old.commit})`, 'mean time'], rows),
    '',
    `${controls.length} controls had ${violations} in ${runs} runs.`,
    `${bugs.filter((bug) => score(now, [bug]).tried > 0).length} of the ${bugs.length} bugs have a measurement.`,
    `Of the measured bugs for tuning, no hunt has found ${missed.join(', ')}.`,
  ].join('\n')
}
