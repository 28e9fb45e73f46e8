/**
 * What users have stored opens, whole, in every later release. `corpus/stored-formats/N/` has one small file of each
 * format as version N wrote it. Never edit or delete those files.
 */
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { readJson } from './archive/read-json.ts'
import { readRunRow } from './archive/row.ts'
import { readVerdict } from './archive/stored.ts'
import { readCiRecord } from './ci/record.ts'
import { readExpectedAssertions } from './contracts/assertions.ts'
import { containersRecord, findingPlan, huntRecord } from './contracts/finding.ts'
import { huntOrder } from './contracts/hunt-memory.ts'
import { listHuntIds, readHuntPage } from './contracts/hunt-page.ts'
import { withMigration } from './contracts/migrations.ts'
import { executedSchedule, schedule } from './contracts/schedule.ts'
import { type Format, storedVersions } from './contracts/versions.ts'
import { readHistory } from './formats/read.ts'
import { readBranches, readRun } from './read-run.ts'
import { createTestFolder, writerIn } from './testing/folders.ts'

const root = join(import.meta.dirname, '../corpus/stored-formats/1')
const [page] = listHuntIds(join(root, 'store'))
const [order] = readdirSync(join(root, 'store/hunts'))
const readRaw = (path: string) => JSON.parse(readFileSync(join(root, path), 'utf8'))
const readFinding = (path: string) => readJson(join(root, path), findingPlan)

/** A file of each format, and how to read it from a copy of the folder. */
const formats: Record<Format, [string, (folder: string, path: string) => unknown]> = {
  run: ['run/run.json', (folder) => readRun(join(folder, 'run'))],
  verdict: ['run/verdict.json', (folder) => readVerdict(join(folder, 'run'))],
  executed: ['run/executed.json', (_, path) => readJson(path, withMigration('executed', executedSchedule))],
  branches: ['branches.json', readBranches],
  finding: ['run/plan.json', (_, path) => readJson(path, findingPlan)],
  huntRecord: ['run/hunt.json', (_, path) => readJson(path, withMigration('huntRecord', huntRecord))],
  containers: ['run/containers.json', (_, path) => readJson(path, withMigration('containers', containersRecord))],
  plan: ['schedule.json', (_, path) => readJson(path, withMigration('plan', schedule))],
  ci: ['ci.json', (_, path) => readCiRecord(path)],
  huntPage: [`store/pages/${page}.json`, (folder) => readHuntPage(join(folder, 'store'), page!)],
  huntOrder: [`store/hunts/${order}`, (_, path) => readJson(path, withMigration('huntOrder', huntOrder))],
}

describe.each(Object.entries(formats))('the format %s', (format, [path, read]) => {
  test('opens in version 1, with every field', () => {
    const { version: _, command: __, ...fields } = readRaw(path)
    expect(read(root, join(root, path))).toMatchObject(fields)
  })

  test('is refused in a later version, whatever its fields are', () => {
    const folder = createTestFolder()
    cpSync(root, folder, { recursive: true })
    const newer = writerIn(folder)(path, JSON.stringify({ version: storedVersions[format as Format] + 1, more: 1 }))
    expect(() => read(folder, newer)).toThrow('written by a newer schism')
  })
})

test('the files of a run that have no version of their own open', () => {
  const { history, notes } = readHistory(join(root, 'run/history.jsonl'))
  expect([history.length, notes]).toEqual([readRaw('run/verdict.json').events, []])
  expect(readExpectedAssertions(join(root, 'run/logs'))).toEqual(readRaw('run/logs/assertions.json'))
})

test.each([
  ['cluster', { backend: 'sim' }],
  ['lockstep', { backend: 'virtual-time' }],
  ['vm', { backend: 'docker' }],
  ['machine', { backend: 'docker' }],
  ['no-backend', {}],
  ['no-assertions', { assertions: 'off' }],
  ['exact-on', {}],
  ['fault-name', {}],
])('a finding of the earlier shape %s opens', (name, fields) => {
  const { seed, violates, schedule } = readRaw(`earlier/${name}.json`)
  expect(readFinding(`earlier/${name}.json`)).toMatchObject({ seed, violates, schedule, ...fields })
})

