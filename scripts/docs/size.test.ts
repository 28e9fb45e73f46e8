/** Holds the documentation to a size that a user can read. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withForwardSlashes } from '../../results/platform.ts'

const MAX_WORDS = 55_000

const folder = join(import.meta.dirname, '../../docs')

/** The site's tools and the pages that its build generates, among them the API reference. */
const NOT_WRITTEN = /^(node_modules|repository|public|\.vitepress)\/|^reference\/api\/(?!index\.md$)/

test('docs/ has at most 55,000 words, as wc -w counts them', () => {
  const pages = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map(withForwardSlashes)
    .filter((path) => path.endsWith('.md') && !NOT_WRITTEN.test(path))
  const words = pages.flatMap((page) => readFileSync(join(folder, page), 'utf8').match(/\S+/g) ?? [])
  expect(pages).toContain('concepts/verdicts.md')
  expect(words.length).toBeLessThanOrEqual(MAX_WORDS)
})
