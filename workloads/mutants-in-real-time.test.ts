/**
 * The stores of `mutants.test.ts` with the timing of a real host, where a call takes a hundred times as long and calls
 * overlap.
 */
import { expect, test } from 'vitest'
import { rows, testRow } from './testing/mutants/table.ts'

test.each(rows)('$name: the correct store passes with jitter', async (row) => {
  expect((await testRow({ ...row, rules: [] }, 'jittered')).problems).toEqual([])
})

/** The mutants of these rows need no race, and their runs wait for nothing. */
const REAL_ROWS = ['ids', 'program echo', 'commands']

test.each(REAL_ROWS)(
  '%s: on the real clock, the correct store passes, and each mutant breaks its rule',
  async (name) => {
    const row = rows.find((one) => one.name === name)!
    const { caught, problems } = await testRow({ ...row, request: { ...row.request, rate: 2000 } }, 'real')
    expect(problems).toEqual([])
    expect(caught).not.toEqual([])
  },
)
