import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { describeStatus, describeTotals } from './describe.ts'
import { parseCommands } from './discoveries.ts'
import type { Check, Context, Part } from './part.ts'
import { addAttempt, readRecord, readStatuses, type Status, sortOldestFirst } from './records.ts'
import { runChecks, type Settings } from './run.ts'
import { runUntilReproduced } from './schism.ts'
import { digest, digestEngine } from './sources.ts'

const createFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-acceptance-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

const check = (name: string, passed: boolean, more: Partial<Check> = {}): Check => ({
  name,
  digest: 'first',
  run: async () => ({ passed, note: '' }),
  ...more,
})

/** Runs the checks of some parts, the oldest first. Returns their statuses afterwards. */
const run = async (parts: readonly Part[], given: Partial<Settings> = {}) => {
  const settings = {
    jobs: 2,
    commit: 'abc',
    engine: 'first',
    records: createFolder(),
    output: createFolder(),
    signal: new AbortController().signal,
    report: () => {},
    ...given,
  }
  const read = () => parts.flatMap((part) => readStatuses(part, settings.engine, settings.records))
  await runChecks(sortOldestFirst(read()), settings)
  return read()
}

const statesOf = (statuses: readonly Status[]) => statuses.map(({ state }) => state)

test('the run goes on after a check fails or throws, and the totals count both', async () => {
  const checks = [
    check('fails', false),
    check('throws', true, { run: () => Promise.reject(new Error('no image')) }),
    check('passes', true),
  ]
  const statuses = await run([{ name: 'etcd', checks }])
  expect(statesOf(statuses)).toEqual(['failed', 'failed', 'passed'])
  expect(statuses[1]!.last).toMatchObject({ note: 'Error: no image', commit: 'abc' })
  expect(describeTotals(statuses)).toEqual([
    '3 of 3 results are of this engine: 1 passed, 2 failed. 0 are stale, and 0 missing',
    '0 of 1 parts are accepted',
  ])
})

test('a result is stale once the engine or the inputs of its check change', async () => {
  const [records, part] = [createFolder(), { name: 'etcd', checks: [check('a', true)] }]
  expect(describeTotals(await run([part], { records }))).toContain('1 of 1 parts are accepted')
  const stale = readStatuses(part, 'second', records)
  expect(describeStatus(stale[0]!)).toMatch(/^stale +etcd: a \(passed on .*, commit abc\)$/)
  expect(describeTotals(stale)).toContain('0 of 1 parts are accepted')
  const changed = { ...part, checks: [check('a', true, { digest: 'second' })] }
  expect(statesOf(readStatuses(changed, 'first', records))).toEqual(['stale'])
})

test('a pass does not overwrite a failure', async () => {
  const records = createFolder()
  await run([{ name: 'etcd', checks: [check('a', false)] }], { records })
  const [status] = await run([{ name: 'etcd', checks: [check('a', true)] }], { records })
  expect(readRecord('etcd', records).a!.map(({ passed }) => passed)).toEqual([false, true])
  expect(describeStatus(status!)).toMatch(/^passed .*, after 1 failure\)$/)
})

test('with a time limit, the oldest checks that fit run first', async () => {
  const [records, order] = [createFolder(), [] as string[]]
  const past = { recent: ['2026-03', 1], long: ['2026-01', 7200], old: ['2026-02', 1] } as const
  const checks = [...Object.keys(past), 'new'].map((name) =>
    check(name, true, { run: async () => ({ passed: order.push(name) > 0, note: '' }) }),
  )
  const part = { name: 'etcd', checks }
  for (const [nth, [month, seconds]] of Object.values(past).entries()) {
    const [at, same] = [`${month}-01T00:00:00Z`, { commit: '', engine: null, digest: '', note: '' }]
    addAttempt(part, checks[nth]!, { passed: true, at, seconds, ...same }, records)
  }
  await run([part], { records, limitMs: 3_600_000 })
  expect(order).toEqual(['new', 'old', 'recent'])
})

test('checks of different parts overlap, except those of a part that runs alone', async () => {
  const [running, company] = [new Set<string>(), [] as string[]]
  const definePart = (name: string): Part => {
    const work = async () => {
      company.push([...running.add(name)].join('+'))
      await setImmediate()
      return { passed: running.delete(name), note: '' }
    }
    return {
      name,
      checks: [check('a', true, { run: work })],
      ...(name === 'c' && { runsAlone: true }),
    }
  }
  await run(['a', 'b', 'c', 'd'].map(definePart), { jobs: 4 })
  expect(company).toEqual(['a', 'a+b', 'c', 'd'])
})

