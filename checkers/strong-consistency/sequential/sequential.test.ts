import { describe, expect, test } from 'vitest'
import { type Anomaly, unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import casRegister, { configure } from '../../models/cas-register.ts'
import { parseHistoryLines, restrictToOperations } from '../../testing/histories.ts'
import { parsePrograms } from '../../testing/sequential-histories.ts'
import { requireAnomalies } from '../../testing/verdicts.ts'
import plugin, { sequential } from './index.ts'

const check = sequential(casRegister)

const anomalyOf = (history: History): Anomaly => requireAnomalies(check(history, unlimited))[0]

/**
 * Standard litmus tests, named as in Sarkar et al., "Understanding POWER multiprocessors" (PLDI 2011) and Alglave,
 * Maranget and Tautschnig, "Herding cats" (TOPLAS 2014).
 */
describe('sequential consistency forbids', () => {
  const forbidden: Record<string, readonly [type: string, ops: number, ...texts: string[]]> = {
    'SB, store buffering (Dekker)': ['nonsequential', 4, 'wx=1 ry=nil', 'wy=1 rx=nil'],
    'MP, message passing': ['nonsequential', 4, 'wx=1 wy=1', 'ry=1 rx=nil'],
    'LB, load buffering': ['nonsequential', 4, 'rx=1 wy=1', 'ry=1 wx=1'],
    'IRIW, independent reads of independent writes': ['nonsequential', 6, 'wx=1', 'wy=1', 'rx=1 ry=nil', 'ry=1 rx=nil'],
    'WRC, write-to-read causality': ['nonsequential', 5, 'wx=1', 'rx=1 wy=1', 'ry=1 rx=nil'],
    '2+2W, two writes each in opposite orders': ['nonsequential', 6, 'wx=1 wy=2 ry=3', 'wy=3 wx=4 rx=1'],
    'CoRR, two processes that read two writes in opposite orders': [
      'incoherent',
      6,
      'wx=1',
      'wx=2',
      'rx=1 rx=2',
      'rx=2 rx=1',
    ],
    'CoWR, a read of a value that its own process has overwritten': ['incoherent', 4, 'wx=1', 'rx=1 wx=2 rx=1'],
    'a lost update (P4 in Berenson et al. 1995)': ['lost-update', 3, 'wx=1', 'cx=1>2', 'cx=1>3'],
    'a read out of thin air (Bouajjani et al., POPL 2017)': ['thin-air-read', 1, 'rx=7'],
  }
  for (const [name, [type, ops, ...texts]] of Object.entries(forbidden))
    test(name, () => {
      const history = parsePrograms(...texts)
      const anomaly = anomalyOf(history)
      expect([anomaly.type, anomaly.ops.length]).toEqual([type, ops])
      expect(check(restrictToOperations(history, anomaly.ops), unlimited).valid).toBe(false)
    })
})

describe('sequential consistency allows', () => {
  const allowed: Record<string, readonly string[]> = {
    'a stale read by another process (Attiya and Welch, 1994)': ['wx=1', 'rx=nil'],
    'a read of a value that another process writes later in real time': ['rx=1', 'wx=1'],
    'store buffering in which one process sees the write of the other': ['wx=1 ry=nil', 'wy=1 rx=1'],
    'an indeterminate write that one process sees and another does not': ['wx=1 wx=2?', 'rx=1 rx=2', 'rx=1 rx=1'],
    'an indeterminate write that nobody sees': ['wx=1 wx=2?', 'rx=1 rx=1'],
    'reads that follow the order of a chain of compare-and-sets': ['cx=nil>1 cx=2>3', 'cx=1>2', 'rx=1 rx=3'],
  }
  for (const [claim, texts] of Object.entries(allowed))
    test(claim, () => expect(check(parsePrograms(...texts), unlimited).valid).toBe(true))

  test('each key of the store buffering test on its own', () => {
    for (const key of ['x', 'y']) {
      const texts = ['wx=1 ry=nil', 'wy=1 rx=nil'].map((text) =>
        text
          .split(' ')
          .filter((one) => one[1] === key)
          .join(' '),
      )
      expect(check(parsePrograms(...texts), unlimited).valid).toBe(true)
    }
  })

  test('an indeterminate write to take effect only after the earlier operations of its process', () => {
    const anomaly = anomalyOf(parsePrograms('rx=nil wx=1?', 'rx=1 wy=1', 'ry=1 rx=nil'))
    expect(anomaly.summary).toContain('wrote 1 (key x) at event 2, outcome unknown')
    expect(check(parsePrograms('rx=1 wx=1?'), unlimited).valid).toBe(false)
  })
})

describe('a proof', () => {
  test('lists the edges of the cycle with their reasons', () => {
    const anomaly = anomalyOf(parsePrograms('wx=1 ry=nil', 'wy=1 rx=nil'))
    expect(anomaly.edges?.map(({ from, to, relation }) => [from, relation, to])).toEqual([
      [0, 'process', 2],
      [2, 'rw', 4],
      [4, 'process', 6],
      [6, 'rw', 0],
    ])
    expect(anomaly.edges?.[1]?.why).toBe(
      'process 0 read nil (key y) before process 1 wrote 1 (key y), for nil was there before the first write',
    )
    expect(anomaly.summary).toMatch(/^process 0 wrote 1 \(key x\) at event 0, then read nil/)
  })

  test('explains why one write must precede another', () => {
    const anomaly = anomalyOf(parsePrograms('wx=1', 'wx=2', 'rx=1 rx=2', 'rx=2 rx=1'))
    const [first] = anomaly.edges!
    expect(first?.relation).toBe('ww')
    expect(first?.why).toMatch(/because process 2 read 1 \(key x\) before process 2 read 2/)
    expect(anomaly.edges?.slice(2).map(({ relation }) => relation)).toEqual(['process', 'process'])
  })

  test('is found by saturation alone when the order of two writes follows from other keys', () => {
    const reads = ['rx=1 wy=1', 'ry=1 rx=2', 'rx=2 wz=1', 'rz=1 rx=1']
    const verdict = check(parsePrograms('wx=1', 'wx=2', ...reads), unlimited)
    expect(verdict).toMatchObject({
      valid: false,
      anomalies: [{ type: 'nonsequential', edges: expect.any(Array) }],
      stats: { rounds: 1, decisions: 0 },
    })
  })

  test('is reported for the first thin-air read of each key', () => {
    const verdict = check(parsePrograms('rx=7 rx=8 ry=9', 'wx=1 rx=1'), unlimited)
    expect(verdict).toMatchObject({
      anomalies: [{ ops: [0] }, { ops: [4] }],
      stats: { thinAirReads: 3 },
    })
  })

  test('in a history of thousands of operations has at most eight operations', () => {
    const history = simulateReplicas(5000, 7)
    expect(check(history, unlimited).valid).toBe(true)
    const events = [...history] as EventInput[]
    const at = events.findLastIndex(({ f, type }) => f === 'read' && type === 'ok')
    const { process, key } = events[at]!
    const own = events.filter((event) => event.process === process && event.key === key && event.type === 'ok')
    events[at] = { ...events[at]!, value: own.find(({ value }) => value !== null)!.value }
    const { ops } = anomalyOf(History.from(events))
    expect(ops.length).toBeLessThanOrEqual(8)
  })
})

/**
 * Generates a sequentially consistent history. Replicas apply one log of writes at their own pace, and each process
 * reads its own replica.
 */
const simulateReplicas = (operations: number, seed: number): History => {
  let random = seed
  const randomBelow = (bound: number): number => {
    random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((random / 2 ** 32) * bound)
  }
  const log: { key: number; value: number }[] = []
  const applied = [0, 0, 0, 0, 0, 0]
  return History.from(
    Array.from({ length: operations }, (_, at): EventInput[] => {
      const process = randomBelow(6)
      const key = randomBelow(5)
      const write = randomBelow(2) === 0
      if (write) log.push({ key, value: at })
      applied[process] = write ? log.length : randomBelow(log.length - applied[process]! + 1) + applied[process]!
      const seen = log.slice(0, applied[process]).findLast((entry) => entry.key === key)
      const shared = { process, f: write ? 'write' : 'read', key }
      return [
        { ...shared, type: 'invoke', value: write ? at : null },
        { ...shared, type: 'ok', value: write ? at : (seen?.value ?? null) },
      ]
    }).flat(),
  )
}

describe('the verdict is unknown', () => {
  test('when the limits end the check, and gives their reason', () => {
    const events = Array.from({ length: 40 }, (_, at) => `${'wr'[at % 2]}x=${at % 3} wy=${at % 3}`)
    const history = parsePrograms(...events, 'rx=1 ry=2 rx=0 ry=1 rx=nil')
    let polls = 0
    const limits = { exceeded: () => (++polls > 50 ? 'out of time (1 s)' : undefined) }
    expect(check(history, limits)).toEqual({ valid: 'unknown', reason: 'out of time (1 s)' })
  })

  test('when the model cannot read the history', () => {
    expect(plugin.check(parseHistoryLines('0 invoke add 1', '0 ok add 1'), unlimited)).toMatchObject({
      valid: 'unknown',
      reason: expect.stringContaining('operation 0: f "add"'),
    })
  })
})

test('the checker uses the initial and failedCas settings of the model', () => {
  const failed = parseHistoryLines('0 invoke read', '0 ok read 0', '0 invoke cas [0,1]', '0 fail cas [0,1]')
  expect(check(failed, unlimited).valid).toBe(false)
  expect(sequential(configure({ initial: 0 }))(failed, unlimited).valid).toBe(false)
  const dropping = configure({ initial: 0, failedCas: 'drop' })
  expect(sequential(dropping)(failed, unlimited).valid).toBe(true)
})
