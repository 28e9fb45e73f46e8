import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { propertyRuns } from '../../checkers/testing/runs.ts'
import { FormatError, readHistoryFrom } from './read.ts'

const runs = propertyRuns(1000)
const patience = 60_000 + runs
const read = (text: string, options = {}) => readHistoryFrom(text, 'h.edn', options)
const events = (text: string, options = {}) => [...read(text, options).history]

const register = [
  '{:type :invoke, :f :write, :value 3, :process 0, :time 10, :index 0}',
  '{:type :ok, :f :write, :value 3, :process 0, :time 20, :index 1}',
  '{:type :invoke, :f :cas, :value [3 4], :process 1, :time 30, :index 2}',
  '{:type :info, :f :cas, :value [3 4], :process 1, :time 40, :index 3, :error :timeout}',
  '{:type :info, :f :start, :value nil, :process :nemesis, :time 50, :index 4}',
]

describe("Jepsen's EDN", () => {
  const expected = [
    { type: 'invoke', f: 'write', value: 3, process: 0, time: 10, index: 0 },
    { type: 'ok', f: 'write', value: 3, process: 0, time: 20, index: 1 },
    { type: 'invoke', f: 'cas', value: [3, 4], process: 1, time: 30, index: 2 },
    { type: 'info', f: 'cas', value: [3, 4], process: 1, time: 40, index: 3, error: 'timeout' },
    { type: 'info', f: 'start', value: null, process: 'nemesis', time: 50, index: 4 },
  ]

  test.each([
    ['one map per line', register.join('\n')],
    ['maps on a single line', register.join(' ')],
    ['one vector', `[${register.join('\n ')}]\n`],
    ['one list', `; a history\n(${register.join(',\n')}\n)`],
    ['records', register.map((line) => `#jepsen.history.Op${line}`).join('\n')],
    ['pretty-printed maps', register.join('\n').replaceAll(', ', ',\n  ')],
    ['comments', register.join('\n; the value is 3 { [\n')],
    ['maps that contain comments', register.join('\n').replaceAll(', :value', ' ;"\n #_ #_ (1) 2 :value')],
    ['a vector between discarded forms', `#_ {:a 1} #_[2]\n[#_ 3 ${register.join('\n')} #_ 4] #_ [5]\n`],
    ['a vector that begins with a discarded form', `[#_ "a" ${register.join('\n')}]`],
    ['maps that begin with a discarded form', register.join('\n').replaceAll('{', '{#_ :a ')],
    ['a vector with metadata and a tag', `^{:a 1} #^:b #my-app/history [${register.join('\n')}]`],
    ['a quoted list', `#!/usr/bin/env bb\n'(${register.join('\n')})`],
    ['lines with Windows line endings', register.join('\r\n')],
    ['text with a byte order mark', `\ufeff${register.join('\n')}`],
  ])('is parsed when written as %s', (_, text) => {
    expect(readHistoryFrom(text, 'history').format).toBe('edn')
    expect(events(text)).toEqual(expected)
  })

  test('may contain discarded forms', () => {
    expect(events(`#_ #_ {:a [1 "}"]} {} ${register.join('\n#_{:type :what} #_x\n')}`)).toEqual(expected)
  })

  test('converts every kind of form to a plain value', () => {
    const values = {
      ':x': 'x',
      ':a.b/c-d?': 'a.b/c-d?',
      nil: null,
      true: true,
      '#{2 1}': [1, 2],
      '#{:b [2] 1 :a}': ['a', 'b', 1, [2]],
      '(1 (2) [])': [1, [2], []],
      '{:a 1, "b" {}, 3 [:c]}': { a: 1, b: {}, 3: ['c'] },
      '"a\\n\\"\\u00e9 é"': 'a\n"é é',
      '\\a': 'a',
      '[\\newline \\( \\" \\u0041]': ['\n', '(', '"', 'A'],
      '[\\a\\b 1#_2 :c^:d e]': ['a', 'b', 1, 'c', 'e'],
      "[n1 + <=> 'x #_ #(inc %) é]": ['n1', '+', '<=>', 'x', 'é'],
      '-7': -7,
      '+7': 7,
      '-0': 0,
      '1.5e3': 1500,
      '7N': 7,
      '1.50M': 1.5,
      '5.0M': 5,
      '-0.12345678901234567890M': '-0.1234567890123456789',
      '1/3': '1/3',
      '-4/6': '-2/3',
      '8/4': 2,
      '0x55d0c0ffee00': 94_355_079_556_608,
      '-0xFFN': -255,
      '017': 15,
      '2r1011': 11,
      '36rZZ': 1295,
      '0xFFFFFFFFFFFFFFFFF': '295147905179352825855',
      '1.0': 1,
      '[##Inf ##-Inf ##NaN]': ['##Inf', '##-Inf', '##NaN'],
      '#"a\\d+\\""': 'a\\d+\\"',
      "#'clojure.core/map": "#'clojure.core/map",
      '^{:a 1} [^String x/y ^:b 2]': ['x/y', 2],
      'java.lang.Long': 'java.lang.Long',
      '#:user{:name 1, :_/id 2, :other/x 3, "s" 4}': { 'user/name': 1, id: 2, 'other/x': 3, s: 4 },
      '#object[clojure.core$map 0x7f "it"]': { '#object': ['clojure.core$map', 127, 'it'] },
      '#error {:via [{:at [clojure.core$eval invoke "core.clj" 12]}]}': {
        '#error': { via: [{ at: ['clojure.core$eval', 'invoke', 'core.clj', 12] }] },
      },
      '#knossos.model.Register{:value 1}': { '#knossos.model.Register': { value: 1 } },
      '"\\101\\b"': 'A\b',
      '9007199254740993': '9007199254740993',
      '-123456789012345678901234567890N': '-123456789012345678901234567890',
      '100000000000000000000.0': 1e20,
      '#inst "2026-01-01T00:00:00Z"': '2026-01-01T00:00:00Z',
      '#my/tag [1]': { '#my/tag': [1] },
      '{:__proto__ 1}': JSON.parse('{"__proto__": 1}') as unknown,
      '[[:r 1 nil] [:append 2 3]]': [
        ['r', 1, null],
        ['append', 2, 3],
      ],
    }
    for (const [text, value] of Object.entries(values)) {
      const [event] = events(`{:type :invoke, :process 0, :f :write, :value ${text}}\n`)
      expect(event!.value, text).toEqual(value)
    }
  })

  test("moves the extra keys of operations in Jepsen's Kafka tests into :value", () => {
    const { history, notes } = read(
      `{:type :invoke, :process 0, :f :assign, :value (1 2 3), :seek-to-beginning? true}
       {:type :invoke, :process 1, :f :poll, :value [[:poll]]}
       {:type :ok, :process 1, :f :poll, :value [[:poll {}]], :rebalance-log [{:keys [2]}]}`,
    )
    expect(history.event(0).value).toEqual([1, 2, 3].map((key) => [key, 'beginning']))
    expect(history.event(2).value).toEqual([
      ['poll', {}],
      ['rebalance', [2]],
    ])
    expect(notes).toEqual([])
  })

  test('distinguishes integers that are equal as doubles', () => {
    const line = (value: string) => `{:type :invoke, :process ${value.at(-1)}, :f :write, :value ${value}}`
    const [one, other] = events(`${line('1478892817846283001')}\n${line('1478892817846283002')}`)
    expect(one!.value).not.toEqual(other!.value)
  })

  test('keeps errors as text and notes fields that it does not know', () => {
    const { history, notes } = read(
      `{:type :invoke :process 0 :f :read :value nil}
{:type :info :process 0 :f :read :value nil :error [:timeout "5 s"] :debug #error {:via [{:type java.lang.E}]}}`,
    )
    expect(history.error(1)).toBe('["timeout","5 s"]')
    expect(notes).toEqual(['h.edn:2: field "debug" is not known and was left out'])
  })

  test('clamps times that run backwards, with a note', () => {
    const line = (time: number, process: number) =>
      `{:type :invoke, :process ${process}, :f :read, :value nil, :time ${time}}`
    const { history, notes } = read([line(-3, 0), line(9, 1), line(7, 2), line(12, 3)].join('\n'))
    expect([...history].map(({ time }) => time)).toEqual([0, 9, 9, 12])
    expect(notes).toEqual(['h.edn:1: times run backwards: the order of the lines counts (--sort-by-time)'])
  })

  test('drops a truncated last line, with a note', () => {
    const text = `${register.join('\n')}\n`
    for (let cut = 1; cut < register[0]!.length; cut++) {
      const { history, notes } = read(text + register[0]!.slice(0, cut))
      expect(history.length).toBe(5)
      expect(notes).toEqual(['h.edn:6: the last line is cut off and was left out'])
    }
  })

  test('is read correctly across chunk boundaries', () => {
    const line = (at: number) =>
      `{:type :${at % 2 === 0 ? 'invoke' : 'ok'}, :f :add, :process ${at >> 1}, :value "${'é'.repeat(300)}${at}"\n}`
    const text = Array.from({ length: 20_000 }, (_, at) => line(at)).join('\n')
    const { history } = read(`[${text}]`)
    expect(history.length).toBe(20_000)
    expect(history.event(19_999).value).toBe(`${'é'.repeat(300)}19999`)
  })
})

