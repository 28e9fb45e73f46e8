import { describe, expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { parseHistoryLines } from '../../checkers/testing/histories.ts'
import { loadCatalog } from '../base/catalog.ts'
import { planCheckersWithNotes, planWorkload } from '../judge/plan-workload.ts'
import { makeVerdictRecord } from '../judge/record.ts'
import { findDefaultWorkload, listWorkloadsWithClient, supportedWorkloads } from './choose-workload.ts'
import { planRun } from './plan.ts'
import type { RunRequest } from './request.ts'

const catalog = await loadCatalog()
const plan = (system: string, request: Partial<RunRequest> = {}) =>
  planRun({ system, seed: 1, options: {}, ...request }, catalog)

describe.each([...catalog.systems])('%s', (name, system) => {
  test('has a default workload for every value of each choice option', () => {
    const choices = Object.entries(system.options).flatMap(([option, declared]) =>
      declared.type === 'choice' ? declared.choices.map((value) => ({ [option]: value })) : [],
    )
    for (const options of [{}, ...choices])
      expect(supportedWorkloads(system, catalog, { options })).toContain(
        findDefaultWorkload(name, system, catalog, { options }),
      )
  })

  // A hunt chooses the workload first, so the options that it chooses later must not rule that workload out.
  test('supports the same workloads under every option value that a hunt may choose', () => {
    for (const [option, { drawn = [] }] of Object.entries(system.options))
      for (const value of drawn)
        expect(supportedWorkloads(system, catalog, { options: { [option]: String(value) } })).toEqual(
          supportedWorkloads(system, catalog),
        )
  })

  if (system.program !== undefined)
    test('is a reference system, so every workload that it has a client for can check its promise', () => {
      expect(supportedWorkloads(system, catalog)).toEqual(listWorkloadsWithClient(system, catalog))
    })
})

describe('--promise', () => {
  test('replaces the claim of a built-in system, and is part of the command that repeats the run', () => {
    const options = { reads: 'serializable' }
    expect(plan('etcd', { options }).claim.model).toBe('ordered-sequential')
    const run = plan('etcd', { options, promise: 'linearizable' })
    expect(run.claim).toEqual({ model: 'linearizable', says: 'set with --promise' })
    expect(run.command).toContain(' --promise linearizable ')
  })

  test('chooses a default workload that can judge it', () => {
    expect(plan('postgres').workload).toBe('register')
    expect(plan('postgres', { promise: 'serializable' }).workload).toBe('set')
  })

  test('is refused by a workload that cannot judge it, and the error lists the workloads that can', () => {
    expect(() => plan('postgres', { workload: 'bank', promise: 'eventual' })).toThrow(
      'workload bank cannot judge the promise eventual. Workloads that can: register, set.',
    )
    expect(() => plan('redlock', { promise: 'causal' })).toThrow(/with another client: .*sessions/)
  })
})

test('a best-effort register is checked against the withoutLoss model of its claim', () => {
  const history = parseHistoryLines(
    '0 invoke write@0 1',
    '0 ok write@0 1',
    '0 invoke write@0 2',
    '0 ok write@0 2',
    '1 invoke cas@0 [1,3]',
    '1 ok cas@0 [1,3]',
    '0 invoke read@0',
    '0 ok read@0 3',
  )
  const run = plan('redis-sentinel', { workload: 'register' })
  const { checkers } = planWorkload(run, catalog.workloads.get('register')!)
  expect(run.claim.model).toBe('best-effort')
  expect(checkers.eventual!(history, unlimited).valid).toBe(true)
  expect(checkers['linearizable-writes']!(history, unlimited).valid).toBe(false)
})

test('a stored run notes the anomalies that its promise allows, and a hunt does not', () => {
  const transaction = (process: number, type: string) =>
    `${process} ${type} txn [["r",0,null],["r",1,null],["w",${process},1]]`
  const history = parseHistoryLines(
    ...['invoke', 'ok'].flatMap((type) => [0, 1].map((one) => transaction(one, type))),
    '2 invoke txn [["r",0,null],["r",1,null]]',
    '2 ok txn [["r",0,1],["r",1,1]]',
  )
  const workload = catalog.workloads.get('write-skew')!
  const judge = (promise: string, isStored: boolean) => {
    const run = plan('postgres', { workload: 'write-skew', promise })
    const checkers = isStored ? planCheckersWithNotes(run, workload) : planWorkload(run, workload).checkers
    // The history has no phases, so the checkers of the run as a whole would say unknown.
    const own = Object.entries(checkers).filter(([name]) => !name.startsWith('run-'))
    const verdicts = own.map(([name, check]) => [name, check(history, unlimited)])
    return makeVerdictRecord('run', Object.fromEntries(verdicts))
  }
  expect(judge('snapshot-isolation', true)).toMatchObject({
    valid: true,
    notes: ['1 write skew, allowed at snapshot isolation'],
  })
  expect(judge('snapshot-isolation', false)).toMatchObject({ valid: true, notes: [] })
  expect(judge('serializable', true)).toMatchObject({ valid: false, notes: [] })
})

test.each(['set', 'register'])('a late write to a %s is not lost if the run is cut off before its end', (name) => {
  const [f, empty] = name === 'set' ? ['add', []] : ['write', null]
  const phase = (value: string): EventInput => ({
    process: 'nemesis',
    type: 'info',
    f: 'observe',
    value: { kind: 'phase', phase: value },
  })
  const operations = parseHistoryLines(
    `0 invoke ${f} 1`,
    `0 ok ${f} 1`,
    '1 invoke read',
    `1 ok read ${JSON.stringify(empty)}`,
  )
  const events = [phase('main'), ...[...operations].map(({ index: _, time: __, ...event }) => event)]
  const run = plan('etcd', { workload: name, promise: 'eventual' })
  const { checkers } = planWorkload(run, catalog.workloads.get(name)!)
  const check = checkers.set ?? checkers.eventual!
  expect(check(History.from(events), unlimited).valid).toBe('unknown')
  expect(check(History.from([...events, phase('end')]), unlimited).valid).toBe(false)
})
