import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type EventInput, History } from '../../../checkers/core/history/history.ts'
import { encodeAttachments } from '../attachments.ts'
import { inflate } from '../page/data/inflate.ts'
import { sampleRun } from '../sample.test-helper.ts'
import { roundTripOperations } from '../testing/operations.ts'
import { decodeOperations } from './decode.ts'
import { operationBlocks } from './encode.ts'
import { NONE, Operations } from './operations.ts'
import { formatBoundedJson, truncateUntrustedText } from './value-text.ts'

/** The expected decoded operations, computed directly from the history. */
const expected = (history: History) =>
  [...history.operations()].map(({ invoke, completion, outcome }) => ({
    index: invoke.index,
    completion: completion?.index,
    from: invoke.time,
    to: completion?.time,
    outcome,
    process: invoke.process,
    f: truncateUntrustedText(invoke.f, 200),
    node: truncateUntrustedText(completion?.servedBy ?? invoke.node ?? completion?.node ?? '', 200),
    key: invoke.key === undefined ? '' : truncateUntrustedText(String(invoke.key), 500),
    input: invoke.value === undefined ? '' : formatBoundedJson(invoke.value, 4096),
    output: completion?.value === undefined ? '' : formatBoundedJson(completion.value, 4096),
    error: truncateUntrustedText(completion?.error ?? '', 500),
  }))

const facts = (operations: Operations) =>
  Array.from({ length: operations.length }, (_, place) => operations.facts(place))

/** Values of every kind, including edge cases, for the generated histories below. */
const value = fc.oneof(
  fc.constantFrom(undefined, null, true, -0, 0.5, 2 ** 52, -(2 ** 50), '', '\ud800x', 'é😀\u202e\0'),
  fc.integer(),
  fc.maxSafeInteger(),
  fc.string({ unit: 'binary' }),
  fc.jsonValue(),
  fc.integer({ min: 4000, max: 9000 }).map((length) => 'ä'.repeat(length)),
)
const histories = fc
  .array(
    fc.record({
      process: fc.integer({ min: 0, max: 4 }),
      wait: fc.integer({ min: 0, max: 2 ** 40 }),
      f: fc.constantFrom('read', 'write', '</script>', '\ud800'),
      key: fc.oneof(fc.constant(undefined), fc.integer(), fc.string()),
      values: fc.tuple(value, value),
      end: fc.constantFrom('ok', 'fail', 'info', 'open'),
      node: fc.constantFrom(undefined, 'n1', 'n2'),
      error: fc.option(fc.string({ unit: 'binary' }), { nil: undefined }),
      echo: fc.boolean(),
    }),
    { maxLength: 40 },
  )
  .map((operations) => {
    const events: EventInput[] = []
    const busy = new Map<number, number>()
    let time = 0
    for (const { process, wait, f, key, values, end, node, error, echo } of operations) {
      // After an info or an open operation, a new process replaces the old one.
      const mine = process + (busy.get(process) ?? 0) * 10
      if (end === 'info' || end === 'open') busy.set(process, (busy.get(process) ?? 0) + 1)
      const common = { process: mine, f, ...(node && { node }), ...(key !== undefined && { key }) }
      events.push({ ...common, type: 'invoke', value: values[0], time })
      time += wait
      if (end === 'open') continue
      const answer = echo ? values[0] : values[1]
      events.push({ ...common, type: end, value: answer, time, ...(error && { error }) })
    }
    return History.from(events)
  })

