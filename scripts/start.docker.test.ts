/** Follows docs/tutorials/first-run.md, with containers. */
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { root } from './setup.mjs'
import { makeClone } from './suite/clone.ts'

const page = readFileSync(join(root, 'docs/tutorials/first-run.md'), 'utf8')
const [start, ...tests] = [...page.matchAll(/^```\n(np[mx] .*)\n```$/gm)].map(([, line]) => line!)

const clone = makeClone('bin', 'dist')
mkdirSync(join(clone, 'node_modules/.bin'), { recursive: true })
symlinkSync(join(root, 'bin/schism.mjs'), join(clone, 'node_modules/.bin/schism'))

const run = (line: string) =>
  execa(line, { shell: true, cwd: clone, all: true, reject: false, env: { NO_COLOR: '1' } })

test('npm start loses writes of Redis in containers, and leaves a report', async () => {
  const { exitCode, all } = await run(start!)
  expect(exitCode, all).toBe(0)
  // The faults are random, and may spare the primary. The command then says so, and goes on to a simulation.
  expect(all).toMatch(/^VIOLATION {2}redis-sentinel lost |did not show lost writes this time/m)
  expect(existsSync(join(clone, 'results/runs/latest/report.html'))).toBe(true)
})

test('the other commands of the tutorial are valid', async () => {
  expect(tests).toHaveLength(2)
  for (const line of tests) {
    const { stdout, all } = await run(`${line} --seed 1`)
    expect(stdout, all).toMatch(/^VALID /)
  }
})
