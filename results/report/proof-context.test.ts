import { expect, test } from 'vitest'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import type { VerdictRecord } from '../contracts/run.ts'
import { pageProofs } from './page-proofs.ts'
import { summarizeVerdict } from './proof-context.ts'
import { consoleReport } from './render/console.ts'
import { readRunEvents } from './run-events.ts'

const at = (s: number, event: EventInput): EventInput => ({ ...event, time: s * 1e9 })
const operation = (from: number, to: number, f: string, value: unknown): EventInput[] => [
  at(from, { type: 'invoke', process: 0, f, value: f === 'read' ? null : value }),
  at(to, { type: 'ok', process: 0, f, value }),
]
const fault = (from: number, to: number, episode: number, f: string): EventInput[] => {
  const evidence = { held: true, summary: `${f} seen` }
  const event = (s: number, type: 'invoke' | 'ok', value: object) =>
    at(s, { type, process: 'nemesis', f, value: { episode, ...value } })
  return [
    event(from, 'invoke', { phase: 'inject', planned: {} }),
    event(from, 'ok', { phase: 'injected', targets: ['n1'], evidence }),
    event(to, 'invoke', { phase: 'heal' }),
    event(to, 'ok', { phase: 'healed', evidence }),
  ]
}
const historyOf = (...events: readonly EventInput[]): History =>
  History.from(
    [at(0, { type: 'info', process: 'nemesis', f: 'observe', value: phase }), ...events].sort(
      (a, b) => a.time! - b.time!,
    ),
  )
const phase = { kind: 'phase', phase: 'main' }

/** Returns the text about the faults around a lost write from the console, the page and the CI reports. */
const told = (history: History, ops = indexesOf(history)): readonly string[] => {
  const anomaly = { checker: 'set', type: 'lost', summary: '7 is lost', ops }
  const verdict: VerdictRecord = {
    version: 3,
    input: 'x',
    valid: false,
    outcome: 'violation',
    checkers: {},
    reasons: [],
    notes: [],
    anomalies: [anomaly],
  }
  const { heading, texts } = pageProofs(history, verdict, readRunEvents(history)).proofs[0]!.context
  return [
    consoleReport({ verdict, history, folder: 'x' }).replaceAll(/\n */g, ' '),
    [heading, ...texts].join(' '),
    summarizeVerdict(undefined, verdict, history).proofFaults ?? '',
  ]
}

const indexesOf = (history: History): readonly number[] => [...history.operations()].map(({ invoke }) => invoke.index)

test('every report names the faults between a write and the read that lacks it', () => {
  const history = historyOf(
    ...fault(2, 4, 0, 'pause'),
    ...operation(11.7, 11.71, 'add', 7),
    ...fault(13.4, 15.6, 1, 'kill'),
    ...operation(18.2, 18.3, 'read', []),
    ...fault(20, 21, 2, 'clock'),
  )
  for (const text of told(history)) {
    expect(text).toContain('faults between the first and the last operation')
    expect(text).toContain('kill #2 on n1 from 13.4 to 15.6 s')
    expect(text).not.toMatch(/pause #1 on|clock #3 on|no fault/)
  }
})

test('every report says that no fault was active, and when the last one ended', () => {
  const history = historyOf(
    ...fault(2, 4, 0, 'pause'),
    ...operation(11.7, 11.71, 'add', 7),
    ...operation(18.2, 18.3, 'read', []),
  )
  for (const text of told(history))
    expect(text).toContain(
      'no fault was active between the first and the last operation; the last one before, pause #1 on n1, ended at 4.0 s',
    )
})

test('every report names the request that the last fault has hit, even if that fault has ended', () => {
  const evidence = { held: true, summary: 'lost the request "COMMIT"' }
  const lost = fault(2, 4, 0, 'request:lose').map((event) => ({
    ...event,
    value: { ...(event.value as object), effects: { atRequest: 'COMMIT' }, evidence },
  }))
  for (const text of told(historyOf(...lost, ...operation(11.7, 11.71, 'read', []))))
    expect(text).toContain('ended at 4.0 s (lost the request "COMMIT")')
})

test('faults are not mentioned if the proof has no operations or the history records no faults', () => {
  const adds = operation(1, 2, 'add', 7)
  for (const text of [...told(historyOf(...adds), []), ...told(History.from(adds))])
    expect(text).not.toMatch(/faults between|no fault was/)
})
