/** The page of a hunt has the numbers of its `--json`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { listHuntIds, readHuntPage } from '../../results/contracts/hunt-page.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { loadCatalog } from '../base/catalog.ts'
import type { RunResult } from '../executor/executor.ts'
import type { Hunt } from '../search/hunt/draw.ts'
import { Knowledge } from '../search/hunt/knowledge.ts'
import { Coverage, coverageToJson } from '../search/loop/coverage.ts'
import { measureSweep, type SweepCoverage } from '../search/loop/levels.ts'
import type { Task } from '../search/sweep/agenda.ts'
import { Sweep } from '../search/sweep/sweep.ts'
import { commandIn } from '../testing/command.ts'
import { type HuntPageOptions, HuntPageWriter } from './hunt-page.ts'
import { formatHuntCommand } from './hunt-request.ts'

const catalog = await loadCatalog()
const cwd = createTestFolder()
const hunt: Hunt = { system: 'dbos', backend: 'virtual-time', timeLimitS: 20, options: {} }

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)

/** Adds up the cases with one of these marks, as the cells of the tables with this title name them. */
const countCases = (html: string, title: string, marks: string): number => {
  const tables = html.split('<h3>').filter((part) => part.startsWith(title))
  const titles = tables.flatMap((table) => [...table.matchAll(/<td [^>]*title="([^"]*)"/g)].map(([, text]) => text))
  return sum([...titles.join().matchAll(new RegExp(`(\\d+) (?:${marks})`, 'g'))].map(([, count]) => Number(count)))
}

const writePage = async (sweep: Sweep, store: string) => {
  const coverage = new Coverage()
  const chooser = {
    listCases: () => sweep.agenda.listCases(),
    summarize: () => ({ strategies: [], learned: [], sweep: measureSweep(sweep) }),
  }
  using writer = new HuntPageWriter({ hunt, store, command: '', coverage, chooser } as unknown as HuntPageOptions)
  await writer.refresh()
  const html = readFileSync(join(store, 'pages', `${listHuntIds(store)[0]}.html`), 'utf8')
  const json = coverageToJson(coverage) as { systematic: SweepCoverage['units']; levels: SweepCoverage['levels'] }
  return { html, json }
}

const TITLES = { 'kind of request': 'Requests', 'crash state': 'Power failures' } as const

/** Few places and ways, so that several cases share them. */
const anyCase = fc.record({
  unit: fc.constantFrom('kind of request', 'crash state'),
  place: fc.constantFrom('a', 'b'),
  way: fc.constantFrom('lost', 'late'),
  level: fc.constantFrom(1, 2, 3),
  isSecond: fc.boolean(),
  ending: fc.constantFrom('waiting', 'valid', 'violation', 'unknown', 'missed', 'impossible'),
})

test('the map and the levels of a search count the same cases as --json', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(anyCase, { minLength: 1, maxLength: 40, size: 'max' }), async (generated) => {
      const cases = [...generated, { ...generated[0]!, ending: 'waiting' }]
      const sweep = new Sweep(new Knowledge(hunt, catalog))
      sweep.calls.push('start')
      const { agenda } = sweep
      for (const [nth, { level, isSecond, ending, ...goal }] of cases.entries()) {
        const task = { level, isSecond, goal, rank: 0, groups: [], episodes: [], kind: 'fault' } as unknown as Task
        agenda.add(String(nth), task)
        if (ending === 'waiting') continue
        agenda.take((one) => one === task)
        const outcome = ending === 'violation' || ending === 'unknown' ? ending : 'valid'
        agenda.noteResult(task, { verdict: { outcome, reasons: [] } } as unknown as RunResult)
        if (ending !== 'missed' && ending !== 'unknown') agenda.finish(task, ending !== 'impossible')
      }
      const { html, json } = await writePage(sweep, createTestFolder())
      for (const [unit, title] of Object.entries(TITLES)) {
        const count = (...endings: string[]) => cases.filter((one) => one.unit === unit && endings.includes(one.ending))
        const { left = 0 } = json.systematic.find((one) => one.unit === unit) ?? {}
        expect(left).toBe(count('waiting', 'unknown', 'missed').length)
        expect(countCases(html, title, 'not tried|missed')).toBe(left)
        expect(countCases(html, title, 'survived|broken')).toBe(count('valid', 'violation').length)
      }
      const meters = [...html.matchAll(/<meter [^>]*value="(\d+)" max="(\d+)"/g)].map(([, done, all]) => [
        +done!,
        +all!,
      ])
      expect(meters).toEqual(json.levels.map((one) => [one.done, one.done + one.waiting + one.undecided || 1]))
      expect(countCases(html, '', 'not tried')).toBe(sum(json.levels.map(({ waiting }) => waiting)))
    }),
    { numRuns: 30 },
  )
})

test('the page of a whole hunt has the outcome, the runs and the findings of its --json', async () => {
  const system = join(import.meta.dirname, '../testing/simulated-store.mjs')
  const settings = [
    ['--rate', '50'],
    ['--rate', '50', '-o', 'mode=garbage'],
    ['--rate', '1'],
  ]
  await fc.assert(
    fc.asyncProperty(fc.constantFrom(...settings), fc.integer({ min: 1, max: 4 }), async (more, runs) => {
      const options = `--backend sim -f none --time-limit 1 --runs ${runs} --shrink-runs 5 --jobs 1 --all --json`
      const { stdout } = await commandIn({ cwd })('hunt', system, ...options.split(' '), ...more)
      const { outcome, trials, campaign, page } = JSON.parse(stdout)
      const html = readFileSync(page, 'utf8')
      const count = (wanted: string): number =>
        trials.filter((one: { outcome: string }) => one.outcome === wanted).length
      expect(html).toContain(`"badge">${outcome.toUpperCase()}<`)
      const totals = /<p>(\d+) runs? \(.*: (\d+) valid, (\d+|no) violations?, (\d+) unknown/.exec(html)!.slice(1)
      expect(totals.map((text) => Number(text) || 0)).toEqual([
        trials.length,
        ...['valid', 'violation', 'unknown'].map(count),
      ])
      expect(countCases(html, 'Faults in full runs', 'survived|broken|missed')).toBe(trials.length)
      expect(html).not.toMatch(/\d+ of \d+ runs/)
      const found = [...html.matchAll(/>(F\d+): .* found by (\d+) run/g)].map(([, id, times]) => ({
        id,
        count: +times!,
      }))
      expect(campaign.findings).toMatchObject(found)
    }),
    { numRuns: 3, examples: [[settings[1]!, 3]] },
  )
})

test('a hunt has its page before its first run has ended', async () => {
  const store = createTestFolder()
  let first: { outcome: string; totals: string } | undefined
  const shouldInterrupt = (): boolean => {
    first ??= listHuntIds(store).map((id) => readHuntPage(store, id))[0]
    return first !== undefined
  }
  await commandIn({ cwd, shouldInterrupt })(...'hunt raft --time-limit 2 --jobs 1 --store'.split(' '), store)
  expect(first).toMatchObject({ outcome: 'running', totals: expect.stringMatching(/^(0|no) runs/) })
})

test('the command of a hunt of a program names the workload that a configuration gives with the program', () => {
  const userSystem = { program: 'node ids.js', workload: 'unique-ids' }
  expect(formatHuntCommand({ ...hunt, userSystem }, { system: userSystem, parameters: {}, options: {} })).toBe(
    "npx schism hunt --program 'node ids.js' --workload unique-ids",
  )
})