describe('independent keys', () => {
  const line = (process: number, type: string, f: string, value: string) =>
    `{:type :${type}, :f :${f}, :value ${value}, :process ${process}}`
  const keyed = [
    line(0, 'invoke', 'write', '[:x 3]'),
    line(0, 'ok', 'write', '[:x 3]'),
    line(1, 'invoke', 'read', '[7 nil]'),
    line(1, 'ok', 'read', '[7 nil]'),
    line(1, 'invoke', 'cas', '[7 [1 2]]'),
    '{:type :info, :f :start, :value [:n1 :n2], :process :nemesis}',
  ].join('\n')
  const note = 'h.edn: every value is [key value]: taken for independent keys (--no-independent)'

  test('are extracted from the values when all values are pairs', () => {
    const { history, notes } = read(keyed)
    expect([...history]).toMatchObject([
      { key: 'x', value: 3 },
      { key: 'x', value: 3 },
      { key: 7, value: null },
      { key: 7, value: null },
      { key: 7, value: [1, 2] },
      { process: 'nemesis', value: ['n1', 'n2'] },
    ])
    expect(notes).toEqual([note])
  })

  test('obey an explicit `independent` option, and then cause no note', () => {
    expect(events(keyed, { independent: false })[0]).toMatchObject({ value: ['x', 3] })
    expect(read(keyed, { independent: true }).notes).toEqual([])
    expect(events(keyed, { independent: true })[0]).toMatchObject({ key: 'x', value: 3 })
  })

  test.each([
    ['a compare-and-set of plain values', line(0, 'invoke', 'cas', '[1 2]')],
    ['a compare-and-set of pairs', line(0, 'invoke', 'cas', '[[1 2] [3 4]]')],
    ['a history in which one value is not a pair', `${keyed}\n${line(5, 'invoke', 'read', 'nil')}`],
    ['writes of pairs, which could be plain values', line(0, 'invoke', 'write', '[1 2]')],
    ['transactions of two operations', line(0, 'invoke', 'txn', '[[:r 1 nil] [:w 2 3]]')],
    ['an event that has a :key field', '{:type :invoke, :process 0, :f :read, :key 1, :value [2 nil]}'],
  ])('are not inferred from %s', (_, text) => {
    const { history, notes } = read(text)
    expect(notes).toEqual([])
    expect(history.event(0).value).not.toBeNull()
    expect(Array.isArray(history.event(0).value)).toBe(true)
  })

  test('cause an error if they are requested but absent', () => {
    expect(() => read(register.join('\n'), { independent: true })).toThrow(
      'h.edn: not every value is [key value]: expected an independent history',
    )
    expect(() => readHistoryFrom('{"type":"invoke"', 'h', { independent: true })).toThrow(
      "h: only Jepsen's formats have independent keys: found jsonl",
    )
  })

  test('are recognised by the tuple tag', () => {
    const text = '{:type :invoke, :process 0, :f :read, :value #jepsen.independent/tuple [4 nil]}'
    expect(events(text)[0]).toMatchObject({ key: 4, value: null })
  })
})

