import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { formatOption, isValidOptionValue, type OptionDeclaration, parseOption } from './options.ts'

const summary = 'for tests'
const kinds = {
  choice: { type: 'choice', summary, choices: ['leader', 'any'] },
  integer: { type: 'integer', summary, unit: 'ms', min: -5, max: 1000 },
  number: { type: 'number', summary, min: 0, max: 1 },
  milliseconds: { type: 'duration', summary, unit: 'ms', min: 10, max: 172_800_000 },
  seconds: { type: 'duration', summary, unit: 's', min: 0.1, max: 3600 },
  size: { type: 'size', summary, min: 1, max: 2 ** 40 },
  text: { type: 'text', summary },
  flag: { type: 'flag', summary },
} as const satisfies Readonly<Record<string, OptionDeclaration>>
type Kind = keyof typeof kinds

describe('parseOption', () => {
  test.each<[Kind, string, unknown]>([
    ['choice', 'any', 'any'],
    ['integer', '-5', -5],
    ['integer', '1000', 1000],
    ['number', '.25', 0.25],
    ['milliseconds', '10ms', 10],
    ['milliseconds', '1.1', 1100],
    ['milliseconds', '90s', 90_000],
    ['milliseconds', '5 minutes', 300_000],
    ['milliseconds', '1.5h', 5_400_000],
    ['milliseconds', '2d', 172_800_000],
    ['seconds', '100ms', 0.1],
    ['seconds', '5m', 300],
    ['size', '100', 100],
    ['size', '512MB', 2 ** 29],
    ['size', '1.5 gb', 1.5 * 2 ** 30],
    ['text', 'a=b', 'a=b'],
    ['flag', 'yes', true],
    ['flag', '0', false],
  ])('parses the %s %j as %j', (kind, text, value) => {
    expect(parseOption(kinds[kind], text)).toEqual({ value })
  })

  test.each<[Kind, readonly string[], string]>([
    ['choice', ['Any', 'constructor'], 'leader or any'],
    ['integer', ['-6', '1001', '1.5', '0x10', '5ms'], 'an integer from -5 to 1000 (ms)'],
    ['number', ['1.01', 'NaN', 'Infinity', '.', '0.1.2'], 'a number from 0 to 1'],
    ['milliseconds', ['9ms', '3d', '-1s', 's', '1m30s'], 'a duration from 10ms to 2d, such as 30s or 5m'],
    ['seconds', ['0', '3601', '5 weeks'], 'a duration from 100ms to 1h, such as 30s or 5m'],
    ['size', ['0', '2TB', 'GB', '5 apples'], 'a size from 1B to 1TB, such as 512MB or 2GB'],
    ['flag', ['maybe'], 'yes or no'],
  ])('rejects the %s %j and says what it expected', (kind, texts, expected) => {
    for (const text of [...texts, ' '])
      expect(parseOption(kinds[kind], text), text).toEqual({ problem: `expected ${expected}` })
  })

  test.each(Object.entries(kinds))('rejects an empty %s', (_, declaration) => {
    expect(parseOption(declaration, '')).toHaveProperty('problem')
  })

  test.each(Object.entries(kinds))('parses every accepted %s again after formatting', async (_, kind) => {
    const texts = fc.oneof(
      fc.string(),
      fc.constantFrom('any', 'on', 'off', '1', '-0'),
      fc.stringMatching(/^\d{1,4}(\.\d{1,3})?(|ms|s|m|KB|MB)$/),
    )
    await fc.assert(
      fc.property(texts, (text) => {
        const parsed = parseOption(kind, text)
        if ('problem' in parsed) return
        expect(isValidOptionValue(kind, parsed.value)).toBe(true)
        expect(parseOption(kind, formatOption(kind, parsed.value))).toEqual(parsed)
      }),
      { numRuns: 1000 },
    )
  })
})
