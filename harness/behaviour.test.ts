/**
 * Regression record of schism's behaviour: the verdict on every stored history, the exit codes of the command line,
 * and all names that a user can type. Accept an intended change with `npx vitest run harness/behaviour.test.ts -u`
 * and review the diff of `corpus/snapshots/`.
 */
import { cpSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../results/testing/folders.ts'
import { commandIn } from './testing/command.ts'

const corpus = join(import.meta.dirname, '../corpus')
const record = (name: string): string => join(corpus, 'snapshots', `${name}.json`)
const schism = commandIn({ cwd: corpus })

const empty = createTestFolder()
// Use a copy, because checking a run rewrites its verdict and its report.
cpSync(join(corpus, 'histories/recorded'), join(empty, 'recorded'), { recursive: true })
cpSync(join(corpus, 'findings/raft/RA3'), join(empty, 'findings/raft/RA3'), { recursive: true })

interface Result {
  readonly input: string
  readonly valid: boolean | 'unknown'
  readonly outcome: string
  readonly anomalies: readonly { readonly checker: string; readonly type: string }[]
}

/** One line per history: its verdict, and the anomalies that each checker found. */
const verdicts = async (paths: readonly string[], ...options: string[]): Promise<string> => {
  const { stdout } = await schism('check', '--json', ...options, ...paths)
  const results = (JSON.parse(stdout) as { results: readonly Result[] }).results
  const lines = results.map(({ input, valid, outcome, anomalies }) => {
    const found = new Set(anomalies.map(({ checker, type }) => `${checker}: ${type}`))
    return [input, [valid, outcome, ...[...found].toSorted()].join(', ')]
  })
  return `${JSON.stringify(Object.fromEntries(lines), null, 2)}\n`
}

const histories = readdirSync(corpus, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.jsonl') && !path.includes('logs/'))
  .toSorted()

test('the verdict on each stored history matches the snapshot', async () => {
  expect(histories.length).toBeGreaterThan(100)
  await expect(await verdicts(histories)).toMatchFileSnapshot(record('findings'))
})

test('the verdict on each Porcupine log matches the snapshot', async () => {
  const logs = readdirSync(join(corpus, 'histories/porcupine/jepsen-etcd')).toSorted()
  expect(logs.length).toBe(60)
  const paths = logs.map((name) => `histories/porcupine/jepsen-etcd/${name}`)
  await expect(await verdicts(paths)).toMatchFileSnapshot(record('porcupine'))
})

const commands = [
  'check recorded/etcd.jsonl',
  'check recorded/etcd-serializable-reads.jsonl',
  'check recorded/redis-sentinel-set',
  'check recorded/redis-sentinel-set --model set',
  'check recorded/etcd.jsonl --model queue',
  'check recorded/etcd.jsonl --model no-such-model',
  'check recorded/etcd.jsonl --no-such-option',
  'check nowhere.jsonl',
  'check',
  'list',
  'list no-such-kind',
  'show recorded/redis-sentinel-set',
  'show nowhere',
  'show recorded/redis-sentinel-set recorded/redis-sentinel-set',
  'test raft --backend sim --time-limit 2',
  'test raft --backend sim --plan findings/raft/RA3/plan.json',
  'test raft --backend sim --time-limit 2 --runs 2',
  'test raft --backend sim --operation-timeout never',
  'test raft --backend sim -w no-such-workload',
  'test no-such-system --backend sim',
  'test raft --backend sim --faults no-such-fault',
  'test raft --backend sim -o no-such-option=1',
  'test raft --backend sim --nodes 0',
  'test etcd --backend sim',
  'test etcd --backend docker',
  'replay findings/raft/RA3',
  'replay findings/raft/RA3 --option bug=none',
  'replay findings/raft/RA3 --expect violation',
  'hunt raft --seeds 3 --time-limit 2',
  'hunt raft --seeds 3 --time-limit 2 -f partition',
  'hunt raft --option bug=RA4 -w register -f partition --nodes 3 --time-limit 2 --rate 20 --jobs 1 --shrink-runs 3',
  'hunt raft --option bug=no-such-bug',
  'show',
  'ci nowhere.ts',
  'convert recorded/etcd.jsonl',
  'no-such-command',
  '--version',
  '--help',
  '',
]

test('the exit code of each command matches the snapshot', async () => {
  const codes: [string, number][] = []
  const inEmpty = commandIn({ cwd: empty })
  for (const line of commands) {
    const given = line.split(' ')
    const { exitCode } = await inEmpty(...(line === '' ? [] : given))
    codes.push([line, exitCode])
  }
  await expect(`${JSON.stringify(Object.fromEntries(codes), null, 2)}\n`).toMatchFileSnapshot(record('exit-codes'))
})

test('the names in "schism list" match the snapshot', async () => {
  const { stdout } = await schism('list', '--json')
  const paths = (value: unknown, path: string): readonly string[] => {
    if (typeof value !== 'object' || value === null) return typeof value === 'string' ? [`${path}: ${value}`] : []
    return Object.entries(value)
      .filter(([key]) => !['summary', 'description', 'default', 'unavailable', 'version'].includes(key))
      .flatMap(([key, inner]) => paths(inner, Array.isArray(value) ? path : `${path}.${key}`))
  }
  const names = paths(JSON.parse(stdout), 'list').toSorted()
  await expect(`${names.join('\n')}\n`).toMatchFileSnapshot(join(corpus, 'snapshots/names.txt'))
})
