import { expect, test } from 'vitest'
import { History, type HistoryEvent } from '../../checkers/core/history/history.ts'
import { listSituations, parseActiveFaults, parseMessageKind, SituationCoverage } from './situations.ts'

const nemesis = (f: string, type: 'ok' | 'fail' | 'invoke', value: object): HistoryEvent =>
  ({ process: 'nemesis', type, f, value }) as unknown as HistoryEvent
const injected = (f: string, episode: number, type: 'ok' | 'fail' = 'ok') =>
  nemesis(f, type, { phase: 'injected', episode })
const healed = (f: string, episode: number) => nemesis(f, 'ok', { phase: 'healed', episode })

test('a message type counts once for each set of active faults', () => {
  const situations = new SituationCoverage()
  situations.recordMessage('vote')
  situations.handleEvent(injected('slow', 0))
  situations.recordMessage('vote')
  situations.recordMessage('vote')
  situations.handleEvent(injected('kill', 1))
  situations.recordMessage('append')
  situations.handleEvent(healed('slow', 0))
  situations.handleEvent(healed('kill', 1))
  situations.recordMessage('vote')
  expect(situations.list()).toEqual(['no fault: vote', 'slow: vote', 'kill+slow: append'])
})

test('a fault without effect does not count', () => {
  const situations = new SituationCoverage()
  situations.handleEvent(injected('slow', 0, 'fail'))
  situations.handleEvent(nemesis('slow', 'invoke', { phase: 'inject', episode: 1 }))
  situations.recordMessage('vote')
  expect(situations.list()).toEqual(['no fault: vote'])
})

test('a situation can be parsed into its message type and its faults', () => {
  expect([parseMessageKind('kill+slow: append'), parseActiveFaults('kill+slow: append')]).toEqual([
    'append',
    ['kill', 'slow'],
  ])
  expect(parseActiveFaults('no fault: vote')).toEqual([])
})

test("a real system's situations pair the active faults with outcomes, warnings and leader changes", () => {
  const fault = (phase: string, more = {}) => ({ phase, episode: 0, targets: ['n1'], ...more })
  const observed = (primary: string) => ({ kind: 'primaries', primaries: [primary] })
  const rows: readonly Partial<HistoryEvent>[] = [
    { process: 'nemesis', type: 'info', f: 'observe', value: observed('n1') },
    { process: 0, type: 'invoke', f: 'read', value: null },
    { process: 0, type: 'ok', f: 'read', value: 1 },
    { process: 'nemesis', type: 'ok', f: 'kill', value: fault('injected') },
    { process: 'nemesis', type: 'info', f: 'observe', value: observed('n2') },
    { process: 0, type: 'invoke', f: 'read', value: null },
    { process: 0, type: 'fail', f: 'read', value: null, error: 'timed out after 20 ms: n1' },
  ]
  const events = rows.map((row, index) => ({ index, time: index, ...row }) as HistoryEvent)
  const lines = [
    { node: 'n2', number: 1, at: 1, text: 'started' },
    { node: 'n2', number: 2, at: 5, text: '10:03 lost peer 8e9e05c5', trouble: true },
    { node: 'n3', number: 1, at: 5, text: '10:04 lost peer 91bc3c39', trouble: true },
  ] as const
  expect(listSituations(History.from(events), lines)).toEqual([
    'no fault: ok',
    'kill: leader change',
    'kill: log, lost peer',
    'kill: fail, timed out after # ms',
  ])
})
