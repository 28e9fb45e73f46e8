/** Follows docs/tutorials/first-run.md, with containers and in a terminal. */
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runInTerminal } from '../harness/testing/terminal.ts'
import { root } from './setup.mjs'
import { makeClone } from './suite/clone.ts'

const page = readFileSync(join(root, 'docs/tutorials/first-run.md'), 'utf8')
const [start, ...tests] = [...page.matchAll(/^```\n(np[mx] .*)\n```$/gm)].map(([, line]) => line!)

const clone = makeClone('bin', 'dist')
mkdirSync(join(clone, 'node_modules/.bin'), { recursive: true })
symlinkSync(join(root, 'bin/schism.mjs'), join(clone, 'node_modules/.bin/schism'))

const README = readFileSync(join(root, 'README.md'), 'utf8')

test('npm start tests Redis in containers to the end, and leaves a report', async () => {
  const { exitCode, text } = await runInTerminal(start!, clone)
  expect(exitCode, text).toBe(0)
  // The faults are random, and may spare the primary. The command then says so, and goes on to a simulation.
  // `lost-writes.docker.test.ts` proves the loss with a plan.
  expect(text).toMatch(/^VIOLATION {2}redis-sentinel lost |did not show lost writes this time/m)
  expect(existsSync(join(clone, 'results/runs/latest/report.html'))).toBe(true)
})

test('the other commands of the tutorial, and the classic run of the README, are valid', async () => {
  expect(tests).toHaveLength(2)
  for (const line of [...tests, /^npx schism test etcd .*/m.exec(README)![0]])
    expect((await runInTerminal(`${line} --seed 1`, clone)).text).toMatch(/^VALID /m)
})
