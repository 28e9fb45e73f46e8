import { expect, test } from 'vitest'
import { readHistoryFrom } from './read.ts'

const operations = [
  '0\t:invoke\t:cas\t[1 4]',
  '1\t:invoke\t:txn\t[[:r 1 nil] [:append 2 "a b"]]',
  '0\t:fail\t:cas\t[1 4]\t[:not-found "x"]',
  ':nemesis\t:info\t:start\t{:n1 #{:n2}}',
  '1\t:info\t:txn\t[[:r 1 nil] [:append 2 "a b"]]\t:timeout',
  '2\t:invoke\t:read\tnil',
  '2\t:fail\t:read\t:timed-out',
]
const expected = [
  { process: 0, type: 'invoke', f: 'cas', value: [1, 4] },
  { process: 1, type: 'invoke', f: 'txn' },
  { process: 0, type: 'fail', f: 'cas', value: [1, 4], error: '[:not-found "x"]' },
  { process: 'nemesis', type: 'info', f: 'start', value: { n1: ['n2'] } },
  { process: 1, type: 'info', error: 'timeout' },
  { process: 2, type: 'invoke', f: 'read', value: null },
  { process: 2, type: 'fail', f: 'read', value: null, error: 'timed-out' },
]

test.each([
  ['history.txt', (line: string) => line],
  [
    'jepsen.log',
    (line: string) =>
      `2018-07-04 12:34:56,789{GMT}\tINFO\t[jepsen worker 3] jepsen.util: ${line}\n2018-07-04 12:34:57\tWARN\t[main] jepsen.db: 5 :left`,
  ],
  [
    'console output with spaces instead of tabs',
    (line: string) => `INFO [2018-07-04 12:34:56,789] jepsen worker 3 - jepsen.util ${line.replaceAll('\t', ' ')}`,
  ],
])('%s is read as a history', (_, print) => {
  const { history, format } = readHistoryFrom(operations.map(print).join('\n'), 'h')
  expect(format).toBe('jepsen-log')
  expect([...history]).toMatchObject(expected)
  expect(history.error(0)).toBeUndefined()
})

test('a malformed line that begins like an operation is rejected', () => {
  expect(() => readHistoryFrom(`${operations[0]}\n0\t:okay\t:cas\n${operations[0]}`, 'h')).toThrow(
    'h:2: found "0\\t:okay\\t:cas": expected PROCESS, :TYPE, :F and VALUE',
  )
})
