import { afterEach, expect, test } from 'vitest'
import { addSecret, forgetSecrets } from '../../base/secrets.ts'
import type { MapCase } from '../sweep/agenda.ts'
import { buildMap } from './map.ts'

afterEach(forgetSecrets)

const survived: MapCase = { unit: 'kind of request', row: 'GET /', column: 'lost', mark: 'survived' }

test('a large map begins with its broken rows, and sums up the rows that do not fit', () => {
  const many = Array.from({ length: 5000 }, (_, nth) => ({ ...survived, row: `GET /${nth}` }))
  const broken: MapCase = { ...survived, row: 'PUT /', mark: 'broken', attempt: { mark: 'broken' } }
  const link = { text: 'F1', run: 'a' }
  const { rows } = buildMap([...many, broken, broken], () => [link])[0]!
  expect(rows).toHaveLength(201)
  expect(rows[0]).toEqual({ label: 'PUT /', cells: [{ counts: { broken: 2 }, links: [link] }] })
  expect(rows[200]!.cells[0]!.counts).toEqual({ survived: 4801 })
})

test('a secret is masked before its row is shortened', () => {
  addSecret('canary-7341-canary')
  const row = `${'x'.repeat(290)}canary-7341-canary`
  expect(buildMap([{ ...survived, row }], () => [])[0]!.rows[0]!.label).toMatch(/x\*\*\*$/)
})

test('a cell links to each of its findings', () => {
  const links = Array.from({ length: 6 }, (_, nth) => ({ text: `F${nth + 1}`, run: 'a' }))
  const broken: MapCase = { ...survived, mark: 'broken', attempt: { mark: 'broken' } }
  expect(buildMap([broken], () => links)[0]!.rows[0]!.cells[0]!.links).toEqual(links)
})
