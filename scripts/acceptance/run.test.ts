import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { XMLParser } from 'fast-xml-parser'
import { expect, onTestFinished, test } from 'vitest'
import { countRuns } from './chance.ts'
import { parseCommands } from './discoveries.ts'
import type { Check, Context, Part } from './part.ts'
import { countEntries, type Entry, locatePass, readEntries, UNCOMMITTED, writeJunit } from './pass.ts'
import { runChecks, type Settings } from './run.ts'
import { runUntilReproduced } from './schism.ts'

const createFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-acceptance-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

const check = (name: string, passed: boolean, more: Partial<Check> = {}): Check => ({
  name,
  run: async () => ({ passed, note: '' }),
  ...more,
})

/** Runs the checks of some parts. Returns their entries afterwards. */
const run = async (parts: readonly Part[], given: Partial<Settings> = {}) => {
  const settings = { jobs: 2, pass: createFolder(), signal: new AbortController().signal, report: () => {}, ...given }
  await runChecks(readEntries(settings.pass, parts), settings)
  return readEntries(settings.pass, parts)
}

const resultsOf = (entries: readonly Entry[]) => entries.map(({ result }) => result?.passed)

test('the run goes on after a check fails or throws, and the totals count both', async () => {
  const checks = [
    check('fails', false),
    check('throws', true, { run: () => Promise.reject(new Error('no image')) }),
    check('passes', true),
  ]
  const entries = await run([{ name: 'etcd', checks }])
  expect(resultsOf(entries)).toEqual([false, false, true])
  expect(entries[1]!.result!.note).toBe('Error: no image')
  expect(countEntries(entries)).toBe('1 passed, 2 failed, 0 not run')
})

test('a pass resumes with the checks that have no result, so a failure gets no second attempt', async () => {
  const pass = createFolder()
  await run([{ name: 'etcd', checks: [check('a', false), check('b', true)] }], { pass })
  const parts = [{ name: 'etcd', checks: [check('a', true), check('b', false), check('c', true)] }]
  const reported: string[] = []
  const entries = await run(parts, { pass, report: ({ check }) => reported.push(check.name) })
  expect([resultsOf(entries), reported]).toEqual([[false, true, true], ['c']])
})

test('the JUnit file has a failure for a failed check, and skips one that has not run', async () => {
  const pass = createFolder()
  const checks = [check('a', true), check('b', false, { run: async () => ({ passed: false, note: '1 < 2' }) })]
  await run([{ name: 'etcd', checks }], { pass })
  writeJunit(pass, [{ name: 'etcd', checks: [...checks, check('c', true)] }], '2030-01-01T00:00:00Z')
  const parser = new XMLParser({ ignoreAttributes: false, attributeNamePrefix: '' })
  expect(parser.parse(readFileSync(join(pass, 'junit.xml'))).testsuites.testsuite).toMatchObject([
    { failures: '0', skipped: '0', testcase: { name: 'a', classname: 'acceptance.etcd' } },
    { failures: '1', testcase: { name: 'b', failure: { message: '1 < 2' } } },
    { skipped: '1', testcase: { name: 'c' } },
  ])
})

test('each commit has its own pass, and changed files count for none', () => {
  const home = createFolder()
  const git = (...args: readonly string[]) => execFileSync('git', args, { cwd: home, stdio: 'ignore' })
  const commit = (): string => {
    git('-c', 'user.name=a', '-c', 'user.email=a@a', 'commit', '--allow-empty', '--no-gpg-sign', '-m', 'a')
    return locatePass(home)
  }
  git('init')
  expect(new Set([commit(), locatePass(home), commit(), UNCOMMITTED]).size).toBe(3)
  writeFileSync(join(home, 'new.ts'), '')
  expect(locatePass(home)).toBe(UNCOMMITTED)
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
    const pass = createFolder()
    const log = join(pass, 'etcd/waits/output.log')
    const waits = check('waits', true, {
      run: async ({ exec }) => {
        await exec([process.execPath, '-e', 'console.log(6 * 7); setInterval(() => {}, 1000)'])
        return { passed: true, note: '' }
      },
    })
    const part = { name: 'etcd', checks: [check('before', true), waits, check('after', true)] }
    const interruption = new AbortController()
    const running = run([part], { signal: interruption.signal, pass })
    await expect.poll(() => existsSync(log) && readFileSync(log, 'utf8')).toMatch(/^42$/m)
    interruption.abort()
    expect(resultsOf(await running)).toEqual([true, undefined, undefined])
  },
)

test('a rate gives the number of runs that miss the bug once in a thousand passes', () => {
  // Laplace's rule gives 2/3 and 2/7, and (1/3)^7 and (5/7)^21 are the first powers below 0.001.
  expect([countRuns({ violations: 1, runs: 1 }), countRuns({ violations: 5, runs: 19 })]).toEqual([7, 21])
})

test.each([
  { violations: 1, passed: true, commands: 3 },
  { violations: 99, passed: false, commands: 2 },
])('a bug that shows in the third run gets $commands runs after $violations of $violations', async (expected) => {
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
  const { violations } = expected
  const { passed, seed } = await runUntilReproduced(context, {
    argv: ['replay', 'a-bug'],
    firstSeed: 2,
    rate: { violations, runs: violations },
    isWanted: ({ type }) => type === 'lost',
  })
  expect({ violations, passed, commands }).toEqual(expected)
  expect(seed).toBe(1 + commands)
})

test('a command on a page may span lines, and its seed is read apart', () => {
  const page = '```sh\nnpx schism test dbos --seed 3 --runs 2 \\\n  --plan a.json\n```\n'
  expect(parseCommands(page)).toEqual([
    {
      system: 'dbos',
      argv: ['test', 'dbos', '--plan', 'a.json'],
      seed: 3,
    },
  ])
})
