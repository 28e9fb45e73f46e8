/** Tests `schism check` on the report folders that etcd's robustness tests write. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Limits, unlimited } from '../../checkers/core/checker.ts'
import etcdReport from '../../checkers/data-types/etcd-report/index.ts'
import { type EtcdRecords, type Json, recordEtcd } from '../../checkers/testing/etcd.ts'
import { readTestSeed } from '../../checkers/testing/runs.ts'
import { listAnomalyTypes } from '../../checkers/testing/verdicts.ts'
import { readHistoryFolder } from '../../results/formats/read.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const root = createTestFolder()
const schism = commandIn({ cwd: root })

/**
 * Writes a report folder in the format of etcd's Go code: a sequence of indented JSON objects, with lease IDs as
 * numbers.
 */
const write = ({ operations, watches }: EtcdRecords): string => {
  const folder = createTestFolder()
  const files = {
    'client-1/operations.json': operations.filter(({ ClientId }) => ClientId < 2),
    'client-2/operations.json': operations.filter(({ ClientId }) => ClientId >= 2),
    'client-3/watch.json': watches,
  }
  for (const [name, objects] of Object.entries(files)) {
    mkdirSync(join(folder, name, '..'))
    const text = objects.map((one) => `${JSON.stringify(one, null, 2)}\n`).join('')
    writeFileSync(join(folder, name), text.replaceAll(/"(\d{19})"/g, '$1'))
  }
  return folder
}

const check = (records: EtcdRecords, limits: Limits = unlimited) =>
  etcdReport.check(readHistoryFolder(write(records)).history, limits)

const changed = (change: (records: EtcdRecords) => unknown, seed = 1): EtcdRecords => {
  const records = recordEtcd(seed, 80)
  change(records)
  return records
}

/** Finds a watch response that reports an acknowledged put to an existing key. Returns the response and its index. */
const findUpdate = ({ operations, watches: [{ Responses }] }: EtcdRecords) => {
  const isAcknowledged = ({ Value }: Json): boolean =>
    operations.some(({ Input, Output }) => !Output.Error && JSON.stringify(Input).includes(`"${Value?.Value}"`))
  const at = Responses.findIndex(
    ({ Events }: Json) => Events?.length === 1 && Events[0].PrevValue && isAcknowledged(Events[0]),
  )
  return { Responses, at, event: Responses[at].Events[0] }
}

const findRead = ({ operations }: EtcdRecords, isPast: boolean): Json =>
  operations.findLast(({ Input, Output }) => Output.Range?.Count > 0 && Input.Range.Revision > 0 === isPast)

const dropEvent = (records: EtcdRecords): void => {
  const { Responses, at } = findUpdate(records)
  Responses.splice(at, 1)
}

test('the reports of a correct etcd are valid, with and without watches', () => {
  let undecided = 0
  for (let seed = readTestSeed(); seed < readTestSeed() + 25; seed++) {
    const records = recordEtcd(seed, 80)
    expect(check(records), `seed ${seed}`).toMatchObject({ valid: true })
    // Without watches, the search for an order exceeds this limit for 2 % of the reports, and a few would take minutes.
    let polls = 10
    const limits = { exceeded: () => (polls-- > 0 ? undefined : ('time' as const)) }
    const { valid } = check({ ...records, watches: [] }, limits)
    expect(valid, `seed ${seed}`).not.toBe(false)
    if (valid !== true) undecided++
  }
  expect(undecided).toBeLessThan(8)
})

