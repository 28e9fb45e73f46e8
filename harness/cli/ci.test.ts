/** The real `schism ci` and `schism merge` in the simulation: exit codes of every outcome, reports, interrupts. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { beforeAll, describe, expect, test, vi } from 'vitest'
import { type CaseRecord, type CiRecord, ciRecord } from '../../results/ci/record.ts'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

/** The timeouts are long because these tests run whole matrices, possibly on a busy machine. */
vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 })

const root = join(import.meta.dirname, '..', '..')
const bin = join(root, 'bin', 'schism.mjs')
const folder = createTestFolder()

const stepSummary = join(folder, 'step-summary.md')

const start = (args: readonly string[], env: Record<string, string> = {}, isIsolated = false) =>
  commandIn({ cwd: folder, env: { GITHUB_ACTIONS: '', ...env }, isIsolated })(...args)

/** Writes a user-defined system that does nothing and never becomes ready. */
const own = (name: string, code = ''): string => {
  writeFileSync(
    join(folder, name),
    `${code}
export default {
  summary: 'nothing', image: {}, version: '1', sizes: { default: 1, allowed: [1] }, options: {},
  members: () => [{ name: 'n1', role: 'server', serves: true }],
  spec: () => { throw new Error('simulated only') },
  program: () => () => ({ receive() {} }),
  ready: async () => { throw new Error('n1 is not well') },
  clients: { register: async () => ({ invoke: async () => null, close: async () => {} }) },
  claims: () => ({ register: { model: 'linearizable', says: 'nothing' } }),
}`,
  )
  return `./${name}`
}

const plan = join(root, 'corpus/findings/raft/RA3/plan.json')
const runs = {
  valid: { system: 'raft', workload: 'register', timeLimit: 2, rate: 50 },
  violation: { system: 'raft', plan },
  unknown: { system: 'raft', workload: 'register', timeLimit: 1, rate: 1, seeds: [1] },
  environment: { system: own('unwell.mjs') },
  lost: {
    system: own('fatal.mjs', "if (process.argv[1].endsWith('runner-main.js')) process.exit(9)"),
  },
  unexpected: { system: 'raft', workload: 'register', timeLimit: 2, rate: 50, expect: 'violation' },
}

const configOf = (name: string, config: object): string => {
  writeFileSync(join(folder, name), JSON.stringify(config))
  return name
}

const recordIn = (output: string): CiRecord =>
  ciRecord.parse(JSON.parse(readFileSync(join(folder, output, 'ci.json'), 'utf8')))

