/** `schism check --follow` and `schism test --stop-on-violation`, from the command line. */
import { appendFileSync, cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const cwd = createTestFolder()
const schism = commandIn({ cwd })

const operation = (f: string, value: unknown, result = value): string =>
  `${JSON.stringify({ process: 0, type: 'invoke', f, value })}\n${JSON.stringify({ process: 0, type: 'ok', f, value: result })}\n`
const END = '{"process":"nemesis","type":"info","f":"observe","value":{"kind":"phase","phase":"end"}}\n'

/**
 * Runs `check --follow` on a file that starts with `first`, and appends `second` once the command has reported on
 * `first`.
 */
const followPieces = async (first: string, second: string) => {
  const file = join(cwd, 'history')
  writeFileSync(file, first)
  let progress = ''
  const onStderr = (text: string): void => {
    progress += text
  }
  const ended = commandIn({ cwd, onStderr })('check', '--follow', file)
  await expect.poll(() => progress).not.toBe('')
  appendFileSync(file, second)
  return ended
}

test('a file that is empty at first is followed until its first violation', async () => {
  const stale = operation('write', 1) + operation('write', 2) + operation('read', null, 1)
  const { exitCode, stdout } = await followPieces('', `${stale}{"process":0,"ty`)
  expect(stdout).toContain('found in the first 6 events')
  expect(exitCode).toBe(1)
})

test('at the end marker, the full check finds anomalies that a prefix cannot prove', async () => {
  const { exitCode, stdout } = await followPieces(operation('add', 1) + operation('read', null, []), END)
  expect(stdout).toMatch(/^VIOLATION .*lost/)
  expect(exitCode).toBe(1)
})

test('an incomplete last line is ignored, and Ctrl-C prints the result so far', async () => {
  const lines = ['invoke\t:write\t12', 'ok\t:write\t12', 'invoke\t:read\tnil', 'ok\t:read\t1']
  writeFileSync(join(cwd, 'log'), lines.map((line) => `INFO  jepsen.util - 0\t:${line}`).join('\n'))
  expect((await schism('check', 'log', '--quiet')).exitCode).toBe(1)
  const interrupted = commandIn({ cwd, shouldInterrupt: () => true })
  const { exitCode, stdout } = await interrupted('check', '--follow', 'log')
  expect(stdout).toContain('no violation is certain in the first 3 events')
  expect(exitCode).toBe(130)
})

test('a run ended by --stop-on-violation has the violation in its history, and exits with 1', async () => {
  cpSync(join(import.meta.dirname, '../testing/lin-kv-node.mjs'), join(cwd, 'store.mjs'))
  const { exitCode, stdout } = await schism(
    'test',
    '--program',
    'node store.mjs lose-writes',
    '--workload',
    'lin-kv',
    '--nodes',
    '1',
    ...'--seed 1 --rate 50 --time-limit 150 --stop-on-violation --json'.split(' '),
  )
  const { folder, results } = JSON.parse(stdout)
  expect(results[0].checkers.linearizable.valid).toBe(false)
  expect(exitCode).toBe(1)
  const history = readFileSync(join(folder, 'history.jsonl'), 'utf8')
  expect(history).toMatch(/"kind":"stopped".*"phase":"final".*"phase":"end"/s)
  expect(readFileSync(join(folder, 'run.json'), 'utf8')).not.toMatch(/stop-?on-?violation/i)

  const live = join(cwd, 'live')
  cpSync(folder, live, { recursive: true })
  rmSync(join(live, 'verdict.json'))
  writeFileSync(join(live, 'history.jsonl'), history.slice(0, history.indexOf('"kind":"stopped"')))
  expect((await schism('check', '--follow', live, '--json')).exitCode).toBe(1)
  expect(existsSync(join(live, 'verdict.json')), 'a follower writes no verdict').toBe(false)
})

test.each([
  ['check --follow -', 'can be read only once'],
  ['check --follow a.jsonl b.jsonl', 'found 2 histories'],
  ['check --follow a.jsonl --sort-by-time', 'a later line may come first'],
  ['test raft --backend sim --keep-cluster', 'only works with containers'],
])('%s is rejected with a one-line error', async (command, message) => {
  const { exitCode, stderr } = await schism(...command.split(' '))
  expect([exitCode, stderr.split('\n')]).toEqual([254, [expect.stringContaining(message)]])
})
