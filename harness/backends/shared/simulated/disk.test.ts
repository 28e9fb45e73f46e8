import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { random } from '../../../base/random.ts'
import type { Storage } from '../../../plugin/program.ts'
import { SimDisk } from './disk.ts'

type Step = 'append' | 'sync'

/**
 * Runs the steps; each append writes its sequence number.
 * @returns how many appends were written, and how many were synced
 */
const runSteps = (storage: Storage, steps: readonly Step[]): { written: number; synced: number } => {
  let written = 0
  let synced = 0
  for (const step of steps) {
    if (step === 'append') storage.append('log', written++)
    else
      storage.sync(() => {
        synced = written
      })
  }
  return { written, synced }
}

test('a power failure keeps a prefix of the writes that includes all synced writes', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom<Step>('append', 'append', 'sync')), fc.integer(), (steps, seed) => {
      const disk = new SimDisk()
      // Every sync completes at once.
      const { written, synced } = runSteps(
        disk.storage((then) => then()),
        steps,
      )
      disk.loseUnsynced(random(seed))
      const left = disk.storage(() => {}).entries('log')
      expect(left).toEqual(Array.from({ length: left.length }, (_, number) => number))
      expect(left.length).toBeGreaterThanOrEqual(synced)
      expect(left.length).toBeLessThanOrEqual(written)
    }),
  )
})

test('a power failure can lose any number of unsynced writes, but a kill loses none', () => {
  const lost = new Set<number>()
  for (let seed = 0; seed < 50; seed++) {
    const disk = new SimDisk()
    runSteps(
      disk.storage(() => {}),
      ['append', 'append', 'append', 'sync'],
    )
    expect(disk.storage(() => {}).entries('log')).toHaveLength(3)
    lost.add(disk.loseUnsynced(random(seed)))
  }
  expect([...lost].toSorted()).toEqual([0, 1, 2, 3])
})

test('a sync that was in progress during a power failure has no effect', () => {
  const disk = new SimDisk()
  const ends: (() => void)[] = []
  const storage = disk.storage((then) => void ends.push(then))
  storage.put('name', 1)
  storage.sync(() => {})
  const before = random(3)
  const lost = disk.loseUnsynced(before)
  for (const end of ends) end()
  expect(disk.loseUnsynced(random(3))).toBe(0)
  expect(disk.storage(() => {}).get('name')).toBe(lost === 1 ? undefined : 1)
})

test('a wiped disk is empty', () => {
  const disk = new SimDisk()
  disk.storage((then) => then()).put('name', 'old')
  disk.wipe()
  expect(disk.isEmpty).toBe(true)
})