describe('a matrix with one case of each outcome', () => {
  let ended: Awaited<ReturnType<typeof start>>
  let cases: readonly CaseRecord[]
  beforeAll(async () => {
    writeFileSync(stepSummary, 'what others wrote\n')
    const known = { ...runs.violation, expect: 'violation:stale-read' }
    const all = [...Object.values(runs), known, { system: 'raft', timeLimit: '24h', seeds: [99] }]
    const config = configOf('schism.config.json', { budget: '9m', retries: 1, again: 2, runs: all })
    expect(config).toBe('schism.config.json')
    const env = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: stepSummary }
    // One case ends the process of its run.
    ended = await start(['ci', '--output', 'all', '--jobs', '1'], env, true)
    cases = recordIn('all').cases
  })

  test('exits with 1, because a violation outranks everything, and records every case', () => {
    expect(ended.exitCode).toBe(1)
    expect(recordIn('all')).toMatchObject({ version: 3, code: 1, matrix: 8, problems: [] })
    expect(cases.map(({ result, reasons, code }) => [result, reasons?.[0]?.code, code])).toEqual([
      ['passed', undefined, 0],
      ['violation', undefined, 1],
      ['unknown', 'too-few-operations', 2],
      ['error', 'not-ready', 253],
      ['error', 'run-lost', 253],
      ['error', 'not-reproduced', 2],
      ['passed', undefined, 0],
      ['not-run', 'not-run', 2],
    ])
  })

  test('explains each case with its proof, its problem or its retries', () => {
    const [, violation, unknown, environment, lost, unexpected, known, long] = cases
    expect(violation).toMatchObject({ again: { violations: 2, runs: 2 }, seed: 4 })
    expect(violation!.detail).toMatch(/^what happened.*read 1 .* ← wrong$/ms)
    expect(violation!.command).toMatch(/^npx schism test raft --plan .*RA3.plan\.json .*--seed 4 --option bug=RA3/)
    expect(unknown!.says).toMatch(/ok operation/)
    expect(environment!.retried).toHaveLength(1)
    expect(environment!.says).toMatch(/n1 is not well/)
    expect(lost!.says).toMatch(/the process of the run ended early \(exit code 9\)/)
    expect(unexpected!.expected).toBe('expected a violation, found none')
    expect(known!.expected).toBe('expected the violation stale-read: found it')
    expect(long!.says).toBe('not run: the budget of 540 s was too short')
  })

  test('keeps all files of a run with a violation, but only the small files of a valid run', () => {
    const filesOf = ({ run }: CaseRecord) => readdirSync(join(folder, 'all', run!)).toSorted()
    const small = ['executed.json', 'run.json', 'summary.txt', 'verdict.json']
    expect(filesOf(cases[0]!)).toEqual(small)
    const whole = [...small, 'history.jsonl', 'logs', 'report.html', 'report.md']
    expect(filesOf(cases[1]!)).toEqual(whole.toSorted())
  })

  test('shows its progress', () => {
    expect(ended.stderr).toMatch(/ s {2}8 tests$/m)
    for (const word of ['passed', 'violation', 'retry', 'repeated']) expect(ended.stderr).toContain(` s  ${word} `)
  })

  test('writes reports for CI services, and on GitHub the step summary and annotations', () => {
    for (const name of ['junit.xml', 'summary.md'])
      expect(readFileSync(join(folder, 'all', name), 'utf8')).toContain('raft register')
    const page = readFileSync(stepSummary, 'utf8')
    expect(page).toMatch(/^what others wrote\n## schism: 1 violation, 3 errors, 1 unknown, 1 not run/)
    const commands = ended.stderr.split('\n').filter((line) => line.startsWith('::'))
    const kinds = commands.map((line) => line.split(' ')[0])
    expect(kinds).toEqual(['::error', '::error', '::error', '::error', '::warning', '::warning'])
  })
})

describe('the exit code of a matrix', () => {
  test.each([
    ['a single valid run', runs.valid, 0],
    ['a run with an unknown verdict', runs.unknown, 2],
    ['containers without an engine', { system: 'etcd', timeLimit: 1 }, 253],
    ['a run whose process dies', runs.lost, 253],
  ])('is correct for %s', async (name, run, code) => {
    const config = configOf(`${code}.json`, { retries: 0, runs: [run] })
    const { exitCode, stdout } = await start(['ci', config, '--output', `${code}`, '--quiet'])
    expect([name, exitCode]).toEqual([name, code])
    expect(stdout).toMatch(/\d passed in \d+ s\nreports in /)
  })

  test.each([
    [['ci', 'nowhere.json'], /^schism: nowhere\.json: no such file$/],
    [['merge', 'nowhere'], /^schism: nowhere: found no ci\.json in it or its subfolders$/],
  ])('is 254, with a one-line error, for %j', async (args, says) => {
    const { exitCode, stderr } = await start(args)
    expect(stderr).toMatch(says)
    expect(exitCode).toBe(254)
  })
})

test('an entry may be a hunt, which fails with its minimized run', async () => {
  const store = { system: join(root, 'harness/testing/simulated-store.mjs'), faults: 'none', timeLimit: 1, rate: 50 }
  const hunts = [
    { ...store, options: { mode: 'garbage' }, hunt: '2s' },
    { ...store, hunt: '1s' },
  ]
  const config = configOf('hunts.json', { runs: hunts })
  await start(['ci', 'nowhere.json', '--output', 'hunts'])
  const earlier = writerIn(folder)('hunts/new-findings/earlier.json', '{}')
  const { exitCode, stdout } = await start(['ci', config, '--output', 'hunts', '--jobs', '1'])
  expect(existsSync(earlier)).toBe(true)
  const [broken, valid] = recordIn('hunts').cases
  expect(valid).toMatchObject({ name: 'hunt simulated-store no faults', place: 'runs.1', result: 'passed' })
  expect(broken).toMatchObject({ place: 'runs.0', result: 'violation' })
  expect(existsSync(join(folder, 'hunts', broken!.run!, 'report.html'))).toBe(true)
  expect(existsSync(join(folder, 'hunts', valid!.page!))).toBe(true)
  expect(readFileSync(join(folder, 'hunts/summary.md'), 'utf8')).toContain(`- Page: \`${valid!.page}\``)
  expect(stdout).toMatch(/\nbroken .*\nrepeat .*new {2}hunts.new-findings.\S+json.*copy its file/s)
  expect(exitCode).toBe(1)
})

