import { expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { measureFailovers } from './failovers.ts'

type Event = { readonly s: number; readonly [field: string]: unknown }

const toHistory = (events: readonly Event[]): History =>
  History.from(
    events.toSorted((a, b) => a.s - b.s).map(({ s, ...event }, index) => ({ index, time: s * 1e9, ...event })) as never,
  )

const nemesis = (s: number, type: string, f: string, value: object): Event => ({
  s,
  process: 'nemesis',
  type,
  f,
  value,
})
const observe = (s: number, value: object): Event => nemesis(s, 'info', 'observe', value)
const leads = (s: number, node: string): Event => observe(s, { kind: 'primaries', primaries: [node] })

const pause = (node: string, fromS: number, toS: number, episode = 0): readonly Event[] => {
  const common = { episode, evidence: { held: true, summary: '' } }
  return [
    nemesis(fromS, 'invoke', 'pause', { phase: 'inject', episode, planned: {} }),
    nemesis(fromS, 'ok', 'pause', { ...common, phase: 'injected', targets: [node], installMs: 0 }),
    nemesis(toS, 'invoke', 'pause', { phase: 'heal', episode }),
    nemesis(toS, 'ok', 'pause', { ...common, phase: 'healed' }),
  ]
}

const write = (s: number): readonly Event[] =>
  ['invoke', 'ok'].map((type) => ({ s, process: 0, type, f: 'write', value: s }))

test.each([
  ['a new leader during a fault on the old one', [leads(0, 'n1'), leads(5, 'n2')], [3]],
  ['a new leader after the heal', [leads(0, 'n1'), leads(11, 'n2')], []],
  ['a new leader during a fault on another node', [leads(0, 'n3'), leads(5, 'n2')], []],
  ['a new leader during two faults', [leads(0, 'n1'), leads(5, 'n2'), ...pause('n3', 3, 4, 1)], []],
  ['an outage that ends during the fault', [1, 2.5, 6.5, 7].flatMap(write), [4]],
  ['an outage that the heal ends', [1, 2.5, 10.5].flatMap(write), []],
])('%s gives the failover times %j', (_, events, expected) => {
  const history = toHistory([...pause('n1', 2, 10), ...events])
  expect(measureFailovers(history)).toEqual(expected)
})
