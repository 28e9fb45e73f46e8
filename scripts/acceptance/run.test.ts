import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { parseCommands } from './discoveries.ts'
import type { Check, Context, Part } from './part.ts'
import { findState, listOpenChecks, readRecord } from './records.ts'
import { runChecks } from './run.ts'
import { runUntilReproduced } from './schism.ts'
import { digest, listSystemSources, root } from './sources.ts'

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

/** Runs a part, and returns its record. */
const run = async (part: Part, signal = new AbortController().signal, output = createFolder()) => {
  const records = createFolder()
  const settings = { jobs: 2, records, output, signal, report: () => {} }
  await runChecks([{ part, checks: part.checks }], settings)
  return readRecord(part.name, records)
}

const namesOf = (checks: readonly Check[]): readonly string[] => checks.map(({ name }) => name)

test('the run goes on after a check fails or throws, and only those checks stay open', async () => {
  const checks = [
    check('fails', false),
    check('throws', true, { run: () => Promise.reject(new Error('no image')) }),
    check('known', false, { knownFailure: 'issue 1' }),
    check('passes', true),
  ]
  const part = { name: 'etcd', checks }
  const record = await run(part)
  expect(checks.map((one) => findState(one, record))).toEqual([
    'failed',
    'failed',
    'known failure',
    'passed',
  ])
  expect(record.throws?.note).toBe('Error: no image')
  expect(namesOf(listOpenChecks(part, record))).toEqual(['fails', 'throws'])
})

test('a result is stale once the digest of its check changes, even a known failure', async () => {
  const checks = [check('passes', true), check('known', false, { knownFailure: 'issue 1' })]
  const record = await run({ name: 'etcd', checks })
  for (const one of checks) expect(findState({ ...one, digest: 'second' }, record)).toBe('stale')
})

test('a part accepts as many failures as it allows, and no more', async () => {
  const part = { name: 'planted', checks: [check('a', false), check('b', false), check('c', true)] }
  const record = await run(part)
  expect(listOpenChecks({ ...part, mayFail: 2 }, record)).toEqual([])
  expect(namesOf(listOpenChecks({ ...part, mayFail: 1 }, record))).toEqual(['a', 'b'])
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
    const running = run(part, interruption.signal, output)
    await expect.poll(() => existsSync(log) && readFileSync(log, 'utf8')).toMatch(/^42$/m)
    interruption.abort()
    expect(namesOf(listOpenChecks(part, await running))).toEqual(['waits', 'after'])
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

test("a system's files are its own and those that it imports from its family, without tests", () => {
  const list = (entry: string): readonly string[] =>
    listSystemSources(join(root, 'systems', entry)).map((file) =>
      relative(join(root, 'systems'), file).replaceAll('\\', '/'),
    )
  expect(list('redis/valkey/index.ts')).toContain('redis/redis-sentinel/clients.ts')
  const files = list('workers/bullmq-postgres.ts')
  // No module imports the adapter: the system copies it into its nodes.
  expect(files).toContain('workers/bullmq/adapter.ts')
  expect(files.filter((file) => /pg-boss|\.test\./.test(file))).toEqual([])
  expect(files.filter((file) => !file.startsWith('workers/'))).toEqual([])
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
