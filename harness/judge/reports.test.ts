/** What the reports of `schism test` and `schism check` say, from the command to the page. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { split } from 'shlex'
import { expect, test } from 'vitest'
import type { PageData } from '../../results/report/render/page-data.ts'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const cwd = createTestFolder()
const write = writerIn(cwd)
const schism = async (line: string, ...more: string[]) => {
  // Only a check on its own thread can be terminated.
  const isIsolated = line.includes('--check-timeout')
  const { exitCode, stdout } = await commandIn({ cwd, isIsolated })(...split(line), ...more)
  return { exitCode, text: stdout.replaceAll(/\s+/g, ' ') }
}
const read = (path: string): string => readFileSync(join(cwd, path), 'utf8')
const readPage = (path: string): PageData => JSON.parse(/id="data">(.*?)<\/script>/s.exec(read(path))![1]!)

/** Writes operations that follow each other. */
const writeHistory = (name: string, ...calls: readonly (readonly [f: string, input: unknown, result: unknown])[]) =>
  write(
    name,
    calls
      .flatMap(([f, input, result]) => [
        { type: 'invoke', process: 0, f, value: input },
        { type: 'ok', process: 0, f, value: result },
      ])
      .map((event) => `${JSON.stringify(event)}\n`)
      .join(''),
  )

const RUN = 'test raft --backend sim --workload register --time-limit 1 --rate 20 --seed 1'

test('a run whose checker never ends has a page with its promise, and a later one of that kind keeps the verdict', async () => {
  write(
    'endless.ts',
    `import { defineChecker } from 'schism'
    export const endless = defineChecker({ summary: 'never', dataType: 'register', check: () => { for (;;); } })`,
  )
  const stopped = await schism(`${RUN} --plug-in endless.ts --check-timeout 200ms`)
  expect(stopped).toMatchObject({ exitCode: 2, text: expect.stringMatching(/out of time.* promised linearizable/) })
  const page = readPage('results/runs/latest/report.html')
  expect(page).toMatchObject({ outcome: 'unknown', promised: expect.stringMatching(/^linearizable/) })
  expect(page.timeline.operations).toBeGreaterThan(10)
  expect(page.messagesAdvice).toContain('only if its plan lists the calls')

  await schism(RUN)
  const stored = read('results/runs/latest/verdict.json')
  expect((await schism('check latest --plug-in endless.ts --check-timeout 200ms')).exitCode).toBe(2)
  expect(read('results/runs/latest/verdict.json')).toBe(stored)
})

test("a hard history of Porcupine has the longest valid order of its proof's key, and no advice on --initial", async () => {
  await schism('check --html page.html', join(import.meta.dirname, '../../corpus/histories/porcupine/kv/c50-bad.txt'))
  const { partial, proofs, notes } = readPage('page.html')
  expect(partial!.key).toBe(proofs[0]!.operations[0]!.key)
  expect(partial!.steps.length).toBeGreaterThan(0)
  expect(notes.join()).not.toContain('--initial')
})

test('--initial is advised only if it removes the proof', async () => {
  const [append, look] = [[['append', 'x', 1]], [['r', 'x', null]]]
  writeHistory(
    'lists.jsonl',
    ['txn', look, [['r', 'x', []]]],
    ['txn', append, append],
    ['txn', look, [['r', 'x', [2]]]],
  )
  writeHistory('zero.jsonl', ['read', null, 0], ['write', 1, 1], ['read', null, 7])
  expect(await schism('check lists.jsonl --verbose')).toEqual({
    exitCode: 1,
    text: expect.not.stringContaining('--initial'),
  })
  expect(await schism('check zero.jsonl --verbose')).toEqual({
    exitCode: 1,
    text: expect.stringContaining('--initial 0'),
  })
})

test('a wrong answer of null is shown beside the input of its call', async () => {
  write(
    'model.mjs',
    `export default { init: 0, step: (state, { f, value }) => f === 'save' ? { state: value } : { state, result: state } }`,
  )
  writeHistory('gone.jsonl', ['save', 7, null], ['load', 65, 7], ['load', 65, null])
  const { text } = await schism('check gone.jsonl --model ./model.mjs --html gone.html')
  expect(text).toContain('expects 7 from load(65), which returned null')
  expect(text).toContain('load 65 → null ok ← wrong')
})
