/** The supervisor's faults from the command line, on a program that keeps its data in a log. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { commandIn } from '../../testing/command.ts'
import { locatePython } from '../../testing/toolchains.ts'

const cwd = mkdtempSync(join(tmpdir(), 'schism-faults-'))
afterAll(() => rmSync(cwd, { recursive: true }))
const program = `${locatePython()} -S '${join(import.meta.dirname, 'testing/durable-kv.py')}'`

const run = async (mode: 'correct' | 'broken', words: string) => {
  const { exitCode, stdout, stderr } = await commandIn({ cwd })(
    ...['test', '--program', `${program} ${mode}`],
    ...`-w lin-kv --nodes 1 --rate 20 --seed 2 --quiet ${words}`.split(' '),
  )
  return `${exitCode} ${stdout}${stderr}`.replaceAll(/\s+/g, ' ')
}

test('a program that syncs before it answers survives every fault, even if it exits after a disk error', async () => {
  const faults = [
    ...['lose-unsynced', 'disk-full', 'disk-slow', 'disk-stall', 'disk-error'],
    ...['syscall:crash', 'syscall:hold', 'clock-jump', 'clock-drift', 'clock-strobe'],
  ]
  const output = await run('correct', `--time-limit 25 --fault-interval 1 --faults ${faults.join(',')}`)
  expect(output).toMatch(/^0 VALID .* (\d+) of \1 faults installed/)
  for (const fault of faults) expect(/installed \((.*?)\)/.exec(output)![1]).toContain(fault)
  expect(output).toContain('a node stopped after a fault of its disk')
})

test('a crash at an fsync exposes a program that answers before it syncs', async () => {
  const plan = { targets: 'all', call: 'fsync', nth: 2, losesUnsynced: true }
  const episodes = [1, 2, 3, 4, 5].map((at) => ({ at, for: 0.6, fault: 'syscall:crash', plan }))
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  expect(await run('broken', '--time-limit 7 --plan plan.json')).toMatch(/^1 VIOLATION/)
})

test('a run in which a crash at a system call never fired is unknown', async () => {
  const plan = { targets: 'all', call: 'fsync', nth: 1000 }
  const episodes = [{ at: 1, for: 0.6, fault: 'syscall:crash', plan }]
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  expect(await run('correct', '--time-limit 7 --plan plan.json --json')).toMatch(/^2 .*"fault-without-effect"/)
})

test.each(['disk-full', 'disk-slow'])('%s does not count if the program makes no call meanwhile', async (fault) => {
  const plan = { targets: 'all', ...(fault === 'disk-slow' && { bytesPerSecond: 65_536 }) }
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes: [{ at: 1, for: 0.001, fault, plan }] }))
  expect(await run('correct', '--time-limit 2 --plan plan.json --json')).toMatch(/^2 .*"fault-unnoticed"/)
})

const aimPowerFailures = (aim: object): void => {
  const episode = { for: 0.9, aim, lasts: 0.2, fault: 'lose-unsynced', plan: { targets: '$node' } }
  const episodes = [1, 2, 3, 4, 5].map((at) => ({ at, ...episode }))
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
}

test('a fault that is aimed at the message of a program follows it within a millisecond', async () => {
  aimPowerFailures({ on: 'send', type: 'write_ok' })
  expect(await run('correct', '--time-limit 7 --plan plan.json')).toMatch(/^0 VALID/)
  const lines = readFileSync(join(cwd, 'results/runs/latest/history.jsonl'), 'utf8').trimEnd().split('\n')
  const events = lines.map((line) => JSON.parse(line))
  // Calls come in bursts, so a write may wait for others. Its answer leaves the node at the moment that counts.
  const written = events.filter(({ f, type }) => f === 'write' && type !== 'invoke')
  const injected = events.filter(({ value }) => value?.phase === 'inject')
  expect(injected).toHaveLength(5)
  for (const { time } of injected)
    expect(Math.min(...written.map((one) => Math.abs(one.time - time)))).toBeLessThan(1e6)
})

test('a trigger on unsynced writes is refused for a program', async () => {
  aimPowerFailures({ on: 'send', unsynced: true })
  expect(await run('correct', '--time-limit 7 --plan plan.json')).toContain('cannot trigger a fault on unsynced writes')
})

test.each(['disk-full', 'clock-jump', 'syscall:hold'])(
  'a program in real time refuses %s in one line',
  async (fault) => {
    expect(await run('correct', `--backend programs --faults ${fault}`)).toMatch(
      new RegExp(
        `^254 schism: --backend programs: cannot inject the fault ${fault} into \\S+; use --backend virtual-time$`,
      ),
    )
  },
)