test('a run and a record of CI in their earlier shapes open', () => {
  const folder = join(root, 'earlier/run')
  expect(readRun(folder)).toMatchObject({
    backend: 'docker',
    assertions: 'off',
    command: expect.stringMatching(/replay/),
  })
  expect(readVerdict(folder).anomalies).toEqual(readRaw('earlier/run/verdict.json').anomalies)
  expect(readRunRow(folder).outcome).toBe('violation')
  expect(readCiRecord(join(root, 'earlier/ci.json')).cases).toMatchObject([{ backend: 'sim', reasons: [] }])
})

test.each([
  ['crash', { exitCode: 1, message: 'Error: Connection terminated unexpectedly' }],
  ['assertion', { message: 'a committed entry is never removed' }],
])('the cause of a finding of version 1 comes from its sentence: %s', (name, cause) => {
  expect(readFinding(`findings/${name}.json`).violates.cause).toEqual(cause)
})

test.each([
  ['crash', 'n0 ended with SIGSEGV in replay_log (libstore.so) at 0.190 s', { signal: 'SIGSEGV', place: 'replay_log' }],
  ['crash', 'n0 ended with exit code 139 after SIGSEGV in store+0x11af at 1.200 s', { exitCode: 139 }],
  ['stale-read', 'key 0: process 1 read 5 at 2 s, although process 3 did compare-and-set 5 to 6', { actions: ['cas'] }],
  [
    'wrong-effect',
    'with the fault, pay gets 200. Undisturbed, pay gets 200. Compared with that, bills has 2 items instead of 1, with 5',
    { fields: [{ path: 'bills', amount: 'too-much' }] },
  ],
  [
    'partial-effect',
    'with the fault, pay gets 500. Compared with no such call, bills[3].state is "paid" instead of "new"',
    { fields: [{ path: 'bills[].state' }] },
  ],
])('version 1 describes a %s as "%s"', (anomaly, summary, cause) => {
  const finding = readRaw('run/plan.json')
  const { violates } = findingPlan.parse({ ...finding, violates: { ...finding.violates, anomaly, summary } })
  expect(violates.cause).toEqual(cause)
})

test.each([
  [100, [true, undefined]],
  [250_000, [true, true]],
])('the counts of rules that version 1 stored for %d events are lower bounds', (events, marks) => {
  const stored = readRaw('run/verdict.json')
  const rules = [17_312, 0].map((tested) => ({ ...stored.rules[0], tested }))
  const folder = createTestFolder()
  writerIn(folder)('verdict.json', JSON.stringify({ ...stored, events, rules }))
  expect(readVerdict(folder).rules!.map(({ isLowerBound }) => isLowerBound)).toEqual(marks)
})

test('a run and a finding of version 2 open, with every field', () => {
  const [run, finding] = ['run', 'plan'].map((name) => readRaw(`../2/run/${name}.json`))
  expect(readRun(join(root, '../2/run'))).toMatchObject({
    ...run,
    version: storedVersions.run,
    command: expect.any(String),
  })
  expect(readFinding('../2/run/plan.json')).toMatchObject({ ...finding, version: storedVersions.finding })
})

test('a verdict, a record of CI and the page of a hunt of version 2 open, with every field', () => {
  const second = join(root, '../2')
  const [id] = listHuntIds(join(second, 'store'))
  const expected = (path: string) => ({ ...readRaw(`../2/${path}`), version: expect.any(Number) })
  expect(readVerdict(join(second, 'run'))).toMatchObject(expected('run/verdict.json'))
  expect(readCiRecord(join(second, 'ci.json'))).toMatchObject(expected('ci.json'))
  expect(readHuntPage(join(second, 'store'), id!)).toMatchObject(expected(`store/pages/${id}.json`))
})
