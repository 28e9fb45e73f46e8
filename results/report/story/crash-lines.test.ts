import { expect, test } from 'vitest'
import { selectCrashLines } from './crash-lines.ts'

const logOf = (node: string) => {
  const lines = Array.from({ length: 100 }, (_, n) => ({
    node,
    number: n + 1,
    at: n * 1e7,
    text: n === 20 ? 'panic: index out of range' : `${node} ${n}`,
  }))
  return { node, total: lines.length, unreadBytes: 0, lines }
}

const crashLines = (summary: string) =>
  selectCrashLines({ type: 'crash', summary, ops: [], node: 'n2', time: 60e7 }, ['n1', 'n2'].map(logOf)).map(
    ({ text }) => text,
  )

test('a crash shows the quoted error and the top of its trace, even if a long stack trace follows', () => {
  expect(crashLines('n2 ended; its log says: panic: index out of range')).toEqual([
    'panic: index out of range',
    'n2 21',
    'n2 22',
  ])
})

test('a crash without a quoted error shows the last lines before the exit', () => {
  expect(crashLines('n2 ended').at(-1)).toBe('n2 60')
})

test.each(['Caused by: IOException', '  [cause]: Error: torn', "Emitted 'error' event on Channel"])(
  'a crash also shows the line "%s" after a long stack trace',
  (text) => {
    const log = logOf('n2')
    log.lines[40]!.text = text
    const crash = { type: 'crash', summary: 'panic: index out of range', ops: [], node: 'n2' }
    expect(selectCrashLines(crash, [log]).slice(-2)).toMatchObject([{ text }, { text: 'n2 41' }])
  },
)
