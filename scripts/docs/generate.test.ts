import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadCatalog } from '../../harness/base/catalog.ts'
import { generators } from './generate.ts'

const read = (path: string): string => readFileSync(join(import.meta.dirname, '../..', path), 'utf8')
const readPage = (name: string): string => read(`docs/${name}`)

test.each(Object.entries(generators))('%s is up to date (npx tsx scripts/docs/generate.ts)', async (path, generate) => {
  expect(await generate(await loadCatalog())).toBe(read(path))
})

const COMPLETENESS = /^## Which checkers are complete$[\s\S]*?(?=^## )/m
const PROMISES = /^## Promises$[\s\S]*?(?=^## )/m

test('docs/reference/checkers.md lists every checker in its table of which checkers are complete', async () => {
  const [section = ''] = COMPLETENESS.exec(readPage('reference/checkers.md')) ?? []
  const cells = [...section.matchAll(/^\| (`[^|]+) \| \w/gm)].map(([, names]) => names!)
  const rows = cells.flatMap((names) => names.replaceAll('`', '').split(', '))
  expect(rows.toSorted()).toEqual([...(await loadCatalog()).checkers.keys()].toSorted())
})

test('docs/reference/checkers.md has a row for every checker and model', async () => {
  const page = readPage('reference/checkers.md').replace(COMPLETENESS, '').replace(PROMISES, '')
  const rows = [...page.matchAll(/^\| `([\w-]+)` \|/gm)].map(([, name]) => name!)
  const { checkers, models } = await loadCatalog()
  expect(rows.toSorted()).toEqual([...checkers.keys(), ...models.keys()].toSorted())
})

test('docs/reference/faults.md has a valid example plan for every fault', async () => {
  const { faults } = await loadCatalog()
  const rows = [...readPage('reference/faults.md').matchAll(/^\| `([\w:-]+)` \|.*\| `(\{.*\})` \|$/gm)]
  expect(rows.map(([, name]) => name).toSorted()).toEqual([...faults.keys()].toSorted())
  for (const [, name, plan] of rows) faults.get(name!)!.schema.parse(JSON.parse(plan!))
})
