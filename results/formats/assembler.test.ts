import { describe, expect, test } from 'vitest'
import { readHistoryFrom } from './read.ts'

const read = (lines: readonly string[], options = {}) => readHistoryFrom(lines.join('\n'), 'h.edn', options)
const told = (lines: readonly string[], options = {}) =>
  [...read(lines, options).history].map(
    ({ process, type, f, value }) => `${process} ${type} ${f} ${JSON.stringify(value)}`,
  )

describe('a history without invocations', () => {
  const lines = [
    '{:process 0, :type :ok, :value [[:append :p 1]]}',
    '{:process 1, :type :ok, :value [[:r :p [1]]]}',
    '{:process 0, :type :ok, :value [[:r :p nil]]}',
  ]

  test('has operations that begin as early as their processes allow', () => {
    expect(told(lines)).toEqual([
      '0 invoke txn [["append","p",1]]',
      '1 invoke txn [["r","p",[1]]]',
      '0 ok txn [["append","p",1]]',
      '0 invoke txn [["r","p",null]]',
      '1 ok txn [["r","p",[1]]]',
      '0 ok txn [["r","p",null]]',
    ])
    expect(read(lines).notes).toEqual([
      'h.edn: no invocations: an operation may have begun at any time since the one before it of its process',
    ])
  })

  test('gives each operation its own process if the file names none', () => {
    const missingProcesses = lines.map((line) => line.replace(/:process \d, /, ''))
    expect(
      told(missingProcesses)
        .slice(0, 4)
        .map((line) => line.slice(0, 8)),
    ).toEqual(['0 invoke', '1 invoke', '2 invoke', '0 ok txn'])
  })

  test('can also be read from JSON lines', () => {
    const { history } = readHistoryFrom('{"type":"ok","process":0,"f":"read","value":3}\n', 'h')
    expect([...history]).toMatchObject([{ type: 'invoke' }, { type: 'ok', value: 3 }])
  })
})

describe('a history without processes', () => {
  const line = (type: string, f: string, value: unknown): string => `{:type :${type}, :f :${f}, :value ${value}}`

  test('pairs completions with invocations when the match is unambiguous', () => {
    expect(
      told([
        line('invoke', 'write', 1),
        line('invoke', 'write', 2),
        line('invoke', 'read', 'nil'),
        line('ok', 'read', 2),
        '{:type :info, :f :start, :process :nemesis}',
        line('ok', 'write', 2),
        line('ok', 'write', 1),
      ]),
    ).toEqual([
      '0 invoke write 1',
      '1 invoke write 2',
      '2 invoke read null',
      '2 ok read 2',
      'nemesis info start null',
      '1 ok write 2',
      '0 ok write 1',
    ])
  })

  test('is rejected if a completion matches several invocations', () => {
    const read = line('invoke', 'read', 'nil')
    expect(() => told([read, read, line('ok', 'read', 2)])).toThrow(
      'h.edn:3: no field "process": expected one, for it may complete any of several operations read',
    )
  })
})

describe('sorting by time', () => {
  const line = (process: number, type: string, time: number | string): string =>
    `{:process ${process}, :type :${type}, :f :read, :value nil, :time ${time}}`
  const order = (lines: readonly string[]) =>
    [...read(lines, { sortByTime: true }).history].map(({ process, type }) => `${process} ${type}`)

  test('merges the logs of several clients into one history', () => {
    const lines = [line(0, 'invoke', 10), line(0, 'ok', 30), line(1, 'invoke', 20), line(1, 'ok', 25)]
    expect(order(lines)).toEqual(['0 invoke', '1 invoke', '1 ok', '0 ok'])
    expect(read(lines, { sortByTime: true }).notes).toEqual([])
  })

  test("makes operations overlap at equal times, and keeps each process's order", () => {
    const lines = [
      line(0, 'invoke', 1),
      line(0, 'ok', 5),
      line(0, 'invoke', 5),
      line(0, 'ok', 9),
      line(1, 'invoke', 5),
      line(1, 'ok', 5),
    ]
    expect(order(lines)).toEqual(['0 invoke', '1 invoke', '0 ok', '1 ok', '0 invoke', '0 ok'])
  })

  test('accepts nanoseconds since 1970', () => {
    const lines = [line(1, 'invoke', '1766080000000002000'), line(0, 'invoke', '1766080000000001000')]
    expect(order(lines)).toEqual(['0 invoke', '1 invoke'])
  })

  test('rejects an event without a time', () => {
    expect(() => order([line(0, 'invoke', 1), line(0, 'ok', 'nil')])).toThrow(
      'h.edn:2: no field "time": expected one to sort by',
    )
  })
})
