import stringWidth from 'string-width'
import { describe, expect, test } from 'vitest'
import { textTable } from './terminal.ts'
import { formatDuration, formatValue, printableLine } from './text.ts'
import { wrap } from './wrap.ts'

/** Matches text without control characters, direction changes or lone surrogates. */
const SAFE = /^[^\p{C}\p{Zl}\p{Zp}]*$/u

describe('a value from a tested system', () => {
  const hostile: readonly unknown[] = [
    '<script>alert(1)</script>',
    '\u001b[2J\u001b]0;owned\u0007',
    'line\r\nline\ttab\0nul',
    '\u202egnp.exe\u2066\u200b\ufeff',
    '\u2028\u2029',
    '\ud800 lone',
    '😀'.repeat(100_000),
    `${'x'.repeat(59)}😀`,
    'שלום עולם',
    'a'.repeat(1_000_000),
    Array.from({ length: 100_000 }, (_, i) => `\n${i}`),
    { '\u001b[31m': { '\n': ['\u0007'] } },
    [[[[[[[['deep']]]]]]]],
    { toString: 7 },
    10n,
    undefined,
    Number.NaN,
  ]

  test.each(hostile.map((value, at) => [at, value] as const))('becomes one short printable line (%i)', (_, value) => {
    const text = formatValue(value, 60)
    expect(text).toMatch(SAFE)
    expect(stringWidth(text)).toBeLessThan(180)
  })

  test('reads as JSON when it is small', () => {
    expect([[0, 1], 'a"b', null, { from: 1, to: [2] }, true].map((value) => formatValue(value))).toEqual([
      '[0, 1]',
      '"a\\"b"',
      'null',
      '{from: 1, to: [2]}',
      'true',
    ])
  })

  test('shows its full size when it is truncated', () => {
    expect(formatValue('x'.repeat(1_000_000), 40)).toMatch(/^"x+…"… 1,000,000 characters$/)
    expect(formatValue([...Array(4021).keys()], 34)).toBe('[0, 1, 2, 3, 4, 5, …] 4,021 items')
  })

  test('shows control characters as escapes', () => {
    expect(printableLine('a\u001b[31m\nb\u202e')).toBe('a\\u001b[31m\\nb\\u202e')
  })
})

test('a shortened line ends after a whole word, unless it has only one', () => {
  const note = "raise that, and the test's deadline too"
  for (let max = 7; max < note.length; max++) {
    const kept = printableLine(note, max).slice(0, -1)
    expect([note.startsWith(kept), note[kept.length]]).toEqual([true, expect.stringMatching(/[ ,]/)])
  }
  expect(printableLine(note, 34)).toBe("raise that, and the test's…")
  expect(printableLine('x'.repeat(30), 10)).toBe('xxxxxxxxx…')
})

test('wrapping keeps long words whole', () => {
  expect(wrap('one two three xxxxxxxxxxxx four', 9)).toEqual(['one two', 'three', 'xxxxxxxxxxxx', 'four'])
})

test('a table stays aligned with wide and combining characters', () => {
  const rows = ['abc', '日本', 'e\u0301', '😀'].map((text) => [text, 'x'])
  const table = textTable(['a', 'b'], rows, { width: 100 })
  expect(new Set(table.slice(1).map((row) => stringWidth(row))).size).toBe(1)
})

test('durations have three digits and a unit', () => {
  expect([0.0123, 0.87, 12.44, 250.4, 5000, 90_000].map(formatDuration)).toEqual([
    '0.012 ms',
    '0.87 ms',
    '12.4 ms',
    '250 ms',
    '5.00 s',
    '1.5 min',
  ])
})