test.skipIf(process.platform === 'win32')(
  'an interruption stops the command of a check, keeps earlier results and records no other',
  async () => {
    const output = createFolder()
    const log = join(output, 'etcd/waits/output.log')
    const waits = check('waits', true, {
      run: async ({ exec }) => {
        await exec([process.execPath, '-e', 'console.log(6 * 7); setInterval(() => {}, 1000)'])
        return { passed: true, note: '' }
      },
    })
    const part = { name: 'etcd', checks: [check('before', true), waits, check('after', true)] }
    const interruption = new AbortController()
    const running = run([part], { signal: interruption.signal, output })
    await expect.poll(() => existsSync(log) && readFileSync(log, 'utf8')).toMatch(/^42$/m)
    interruption.abort()
    expect(statesOf(await running)).toEqual(['passed', 'missing', 'missing'])
  },
)

test.each([
  { maxRuns: 5, seed: 4, commands: 3 },
  { maxRuns: 2, seed: undefined, commands: 2 },
])('a bug that shows in the third run gets $commands of $maxRuns runs', async (expected) => {
  let commands = 0
  const context: Context = {
    folder: '',
    exec: async (argv) => {
      commands++
      const anomalies = [{ type: argv.includes('4..4') ? 'lost' : 'another', summary: '' }]
      const results = [{ outcome: 'violation', anomalies, reasons: [] }]
      return { exitCode: 1, stdout: JSON.stringify({ results }), stderr: '' }
    },
  }
  const { maxRuns } = expected
  const { seed } = await runUntilReproduced(context, {
    argv: ['replay', 'a-bug'],
    firstSeed: 2,
    maxRuns,
    isWanted: ({ type }) => type === 'lost',
  })
  expect({ maxRuns, seed, commands }).toEqual(expected)
})

test('the digest of the engine follows all code and dependencies, but no prose, test, run or version', () => {
  const home = createFolder()
  const write = (path: string, text = 'changed'): string => {
    mkdirSync(dirname(join(home, path)), { recursive: true })
    writeFileSync(join(home, path), text)
    return path
  }
  const code = [
    'harness/backends/virtual-time/supervisor/scheduler/scheduler.c',
    'harness/search/loop/search.ts',
    'tsconfig.json',
    'tsconfig.build.json',
    ...'bin checkers locks nemesis results scripts systems workloads'.split(' ').map((name) => `${name}/a.ts`),
  ]
  const lock = (version: string, zod: string, bin = 'a.mjs'): string => {
    write('package.json', JSON.stringify({ version, bin }))
    return write('package-lock.json', JSON.stringify({ packages: { '': { version }, zod } }))
  }
  for (const path of code) write(path, 'first')
  lock('1', '1')
  const seen = new Set([digestEngine(home)])
  for (const path of ['harness/a.md', 'harness/a.test.ts', 'results/runs/a/run.json']) write(path)
  lock('2', '1')
  expect(seen).toContain(digestEngine(home))
  const ofPackages = [() => lock('2', '2'), () => lock('2', '2', 'b.mjs')]
  for (const change of [...code.map((path) => () => write(path)), ...ofPackages]) {
    expect(seen, change()).not.toContain(digestEngine(home))
    seen.add(digestEngine(home))
  }
})

test('a digest changes with the contents of a file and with the inputs', () => {
  const file = join(createFolder(), 'index.ts')
  writeFileSync(file, 'one')
  const digests = [digest([file]), digest([file], { seed: 2 })]
  writeFileSync(file, 'two')
  expect(new Set([...digests, digest([file])]).size).toBe(3)
})

test('a command on a page may span lines, and its seed and runs are read apart', () => {
  const page = '```sh\nnpx schism test dbos --seed 3 --runs 2 \\\n  --plan a.json\n```\n'
  expect(parseCommands(page)).toEqual([
    {
      system: 'dbos',
      argv: ['test', 'dbos', '--plan', 'a.json'],
      seed: 3,
      runs: 2,
      plan: 'a.json',
    },
  ])
})
