/** The strategies of a hunt, on a small store that syncs its log. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { commandIn } from '../../testing/command.ts'
import { locatePython } from '../../testing/toolchains.ts'

const STORE = join(import.meta.dirname, '../../backends/virtual-time/testing/durable-kv.py')
/**
 * A hunt only continues on the same build, which includes the program's project and the installed runtimes. Other tests
 * write caches into the checkout, and each login shell changes pyenv's shims. So neither may belong to this build.
 */
const project = createTestFolder({ 'store/kv.py': readFileSync(STORE) })
const schism = commandIn({ cwd: project, env: { PATH: '/usr/bin:/bin', PYENV_ROOT: '' } })

const toHunt = (more: string): readonly string[] => {
  const words = `-w lin-kv --nodes 1 -o threads-per-key=5 -o values=unique --time-limit 1 --jobs 1 ${more}`
  return ['hunt', '--program', `${locatePython()} -S '${join(project, 'store/kv.py')}'`, ...words.split(' ')]
}
const hunt = (more: string) => schism(...toHunt(more))

test('with --runs, a hunt searches systematically from a snapshot, and more runs only extend it', async () => {
  const [short, long] = await Promise.all(
    [4, 7].map(async (runs) => JSON.parse((await hunt(`--runs ${runs} --seed 1 --json`)).stdout)),
  )
  expect(long.trials.slice(0, 4)).toEqual(short.trials)
  const branches = long.trials.filter(({ strategy }: { strategy: string }) => strategy === 'systematic')
  expect(branches).toMatchObject(Array(6).fill({ cost: { boots: 0, restores: 1 } }))
  // Without a seed, the second hunt continues the first.
  const first = await hunt('--runs 4')
  const second = await hunt('--runs 3 --json')
  const { coverage } = JSON.parse(second.stdout)
  expect(coverage, first.stdout + first.stderr + second.stderr).toMatchObject({
    earlierRuns: 4,
    systematic: long.coverage.systematic,
  })
})

test('the summary says why a strategy had no run', async () => {
  const { stdout } = await hunt('--runs 1 --faults pause:n0')
  expect(stdout).toMatch(/^ {2}random: 1 run in .*\n.*systematic.*: no run; you have said when or where/m)
})

test('a hunt that has only had a sample is not valid, even without faults', async () => {
  const { exitCode, stdout } = await hunt('--runs 1 --faults none')
  expect([exitCode, stdout]).toEqual([2, expect.stringContaining('ended before its first full run')])
})

/** Node never frees a combined signal that has a listener, nor the run that the listener refers to. */
const COUNT_LISTENERS = `
const [any, signals] = [AbortSignal.any, []]
AbortSignal.any = (sources) => signals[signals.push(any(sources)) - 1]
process.on('exit', () => {
  const kept = signals.filter((signal) => require('node:events').getEventListeners(signal, 'abort').length > 0)
  console.log(kept.length, 'of', signals.length, 'signals are kept')
})`

test('no listener keeps a run in memory', async () => {
  const options = { cwd: createTestFolder({ 'count.cjs': COUNT_LISTENERS }), env: { SCHISM_ISOLATION: 'off' } }
  const node = ['--require', './count.cjs', join(import.meta.dirname, '../../../bin/schism.mjs')]
  const { stdout, stderr } = await execa('node', [...node, ...toHunt('--runs 4')], { ...options, reject: false })
  expect(stdout, stderr).toMatch(/^0 of \d\d+ signals are kept/m)
})
