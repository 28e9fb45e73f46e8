/** Keys of maps and of histories may be any values. Two parsed keys must be equal exactly when the written ones are. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { primitive } from '../../checkers/core/model.ts'
import register from '../../checkers/models/register.ts'
import { linearizable } from '../../checkers/strong-consistency/linearizable/index.ts'
import { propertyRuns } from '../../checkers/testing/runs.ts'
import { readHistoryFrom } from './read.ts'

const runs = { numRuns: propertyRuns(200) }

/** An EDN value: its canonical text, and several ways to write it. */
interface Written {
  readonly text: string
  readonly ways: readonly string[]
}

const same = (text: string): Written => ({ text, ways: [text] })
const scalar = fc.constantFrom(
  ...['1', '"1"', '1.5', '"1.5"', 'true', '"true"', 'nil', '"null"', '"nil"', '-1', '"-1"'].map(same),
  ...['[]', '{}', '[1]', '{1 2}', '"[]"', '"{}"', '"[1]"', '"\\"1\\""', '"\\"\\\\\\"1\\\\\\"\\""'].map(same),
  { text: '"a"', ways: [':a', '"a"'] },
  { text: '"1"', ways: [':1', '"1"'] },
)
const value = fc.letrec<{ value: Written }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    { weight: 3, arbitrary: scalar },
    fc.array(tie('value'), { maxLength: 2 }).map((parts) => ({
      text: `[${parts.map(({ text }) => text).join(' ')}]`,
      ways: [`[${parts.map(({ ways }) => ways.at(-1)).join(' ')}]`],
    })),
    fc
      .uniqueArray(fc.tuple(tie('value'), tie('value')), {
        maxLength: 2,
        selector: ([{ text }]) => text,
      })
      .map((entries) => {
        const all = (way: (one: Written) => string): readonly string[] =>
          entries.map(([key, held]) => `${way(key)} ${way(held)}`)
        return {
          text: `{${[...all(({ text }) => text)].sort().join(' ')}}`,
          ways: [
            `{${all(({ ways }) => ways[0]!).join(', ')}}`,
            `{${[...all(({ ways }) => ways.at(-1)!)].reverse().join(' ')}}`,
          ],
        }
      }),
  ),
})).value

/** A sequential history of writes and reads on independent keys. */
const historyOf = (...steps: readonly (readonly [f: string, key: string, value: number])[]) =>
  readHistoryFrom(
    steps
      .flatMap(([f, key, held], at) =>
        ['invoke', 'ok'].map(
          (type) =>
            `{:type :${type}, :f :${f}, :process ${at}, ` +
            `:value [${key} ${f === 'read' && type === 'invoke' ? 'nil' : held}]}`,
        ),
      )
      .join('\n'),
    'h.edn',
    { independent: true },
  ).history

const valid = (history: History) => linearizable(register)(history, unlimited).valid

describe('two values', () => {
  const two = fc.tuple(value, value, fc.nat(1), fc.nat(1))
  const ways = [0, -1]

  test('are equal after parsing exactly when their keys and elements are equal', async () => {
    await fc.assert(
      fc.property(two, ([one, other, first, second]) => {
        const [a, b] = historyOf(
          ['write', `[${one.ways.at(ways[first]!)}]`, 1],
          ['write', `[${other.ways.at(ways[second]!)}]`, 1],
        ).keys
        expect(b === undefined || a === b).toBe(one.text === other.text)
        const values = [one, other].map(
          ({ ways: written }, at) =>
            readHistoryFrom(
              `{:type :invoke, :f :write, :process 0, :value ${written.at(ways[at]!)}}`,
              'h.edn',
            ).history.event(0).value,
        )
        expect(primitive(values[0]) === primitive(values[1])).toBe(one.text === other.text)
      }),
      runs,
    )
  })

  test('used as keys refer to different registers exactly when the values differ', async () => {
    await fc.assert(
      fc.property(two, ([one, other, first, second]) => {
        const [a, b] = [one.ways.at(ways[first]!)!, other.ways.at(ways[second]!)!]
        const isOne = one.text === other.text
        expect(valid(historyOf(['write', a, 1], ['write', b, 2], ['read', a, 1]))).toBe(!isOne)
        expect(valid(historyOf(['write', a, 1], ['write', b, 2], ['read', a, 2]))).toBe(isOne)
      }),
      runs,
    )
  })
})

describe('keys that are maps, lists or booleans', () => {
  test.each([
    ['{:a 1 :b 2}', '{:a 2 :b 2}', '{:b 2 :a 1}'],
    ['[1 2]', '[2 1]', '[1 2]'],
    ['#{1 2}', '#{1 3}', '#{2 1}'],
    ['true', 'false', 'true'],
  ])('the keys %s and %s refer to separate registers', (one, other, again) => {
    const text = [
      ...['invoke', 'ok'].map((type) => `{:type :${type}, :f :write, :value [${one} 1], :process 0}`),
      ...['invoke', 'ok'].map((type) => `{:type :${type}, :f :write, :value [${other} 5], :process 0}`),
      `{:type :invoke, :f :read, :value [${again} nil], :process 0}`,
      `{:type :ok, :f :read, :value [${again} 1], :process 0}`,
    ].join('\n')
    const { history, notes } = readHistoryFrom(text, 'h.edn')
    expect(history.keys).toHaveLength(2)
    expect(valid(history)).toBe(true)
    expect(notes).toEqual([expect.stringContaining('taken for independent keys')])
  })

  test('are compared by value in JSON lines, and differ from strings that look alike', () => {
    const line = (process: number, key: unknown) =>
      JSON.stringify({ type: 'invoke', process, f: 'read', key, value: null })
    const keys = [{ a: 1, b: 2 }, { b: 2, a: 1 }, [1], '[1]', '1', 1, true, 'true', 'x']
    const { history } = readHistoryFrom(keys.map((key, at) => line(at, key)).join('\n'), 'h.jsonl')
    expect(history.keys).toHaveLength(keys.length - 1)
  })
})

test('a read of [nil nil] is a plain value, not a key and a value', () => {
  const line = (type: string, held: string) => `{:type :${type}, :f :read, :process 0, :value ${held}}`
  const text = `${line('invoke', '[nil nil]')}\n${line('ok', '[1 9]')}`
  expect(readHistoryFrom(text, 'h.edn').history.keys).toEqual([])
})

test('independent keys are inferred from an insert of [key [nil id]], but not if the row has no nil', () => {
  const line = (held: string) => `{:type :invoke, :f :insert, :process 0, :value ${held}}`
  const { history } = readHistoryFrom(line('[5 [nil 1]]'), 'h.edn')
  expect(history.event(0)).toMatchObject({ key: 5, value: [null, 1] })
  expect(readHistoryFrom(line('[5 [2 1]]'), 'h.edn').history.keys).toEqual([])
})
