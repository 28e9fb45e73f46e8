/**
 * Checks each row of the tables in docs/concepts/consistency-models.md against the example history that it links to.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { check } from './index.ts'

const folder = join(import.meta.dirname, '../../../docs/concepts')
const page = readFileSync(join(folder, 'consistency-models.md'), 'utf8')

const listLevels = (cell: string) => [...cell.matchAll(/`(.+?)`/g)].map(([, level]) => level!)

const rows = [...page.matchAll(/^\|(.*)\|.*\|(.*)\| \[(.+)\]\((.+\.jsonl)\) \|$/gm)].map(
  ([, breaks, keeps, name, path]) => ({
    name: name!,
    path: join(folder, path!),
    breaks: listLevels(breaks!),
    keeps: listLevels(keeps!),
  }),
)

test('the page on consistency models has 18 example histories', () => {
  expect(rows).toHaveLength(18)
})

test.each(rows)('$name breaks and keeps the documented levels', async ({ path, breaks, keeps }) => {
  const text = readFileSync(path, 'utf8')
  const events = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const transactionModel = text.includes('"append"') ? 'list-append' : 'rw-register'
  const model = text.includes('"txn"') ? transactionModel : 'register'
  for (const consistency of [...breaks, ...keeps]) {
    const { outcome } = await check(events, { model, consistency })
    expect(outcome, consistency).toBe(breaks.includes(consistency) ? 'violation' : 'valid')
  }
})
