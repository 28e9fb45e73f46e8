/** For any input, a reader quickly returns a history or throws a one-line FormatError that names the file. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { assertWithCoverage, propertyRuns } from '../../checkers/testing/runs.ts'
import { FormatError, type FormatName, readHistoryFrom } from './read.ts'

const runs = propertyRuns(2000)
const porcupine = join(import.meta.dirname, '../../corpus/histories/porcupine')
const head = (folder: string, lines: number): string => {
  const [file] = readdirSync(join(porcupine, folder))
  return readFileSync(join(porcupine, folder, file!), 'utf8')
    .split('\n')
    .slice(0, lines)
    .join('\n')
}

const events = [
  { index: 0, time: 10, type: 'invoke', process: 0, f: 'cas', key: 'x', value: [1, 2], node: 'n1' },
  { index: 1, time: 20, type: 'fail', process: 0, f: 'cas', key: 'x', value: [1, 2, { a: 'é"]' }] },
  { index: 2, time: 30, type: 'info', process: 'nemesis', f: 'kill', value: { n: ['n1'] } },
  { index: 3, time: 40, type: 'invoke', process: 1, f: 'read', value: null },
  { index: 4, time: 50, type: 'info', process: 1, f: 'read', value: null, error: 'timeout' },
]

/** The formats whose errors give a line number. `sessions.test.ts` tests broken files in the other formats. */
type LineFormatName = Exclude<FormatName, 'dbcop' | 'dbcop-json' | 'cobra' | 'etcd-report'>

const samples: Readonly<Record<LineFormatName, string>> = {
  jsonl: `${events.map((event) => JSON.stringify(event)).join('\n')}\n`,
  json: JSON.stringify(events, null, 1),
  edn: `; a history
[{:index 0, :time 10, :type :invoke, :process 0, :f :cas, :value [:x [1 2]]}
 #jepsen.history.Op{:index 1, :time 20, :type :fail, :process 0, :f :cas, :value [:x [1 2]]}
 {:type :info, :process :nemesis, :f :kill, :value {:n #{"n1" \\a 1.5M 1/2}}, :exception #error {:via [E]}}
 #_ {:type :what} {:type :invoke, :process 1, :f :read,
  :value #jepsen.independent/tuple [9007199254740993 nil]}
 {:type :info, :process 1, :f :read, :value [1 nil], :error [:timeout "5 \\"s\\""]}]
`,
  'jepsen-log': `INFO [2018-07-04 12:34:56,789] jepsen node n1 - jepsen.db Setting up
INFO [2018-07-04 12:34:56,789] jepsen worker 0 - jepsen.util 0\t:invoke\t:cas\t[:x [1 2]]
0\t:fail\t:cas\t[:x [1 2]]\t[:not-found "x"]
:nemesis\t:info\t:start\t{:n #{"n1"}}
1\t:invoke\t:read\tnil
1\t:info\t:read\tnil\t:timeout
`,
  'porcupine-etcd': head('jepsen-etcd', 12),
  'porcupine-kv': head('kv', 8),
  'dbcop-text': '// two sessions\n[x:=1 y==?] [x==1]!\n---\n[x==1 y:=2]\n',
  polysi: 'w(1,1,0,0)\nr(2,0,0,0)\nr(1,1,1,1)\nw(2,5,1,-1)\n',
}

describe('deep nesting', () => {
  const deep = '['.repeat(50_000) + ']'.repeat(50_000)
  const ednWith = (value: string): string => `{:type :invoke, :process 0, :f :w, :value ${value}}\n`
  const jsonWith = (field: string, value: string): string => `{"type":"invoke","process":0,"f":"w","${field}":${value}}`

  test.each(['type', 'process', 'f', 'time', 'key', 'value', 'node', 'error'])(
    'is refused in the JSON field %s',
    (field) => {
      // Put a large number first, to test that the depth check continues after the reader finds a possibly rounded
      // number.
      const event = jsonWith(field, `[1e17,${deep}]`)
      for (const text of [`${event}\n`, `[${event}]`])
        expect(() => readHistoryFrom(text, 'h')).toThrow(/^h:1:.* nested more than 256 deep/)
    },
  )

  test.each([
    ['metadata', `${'^:a '.repeat(50_000)}1`],
    ['metadata in the old #^ syntax', `${'#^:a '.repeat(50_000)}1`],
    ['maps nested in map keys', `${'{'.repeat(24)}"a"${' 1}'.repeat(24)}`],
  ])('is refused in EDN: %s', (_, value) => {
    expect(() => readHistoryFrom(ednWith(value), 'h')).toThrow(/^h:1:\d+: .*nested more than/)
  })
})