describe('the EDN reader rejects, with the location,', () => {
  const whole = '{:type :invoke, :process 0, :f :read, :value nil}'
  test.each([
    ['a value without a key', '{:type :invoke, :process}', '1:25: found "}": expected a value behind its key'],
    ['a duplicate key', '{:type :ok, :type :ok}', '1:1: field "type" twice: expected every key once'],
    ['a mismatched closing bracket', `${whole}\n{:type [1 }}`, '2:11: found "}": expected a value'],
    ['an extra closing bracket', `${whole}\n }\n${whole}`, '2:2: found "}\\n{:type'],
    ['an event that is not a map', `${whole}\n 5 ${whole}`, '2:2: found "5 {:type'],
    [
      'a bare word that is not a valid value',
      '{:type :invoke, :process 0, :f :read, :value nul}',
      '1:46: found "nul": expected a value',
    ],
    [
      'an octal number with an invalid digit',
      '{:type :invoke, :process 0, :f :read, :value 08}',
      '1:46: found "08": expected a number',
    ],
    ['a map that is never closed', `${whole}\n{:type :ok,\n${whole}\n`, '2:1: "{:type :ok,\\n{:type'],
    ['a vector that is never closed', `[${whole}\n`, '2:1: found the end of the file: expected "]"'],
    ['text after the closing bracket', `[${whole}] {}`, `1:53: found "{}": expected the end of the file`],
    ['a tag without an event', `[${whole} #a]`, '1:54: found "]": expected a map'],
    ['a tag without a value', '{:type #a}', '1:10: found "}": expected a value'],
    ['an escape that Clojure does not know', '{:type "\\q"}', '1:8: found'],
    ['an unknown event type', '{:type :okay}', '1:1: field "type" is "okay": expected invoke, ok, fail or info'],
    [
      'a client process that is not an integer',
      '{:type :invoke, :process :a, :f :read}',
      '1:1: field "process" is "a": expected a whole number or nemesis',
    ],
    ['an event without :f', '{:type :invoke, :process 0, :value 1}', '1:1: no field "f"'],
    [
      'a completion without an invocation',
      `{:type :ok, :process 0, :f :read}\n${whole}`,
      '1: process 0 completes read without an invocation',
    ],
    [
      'a process that continues after an :info completion',
      [whole, whole.replace('invoke', 'info'), whole].join('\n'),
      '3: process 0 invokes read after an info: an indeterminate process never invokes again',
    ],
    ['brackets that are nested too deeply', `{:type ${'['.repeat(300)}`, '1:264: nested more than 256 deep'],
    ['tags that are nested too deeply', `{:type ${'#a '.repeat(300)} 1}`, '1:7'],
    ['an empty vector', '[]', 'no event in 1 lines'],
  ])('%s', (_, text, says) => {
    expect(() => read(text, { format: 'edn' })).toThrow(FormatError)
    try {
      read(text, { format: 'edn' })
    } catch (error) {
      const { message } = error as Error
      expect(message.replace(/^h\.edn:\s?/, '').slice(0, says.length)).toBe(says)
    }
  })
})

