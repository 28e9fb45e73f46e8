/** Checks of hard multi-key histories must stay within their time and memory limits. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { createMainThreadJudge } from '../cli/check-threads.ts'
import { commandIn } from '../testing/command.ts'
import { type CheckLimits, DEFAULT_CHECK_LIMITS } from './limits.ts'

const root = join(import.meta.dirname, '..', '..')
// Import the compiled module, because workers run compiled code.
const { JudgePool } = (await import(
  join(root, 'dist', 'packed', 'harness', 'judge', 'pool.js')
)) as typeof import('./pool.ts')
const folder = createTestFolder()
const schism = commandIn({ cwd: folder })

const keys = 6

/**
 * Writes a history of a correct key-value store in which many clients concurrently append letters from a small
 * alphabet. It is hard to check, because many orders of the appends give the same string.
 * @param wrong whether to corrupt the last read
 */
const file = (name: string, operations: number, clients: number, letters: string, wrong = false, seed = 7) => {
  const below = (most: number): number => {
    seed = (Math.imul(seed, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((seed / 2 ** 32) * most)
  }
  const lines: string[] = []
  for (let key = 0; key < keys; key++) {
    const open: ({ f: string; value: string | null; answer?: string | null } | undefined)[] = []
    let state = ''
    const perform = (f: string, value: string | null): string | null => {
      if (f === 'get') return state
      state = f === 'put' ? value! : state + value
      return value
    }
    for (let completed = 0; completed < operations;) {
      const client = below(clients)
      const shared = { process: key * clients + client, key }
      const pending = open[client]
      if (pending === undefined) {
        const f = ['get', 'put', 'append', 'append', 'append'][below(5)]!
        const value = f === 'get' ? null : letters[below(letters.length)]!
        lines.push(JSON.stringify({ ...shared, type: 'invoke', f, value }))
        open[client] = { f, value }
      } else if (pending.answer === undefined && below(2) === 0) pending.answer = perform(pending.f, pending.value)
      else {
        const { f, answer = perform(f, pending.value) } = pending
        lines.push(JSON.stringify({ ...shared, type: 'ok', f, value: answer }))
        open[client] = undefined
        completed++
      }
    }
  }
  if (wrong) {
    const last = lines.findLastIndex((line) => line.includes('"ok","f":"get"'))
    lines[last] = lines[last]!.replace(/"value":".*"/, '"value":"zzz"')
  }
  const path = join(folder, name)
  writeFileSync(path, `${lines.join('\n')}\n`)
  return path
}

const right = file('right.jsonl', 700, 14, 'ab')
const wrong = file('wrong.jsonl', 250, 12, 'ab', true, 14)
const hopeless = file('hopeless.jsonl', 1000, 12, 'abc')

const judged = async (budget: Partial<CheckLimits>) => {
  const pool = new JudgePool({ timeoutMs: 120_000, memoryBytes: 2 ** 30, ...budget }, 'verdict', 1)
  try {
    return (await pool.judge({ path: hopeless, choice: { model: 'kv' } })).verdict
  } finally {
    pool.close()
  }
}

describe('a search that exceeds its limits', () => {
  test('is unknown when it reaches the time limit', async () => {
    expect(await judged({ timeoutMs: 2000 })).toMatchObject({
      outcome: 'unknown',
      reasons: [{ code: 'out-of-time', message: expect.stringMatching(/\d of 6 keys undecided/) }],
    })
  })

  test('is unknown when it reaches the memory limit', async () => {
    expect(await judged({ memoryBytes: 2 ** 25 })).toMatchObject({
      outcome: 'unknown',
      reasons: [{ code: 'out-of-memory', message: expect.stringMatching(/32 MiB/) }],
    })
  })
})

test('the main thread leaves a hard history to a thread, and then all others', async () => {
  const easy = { path: file('easy.jsonl', 20, 2, 'ab') }
  const judge = await createMainThreadJudge([easy, { path: hopeless }], DEFAULT_CHECK_LIMITS, 'verdict')
  const outcomes = []
  for (const input of [easy, { path: hopeless }, easy]) outcomes.push((await judge(input, 600_000))?.verdict.outcome)
  expect(outcomes).toEqual(['valid', undefined, undefined])
})

test.each([
  ['valid', right, '2m', 0],
  ['a violation', wrong, '2m', 1],
  ['unknown', hopeless, '1s', 2],
])('schism check reports %s', async (_, path, budget, code) => {
  const { exitCode, stdout } = await schism('check', path, '--json', '--budget', budget)
  expect(exitCode).toBe(code)
  const [{ checkers }] = JSON.parse(stdout).results
  expect(checkers.linearizable.stats).toMatchObject({ keys })
})
