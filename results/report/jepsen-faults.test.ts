import { expect, test } from 'vitest'
import { readHistoryFrom } from '../formats/read.ts'
import { describeFault, readRunEvents } from './run-events.ts'

/** Each operation is `f result`, begins at a whole second, and ends half a second later. */
const listFaults = (...operations: readonly string[]): readonly string[] => {
  const lines = operations.flatMap((text, nth) => {
    const [f, ...result] = text.split(' ')
    const format = (value: string, s: number) =>
      `{:type :info, :process :nemesis, :f :${f}, :value ${value}, :time ${s * 1e9}}`
    return [format('nil', nth + 1), format(result.join(' ') || 'nil', nth + 1.5)]
  })
  const call = ['invoke', 'ok'].map((type) => `{:type :${type}, :process 0, :f :read, :value nil, :time 0}`)
  const { history } = readHistoryFrom([...call, ...lines].join('\n'), 'history.edn')
  return readRunEvents(history).faults.map(describeFault)
}

test('a partition lasts from its start to its stop, on the nodes that it has cut off', () => {
  const grudge = '[:isolated {"n1" #{"n2" "n3"}, "n2" #{"n1"}, "n3" #{"n1"}}]'
  expect(listFaults(`start-partition ${grudge}`, 'stop-partition :network-healed', 'stop-partition')).toEqual([
    'partition #1 on n1 from 1.0 to 2.5 s',
  ])
})

test('start begins a fault that stop ends, and ends a kill', () => {
  expect(listFaults('start', 'stop', 'start')).toEqual([
    'start #1 on unnamed nodes from 1.0 to 2.5 s',
    'start #2 on unnamed nodes from 3.0 s, never healed',
  ])
  expect(listFaults('kill {"n2" :killed}', 'start', 'start')).toEqual(['kill #1 on n2 from 1.0 to 2.5 s'])
})

test('each of several overlapping faults ends with its own operation', () => {
  const begin = ['pause {"n1" 0}', 'bump-clock {"n2" 5}', 'start-packet {"n3" 0}', 'kill {"n4" 0}']
  expect(listFaults(...begin, 'check-clock-offsets', 'stop-packet', 'reset-clock', 'start', 'resume')).toEqual([
    'pause #1 on n1 from 1.0 to 9.5 s',
    'bump-clock #2 on n2 from 2.0 to 7.5 s',
    'packet #3 on n3 from 3.0 to 6.5 s',
    'kill #4 on n4 from 4.0 to 8.5 s',
  ])
})