test.each([
  ['JSON', '{"type":"invoke","process":0,"f":"w","value":[{"toString":1}]}\n'],
  ['EDN', '{:type :invoke, :process 0, :f :w, :value [{:toString 1}]}\n'],
])('an object in %s keeps its field toString, and still converts to text', (_, text) => {
  const { value } = readHistoryFrom(text, 'h').history.event(0)
  expect(JSON.stringify(value)).toBe('[{"toString":1}]')
  expect(String(value)).toBe(String({}))
})

test('the error for a backslash at the end of a line in EDN has one line', () => {
  const text = '{:type :invoke, :process 0, :f :w, :value "5 \\\n"}\n'
  expect(() => readHistoryFrom(text, 'h')).toThrow(/^h:\d[^\n]+no escape such as[^\n]+$/)
})

describe.each(Object.entries(samples))('a mutated history in the format %s', (format, text) => {
  const name = format as FormatName
  const bytes = Buffer.from(text)

  /** Generates one byte, preferring bytes that have a meaning in the syntax. */
  const one = fc.oneof(fc.nat(255), fc.constantFrom(...Buffer.from('{}[]()"\\;:#_,nt019-. \n\t\r\u0000')))
  const place = fc.nat(bytes.length - 1)
  const mutation = fc.oneof(
    fc.record({ kind: fc.constant('replace' as const), at: place, one }),
    fc.record({ kind: fc.constant('insert' as const), at: place, one }),
    fc.record({ kind: fc.constant('remove' as const), at: place, length: fc.nat(8) }),
    fc.record({
      kind: fc.constant('repeat' as const),
      at: place,
      length: fc.nat(99),
      times: fc.nat(20),
    }),
    fc.record({ kind: fc.constant('cut' as const), at: place }),
  )
  type Mutation = typeof mutation extends fc.Arbitrary<infer M> ? M : never

  const mutate = (from: Buffer, change: Mutation): Buffer => {
    const at = Math.min(change.at, from.length)
    const before = from.subarray(0, at)
    switch (change.kind) {
      case 'replace':
        return Buffer.concat([before, Buffer.from([change.one]), from.subarray(at + 1)])
      case 'insert':
        return Buffer.concat([before, Buffer.from([change.one]), from.subarray(at)])
      case 'remove':
        return Buffer.concat([before, from.subarray(at + change.length)])
      case 'repeat': {
        const piece = from.subarray(at, at + change.length)
        return Buffer.concat([before, ...Array(change.times).fill(piece), from.subarray(at)])
      }
      case 'cut':
        return before
    }
  }

  test('is either read or rejected with a one-line error that names the location', async () => {
    let refused = 0
    await assertWithCoverage(
      fc.property(fc.array(mutation, { minLength: 1, maxLength: 4 }), fc.boolean(), (changes, told) => {
        const changed = changes.reduce(mutate, bytes)
        try {
          readHistoryFrom(changed, 'h', told ? { format: name } : {})
        } catch (error) {
          refused++
          assert(error instanceof FormatError, String(error))
          assert.match(error.message, /^h:(\d+:(\d+:)?)? [^\n]+$/)
        }
      }),
      { numRuns: runs },
      () => expect(refused).toBeGreaterThan(0),
    )
  })

  test('is rejected quickly if it has megabytes of unclosed brackets', () => {
    const many = Buffer.concat([bytes.subarray(0, -4), Buffer.alloc(3 << 20, '[ {'), bytes])
    const before = process.cpuUsage()
    expect(() => readHistoryFrom(many, 'h', { format: name })).toThrow(FormatError)
    expect(process.cpuUsage(before).user / 1000).toBeLessThan(3000)
  })
})
