/** `schism check` on a stored run: an incomplete check never overwrites the stored verdict. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const cwd = createTestFolder()
const schism = commandIn({ cwd })
const latest = (name: string): string => join(cwd, 'results/runs/latest', name)
const storedOutcome = (): string => JSON.parse(readFileSync(latest('verdict.json'), 'utf8')).outcome
const finding = join(import.meta.dirname, '../../corpus/findings/raft/RA3')

test('a truncated history is unknown, and does not replace the stored violation', async () => {
  expect((await schism('replay', finding)).exitCode).toBe(1)
  const lines = readFileSync(latest('history.jsonl'), 'utf8').split('\n')
  writeFileSync(latest('history.jsonl'), `${lines.slice(0, 4).join('\n')}\n`)
  const { exitCode, stdout } = await schism('check', 'latest')
  expect([exitCode, storedOutcome()]).toEqual([2, 'violation'])
  expect(stdout).toContain('the history has 4 events')
})

test('one lost event is enough to make a history truncated', async () => {
  expect((await schism(...'test raft --backend sim --time-limit 2'.split(' '))).exitCode).toBe(0)
  const history = readFileSync(latest('history.jsonl'), 'utf8')
  writeFileSync(latest('history.jsonl'), history.replace(/.*\n$/, ''))
  const { exitCode, stdout } = await schism('check', 'latest')
  expect(exitCode).toBe(2)
  expect(stdout).toMatch(/the history has \d+ events, but had/)
})

test('a check that runs out of time does not replace a verdict', async () => {
  expect((await schism(...'test raft --backend sim --time-limit 20'.split(' '))).exitCode).toBe(0)
  expect((await schism('check', 'latest', '--check-timeout', '1ms')).exitCode).toBe(2)
  expect(storedOutcome()).toBe('valid')
})

test('an infrastructure failure of the run stays when its history is checked again', async () => {
  expect((await schism(...'test raft --backend sim --time-limit 2'.split(' '))).exitCode).toBe(0)
  const verdict = JSON.parse(readFileSync(latest('verdict.json'), 'utf8'))
  const reasons = [{ code: 'fault-not-healed', message: 'a link stayed cut' }]
  writeFileSync(latest('verdict.json'), JSON.stringify({ ...verdict, outcome: 'error', reasons }))
  expect([(await schism('check', 'latest')).exitCode, storedOutcome()]).toEqual([253, 'error'])
})

test('a check without an invariant that has judged the run is unknown, and does not replace its verdict', async () => {
  expect((await schism(...'test raft --backend sim --time-limit 2'.split(' '))).exitCode).toBe(0)
  const verdict = JSON.parse(readFileSync(latest('verdict.json'), 'utf8'))
  const stored = JSON.stringify({ ...verdict, checkers: { 'invariant charged once': { valid: true } } })
  writeFileSync(latest('verdict.json'), stored)
  const { exitCode, stdout } = await schism('check', 'latest')
  expect([exitCode, readFileSync(latest('verdict.json'), 'utf8')]).toEqual([2, stored])
  expect(stdout).toMatch(/lacks\s+"invariant\s+charged\s+once"/)
})

test('a check that finds no violation removes the Markdown report of an earlier one', async () => {
  expect((await schism(...'test raft --backend sim --time-limit 2'.split(' '))).exitCode).toBe(0)
  writeFileSync(latest('report.md'), 'a violation')
  expect([(await schism('check', 'latest')).exitCode, existsSync(latest('report.md'))]).toEqual([0, false])
})

test('in a list of histories, the headline of a run is followed by its folder', async () => {
  const { stdout } = await schism('check', finding, finding)
  expect(stdout.split('\n\n')[0]!.split('\n')).toContain(`  ${finding}`)
})
