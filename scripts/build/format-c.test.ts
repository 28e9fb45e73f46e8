import { expect, test } from 'vitest'
import { listUnformatted } from './format-c.ts'

test('all C files are formatted; `npm run fix` does that', () => {
  expect(listUnformatted().map(({ path }) => path)).toEqual([])
})
