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

test('a thread beyond its memory fails its task, also with one huge allocation, and garbage does not count', async () => {
  const file = join(folder, 'hungry.mjs')
  writeFileSync(
    file,
    `export default (keeps) => {
      let list
      for (let round = 0; round < 100; round++) list = new Array(1e6).fill(round)
      if (keeps) for (list = new Array(2e7).fill(1); list[0]; );
      return list.length
    }`,
  )
  const pool = workerPool(pathToFileURL(file), { threads: 1, memoryBytes: 2 ** 26 })
  onTestFinished(() => pool.destroy())
  await expect(pool.run(true)).rejects.toMatchObject({ code: 'ERR_WORKER_OUT_OF_MEMORY' })
  expect(await pool.run(false)).toBe(1e6)
})
