/** The scripts that measure real systems for the docs. */
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { root } from '../setup.mjs'
import { makeClone } from '../suite/clone.ts'

const clone = makeClone('bin', 'dist')
const run = (line: string) => execa('node', line.split(' '), { cwd: clone })

test('known-answers.mjs counts the runs with the expected result', async () => {
  const { stdout } = await run('scripts/measure/known-answers.mjs --seeds 1 --time-limit 5 postgres-bank')
  expect(stdout).toContain('| postgres-bank | violation | 1 of 1 |')
})

test('measure-known-bugs.mjs records a bug with its control', async () => {
  const name = 'redis-entries-read-unknown'
  const file = `corpus/known-bugs/${name}.json`
  cpSync(join(root, file), join(clone, file))
  await run(`scripts/measure/measure-known-bugs.mjs --runs 2 --backend virtual-time ${name}`)
  expect(JSON.parse(readFileSync(join(clone, file), 'utf8'))).toMatchObject({
    virtualTime: { recorded: { affected: { violations: 2 }, control: { runs: 2, violations: 0 } } },
  })
})
