import { expect, test } from 'vitest'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { groupErrors } from './errors.ts'

const historyOf = (errors: readonly (readonly [string, 'fail' | 'info', string | undefined])[]) =>
  History.from(
    errors.flatMap(([f, type, error], process): EventInput[] => [
      { type: 'invoke', process, f, value: null },
      { type, process, f, value: null, ...(error === undefined ? {} : { error }) },
    ]),
  )

test('errors that differ only in numbers or IDs are grouped, with first and last occurrence', () => {
  const groups = groupErrors(
    historyOf([
      ['read', 'fail', 'connect ECONNREFUSED 198.18.0.2:2379'],
      ['read', 'info', 'timed out after 3000 ms'],
      ['read', 'fail', 'connect ECONNREFUSED 198.18.0.3:2379'],
      ['write', 'fail', 'connect ECONNREFUSED 198.18.0.3:2379'],
      ['read', 'fail', undefined],
      ['read', 'fail', 'peer b590a76d4db95ed8 is gone'],
      ['read', 'fail', 'peer 27c8def53d454183 is gone'],
      ['read', 'fail', 'peer 693b484d88438dd7 is gone'],
    ]),
  )
  const brief = groups.map(({ f, outcome, error, count, first, last }) => [
    f,
    outcome,
    error,
    count,
    first.index,
    last.index,
  ])
  expect(brief).toEqual([
    ['read', 'fail', 'peer … is gone', 3, 10, 14],
    ['read', 'fail', 'connect ECONNREFUSED …', 2, 0, 4],
    // If a group's messages are identical, nothing is replaced.
    ['read', 'info', 'timed out after 3000 ms', 1, 2, 2],
    ['write', 'fail', 'connect ECONNREFUSED 198.18.0.3:2379', 1, 6, 6],
  ])
  expect(groups[0]!.example).toBe('peer b590a76d4db95ed8 is gone')
})

test('an error of a tested system stays one printable line', () => {
  const [group] = groupErrors(historyOf([['f', 'fail', 'a\nb\u202ec<script>']]))
  expect(group!.example).toMatch(/^[^\p{C}]*$/u)
  expect(group!.example).toContain('<script>')
})