test('shards are merged, and a missing one is an error', async () => {
  const config = configOf('shards.json', { runs: [{ ...runs.valid, timeLimit: 2, seeds: 4 }] })
  const parts = [1, 2].map((part) =>
    start(['ci', config, '--shard', `${part}/2`, '--output', `parts/${part}`, '--json']),
  )
  const records = (await Promise.all(parts)).map(({ stdout }) => JSON.parse(stdout) as CiRecord)
  const names = records.flatMap(({ cases }) => cases.map(({ name }) => name))
  expect(records.map(({ cases }) => cases.length)).toEqual([2, 2])
  const whole = await start(['merge', 'parts', '--output', 'whole', '--json'])
  expect(whole.exitCode).toBe(0)
  const record = JSON.parse(whole.stdout) as CiRecord
  expect(record.cases.map(({ name }) => name).toSorted()).toEqual(names.toSorted())
  for (const { run } of record.cases) expect(existsSync(join(folder, 'whole', run!, 'verdict.json'))).toBe(true)
  const half = await start(['merge', 'parts/2', '--output', 'half'])
  expect(half.exitCode).toBe(253)
  expect(half.stdout).toContain('shard 1 of 2 is missing')
})

test('Ctrl-C keeps the results so far, writes the reports and returns 130', async () => {
  const config = configOf('long.json', { runs: [{ ...runs.valid, seeds: 200 }] })
  const args = ['ci', config, '--output', 'interrupted', '--jobs', '1']
  const running = execa('node', [bin, ...args], {
    reject: false,
    cwd: folder,
    env: { DOCKER_HOST: 'unix:///nowhere/docker.sock' },
  })
  let isInterrupted = false
  running.stderr.on('data', (text) => {
    if (isInterrupted || !/passed/i.test(String(text))) return
    isInterrupted = true
    running.kill('SIGINT')
  })
  const { exitCode, stderr } = await running
  expect(stderr).toMatch(/interrupted: healing faults, checking the history and removing/)
  expect(exitCode).toBe(130)
  const { cases, code } = recordIn('interrupted')
  expect([code, cases.length]).toEqual([130, 200])
  expect(cases.filter(({ result }) => result === 'passed').length).toBeGreaterThanOrEqual(1)
  expect(cases.at(-1)).toMatchObject({ result: 'not-run', says: 'not run: interrupted' })
  expect(existsSync(join(folder, 'interrupted', 'junit.xml'))).toBe(true)
})

test('test and hunt also write a JUnit file, and reject an unwritable path before they start', async () => {
  const fileOf = (name: string): string => readFileSync(join(folder, name), 'utf8')
  const sim = ['test', 'raft', '--backend', 'sim', '--quiet']
  const found = await start([...sim, '--plan', plan, '--junit', 'test.xml'])
  expect(found.exitCode).toBe(1)
  expect(fileOf('test.xml')).toMatch(/<failure type="violation" message="raft answered a read with a stale value /)
  const hunt = ['hunt', 'raft', '-f', 'kill', '--seeds', '1..1', '--time-limit', '2', '--jobs', '1', '--quiet']
  const hunted = await start([...hunt, '--junit', 'hunt.xml'])
  expect(hunted.exitCode).toBe(0)
  expect(fileOf('hunt.xml')).toMatch(/<testcase name="hunt raft" classname="raft.any" [^>]*\/>/)
  const nowhere = await start([...sim, '--junit', 'test.xml/junit.xml'])
  expect(nowhere.stderr).toMatch(/^schism: test\.xml\/junit\.xml cannot be written: /)
  expect(nowhere.exitCode).toBe(254)
})
