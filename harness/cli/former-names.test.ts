/**
 * Former names, such as `--cluster` for `--backend`, and the common names of faults. Scripts and stored files may use
 * them.
 */

import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readRun } from '../../results/read-run.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { readConfig } from '../commands/ci/config.ts'
import { parseTestOptions } from '../library/run/parse-options.ts'
import { commandIn } from '../testing/command.ts'

const root = join(import.meta.dirname, '../..')
const store = createTestFolder()
const schism = commandIn({ cwd: store })

test('--cluster selects the backend, and a run.json with "cluster" is still read', async () => {
  const words = ['test', 'raft', '--cluster=sim', '--time-limit', '1', '--seed', '1']
  await schism(...words, '--store', store)
  const folder = join(store, 'latest')
  expect(readRun(folder).backend).toBe('sim')
  const file = join(folder, 'run.json')
  const text = readFileSync(file, 'utf8')
  writeFileSync(
    file,
    text
      .replace(/"version": \d+/, '"version": 1')
      .replace('"backend"', '"cluster"')
      .replace('--backend', '--cluster'),
  )
  expect(readRun(folder)).toMatchObject({
    backend: 'sim',
    command: expect.stringContaining('--cluster sim'),
  })
})

test('a configuration and the options of runTest accept "cluster"', () => {
  const config = { cluster: 'docker', runs: [{ system: 'raft', cluster: 'sim' }] }
  expect(readConfig('config', config)).toMatchObject({
    backend: 'docker',
    runs: [{ backend: ['sim'] }],
  })
  expect(parseTestOptions({ system: 'raft', cluster: 'sim' }).parameters.backend).toBe('sim')
})

const SIMULATED = ['raft', '--backend', 'sim', '--time-limit', '2', '--seed', '1', '--store', store]

test.each(['--promise', '--consistency'])('test and check both take %s', async (option) => {
  await schism('test', ...SIMULATED, option, 'sequential')
  expect(readRun(join(store, 'latest')).claim.model).toBe('sequential')
  const { stdout } = await schism('check', join(store, 'latest'), `${option}=sequential`, '--json')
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

test('the former commands, --bug and the backend lockstep still work', async () => {
  const hunt = 'campaign raft --bug RA4 -w register -f partition --nodes 3 --time-limit 3 --runs 4'
  const words = [...hunt.split(' '), '--shrink-runs=0', '--jobs=1', '--store', store, '--json']
  const { campaign } = JSON.parse((await schism(...words)).stdout)
  expect(campaign).toMatchObject({ findings: { 0: { id: 'F1' } } })
  expect((await schism('runs', '--store', store)).stdout).toMatch(/\d runs? in/)
  expect((await schism('diff', 'latest', 'latest', '--store', store)).exitCode).toBe(0)
  const refusal = await schism('test', 'raft', '--cluster', 'lockstep')
  expect(refusal.stderr).toContain('--backend virtual-time')
  expect(readConfig('config', { runs: [{ system: 'etcd', backend: ['lockstep'] }] })).toMatchObject({
    runs: [{ backend: ['virtual-time'] }],
  })
})

test('a finding with the former name of a fault is replayed and minimized', async () => {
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
})
