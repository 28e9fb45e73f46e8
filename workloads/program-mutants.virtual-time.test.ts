/** The mutants of the rules about processes and messages, as real programs. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { commandIn } from '../harness/testing/command.ts'
import type { VerdictRecord } from '../results/contracts/run.ts'
import { programMutants } from './testing/mutants/programs.ts'

const cwd = mkdtempSync(join(tmpdir(), 'schism-mutants-'))
afterAll(() => rmSync(cwd, { recursive: true }))
const schism = commandIn({ cwd })
const node = join(import.meta.dirname, '../harness/testing/lin-kv-node.mjs')

/**
 * In real time, a busy host may explain a missed goal. The verdict is then unknown, so goals run only on virtual time.
 */
const cases = programMutants.flatMap(([rule, mode, goal]) =>
  (goal === undefined ? ['virtual-time', 'programs'] : ['virtual-time']).map((backend) => ({
    rule,
    mode,
    goal,
    backend,
  })),
)

test.each(cases)('a program breaks the rule $rule with --backend $backend', async ({ rule, mode, goal, backend }) => {
  const options = `-w lin-kv --nodes 1 --seed 1 --time-limit 2 --json --backend ${backend} ${goal ?? ''}`
  const { stdout } = await schism('test', '--program', `node ${node} ${mode}`, ...options.trim().split(' '))
  const [{ rules }] = (JSON.parse(stdout) as { results: [VerdictRecord] }).results
  expect(rules!.flatMap(({ name, status }) => (status === 'broken' ? [name] : []))).toEqual([rule])
})
