/**
 * Faults, checkers and templates from a user's files. The test of docs/guides/extending.md covers those in a system's
 * file.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { split } from 'shlex'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { History } from '../../checkers/core/history/history.ts'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { needsPermission } from '../executor/queue/permission.ts'
import { commandIn } from '../testing/command.ts'
import { defineChecker } from './define-checker.ts'

const cwd = createTestFolder()
const schism = (line: string) => commandIn({ cwd })(...split(line))
const write = writerIn(cwd)
const readLatest = (name: string) => JSON.parse(readFileSync(join(cwd, 'results/runs/latest', name), 'utf8'))

write(
  'nap.ts',
  `import { defineNodeFault, defineTemplate } from 'schism'
  const isIn = (wanted: string) => async ({ processes }, { targets }) =>
    ({ held: (await processes.state(targets[0])).state === wanted, summary: wanted })
  export default defineNodeFault({
    summary: 'pauses', needs: ['freezer'], evidence: 'paused',
    inject: ({ processes }, nodes) => processes.pause(nodes),
    observe: isIn('paused'),
    heal: ({ processes, nodes }) => processes.resume(nodes.map(({ name }) => name)),
    healed: isIn('running'),
  })
  export const oneNap = defineTemplate({
    summary: 'one nap', source: 'ours', needs: {}, parameters: {},
    schedule: () => ({ episodes: [{ at: 0.2, for: 0.2, fault: 'nap', plan: { targets: 'one' } }] }),
  })`,
)
write(
  'rules.ts',
  `import { defineChecker } from 'schism'
  const check = () => ({ valid: false, anomalies: [{ type: 'forbidden', summary: 'no', ops: [] }] })
  export const noRegisters = defineChecker({ summary: 'never', dataType: 'register', check })
  export const noSets = defineChecker({ summary: 'never', dataType: 'set', check })`,
)

describe('a built-in system with plug-ins from files', () => {
  const RUN = 'test raft --backend sim --workload register --time-limit 1 --rate 20 --seed 1'

  test("uses the template and fault from the files, and their checkers for the workload's data type", async () => {
    const { exitCode, stdout } = await schism(`${RUN} --template ./nap.ts --plug-in ./rules.ts`)
    expect(exitCode, stdout).toBe(1)
    const run = readLatest('run.json')
    expect(run).toMatchObject({ faults: ['nap'], checkers: ['no-registers'] })
    expect(run.command).toContain('--plug-in ./rules.ts --plug-in ./nap.ts')
    expect(readLatest('verdict.json').anomalies).toMatchObject([{ checker: 'no-registers' }])
    expect(needsPermission(run)).toBe(true)
  })

  test('refuses to recheck a run without the custom checker that the run used', async () => {
    // In another process, because this one has loaded the file.
    const bin = join(import.meta.dirname, '../../bin/schism.mjs')
    const without = await execa('node', [bin, 'check', 'results/runs/latest'], {
      cwd,
      reject: false,
    })
    expect(without.exitCode).toBe(254)
    expect(without.stderr).toContain('your own checker no-registers; add --plug-in FILE')
    expect((await schism('check results/runs/latest --plug-in ./rules.ts')).exitCode).toBe(1)
  })

  test('can be checked by the checkers of a file alone', async () => {
    const { stdout } = await schism('check results/runs/latest --model ./rules.ts --json')
    expect(Object.keys(JSON.parse(stdout).results[0].checkers)).toContain('no-sets')
  })

  test('refuses to replay a run without the custom checker that the run used', async () => {
    const { exitCode, stderr } = await schism('replay results/runs/latest --plug-in ./nap.ts')
    expect(exitCode).toBe(254)
    expect(stderr).toContain('no-registers, which none of its files exports now')
  })

  test('accepts the same files in schism.config.ts', async () => {
    const entry = { system: 'raft', workload: 'set', backend: 'sim', timeLimit: 3, rate: 10 }
    const own = { faults: './nap.ts', plugIns: './rules.ts', expect: 'violation:forbidden' }
    write('schism.config.ts', `export default ${JSON.stringify({ runs: [{ ...entry, ...own }] })}`)
    const { exitCode, stderr } = await schism('ci --jobs 1')
    expect(exitCode, stderr).toBe(0)
    expect(stderr).toContain('raft set nap sim')
  })

  test('rejects a --faults file that exports no fault', async () => {
    const { exitCode, stderr } = await schism(`${RUN} --faults ./rules.ts`)
    expect([exitCode, stderr]).toEqual([254, expect.stringContaining('exports no fault')])
  })
})

test.each<[string, () => unknown]>([
  ['throws', () => JSON.parse('')],
  ['returns true', () => true],
  ['is asynchronous', async () => ({ valid: true })],
  ['has no anomaly for its violation', () => ({ valid: false, anomalies: [] })],
])('the verdict of a checker that %s is unknown', (_, check) => {
  const checker = defineChecker({ summary: 'broken', check: check as never })
  expect(checker.check(History.from([]), unlimited).valid).toBe('unknown')
})
