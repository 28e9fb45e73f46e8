/** Former names, such as `--cluster` for `--backend`, and the common names of faults. Scripts and stored files may use them. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { ciRecord } from '../../results/ci/record.ts'
import { makeCase, makeRecord } from '../../results/ci/testing/sample.ts'
import { findingPlan } from '../../results/finding.ts'
import { readRun } from '../../results/read-run.ts'
import { readConfig } from '../commands/ci/config.ts'
import { parseTestOptions } from '../library/run/parse-options.ts'
import { commandIn } from '../testing/command.ts'

const root = join(import.meta.dirname, '../..')
const store = mkdtempSync(join(tmpdir(), 'schism-former-'))
afterAll(() => rmSync(store, { recursive: true }))
const schism = commandIn({ cwd: store })

test('--cluster selects the backend, and a run.json with "cluster" is still read', async () => {
  const words = ['test', 'raft', '--cluster=sim', '--time-limit', '1', '--seed', '1']
  await schism(...words, '--store', store)
  const folder = join(store, 'latest')
  expect(readRun(folder).backend).toBe('sim')
  const file = join(folder, 'run.json')
  const text = readFileSync(file, 'utf8')
  writeFileSync(file, text.replace('"backend"', '"cluster"').replace('--backend', '--cluster'))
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

test('the record of a shard may say "cluster"', () => {
  const record = JSON.stringify(makeRecord([makeCase()])).replace('"backend"', '"cluster"')
  expect(record).toContain('"cluster"')
  expect(ciRecord.parse(JSON.parse(record)).cases[0]!.backend).toBe('sim')
})

test('a finding of the former virtual machine moves to containers', () => {
  const plan = JSON.parse(readFileSync(join(root, 'corpus/findings/raft/RA3/plan.json'), 'utf8'))
  for (const fields of [{ cluster: 'vm' }, { cluster: undefined, machine: { abilities: [] } }])
    expect(findingPlan.parse({ ...plan, ...fields }).backend).toBe('docker')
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
  await schism(
    'test',
    ...SIMULATED,
    '--faults=network-partition,clock-skew:n1',
    '--fault-interval=0.2',
  )
  expect(readFaults()).toEqual(['clock-jump', 'partition'])
  const episodes = [{ at: 0.1, for: 0.5, fault: 'clock-skew', plan: { targets: 'one', ms: 500 } }]
  writeFileSync(join(store, 'plan.json'), JSON.stringify({ episodes }))
  await schism('test', ...SIMULATED, '--plan', 'plan.json')
  expect(readFaults()).toEqual(['clock-jump'])
})
