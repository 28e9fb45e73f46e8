/** The other names that faults declare, and the former names that only stored files may have. */

import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readRun } from '../../results/read-run.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const root = join(import.meta.dirname, '../..')
const store = createTestFolder()
const schism = commandIn({ cwd: store })

const SIMULATED = ['raft', '--backend', 'sim', '--time-limit', '2', '--seed', '1', '--store', store]

test('test and check both take --promise', async () => {
  await schism('test', ...SIMULATED, '--promise', 'sequential')
  expect(readRun(join(store, 'latest')).claim.model).toBe('sequential')
  const { stdout } = await schism('check', join(store, 'latest'), '--promise=sequential', '--json')
  expect(Object.keys(JSON.parse(stdout).results[0].checkers)).toContain('sequential')
})

test('network-partition and clock-skew name faults in --faults, in short forms and in plans', async () => {
  const readFaults = () => readRun(join(store, 'latest')).faults.toSorted()
  await schism('test', ...SIMULATED, '--faults=network-partition,clock-skew:n1', '--fault-interval=0.2')
  expect(readFaults()).toEqual(['clock-jump', 'partition'])
  const episodes = [{ at: 0.1, for: 0.5, fault: 'clock-skew', plan: { targets: 'one', ms: 500 } }]
  writeFileSync(join(store, 'plan.json'), JSON.stringify({ episodes }))
  await schism('test', ...SIMULATED, '--plan', 'plan.json')
  expect(readFaults()).toEqual(['clock-jump'])
})

test('the command line does not know the former name of a fault', async () => {
  const { exitCode, stderr } = await schism('test', ...SIMULATED, '--faults', 'shrink')
  expect([exitCode, stderr]).toEqual([254, expect.stringContaining('unknown fault "shrink"')])
})

test('a finding and a run with the former name of a fault are replayed and minimized', async () => {
  const folder = join(store, 'RA8')
  cpSync(join(root, 'corpus/findings/raft/RA8'), folder, { recursive: true })
  for (const name of ['plan.json', 'run.json', 'history.jsonl']) {
    const text = readFileSync(join(folder, name), 'utf8')
    expect(text).toContain('"membership:shrink"')
    writeFileSync(join(folder, name), text.replaceAll('"membership:shrink"', '"shrink"'))
  }
  for (const words of [['replay'], ['shrink', '--shrink-runs=2', '--jobs=1'], ['check'], ['show']]) {
    const { exitCode, stderr } = await schism(...words, folder, '--store', store)
    expect(exitCode, `${words}: ${stderr}`).toBe(1)
  }
  rmSync(join(folder, 'plan.json'))
  expect((await schism('replay', folder, '--store', store)).exitCode).toBe(1)
})
