/** A verdict is announced before the work that only explains it, and costs no search that it does not need. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { okEvents } from '../../checkers/testing/histories.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'
import type { JudgeInput } from './input.ts'
import { DEFAULT_CHECK_LIMITS } from './limits.ts'
import { selectCheckers, withModel } from './select.ts'
import judge, { type JudgeResult, type JudgeStep } from './worker.ts'

const folder = createTestFolder()
const schism = commandIn({ cwd: folder })

const save = (name: string, events: readonly EventInput[]): string => {
  writeFileSync(join(folder, name), events.map((event) => `${JSON.stringify(event)}\n`).join(''))
  return join(folder, name)
}

const judgeWithLog = async (path: string) => {
  const log: string[] = []
  const steps = { postMessage: (step: JudgeStep) => step.kind === 'headline' && log.push(step.text) }
  const limits = { ...DEFAULT_CHECK_LIMITS, timeoutMs: 3_600_000 }
  const task = { input: { path }, limits, reportMode: 'report', steps, withHeadline: true } as const
  const { verdict } = (await judge(task, (work) => {
    log.push('work')
    return work()
  })) as JudgeResult
  return { log, verdict }
}

const refusal: readonly EventInput[] = [
  ...okEvents(0, 'write', 5),
  { process: 0, type: 'invoke', f: 'cas', value: [5, 6] },
  { process: 0, type: 'fail', f: 'cas', value: [5, 6] },
  ...okEvents(0, 'read', null, 5),
]

test('the headline of a violation comes before its notes and explanations', async () => {
  const { log, verdict } = await judgeWithLog(save('refusal.jsonl', refusal))
  expect(log).toEqual(['work', expect.stringMatching(/^VIOLATION/), 'work', 'work', 'work'])
  expect(verdict.notes.join()).toContain('--failed-cas drop')
})

test.each([[[]], [['--verbose']], [['--memory=1GB']]])('the headline is printed once with %j', async (options) => {
  const { stdout } = await schism('check', save('refusal.jsonl', refusal), ...options)
  expect(stdout).toMatch(/^VIOLATION.*?\S\n\n\S/s)
  expect(stdout.match(/VIOLATION/g)).toHaveLength(1)
})

test('no headline is announced while a weaker model may still take the violation back', async () => {
  const calls = [okEvents(0, 'enqueue', 1), okEvents(0, 'enqueue', 2), okEvents(0, 'dequeue', null, 2)]
  const { log, verdict } = await judgeWithLog(
    save('queue.jsonl', [...calls.flat(), ...okEvents(0, 'dequeue', null, 1)]),
  )
  expect([verdict.outcome, log]).toEqual(['unknown', ['work', 'work']])
})

test('a note is given up long before the time limit', async () => {
  // Without the refusal, the search tries the orders of sixty overlapping calls, and none explains the last read.
  const swaps = Array.from({ length: 60 }, (_, at) => ({
    process: at + 1,
    f: 'cas',
    value: [5 + (at % 8), 5 + (at >> 3)],
  }))
  const hard: readonly EventInput[] = [
    ...[...swaps, { process: 99, f: 'cas', value: [77, 78] }].map((call) => ({ ...call, type: 'invoke' as const })),
    { process: 98, type: 'invoke', f: 'cas', value: [78, 77] },
    ...swaps.map((call) => ({ ...call, type: 'ok' as const })),
    ...okEvents(0, 'read', null, 78),
  ]
  const { verdict } = await judgeWithLog(save('hard.jsonl', [...refusal, ...hard]))
  expect(verdict.outcome).toBe('violation')
  expect(verdict.notes.join()).not.toContain('--failed-cas drop')
})

const steps = fc.array(fc.record({ isRead: fc.boolean(), key: fc.nat(1) }), { minLength: 1, maxLength: 3 })
const type = fc.constantFrom('ok', 'ok', 'ok', 'ok', 'fail', 'info')
/** Each move begins or ends a transaction of its client. A read returns one of the last values of its key. */
const transactions = fc
  .array(fc.record({ client: fc.nat(2), steps, type, age: fc.constantFrom(0, 0, 0, 1, 2) }), {
    minLength: 2,
    maxLength: 14,
    size: 'max',
  })
  .map((moves) => {
    const open = new Map<number, (readonly [string, number, number | null])[]>()
    const [processes, written] = [
      [0, 1, 2],
      [0, 0],
    ]
    return moves.map(({ client, steps, type, age }): EventInput => {
      const call = { process: processes[client]!, f: 'txn' }
      const begun = open.get(client)
      if (!open.delete(client)) {
        open.set(
          client,
          steps.map(({ isRead, key }) => (isRead ? ['r', key, null] : ['w', key, ++written[key]!])),
        )
        return { ...call, type: 'invoke', value: open.get(client) }
      }
      if (type === 'info') processes[client]! += 3
      const read = (key: number) => (type === 'ok' && written[key]! > age ? written[key]! - age : null)
      return { ...call, type, value: begun!.map(([f, key, value]) => [f, key, f === 'r' ? read(key) : value]) }
    })
  })

const path = save('transactions.jsonl', [])

test('transactions with unique writes get the verdict of multi-register from the checker of isolation', async () => {
  const decide = async (input: JudgeInput, history: History) =>
    Object.values(await selectCheckers(input)).map((check) => check(history, unlimited).valid)
  await fc.assert(
    fc.asyncProperty(transactions, async (events) => {
      const history = History.from(events)
      const inferred = await withModel({ path }, history)
      fc.pre(history.columns.value.transactions.fs.includes('w'))
      expect(inferred.choice).toEqual({ model: 'rw-register' })
      expect(await decide(inferred, history)).toEqual(
        await decide({ path, choice: { model: 'multi-register' } }, history),
      )
    }),
    { numRuns: 500 },
  )
})

test.each([
  ['a value is written twice', [...okEvents(0, 'txn', [['w', 1, 1]]), ...okEvents(0, 'txn', [['w', 1, 1]])]],
  ['a register is cleared', okEvents(0, 'txn', [['w', 1, null]])],
  ['transactions have keys', okEvents(0, 'txn', [['w', 1, 1]]).map((event) => ({ ...event, key: 'a' }))],
])('the model stays multi-register if %s', async (_, events) => {
  expect((await withModel({ path }, History.from(events))).choice).toEqual({ model: 'multi-register' })
})
