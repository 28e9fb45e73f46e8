import { describe, expect, test } from 'vitest'
import { type Anomaly, type UnknownCode, unlimited } from '../core/checker.ts'
import { testExcuse } from '../testing/excuses.ts'
import { buildRunHistory, type Events, episode, observationEvents, phase, read } from '../testing/run-histories.ts'
import { completionChecker } from './completion.ts'
import { createFaultEffectChecker } from './faults.ts'
import { relaxForScript } from './script.ts'
import { excuseForcedDataLoss } from './tolerance.ts'

describe('the verdict of the completion check', () => {
  const main = [phase(0, 'main'), read(1, { key: 1 }), read(2, { key: 2 }), phase(5, 'final')]
  const judge = (...parts: readonly Events[]) => completionChecker(buildRunHistory(...main, ...parts), unlimited)
  const error = 'refused'

  test('is unknown if the run never reached the end phase', () => {
    expect(judge(read(6))).toMatchObject({ valid: 'unknown', code: 'incomplete-run' })
  })

  test('is unknown if no final read was answered', () => {
    expect(judge(read(6, { error }), phase(9, 'end'))).toMatchObject({ code: 'no-final-reads' })
  })

  test('has no note if the final reads covered everything', () => {
    const verdict = judge(read(6, { key: 1 }), read(7, { key: 2 }), phase(9, 'end'))
    expect(verdict).toEqual({ valid: true, notes: [], stats: { keys: 2, keysRead: 2 } })
  })

  test('notes which keys and nodes the final reads missed', () => {
    const reads = [read(6, { key: 1 }), read(7, { key: 2, node: 'n2', error })]
    expect(judge(...reads, phase(9, 'end')).notes).toEqual([
      'the final reads covered only 1 of 2 keys',
      'no final read was answered at n2',
    ])
  })
})

describe('planned faults', () => {
  const good = episode(1, 2)
  const ineffective = episode(3, 4, { episode: 1, evidence: { held: false, summary: 'no leader' } })
  const empty = episode(3, 4, {
    episode: 1,
    evidence: { held: true, summary: 'no link', changesNothing: true },
  })

  test.each([
    ['no fault is planned', 0, [], true, true],
    ['all planned faults took effect', 1, [good], true, true],
    ['one of two faults never began', 2, [good], 'unknown', true],
    ['one of two faults had no effect', 2, [good, ineffective], 'unknown', true],
    ['one of two faults changed nothing', 2, [good, empty], 'unknown', true],
    ['the only fault changed nothing', 1, [empty], 'unknown', 'unknown'],
  ])('if %s, the strict and the lenient check give the expected verdicts', (_, planned, parts, strict, lenient) => {
    const judge = (isLenient: boolean) =>
      createFaultEffectChecker({ planned, isLenient })(buildRunHistory(...parts), unlimited).valid
    expect([judge(false), judge(true)]).toEqual([strict, lenient])
  })

  testExcuse(
    'idle-fault',
    'a run in which no fault had an effect',
    () => createFaultEffectChecker({ planned: 2, isLenient: true })(buildRunHistory(ineffective), unlimited).valid,
  )

  test('the verdict is unknown if the system could not have noticed any episode of a fault', () => {
    const unnoticed = (number: number) =>
      observationEvents(5, { kind: 'warning', message: 'no traffic', unnoticedEpisode: number })
    const check = createFaultEffectChecker({ planned: 2, isLenient: false, mustBeNoticed: true })
    const judge = (...warnings: Events[]) =>
      check(buildRunHistory(good, episode(3, 4, { episode: 1 }), ...warnings), unlimited)
    expect(judge(unnoticed(0)).valid).toBe(true)
    expect(judge(unnoticed(0), unnoticed(1))).toMatchObject({
      valid: 'unknown',
      code: 'fault-unnoticed',
    })
  })

  test('a fault that may miss by chance costs the verdict only if the system has met no other', () => {
    const loss = episode(3, 4, { episode: 1, fault: 'loss' })
    const missed = observationEvents(5, { kind: 'warning', message: 'no packet', unnoticedEpisode: 1, mayMiss: true })
    const judge = (planned: number, ...parts: Events[]) =>
      createFaultEffectChecker({ planned, isLenient: false, mustBeNoticed: true })(buildRunHistory(...parts), unlimited)
    expect(judge(2, good, loss, missed)).toMatchObject({ valid: true, excuses: [{ name: 'idle-fault', count: 1 }] })
    expect(judge(1, loss, missed)).toMatchObject({ valid: 'unknown', code: 'fault-unnoticed' })
  })
})

describe('in a run with a fault that harms data, an anomaly', () => {
  const forced = { effects: { isForced: true } } as const
  /** The reads at 1 s and at 9 s have the indexes 0 and 6. */
  const judge = (ops: readonly number[], fault: Events) => {
    const anomaly: Anomaly = { type: 'lost', summary: 'it is gone', ops }
    const check = excuseForcedDataLoss(() => ({ valid: false, anomalies: [anomaly] }))
    return check(buildRunHistory(read(1), fault, read(9)), unlimited)
  }

  test('is unknown after a forced loss of data', () => {
    expect(judge([0, 6], episode(4, 5, { harm: 'deletes-data', ...forced }))).toMatchObject({
      valid: 'unknown',
      code: 'faults-beyond-tolerance',
    })
  })

  test.each([
    ['before a forced loss of data', [0], episode(4, 5, { harm: 'deletes-data', ...forced })],
    ['after a loss of data that the system claims to survive', [0, 6], episode(4, 5, { harm: 'deletes-data' })],
    ['after forced corruption of data', [0, 6], episode(4, 5, { harm: 'damages-data', ...forced })],
  ])('is a violation %s', (_, ops, fault) => {
    expect(judge(ops, fault).valid).toBe(false)
  })
})

test.each<[UnknownCode, string | undefined, unknown]>([
  ['too-few-operations', 'refused', true],
  ['vacuous', undefined, true],
  ['vacuous', 'refused', 'unknown'],
  ['no-final-reads', undefined, 'unknown'],
])('in a scripted run, an unknown verdict with the code %s and the read error %s becomes %s', (code, error, valid) => {
  const check = relaxForScript(() => ({ valid: 'unknown', reason: 'why', code }), ['read'])
  expect(check(buildRunHistory(read(1, error ? { error } : {})), unlimited).valid).toBe(valid)
})

test('a script whose writes all fail is valid only if a fault can explain that', () => {
  const check = relaxForScript(() => ({ valid: 'unknown', reason: '', code: 'too-few-operations' }), ['read'])
  const refused = read(2, { error: 'refused' }).map((event) => ({ ...event, f: 'write' }))
  expect(check(buildRunHistory(read(1), refused), unlimited).valid).toBe('unknown')
  expect(check(buildRunHistory(read(1), refused, episode(1.5, 3)), unlimited).valid).toBe(true)
})