describe('operation encoding', () => {
  const longRun = sampleRun('register', { seconds: 10, rate: 4000 })

  test('round-trips generated histories', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        expect(facts(roundTripOperations(history))).toEqual(expected(history))
      }),
      { numRuns: 200 },
    )
  })

  test('round-trips a history that spans several blocks', () => {
    const { history } = longRun
    const blocks = [...operationBlocks(history)]
    expect(blocks.length).toBeGreaterThan(1)
    const operations = roundTripOperations(history)
    expect(facts(operations)).toEqual(expected(history))
    const last = operations.length - 1
    expect(operations.findRow(operations.columns.index[last]!)).toBe(last)
    expect(operations.findRow(operations.columns.completion[last]!)).toBe(last)
    expect(operations.findRow(2 ** 40)).toBe(NONE)
    expect(operations.findRow(-1)).toBe(NONE)
  })

  test('gives equal keys equal cells, however far apart they are', () => {
    const keyed = (key: string | number, n: number): EventInput[] => [
      { type: 'invoke', process: 0, f: 'write', key, value: `${n}${'x'.repeat(60_000)}` },
      { type: 'ok', process: 0, f: 'write', key, value: null },
    ]
    const events = Array.from({ length: 200 }, (_, n) => keyed(['a', '1', 1][n % 3]!, n)).flat()
    const { columns } = roundTripOperations(History.from(events))
    expect(new Set(columns.key).size).toBe(3)
    for (let place = 3; place < 200; place++) expect(columns.key[place]).toBe(columns.key[place - 3])
  })

  test('truncates values further as the report grows', () => {
    const events = Array.from({ length: 4000 }, (_, n): EventInput[] => [
      { type: 'invoke', process: 0, f: 'write', value: `${n}${'x'.repeat(3000)}` },
      { type: 'ok', process: 0, f: 'write', value: null },
    ]).flat()
    const blocks = operationBlocks(History.from(events))
    const read: Uint8Array[] = []
    // Report each block as six times its uncompressed size, to reach the limits quickly.
    for (let block = blocks.next(); !block.done; block = blocks.next(block.value.length * 6)) read.push(block.value)
    const operations = new Operations(decodeOperations(read))
    expect(operations.length).toBe(4000)
    expect(operations.facts(0).input).toHaveLength(3003)
    expect(operations.facts(3999).input.length).toBeLessThan(30)
    expect(operations.facts(3999).input).toContain('3,004 characters')
  })

  test('stores a value once if the completion repeats it', () => {
    const call = (answer: string): EventInput[] => [
      { type: 'invoke', process: 0, f: 'write', value: 'x'.repeat(3000) },
      { type: 'ok', process: 0, f: 'write', value: answer.repeat(3000) },
    ]
    const size = (answer: string) =>
      [...operationBlocks(History.from(call(answer)))].reduce((sum, { length }) => sum + length, 0)
    expect(size('x')).toBeLessThan(3400)
    expect(size('y')).toBeGreaterThan(6000)
  })

  test('rejects a corrupt or truncated block', async () => {
    const events = Array.from({ length: 20 }, (_, n): EventInput[] => [
      { type: 'invoke', process: n, f: 'write', key: `k${n % 3}`, value: n },
      { type: 'ok', process: n, f: 'write', key: `k${n % 3}`, value: `${n}`.repeat(n) },
    ]).flat()
    const [block] = operationBlocks(History.from(events))
    const { value: element } = await encodeAttachments({ operations: [block!] }).next()
    const bytes = Buffer.from(/>(.*)</.exec(element!)![1]!, 'base64')
    const read = async (changed: Buffer) => Buffer.from(await inflate(changed.toString('base64')).arrayBuffer())
    expect(await read(bytes)).toEqual(block)
    let refused = 0
    for (let at = 0; at < bytes.length; at++) {
      const damaged = Buffer.from(bytes)
      damaged[at]! ^= 1 << (at % 8)
      // A few gzip bits do not affect the data, such as the header's timestamp.
      const inflated = await read(damaged).catch(() => {
        refused++
        return block
      })
      // `toEqual` would compare the bytes one by one, which takes seconds in all.
      expect(Buffer.compare(inflated!, block!), `byte ${at}`).toBe(0)
    }
    expect(refused).toBeGreaterThan(bytes.length - 10)
    for (const length of [0, 1, 7, bytes.length >> 1, bytes.length - 1])
      await expect(read(bytes.subarray(0, length)), `${length} bytes`).rejects.toThrow()
  })

  test('decodes the first block without the later ones', () => {
    const { history } = longRun
    const [first] = operationBlocks(history)
    const operations = new Operations(decodeOperations([first!]))
    expect(facts(operations)).toEqual(expected(history).slice(0, operations.length))
    expect(facts(new Operations(decodeOperations([])))).toEqual([])
  })
})

describe('the text of a value', () => {
  test('is its JSON, or a prefix followed by the full size', () => {
    expect(formatBoundedJson({ a: [1, 'x'] }, 100)).toBe('{"a":[1,"x"]}')
    expect(formatBoundedJson('x'.repeat(1_000_000), 60)).toMatch(/^"x+…?"… 1,000,000 characters$/)
    expect(
      formatBoundedJson(
        Array.from({ length: 1e6 }, (_, n) => n),
        60,
      ),
    ).toMatch(/1,000,000 items$/)
    expect(truncateUntrustedText('\ud83dx', 10)).toBe('\\ud83dx')
    expect(truncateUntrustedText('x'.repeat(20), 10)).toBe(`${'x'.repeat(10)}… 20 characters`)
  })

  test('stays short for a very deeply nested value', () => {
    let deep: unknown = 1
    for (let depth = 0; depth < 200_000; depth++) deep = [deep]
    expect(formatBoundedJson(deep, 4096).length).toBeLessThan(10_000)
  })
})

test('long repeated values round-trip across block boundaries', () => {
  const texts = Array.from({ length: 700 }, (_, nth) => String(nth).padEnd(4000, 'x'))
  const history = History.from(
    texts.flatMap((value): EventInput[] => [
      { process: 0, type: 'invoke', f: 'write', value },
      { process: 0, type: 'ok', f: 'write', value },
    ]),
  )
  expect([...operationBlocks(history)].length).toBeGreaterThan(1)
  expect(facts(roundTripOperations(history))).toEqual(expected(history))
})
