/**
 * The supervisor's faults from the command line, on a program that keeps its data in a log.
 * @module-tag slow
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { commandIn } from '../../testing/command.ts'

const cwd = mkdtempSync(join(tmpdir(), 'schism-faults-'))
afterAll(() => rmSync(cwd, { recursive: true }))
const program = `python3 '${join(import.meta.dirname, 'testing/durable-kv.py')}'`

const run = async (mode: 'correct' | 'broken', words: string) => {
  const { exitCode, stdout, stderr } = await commandIn({ cwd })(
    ...['test', '--program', `${program} ${mode}`],
    ...`-w lin-kv --nodes 1 --rate 20 --seed 1 --quiet ${words}`.split(' '),
  )
  return `${exitCode} ${stdout}${stderr}`.replaceAll(/\s+/g, ' ')
}

test('a program that syncs before it answers survives every fault, even if it exits after a disk error', async () => {
  const faults = [
    ...['lose-unsynced', 'disk-full', 'disk-slow', 'disk-stall', 'disk-error'],
    ...['crash-at-call', 'hold-thread', 'clock-jump', 'clock-drift', 'clock-strobe'],
  ]
  const output = await run(
    'correct',
    `--time-limit 25 --fault-interval 1 --faults ${faults.join(',')}`,
  )
  expect(output).toMatch(/^0 VALID .* (\d+) of \1 faults installed/)
  for (const fault of faults) expect(/installed \((.*?)\)/.exec(output)![1]).toContain(fault)
  expect(output).toContain('This is no crash')
})

test('a crash at an fsync exposes a program that answers before it syncs', async () => {
  const plan = { targets: 'all', call: 'fsync', nth: 2, losesUnsynced: true }
  const episodes = [1, 2, 3, 4, 5].map((at) => ({ at, for: 0.6, fault: 'crash-at-call', plan }))
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  expect(await run('broken', '--time-limit 7 --plan plan.json')).toMatch(/^1 VIOLATION/)
})

test.each(['disk-full', 'clock-jump', 'hold-thread'])(
  'a program in real time refuses %s in one line',
  async (fault) => {
    expect(await run('correct', `--cluster programs --faults ${fault}`)).toBe(
      `253 schism: fault ${fault} is not available for a program in real time; it needs --cluster lockstep`,
    )
  },
)
