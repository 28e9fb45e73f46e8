/** The formats of dbcop, PolySI and Cobra, and other histories without real time. */
import { expect, test } from 'vitest'
import type { History } from '../../checkers/core/history/history.ts'
import { createTestFolder } from '../testing/folders.ts'
import { FormatError, readHistoryFolder, readHistoryFrom } from './read.ts'

const transactions = ({ history }: { readonly history: History }) => {
  expect(history.hasRealTime).toBe(false)
  return [...history.operations()].map(({ outcome, completion }) => [completion!.process, outcome, completion!.value])
}

const LARGE = 2n ** 63n + 1n
const expected = [
  [
    0,
    'ok',
    [
      ['w', 1, String(LARGE)],
      ['r', 2, null],
    ],
  ],
  [1, 'ok', [['r', 1, String(LARGE)]]],
  [0, 'fail', [['w', 2, 5]]],
]

const long = (value: number | bigint): Buffer => Buffer.from(BigUint64Array.of(BigInt(value)).buffer)
const list = (...items: readonly Buffer[]): Buffer => Buffer.concat([long(items.length), ...items])
const text = (value: string): Buffer => Buffer.concat([long(value.length), Buffer.from(value)])
const event = (writes: number, key: number, value: number | bigint, succeeded = 1): Buffer =>
  Buffer.concat([Buffer.of(writes), long(key), long(value), Buffer.of(succeeded)])
const txn = (committed: number, ...events: readonly Buffer[]): Buffer =>
  Buffer.concat([list(...events), Buffer.of(committed)])
const date = text('2019-04-01T10:00:00+02:00')
const bincode = Buffer.concat([
  ...[200, 2, 2, 2, 2].map(long),
  text('Galera'),
  date,
  date,
  list(
    list(txn(1, event(1, 1, LARGE), event(0, 2, 0), event(0, 1, 9, 0)), txn(0, event(1, 2, 5))),
    list(txn(1, event(0, 1, LARGE))),
  ),
])
const sessions = `[[{"events": [{"Write": {"variable": 1, "version": ${LARGE}}},
  {"Read": {"variable": 2, "version": null}}], "committed": true},
  {"events": [["w", 2, 5]], "committed": false}], [{"events": [["r", 1, ${LARGE}]], "committed": true}]]`

test.each([
  ['dbcop', bincode],
  ['dbcop-json', sessions],
  ['dbcop-json', `{"params": {"id": 0}, "data": ${sessions}}`],
  ['polysi', `w(1,${LARGE},0,0)\nr(1,${LARGE},1,1)\r\nr(2,0,0,0)\nw(2,5,0,-1)\n`],
])('the %s reader preserves 64-bit values, aborts and initial reads, and interleaves the sessions', (format, bytes) => {
  const read = readHistoryFrom(bytes, 'h')
  expect(read.format).toBe(format)
  expect(transactions(read)).toEqual(expected)
})

test("dbcop's folder is read like its file", () =>
  expect(transactions(readHistoryFolder(createTestFolder({ 'history.bincode': bincode })))).toEqual(expected))

test("in dbcop's text, a read of 0 sees the initial state unless a transaction writes 0", () =>
  expect(transactions(readHistoryFrom('// two\n[x:=0 y==0]!\n---\n[x==0 x==?]', 'h'))).toEqual([
    [
      0,
      'fail',
      [
        ['w', 'x', 0],
        ['r', 'y', null],
      ],
    ],
    [
      1,
      'ok',
      [
        ['r', 'x', 0],
        ['r', 'x', null],
      ],
    ],
  ]))

test('a binary file that is truncated anywhere, or has trailing bytes, is rejected', () => {
  const read = (bytes: Buffer) => () => readHistoryFrom(bytes, 'h', { format: 'dbcop' })
  for (let end = 0; end < bincode.length; end++) expect(read(bincode.subarray(0, end))).toThrow(FormatError)
  expect(read(Buffer.concat([bincode, bincode]))).toThrow(`h: byte ${bincode.length}: found more`)
})

test.each([
  ['w(1,1,0,0)\nw(1,2,0)', 'h:2: found "w(1,2,0)"'],
  ['[x:=1]\n[x:=?]', 'h:2: found "x:=?"'],
  ['[x:=1] x==1', 'h:1: found "[x:=1] x==1"'],
  ['[[{"events": [{"Scan": 1}], "committed": true}]]', 'h: data[0][0].events[0]: found {"Scan":1}'],
  ['[[{"events": []}]]', 'h: data[0][0].committed: found nothing'],
])('%j is rejected with the location of the error', (bad, message) =>
  expect(() => readHistoryFrom(bad, 'h')).toThrow(message),
)

const log = (...fields: readonly (string | number | bigint)[]): Buffer =>
  Buffer.concat(
    fields.map((field) =>
      typeof field === 'string' ? Buffer.from(field) : Buffer.from(BigInt64Array.of(BigInt(field)).buffer).reverse(),
    ),
  )

test("a read in Cobra's logs is linked to a write only if all their fields match", () => {
  const [key, initial] = [-(2n ** 62n) - 1n, 0xbebeebee]
  const folder = createTestFolder({
    'T2.log': log('S', 1, 'R', 7, 70, key, 5, 'R', 7, 70, key, 6, 'R', initial, initial, 3, 9, 'C', 1),
    'T10.log': log('S', 7, 'W', 70, key, 5, 'C', 7, 'S', 8, 'W', 70, key, 5),
    'T10.debug': Buffer.from('text'),
  })
  const name = String(key)
  expect(transactions(readHistoryFolder(folder))).toEqual([
    [10, 'ok', [['w', name, 70]]],
    [
      2,
      'ok',
      [
        ['r', name, 70],
        ['r', name, '6 (write 70 of transaction 7)'],
        ['r', 3, null],
      ],
    ],
    [10, 'info', [['w', name, '5 (write 70 of transaction 8)']]],
  ])
})

test('a single Cobra log without its folder is rejected, and so is a corrupt log', () => {
  expect(() => readHistoryFrom(log('S', 1, 'C', 1), 'T0.log')).toThrow('expected the folder')
  const folder = createTestFolder({ 'T0.log': log('S', 1, 'X', 1) })
  expect(() => readHistoryFolder(folder)).toThrow('T0.log: byte 9: found "X": expected R, W or C')
})

test('without real time, processes are interleaved only if the file lists them one after another', () => {
  const order = (processes: readonly number[]) => {
    const events = processes.flatMap((process, nth) =>
      ['invoke', 'ok'].map((type) => JSON.stringify({ type, process, f: 'write', value: nth, time: 9 - nth })),
    )
    const read = readHistoryFrom(events.join('\n'), 'h', { realTime: false })
    return transactions(read).map(([, , value]) => value)
  }
  expect(order([0, 0, 0, 0, 1, 1])).toEqual([0, 4, 1, 2, 5, 3])
  expect(order([0, 0, 0, 1, 1, 0])).toEqual([0, 1, 2, 3, 4, 5])
})
