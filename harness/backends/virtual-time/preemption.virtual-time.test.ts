/** Pauses between instructions and unreached functions, from the command line, on the programs in `testing/races/`. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, expect, type TestContext, test } from 'vitest'
import { commandIn } from '../../testing/command.ts'
import { requireToolchain } from '../../testing/toolchains.ts'

const SOURCES = join(import.meta.dirname, 'testing/races')
const cwd = mkdtempSync(join(tmpdir(), 'schism-races-'))
afterAll(() => rmSync(cwd, { recursive: true }))

beforeAll(async () => {
  const compile = (...flags: string[]) => execa('cc', ['-O2', '-pthread', ...flags, join(SOURCES, 'ids.c')], { cwd })
  await compile('-g', '-o', 'ids-c')
  await compile('-static', '-s', '-o', 'ids-stripped')
})

let goBuild: Promise<unknown> | undefined

const prepare = async (program: string, context: TestContext): Promise<void> => {
  if (!program.startsWith('./ids-go')) return
  await requireToolchain(context, 'go version')
  const argv = ['build', '-ldflags=-s', '-o', 'ids-go', join(SOURCES, 'ids.go')]
  goBuild ??= execa('go', argv, { cwd, env: { CGO_ENABLED: '0' } })
  await goBuild
}

const schism = async (command: string, program: string, words: string) => {
  const argv = [command, '--program', program, ...`-w unique-ids --json ${words}`.split(' ')]
  const { exitCode, stdout } = await commandIn({ cwd })(...argv)
  return { exitCode, ...JSON.parse(stdout) }
}

/** From these seeds on, a hunt soon finds the race. With another compiler, it may have to go on for longer. */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  './ids-c early-flag': 27,
  './ids-go shared-map': 5,
}

const hunt = (program: string, runs: number) => {
  const limits = `--seed ${FIRST_SEEDS[program] ?? 1} --runs ${runs} --shrink-runs 1000`
  return schism('hunt', program, `--nodes 2 --time-limit 3 --jobs 1 ${limits}`)
}

const readEpisode = (folder: string) => JSON.parse(readFileSync(join(folder, 'executed.json'), 'utf8')).executed[0]

const runPlan = async (program: string, plan: object) => {
  const episodes = [{ at: 0, for: 3, fault: 'preempt', plan: { targets: 'all', ms: 20, ...plan } }]
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  const words = '--nodes 1 --concurrency 8 --rate 100 --time-limit 4 --seed 1 --plan plan.json'
  const { exitCode } = await schism('test', program, words)
  return { exitCode, ...readEpisode(join(cwd, 'results/runs/latest')) }
}

/** Returns the place of the line with this comment, such as `ids.c:27`. */
const findLine = (file: string, comment: string): string => {
  const lines = readFileSync(join(SOURCES, file), 'utf8').split('\n')
  return `${file}:${1 + lines.findIndex((line) => new RegExp(`/[/*] ${comment}`).test(line))}`
}

test.for([
  ['./ids-c lost-update', 'duplicated', `${findLine('ids.c', 'lost-update')} count_up+`],
  ['./ids-c early-flag', 'crash', `${findLine('ids.c', 'early-flag')} create_counter+`],
  ['./ids-go shared-map', 'crash', `${findLine('ids.go', 'shared-map')} main.(*store).generate+`],
  ['./ids-go two-locks', 'duplicated', ' main.(*store).'],
] as const)(
  'a hunt finds the race in %s, names its place, and replays it exactly',
  async ([program, anomaly, place], context) => {
    await prepare(program, context)
    const { exitCode, results, folder, exact } = await hunt(program, 300)
    expect([exitCode, results[0].anomalies[0].type, exact]).toEqual([1, anomaly, true])
    const { plan, healEvidence } = readEpisode(folder)
    expect(plan.places).toEqual([expect.stringContaining(place)])
    expect(healEvidence.summary).toMatch(/thread \d+ of n\d paused for/)
    // Unlike the hunt, a replay has no probes that measure functions.
    const replay = await commandIn({ cwd })('replay', folder)
    expect(replay.stdout + replay.stderr).toMatch(/byte for byte/)
  },
)

test.for(['./ids-c correct', './ids-c spin-lock', './ids-c fork', './ids-stripped correct', './ids-go correct'])(
  '%s survives many pauses',
  async (program, context) => {
    await prepare(program, context)
    const { exitCode, healEvidence } = await runPlan(program, {})
    expect(exitCode).toBe(0)
    expect(healEvidence.details.pauses.length).toBeGreaterThan(20)
  },
)

test('a place that has moved in a new build stands for its function', async () => {
  const { exitCode, healEvidence } = await runPlan('./ids-c lost-update', {
    places: ['ids.c:999 count_up+999'],
  })
  expect(exitCode).toBe(1)
  for (const place of healEvidence.details.places) expect(place).toContain(' count_up+')
})

test.each([
  ['a place that the program lacks', './ids-c correct', { places: ['missing'] }],
  ['an interpreter', `node ${join(SOURCES, 'ids.mjs')}`, {}],
])('pauses in %s have no effect, and the run is not valid', async (_, program, plan) => {
  const { exitCode, evidence } = await runPlan(program, plan)
  expect([exitCode, evidence.held]).toEqual([253, false])
})

test('a hunt lists the functions of Go that no run has reached, but not one that ran inlined', async (context) => {
  await prepare('./ids-go', context)
  const { exitCode, coverage } = await hunt('./ids-go correct', 3)
  expect([exitCode, coverage.faults.preempt]).toEqual([0, 1])
  expect(coverage.functions.unreached.map((name: string) => name.split('.').at(-1))).toEqual(['read', 'write', 'Reset'])
})

test('a hunt lists the functions of Node that it has not reached, and never pauses Node', async () => {
  const { exitCode, coverage } = await hunt(`node ${join(SOURCES, 'ids.mjs')}`, 3)
  expect([exitCode, coverage.faults.preempt]).toEqual([0, undefined])
  expect(coverage.functions).toEqual({
    total: 3,
    unreached: [expect.stringMatching(/ids\.mjs:8 reset$/)],
    nodeRuns: expect.any(Number),
  })
})
