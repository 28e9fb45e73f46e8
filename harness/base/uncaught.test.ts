/** Uncaught errors during a run. These tests need real processes, because vitest installs its own handlers. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { Loopback } from '../testing/loopback.ts'
import { startSchism } from '../testing/queue.ts'
import { findPlugInFile } from './catalog.ts'
import { toRunningFile } from './packed.ts'
import { classifyUncaught } from './uncaught.ts'

const cwd = createTestFolder()
const loopback = new Loopback()
afterAll(() => loopback.stop())

test('if a driver keeps throwing during a fault, the fault is still healed and the verdict written', async () => {
  const port = await loopback.listen(createServer((_, response) => response.end('null')))
  writeFileSync(
    join(cwd, 'driver.cjs'),
    `let hasSeen = false
    setInterval(() => {
      hasSeen ||= require('node:fs').existsSync('broken')
      if (hasSeen) throw new Error('garbage')
    }, 20)`,
  )
  const episodes = [{ at: 0, for: 3000, fault: 'cut', plan: { targets: 'all' } }]
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  const { exitCode, stdout, stderr } = await startSchism(
    [
      ...`test --hosts 127.0.0.1:${port} --client http -w read-write --rate 0.1`.split(' '),
      ...'--time-limit 1h --plan plan.json --seed 1'.split(' '),
      '--fault-command=cut=touch broken',
      '--evidence-command=cut=ls broken',
      '--heal-command=cut=mv broken healed',
    ],
    { cwd, env: { NODE_OPTIONS: '--require ./driver.cjs' } },
  ).child
  expect(exitCode, `${stdout}\n${stderr}`).toBe(253)
  expect(existsSync(join(cwd, 'healed'))).toBe(true)
  const verdict = JSON.parse(readFileSync(join(cwd, 'results/runs/latest/verdict.json'), 'utf8'))
  expect(verdict.reasons[0].message).toMatch(/^uncaught error in .*driver.cjs:4: garbage$/)
})

test('an unhandled rejection in a process of a hunt fails its run', async () => {
  const store = JSON.stringify(join(import.meta.dirname, '../testing/simulated-store.mjs'))
  writeFileSync(
    join(cwd, 'store.mjs'),
    `import store from ${store}
    export default { ...store, ready: async () => void Promise.reject(new Error('forgotten')) }`,
  )
  const { exitCode, stdout, stderr } = await startSchism(
    'hunt ./store.mjs --backend sim --runs 1 --jobs 1 --time-limit 1 --seed 1'.split(' '),
    { cwd },
  ).child
  expect([exitCode, `${stdout}${stderr}`]).toEqual([253, expect.stringContaining('forgotten')])
})

test.each([
  ['own code', `at run (${toRunningFile(findPlugInFile('faults', 'kill')!)}:1:2)`, 'bug'],
  ['a package', `at parse (${import.meta.dirname}/../../node_modules/pg/a.js:1:2)`, 'infrastructure'],
  ["a user's file", 'at file:///project/system.mjs:1:2', 'infrastructure'],
  ['an unknown place', '', 'bug'],
])('an error from %s is classified by its innermost frame outside Node', (_, frame, code) => {
  const stack = `Error: x\n    at boundsError (node:internal/buffer:88:9)\n    ${frame}`
  expect(classifyUncaught(Object.assign(new Error('x'), { stack })).code).toBe(code)
})
