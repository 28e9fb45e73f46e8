import { expect, test } from 'vitest'
import { describeFirstDifference } from './traces.ts'

const start = '1000 1 2 read aa\n2000 1 2 write bb\n'

test.each([
  ['3000 1 2 futex cc\n', undefined],
  [
    '3000 1 5 read dd\n',
    'system call 3 is futex by thread 2 at 0.000003 s in one replay, and read by thread 5 at 0.000003 s in another',
  ],
  ['', 'system call 3 is futex by thread 2 at 0.000003 s in one replay, and no call in another'],
  ['3000 1 2 futex dd\n', "the nodes' output first differs at system call 2: write by thread 2 at 0.000002 s"],
])('a trace that ends with %j is compared call by call', (end, expected) => {
  const first = Buffer.from(`${start}3000 1 2 futex cc\n`)
  expect(describeFirstDifference(first, Buffer.from(start + end))).toBe(expected)
})