describe('any EDN value', () => {
  /** Pairs of an EDN text and the value that it must parse to. */
  const written = fc.letrec<{ value: readonly [text: string, value: unknown] }>((tie) => {
    const name = fc.stringMatching(/^[a-zA-Z][\w.*+!?<>=-]{0,6}$/)
    const word = name.chain((text) =>
      fc.constantFrom([`:${text}`, text] as const, [JSON.stringify(text), text] as const),
    )
    const number = fc
      .maxSafeInteger()
      .chain((one) => fc.constantFrom([`${one}`, one], [`${one}N`, one], [radix(one), one]))
    const parts = fc.array(tie('value'), { maxLength: 4 })
    const between = fc.constantFrom(' ', ', ', '\n', ' ;)\n', ' #_(1 #_2 3) ', ' ^:a ', ' #_ #_ 1 "]" ')
    const joined = (all: readonly (readonly [string, unknown])[], space: string): string =>
      all.map(([text]) => space + text).join(' ')
    return {
      value: fc.oneof(
        { depthSize: 'small', withCrossShrink: true },
        fc.constantFrom(['nil', null] as const, ['true', true] as const, ['false', false] as const),
        word,
        number as fc.Arbitrary<readonly [string, unknown]>,
        fc.double({ noNaN: true, noDefaultInfinity: true }).map((one) => [doubled(one), one + 0] as const),
        fc.string({ unit: 'grapheme', maxLength: 5 }).map((one) => [JSON.stringify(one), one] as const),
        fc.tuple(parts, between, fc.constantFrom('[]', '()')).map(([all, space, pair]) => {
          const text = `${pair[0]}${joined(all, space)}${pair[1]}`
          return [text, all.map(([, value]) => value)] as const
        }),
        fc
          .tuple(fc.uniqueArray(word, { selector: ([, key]) => key, maxLength: 4 }), parts, between)
          .map(([keys, values, space]) => {
            const entries = values.slice(0, keys.length).map((value, at) => [keys[at]!, value] as const)
            const text = entries.map(([key, value]) => joined([key, value], space)).join(',')
            const object = Object.fromEntries(entries.map(([key, value]) => [key[1], value[1]]))
            return [`{${text}}`, object] as const
          }),
      ),
    }
  }).value
  const radix = (one: number): string =>
    `${one < 0 ? '-' : ''}${one % 2 === 0 ? '0x' : '36r'}${Math.abs(one).toString(one % 2 === 0 ? 16 : 36)}`
  const doubled = (one: number): string => (Number.isInteger(one) ? one.toExponential() : String(one))

  test(
    'parses to the same value in every notation',
    async () => {
      await fc.assert(
        fc.property(written, ([text, value]) => {
          const [event] = events(`{:type :invoke, :process 0, :f :write, :value ${text}}`, {
            independent: false,
          })
          expect(event!.value, text).toEqual(value)
        }),
        { numRuns: runs },
      )
    },
    patience,
  )

  test('sorts to the same position in a set, regardless of the order in the file', async () => {
    await fc.assert(
      fc.property(fc.array(written, { maxLength: 6 }), fc.gen(), (elements, draw) => {
        const set = (all: typeof elements): unknown =>
          events(`{:type :invoke, :process 0, :f :write, :value #{${all.map(([text]) => text).join(' ')}}}`, {
            independent: false,
          })[0]!.value
        const other = draw(fc.shuffledSubarray, elements, { minLength: elements.length })
        expect(set(other)).toEqual(set(elements))
      }),
      { numRuns: runs / 5 },
    )
  })
})
