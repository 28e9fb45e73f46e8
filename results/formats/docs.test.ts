/** The examples in `docs/reference/history-format.md` parse in the format that they claim. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { formatNames } from './format.ts'
import { readHistoryFrom } from './read.ts'

const page = readFileSync(join(import.meta.dirname, '../../docs/reference/history-format.md'), 'utf8')
const examples = [...page.matchAll(/```(edn|json)\n([\s\S]*?)```/g)].map(
  ([, format, text]) => [format!, text!] as const,
)

test('the page has at least four examples', () => expect(examples.length).toBeGreaterThanOrEqual(4))

test.each(examples)('an example in %s parses in that format', (format, text) => {
  const history = readHistoryFrom(text, 'h')
  expect(history.format.startsWith(format)).toBe(true)
  expect(history.history.length).toBeGreaterThanOrEqual(2)
})

test('the page lists every format', () => {
  for (const name of formatNames) expect(page).toContain(`| \`${name}\` |`)
})
