import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { compare, compareIds } from './differences.ts'
import { CLOCK_SHIFT_S, NoiseLearner } from './patterns.ts'

/** Returns the first difference, or nothing. */
const judge = (plain: unknown, shifted: unknown, value: unknown): string => {
  const noise = new NoiseLearner()
  const comparison = { pattern: noise.learn([plain, shifted], 'x'), value, path: 'x' }
  return noise.disagreements[0] ?? compare(comparison)[0]?.describe() ?? compareIds([comparison]) ?? ''
}

const pair = (a: unknown, b: unknown) => ({ a, b })
const owned = (id: string) => pair(id, { [id]: true })
const LATER = 5 + CLOCK_SHIFT_S
const KEYS = ['4f1c9a7e52b3d806', '9d02e6b1c47a35f8'] as const

test.each<[string, unknown, unknown, unknown, string]>([
  ['a URL keeps its steady parts', '/orders/1', '/orders/1001', '/login/1', 'x is "/login/1" instead of "/orders/1"'],
  ['and may have another ID', '/orders/1', '/orders/1001', '/orders/2', ''],
  ['a token may have other slashes', 'abcd/efgh', 'ij/klmnop', 'qrstuvwxy', ''],
  ['an ID without digits may be a name', owned('EWIOTBySxC'), owned('k3JdLqZpXv'), owned('BnRtYwEeAb'), ''],
  [
    '"undefined" is no ID',
    '/orders/1',
    '/orders/1001',
    '/orders/undefined',
    'x is "/orders/undefined" instead of "/orders/1"',
  ],
  ['nor is a short word', ...KEYS, 'pending', `x is "pending" instead of "${KEYS[0]}"`],
  ['zero is no time', 5, LATER, 0, 'x is 0 instead of 5'],
  ['nor is the first year', '2030-01-01', '2030-01-02', '0001-01-01', 'x is "0001-01-01" instead of "2030-01-01"'],
  ['but it is a duration', 3, 4, 0, ''],
  ['a phrase may vary', 'just now', '1 second ago', 'a while ago', ''],
  ['but masks no page', 'a b c just now', 'a b c 1 second ago', 'a', 'the number of words in x is 5 or 6'],
  ['a steady value counts', pair(1, 'a'), pair(1, 'a'), pair(2, 'a'), 'x.a is 2 instead of 1'],
  ['a counter may skip', pair(1, 1), pair(2001, 1), pair(2, 1), ''],
  ['one ID has one value', pair(1, 1), pair(2001, 2001), pair(2, 3), 'x.b is 3, but x.a is 2'],
  ['two IDs of one counter differ', pair(1, 2), pair(2001, 2002), pair(2, 2), 'x.b and x.a are both 2'],
  ['IDs of two counters may be equal', pair(1, 2), pair(1001, 2002), pair(2, 2), ''],
  ['equal times may part', pair(5, 5), pair(LATER, LATER), pair(5, 6), ''],
  ['so may their texts', pair('00:00:05', '00:00:05'), pair('01:01:06', '01:01:06'), pair('0:01', '0:02'), ''],
  ['secrets may have other numbers', pair('***', '***'), pair('***', '***'), pair('***2***', '***2***'), ''],
  ['a masked value keeps its type', pair(1, 1), pair(2, 1), pair(null, 1), 'x.a is null instead of 1'],
  ['a masked field must be there', pair(1, 1), pair(2, 1), { b: 1 }, 'x.a is missing'],
  ['no field may be added', { a: 1 }, { a: 1 }, pair(1, 1), 'x has the field b'],
  ['a length counts', [1], [2], [1, 1], 'x has 2 items instead of 1, with 1'],
  ['a length is no noise', [1], [1, 2], [1], 'the length of x is 1 or 2'],
  ['nor is a field', { a: 1 }, { b: 1 }, { a: 1 }, 'a field of x is "a" or "b"'],
  ['an ID may name a field', { 1: 'a' }, { 1001: 'a' }, { 2: 'b' }, 'x[0].value is "b" instead of "a"'],
  ['rows have no order', [pair(1, 2), pair(3, 4)], [pair(3, 4), pair(1, 2)], [pair(3, 4), pair(1, 2)], ''],
  [
    'but keep their fields',
    [pair(1, 2), pair(3, 4)],
    [pair(3, 4), pair(1, 2)],
    [pair(1, 2), pair(3, 2)],
    'x[1].b is 2 instead of 4',
  ],
  ['plain numbers keep their places', [90, 110], [90, 110], [110, 90], 'x[0] is 110 instead of 90'],
  [
    'only the varying words of a text are noise',
    '1 at 0:01',
    '1 at 1:02',
    '2 at 0:03',
    'x is "2 at 0:03" instead of "1 at 0:01"',
  ],
  ['and those may differ', '<b>1</b> at 0:01', '<b>1</b>  at 1:02', '<b>1</b> at 0:03', ''],
])('%s', (_, plain, shifted, value, difference) => expect(judge(plain, shifted, value)).toBe(difference))

test.each([
  ['a step may get the same token twice', ['***1***', '***2***'], ['***3***', '***4***'], undefined],
  ['but not the same ID', KEYS, ['a1b2c3d4e5', 'f6a7b8c9d0'], `x and x are both "${KEYS[0]}"`],
])('%s', (_, plain, shifted, conflict) => {
  const patterns = [0, 1].map((nth) => new NoiseLearner().learn([plain[nth], shifted[nth]], 'x'))
  expect(compareIds(patterns.map((pattern) => ({ pattern, value: plain[0], path: 'x' })))).toBe(conflict)
})

test('two items of a list may not share a token', () => {
  const [plain, twice] = [2, 1].map((second) => [pair(1, '***1***'), pair(2, `***${second}***`)])
  expect(judge(plain, plain, twice)).toContain('are both')
})

test('each run fits the pattern that it has helped to make', async () =>
  await fc.assert(
    fc.property(fc.jsonValue(), fc.jsonValue(), (one, other) => {
      const comparison = { pattern: new NoiseLearner().learn([one, other], 'x'), value: one, path: 'x' }
      expect([compare(comparison), compareIds([comparison])]).toEqual([[], undefined])
    }),
  ))

test('an answer may have a field named toString', () =>
  expect(
    compare({ pattern: new NoiseLearner().learn([{ toString: 1 }], 'x'), value: { toString: 1 }, path: 'x' }),
  ).toEqual([]))

test('rows that refer to each other fit exactly if some renaming makes them equal', async () => {
  const id = fc.integer({ min: 0, max: 2 })
  const edges = fc.array(fc.tuple(id, id), { minLength: 3, maxLength: 3 })
  const toRows = (all: number[][], shift: number) => all.map(([a, b]) => pair(a! + shift, b! + shift))
  const renamings = ['012', '021', '102', '120', '201', '210']
  await fc.assert(
    fc.property(edges, edges, (ours, theirs) => {
      const [plain, shifted, seen] = [toRows(ours, 0), toRows(ours, 1000), toRows(theirs, 7)]
      const isEqual = renamings.some(
        (names) => `${ours.map((edge) => edge.map((one) => names[one])).sort()}` === `${theirs.toSorted()}`,
      )
      expect(judge(plain, shifted, seen) === '').toBe(isEqual)
    }),
    { numRuns: 500 },
  )
})
