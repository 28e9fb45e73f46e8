import { expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { formatPoll, narrowPolls } from './polls.ts'

test('a poll in a proof shows the key of the send, and the gap in its offsets', () => {
  const logs = { 1: [[0, 5]], 2: [0, 1, 2, 3, 5, 6, 8].map((offset) => [offset, offset + 1]) }
  const history = History.from([
    { process: 0, type: 'invoke', f: 'send', value: [['send', 2, 5]] },
    { process: 0, type: 'ok', f: 'send', value: [['send', 2, [4, 5]]] },
    { process: 0, type: 'invoke', f: 'poll', value: [['poll', null]] },
    { process: 0, type: 'ok', f: 'poll', value: [['poll', logs]] },
  ])
  const [, poll] = narrowPolls([...history.operations()])
  expect(formatPoll(poll!.completion!.value)).toBe('poll 2 offsets 0-3 5-6 8')
  expect(formatPoll([['poll', logs]])).toBe('poll 1 [0, 5] · 2 offsets 0-3 5-6 8')
})
