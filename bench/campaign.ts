/**
 * `npm run bench -- campaign [SYSTEM BUG]`: compares a campaign's seed selection with random seeds, by counting the runs
 * until the first violation. Each of the twenty repetitions starts a fresh campaign.
 */

import { loadCatalog } from '../harness/base/catalog.ts'
import { runInMemory } from '../harness/run/simulate.ts'
import { drawRun } from '../harness/search/hunt/draw.ts'
import { listTraits, SeedChooser } from '../harness/search/hunt/seed-chooser.ts'
import { formatTable, median } from './measure.ts'

const REPETITIONS = 20
const [system = 'leases', bug = 'LE1'] = process.argv.slice(3)
const catalog = await loadCatalog()
const planSeed = (seed: number) =>
  drawRun({ system, cluster: 'sim', options: { bug }, timeLimitS: 10 }, seed, catalog)

const countRandom = async (from: number): Promise<number> => {
  for (let runs = 1; ; runs++)
    if ((await runInMemory(planSeed(from + runs), catalog)).verdict.outcome === 'violation')
      return runs
}

const countChosen = async (nextSeed: number): Promise<number> => {
  const knowledge = { nextSeed, traits: {}, situations: [] }
  const chooser = new SeedChooser(knowledge, (seed) => listTraits(planSeed(seed)))
  for (let runs = 1; ; runs++) {
    const { seed, traits } = chooser.choose()
    const { verdict, situations } = await runInMemory(planSeed(seed), catalog)
    if (verdict.outcome === 'violation') return runs
    chooser.learn(traits, situations, 0)
  }
}

const rows: (string | number)[][] = []
for (const [name, count] of Object.entries({ random: countRandom, campaign: countChosen })) {
  const counts: number[] = []
  const begun = performance.now()
  for (let nth = 1; nth <= REPETITIONS; nth++) counts.push(await count(nth * 1_000_000))
  const mean = counts.reduce((sum, runs) => sum + runs) / REPETITIONS
  const seconds = (performance.now() - begun) / 1000 / REPETITIONS
  rows.push([name, median(counts), mean, Math.max(...counts), seconds])
}
console.log(`runs until ${system} ${bug} shows, in ${REPETITIONS} repetitions`)
console.log(formatTable(['seeds', 'median', 'mean', 'most', 'mean seconds'], rows))