const mistakes: readonly (readonly [string, string, (records: EtcdRecords) => unknown])[] = [
  ['a dropped event', 'missing', dropEvent],
  ['a wrong value', 'altered', (all) => Object.assign(findUpdate(all).event.Value, { Value: 'x' })],
  ['a wrong previous value', 'altered', (all) => findUpdate(all).event.PrevValue.ModRevision++],
  ['an update marked as new', 'altered', (all) => Object.assign(findUpdate(all).event, { IsCreate: true })],
  ['an event sent twice', 'duplicated', ({ watches: [{ Responses }] }) => Responses.unshift(Responses[0])],
  ['swapped events', 'out-of-order', ({ watches: [{ Responses }] }) => Responses.unshift(...Responses.splice(1, 1))],
  ['early progress', 'after-progress', ({ watches: [{ Responses }] }) => Responses.unshift(Responses.at(-1))],
  ['an event before the start', 'before-start', ({ watches }) => Object.assign(watches[0].Request, { Revision: 3 })],
  ['an event of another key', 'phantom', ({ watches }) => Object.assign(watches[0].Request, { Key: 'z' })],
  [
    'progress that no write explains',
    'inconsistent-revisions',
    ({ watches }) => Object.assign(watches[0].Responses.at(-1), { Revision: 999 }),
  ],
  ['a wrong read of the past', 'wrong-past-read', (all) => findRead(all, true).Output.Range.KVs[0].Version++],
  ['a wrong read', 'nonlinearizable', (all) => findRead(all, false).Output.Range.Count++],
  ['a stale read', 'nonlinearizable', (all) => Object.assign(findRead(all, false), { Output: { Revision: 1 } })],
]

test.each(mistakes)('%s is a violation', (_, type, change) => {
  const verdict = check(changed(change, 1))
  expect(verdict.valid).toBe(false)
  expect(listAnomalyTypes(verdict)).toEqual([type])
})

test('a check that hits its limit is unknown, unless it has already found the violation', () => {
  const { history } = readHistoryFolder(write(changed(dropEvent)))
  const verdicts = Array.from({ length: 6 }, (_, polls) => {
    let left = polls
    return etcdReport.check(history, { exceeded: () => (left-- > 0 ? undefined : 'time') }).valid
  })
  expect(verdicts.join()).toMatch(/^(unknown,)+(false,){2,}false$/)
})

test('the verdict is unknown if a request has a field from a newer etcd version', () => {
  const verdict = check(changed(({ operations }) => Object.assign(operations[0].Input.Range, { CountOnly: true })))
  expect(verdict).toMatchObject({ valid: 'unknown', reason: expect.stringContaining('CountOnly') })
})

test('the verdict is unknown if the store was not empty at the start', () => {
  const records = recordEtcd(1, 80)
  const verdict = check({ ...records, operations: records.operations.slice(40) })
  expect(verdict).toMatchObject({ valid: 'unknown', reason: expect.stringContaining('empty') })
})

test('a watch event may report a long value by its hash', () => {
  const Put = { Key: 'k', Value: { Value: 'abcdefghijklmnopqrstuvwxyz' } }
  const report = (Hash: number): EtcdRecords => ({
    operations: [
      {
        ClientId: 0,
        Input: { Type: 'txn', Txn: { OperationsOnSuccess: [{ Type: 'put-operation', Put }] } },
        Call: 1,
        Output: { Txn: { Results: [{}] }, Revision: 2 },
        Return: 2,
      },
    ],
    watches: [
      {
        Request: { Key: 'k' },
        Responses: [{ Events: [{ Type: 'put-operation', Key: 'k', Value: { Hash }, Revision: 2 }] }],
      },
    ],
  })
  expect([0xb0bc0c82, 1].map((hash) => check(report(hash)).valid)).toEqual([true, false])
})

test('schism check accepts a report folder, but rejects a single report file or a damaged report', async () => {
  const [good, bad, broken] = [write(recordEtcd(1, 80)), write(changed(dropEvent)), write(recordEtcd(1, 9))]
  writeFileSync(join(broken, 'client-3/watch.json'), '{}\n{"Request": ')
  const file = join(good, 'client-1/operations.json')
  const { stdout, stderr } = await schism('check', good, bad, broken, file)
  expect(stdout).toMatch(/^VALID[\s\S]*^VIOLATION[\s\S]*reported\s+nothing\s+for\s+revision/m)
  expect(stderr).toContain('client-3/watch.json:2: expected JSON')
  expect(stderr).toContain('operations.json: found one file: expected the folder')
})
