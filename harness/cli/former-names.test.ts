/** `--backend` was once called `--cluster`. Scripts, configurations and stored files with that name must keep working. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'
import { ciRecord } from '../../results/ci/record.ts'
import { makeCase, makeRecord } from '../../results/ci/testing/sample.ts'
import { findingPlan } from '../../results/finding.ts'
import { readRun } from '../../results/read-run.ts'
import { readConfig } from '../commands/ci/config.ts'
import { parseTestOptions } from '../library/run/parse-options.ts'

const root = join(import.meta.dirname, '../..')
const store = mkdtempSync(join(tmpdir(), 'schism-former-'))
afterAll(() => rmSync(store, { recursive: true }))

test('--cluster selects the backend, and a run.json with "cluster" is still read', async () => {
  const words = ['test', 'raft', '--cluster=sim', '--time-limit', '1', '--seed', '1']
  await execa('node', [join(root, 'bin/schism.mjs'), ...words, '--store', store], { reject: false })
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
