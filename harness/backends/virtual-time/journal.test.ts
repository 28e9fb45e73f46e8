import { expect, test } from 'vitest'
import { Journal } from './journal.ts'
import { Step } from './steps.ts'

test('a forgotten step keeps no later steps in memory, and the last run stays', async () => {
  const journal = new Journal()
  const record = async (name: string, bytes: number): Promise<Step> => {
    const { start, run } = journal.beginRun(name)
    const saved = start.add('boot', Object.assign(new Step(), { lastRun: run }))
    journal.noteBytes(saved.add('call', Object.assign(new Step(), { lastRun: run })), bytes)
    await journal.endRun(undefined)
    return saved
  }
  const steps = [await record('old', 2 ** 26), await record('new', 1)]
  expect(steps.map(({ next }) => next.size)).toEqual([0, 1])
})

test('a run that is too large to remember keeps its way to a snapshot of the start', async () => {
  const journal = new Journal()
  const { start, run } = journal.beginRun('large')
  const saved = start.add('boot', Object.assign(new Step(), { lastRun: run, isBranchPoint: true }))
  journal.noteBytes(saved.add('call', Object.assign(new Step(), { lastRun: run })), 2 ** 27)
  await journal.endRun({ isIdle: true, hasSnapshots: true, bytes: 0, has: (step: Step) => step === saved } as never)
  expect(journal.beginRun('large').start.next.get('boot')?.[0]).toBe(saved)
  expect(saved.next.size).toBe(0)
})
