import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { workerPool } from './worker-pool.ts'

const folder = createTestFolder()

test('a thread that cannot start fails the waiting tasks', async () => {
  const file = join(folder, 'broken.mjs')
  writeFileSync(file, 'process.nextTick(() => { throw new Error("no start") }); await new Promise(() => {})')
  const pool = workerPool(pathToFileURL(file), { threads: 1 })
  onTestFinished(() => pool.destroy())
  const { signal } = new AbortController()
  const results = await Promise.allSettled([1, 2, 3].map((task) => pool.run(task, { signal })))
  expect(results).toMatchObject(Array(3).fill({ reason: { message: 'no start' } }))
})
